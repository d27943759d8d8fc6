"""The driver for ACME: with the installed lego against Pebble, and with a stand-in for lego 5."""

import json
import os
import re
import secrets
import socket
from pathlib import Path

from support import HOOK_USER, Case, authority, run, stand_in, start, wait_for

HERE = Path(__file__).parent
# lego's provider exec, for Pebble's DNS server.
PUBLISH = """#!/bin/sh
[ "$1" != present ] || curl -sf -d "{\\"host\\": \\"$2\\", \\"value\\": \\"$3\\"}" http://127.0.0.1:8055/set-txt
"""


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def setUpModule():
    authority()
    Path("publish").write_text(PUBLISH)
    Path("publish").chmod(0o755)
    settings = {"listenAddress": "127.0.0.1:14000", "certificate": "server.crt", "privateKey": "server.key"}
    Path("pebble.json").write_text(json.dumps({"pebble": settings}))
    start("dns.log", "pebble-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-dns01=127.0.0.1:8053")
    variables = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "0"}
    start("pebble.log", "pebble", "-config", "pebble.json", "-dnsserver", "127.0.0.1:8053", env=variables)
    run("install", "-o", str(HOOK_USER), "/dev/null", "accounts")
    wait_for(lambda: listens(14000) and listens(8055))


class Orders:
    """What holds for each lego. `variables` selects it, and `accounts` counts the authority's accounts."""

    driver, fields = "acme", "certificate"

    def setUp(self):
        self.options = {"names": "www.example.test", "email": "ops@example.test", "accept_terms": "true"}
        self.options |= {"server": "https://localhost:14000/dir", "resolvers": "127.0.0.1:8053"}
        self.options |= {"provider": "exec", "EXEC_PATH": "/run/publish", "EXEC_POLLING_INTERVAL": "0"}
        self.options |= {"await_propagation": "false"}
        self.seeds = {"account": secrets.token_hex(32), "ca": authority()}

    def test_every_order_uses_the_account_of_the_seed(self):
        before = self.accounts()
        for key_type in ["ec", "rsa"]:
            version = self.must(variables=self.variables(), key_type=key_type)
            shown = run("openssl", "x509", "-noout", "-pubkey", "-ext", "subjectAltName", input=version.certificate)
            self.assertIn("DNS:www.example.test", shown.stdout)
            self.assertIn(run("openssl", "pkey", "-pubout", input=version.value).stdout, shown.stdout)
            self.assertEqual((self.accounts(), version.rest), (before + 1, str(36 * 3600)))

    def test_only_a_failure_that_the_authority_has_seen_causes_a_pause(self):
        variables = self.variables() | {"CONCLAVE_FAILURES": "2"}
        seen = self.refused("error presenting token", variables=variables, EXEC_PATH="/bin/false")
        self.assertEqual(seen.rest, "3600")
        self.assertNotIn("level", seen.errors)
        unseen = self.refused("connection refused", variables=variables, server="https://localhost:9/dir")
        unknown = self.refused("has no provider absent", variables=variables, provider="absent")
        self.assertFalse(hasattr(unseen, "rest") or hasattr(unknown, "rest"))


class Installed(Orders, Case):
    def variables(self):
        return {}

    def accounts(self):
        return len(re.findall(r"now \d+ accounts", Path("pebble.log").read_text()))

    def test_lego_has_the_provider_and_the_variable_that_the_manual_shows(self):
        page = (HERE / "../../Sources/Manual/Users/Secrets/PublicCertificates.md").read_text()
        provider, variable = re.search(r"provider: (\w+).*\n.* (\w+): dns-token", page).groups()
        self.refused(f"credentials information are missing: {variable}", provider=provider)


class Five(Orders, Case):
    def variables(self):
        return stand_in("lego", (HERE / "lego5.py").read_text())

    def accounts(self):
        return len(Path("accounts").read_text().split())
