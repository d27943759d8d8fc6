"""The driver's own requests: the guard of loopback, registries and notifications. Every server is in this namespace."""

import base64
import http.server
import json
import socket
import ssl
import threading
import urllib.parse
from pathlib import Path
from types import SimpleNamespace

from support import AWAY, AWKWARD, GONE, REFUSED, Case, authority, client_certificate, run

# An address that the guard allows. Here it belongs to the namespace's own interface.
OUTSIDE = "203.0.113.7"
GUARDED = {"CONCLAVE_AVOIDS_LOOPBACK": "yes"}
REFUSAL = "can't reach the leader's loopback"
MANIFEST = (200, b"", {"Docker-Content-Digest": "sha256:" + 64 * "9"})


def setUpModule():
    run("ip", "address", "add", OUTSIDE, "dev", "lo")
    names = f"127.0.0.1 localhost near.test both.test\n::1 near6.test\n{OUTSIDE} far.test both.test\n"
    Path("/run/hosts").write_text(names)
    run("mount", "--bind", "/run/hosts", "/etc/hosts")


class Handler(http.server.BaseHTTPRequestHandler):
    """Gives the server's `answers` in turn, and the last one again and again."""

    def do_GET(self):
        sent = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        self.server.requests.append(SimpleNamespace(method=self.command, path=self.path, head=self.headers, body=sent))
        answers = self.server.answers
        status, body, headers = answers.pop(0) if len(answers) > 1 else answers[0]
        self.send_response(status)
        for name, value in (headers | {"Content-Length": len(body)}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_HEAD = do_POST = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.HTTPServer):
    """Counts connections too: a guard that fails may connect and send nothing."""

    connections = 0

    def verify_request(self, *_):
        self.connections += 1
        return True

    def handle_error(self, *_):
        pass


class Server6(Server):
    address_family = socket.AF_INET6


class WebCase(Case):
    fields = ""

    def serve(self, host, port, *answers, tls=None):
        server = self.enterContext((Server6 if ":" in host else Server)((host, port), Handler))
        server.requests, server.answers = [], list(answers)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.shutdown)
        return server

    def server_context(self):
        authority()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("server.crt", "server.key")
        return context


class Guard(WebCase):
    driver = "http"

    def setUp(self):
        self.near = self.serve("127.0.0.1", 8900, (200, b"on-loopback", {}))
        self.far = self.serve(OUTSIDE, 8900, (200, b"from-outside", {}))
        self.options = {"address": "http://far.test:8900", "path": "a", "json_path": ".", "plain_http": "true"}
        self.seeds = {}

    def expect_closed(self, server, hosts):
        """Each host leads to the server, unless the guard is on."""
        for host in hosts:
            with self.subTest(host):
                server.connections = 0
                self.refused(REFUSAL, address=f"http://{host}:8900", variables=GUARDED)
                self.assertEqual(server.connections, 0)
                self.assertEqual(self.must(address=f"http://{host}:8900").value, "on-loopback")

    def test_no_name_and_no_spelling_leads_to_loopback(self):
        names = ["localhost", "LOCALHOST", "x.localhost", "near.test", "ne%61r.test"]
        spellings = ["127.0.0.1", "127.1", "2130706433", "0x7f000001", "0177.0.0.1", "0", "0.0.0.0"]
        self.expect_closed(self.near, names + spellings)

    def test_nor_does_one_by_ipv6(self):
        try:
            near6 = self.serve("::1", 8900, (200, b"on-loopback", {}))
        except OSError:
            self.skipTest("this kernel has no IPv6")
        self.expect_closed(near6, ["[::1]", "[0:0:0:0:0:0:0:1]", "[::]", "near6.test"])
        self.expect_closed(self.near, ["[::ffff:127.0.0.1]", "[::ffff:7f00:1]"])

    def test_a_name_is_reached_only_at_its_other_addresses(self):
        for host in [OUTSIDE, "far.test", "both.test"]:
            self.assertEqual(self.must(address=f"http://{host}:8900", variables=GUARDED).value, "from-outside")
        self.assertEqual(self.near.connections, 0)
        self.refused("can't be reached", code=AWAY, address="http://far.test:9", variables=GUARDED)

    def test_a_proxy_is_neither_on_loopback_nor_asked_for_it(self):
        for proxy in ["http://near.test:8900", "0:8900", "http:/127.1:8900", "socks5://127.0.0.1:8900"]:
            self.refused(REFUSAL, proxy=proxy, variables=GUARDED)
        self.refused(REFUSAL, variables=GUARDED | {"http_proxy": "http://near.test:8900"})
        for host in ["near.test", "x.localhost", "2130706433", "[::1]"]:
            self.refused(REFUSAL, address=f"http://{host}:8900", proxy="http://far.test:8900", variables=GUARDED)
        self.assertEqual((self.near.connections, self.far.connections), (0, 0))
        self.must(proxy="http://far.test:8900", variables=GUARDED)
        self.assertEqual(self.far.requests[0].path, "http://far.test:8900/a")

    def test_a_proxy_is_not_reached_by_a_unix_socket(self):
        listener = self.enterContext(socket.socket(socket.AF_UNIX))
        listener.bind("/run/proxy.sock")
        Path("/run/proxy.sock").chmod(0o777)
        listener.listen()
        listener.setblocking(False)
        self.refused(REFUSAL, proxy="socks5h://localhost/run/proxy.sock", variables=GUARDED)
        self.assertRaises(BlockingIOError, listener.accept)


