"""The cluster that all cases share, with PostgreSQL, PgBouncer and MariaDB on its manager's host."""

import os
import re
import subprocess
import threading
import time
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from shlex import quote

from cluster import DETACHED, SCALE, Failure, Skipped, booted, expect, fetched, need
from postgres import add_postgres_image, postgres_folder

PROGRAMS = Path(__file__).resolve().parent / "Programs"
ADMIN_PASSWORD = "Tr0ub4dor-and-more"
# The drivers use loopback, so a session from this address is a task's.
ADDRESS = "10.0.0.11"
PORTS = {"direct": 5432, "session": 6432, "transaction": 6433}
ON_MANAGER = "--constraint node.hostname==m1"


def within(seconds, claim, look):
    """Waits until `look` returns nothing that is wrong."""
    began = time.monotonic()
    while (wrong := look()) and time.monotonic() < began + seconds * SCALE:
        time.sleep(0.5)
    expect(not wrong, f"{claim} ({time.monotonic() - began:.0f} s)", wrong)


def php_extension():
    need("php")
    folder = subprocess.check_output(["php", "-n", "-r", "echo PHP_EXTENSION_DIR;"], text=True)
    if not os.path.exists(f"{folder}/pgsql.so"):
        raise Skipped("php-pgsql is not installed")
    return f"{folder}/pgsql.so"


def once(method):
    """The cases run side by side. The first that needs a server or an image makes it, and the others wait."""
    cached = cache(method)

    def call(self, *words):
        with self.preparing:
            return cached(self, *words)

    return call


