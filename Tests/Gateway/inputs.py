"""Malformed, oversized and slow requests get an error, and other clients go on."""

import base64
import json
import resource
import socket
import urllib.parse
from contextlib import ExitStack, closing, suppress

from support import Case, eventually

LISTS = ("secrets", "configs", "services", "tasks", "nodes", "networks", "containers/json")
CREATE = b"POST /secrets/create HTTP/1.1\r\nHost: d\r\n"


def service(**program):
    return {"Name": "bad", "TaskTemplate": {"ContainerSpec": {"Image": "centos"} | program}}


class Inputs(Case):
    HOSTS = "m1=none"

    def tearDown(self):
        super().tearDown()
        self.assertEqual(self.api.get("/services"), [])

    def assert_refused(self, status, pattern, *request):
        with self.subTest(str(request)[:200]):
            answer = self.api.ask(*request)
            self.assertEqual(answer.status, status, answer.body[:300])
            self.assertRegex(answer.json["message"], pattern)

    def exchange(self, data):
        with self.api.connect() as channel, channel.makefile("rb") as reader:
            with suppress(ConnectionError):
                channel.sendall(data)
            with suppress(ConnectionError):
                return reader.readline()
        return b""

    def test_every_version_from_1_24_is_accepted(self):
        for prefix in ("", "/v1.24", "/v1.41", "/v1.47", "/v1.54", "/v1.100"):
            self.assertEqual(len(self.api.get(prefix + "/nodes")), 1)
        self.assertEqual(self.api.ask("GET", "/v1.23/nodes").status, 400)

    def test_malformed_http(self):
        for data in [
            b"\x16\x03\x01\x02\x00\r\n\r\n",
            b"GET /_ping HTTP/9.9\r\n\r\n",
            b"GET /_ping HTTP/1.1\r\nno colon\r\n\r\n",
            b"GET /" + b"a" * 2_000_000 + b" HTTP/1.1\r\n\r\n",
            b"GET /_ping HTTP/1.1\r\n" + b"Name: value\r\n" * 200_000 + b"\r\n",
            CREATE + b"Content-Length: -1\r\n\r\n",
            CREATE + b"Content-Length: 99999999999999999999999\r\n\r\n",
            CREATE + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n",
        ]:
            with self.subTest(data[:90]):
                self.assertRegex(self.exchange(data), rb"^$|^HTTP/1.\d (4\d\d|505) ")

    def test_unknown_paths(self):
        for path in ("/", "/nosuch", "/v1.47", "/v1.x/nodes", "/secrets/%ff%fe", "/services/" + "a" * 3000):
            self.assert_refused(404, "not found", "GET", path)

    def test_malformed_json(self):
        for kind in ("secrets", "configs", "services", "networks"):
            for body in (b"", b"{", b"[]", b"7", b'{"Name":7}', b'{"Name":"\xff"}', b"[" * 100_000, b'{"a":' * 50_000):
                self.assert_refused(400, ".", "POST", f"/{kind}/create", body)

    def test_a_wrong_member_is_named(self):
        for name, value in [("Env", "A=b"), ("Args", [1]), ("TTY", "yes"), ("StopGracePeriod", -1), ("Novel", 1)]:
            self.assert_refused(400, name, "POST", "/services/create", service(**{name: value}))
        for count in (-1, 1.5, 2**32, 2**63 - 1, 2**64, 1e300):
            spec = service() | {"Mode": {"Replicated": {"Replicas": count}}}
            self.assert_refused(400, "(?i)replicas", "POST", "/services/create", spec)

    def test_an_error_does_not_repeat_a_value(self):
        for body in (b'{"Name":"a","Data":"hunter22*"}', b'{"Name":"!","Data":"hunter22"}', b'{"Data":hunter22}'):
            self.assert_refused(400, "(?s)^(?!.*hunter22)", "POST", "/secrets/create", body)

    def test_an_oversized_body_is_told_the_limit(self):
        self.assert_refused(413, r"\d", "POST", "/secrets/create", b" " * 20_000_000)
        self.assertIn(b" 413 ", self.exchange(CREATE + b"Content-Length: 99999999999\r\n\r\n"))
        chunks = (b"100000\r\n" + b" " * 0x100000 + b"\r\n") * 20 + b"0\r\n\r\n"
        self.assertIn(b" 413 ", self.exchange(CREATE + b"Transfer-Encoding: chunked\r\n\r\n" + chunks))
        self.assert_refused(400, r"\d", "POST", "/services/create", service(Env=["A=" + "b" * 1_200_000]))

    def test_bad_filters(self):
        for kind in LISTS:
            path = f"/{kind}?filters="
            self.assert_refused(400, "[Ii]nvalid filter 'bogus'", "GET", path + urllib.parse.quote('{"bogus":["1"]}'))
            for text in ("{", "[]", '{"name":7}', '{"name":[7]}', "[" * 2000):
                self.assert_refused(400, ".", "GET", path + urllib.parse.quote(text))
            self.assertEqual(self.api.get(path + urllib.parse.quote_plus(json.dumps({"id": ["{'ID': 'x'}"]}))), [])

    def test_numbers_at_their_ends(self):
        for number in ("-1", "x", "nan", "1e400", str(2**63 - 1), str(2**64 - 1), "9" * 40):
            for method, path in [
                ("GET", f"/events?since={number}&until=1"),
                ("GET", f"/containers/json?limit={number}"),
                ("POST", f"/nodes/m1/update?version={number}"),
            ]:
                with self.subTest(path):
                    self.assertIn(self.api.ask(method, path, {} if method == "POST" else None).status, (200, 400, 500))

    def test_slow_and_idle_clients_hold_nobody_up(self):
        self.api.call("POST", "/configs/create", {"Name": "large", "Data": base64.b64encode(b"x" * 400_000).decode()})
        beginnings = [b"", b"GET /nod", CREATE, CREATE + b"Content-Length: 600000\r\n\r\n{"] * 50
        for data in [*beginnings, b"GET /configs/large HTTP/1.1\r\nHost: d\r\n\r\n" * 50]:
            self.enterContext(self.api.connect()).sendall(data)
        self.docker("secret create beside -", "x" * 400_000)
        with self.api.connect() as channel:
            for byte in b"GET /nodes HTTP/1.1\r\nHost: d\r\n\r\n":
                channel.sendall(bytes([byte]))
                self.assertTrue(self.api.answers())
            self.assertEqual(channel.recv(12), b"HTTP/1.1 200")

    def test_more_idle_connections_than_the_limit_lock_nobody_out(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
        oldest, *_, newest = (self.enterContext(self.api.connect()) for _ in range(1100))
        self.assertTrue(self.api.answers("/nodes"))
        self.assertEqual(oldest.recv(1), b"")
        # It would be closed, had the answer waited for the idle ones to time out.
        newest.sendall(b"GET /_ping HTTP/1.1\r\nHost: d\r\n\r\n")
        self.assertEqual(newest.recv(12), b"HTTP/1.1 200")

    def test_too_many_streams_are_told_the_limit(self):
        with ExitStack() as stack:
            for _ in range(257):
                connection = stack.enter_context(closing(self.api.send("GET", "/events")))
                response = stack.enter_context(connection.getresponse())
            self.assertEqual(response.status, 503)
            self.assertIn(b"256", response.read())
            self.assertTrue(self.api.answers("/nodes"))
        eventually(lambda: self.api.answers("/events?until=1"), "a free stream")

    def test_clients_that_hang_up_leave_nothing_behind(self):
        def descriptors():
            return int(self.hosts.on("m1", "sh -c 'ls /proc/$(pgrep -u conclave-gateway)/fd | wc -l'"))

        before = descriptors()
        for _ in range(40):
            self.api.send("GET", "/tasks").close()
            with closing(self.api.send("GET", "/events")) as connection:
                self.assertEqual(connection.getresponse().status, 200)
            with self.api.connect() as channel:
                channel.sendall(CREATE + b"Content-Length: 100\r\n\r\n{")
                channel.shutdown(socket.SHUT_WR)
        eventually(lambda: descriptors() < before + 10, "the connections to be closed")
