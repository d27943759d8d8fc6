"""Gitea and a PHP page, which save their login in a file or take it anew at each start."""

import json
import threading
import time
from dataclasses import dataclass
from shlex import quote

from cluster import CURL, SCALE, expect
from servers import ADDRESS, ON_MANAGER, Servers, within

SETTINGS = {"gitea": "gitea/conf/app.ini", "php": "config/config.php"}
STARTS = {"gitea": "/srv/programs/gitea.sh", "php": "/srv/programs/site.sh"}


@dataclass
class Site:
    """A stack with one application. A container has a named volume, and a host program a folder of the host."""

    servers: Servers
    name: str
    program: str
    port: int
    is_container: bool
    saves: bool = True
    # Otherwise the database is on the host, outside the cluster.
    has_own_database: bool = False

    def __post_init__(self):
        self.secret, self.service = f"{self.name}_login", f"{self.name}_app"
        self.data = "/data" if self.is_container else "/run/data"
        self.settings = f"{self.data}/{SETTINGS[self.program]}"
        self.servers.add_program(self.program)
        if self.is_container:
            self.servers.add_image(self.program)
        else:
            self.servers.must(f"mkdir -m 777 {self.name}")
        if self.has_own_database:
            self.servers.add_postgres_image()
        else:
            self.servers.create_database(self.name)
        self.servers.write(f"{self.name}.yml", json.dumps(self.stack()))

    def stack(self):
        variables = {"DATA": self.data, "PORT": str(self.port), "DB_HOST": ADDRESS, "DB_NAME": self.name}
        placed = {"placement": {"constraints": ["node.hostname==m1"]}, "update_config": {"monitor": "1s"}}
        app = {
            "command": [STARTS[self.program]],
            "environment": variables | ({"SAVES": "yes"} if self.saves else {}),
            "secrets": [{"source": "user", "x-env": "DB_USER"}, {"source": "login", "x-env": "DB_PASSWORD"}],
            "deploy": placed,
        }
        options = {"host": "127.0.0.1", "database": self.name, "role": self.name}
        secrets = {
            "admin": {"external": True},
            "login": {"driver": "postgres", "driver_opts": options, "x-seeds": {"password": "admin"}},
            "user": {"x-from": {"secret": "login", "field": "username"}},
        }
        stack = {"services": {"app": app}, "secrets": secrets}
        if self.is_container:
            app |= {"image": self.program, "init": True, "ports": [f"{self.port}:{self.port}"]}
            app["volumes"] = [f"data:{self.data}", "/srv/programs:/srv/programs:ro"]
            stack["volumes"] = {"data": {}}
        else:
            # Without a user, the service would get another ID after `stack rm`, and could not read its own file.
            app |= {"x-conclave-process": True, "user": "nobody", "volumes": [f"/srv/{self.name}:{self.data}"]}
        if self.has_own_database:
            app["environment"]["DB_HOST"] = "db"
            options |= {"host": "db", "admin": self.name}
            secrets["admin"] = {"x-generate": "password"}
            stack["volumes"]["db"] = {}
            stack["services"]["db"] = {
                "image": "postgres",
                "environment": {"POSTGRES_USER": self.name},
                "secrets": [{"source": "admin", "x-env": "POSTGRES_PASSWORD"}],
                "volumes": ["db:/var/lib/postgresql/data"],
                "deploy": placed,
            }
        return stack

    def deploy(self):
        self.servers.must(
            f"conclave stack deploy --quiet --wait --timeout {120 * SCALE}s -c {self.name}.yml {self.name}"
        )

    def in_task(self, line):
        return self.servers.must(f"conclave exec {self.service}.1 sh -c {quote(line)}")

    def current_user(self):
        return self.in_task("echo $DB_USER")

    def logins(self):
        if not self.has_own_database:
            return self.servers.logins(self.name)
        query = quote(self.servers.login_query(self.name))
        return set(self.servers.must(f"conclave exec {self.name}_db.1 psql -XAt -U {self.name} -c {query}").split())

    def expect_page(self, event):
        """Gitea answers this request from its database; the PHP page answers any."""
        line = f"{CURL} -m {10 * SCALE} {ADDRESS}:{self.port}/api/v1/users/search"
        log = f"conclave service logs --tail 5 {self.service}"

        def look():
            answer = self.servers.run(line)[1]
            return '"ok":true' not in answer and f"{answer}\n" + self.servers.run(log)[1]

        within(180, f"{self.name} serves its page {event}", look)

    def expect_logins(self, wanted, claim):
        within(45, f"{self.name}: {claim}", lambda: (found := self.logins()) != wanted and f"{found}, not {wanted}")

    def scale(self, count):
        self.servers.must(f"conclave service scale {self.service}={count}")
        if not count:
            states = f"conclave service ps --format '{{{{.CurrentState}}}}' {self.service}"
            within(30, f"{self.name} has no task", lambda: "Running" in (seen := self.servers.must(states)) and seen)

    def expect_rotation(self, code, output):
        if self.saves:
            expect(code == 10 and self.settings in output, f"{self.name}: the rotation names the file", (code, output))
        else:
            expect(code == 0 and "stays valid" not in output, f"{self.name}: the rotation is plain", (code, output))

    def rotate_three_times(self, idle_round):
        """Returns the first user. In the round `idle_round`, the service has no task."""
        self.deploy()
        self.expect_page("at the start")
        first = self.current_user()
        for number in (1, 2, 3):
            if number == idle_round:
                self.scale(0)
            self.expect_rotation(*self.servers.rotate(self.secret))
            if self.saves:
                self.servers.await_problem("credential-kept", self.secret, self.settings)
            if number == idle_round:
                self.scale(1)
            self.expect_page(f"after rotation {number}")
            current = self.current_user()
            expect(current != first, f"{self.name} has got a new login", current)
            self.expect_logins({current, first} if self.saves else {current}, "the logins that nobody saved have ended")
        return first

    def expect_no_problem(self):
        within(20, f"{self.name} keeps no login", lambda: self.servers.problems("credential-kept", self.secret))

    def remove_and_deploy(self):
        output = self.servers.must(f"conclave stack rm {self.name}")
        is_kept = f"Keeping secret {self.secret}" in output and self.settings in output
        expect(is_kept, f"stack rm keeps the login of {self.name}, and names the file", output)
        self.deploy()
        self.expect_page("after stack rm and a deploy")

    def save_current_login(self, first, is_restart_late=False):
        """Follows the advice: edits the file in place, and restarts the program."""
        password = r"s/\(password = '\|^PASSWD = \)[^']*/\1$DB_PASSWORD/"
        self.in_task(f'text=$(sed "s/{first}/$DB_USER/; {password}" {self.settings}); echo "$text" >{self.settings}')
        if is_restart_late:
            time.sleep(12)
            expect(first in self.logins(), f"{self.name}: the old login outlasts the edit", self.logins())
        self.servers.must(f"conclave service update --quiet --force {self.service}")
        self.expect_logins({self.current_user()}, "the old login ends once the file has the current one")
        self.expect_no_problem()
        self.expect_page("with the current login")

    def follow_story(self, idle_round):
        first = self.rotate_three_times(idle_round)
        if self.saves:
            self.remove_and_deploy()
            self.servers.await_problem("credential-kept", self.secret, self.settings)
            self.expect_rotation(*self.servers.rotate(self.secret))
            self.save_current_login(first, is_restart_late=True)
        else:
            self.expect_no_problem()


