"""The rotator for MariaDB and MySQL."""

import os
import re
import shutil
import unittest
from pathlib import Path

from support import (
    ADMIN_PASSWORD,
    AWAY,
    AWKWARD,
    REFUSED,
    Case,
    Rotator,
    authority,
    client_certificate,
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
    start("my.log", server, *common, "--user=root", *options.split(), "--skip-log-bin")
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
        page = (REPOSITORY / "Sources/Manual/Users/Services/DatabaseBackups.md").read_text()
        restored = run("sed", "-E", re.search(r"^\$ sed -E '(.*)' restored", page, re.MULTILINE)[1], input=dump).stdout
        run(*client(new), "board", input=restored)
        self.assertEqual(sql("USE board; SELECT n FROM recent; CALL p(); SELECT f()", new), "42\n43\n44")