class SavedFiles(WebCase):
    driver = "http"

    def setUp(self):
        self.options, self.seeds = {"address": "https://localhost:8901", "path": "a", "field": "word"}, {}

    def test_an_answer_and_an_authority_may_have_a_byte_order_mark_and_utf16_is_named(self):
        self.serve("127.0.0.1", 8901, (200, '\ufeff{"word": "marked"}'.encode(), {}), tls=self.server_context())
        self.assertEqual(self.must(seeds={"ca": "\ufeff" + authority()}).value, "marked")
        self.refused("is in UTF-16", seeds={"ca": authority().encode("utf-16").decode(errors="surrogateescape")})


class Images(WebCase):
    """Only the check of an image follows redirects."""

    driver = "check-image"

    def check(self, registry="far.test:5000", login=None, insecure=f"{OUTSIDE}/32", seeds=None, **variables):
        self.options, self.seeds = {}, seeds or {}
        variables |= {"CONCLAVE_IMAGE": f"{registry}/app:1", "CONCLAVE_INSECURE_REGISTRIES": insecure}
        header = base64.urlsafe_b64encode(json.dumps(login).encode()).decode() if login else ""
        return self.step("lookup", variables=variables, given=header)

    def test_a_redirect_does_not_lead_to_loopback(self):
        near = self.serve("127.0.0.1", 5000, MANIFEST)
        far = self.serve(OUTSIDE, 5000, (307, b"", {"Location": "http://near.test:5000/a"}))
        self.assertEqual(self.check(**GUARDED).code, AWAY)
        self.assertEqual((far.requests[-1].path, near.connections), ("/v2/app/manifests/1", 0))
        self.assertEqual((self.check().code, near.connections), (0, 1))

    def test_a_redirect_gets_no_login_and_no_other_protocol(self):
        other = self.serve(OUTSIDE, 5001, MANIFEST)
        moved = (307, b"", {"Location": f"http://{OUTSIDE}:5001/a"})
        far = self.serve(OUTSIDE, 5000, (401, b"", {}), moved)
        self.assertEqual(self.check(login={"username": "ann", "password": AWKWARD}, insecure="far.test:5000").code, 0)
        self.assertEqual(base64.b64decode(far.requests[1].head["Authorization"].split()[1]).decode(), f"ann:{AWKWARD}")
        self.assertNotIn("Authorization", other.requests[0].head)
        far.answers = [(307, b"", {"Location": f"ftp://{OUTSIDE}:5001/a"})]
        self.assertEqual((self.check().code, other.connections), (AWAY, 1))

    def test_a_login_is_exchanged_for_a_token_that_adds_no_header(self):
        challenge = (401, b"", {"WWW-Authenticate": 'Bearer realm="http://localhost:5000/t?a=b",service="r s"'})
        grant = (200, json.dumps({"token": "t\r\nInjected: yes"}).encode(), {})
        server = self.serve("127.0.0.1", 5000, challenge, grant, MANIFEST)
        self.assertEqual(self.check("localhost:5000", {"username": "ann", "password": "hunter2"}).code, 0)
        _, asked, last = server.requests
        query = dict(urllib.parse.parse_qsl(asked.path.split("?")[1]))
        self.assertEqual(query, {"a": "b", "service": "r s", "scope": "repository:app:pull"})
        self.assertEqual((last.head["Authorization"], last.head["Injected"]), ("Bearer tInjected: yes", None))
        for status, code in [(401, REFUSED), (404, GONE), (503, AWAY)]:
            server.answers = [(status, b"", {})]
            self.assertEqual(self.check("localhost:5000").code, code)

    def test_tls_needs_the_authority_and_the_client_certificate(self):
        own, context = client_certificate(), self.server_context()
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations("client.crt")
        self.serve("127.0.0.1", 5000, MANIFEST, tls=context)
        trusted, client = {"0.crt": authority()}, {"0.cert": own["cert"], "0.key": own["key"]}
        self.assertEqual(self.check("localhost:5000", seeds=trusted | client).code, 0)
        self.assertEqual(self.check("localhost:5000", seeds=trusted).code, AWAY)
        self.assertIn("curl: (60)", self.check("localhost:5000", seeds=client).errors)
        self.assertEqual(self.check("localhost:5000", seeds=client, insecure="localhost:5000").code, 0)


class Notifications(WebCase):
    driver = "send-notification"

    def setUp(self):
        self.options, self.seeds = {}, {"url": "http://127.0.0.1:8065/s3cret"}

    def test_a_message_is_sent_as_it_is(self):
        server = self.serve("127.0.0.1", 8065, (200, b"", {}))
        text = f"@{AWKWARD}\nsecond line"
        self.must("notify", given=json.dumps({"Text": text}))
        self.assertEqual([(each.method, each.body) for each in server.requests], [("POST", text)])
        self.assertIn("User-Agent", server.requests[0].head)

    def test_the_status_of_a_long_answer_counts(self):
        server = self.serve("127.0.0.1", 8065, (405, 70_000 * b"a", {}), (200, 70_000 * b"a", {}))
        self.must("heartbeat")
        self.assertEqual([each.method for each in server.requests], ["POST", "GET"])

    def test_each_failure_is_named_without_the_url(self):
        self.serve("127.0.0.1", 8065, (307, b"", {"Location": "/elsewhere"}))
        self.serve("127.0.0.1", 8066, (200, b"", {}), tls=self.server_context())
        for server, words in [
            ("http://127.0.0.1:8065", "status 307"),
            ("http://127.0.0.1:9", "refuses the connection"),
            ("http://127.0.0.1:99999", "is malformed"),
            ("http://absent.test", "can't be resolved"),
            ("https://localhost:8066", "is not trusted"),
            ("https://localhost:8065", "has failed"),
        ]:
            errors = self.refused(words, "heartbeat", seeds={"url": f"{server}/s3cret"}).errors
            self.assertNotIn(server.split("//")[1], errors)
