"""Runs Pebble, its DNS server, and a provider for lego's httpreq at 10.0.0.1. Arguments: a folder, and a certificate's seconds.

The folder gets `options` for `secret create`, and `use-test-authority`, which points a stack file here.
"""

import base64
import json
import os
import subprocess
import sys
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

LOGIN = "Basic " + base64.b64encode(b"lego:token-4711").decode()


class Provider(BaseHTTPRequestHandler):
    def do_POST(self):
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.headers["Authorization"] != LOGIN:
            return self.send_error(401)
        # Pebble can't read an answer with the records of three orders, so the cleanup matters.
        verb = {"/present": "set-txt", "/cleanup": "clear-txt"}[self.path]
        record = json.dumps({"host": asked["fqdn"], "value": asked["value"]}).encode()
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:8055/{verb}", record)
        self.send_response(200)
        return self.end_headers()


def main():
    folder, seconds = Path(sys.argv[1]), int(sys.argv[2])
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout pebble.key -subj /CN=pebble"
    subprocess.run(
        f"openssl req -x509 {key} -addext subjectAltName=IP:10.0.0.1 -out {folder}/pebble.crt".split(), check=True
    )
    settings = {"listenAddress": "10.0.0.1:14000", "certificate": f"{folder}/pebble.crt", "privateKey": "pebble.key"}
    Path("pebble.json").write_text(json.dumps({"pebble": settings | {"certificateValidityPeriod": seconds}}))
    subprocess.Popen(["pebble-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-dns01=:8053"])
    variables = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0"}
    subprocess.Popen(["pebble", "-config", "pebble.json", "-dnsserver", "127.0.0.1:8053"], env=variables)
    options = {
        "server": "https://10.0.0.1:14000/dir",
        "ca-file": f"{folder}/pebble.crt",
        "resolvers": "10.0.0.1:8053",
        "await-propagation": "false",
        "HTTPREQ_ENDPOINT": "http://10.0.0.1:8054",
        "HTTPREQ_USERNAME": "lego",
    }
    (folder / "options").write_text(" ".join(f"--driver-opt {name}={value}" for name, value in options.items()))
    # The image of nginx has neither the official one's user nor its folders.
    paths = " ".join(f"{kind}_temp_path /tmp;" for kind in ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"])
    edits = {
        "provider: digitalocean": "provider: httpreq, " + json.dumps(options)[1:-1],
        "DO_AUTH_TOKEN": "HTTPREQ_PASSWORD",
        "events {}": "daemon off; user app; pid /run/nginx.pid; &",
        "http {": f"& access_log off; {paths}",
    }
    server = HTTPServer(("10.0.0.1", 8054), Provider)
    while subprocess.run(
        ["curl", "-sk", "--noproxy", "*", options["server"]], capture_output=True, check=False
    ).returncode:
        time.sleep(0.1)
    script = folder / "script"
    script.write_text("#!/bin/sh\nsed -i '" + "; ".join(f"s|{old}|{new}|" for old, new in edits.items()) + '\' "$1"\n')
    script.chmod(0o755)
    script.rename(folder / "use-test-authority")
    server.serve_forever()


main()
