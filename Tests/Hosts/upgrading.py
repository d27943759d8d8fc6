"""A cluster of the previous release's real programs is upgraded node by node, under load."""

import json
import os
import shlex
import subprocess
import threading
import time
from contextlib import contextmanager
from pathlib import Path

from cluster import SCALE, TOP, Failure, booted, expect, within
from traffic import ECHO

MANAGERS = ["m1", "m2", "m3"]
# How long each mixture of releases runs under load. A node whose lease lapses would lose its tasks in this time.
MIXED_SECONDS = 30
# The exit codes with which `conclave` says that a change may or may not have been made.
IN_DOUBT = (6, 8)
# A rotation changes the file in place, so no task has a reason to restart.
KEY = "--secret source=key,on-change=none"
# Talks on one connection to each address until /srv/stop exists, and then says so in /srv/result.
HOLDER = """
import os, socket, sys, time
links = [socket.create_connection((address, 8080), 30) for address in sys.argv[1:]]
open("/srv/ready", "w")
while not os.path.exists("/srv/stop"):
    for link in links:
        link.send(b"x")
        assert link.recv(1) == b"x", link
    time.sleep(0.2)
print("survived")
"""


class Writer(threading.Thread):
    """Creates, updates and removes secrets through any manager, and remembers what was acknowledged."""

    def __init__(self, cluster, programs, prefix):
        super().__init__()
        sockets = ",".join(f"{cluster.folder}/{host}/control.sock" for host in MANAGERS)
        self.client = [f"{programs}/conclave", "--host", sockets, "--timeout", f"{30 * SCALE}s"]
        self.prefix = prefix
        self.stopping = threading.Event()
        # For each secret, the versions that it may have now; 0 means that it does not exist.
        self.possible = {}
        self.acknowledged = 0
        self.doubts = []
        self.refusals = []

    def change(self, verb, name, version):
        """Whether the change was acknowledged. The value of a version is NAME@VERSION."""
        words = [*self.client, "secret", verb, name, *(["-"] if version else [])]
        done = subprocess.run(words, input=f"{name}@{version}", capture_output=True, text=True, check=False)
        if done.returncode == 0:
            self.possible[name] = {version}
            self.acknowledged += 1
        else:
            self.possible.setdefault(name, {0}).add(version)
            failures = self.doubts if done.returncode in IN_DOUBT else self.refusals
            failures.append(f"secret {verb} {name}: {done.stderr}")
        return done.returncode == 0

    def run(self):
        while not self.stopping.wait(0.5):
            number = len(self.possible)
            name = f"{self.prefix}-{number}"
            # A removal makes the managers take snapshots and purge their logs.
            if self.change("create", name, 1) and self.change("update", name, 2) and number % 5 == 0:
                self.change("rm", name, 0)


@contextmanager
def writing(cluster, **clients):
    """One writer for each release's client."""
    writers = [Writer(cluster, programs, prefix) for prefix, programs in clients.items()]
    for writer in writers:
        writer.start()
    try:
        yield writers
    finally:
        for writer in writers:
            writer.stopping.set()
        for writer in writers:
            writer.join()