def php_container(servers):
    """A PHP page has saved its login in a named volume, and has no task during the first rotation"""
    Site(servers, "wiki", "php", 8001, is_container=True, has_own_database=True).follow_story(idle_round=1)


def lost_login(servers):
    """A saved login that the server has lost is reported as lost, and the advice brings the page back"""
    site = Site(servers, "lost", "php", 8007, is_container=False)
    site.deploy()
    site.expect_page("at the start")
    first = site.current_user()
    site.expect_rotation(*servers.rotate(site.secret))
    servers.sql(f"DROP ROLE {first}")
    servers.run(f"conclave secret check {site.secret}")
    servers.await_problem("credential-lost", site.secret, site.settings)
    site.expect_no_problem()
    site.save_current_login(first)
    within(45, "the problem ends", lambda: servers.problems("credential-lost", site.secret))


def php_host(servers):
    """The same page as a host program, which has no task during the second rotation"""
    Site(servers, "board", "php", 8002, is_container=False).follow_story(idle_round=2)


def php_variables(servers):
    """A PHP page takes its login from the environment, and no old one stays"""
    Site(servers, "blog", "php", 8003, is_container=False, saves=False).follow_story(idle_round=2)


def gitea_host(servers):
    """Gitea as a host program has saved its login in app.ini, and has no task during the first rotation"""
    Site(servers, "forge", "gitea", 8004, is_container=False).follow_story(idle_round=1)


