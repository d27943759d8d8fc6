"""Faults that show only over time, and the messages that a person gets."""

import itertools
import json
import os
import re
import time

from cluster import DETACHED, TOP, Failure, Skipped, booted, expect, within

SLEEP = "--stop-grace-period 1s --process -- sleep 1d"


class Receiver:
    """Listens on the loopback of every manager, and notes all requests in one file."""

    def __init__(self, cluster):
        self.cluster, self.file = cluster, cluster.folder / "received"
        self.file.touch()
        for host in cluster.hosts:
            self.listen(host)
        cluster.must("m1", "echo http://127.0.0.1:8065/alerts | conclave notify set -")
        cluster.must("m1", "echo http://127.0.0.1:8065/ping | conclave notify set --heartbeat -")

    def listen(self, host):
        if host.startswith("m"):
            self.cluster.must(host, f"setsid python3 -B {TOP}/Tests/Hosts/receiver.py 8065 {self.file} {DETACHED}")

    def requests(self, path):
        return [note for note in map(json.loads, self.file.read_text().splitlines()) if note["path"] == path]

    def messages(self):
        return [note["body"] for note in self.requests("/alerts")]

    def lines(self, pattern):
        """Each line that matches, with the advice that follows it."""
        return re.findall(rf"^({pattern}.*)(?:\n  try: (.*))?", "\n".join(self.messages()), re.MULTILINE)

    def await_line(self, seconds, pattern):
        within(seconds, f"a message says {pattern}", lambda: "" if self.lines(pattern) else self.messages() or "none")
        line, advice = self.lines(pattern)[0]
        print(f"       {line}\n       {advice}", flush=True)
        return advice


def serve_images(cluster, host, port, lines=""):
    """Starts a registry for ann, which takes further lines from the file /srv/orders."""
    cluster.must(
        host,
        f"printf 'ann s3cret\\n{lines}' >orders; "
        f"setsid sh -c 'tail -f -n +1 orders | {TOP}/Tools/Fixtures/registry {port} registry.log >said' {DETACHED}",
    )
    within(30, f"{host} has a registry", lambda: cluster.run(host, f"grep {'published' if lines else 'ready'} said")[0])


def log_in(cluster, port, password="s3cret"):
    """Leaves Docker's file of logins on m1, and returns the variable that names it."""
    auth = f"$(printf ann:{password} | base64)"
    cluster.must(
        "m1",
        f"""mkdir -p login; echo '{{"auths": {{"127.0.0.1:{port}": {{"auth": "'{auth}'"}}}}}}' >login/config.json""",
    )
    return "DOCKER_CONFIG=/srv/login"


def break_volume_list(cluster, host):
    """Puts a proxy before the engine that refuses the list of volumes while /srv/broken exists."""
    engine = cluster.folder / host / "engine/engine.sock"
    cluster.must(
        host,
        f"""cat >nginx.conf <<'END'
user root; pid /srv/nginx.pid; error_log /dev/null; events {{}}
http {{ access_log off; server {{ listen unix:/srv/proxy.sock; proxy_buffering off; proxy_http_version 1.1;
    location ~ /volumes$ {{ if (-f /srv/broken) {{ return 500; }} proxy_pass http://unix:{engine}; }}
    location / {{ proxy_pass http://unix:{engine}; }} }} }}
END
nginx -e /dev/null -c /srv/nginx.conf {DETACHED[:-1]}""",
    )
    cluster.control("daemon", host, "--engine", "unix:///srv/proxy.sock")


