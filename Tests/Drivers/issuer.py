"""The drivers that make the issuer's key, sign tokens, and read the published documents."""

import base64
import functools
import hashlib
import http.server
import json
import ssl
import threading

from support import AWAY, Case, authority, stand_in

SUBJECT = "conclave:c1:secret:shop:shop_key:s1"
CONFIGURATION, KEYS = "/a/.well-known/openid-configuration", "/a/.well-known/jwks.json"
# The example of RFC 7638, section 3.1.
RFC_MODULUS = (
    "0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMs"
    "tn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5"
    "hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw"
)
RFC_THUMBPRINT = "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs"
RFC_KEY = {"kty": "RSA", "kid": RFC_THUMBPRINT, "n": RFC_MODULUS, "e": "AQAB"}


def decoded(text):
    return base64.urlsafe_b64decode(text + "==")


class Signer(Case):
    """The leader's side of both drivers."""

    fields = ""

    def make_key(self):
        self.driver, self.options, self.seeds = "conclave-issuer", {"url": "https://id.test"}, {}
        return self.must()

    def sign(self, key, claims):
        self.driver, self.options, self.seeds = "conclave-identity", {}, {}
        variables = {"CONCLAVE_KEY_ID": key.handle, "CONCLAVE_CLAIMS": claims}
        return self.step("obtain", variables=variables, keys={"issuer": key.value})


@functools.cache
def signing_key():
    return Signer().make_key()


def identity_token(**claims):
    """A token as the leader gives it to a store's driver."""
    result = Signer().sign(signing_key(), json.dumps({"sub": SUBJECT} | claims))
    assert result.code == 0, result.errors
    return result.value


class Signatures(Signer):
    def test_the_public_key_has_no_private_part_and_is_named_by_its_thumbprint(self):
        key = signing_key()
        public = json.loads(key.roots)
        required = json.dumps({name: public[name] for name in ["e", "kty", "n"]}, separators=(",", ":"))
        self.assertEqual(decoded(key.handle), hashlib.sha256(required.encode()).digest())
        self.assertEqual(len(decoded(public.pop("n"))), 384)
        self.assertEqual(public, {"kty": "RSA", "use": "sig", "alg": "RS256", "kid": key.handle, "e": "AQAB"})
        self.assertEqual(set(vars(key)), {"code", "value", "errors", "roots", "handle"})

    def test_a_token_has_the_leaders_claims_and_a_signature_of_the_public_key(self):
        key, claims = signing_key(), '{"sub": "é?>~", "exp":1}'
        result = self.sign(key, claims)
        self.assertRegex(result.value, r"\A[\w-]+\.[\w-]+\.[\w-]+\Z")
        self.assertEqual(set(vars(result)), {"code", "value", "errors"})
        header, payload, signature = result.value.split(".")
        self.assertEqual(json.loads(decoded(header)), {"alg": "RS256", "typ": "JWT", "kid": key.handle})
        self.assertEqual(decoded(payload).decode(), claims)
        # RFC 8017, sections 8.2.2 and 9.2.
        modulus = int.from_bytes(decoded(json.loads(key.roots)["n"]))
        digest = bytes.fromhex("3031300d060960864801650304020105000420")
        digest += hashlib.sha256(f"{header}.{payload}".encode()).digest()
        opened = pow(int.from_bytes(decoded(signature)), 65537, modulus).to_bytes(384)
        self.assertEqual(opened, b"\0\1" + (b"\0" + digest).rjust(382, b"\xff"))

    def test_bad_input_gives_no_token(self):
        key = signing_key()
        broken = type(key)(handle=key.handle, value=key.value[:900])
        for words, result in [
            ("no key or no claims", self.sign(key, "")),
            ("no key or no claims", self.sign(key, "[]")),
            ("can't be signed", self.sign(broken, "{}")),
        ]:
            self.assertEqual((result.code, result.value), (1, ""))
            self.assertIn(words, result.errors)


