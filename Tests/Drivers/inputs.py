"""Bad settings, and what only a stand-in for Vault can show: namespaces, redirects and broken answers."""

import http.server
import json
import threading
from types import SimpleNamespace

from issuer import identity_token
from support import AWAY, AWKWARD, NOT_YET, Case, stand_in

VALUE = json.dumps({"data": {"data": {"word": "hunter2"}, "metadata": {}}})


class StandIn(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers))
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, body, missing = self.server.answer
        self.send_response(status)
        self.send_header("Location", "/elsewhere")
        if status == 429:
            self.send_header("Retry-After", "900")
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

    def test_a_request_needs_no_program(self):
        self.assertEqual(self.must(variables={"PATH": "/run/absent"}).value, "hunter2")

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

    def test_an_identity_token_that_a_server_repeats_is_not_quoted(self):
        self.seeds = {"identity-token": identity_token()}
        signature = self.seeds["identity-token"].split(".")[2]
        self.server.answer = (400, f'{{"errors": ["bad signature {signature}"]}}', 0)
        self.refused("bad signature ***")

    def test_a_check_passes_retry_after_on(self):
        self.server.answer = (429, json.dumps({"errors": []}), 0)
        result = self.refused("limits the rate", "check", SimpleNamespace(value="earlier"), code=NOT_YET)
        self.assertEqual((result.rest, len(self.server.requests)), ("900", 1))

    def test_a_server_adds_no_line_to_a_request(self):
        self.server.answer = (200, json.dumps({"auth": {"client_token": "a\nverbose"}}), 0)
        self.refused("not one line", role_id="id", auth_mount="/apps/", seeds={"token": None, "secret-id": "hunter2"})
        self.assertEqual(list(dict(self.server.requests)), ["/v1/auth/apps/login"])

    def test_a_client_of_an_unsuitable_version_is_named_and_no_other(self):
        database = {"host": "127.0.0.1", "database": "shop"}
        acme = {"names": "a.test", "provider": "exec", "email": "a@a.test", "accept_terms": "true"}
        settings = {"postgres": database | {"role": "app"}, "redis": {"host": "127.0.0.1"}, "acme": acme}
        settings |= {"mysql": database}
        cases = [
            ("postgres", "psql", "psql (PostgreSQL) 9.6.24", "9.6.24"),
            ("postgres", "psql", "psql (PostgreSQL) 19beta1 (Debian 19~beta1-1.pgdg12+1)", None),
            ("redis", "redis-cli", "redis-cli 5.0.14", "5.0.14"),
            ("redis", "redis-cli", "valkey-cli 9.1.2", None),
            ("mysql", "mysql", "/opt/8.0/mysql  Ver 14.14 Distrib 5.6.51, for Linux (x86_64)", "5.6.51"),
            ("mysql", "mysql", "/opt/1.0/mysql from 11.8.3-MariaDB, client 15.2 for debian-linux-gnu", None),
            ("acme", "lego", "lego version 3.9.0 linux/amd64", "3.9.0"),
            ("acme", "lego", "lego version v6.0.0+dev-release linux/amd64", "6.0.0"),
            ("acme", "lego", "lego version dev linux/amd64", None),
            ("acme", "openssl", "OpenSSL 1.0.2k-fips  26 Jan 2017", "1.0.2"),
        ]
        for self.driver, name, answer, unsuitable in cases:
            self.options = settings[self.driver]
            self.fields = {"acme": "certificate"}.get(self.driver, "username")
            self.seeds = {"acme": {"account": 32 * "17"}}.get(self.driver, {})
            variables = stand_in(name, f'#!/bin/sh\ncase "$*" in *version) echo "{answer}" ;; *) exit 1 ;; esac')
            if name == "openssl":
                variables["PATH"] = stand_in("lego", "#!/bin/sh")["PATH"].split(":")[0] + ":" + variables["PATH"]
            errors = self.step("obtain", variables=variables).errors
            self.assertEqual("can't work with" in errors, bool(unsuitable), errors)
            self.assertEqual(f"can't work with {name} {unsuitable}\n" in errors, bool(unsuitable), errors)

    def test_bad_settings_are_refused_before_any_request(self):
        self.refused("--driver-opt address=… --driver-opt path=…", address=None, path=None)
        self.refused("try: the setting address", adress="x")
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
        self.assertEqual(self.server.requests, [])
        self.driver, self.options, self.seeds = "redis", {"host": "127.0.0.1"}, {}
        self.refused("apt install redis-tools", variables={"PATH": "/run/absent"})
        self.refused("1 to 65535", port=65536)
        self.refused("not HOST or HOST:PORT", host="127.0.0.1:0")
        self.refused("must be one of true, false", save="perhaps")
        self.driver, self.options = "postgres", {"database": "shop", "role": "app"}
        self.refused("host has a port", host="127.0.0.1:5432")