class Servers:
    def __init__(self, cluster):
        self.cluster = cluster
        self.preparing = threading.RLock()
        self.must(f"cp -R {PROGRAMS} programs; chmod -R a+rX programs; printf %s {ADMIN_PASSWORD} >admin.txt")
        self.must("conclave secret create admin admin.txt")

    def run(self, line):
        return self.cluster.run("m1", line)

    def must(self, line):
        return self.cluster.must("m1", line)

    def write(self, path, text):
        self.must(f"printf %s {quote(text)} >{path}")

    def failure(self, line):
        code, output = self.run(line)
        return code and (output or f"exit code {code}")

    def problems(self, code, name):
        return [each for each in self.cluster.problems() if each["Code"] == code and each["Name"] == name]

    def await_problem(self, code, name, text):
        def look():
            return not any(text in each["Message"] for each in self.problems(code, name)) and self.must(
                "conclave problem ls"
            )

        within(30, f"{code} of {name} names {text}", look)
        return self.problems(code, name)[0]

    def rotate(self, secret, monitor="1s"):
        return self.run(f"conclave secret rotate --quiet --monitor {monitor} --wait --timeout {120 * SCALE}s {secret}")

    def data_mount(self, name):
        self.must(f"mkdir -m 777 {name}")
        return f"--mount type=bind,source=/srv/{name},target=/run/data"

    # Servers

    @once
    def start_postgres(self):
        programs = f"runuser -u postgres -- {postgres_folder()}/bin"
        self.must(
            f"install -d -o postgres pg; {programs}/initdb -N --no-locale -E UTF8 --wal-segsize 1 "
            "--auth-host scram-sha-256 --auth-local trust --pwfile admin.txt pg; "
            "echo 'host all all all scram-sha-256' >>pg/pg_hba.conf; "
            f"{programs}/pg_ctl -D pg -l pg/log -o '-F -h 0.0.0.0 -k /srv/pg' start >/dev/null </dev/null"
        )

    @once
    def start_pooler(self, mode):
        need("pgbouncer")
        self.start_postgres()
        self.write("pg/pooler.users", f'"postgres" "{ADMIN_PASSWORD}"\n')
        settings = [
            "[databases]",
            "* = host=127.0.0.1 auth_user=postgres",
            "[pgbouncer]",
            "listen_addr = 0.0.0.0",
            f"listen_port = {PORTS[mode]}",
            "unix_socket_dir =",
            "auth_type = scram-sha-256",
            "auth_file = /srv/pg/pooler.users",
            "auth_query = SELECT usename, passwd FROM pg_shadow WHERE usename = $1",
            f"pool_mode = {mode}",
            f"logfile = /srv/pg/{mode}.log",
        ]
        self.write(f"pg/{mode}.ini", "\n".join(settings) + "\n")
        self.must(f"setsid pgbouncer -u postgres pg/{mode}.ini {DETACHED}")
        within(20, f"PgBouncer runs in {mode} mode", lambda: self.failure(f"grep 'process up' pg/{mode}.log"))

    @once
    def start_mariadb(self):
        need("mariadbd", "mariadb", "mariadb-install-db")
        options = "--no-defaults --datadir=/srv/my --tmpdir=/srv --innodb-log-file-size=4M --skip-name-resolve"
        self.must(f"mariadb-install-db {options} --skip-test-db")
        self.must(f"setsid mariadbd {options} --user=root --socket=/srv/my.sock {DETACHED}")
        grant = f"GRANT ALL ON *.* TO root IDENTIFIED BY '{ADMIN_PASSWORD}' WITH GRANT OPTION"
        within(30, "MariaDB runs", lambda: self.failure(self.sql_line("mariadb", grant)))

    @staticmethod
    def sql_line(driver, statement):
        if driver == "mariadb":
            return f"mariadb --no-defaults -S my.sock -Ne {quote(statement)}"
        return f"psql -XAt -h /srv/pg -U postgres -c {quote(statement)}"

    def sql(self, statement, driver="postgres"):
        return self.must(self.sql_line(driver, statement))

    def create_database(self, name, driver="postgres"):
        """In PostgreSQL, a role of the same name owns it."""
        if driver == "mariadb":
            self.start_mariadb()
            self.sql(f"CREATE DATABASE {name}", driver)
        else:
            self.start_postgres()
            self.sql(f"CREATE ROLE {name}")
            self.sql(f"CREATE DATABASE {name} OWNER {name}")

    def create_login(self, name, driver="postgres", options="--seed password=admin"):
        """Makes the database NAME, the secret NAME with its password, and NAME-user."""
        self.create_database(name, driver)
        role = f"--driver-opt role={name}" if driver == "postgres" else ""
        self.must(
            f"conclave secret create --driver {driver} --driver-opt host=127.0.0.1 --driver-opt database={name} "
            f"{role} {options} --with username={name}-user {name}"
        )

    @staticmethod
    def login_query(name, driver="postgres"):
        if driver == "mariadb":
            return f"SELECT user FROM mysql.user WHERE user RLIKE '^{name}_'"
        return f"SELECT rolname FROM pg_roles WHERE rolname ~ '^{name}_' AND rolcanlogin"

    def logins(self, name, driver="postgres"):
        """The users that the server has for a database's rotating login."""
        return set(self.sql(self.login_query(name, driver), driver).split())

    # Images

    @once
    def add_postgres_image(self):
        add_postgres_image(self.cluster)

    @once
    def add_program(self, name):
        """Lets tasks run `php` or `gitea`."""
        if name == "gitea":
            need("git")
            self.must(f"cp {fetched('gitea')} programs")
        else:
            php_extension()

    @once
    def add_image(self, name):
        """An image with what `php` or `gitea` needs beside /srv/programs, which its tasks mount."""
        if name == "gitea":
            parts = [
                "/usr/bin/git",
                *re.findall(r"/\S+", subprocess.check_output(["ldd", fetched("gitea")], text=True)),
            ]
        else:
            parts = ["/usr/bin/php", php_extension(), "/usr/share/zoneinfo/UTC"]
        self.cluster.control("image", name, PROGRAMS, *parts)


@contextmanager
def running_servers():
    if os.geteuid():
        raise Failure("the hosts need root")
    with booted(m1="docker", w1="none", w2="none") as cluster:
        yield Servers(cluster)
