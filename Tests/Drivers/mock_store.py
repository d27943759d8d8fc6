#!/usr/bin/python3
"""Gives out one value in the forms that AWS, Doppler, 1Password Connect and Infisical document.

mock_store.py ADDRESS PORT

A PUT to /value changes the value, and one to /life the seconds that a login to ECR lasts. One to /name renames the
secret in AWS, one to /token changes Infisical's client secret, and one to /quota makes Infisical pause once, for two
seconds, after so many logins. /count/refused and /count/limited say how many logins have failed.
"""

import base64
import http.server
import json
import sys
import threading
import time

TOKEN, SESSION = "store-token", "given-for-a-while"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.command == "PUT":
            self.server.state[self.path] = self.body.decode()
            return self.send(200, {})
        if self.path.startswith("/count/"):
            return self.send(200, self.server.logins.count(self.path.removeprefix("/count/")))
        self.server.requests.append(self)
        return self.send(*(self.server.script.pop(0) if self.server.script else self.answer()))

    do_POST = do_PUT = do_GET

    def answer(self):
        value, bearer = self.server.state["/value"], self.headers["Authorization"]
        if target := self.headers["X-Amz-Target"]:
            end = time.time() + int(self.server.state["/life"])
            login = {"authorizationToken": base64.b64encode(f"AWS:{value}".encode()).decode(), "expiresAt": end}
            return 200, {
                "secretsmanager.GetSecretValue": {"Name": self.server.state["/name"], "SecretString": value},
                "AmazonSSM.GetParameter": {"Parameter": {"Value": value}},
                "AmazonEC2ContainerRegistry_V20150921.GetAuthorizationToken": {"authorizationData": [login]},
            }[target]
        if self.path == "/api/v1/auth/universal-auth/login":
            return self.log_in()
        if bearer != f"Bearer {SESSION if self.path.startswith('/api/') else TOKEN}":
            return 401, {}
        fields = [{"label": "username", "value": "ann"}, {"label": "password", "value": value}]
        answers = {
            "/v3/configs/config/secrets/download?format=json": {"API_KEY": value},
            "/document": value.encode(),
            "/v1/vaults/": {"fields": fields},
            "/api/v4/secrets/API_KEY?": {"secret": {"secretKey": "API_KEY", "secretValue": value}},
        }
        return next(((200, body) for start, body in answers.items() if self.path.startswith(start)), (404, {}))

    def log_in(self):
        server = self.server
        with server.lock:
            if json.loads(self.body).get("clientSecret") != server.state["/token"]:
                server.logins.append("refused")
                return 401, {}
            if server.state["/quota"] == str(server.logins.count("accepted")):
                server.state["/quota"], server.paused_until = "", time.monotonic() + 2
            if time.monotonic() < server.paused_until:
                server.logins.append("limited")
                return 429, {}, {"Retry-After": 2}
            server.logins.append("accepted")
            return 200, {"accessToken": SESSION}

    def send(self, status, body, headers=None):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in ({"Content-Length": len(data)} | (headers or {})).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


class MockStore(http.server.ThreadingHTTPServer):
    """Answers from `script` first: a status, a body, and perhaps headers. `requests` has all that it was asked."""

    def __init__(self, address, port):
        super().__init__((address, port), Handler)
        self.state, self.script, self.requests = {"/value": "first-value", "/life": "43200"}, [], []
        self.state |= {"/name": "shop", "/token": TOKEN, "/quota": ""}
        self.logins, self.paused_until, self.lock = [], 0, threading.Lock()

    def handle_error(self, *_):
        """Clients hang up on answers that are too long."""


if __name__ == "__main__":
    MockStore(sys.argv[1], int(sys.argv[2])).serve_forever()