def gitea_container(servers):
    """The same in a container with a named volume, and without a task during the second rotation"""
    Site(servers, "code", "gitea", 8005, is_container=True, has_own_database=True).follow_story(idle_round=2)


def fill_volume(root):
    """Adds 100,000 small files, in crowded folders and in deep ones, and some of them above and beside app.ini."""
    folders = {f"git/repositories/user{n // 10}/project{n % 10}.git/objects": 50 for n in range(1000)}
    folders |= {"gitea/avatars": 20_000, "gitea/attachments": 20_000, "gitea": 5000, ".": 5000}
    for name, count in folders.items():
        (root / name).mkdir(parents=True, exist_ok=True)
        for number in range(count):
            (root / name / f"{number:040x}").write_bytes(
                b"some text, and 0123456789abcdef0123456789abcdef01234567\n" * 20
            )


def big_volume(servers):
    """A login is found among 100,000 files within five seconds, and another task starts meanwhile"""
    site = Site(servers, "archive", "gitea", 8006, is_container=True)
    site.deploy()
    site.expect_page("at the start")
    first = site.current_user()
    docker = f"docker -H unix://{servers.cluster.folder}/m1/engine/engine.sock"
    fill_volume(servers.cluster.folder / servers.must(f"{docker} volume inspect -f '{{{{.Mountpoint}}}}' archive_data"))

    def start_task(name):
        """Returns how long it takes until the program of a new service has run."""
        mount = servers.data_mount(name)
        began = time.time()
        servers.must(
            f"conclave service create -d --name {name} {ON_MANAGER} {mount} --process -- "
            "sh -c 'date +%s.%N >/run/data/began; exec sleep 1d'"
        )
        within(30, f"{name} runs", lambda: servers.failure(f"test -s {name}/began"))
        return float(servers.must(f"cat {name}/began")) - began

    usual = max(start_task(f"before{number}") for number in range(3))
    rotation = []
    rotating = threading.Thread(target=lambda: rotation.extend([servers.rotate(site.secret, "5s"), time.monotonic()]))
    rotating.start()
    listing = f"conclave secret rollout ls --filter name={site.secret}"
    servers.must(f"timeout {120 * SCALE} sh -c 'until {listing} | grep -q \"→v2 *completed\"; do sleep 0.05; done'")
    completed = time.monotonic()
    meanwhile = start_task("meanwhile")
    rotating.join()
    search = rotation[1] - completed
    print(f"       the verdict came {search:.2f} s after the rollout's completion")
    print(f"       a task started in {meanwhile:.2f} s meanwhile, and in at most {usual:.2f} s before")
    site.expect_rotation(*rotation[0])
    expect(search < 5, "the search takes under five seconds", search)
    expect(meanwhile < usual + 1, "the search delays no other task", meanwhile)
    site.expect_page("after the rotation")
    site.expect_logins({first, site.current_user()}, "the saved login stays")
