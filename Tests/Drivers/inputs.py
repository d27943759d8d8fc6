"""Bad settings, and what only a stand-in for Vault can show: namespaces, redirects and broken answers."""

import http.server
import json
import threading

from support import AWAY, AWKWARD, Case

VALUE = json.dumps({"data": {"data": {"word": "hunter2"}, "metadata": {}}})


class StandIn(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers))
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, body, missing = self.server.answer
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", len(body) + missing)
        self.end_headers()
        self.wfile.write(body.encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Inputs(Case):
    driver, fields = "openbao", ""

    def setUp(self):
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 8200), StandIn))
        self.server.requests, self.server.answer = [], (200, VALUE, 0)
        threading.Thread(target=self.server.serve_forever, args=[0.02]).start()
        self.addCleanup(self.server.shutdown)
        self.options = {"address": "http://127.0.0.1:8200", "path": "secret/data/shop", "field": "word"}
        self.seeds = {"token": AWKWARD}

    def test_every_request_has_the_namespace_and_the_token(self):
        self.assertEqual(self.must(namespace="team/shop").value, "hunter2")
        sent = [(each["X-Vault-Namespace"], each["X-Vault-Token"].encode("latin1")) for _, each in self.server.requests]
        self.assertEqual(sent, 2 * [("team/shop", AWKWARD.encode())])

    def test_requests_go_through_a_proxy(self):
        self.assertEqual(self.must(address="http://vault.test", proxy="http://127.0.0.1:8200").value, "hunter2")
        self.assertIn("http://vault.test/v1/secret/data/shop", dict(self.server.requests))

    def test_a_broken_answer_gives_no_value(self):
        answers = {
            "redirects": (307, VALUE, 0),
            "is not Vault's": (200, VALUE[:-1], 0),
            "can't be reached": (200, VALUE, 1),
            "over 8 MiB": (200, VALUE.ljust(8 << 20), 0),
            "KV version 2": (200, "[]", 0),
            "status 500": (500, json.dumps({"errors": ["\x1b[2J" + "é" * 9000]}), 0),
        }
        for words, answer in answers.items():
            self.server.answer = answer
            self.refused(words, code=AWAY if words == "can't be reached" else 1)
        self.assertNotIn("/elsewhere", dict(self.server.requests))

    def test_a_server_adds_no_line_to_the_configuration_of_curl(self):
        self.server.answer = (200, json.dumps({"auth": {"client_token": "a\nverbose"}}), 0)
        self.refused("not one line", role_id="id", auth_mount="/apps/", seeds={"token": None, "secret-id": "hunter2"})
        self.assertEqual(list(dict(self.server.requests)), ["/v1/auth/apps/login"])

    def test_bad_settings_are_refused_before_any_request(self):
        self.refused("--driver-opt address=… --driver-opt path=…", address=None, path=None)
        self.refused("try: address", adress="x")
        self.refused("--seed token=SECRET", token="hunter2")
        self.refused("given twice", seeds={"field": "other"})
        self.refused("several lines", seeds={"token": "one\ntwo"})
        self.refused("not text in UTF-8", seeds={"token": "\udcff\udcfea\0"})
        self.refused("namespace is empty", namespace="")
        self.refused("one login", role_id="id")
        self.refused("one login", seeds={"token": None})
        self.refused("not the URL", address="127.0.0.1:8200")
        self.refused("names nothing", path="secret/../sys")
        self.refused(
            "auth-mount can't", role_id="id", auth_mount="../../x", seeds={"token": None, "secret-id": "hunter2"}
        )
        self.refused("ttl does not apply", ttl="1h")
        self.refused("can't read /run/absent", ca_file="/run/absent")
        self.refused("apt install curl", variables={"PATH": "/run/absent"})
        self.assertEqual(self.server.requests, [])
        self.driver, self.options, self.seeds = "redis", {"host": "127.0.0.1"}, {}
        self.refused("1 to 65535", port=65536)
        self.refused("not HOST or HOST:PORT", host="127.0.0.1:0")
        self.refused("must be one of true, false", save="perhaps")
        self.driver, self.options = "postgres", {"database": "shop", "role": "app"}
        self.refused("host has a port", host="127.0.0.1:5432")