def slow_faults():
    """each slow fault at once: one message when it begins, and one when its advice has ended it"""
    with booted(m1="docker", w1="docker", w2="docker") as cluster:
        run = lambda line: cluster.must("m1", line)
        key = run("mkdir backups; conclave backup keygen key 2>/dev/null")
        settings = cluster.folder / "m1/settings"
        settings.write_text(f"backup-dir = /srv/backups\nbackup-key = {key}\nbackup-every = 1m\n")
        cluster.control("daemon", "m1", "--config", settings)
        break_volume_list(cluster, "w2")
        within(60, "a backup is stored", lambda: cluster.run("m1", "conclave status | grep 'Last backup.*ago'")[0])
        receiver = Receiver(cluster)
        serve_images(cluster, "m1", 5000)
        login = log_in(cluster, 5000)
        create = "conclave service create -d --restart-delay 1s --constraint node.hostname"
        run(f"{login} {create}!=w2 --name shop --with-registry-auth --init 127.0.0.1:5000/busybox:1 sleep 1d")
        within(90, "the image is pinned", lambda: cluster.run("m1", "conclave service inspect shop | grep sha256:")[0])
        run("echo drop >>orders")
        cluster.deploy()
        run("printf hunter2 | conclave secret create password -")
        hungry = "python3 -c 'import time; time.sleep(20); x = b\"x\" * (70 << 20); time.sleep(9999)'"
        run(f"{create}==m1 --name hungry --limit-memory 64M --process -- {hungry}")
        leak = "cat /run/secrets/password; sleep 12; exit 3"
        run(f"{create}==m1 --name crash --secret password --process -- sh -c '{leak}'")
        check = "--health-cmd 'cat /run/secrets/password; test ! -e /tmp/ill' --health-interval 1s --health-retries 1"
        run(
            f"{create}==m1 --name ill --secret password {check} --process -- sh -c 'sleep 12; touch /tmp/ill; exec sleep 1d'"
        )
        run(f"{create}==m1 --name nightly --schedule '@every 20s' --process -- sleep 30")
        cures = {
            "tasks-keep-failing: the tasks of hungry .* lack of memory": run,
            "tasks-keep-failing: the tasks of crash .* exit code 3": lambda _: run(
                "conclave service update -d crash -- sleep 1d"
            ),
            "tasks-keep-failing: the tasks of ill .* health check": lambda _: run(
                "conclave service update -d --health-cmd true ill"
            ),
            "job-not-finishing: job nightly": lambda advice: run(advice.rpartition(": ")[2] + " --skip-running -d"),
        }
        # One message has no room for all of them.
        advices = {pattern: receiver.await_line(360, f"WARNING {pattern}") for pattern in cures}
        cluster.must("w2", "touch broken")
        run("mv backups unmounted; mkdir backups")
        cluster.must(
            "w1", "mkdir data; mount -t tmpfs -o size=3g data data; touch data/own; fallocate -l 2810M data/filler"
        )
        run(f"{create}==w1 --name store --mount type=bind,source=/srv/data,target=/mnt {SLEEP}")
        loss = "chain in { type filter hook prerouting priority -400; udp dport 7377 numgen random mod 4 0 drop; }"
        cluster.must("w1", f"nft 'table inet lossy {{ {loss}; }}'")
        cures |= {
            "backup-failed: .* m1": lambda _: run("rmdir backups; mv unmounted backups"),
            "disk-filling: node w1: .* /srv/data, is 9": lambda _: cluster.must("w1", "rm data/filler"),
            "volumes-unlisted: node w2": lambda _: cluster.must("w2", "rm broken"),
            "packet-loss: node": lambda _: cluster.must("w1", "nft delete table inet lossy"),
        }
        advices |= {pattern: receiver.await_line(360, f"WARNING {pattern}") for pattern in list(cures)[4:]}
        for pattern, cure in cures.items():
            cure(advices[pattern])
        receiver.await_line(900, "WARNING image-unavailable: .. would be unable to start shop: .* no longer has it")
        run("echo many 1 >>orders; sleep 2")
        run(
            f"{login} conclave service update -d --image 127.0.0.1:5000/busybox:e1 --constraint-add node.hostname==m1 shop"
        )
        within(480, "no problem is left", cluster.problems)
        ends = ["hungry", "crash", "ill"]
        ends = [f"tasks-keep-failing: service {name}" for name in ends] + [p.partition(":")[0] for p in list(cures)[3:]]
        for pattern in [*ends, "image-unavailable"]:
            receiver.await_line(240, f"ENDED {pattern}")
            expect(len(receiver.lines(f"ENDED {pattern}")) == 1, f"{pattern} has ended once", receiver.messages())
        repeated = [pattern for pattern in cures if len(receiver.lines(f"WARNING {pattern}")) != 1]
        expect(not repeated, "each problem was sent once", receiver.messages())
        expect("hunter2" not in receiver.file.read_text(), "no message has a value or a program's output")
        expect("tasks-keep-failing" in (cluster.folder / "m1/log").read_text(), "the log has the codes")


