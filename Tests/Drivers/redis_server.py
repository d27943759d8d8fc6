"""The rotator for Redis."""

from pathlib import Path

from support import ADMIN_PASSWORD, AWKWARD, Case, Rotator, authority, run, start, wait_for

RIGHTS = ["+acl|whoami", "+acl|getuser", "+acl|setuser", "+acl|save", "+config|rewrite"]


def ask(*words, host="127.0.0.1"):
    return run("redis-cli", "-h", host, *words, check=False).stdout.strip()


def serve(host, *options):
    server = start("redis.log", "redis-server", *options, "--bind", host, "--save", "", "--protected-mode", "no")
    wait_for(lambda: ask("PING", host=host))
    ask("ACL", "SETUSER", "admin", "on", f">{ADMIN_PASSWORD}", *RIGHTS, host=host)
    ask("ACL", "SETUSER", "app", "on", "+@all", host=host)
    return server


def accepts(version, host="127.0.0.1"):
    return ask("--user", version.username, "--pass", version.value, "ACL", "WHOAMI", host=host) == version.username


def setUpModule():
    authority()
    Path("users.acl").touch()
    tls = "--tls-port 6380 --tls-cert-file server.crt --tls-key-file server.key --tls-auth-clients no"
    serve("127.0.0.1", "--aclfile", "users.acl", *tls.split(), "--slowlog-log-slower-than", "0")


class Redis(Rotator, Case):
    driver, fields, tls_port = "redis", "username", 6380
    accepts = staticmethod(accepts)

    def setUp(self):
        self.options = {"host": "127.0.0.1", "admin": "admin", "user": "app"}
        self.seeds = {"password": ADMIN_PASSWORD}

    def statements(self):
        return ask("SLOWLOG", "GET", "-1") + Path("users.acl").read_text()

    def test_a_refused_administrator_does_not_go_on_as_the_default_user(self):
        self.assertEqual(ask("--user", "admin", "--pass", "wrong", "ACL", "WHOAMI"), "default")
        version = self.must()
        self.refused("refused the administrator's login", "prepare", version, seeds={"password": "not-the-one"})
        self.assertFalse(accepts(version))

    def test_every_server_keeps_the_change_over_a_restart(self):
        Path("redis.conf").touch()
        Path("other.acl").touch()
        ways = {"127.0.0.2": ["/run/redis.conf"], "127.0.0.3": ["--aclfile", "other.acl"]}
        servers = {host: serve(host, *options) for host, options in ways.items()}
        self.options["host"] = ", ".join(ways)
        old, new = self.rotate(), self.rotate()
        self.must("retire", old)
        for host, server in servers.items():
            server.kill()
            server.wait()
            serve(host, *ways[host])
            self.assertEqual((accepts(old, host), accepts(new, host)), (False, True))

    def test_a_server_with_only_requirepass_needs_consent_not_to_save(self):
        serve("127.0.0.4", "--requirepass", ADMIN_PASSWORD)
        self.options = {"host": "127.0.0.4"}
        self.refused("a restart would bring old passwords back")
        self.refused("--seed password=SECRET", seeds={"password": None})
        self.assertTrue(accepts(self.rotate(save="false"), "127.0.0.4"))

    def test_names_stay_text(self):
        name = AWKWARD.replace(" ", "")
        ask("ACL", "SETUSER", name, "on", "+@all")
        self.assertTrue(accepts(self.rotate(user=name)))
        self.refused("has no user", user="app nopass")

    def test_what_is_missing_is_named(self):
        self.refused('ACL SETUSER "absent" on', user="absent")
        self.refused("would lock out", user="default")
        ask("ACL", "SETUSER", "weak", "on", f">{ADMIN_PASSWORD}", *RIGHTS[:2])
        self.refused("+acl|setuser", admin="weak")
