"""The rotator for MariaDB and MySQL."""

import os
import re
import shutil
import time
import unittest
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
    connect,
    run,
    stand_in,
    start,
    wait_for,
)

MYSQL = os.environ.get("MYSQL")
REPOSITORY = Path(__file__).resolve().parents[2]


def client(version):
    user = ["-h127.0.0.1", f"-u{version.username}", f"-p{version.value}"] if version else ["-uroot", "-S/run/my.sock"]
    program = f"{MYSQL}/mysql" if MYSQL else "mariadb"
    # With TLS, each start of MariaDB's client reads all of the system's authorities.
    user += [] if MYSQL else ["--skip-ssl"]
    return [program, "--no-defaults", "-BNr", "--binary-mode", "--default-character-set=utf8mb4", *user]


def sql(script, version=None):
    return run(*client(version), input=script).stdout.strip()


def accepts(version, script="SELECT 1"):
    return run(*client(version), input=script, check=False).returncode == 0


def without_definers(dump):
    """Runs the manual's own command."""
    page = (REPOSITORY / "Sources/Manual/Users/Services/DatabaseBackups.md").read_text()
    return run("sed", "-E", re.search(r"^\$ sed -E '(.*)' restored", page, re.MULTILINE)[1], input=dump).stdout


def setUpModule():
    authority()
    authority("client")
    server = Path(shutil.which("mysqld" if MYSQL else "mariadbd")).resolve()
    common = ["--no-defaults", f"--basedir={server.parents[1]}", "--datadir=/run/my"]
    if MYSQL:
        run(server, *common, "--user=root", "--initialize-insecure")
    else:
        common.append("--innodb-log-file-size=8M")
        run("mariadb-install-db", *common, "--skip-test-db", "--skip-name-resolve")
    options = "--socket=/run/my.sock --skip-name-resolve --general-log --general-log-file=/run/statements.log"
    options += " --ssl-cert=/run/server.crt --ssl-key=/run/server.key" + (" --log-raw --mysqlx=0" if MYSQL else "")
    options += " --ssl-ca=/run/client.crt --secure-file-priv=/run/my"
    start("my.log", server, *common, "--user=root", *options.split(), "--skip-log-bin", "--event-scheduler=ON")
    wait_for(lambda: accepts(None))
    password = ADMIN_PASSWORD.replace("\\", "\\\\").replace("'", "''")
    sql(f"""CREATE DATABASE my_shop; CREATE DATABASE myxshop;
        CREATE USER admin IDENTIFIED BY '{password}', weak IDENTIFIED BY '{password}', mighty IDENTIFIED BY '{password}';
        GRANT CREATE USER, PROCESS, CONNECTION{"_" if MYSQL else " "}ADMIN ON *.* TO admin;
        GRANT SELECT ON mysql.* TO admin;
        GRANT ALL ON my_shop.* TO admin WITH GRANT OPTION; GRANT ALL ON *.* TO mighty WITH GRANT OPTION""")


