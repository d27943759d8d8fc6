"""The rotator for PostgreSQL."""

from pathlib import Path

from support import ADMIN_PASSWORD, AWKWARD, Case, Rotator, authority, run, start, wait_for

PROGRAMS = max(Path("/usr/lib/postgresql").glob("*/bin"))
PSQL = [PROGRAMS / "psql", "-XqAtw", "--set=ON_ERROR_STOP=1"]


def login(version, database="shop"):
    user = {"PGHOST": "/run/pg", "PGUSER": "postgres"}
    if version:
        user = {"PGHOST": "127.0.0.1", "PGUSER": version.username, "PGPASSWORD": version.value}
    return user | {"PGDATABASE": database}


def sql(script, version=None, database="shop", text=""):
    return run(*PSQL, f"--set=text={text}", input=script, env=login(version, database)).stdout.strip()


def accepts(version):
    return run(*PSQL, "-c", "", env=login(version, "postgres"), check=False).returncode == 0


def setUpModule():
    authority()
    run("install", "-d", "-o", "postgres", "/run/pg")
    run(PROGRAMS / "initdb", "--no-sync", "--no-locale", "-E", "UTF8", "/run/pg", user="postgres")
    rules = ["local all all trust", "host all +remote all reject", "host all all all scram-sha-256"]
    # Every administrator is a member of each role, so this rule comes first.
    Path("/run/pg/pg_hba.conf").write_text("\n".join(["host all admin all scram-sha-256", *rules]))
    options = "-D /run/pg -k /run/pg -l --ssl_cert_file=/run/server.crt --ssl_key_file=/run/server.key"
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
        self.refused("does not match host name", seeds={"ca": authority()})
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
