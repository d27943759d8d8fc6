"""The rotator for Redis."""

from pathlib import Path
from types import SimpleNamespace

from support import (
    ADMIN_PASSWORD,
    AWAY,
    AWKWARD,
    GONE,
    LISTS_OTHERS,
    REFUSED,
    REMAKE,
    Case,
    Rotator,
    authority,
    client_certificate,
    run,
    start,
    wait_for,
)

RIGHTS = ["+acl|whoami", "+acl|getuser", "+acl|setuser", "+acl|save", "+config|rewrite"]
# What it takes to see whether a rewrite is harmless.
RIGHTS += ["+info", "+acl|users", "+module|list", "+config|get"]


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
        Path("redis.conf").write_text("user admin on\nuser app on\n")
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

    def test_a_file_is_not_rewritten_where_that_would_break_the_start_or_store_a_password(self):
        users = "user admin on\nuser app on\n"
        Path("more.conf").write_text(users)
        Path("secret.conf").write_text("masterauth hunter2\n")
        cases = [
            ("include /run/more.conf\n", [], "does not define the user"),
            ("user admin on\n", ["--user", "app", "on"], "does not define the user app"),
            (users, ["--masterauth", "hunter2"], "does not have its masterauth"),
            (users + "user default on nopass +@all\ninclude /run/secret.conf\n", [], "does not have its masterauth"),
        ]
        for number, (text, options, words) in enumerate(cases):
            host, file = f"127.0.1.{number + 1}", Path(f"/run/{number}.conf")
            file.write_text(text)
            serve(host, file, *options)
            self.refused(words, host=host)
            self.assertEqual(file.read_text(), text)

    def test_only_a_module_that_is_loaded_from_outside_the_file_prevents_a_rewrite(self):
        source = """int RedisModule_OnLoad(int (**context)(const char *, void *)) {
            void (*name)(void *, const char *, int, int);
            (*context)("RedisModule_SetModuleAttribs", &name);
            name(context, "extra", 1, 1);
            return 0;
        }"""
        run("cc", "-shared", "-fPIC", "-xc", "-o", "extra.so", "-", input=source)
        users = "user admin on\nuser app on\n"
        Path("outside.conf").write_text(users)
        Path("inside.conf").write_text(users + "loadmodule /run/extra.so\n")
        serve("127.0.2.1", "/run/outside.conf", "--loadmodule", "/run/extra.so")
        serve("127.0.2.2", "/run/inside.conf")
        self.refused("modules that its file does not load", host="127.0.2.1")
        self.assertTrue(accepts(self.rotate(host="127.0.2.2"), "127.0.2.2"))

    def test_a_file_that_the_driver_cannot_read_is_rewritten_only_with_consent(self):
        file = Path("/run/closed.conf")
        file.touch(0o600)
        serve("127.0.0.5", file)
        self.refused("save=rewrite", host="127.0.0.5")
        self.assertEqual(file.read_text(), "")
        self.assertIn(self.rotate(host="127.0.0.5", save="rewrite").handle, file.read_text())

    def test_a_service_that_starts_with_its_secret_gets_all_passwords_back(self):
        self.options, self.seeds = {"host": "cache"}, {}
        first = self.must(variables={"CONCLAVE_SERVICES": "cache="})
        task = {"variables": {"CONCLAVE_SERVICES": "cache=127.0.0.6"}}
        server = serve("127.0.0.6", "--requirepass", first.value)
        self.must("prepare", first, valid=[first], **task)
        second = self.rotate(valid=[first], **task)
        server.kill()
        server.wait()
        serve("127.0.0.6", "--requirepass", second.value)
        self.assertFalse(accepts(first, "127.0.0.6"))
        self.must("check", second, valid=[first, second], **task)
        self.assertTrue(accepts(first, "127.0.0.6") and accepts(second, "127.0.0.6"))
        self.must("retire", first, valid=[second], **task)
        self.assertFalse(accepts(first, "127.0.0.6"))

    def test_a_service_with_an_older_password_or_none_of_ours_is_named(self):
        self.options, self.seeds = {"host": "cache"}, {}
        first = self.must(variables={"CONCLAVE_SERVICES": "cache="})
        task = {"variables": {"CONCLAVE_SERVICES": "cache=127.0.0.8"}, "valid": [first]}
        serve("127.0.0.8", "--user", "default", "on", "+@all", f">{first.value}", ">from-dot-env")
        self.assertIn("from before the driver", self.must("check", first, **task).warning)
        earlier = SimpleNamespace(value="still-in-use", handle="")
        self.must("check", first, **task | {"valid": [earlier, first]})
        self.assertIn("PONG", ask("-a", earlier.value, "PING", host="127.0.0.8"))
        task["variables"] = {"CONCLAVE_SERVICES": "cache=127.0.0.9"}
        serve("127.0.0.9", "--requirepass", "after-the-backup")
        self.refused("service update --force", "check", first, code=REFUSED, **task)

    def start_pair(self, primary, replica):
        """A primary and its replica that both start with the first value, which is returned."""
        self.options, self.seeds = {"host": "cache"}, {}
        first = self.must(variables={"CONCLAVE_SERVICES": "cache="})
        self.options = {"host": f"{primary},{replica}", "save": "false"}
        passwords = ["--requirepass", first.value, "--masterauth", first.value, "--repl-diskless-sync-delay", "0"]
        serve(primary, *passwords, "--dbfilename", f"{primary}.rdb")
        serve(replica, *passwords, "--dbfilename", f"{replica}.rdb", "--replicaof", primary, "6379")
        return first

    def assert_replicates(self, version, primary, replica):
        ask("-a", version.value, "CLIENT", "KILL", "TYPE", "replica", host=primary)
        ask("-a", version.value, "SET", "writer", f"{primary} {version.handle}", host=primary)
        wait_for(lambda: ask("-a", version.value, "GET", "writer", host=replica) == f"{primary} {version.handle}")

    def test_a_replica_reconnects_after_a_rotation_and_after_a_failover(self):
        pair = "127.0.3.1", "127.0.3.2"
        first = self.start_pair(*pair)
        second = self.rotate(valid=[first])
        self.must("retire", first, valid=[second])
        self.assertFalse(any(accepts(first, host) for host in pair))
        self.assert_replicates(second, *pair)
        ask("-a", second.value, "REPLICAOF", "NO", "ONE", host=pair[1])
        ask("-a", second.value, "REPLICAOF", pair[1], "6379", host=pair[0])
        self.assert_replicates(second, *reversed(pair))

    def test_a_check_mends_a_retired_masterauth_and_reports_a_foreign_one(self):
        pair = "127.0.4.1", "127.0.4.2"
        first = self.start_pair(*pair)
        second = self.rotate(valid=[first])
        self.must("retire", first, valid=[second])
        ask("-a", second.value, "CONFIG", "SET", "masterauth", first.value, host=pair[1])
        self.assertFalse(hasattr(self.must("check", second), "warning"))
        self.assert_replicates(second, *pair)
        ask("-a", second.value, "CONFIG", "SET", "masterauth", "a,typo", host=pair[1])
        ask("-a", second.value, "CLIENT", "KILL", "TYPE", "replica", host=pair[0])
        wait_for(lambda: f"replica at {pair[1]} has no link" in getattr(self.must("check", second), "warning", ""))
        self.assertIn("a,typo", ask("-a", second.value, "CONFIG", "GET", "masterauth", host=pair[1]))
        ask("-a", second.value, "ACL", "SETUSER", "default", ">from-dot-env", host=pair[0])
        tasks = {"CONCLAVE_SERVICES": f"cache={pair[0]} copy={pair[1]}"}
        self.assertIn("has no link", self.must("check", second, host="cache,copy", variables=tasks).warning)

    def test_a_file_gets_the_new_masterauth_and_a_password_stays_while_that_is_refused(self):
        host, file = "127.0.5.1", Path("/run/replica.conf")
        file.write_text("user admin on\nuser app on\n")
        serve(host, file)
        self.options["host"] = host
        old, new = self.rotate(), self.rotate()
        for words in [("SET", "masteruser", "app"), ("SET", "masterauth", old.value), ("REWRITE",)]:
            ask("CONFIG", *words, host=host)
        self.refused("+config|set", "retire", old, valid=[new])
        self.assertTrue(accepts(old, host))
        ask("ACL", "SETUSER", "admin", "+config|set", host=host)
        self.must("retire", old, valid=[new])
        self.assertEqual([each.value in file.read_text() for each in [old, new]], [False, True])

    def test_a_password_stays_while_a_replica_may_have_it_unseen(self):
        hosts = ["127.0.6.1", "127.0.6.2"]
        for host in hosts:
            serve(host)
            ask("ACL", "SETUSER", "admin", "-config|get", host=host)
        self.options |= {"host": ",".join(hosts), "save": "false"}
        removed, old, new = self.rotate(), self.rotate(), self.rotate()
        self.refused("+config|get", "retire", old, valid=[new])
        self.must("retire", removed)
        self.assertEqual([accepts(each, hosts[0]) for each in [removed, old]], [False, True])
        for host in hosts:
            ask("ACL", "SETUSER", "app", "-@admin", host=host)
        self.must("retire", old, valid=[new])
        self.assertFalse(accepts(old, hosts[0]))

    def test_a_replica_keeps_its_password_until_another_works_everywhere(self):
        pair = "127.0.7.1", "127.0.7.2"
        first = self.start_pair(*pair)
        second = self.must(valid=[first])
        self.must("prepare", second, valid=[first], host=pair[1])
        self.refused("no other one works at all servers", "retire", first, valid=[first, second])
        self.assert_replicates(first, *pair)

    def test_a_password_from_before_the_driver_is_not_called_unknown(self):
        ask("ACL", "SETUSER", "mixed", "on", ">by-hand")
        version = self.rotate(user="mixed")
        self.assertEqual(self.must("check", version, user="mixed").handles.strip(), version.handle)
        self.must("check", SimpleNamespace(value="by-hand"), user="mixed")
        self.assertIn("still accepts a password for mixed", self.must("check", version, user="mixed").warning)

    def test_a_seed_that_is_the_users_own_password_is_named_and_the_remedy_ends_it(self):
        host, file = "127.0.8.1", Path("/run/known.conf")
        known = SimpleNamespace(username="default", value="Everybody-knows-this")
        file.write_text(f"requirepass {known.value}\n")
        server = serve(host, file)
        self.options, self.seeds = {"host": host}, {"password": known.value}
        old = self.rotate()
        warning = self.must("check", old).warning
        self.assertRegex(warning, "still accepts the seed.*admin=USER.*ACL SETUSER default <PASSWORD")
        self.assertNotIn(known.value, warning)
        for words in [("ACL", "SETUSER", "conclave", "on", ">Its-own-one", *RIGHTS), ("CONFIG", "REWRITE")]:
            ask("-a", known.value, *words, host=host)
        own = {"admin": "conclave", "seeds": {"password": "Its-own-one"}}
        new = self.rotate(**own)
        self.must("retire", old, valid=[new])
        ask("-a", known.value, "ACL", "SETUSER", "default", f"<{known.value}", host=host)
        last = self.rotate(**own)
        server.kill()
        server.wait()
        serve(host, file)
        self.assertEqual([accepts(each, host) for each in [known, old, last]], [False, False, True])
        self.assertFalse(hasattr(self.must("check", self.rotate(**own), **own), "warning"))

    def test_a_password_that_cannot_be_added_again_stays_gone(self):
        ask("ACL", "SETUSER", "reader", "on", f">{ADMIN_PASSWORD}", *RIGHTS[:2])
        self.refused("+acl|setuser", "check", self.must(), code=GONE, admin="reader", variables=REMAKE)

    def test_the_other_users_that_are_on_are_listed_and_sessions_are_not(self):
        version = self.rotate()
        before = self.others(version)
        self.assertEqual(before & {"default", "admin", "app"}, {"default"})
        for name, flag in [('odd",\\', "on"), ("café", "on"), ("asleep", "off")]:
            ask("ACL", "SETUSER", name, flag)
        self.assertEqual(self.others(version) - before, {'odd",\\', r"caf\xc3\xa9"})
        ask("ACL", "SETUSER", "narrow", "on", f">{ADMIN_PASSWORD}", *RIGHTS[:2])
        self.assertFalse(hasattr(self.must("check", version, admin="narrow", variables=LISTS_OTHERS), "others"))
        self.assertEqual(vars(self.must("sessions", version, port=9)), {"code": 0, "value": "", "errors": ""})

    def test_servers_may_have_ports_of_their_own_and_demand_a_client_certificate(self):
        authority("client")
        tls = "--tls-port 6381 --tls-cert-file server.crt --tls-key-file server.key --tls-ca-cert-file client.crt"
        serve("127.0.0.7", *tls.split())
        self.options |= {"host": "localhost:6380, 127.0.0.7:6381", "save": "false"}
        self.refused("127.0.0.7:6381 can't be reached", code=AWAY, seeds={"ca": authority()})
        version = self.rotate(seeds={"ca": authority()} | client_certificate())
        self.assertTrue(accepts(version) and accepts(version, "127.0.0.7"))
