"""The rotator for PostgreSQL."""

import shutil
import threading
import time
from pathlib import Path
from types import SimpleNamespace

from support import (
    ADMIN_PASSWORD,
    AWAY,
    AWKWARD,
    GONE,
    IS_NEW,
    NOT_YET,
    OUTSIDE,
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

PROGRAMS = Path(shutil.which("postgres")).resolve().parent
PSQL = [PROGRAMS / "psql", "-XqAtw", "--set=ON_ERROR_STOP=1"]


def login(version, database="shop"):
    user = {"PGHOST": "/run/pg", "PGUSER": "postgres"}
    if version:
        user = {"PGHOST": "127.0.0.1", "PGUSER": version.username, "PGPASSWORD": version.value}
    return user | {"PGDATABASE": database}


def sql(script, version=None, database="shop", text=""):
    return run(*PSQL, f"--set=text={text}", input=script, env=login(version, database)).stdout.strip()


def accepts(version, port=5432):
    return run(*PSQL, "-p", str(port), "-c", "", env=login(version, "postgres"), check=False).returncode == 0


def start_pooler(port, authentication, mode="transaction"):
    """Starts PgBouncer with one connection to the server for each user."""
    Path("pooler.users").write_text(f'"postgres" ""\n"admin" "{ADMIN_PASSWORD.replace(chr(34), 2 * chr(34))}"\n')
    settings = f"""[databases]
* = host=/run/pg {authentication}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = /run/pooler.users
pool_mode = {mode}
default_pool_size = 1
"""
    Path(f"{port}.ini").write_text(settings)
    start(f"{port}.log", "pgbouncer", f"{port}.ini", user="postgres")
    wait_for(lambda: "process up" in Path(f"{port}.log").read_text())


def setUpModule():
    authority()
    authority("client")
    run("install", "-d", "-o", "postgres", "/run/pg")
    run(PROGRAMS / "initdb", "--no-sync", "--no-locale", "-E", "UTF8", "/run/pg", user="postgres")
    rules = ["local all all trust", "host all +remote all reject", "host all all all scram-sha-256"]
    # Every administrator is a member of each role, so this rule comes first.
    first = ["hostssl guarded all all scram-sha-256 clientcert=verify-ca", "host all admin all scram-sha-256"]
    Path("/run/pg/pg_hba.conf").write_text("\n".join([*first, *rules, "local replication all trust"]))
    options = "-D /run/pg -k /run/pg -l --ssl_cert_file=/run/server.crt --ssl_key_file=/run/server.key"
    options += " --ssl_ca_file=/run/client.crt"
    start("pg.log", PROGRAMS / "postgres", *options.split(), "--log_statement=all", user="postgres")
    wait_for(lambda: accepts(None))
    script = """CREATE ROLE admin LOGIN CREATEROLE PASSWORD :'text'; CREATE ROLE weak LOGIN PASSWORD :'text';
        CREATE ROLE app ADMIN admin; CREATE ROLE remote ADMIN admin; CREATE DATABASE shop OWNER app;"""
    sql(script, database="postgres", text=ADMIN_PASSWORD)


class Postgres(Rotator, Case):
    driver, fields, tls_port = "postgres", "username", 5432
    accepts = staticmethod(accepts)

    def setUp(self):
        self.options = {"host": "127.0.0.1", "admin": "admin", "database": "shop", "role": "app"}
        self.seeds = {"password": ADMIN_PASSWORD}

    def statements(self):
        return Path("pg.log").read_text()

    def test_tables_outlive_the_login_that_made_them(self):
        sql("CREATE DATABASE second OWNER app")
        old, new = self.rotate(), self.rotate()
        sql("CREATE TABLE orders (id serial)", old)
        sql("SET ROLE NONE; CREATE TABLE stray AS SELECT 7", old, "second")
        sql("INSERT INTO orders DEFAULT VALUES; ALTER TABLE orders ADD note text", new)
        self.must("retire", old)
        self.assertEqual((sql("SELECT id FROM orders", new), sql("TABLE stray", new, "second")), ("1", "7"))
        self.assertEqual(sql("SELECT to_regrole(:'text')", text=old.username), "")

    def test_retire_ends_a_running_query_unless_told_not_to(self):
        kept, ended = self.rotate(), self.rotate()
        queries = [start("query.log", *PSQL, "-c", "SELECT pg_sleep(999)", env=login(each)) for each in [kept, ended]]
        wait_for(lambda: sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == "2")
        self.must("retire", kept, end_connections="false")
        self.must("retire", ended)
        wait_for(lambda: queries[1].poll() is not None)
        self.assertIsNone(queries[0].poll())

    def test_names_stay_text_and_the_search_path_is_kept(self):
        script = """CREATE ROLE :"text" ADMIN admin; CREATE DATABASE :"text" OWNER :"text";
            ALTER DATABASE :"text" SET standard_conforming_strings = off;
            ALTER ROLE :"text" SET search_path = nowhere;
            ALTER ROLE :"text" IN DATABASE :"text" SET search_path = :"text", public;"""
        sql(script, text=AWKWARD)
        self.options |= {"role": AWKWARD, "database": AWKWARD}
        version = self.rotate()
        script = 'CREATE SCHEMA :"text"; SELECT current_user, current_schema; SET ROLE NONE; CREATE TABLE t ();'
        self.assertEqual(sql(script, version, AWKWARD, AWKWARD), f"{AWKWARD}|{AWKWARD}")
        self.must("retire", version)
        self.assertFalse(accepts(version))

    def test_what_is_missing_is_named(self):
        self.refused('CREATE ROLE "nobody"', role="nobody")
        self.refused('ALTER ROLE "weak" CREATEROLE', admin="weak")
        self.refused("name a superuser", role="postgres")
        self.refused('"absent" does not exist', database="absent")
        self.refused("--with username=NAME", fields="")
        self.refused("one administrator with a fixed login must remain", role="admin")
        self.refused("does not match host name", code=AWAY, seeds={"ca": authority()})
        sql("CREATE DATABASE closed OWNER admin; REVOKE CONNECT ON DATABASE closed FROM public")
        self.refused('GRANT CONNECT ON DATABASE "closed" TO "app"', "prepare", self.must(), database="closed")
        version = self.must(role="remote")
        self.refused("allow +remote in pg_hba.conf", "prepare", version, role="remote")
        self.must("prepare", version, role="remote", try_login="false")

    def test_the_administrator_may_be_a_rotated_login(self):
        sql("CREATE ROLE deputy CREATEROLE ADMIN admin; GRANT app TO deputy WITH ADMIN OPTION")
        first, second = self.rotate(role="deputy"), self.rotate(role="deputy")
        version = self.rotate(admin=None, seeds={"admin": first.username, "password": first.value})
        self.must("retire", first, role="deputy")
        self.must("retire", version, admin=None, seeds={"admin": second.username, "password": second.value})
        self.assertFalse(accepts(version))

    def test_a_wrong_password_is_a_refused_login_and_is_tried_once(self):
        version = self.rotate()
        sql(f"ALTER ROLE {version.username} PASSWORD 'other'")
        self.refused("refused it", "check", version, code=REFUSED, tls="false")
        self.assertEqual(self.statements().count(f'authentication failed for user "{version.username}"'), 1)
        self.must("check", version, remake="true")
        self.assertTrue(accepts(version))

    def test_a_pooled_session_keeps_no_setting(self):
        start_pooler(6432, "auth_user=postgres")
        self.options |= {"port": 6432}
        old, new = self.rotate(), self.rotate()
        self.must("check", new)
        self.must("retire", old)
        for user, password in [(new.username, new.value), ("admin", ADMIN_PASSWORD)]:
            pooled = login(new) | {"PGPORT": "6432", "PGUSER": user, "PGPASSWORD": password}
            shown = run(*PSQL, "-c", "SHOW search_path", "-c", "SHOW client_min_messages", env=pooled).stdout
            self.assertEqual(shown, '"$user", public\nnotice\n')

    def test_a_pooler_that_does_not_learn_new_logins_is_named(self):
        start_pooler(6433, "")
        self.refused("auth_user", "prepare", self.must(), code=NOT_YET, try_hosts="127.0.0.1:6433")

    def test_a_new_login_waits_for_a_replica(self):
        run("install", "-d", "-m", "700", "-o", "postgres", "/run/replica")
        run(PROGRAMS / "pg_basebackup", "-h", "/run/pg", "-D", "/run/replica", "-RN", "-c", "fast", user="postgres")
        replica = start(
            "replica.log", PROGRAMS / "postgres", "-D", "/run/replica", "-k", "/run/pg", "-p", "5433", user="postgres"
        )
        self.addCleanup(replica.terminate)
        wait_for(lambda: sql("SELECT count(replay_lsn) FROM pg_stat_replication") == "1" and accepts(None, 5433))
        self.refused("read-only", code=AWAY, port=5433)

        def replay(verb):
            run(*PSQL, "-p", "5433", "-c", f"SELECT pg_wal_replay_{verb}()", env=login(None))

        self.assertIn("GRANT pg_read_all_stats TO admin", self.must().warning)
        sql("GRANT pg_read_all_stats TO admin")
        replay("pause")
        version = self.must()
        self.refused("does not accept the new login", "prepare", version, code=NOT_YET, try_hosts="127.0.0.1:5433")
        resume = threading.Timer(2, replay, ["resume"])
        resume.start()
        self.addCleanup(resume.join)
        self.must("prepare", version)
        self.assertTrue(accepts(version, 5433))
        self.must("prepare", version, try_hosts="127.0.0.1:5433")

    def test_a_login_gets_the_settings_of_its_role_or_says_which_it_lacks(self):
        sql("""CREATE ROLE reader ADMIN admin; ALTER ROLE reader SET default_transaction_read_only = on;
            ALTER ROLE reader SET timezone = 'Asia/Tokyo'; ALTER ROLE reader IN DATABASE shop SET statement_timeout = '7s';
            ALTER ROLE reader SET log_min_duration_statement = 5""")
        version = self.rotate(role="reader")
        shown = sql("SHOW default_transaction_read_only; SHOW timezone; SHOW statement_timeout", version)
        self.assertEqual(shown.split(), ["on", "Asia/Tokyo", "7s"])
        self.assertIn("log_min_duration_statement", version.warning)
        sql("ALTER ROLE postgres PASSWORD :'text'", text=ADMIN_PASSWORD)
        mighty = self.rotate(role="reader", admin="postgres")
        self.assertEqual((sql("SHOW log_min_duration_statement", mighty), hasattr(mighty, "warning")), ("5ms", False))

    def test_a_login_gets_the_connection_limit_of_its_role_and_passes_its_check_at_that_limit(self):
        sql("CREATE ROLE limited CONNECTION LIMIT 1 ADMIN admin; CREATE ROLE shut CONNECTION LIMIT 0 ADMIN admin")
        version = self.rotate(role="limited")
        start("query.log", *PSQL, "-c", "SELECT pg_sleep(999)", env=login(version))
        wait_for(lambda: sql("SELECT 1 FROM pg_stat_activity WHERE usename = :'text'", text=version.username))
        self.assertFalse(accepts(version))
        self.must("check", version, role="limited")
        self.must("retire", version, role="limited")
        self.assertTrue(accepts(self.rotate(role="shut")))

    def test_a_login_may_replicate_if_its_role_may_or_the_rotation_warns(self):
        def replicates(version):
            words = [*PSQL, "-d", "replication=database", "-c", "IDENTIFY_SYSTEM"]
            return run(*words, env=login(version), check=False).returncode == 0

        script = """CREATE ROLE feed REPLICATION ADMIN admin; ALTER ROLE postgres PASSWORD :'text';
            CREATE ROLE feeder LOGIN CREATEROLE REPLICATION PASSWORD :'text'; GRANT feed TO feeder WITH ADMIN OPTION"""
        sql(script, text=ADMIN_PASSWORD)
        self.assertFalse(replicates(self.rotate(admin="postgres")))
        is_recent = int(sql("SHOW server_version_num")) >= 160000
        for admin, may in [("admin", False), ("feeder", is_recent), ("postgres", True)]:
            version = self.rotate(role="feed", admin=admin)
            self.assertEqual((replicates(version), "REPLICATION" in getattr(version, "warning", "")), (may, not may))
            self.must("retire", version, role="feed", admin=admin)

    def test_a_login_answers_as_its_role_does(self):
        def answer(version, database, script):
            done = run(*PSQL, input=script, env=login(version, database), check=False)
            return done.stdout.strip() if done.returncode == 0 else "refused"

        script = """ALTER ROLE postgres PASSWORD :'text'; CREATE ROLE anon; CREATE ROLE stranger;
            CREATE ROLE boss LOGIN SUPERUSER PASSWORD 'fixed'; CREATE ROLE clerk LOGIN CREATEDB PASSWORD 'fixed' IN ROLE anon;
            CREATE DATABASE office OWNER clerk; CREATE DATABASE vault; REVOKE CONNECT ON DATABASE office, vault FROM public"""
        sql(script, text=ADMIN_PASSWORD)
        # The answers for boss and for clerk.
        cases = [
            (
                "office",
                "SET ROLE anon; SELECT current_user; RESET ROLE; SELECT current_user",
                "anon\nboss",
                "anon\nclerk",
            ),
            ("office", "SET ROLE stranger; SELECT 1", "1", "refused"),
            ("office", "SET SESSION AUTHORIZATION anon; SELECT session_user", "anon", "refused"),
            ("vault", "SELECT 1", "1", "refused"),
            (
                "office",
                "BEGIN; CREATE TABLE t (); SELECT tableowner FROM pg_tables WHERE tablename = 't'",
                "boss",
                "clerk",
            ),
            ("office", "CREATE DATABASE made; DROP DATABASE made; SELECT 1", "1", "1"),
            ("office", "BEGIN; CREATE ROLE made; SELECT 1", "1", "refused"),
        ]
        for column, role in enumerate(["boss", "clerk"]):
            logins = [SimpleNamespace(username=role, value="fixed"), self.rotate(role=role, admin="postgres")]
            for database, script, *wanted in cases:
                with self.subTest(role=role, script=script):
                    self.assertEqual([answer(each, database, script) for each in logins], 2 * [wanted[column]])

    def test_a_check_passes_on_what_has_changed_in_the_role_and_writes_nothing_else(self):
        sql("CREATE ROLE mover ADMIN admin; ALTER ROLE mover IN DATABASE shop SET statement_timeout = '7s'")
        other = self.rotate()
        self.options["role"] = "mover"
        old, new = self.rotate(), self.rotate()
        script = """ALTER ROLE CURRENT_USER SET search_path = "a, b", public;
            ALTER ROLE CURRENT_USER IN DATABASE shop RESET statement_timeout"""
        sql(script, old)
        sql("ALTER ROLE mover CONNECTION LIMIT 9")
        self.must("check", new, valid=[other, old, new])
        question = """SHOW search_path; SHOW statement_timeout;
            SELECT rolconnlimit FROM pg_roles WHERE rolname = session_user; SELECT current_user"""
        self.assertEqual([sql(question, each) for each in [old, new]], 2 * ['"a, b", public\n0\n9\nmover'])
        self.assertEqual(sql(question, other), '"$user", public\n0\n-1\napp')
        written = self.statements().count("statement: ALTER ROLE")
        self.must("check", new, valid=[old, new])
        self.assertEqual(self.statements().count("statement: ALTER ROLE"), written)

    def test_a_login_is_a_superuser_only_while_its_role_is_one(self):
        sql("CREATE ROLE chief SUPERUSER; ALTER ROLE postgres PASSWORD :'text'", text=ADMIN_PASSWORD)
        self.options |= {"role": "chief", "admin": "postgres"}
        version = self.rotate()
        question = "SELECT rolsuper FROM pg_roles WHERE rolname = session_user"
        self.assertEqual(sql(question, version), "t")
        sql("ALTER ROLE chief NOSUPERUSER")
        self.must("check", version)
        self.assertEqual(sql(question, version), "f")

    def test_the_remedies_let_a_login_cancel_its_own_query(self):
        def cancels(version, preamble=""):
            query = start("query.log", *PSQL, "-c", "SELECT pg_sleep(999)", env=login(version))
            mine = f"FROM pg_stat_activity WHERE usename = '{version.username}'"
            wait_for(lambda: sql(f"SELECT pid {mine} AND wait_event = 'PgSleep'"))
            script = f"{preamble} SELECT pg_cancel_backend(pid) {mine} AND pid <> pg_backend_pid()"
            answer = run(*PSQL, input=script, env=login(version), check=False).stdout.strip()
            sql(f"SELECT pg_terminate_backend(pid) {mine}")
            query.wait()
            return answer == "t"

        sql("CREATE ROLE impatient ADMIN admin")
        version = self.rotate(role="impatient")
        self.assertEqual((cancels(version), cancels(version, "SET ROLE NONE;")), (False, True))
        sql("GRANT pg_signal_backend, pg_read_all_stats TO impatient")
        self.assertTrue(cancels(version))

    def test_a_login_whose_commit_hangs_does_not_appear_after_its_retirement(self):
        def set_standby(name):
            sql("ALTER SYSTEM SET synchronous_standby_names = :'text'; SELECT pg_reload_conf()", text=name)

        version = self.must()
        self.addCleanup(set_standby, "")
        set_standby("absent")
        # Only a process of the server that has read the setting makes commits wait.
        sql("CHECKPOINT")
        preparation = threading.Thread(target=self.step, args=["prepare", version])
        preparation.start()
        wait_for(lambda: sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
        self.addCleanup(sql, "SET synchronous_commit = local; ALTER ROLE admin RESET synchronous_commit")
        sql("SET synchronous_commit = local; ALTER ROLE admin SET synchronous_commit = local")
        self.must("retire", version)
        set_standby("")
        preparation.join()
        self.assertEqual(sql("SELECT to_regrole(:'text')", text=version.username), "")

    def test_a_login_that_the_administrator_may_not_end_names_the_grant(self):
        version = self.rotate()
        self.refused(f'GRANT "{version.username}" TO "weak" WITH ADMIN OPTION', "retire", version, admin="weak")

    def test_a_server_may_demand_a_client_certificate(self):
        sql("CREATE DATABASE guarded OWNER app")
        self.options |= {"host": "localhost", "database": "guarded"}
        self.refused("valid client certificate", seeds={"ca": authority()})
        self.assertTrue(accepts(self.rotate(seeds={"ca": authority()} | client_certificate())))

    def test_sessions_are_listed_with_their_ages_and_the_administrator_gains_nothing(self):
        version, other = self.rotate(), self.rotate()
        self.assertEqual(self.sessions(version), (0, []))
        began = time.monotonic()
        busy = connect(self, PSQL, login(version))
        connect(self, PSQL, login(version) | {"PGHOST": "/run/pg"})
        connect(self, PSQL, login(version) | {"PGAPPNAME": "conclave"})
        connect(self, PSQL, login(other))
        wait_for(lambda: len(self.sessions(version)[1]) == 2)
        time.sleep(0.5)
        busy("SELECT pg_sleep(0.3), 1;")
        active, idle = self.sessions(version)[1]
        self.assertEqual((active.id, active.address, idle.address), (0, "127.0.0.1", "socket"))
        self.assertTrue(300 <= active.active <= int(active.begun) - 500, active)
        self.assertTrue(800 <= idle.active <= 1000 * (time.monotonic() - began), idle)
        self.assertEqual(sql("SELECT pg_has_role('admin', :'text', 'USAGE')", text=version.username), "f")
        self.refused("can't be reached", "sessions", version, code=AWAY, port=9)
        sql(f"ALTER ROLE {version.username} NOLOGIN")
        self.assertEqual(self.sessions(version), (0, []))
        self.must("retire", version)
        self.assertEqual(self.sessions(version), (0, []))

    def test_a_replication_connection_is_a_session_and_a_parallel_worker_is_not(self):
        sql("CREATE ROLE source REPLICATION; ALTER ROLE postgres PASSWORD :'text'", text=ADMIN_PASSWORD)
        self.options |= {"role": "source", "admin": "postgres"}
        version = self.rotate()
        connect(self, [*PSQL, "-d", "replication=database"], login(version))("IDENTIFY_SYSTEM;")
        force = "debug_parallel_query" if int(sql("SHOW server_version_num")) >= 160000 else "force_parallel_mode"
        start("query.log", *PSQL, "-c", f"SET {force} = on", "-c", "SELECT pg_sleep(999)", env=login(version))
        wait_for(lambda: sql("SELECT 1 FROM pg_stat_activity WHERE backend_type = 'parallel worker'"))
        self.assertEqual(len(self.sessions(version)[1]), 2)
        self.must("retire", version)

    def test_a_try_through_a_pooler_leaves_no_session(self):
        for port, mode in enumerate(["session", "transaction", "statement"], 6440):
            with self.subTest(mode):
                start_pooler(port, "auth_user=postgres", mode)
                self.options["try_hosts"] = f"127.0.0.1:{port}"
                version = self.rotate()
                self.must("check", version)
                self.assertEqual(self.sessions(version), (0, []))
                run(*PSQL, "-p", str(port), "-c", "SELECT 1", env=login(version))
                self.assertEqual(len(self.sessions(version)[1]), 1)

    def test_an_administrator_who_sees_no_sessions_is_told_the_grant(self):
        sql("CREATE ROLE blind LOGIN PASSWORD :'text'", text=ADMIN_PASSWORD)
        version = self.rotate()
        connect(self, PSQL, login(version))("SELECT 1;")
        result = self.must("sessions", version, admin="blind")
        self.assertFalse(hasattr(result, "sessions"))
        sql(result.warning.split(", run ")[1])
        self.assertEqual(len(self.sessions(version, admin="blind")[1]), 1)

    def test_a_login_that_cannot_be_made_again_keeps_its_refusal(self):
        gone, changed = self.must(), self.rotate()
        sql(f"ALTER ROLE {changed.username} PASSWORD 'other'")
        self.refused("making it again failed", "check", gone, code=GONE, admin="weak", variables=REMAKE)
        self.refused("making it again failed", "check", changed, code=REFUSED, admin="weak", variables=REMAKE)
        self.must("check", changed, variables=REMAKE)
        self.assertTrue(accepts(changed))

    def test_logins_that_no_driver_has_made_are_listed(self):
        sql('CREATE ROLE "Ledger" ADMIN admin')
        version = self.rotate()
        before = self.others(version)
        self.assertEqual(before & {"postgres", "weak", "admin", "app", version.username}, {"postgres", "weak"})
        self.assertFalse(hasattr(self.must("check", version), "others"))
        self.rotate(role="Ledger")
        self.rotate(role=None, seeds={"role": "Ledger"})
        posing = {"evil": "IN ROLE app", "login": "IN ROLE app", "app": "", "ledger": 'SUPERUSER IN ROLE "Ledger"'}
        for stem, clause in posing.items():
            role = '"Ledger"' if stem == "ledger" else "app"
            name = f"{stem}_abcdefghijkl"
            sql(f"CREATE ROLE {name} LOGIN {clause}; ALTER ROLE {name} SET role = {role}")
        sql('CREATE ROLE :"text" LOGIN', text="two\nlines|")
        self.assertEqual(self.others(version) - before, {f"{stem}_abcdefghijkl" for stem in posing} | {"two\\nlines|"})
        self.assertEqual(self.others(SimpleNamespace(value="by-hand")), self.others(version))

    def test_each_host_of_a_list_needs_the_choice_of_tls(self):
        self.refused(f"{OUTSIDE} is outside", host=f"/run/pg,{OUTSIDE}", variables=IS_NEW)

    def test_a_server_that_wants_a_plain_password_gets_none(self):
        script = """#!/bin/sh
            [ "$1" != --version ] || exec echo "psql (PostgreSQL) 17.2"
            echo 'ERROR:  {"error":"Neon only supports being given plaintext passwords"}' >&2; exit 3"""
        self.refused("sends only hashed ones", "prepare", self.must(), variables=stand_in("psql", script))

    def test_a_seed_is_in_no_handle(self):
        sql('CREATE ROLE "Hidden_Name" ADMIN admin')
        self.assertRegex(self.rotate(role=None, seeds={"role": "Hidden_Name"}).handle, "^login_[a-z0-9]+$")
