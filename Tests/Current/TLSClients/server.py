"""Serves one page on port 8443, with its task's certificate."""

import http.server
import ssl


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"hello")


context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
context.load_cert_chain("/run/secrets/tls.crt", "/run/secrets/tls.key")
server = http.server.ThreadingHTTPServer(("", 8443), Page)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
