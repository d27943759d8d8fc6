"""A receiver of notifications: notes each request as a line of JSON. receiver.py PORT FILE

Some paths answer as monitors do: /no-check as the hosted Healthchecks for an unknown check, /get-only as Uptime Kuma 1,
and /page with a long web page.
"""

import http.server
import json
import sys
import time
from pathlib import Path

ANSWERS = {"/no-check": b"OK (not found)", "/page": b"<p>not found</p>" * 10000}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0"))).decode()
        note = {"method": self.command, "path": self.path, "body": body, "time": time.time()}
        with Path(sys.argv[2]).open("a") as file:
            file.write(json.dumps(note) + "\n")
        answer = ANSWERS.get(self.path, b"")
        self.send_response(404 if (self.command, self.path) == ("POST", "/get-only") else 200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    do_POST = do_GET


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