class Site(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        document = self.server.documents.get(self.path, 404)
        if document is None:
            return  # The connection ends without an answer.
        data = document if isinstance(document, bytes) else json.dumps(document).encode()
        self.send_response(document if isinstance(document, int) else 200)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


class Documents(Case):
    driver, fields = "conclave-issuer", ""

    def serve(self, url):
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 8400), Site))
        self.server.handle_error = lambda *_: None
        if url.startswith("https"):
            authority()
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain("server.crt", "server.key")
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        configuration = {"issuer": url, "jwks_uri": f"{url}/.well-known/jwks.json"}
        self.server.documents, self.server.paths = {CONFIGURATION: configuration, KEYS: {"keys": [RFC_KEY]}}, []
        threading.Thread(target=self.server.serve_forever, args=[0.02]).start()
        self.addCleanup(self.server.shutdown)
        self.options, self.seeds = {"url": url}, {}

    def listed(self, *keys, **changes):
        self.server.documents[KEYS] = {"keys": keys}
        return self.must("check", valid=[], **changes).handles.splitlines()

    def check_fails(self, words, **changes):
        result = self.refused(words, "check", valid=[], **changes)
        self.assertNotIn("handles", vars(result))
        return result

    def test_a_key_counts_only_if_its_numbers_and_labels_are_right(self):
        self.serve("http://127.0.0.1:8400/a")
        own = json.loads(signing_key().roots)
        self.assertEqual(self.listed(RFC_KEY, own), [RFC_THUMBPRINT, own["kid"]])
        self.assertEqual(self.listed(), [])
        for change in [{"kid": own["kid"]}, {"use": "enc"}, {"alg": "PS256"}]:
            self.assertEqual(self.listed(RFC_KEY | change), [f"{RFC_THUMBPRINT} mislabelled"])
        self.assertEqual(self.listed(own | {"kty": "EC"}), [f"other.{own['kid']} mislabelled"])
        self.assertEqual(self.listed({"kid": "a\nb c"}, 7), ["other.abc mislabelled", "other. mislabelled"])

    def test_each_fault_of_the_documents_is_named_and_no_redirect_is_followed(self):
        self.serve("http://127.0.0.1:8400/a")
        sound = dict(self.server.documents)
        for path, document, words in [
            (CONFIGURATION, 404, "status 404"),
            (KEYS, 301, "without a redirect"),
            (KEYS, b"<html>", "is not JSON"),
            (KEYS, 300_000 * b" ", "too large"),
            (KEYS, {"keys": {}}, "not a list"),
            (KEYS, {"keys": 101 * [RFC_KEY]}, "at most 100"),
            (CONFIGURATION, sound[CONFIGURATION] | {"issuer": "http://127.0.0.1:8400"}, "its issuer must be"),
            (CONFIGURATION, sound[CONFIGURATION] | {"jwks_uri": "http://127.0.0.1:8400/b"}, "its jwks_uri must be"),
        ]:
            self.server.documents = sound | {path: document}
            self.check_fails(words)
        self.assertEqual(set(self.server.paths), {CONFIGURATION, KEYS})
        self.check_fails("can't be reached", url="http://127.0.0.1:9", code=AWAY)
        self.server.documents = sound | {KEYS: None}
        self.check_fails("can't be reached", code=AWAY)

    def test_a_killed_client_is_named(self):
        self.options, self.seeds = {"url": "https://id.test"}, {}
        self.refused("killed by signal", variables=stand_in("openssl", "#!/bin/sh\nkill $$"))

    def test_loopback_is_never_asked_through_a_proxy(self):
        self.serve("http://127.0.0.1:8400/a")
        self.assertEqual(self.listed(RFC_KEY, variables={"http_proxy": "http://127.0.0.1:9"}), [RFC_THUMBPRINT])

    def test_tls_needs_the_right_authority(self):
        self.serve("https://localhost:8400/a")
        self.assertEqual(self.listed(RFC_KEY, seeds={"ca": authority()}), [RFC_THUMBPRINT])
        self.check_fails("is not trusted")
        self.check_fails("is not trusted", seeds={"ca": authority("stranger")})
        result = self.check_fails("https_proxy", code=AWAY, variables={"https_proxy": "odd://a:hunter2@127.0.0.1:9"})
        self.assertNotIn("hunter2", result.errors)
