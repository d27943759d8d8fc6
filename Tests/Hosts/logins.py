"""CI jobs with keys and with OIDC tokens, and logins across a new root and a restore."""

import base64
import json
import re
import secrets
import shlex
import subprocess
import time

from cluster import DETACHED, TOP, booted, expect, need, within
from people import Person, add_user, expect_record

ISSUER = "http://127.0.0.1:8700"
SERVER = "setsid /usr/bin/python3 -m http.server -b 127.0.0.1 -d issuer 8700 2>issuer.log >/dev/null </dev/null &"
GITHUB = {"repository_id": "42", "ref": "refs/heads/main", "event_name": "push", "run_id": "977", "actor": "someone"}
GITLAB = {"project_id": "43", "ref_path": "refs/heads/main", "ref_protected": "true", "pipeline_source": "push"}
WRONG = {
    "hub": [{"repository_id": "43"}, {"ref": "refs/heads/main2"}, {"event_name": "pull_request_target"}, {"ref": None}],
    "lab": [{"project_id": "42"}, {"ref_path": "refs/tags/main"}, {"ref_protected": "false"}, {"environment": "test"},
            {"pipeline_source": "merge_request_event"}],
}  # fmt: skip


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class SigningKey:
    def __init__(self, folder, name):
        self.name, self.path = name, folder / f"{secrets.token_hex(4)}.pem"
        self.openssl("genrsa", "-out", self.path, "2048")

    @staticmethod
    def openssl(*words, given=b""):
        return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True).stdout

    def public(self):
        modulus = self.openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().strip().partition("=")[2]
        return {"kty": "RSA", "use": "sig", "kid": self.name, "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}

    def token(self, claims, algorithm="RS256"):
        claims = {name: value for name, value in claims.items() if value is not None}
        signed = ".".join(
            base64url(json.dumps(part).encode()) for part in [{"alg": algorithm, "kid": self.name}, claims]
        )
        return f"{signed}.{base64url(self.openssl('dgst', '-sha256', '-sign', self.path, given=signed.encode()))}"


def publish(cluster, host, name, content):
    cluster.must(host, f"mkdir -p issuer/.well-known; echo {shlex.quote(json.dumps(content))} >issuer/{name}")


def start_issuer(cluster, host):
    publish(cluster, host, ".well-known/openid-configuration", {"issuer": ISSUER, "jwks_uri": f"{ISSUER}/keys"})
    cluster.must(host, SERVER)
    within(10, f"the issuer answers on {host}", lambda: cluster.run(host, f"curl -s --noproxy '*' {ISSUER}")[0])


def tokens():
    """A job logs in with a key, with GitHub's token or with GitLab's; each wrong claim is refused by its name"""
    need("openssl", "curl")
    with booted(m1="none") as cluster:
        credential = add_user(cluster, "ci", "--role deploy --stack shop --key")
        job = Person(cluster, "ci", CONCLAVE_CREDENTIAL=credential)
        job.must("echo one | conclave secret create shop_key -")
        job.is_refused("echo one | conclave secret create mail_key -", "mail_key")
        expect(job.must("ls -A") == "", "a job with a key saves nothing")

        trust = f"--role deploy --stack shop --issuer {ISSUER} --ref refs/heads/main"
        public = add_user(cluster, "hub", f"{trust} --github 42")
        add_user(cluster, "lab", f"{trust} --gitlab 43 --environment live")
        audience = "conclave:" + re.search(r"Cluster: +(\w+)", cluster.must("m1", "conclave status"))[1]
        key, now = SigningKey(cluster.folder, "first"), int(time.time())

        def claims(user, **changed):
            own = GITHUB if user == "hub" else GITLAB | {"environment": "live"}
            return (
                {"iss": ISSUER, "aud": audience, "nbf": now, "exp": now + 900, "jti": secrets.token_hex(8)}
                | own
                | changed
            )

        def log_in(user, token):
            return f"CONCLAVE_ID_TOKEN={token} conclave login --oidc {user}"

        job = Person(cluster, "job", CONCLAVE_CLUSTER=public)
        job.is_refused(log_in("lab", key.token(claims("lab"))), "can't fetch", "an issuer that is down is named")
        start_issuer(cluster, "m1")
        publish(cluster, "m1", "keys", {"keys": [key.public()]})
        common = [
            {"iss": ISSUER + "/x"},
            {"aud": "conclave:x"},
            {"aud": [audience, "x"]},
            {"exp": now - 1},
            {"exp": None},
        ]
        for user, own in WRONG.items():
            for wrong in [*own, *common, {"nbf": now + 600}, {"nbf": None}, {"jti": None}]:
                line = log_in(user, key.token(claims(user, **wrong)))
                job.is_refused(line, f"its claim {min(wrong)} is", f"{user} is refused with {wrong}")
        for token, reason in [
            (SigningKey(cluster.folder, "first").token(claims("lab")), "signature"),
            (SigningKey(cluster.folder, "other").token(claims("lab")), "does not list"),
            (key.token(claims("lab"), "none"), "RS256"),
            ("a.b", "not a JSON Web Token"),
        ]:
            job.is_refused(log_in("lab", token), reason, f"a token is refused for: {reason}")
        job.is_refused(log_in("ci", key.token(claims("lab"))), "token", "a user without an issuer takes no token")
        job.is_refused("conclave secret ls", "socket", "no refused token has left a context")

        token = key.token(claims("lab"))
        job.must(f"{log_in('lab', token)}; echo two | conclave secret update shop_key -")
        job.is_refused(log_in("lab", token), "used", "a token works once")

        # GitHub's runner hands out tokens at an address of its own. The issuer has a new key by now.
        key = SigningKey(cluster.folder, "second")
        publish(cluster, "m1", "keys", {"keys": [key.public()]})
        start_issuer(cluster, "outside")
        publish(cluster, "outside", "token", {"value": key.token(claims("hub"))})
        job.variables |= {"ACTIONS_ID_TOKEN_REQUEST_URL": f"{ISSUER}/token?v=2", "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "x"}
        job.awaits(20, "a job logs in with the issuer's new key", "conclave login --oidc hub")
        job.must("echo three | conclave secret update shop_key -")
        expect(f"v=2&audience={audience}" in cluster.must("outside", "cat issuer.log"), "the job asks for the audience")
        expect_record(cluster, "m1", "hub", "run 977 by someone")
        expect_record(cluster, "m1", "hub", "secret.update")
        logged = (cluster.folder / "m1/log").read_text() + cluster.must("m1", "conclave audit")
        expect(token.split(".")[2] not in logged, "no token is in the log or the audit trail")


def token_proxy():
    """The leader asks an issuer through the daemon's proxy, but not one on loopback, and keeps the proxy's password"""
    need("openssl", "curl", "socat")
    with booted(m1="none") as cluster:
        remote, key = "https://issuer.test", SigningKey(cluster.folder, "first")
        trust = "--role deploy --stack shop --ref refs/heads/main --gitlab 43 --issuer"
        job = Person(cluster, "job", CONCLAVE_CLUSTER=add_user(cluster, "far", f"{trust} {remote}"))
        add_user(cluster, "near", f"{trust} {ISSUER}")
        audience = "conclave:" + re.search(r"Cluster: +(\w+)", cluster.must("m1", "conclave status"))[1]

        def log_in(user, issuer):
            now = int(time.time())
            claims = {"iss": issuer, "aud": audience, "nbf": now, "exp": now + 900, "jti": secrets.token_hex(8)}
            return f"CONCLAVE_ID_TOKEN={key.token(claims | GITLAB)} conclave login --oidc {user}"

        def use_proxy(url):
            rig = f"{TOP}/Tools/rig daemon {cluster.folder} m1"
            subprocess.run(
                ["env", f"https_proxy={url}", f"http_proxy={url}", "no_proxy=", "NO_PROXY=", *rig.split()], check=True
            )

        cluster.must("m1", f"setsid socat TCP-LISTEN:3128,fork 'SYSTEM:head -n 1 >>proxy.log' {DETACHED}")
        use_proxy("http://127.0.0.1:3128")
        job.is_refused(log_in("far", remote), "can't fetch")
        seen = cluster.must("m1", "cat proxy.log")
        expect(seen.startswith("CONNECT issuer.test:443"), "the leader asks the proxy for the issuer", seen)
        start_issuer(cluster, "m1")
        publish(cluster, "m1", "keys", {"keys": [key.public()]})
        job.must(log_in("near", ISSUER))
        use_proxy("wrong://ann:hidden@127.0.0.1:3128")
        job.is_refused(log_in("far", remote), "can't use the URL in", "a proxy's URL is not shown")


def renewal():
    """Logins outlast new keys, a new root and a new manager; a restore suspends them"""
    with booted(m1="none", w1="none") as cluster:
        ann = Person.invited(cluster, "ann", "--role admin")
        job = Person(cluster, "ci", CONCLAVE_CREDENTIAL=add_user(cluster, "ci", "--role view --all-stacks --key"))
        late = add_user(cluster, "late", "--role view --all-stacks")
        ann.must("conclave swarm rotate-keys; conclave swarm ca --rotate; conclave node promote w1")
        job.sees("conclave node ls", "w1")
        Person(cluster, "late").must(f"conclave login {late}")
        ann.awaits(
            60, "the context learns of the new manager", "conclave node ls; conclave context ls | grep 10.0.0.12"
        )

        ann.must("conclave backup keygen key >public; conclave backup create --to $(cat public) backup")
        ann.must("conclave user rm ci; conclave node demote w1")
        job.is_refused("conclave node ls", "key")
        for name in ["key", "backup"]:
            cluster.must("outside", f"cp {ann.home}/{name} {cluster.folder}")
        cluster.must("w1", "conclave swarm leave --force")
        cluster.must("m1", "conclave swarm leave --force")
        cluster.must("m1", f"cd {cluster.folder}; conclave backup restore --name m1 --key key backup")
        job.is_refused("conclave node ls", "suspended", "a restore does not let a removed user back in")
        ann.is_refused("conclave user resume --all", "suspended")
        cluster.await_problem("users-suspended", "restore")
        cluster.must("m1", "conclave user rm ci; conclave user resume --all")
        ann.sees("conclave user ls", "late")
        job.is_refused("conclave node ls", "key")