def lost_nodes():
    """a node with 100 services dies and returns across a change of leader; then the quorum is lost"""
    with booted(m1="none", m2="none", m3="none", w1="none") as cluster:
        receiver = Receiver(cluster)
        services = {f"s{n}": {"x-conclave-process": True, "command": "sleep 1d"} for n in range(100)}
        for service in services.values():
            service["deploy"] = {"placement": {"constraints": ["node.hostname==w1"]}}
        (cluster.folder / "many.json").write_text(json.dumps({"services": services}))
        cluster.must("m1", f"conclave stack deploy -q --wait -c {cluster.folder}/many.json many")
        cluster.control("reboot", "w1")
        receiver.await_line(240, "CRITICAL service-below-replicas")
        expect(
            receiver.messages()[0].splitlines()[1].startswith("CRITICAL node-down"),
            "the cause comes first",
            receiver.messages(),
        )
        time.sleep(15)
        for host in ("m1", "w1"):
            cluster.control("daemon", host)
        receiver.await_line(360, "ENDED service-below-replicas")
        receiver.await_line(120, "ENDED node-down")
        expect(len(receiver.messages()) <= 3, "at most three messages have arrived", receiver.messages())
        # A manager that starts without a leader applies none of its log.
        for host in ("m2", "m3", "m1"):
            cluster.control("kill", host)
        cluster.control("daemon", "m1")
        receiver.await_line(120, "CRITICAL no-leader: manager m1")
        for host in ("m2", "m3"):
            cluster.control("daemon", host)
        receiver.await_line(180, "ENDED no-leader")


def quiet_hour():
    """a sound cluster sends only heartbeats through an hour of deploys, rotations, drains and reboots"""
    minutes = int(os.environ.get("MINUTES", "60"))
    with booted(m1="docker", m2="none", m3="none", w1="podman") as cluster:
        receiver = Receiver(cluster)
        stack = cluster.folder / "shop.yml"
        stack.write_text("""
services:
  web: {image: standin, environment: [RELEASE], secrets: [password], ports: ["80:80"], stop_grace_period: 1s,
        deploy: {replicas: 3}}
  agent: {x-conclave-process: true, command: sleep 1d, secrets: [password], deploy: {mode: global}}
  pinned: {x-conclave-process: true, command: sleep 1d, deploy: {placement: {constraints: [node.hostname==m3]}}}
  report: {x-conclave-process: true, command: "true", x-conclave-schedule: "@every 1m"}
secrets:
  password: {x-generate: password}
""")
        began, rounds = time.monotonic(), 0
        while time.monotonic() < began + 60 * minutes:
            host = list(cluster.hosts)[rounds % len(cluster.hosts)]
            rounds += 1
            cluster.must("m2", f"RELEASE={rounds} conclave stack deploy -q --wait -c {stack} shop")
            cluster.must("m2", "conclave secret rotate --wait shop_password")
            for availability in ("drain", "active"):
                cluster.must("m2", f"conclave node update --availability {availability} w1; sleep 15")
            cluster.control("reboot", host)
            time.sleep(35)
            receiver.listen(host)
            cluster.control("daemon", host)
            time.sleep(30)
        expect(not receiver.messages(), f"{rounds} rounds have sent no message", receiver.messages())
        times = [note["time"] for note in receiver.requests("/ping")] + [time.time()]
        gap = max(later - earlier for earlier, later in itertools.pairwise(times))
        expect(gap < 330, f"{len(times) - 1} heartbeats were at most {gap:.0f} s apart")