def previous_programs():
    done = subprocess.run([TOP / "Tools/Support/previous-release"], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise Failure("the previous release's programs are missing")
    return done.stdout.strip()


def current_programs():
    return Path(os.environ.get("CONCLAVE_BIN", TOP / ".build/debug")).resolve()


def ask(cluster, host, command):
    """The objects that a command prints as JSON."""
    return [json.loads(line) for line in cluster.must(host, f"conclave {command} --format json").splitlines()]


def read_status(cluster):
    return json.loads(cluster.must("m1", "conclave status --format json"))


def read_version(cluster, host):
    return json.loads(cluster.must(host, "conclave version --format json"))["Server"]["Version"]


def list_running(cluster):
    """Every task that has ever existed, its process, and every container, the last two as their hosts see them."""
    found = set()
    for task in ask(cluster, "m1", "ps --all --no-trunc"):
        # The start time tells a process from a later one with the same ID.
        started = cluster.run(task["Node"], f"cut -d ' ' -f 22 /proc/{task['Pid']}/stat")[1] if task["Pid"] else ""
        fields = [task[field] for field in ("Name", "ID", "Node", "State", "ContainerID", "Pid")]
        found.add(" ".join(map(str, ["task", *fields, started])))
    for host in (host for host, engine in cluster.hosts.items() if engine != "none"):
        engine = f"curl -sf --unix-socket {cluster.folder}/{host}/engine/engine.sock engine/containers"
        for container in json.loads(cluster.must(host, f"{engine}/json?all=1")):
            state = json.loads(cluster.must(host, f"{engine}/{container['Id']}/json"))["State"]
            found.add(f"container {host} {container['Id']} {state['Status']} {state['Pid']} {state['StartedAt']}")
    return found


def expect_same_running(cluster, before, event):
    after = list_running(cluster)
    changes = [f"- {line}" for line in sorted(before - after)] + [f"+ {line}" for line in sorted(after - before)]
    expect(not changes, f"no task, container or process has changed {event}", "\n".join(changes))


def expect_rotation(cluster, secret, services, event):
    """Gives a secret a new value, and reads that in every task of the services."""
    value = os.urandom(8).hex()
    cluster.must(
        "m1", f"printf {value} | conclave secret update --wait --timeout {120 * SCALE}s --monitor 1s {secret} -"
    )
    tasks = cluster.must("m1", f"conclave service ps -q --filter desired-state=running {services}").split()
    seen = {task: cluster.run("m1", f"conclave exec {task} cat /run/secrets/{secret}")[1] for task in tasks}
    expect(set(seen.values()) == {value}, f"a rotation of {secret} reaches all {len(tasks)} tasks {event}", seen)


def expect_changes_kept(cluster, writers):
    refusals = [line for writer in writers for line in writer.refusals]
    expect(not refusals, "no change was refused", "".join(refusals))
    possible = {name: versions for writer in writers for name, versions in writer.possible.items()}
    count, doubts = sum(writer.acknowledged for writer in writers), sum(len(writer.doubts) for writer in writers)

    def find_losses(host):
        stored = {secret["Name"]: secret["CurrentVersion"] for secret in ask(cluster, host, "--stale secret ls")}
        return {name: (stored.get(name), may) for name, may in possible.items() if stored.get(name, 0) not in may}

    for host in MANAGERS:
        claim = f"{host} has all {count} acknowledged changes; {doubts} others were in doubt"
        within(30, claim, lambda host=host: find_losses(host))
    # Only a task can read a value, and a service may have 512 secrets.
    names = sorted(name for name, versions in possible.items() if versions == {2})
    for first in range(0, len(names), 200):
        batch, reader = names[first : first + 200], f"reader-{first}"
        secrets = " ".join(f"--secret {name}" for name in batch)
        cluster.must("m1", f"conclave service create -q --name {reader} {secrets} --process -- sleep infinity")
        values = cluster.must("m1", f"""conclave exec {reader}.1 sh -c 'cd /run/secrets && grep -H "" *'""")
        wrong = set(values.split()) ^ {f"{name}:{name}@2" for name in batch}
        expect(not wrong, f"{len(batch)} secrets have the values that were written", wrong)
        cluster.must("m1", f"conclave service rm {reader}")


def deploy_services(cluster):
    """Containers on m1 and w1, a program on every host, and a server that has a connection through every node."""
    cluster.must("m1", "printf first | conclave secret create key -")
    # A query is lost while the name responder is replaced, and the stand-in gives up before the usual retry.
    cluster.deploy(f"--env RES_OPTIONS=timeout:1 {KEY}")
    cluster.must("m1", f"conclave service create -q --name everywhere --mode global {KEY} --process -- sleep infinity")
    cluster.must(
        "m1", f"conclave service create -q --name echo -p 8080:80 --constraint node.hostname==w1 standin {ECHO}"
    )
    addresses = " ".join([*map(cluster.address, cluster.hosts), "fd00::11", "fd00::14"])
    holder = f"setsid /usr/bin/python3 -c {shlex.quote(HOLDER)} {addresses} >result 2>&1 </dev/null &"
    cluster.must("outside", holder)
    within(30, "the connections are open", lambda: cluster.run("outside", "cat ready || { cat result; false; }")[1])


def create_late_service(cluster):
    """A service of the new level on w1, whose task is restarted by a rotation."""
    cluster.must("m1", "printf first | conclave secret create login -")
    options = "--secret source=login,on-change=restart --constraint node.hostname==w1"
    cluster.must("m1", f"conclave service create -q --name late {options} --process -- sleep infinity")


class Upgrade:
    """Replaces one daemon at a time, and checks what must hold after each."""

    def __init__(self, cluster, writers, version):
        self.cluster, self.writers, self.version = cluster, writers, version
        self.running = list_running(cluster)

    def replace(self, host, level):
        """Afterwards the cluster must have this feature level."""
        cluster, event = self.cluster, f"after the upgrade of {host}"
        cluster.control("daemon", host)
        expect((found := read_version(cluster, host)) == self.version, f"{host} runs {self.version}", found)
        within(60, f"every node is back at level {level} {event}", lambda: self.find_absent(level))
        counts = [writer.acknowledged for writer in self.writers]
        self.watch(level, event)
        stuck = [writer.prefix for writer, count in zip(self.writers, counts) if writer.acknowledged == count]
        expect(not stuck, f"both releases' clients make changes {event}", stuck)
        expect_rotation(cluster, "key", "back front everywhere", event)
        expect_same_running(cluster, self.running, event)

    def find_absent(self, level):
        """What keeps an operator from going on to the next host."""
        code, output = self.cluster.run("m1", "conclave status --format json")
        if code:
            return output
        status = json.loads(output)
        absent = [member["Name"] for member in status["Members"] if not member["Reachable"]]
        absent += [node["Hostname"] for node in ask(self.cluster, "m1", "node ls") if node["Status"] != "Ready"]
        return absent or (status["Level"] != level and f"level {status['Level']}")

    def watch(self, level, event):
        claim = f"no request fails, and the level stays {level} {event}"
        end = time.monotonic() + MIXED_SECONDS
        while time.monotonic() < end:
            status = read_status(self.cluster)
            messages = [problem["Message"] for problem in status["Problems"] or []]
            wrong = [message for message in messages if "through" in message or "no answer" in message]
            wrong += self.cluster.failed_requests().split()
            if wrong or status["Level"] != level:
                expect(False, claim, (wrong, status["Level"]))
            time.sleep(2)
        expect(True, claim)


def choose_manager(cluster, remaining):
    """A follower, as long as one remains."""
    followers = {member["Name"] for member in read_status(cluster)["Members"] if not member["Leader"]}
    return min(remaining, key=lambda host: host not in followers)


def upgrade():
    """three managers and two workers of the previous release are upgraded one by one, under connections and writes"""
    previous = previous_programs()
    current = current_programs()
    version = subprocess.check_output([current / "conclaved", "--version"], text=True).split()[1]
    with booted(programs=previous, m1="docker", m2="none", m3="none", w1="podman", w2="none") as cluster:
        deploy_services(cluster)
        old_version, old_level = read_version(cluster, "w1"), read_status(cluster)["Level"]
        # Each release has one new level, unless only the last number of its version differs.
        new_level = old_level + (version.split(".")[:2] != old_version.split(".")[:2])
        print(f"       from {old_version} at level {old_level} to {version} at level {new_level}", flush=True)
        with writing(cluster, earlier=previous, current=current) as writers:
            steps = Upgrade(cluster, writers, version)
            cluster.use_programs(current)
            # One worker goes before the managers, and the other one after them.
            steps.replace("w2", old_level)
            remaining = list(MANAGERS)
            while remaining:
                host = choose_manager(cluster, remaining)
                remaining.remove(host)
                steps.replace(host, old_level if remaining else new_level)
            expect(read_version(cluster, "w1") == old_version, f"that rotation had a worker of {old_version}")
            create_late_service(cluster)
            expect_rotation(cluster, "login", "late", f"on {old_version}, by a restart")
            steps.running |= {line for line in list_running(cluster) if line.startswith("task late.")}
            steps.replace("w1", new_level)
        cluster.must("outside", "touch stop")
        within(30, "the client has ended", lambda: not cluster.must("outside", "cat result"))
        expect((result := cluster.must("outside", "cat result")) == "survived", "every connection has survived", result)
        expect_rotation(cluster, "login", "late", "after the upgrade, by a restart")
        expect_changes_kept(cluster, writers)
        cluster.expect_sound("after the upgrade")
