"""A receiver of notifications: notes each request as a line of JSON. receiver.py PORT FILE"""

import http.server
import json
import sys
import time
from pathlib import Path


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", "0"))).decode()
        with Path(sys.argv[2]).open("a") as file:
            file.write(json.dumps({"path": self.path, "body": body, "time": time.time()}) + "\n")
        self.send_response(200)
        self.end_headers()

    do_POST = do_GET


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