class SmallDisks:
    """Gives each engine a disk of 200 MB and a registry on its loopback, and runs one image on all hosts."""

    OPTIONS = "--quiet --with-registry-auth --update-monitor 1ms --rollback-monitor 1ms --update-parallelism 0 --rollback-parallelism 0"

    def __init__(self, cluster, editions):
        self.cluster, self.fullest = cluster, 0
        self.port = int((cluster.folder / "w1/engine/registry").read_text())
        self.image = f"127.0.0.1:{self.port}/busybox"
        for host in cluster.hosts:
            root = cluster.folder / host / "engine/root"
            cluster.engine(host, "kill")
            cluster.must(
                host,
                f"mkdir small; mount -t tmpfs -o size=200m small small; cp -a {root}/. small; mount --bind small {root}",
            )
            cluster.engine(host, "again")
            serve_images(cluster, host, self.port, f"many {editions}\\n")
        self.login = log_in(cluster, self.port)
        # An image that its owner has pulled is not the node's.
        self.ask("m1", f"pull {self.image}:e2")
        within(60, "the engines are back", cluster.problems)
        cluster.must(
            "m1",
            f"{self.login} conclave service create {self.OPTIONS} --name app --mode global --init {self.image}:e1 sleep 1d",
        )

    def ask(self, host, words):
        return self.cluster.run(
            host, f"{self.login} docker -H unix://{self.cluster.folder}/{host}/engine/engine.sock {words}"
        )

    def deploy(self, edition):
        self.cluster.must(
            "m1", f"{self.login} conclave service update {self.OPTIONS} --image {self.image}:e{edition} app"
        )
        for host in self.cluster.hosts:
            self.fullest = max(self.fullest, int(self.cluster.must(host, "df --output=pcent small | tr -dc 0-9")))

    def roll_back_and_forth(self, edition):
        rule = f"type filter hook output priority 0; tcp dport {self.port} reject with tcp reset;"
        self.cluster.on_all(f"nft 'table inet closed {{ chain out {{ {rule} }}; }}'")
        for wanted in (edition - 1, edition):
            seen = self.cluster.must(
                "m1",
                "conclave service rollback --quiet --timeout 60s app >/dev/null 2>&1; "
                "for task in $(conclave service ps -q -f desired-state=running app); do conclave exec $task cat /edition; echo; done",
            )
            if seen.split() != [str(wanted)] * len(self.cluster.hosts):
                raise Failure(f"the rollback to {wanted} does not work without the registry: {seen}")
        self.cluster.on_all("nft delete table inet closed")

    def expect_own_images(self):
        missing = [
            name for name in (f"{self.image}:e2", "standin", "centos") if self.ask("m1", f"image inspect {name}")[0]
        ]
        expect(not missing, "the owner's images have stayed", missing)


def few_images():
    """the short case of Tools/test --all: on a disk that is short, only the images of a rollback and of the owner stay"""
    with booted(m1="docker", w1="podman") as cluster:
        disks = SmallDisks(cluster, 5)
        cluster.on_all("fallocate -l $((162 - $(df -m --output=used small | tr -dc 0-9)))M small/filler")
        for edition in range(2, 6):
            disks.deploy(edition)
        for host, count in (("m1", 3), ("w1", 2)):
            listing = lambda host=host: set(
                disks.ask(host, "images --format '{{.Repository}} {{.ID}}' | grep busybox")[1].splitlines()
            )
            within(
                90,
                f"{host} keeps {count} images",
                lambda count=count, listing=listing: "" if len(listing()) == count else listing(),
            )
        expect("busybox@sha256:" in (cluster.folder / "w1/log").read_text(), "the log names the removed images")
        disks.roll_back_and_forth(5)
        disks.expect_own_images()


def old_images():
    """365 deploys of new images on small disks, and a rollback of each with the registry off; needs a fetched Docker"""
    deploys = int(os.environ.get("DEPLOYS", "365"))
    if not (TOP / ".build/engines/docker/version").exists():
        raise Skipped("Tools/engine fetch docker has not been run")
    with booted(m1="docker", w1="podman", w2="containerd") as cluster:
        disks = SmallDisks(cluster, deploys)
        for edition in range(2, deploys + 1):
            disks.deploy(edition)
            disks.roll_back_and_forth(edition)
        expect(
            disks.fullest < 90,
            f"{deploys} deploys, each rolled back and forth, filled a disk to {disks.fullest} % at most",
        )
        disks.expect_own_images()
        within(30, "there is no problem", cluster.problems)
