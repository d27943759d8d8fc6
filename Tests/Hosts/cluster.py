"""A cluster on the hosts of Tools/rig, and the checks that scenarios make."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
IMAGE = TOP / "Tests/IntegrationTests/Stacks/Image"
SCALE = int(os.environ.get("CONCLAVE_TIME_SCALE", "1"))
CURL = "curl -sgf --noproxy '*'"
# Leaves a server running on its host.
DETACHED = ">/dev/null 2>&1 </dev/null &"


class Failure(Exception):
    """What was seen is not what the scenario expects."""


class Skipped(Exception):
    """This machine lacks something that the scenario needs."""


def need(*programs):
    path = os.environ["PATH"] + ":/usr/sbin:/sbin"
    if missing := [program for program in programs if not shutil.which(program, path=path)]:
        raise Skipped(f"{', '.join(missing)} is not installed")


def fetched(name):
    """The path of a program from the package of the same name."""
    done = subprocess.run(
        [TOP / "Tools/Support/fetch-program", name, name], capture_output=True, text=True, check=False
    )
    if done.returncode:
        raise Skipped(f"{name} can't be fetched: {done.stderr.strip()}")
    return done.stdout.strip()


def expect(holds, claim, seen=""):
    if not holds:
        raise Failure(f"{claim}; seen:\n{seen}")
    print(f"ok     {claim}", flush=True)


def within(seconds, claim, look):
    """Waits until `look` returns nothing that is wrong."""
    began = time.monotonic()
    while (wrong := look()) and time.monotonic() < began + seconds * SCALE:
        time.sleep(1)
    expect(not wrong, f"{claim} ({time.monotonic() - began:.0f} s)", wrong)


class Cluster:
    def __init__(self, folder, hosts):
        self.folder, self.hosts = folder, hosts
        self.servers = {}

    def rig(self, verb, *words):
        done = subprocess.run([TOP / "Tools/rig", verb, self.folder, *words], capture_output=True, check=False)
        return done.returncode, (done.stdout + done.stderr).decode(errors="replace").strip()

    def control(self, verb, *words):
        code, output = self.rig(verb, *words)
        if code:
            raise Failure(f"Tools/rig {verb}: {output}")

    def run(self, host, line):
        return self.rig("on", host, "bash", "-c", f"cd /srv; set -e; {line}")

    def must(self, host, line):
        code, output = self.run(host, line)
        if code:
            raise Failure(f"{host}$ {line}\n{output}")
        return output

    def on_all(self, line):
        for host in self.hosts:
            self.must(host, line)

    def engine(self, host, verb):
        self.must(host, f"{TOP}/Tools/engine {verb} {self.folder}/{host}/engine")

    def address(self, host):
        return f"10.0.0.{11 + list(self.hosts).index(host)}"

    def use_programs(self, folder):
        """The daemons and commands that start from now on are those of the folder."""
        (self.folder / "programs").write_text(f"{folder}\n")

    # Services

    def serve(self, name, host, options):
        """Creates a service of the stand-in: a container where the host has an engine, else a program of the host."""
        program = "standin"
        if self.hosts[host] == "none":
            program = f"--mount type=bind,source={IMAGE},target=/mnt,readonly --process -- /mnt/start"
        self.must(
            "m1",
            f"conclave service create -d --name {name} --env TASK={name}@{host} --env UDP=80 --stop-grace-period 1s "
            f"--constraint node.hostname=={host} {options} {program}",
        )

    def deploy(self, options=""):
        """Two services in one network, on m1 and w1, each with a port."""
        self.must("outside", f"TASK=outside setsid {IMAGE}/start {DETACHED}")
        self.must("m1", "conclave network create --driver overlay net")
        self.servers = {"back": ("m1", 81), "front": ("w1", 82)}
        for name, (host, port) in self.servers.items():
            self.serve(name, host, f"--network net -p {port}:80 -p {port}:80/udp {options}")
        self.expect_traffic("at the start")

    def failed_requests(self):
        """Every port at every node, and through it names, large answers between tasks, and the way out."""
        checks = [
            f"check {self.address(host)}:{port} {name}@"
            for host in self.hosts
            for name, (_, port) in self.servers.items()
        ]
        for name, (host, port) in self.servers.items():
            via = f"{self.address(host)}:{port}/?via="
            checks += [f"check '{via}{other}/?long' ^y" for other in self.servers if other != name]
            checks.append(f"check '{via}203.0.113.7' outside")
        function = f'check() {{ {CURL} -m {3 * SCALE} "$1" | grep -c "$2" >/dev/null || echo "$1"; }}'
        return self.run("outside", " & ".join([f"set +e; {function}; true", *checks, "wait"]))[1]

    def expect_traffic(self, event, seconds=60):
        within(seconds, f"traffic flows {event}", self.failed_requests)

    # Problems

    def problems(self):
        """These clusters keep no backups, so the two problems that ask for one are left out."""
        listed = json.loads(self.must("m1", "conclave status --format json"))["Problems"] or []
        return [each for each in listed if each["Code"] != "recovery-key-missing" and each["Kind"] != "backup"]

    def expect_sound(self, event):
        self.expect_traffic(event)
        within(45, f"there is no problem {event}", self.problems)
        code, matrix = self.run("m1", "conclave network check")
        expect(code == 0 and matrix.count(" ok") == len(self.hosts) ** 2, f"all paths are sound {event}", matrix)

    def await_problem(self, code, pattern, host=None):
        """The first problem with this code whose message matches, within a minute."""
        found = []

        def look():
            problems = self.problems()
            found[:] = [
                p
                for p in problems
                if p["Code"] == code and re.search(pattern, p["Message"]) and host in (None, p["Name"])
            ]
            return "" if found else problems or "no problem"

        within(60, f"the problem {code} says {pattern}", look)
        print(f"       {found[0]['Message']}: {found[0]['Advice']}", flush=True)
        return found[0]

    def follow(self, problem):
        """Runs the commands with which the advice ends: on the node's host, unless they are the cluster's."""
        advice = problem["Advice"]
        self.must(problem["Name"] if advice.startswith("on that host") else "m1", advice.rpartition(": ")[2])

    def follow_drain(self, problem):
        """Drains the node as the advice says, until its engine has none of our networks."""
        host = problem["Name"]
        self.must("m1", problem["Advice"].partition(",")[0])
        listing = (
            f"curl -s --unix-socket {self.folder}/{host}/engine/engine.sock engine/networks | grep -o conclave.node"
        )
        within(60, "the tasks have left", lambda: self.run(host, listing)[1])
        self.must("m1", f"conclave node update --availability active {host}")

    def mend(self, code, pattern, hosts):
        for problem in [self.await_problem(code, pattern, host) for host in hosts]:
            self.follow(problem)


@contextmanager
def booted(before="", programs=None, flags=(), **hosts):
    """A cluster of these hosts, each with its engine. The line `before` runs on each host before its daemon starts."""
    parent = Path(tempfile.mkdtemp(prefix="conclave-hosts.", dir="/var/tmp"))
    parent.chmod(0o755)
    cluster = Cluster(parent / "rig", hosts)
    try:
        cluster.control("start", *(f"{host}={engine}" for host, engine in hosts.items()))
        cluster.control("image", "standin", IMAGE, "/usr/bin/socat")
        if programs:
            cluster.use_programs(programs)
        if before:
            cluster.on_all(before)
        cluster.control("form", *flags)
        yield cluster
    except Failure:
        for host in hosts:
            log = cluster.folder / host / "log"
            print(f"-- {host}\n{log.read_text()[-900:] if log.exists() else ''}")
        raise
    finally:
        cluster.rig("stop")
        shutil.rmtree(parent, ignore_errors=True)