class MariaDB(Rotator, Case):
    driver, fields, tls_port = "mysql" if MYSQL else "mariadb", "username", 3306
    accepts = staticmethod(accepts)

    def setUp(self):
        self.options = {"host": "127.0.0.1", "admin": "admin", "database": "my_shop", "tls": "false"}
        self.seeds = {"password": ADMIN_PASSWORD}

    def statements(self):
        return Path("statements.log").read_text(errors="replace")

    def test_tables_views_and_triggers_outlive_the_login_that_made_them(self):
        plain, definer, new = self.rotate(), self.rotate(), self.rotate()
        sql("CREATE TABLE my_shop.orders (id int)", plain)
        script = """USE my_shop; CREATE VIEW latest AS SELECT max(id) FROM orders;
            CREATE TRIGGER twice BEFORE INSERT ON orders FOR EACH ROW SET NEW.id = 2 * NEW.id"""
        sql(script, definer)
        self.must("retire", plain)
        self.must("retire", definer)
        self.assertEqual(sql("USE my_shop; INSERT INTO orders VALUES (4); SELECT * FROM latest", new), "8")
        self.assertFalse(accepts(definer))
        self.assertNotIn(plain.username, sql("SELECT user FROM mysql.user"))
        self.must("prepare", definer)
        self.assertTrue(accepts(definer))

    def test_retire_ends_a_running_query(self):
        version = self.rotate()
        query = start("query.log", *client(version), "-e", "SELECT sleep(999)")
        wait_for(lambda: "sleep(999)" in sql("SHOW PROCESSLIST"))
        self.must("retire", version)
        wait_for(lambda: query.poll() is not None)
        self.assertNotEqual(query.returncode, 0)

    def test_a_user_gets_no_more_than_was_asked(self):
        version = self.rotate(privileges="select, show view", host="/run/my.sock", tls=None)
        scripts = ["USE my_shop", "USE myxshop", "CREATE TABLE my_shop.t (i int)"]
        self.assertEqual([accepts(version, script) for script in scripts], [True, False, False])

    def test_a_user_gets_its_privileges_on_each_listed_database(self):
        sql("CREATE DATABASE my_queue; CREATE DATABASE myxqueue; CREATE DATABASE `my cache`")
        self.refused("sees no database absent", admin="mighty", other_databases="my_queue,absent")
        self.refused("not a list of names", other_databases="my_queue, ,a")
        self.refused("GRANT ALL ON `my_queue`.*", "prepare", self.must(), other_databases="my_queue")
        version = self.rotate(admin="mighty", other_databases="my_queue, my cache")
        names = ["my_shop", "my_queue", "`my cache`", "myxqueue"]
        self.assertEqual([accepts(version, f"CREATE TABLE {name}.jobs (i int)") for name in names], [1, 1, 1, 0])

    def test_the_application_may_create_its_databases(self):
        self.options |= {"admin": "mighty", "database": "blog", "other_databases": "blog_cache"}
        self.refused("require-databases=false")
        self.options["require_databases"] = "false"
        old = self.rotate()
        self.must("check", old)
        self.assertNotIn("blog", sql("SHOW DATABASES"))
        sql("CREATE DATABASE blog; CREATE DATABASE blog_cache; CREATE TABLE blog.posts AS SELECT 7", old)
        self.assertFalse(accepts(old, "CREATE DATABASE blog_other"))
        new = self.rotate()
        self.must("retire", old)
        self.assertEqual(sql("SELECT * FROM blog.posts", new), "7")
        sql(f"REVOKE ALL ON blog.* FROM {new.username}")
        self.refused("Access denied", "check", new, code=REFUSED)

    def test_names_stay_text(self):
        name = "`" + AWKWARD.replace("`", "``") + "`"
        sql(f"CREATE DATABASE {name}")
        self.addCleanup(sql, "SET GLOBAL sql_mode = DEFAULT")
        for number, mode in enumerate(["", "ANSI_QUOTES,NO_BACKSLASH_ESCAPES"]):
            sql(f"SET GLOBAL sql_mode = '{mode}'")
            self.assertTrue(
                accepts(self.rotate(admin="mighty", database=AWKWARD), f"CREATE TABLE {name}.t{number} (i int)")
            )
        self.refused("is not a privilege", privileges="ALL ON *.* TO weak; --")

    def test_what_is_missing_is_named(self):
        self.refused("GRANT CREATE USER, PROCESS, CONNECTION", admin="weak")
        self.refused("sees no database absent", database="absent")
        # MariaDB's client checks no name at 127.0.0.1.
        self.refused("can't be reached", code=AWAY, seeds={"ca": authority()}, tls=None, host="127.0.0.2")
        self.refused("try-login=false", "prepare", self.must(), user_host="10.%")
        sql("CREATE DATABASE shown; GRANT SELECT ON shown.* TO admin")
        self.refused("WITH GRANT OPTION", "prepare", self.must(database="shown"), database="shown")

    def test_an_administrator_who_may_not_close_connections_is_told_how_to_do_without(self):
        sql("CREATE USER hosted; GRANT CREATE USER, PROCESS ON *.* TO hosted")
        sql("GRANT SELECT, INSERT ON my_shop.* TO hosted WITH GRANT OPTION")
        self.options["admin"], self.seeds = "hosted", {}
        self.refused("--driver-opt end-connections=false")
        self.options["end_connections"] = "false"
        self.refused("--driver-opt privileges", "prepare", self.must())
        version = self.rotate(privileges="SELECT,INSERT")
        self.must("retire", version)
        self.assertFalse(accepts(version))

    def test_without_a_setting_the_connection_is_encrypted_and_the_server_is_not_verified(self):
        # By default, MariaDB's client verifies from 11.4 on, except at 127.0.0.1 or without a password.
        sql("CREATE USER private IDENTIFIED BY 'Tr0ub4dor' REQUIRE SSL; GRANT ALL ON *.* TO private WITH GRANT OPTION")
        self.options["admin"], self.seeds = "private", {"password": "Tr0ub4dor"}
        self.refused("refused the administrator's login", host="127.0.0.2")
        self.assertTrue(accepts(self.rotate(host="127.0.0.2", tls=None)))

    def test_a_client_without_the_plugin_for_a_login_is_named(self):
        script = """#!/bin/sh
            [ "$2" != --version ] || echo "mysql  Ver 9.1.0 for Linux on x86_64"
            echo "ERROR 2059 (HY000): Authentication plugin 'mysql_native_password' cannot be loaded" >&2; exit 1"""
        self.driver = "mysql"
        self.refused("of version 9.1.0, can't log in", variables=stand_in("mysql", script))

    def test_a_read_only_server_gets_no_user(self):
        self.options["admin"] = "mighty"
        version = self.must()
        self.addCleanup(sql, "SET GLOBAL read_only = OFF")
        sql("SET GLOBAL read_only = ON")
        for step in ["obtain", "prepare", "retire"]:
            self.refused("is read-only", step, version)
        self.assertNotIn(version.username, sql("SELECT user FROM mysql.user"))

    def test_a_server_may_demand_a_client_certificate(self):
        sql("CREATE USER guarded REQUIRE X509; GRANT ALL ON *.* TO guarded WITH GRANT OPTION")
        self.options |= {"host": "localhost", "tls": None, "admin": "guarded"}
        self.seeds = {"ca": authority()}
        self.refused("refused the administrator's login")
        self.assertTrue(accepts(self.rotate(seeds=client_certificate())))

    def test_a_seed_is_not_quoted_in_any_case(self):
        errors = self.step("obtain", seeds={"privileges": "Hunter2xyz"}).errors
        self.assertIn("a word of the seed privileges", errors)
        self.assertNotIn("hunter2", errors.lower())

    def test_a_view_of_an_earlier_user_can_be_replaced(self):
        old, new = self.rotate(), self.rotate()
        sql("CREATE VIEW my_shop.answer AS SELECT 1", old)
        self.assertFalse(accepts(new, "ALTER VIEW my_shop.answer AS SELECT 2"))
        self.assertEqual(sql("USE my_shop; CREATE OR REPLACE VIEW answer AS SELECT 2; SELECT * FROM answer", new), "2")

    def test_sessions_are_listed_with_their_ids_and_ages(self):
        version, other = self.rotate(), self.rotate()
        counter, sessions = self.sessions(version)
        self.assertEqual(sessions, [])
        began = time.monotonic()
        local = connect(self, [*client(version), "-n", "-hlocalhost", "-S/run/my.sock", "--protocol=socket"])
        busy = connect(self, [*client(version), "-n"])
        ids = [int(ask("SELECT connection_id();")) for ask in [busy, local]]
        connect(self, [*client(other), "-n"])("SELECT 1;")
        time.sleep(2 if MYSQL else 0.5)
        busy("SELECT 1;")
        later, sessions = self.sessions(version)
        shown = [(each.id, each.begun, each.address) for each in sessions]
        self.assertEqual(shown, [(ids[0], "-", "127.0.0.1"), (ids[1], "-", "socket")])
        self.assertTrue(counter < min(ids) and max(ids) < later)
        self.assertTrue(500 <= sessions[1].active <= 1000 * (time.monotonic() - began + (2 if MYSQL else 0)), sessions)
        self.refused("can't be reached", "sessions", version, code=AWAY, port=9)
        sql(f"ALTER USER {version.username} ACCOUNT LOCK")
        self.assertEqual(self.sessions(version)[1], [])
        self.must("retire", version)
        self.assertEqual(self.sessions(version)[1], [])

    def test_a_routine_or_an_event_is_no_session_of_its_definer_and_outlives_its_retirement(self):
        old, new = self.rotate(), self.rotate()
        script = """USE my_shop; CREATE PROCEDURE slow() SELECT sleep(777);
            CREATE EVENT nightly ON SCHEDULE AT now() DO SELECT sleep(777)"""
        sql(script, old)
        start("query.log", *client(new), "-e", "CALL my_shop.slow()")
        running = "SELECT id FROM information_schema.processlist WHERE info = 'SELECT sleep(777)' ORDER BY id"
        wait_for(lambda: len(sql(running).split()) == 2)
        ids = sql(running).split()
        self.addCleanup(sql, "".join(f"KILL {each};" for each in ids))
        self.assertEqual(self.sessions(old)[1], [])
        self.must("retire", old)
        self.assertEqual(sql(running).split(), ids)

    def test_an_administrator_who_sees_no_sessions_is_told_the_grant(self):
        sql("CREATE USER blind@'127.%'; GRANT CREATE USER ON *.* TO blind@'127.%'")
        sql("GRANT ALL ON my_shop.* TO blind@'127.%' WITH GRANT OPTION")
        self.options |= {"admin": "blind", "end_connections": "false"}
        self.seeds = {}
        version = self.rotate()
        connect(self, [*client(version), "-n"])("SELECT 1;")
        result = self.must("sessions", version)
        self.assertEqual((hasattr(result, "sessions"), result.warning), (False, version.warning))
        sql(result.warning.split(", run ")[1])
        self.assertEqual(len(self.sessions(version)[1]), 1)
        self.assertFalse(hasattr(self.must(), "warning"))
        self.assertFalse(hasattr(self.must("check", version, variables=LISTS_OTHERS), "others"))

    def test_a_login_that_cannot_be_made_again_keeps_its_refusal(self):
        gone, changed = self.must(), self.rotate()
        sql(f"ALTER USER {changed.username} IDENTIFIED BY 'other'")
        self.addCleanup(sql, "SET GLOBAL read_only = OFF")
        sql("SET GLOBAL read_only = ON")
        self.refused("is read-only", "check", gone, code=GONE, variables=REMAKE)
        self.refused("is read-only", "check", changed, code=REFUSED, variables=REMAKE)
        sql("SET GLOBAL read_only = OFF")
        self.must("check", changed, variables=REMAKE)
        self.assertTrue(accepts(changed))

    def test_accounts_that_no_driver_has_made_are_listed(self):
        version = self.rotate()
        before = self.others(version)
        self.assertLessEqual({"root@localhost", "weak"}, before)
        self.assertFalse(before & {"admin", "mariadb.sys@localhost", "mysql.sys@localhost", version.username})
        self.rotate(admin="mighty", database="myxshop", user_host="127.%")
        self.rotate(admin="mighty", database=None, seeds={"database": "myxshop"})
        script = f"""CREATE ROLE clerks; CREATE USER closed ACCOUNT LOCK;
            CREATE USER evil_abcdefghijkl, login_abcdefghijkl, myxshop_abcdefghijkl;
            CREATE USER admin@'10.%', {version.username}@'10.%';
            GRANT ALL ON my_shop.* TO evil_abcdefghijkl, login_abcdefghijkl, {version.username}@'10.%';
            GRANT ALL ON myxshop.* TO myxshop_abcdefghijkl; GRANT CREATE USER ON *.* TO myxshop_abcdefghijkl"""
        sql(script)
        posing = {f"{stem}_abcdefghijkl" for stem in ["evil", "login", "myxshop"]}
        self.assertEqual(self.others(version) - before, posing | {"admin@10.%", f"{version.username}@10.%"})

    def test_a_login_answers_as_a_fixed_user_does_but_for_the_differences_in_the_manual(self):
        def answer(user, script, *options):
            done = run(*client(user), *options, input=script, check=False)
            return done.stdout.strip() if done.returncode == 0 else "refused"

        def kills(user, victim):
            number = connect(self, [*client(victim), "-n"])("SELECT connection_id();")
            return accepts(user, f"KILL QUERY {number}")

        def dump(user):
            program = [f"{MYSQL}/mysqldump"] if MYSQL else ["mariadb-dump"]
            login = [word for word in client(user) if word[:2] in ("-h", "-u", "-p", "-S") or word == "--skip-ssl"]
            options = ["--no-defaults", *login, "--routines", "--events", "--no-tablespaces", "the_firm"]
            options += ["--set-gtid-purged=OFF"] if MYSQL else []
            return run(*program, *options, check=False).stdout

        schema = """DROP DATABASE IF EXISTS the_firm; CREATE DATABASE the_firm; USE the_firm;
            CREATE TABLE t (n int); CREATE VIEW v AS SELECT n FROM t;
            CREATE TRIGGER twice BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 2 * NEW.n;
            CREATE PROCEDURE p() SELECT 43; CREATE FUNCTION f() RETURNS int DETERMINISTIC RETURN 44;
            CREATE EVENT soon ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO t VALUES (50)"""
        # The answers for the fixed user, and for a login whose predecessor has created the schema.
        cases = [
            ("USE thexfirm", "refused", "refused"),
            ("CREATE DATABASE elsewhere", "refused", "refused"),
            ("SELECT 1 FROM mysql.user", "refused", "refused"),
            ("GRANT SELECT ON the_firm.* TO weak", "refused", "refused"),
            ("INSERT INTO t VALUES (4); SELECT * FROM v; CALL p(); SELECT f()", "8\n43\n44", "8\n43\n44"),
            ("ALTER TABLE t ADD note text; ALTER TABLE t DROP note; LOCK TABLES t WRITE", "", ""),
            ("ALTER PROCEDURE p COMMENT 'changed'; ALTER EVENT soon ENABLE", "", ""),
            ("CREATE DEFINER = CURRENT_USER VIEW mine AS SELECT 1", "", ""),
            ("ALTER VIEW v AS SELECT n FROM t", "", "refused"),
            ("CREATE OR REPLACE VIEW v AS SELECT n FROM t", "", ""),
            ("CREATE DEFINER = fixed@'127.0.0.1' VIEW named AS SELECT 1", "", "refused"),
        ]
        script = r"""CREATE DATABASE the_firm; CREATE DATABASE thexfirm;
            CREATE USER fixed@'127.0.0.1' IDENTIFIED BY 'fixed'; GRANT ALL ON `the\_firm`.* TO fixed@'127.0.0.1'"""
        sql(script)
        self.addCleanup(sql, "DROP DATABASE the_firm")
        self.options |= {"admin": "mighty", "database": "the_firm", "user_host": "127.0.0.1"}
        fixed = SimpleNamespace(username="fixed", value="fixed")
        for rotates, (earlier, user) in enumerate([(fixed, fixed), (self.rotate(), self.rotate())]):
            sql(schema, earlier)
            self.assertEqual((kills(user, user), kills(user, earlier)), (True, not rotates))
            if rotates:
                self.must("retire", earlier)
            for script, *wanted in cases:
                with self.subTest(rotates=rotates, script=script):
                    self.assertEqual(answer(user, script, "the_firm"), wanted[rotates])
            wait_for(lambda: "100" in sql("SELECT n FROM the_firm.t"))
            self.assertEqual(answer(user, "SELECT 1", "-hlocalhost", "-S/run/my.sock", "--protocol=socket"), "refused")
            self.assertEqual("RETURN 44" in dump(user), not rotates)
            whole = dump(None)
            self.assertEqual(answer(user, whole, "the_firm"), "refused" if rotates else "")
            run(*client(user), "the_firm", input=without_definers(whole))
            self.assertEqual(answer(user, "SELECT min(n) FROM v; CALL p(); SELECT f()", "the_firm"), "8\n43\n44")
            self.assertIn("RETURN 44", dump(user))

    @unittest.skipIf(MYSQL or not shutil.which("mariadb-dump"), "needs MariaDB and mariadb-dump")
    def test_a_later_user_restores_a_dump_with_routines_as_the_manual_says(self):
        sql("CREATE DATABASE board")
        self.options |= {"admin": "mighty", "database": "board"}
        old, new = self.rotate(), self.rotate()
        script = """USE board; CREATE TABLE posts AS SELECT 42 AS n; CREATE VIEW recent AS SELECT n FROM posts;
            CREATE PROCEDURE p() SELECT 43; CREATE FUNCTION f() RETURNS int DETERMINISTIC RETURN 44"""
        sql(script, old)
        dump = run("mariadb-dump", "--no-defaults", "-uroot", "-S/run/my.sock", "--routines", "board").stdout
        self.must("retire", old)
        run(*client(new), "board", input=without_definers(dump))
        self.assertEqual(sql("USE board; SELECT n FROM recent; CALL p(); SELECT f()", new), "42\n43\n44")
