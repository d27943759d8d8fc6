"""Tools/bench --beside etcd|swarm: the same work for Conclave and for its peer, both at their default settings."""

import argparse
import json
import math
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from deploys import WORKS, compare_deploys
from figures import alternate, spread
from network import Rig

PROGRAMS = Path(os.environ.get("CONCLAVE_BIN", ""))
LOAD = str(PROGRAMS / "etcd-load")
HOSTS = {"m1": "10.0.0.11", "m2": "10.0.0.12", "m3": "10.0.0.13"}
LOSSES = ["killed", "stopped", "cut"]
FIGURES = {"rate": "writes/s", "p50_us": "p50, us", "p99_us": "p99, us", "cpu_us": "CPU, us", "client_us": "client, us"}


class Case(NamedTuple):
    work: str
    clients: int
    size: int = 1024
    keys: int = 1000


def output_of(*words: str) -> str:
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"bench: {' '.join(words)}\n{done.stderr[-2000:]}")
    return done.stdout


def etcd_command(name: str, hosts: dict[str, str], folder: str) -> list[str]:
    settings = {
        "name": name,
        "data-dir": f"{folder}/etcd-{name}",
        "initial-cluster": ",".join(f"{member}=http://{address}:2380" for member, address in hosts.items()),
        **dict.fromkeys(["listen-client-urls", "advertise-client-urls"], f"http://{hosts[name]}:2379"),
        **dict.fromkeys(["listen-peer-urls", "initial-advertise-peer-urls"], f"http://{hosts[name]}:2380"),
    }
    return ["etcd", *(f"--{key}={value}" for key, value in settings.items())]


# ---- Writes ----------------------------------------------------------------------------------------------------------


def write_to_conclave(work: str, flags: list[str]) -> dict[str, int]:
    lines = output_of(str(PROGRAMS / "bench"), work, *flags).splitlines()
    return dict(json.loads(next(line for line in lines if line.startswith("{"))))


def write_to_etcd(work: str, flags: list[str]) -> dict[str, int]:
    """Tools/bench gives this script a network of its own, so etcd's usual ports are free."""
    hosts = {name: f"127.0.0.{number}" for number, name in enumerate(HOSTS, 1)}
    addresses = [f"{address}:2379" for address in hosts.values()]
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, ExitStack() as stack:
        pids = []
        for name in hosts:
            member = stack.enter_context(subprocess.Popen(etcd_command(name, hosts, folder), stderr=subprocess.DEVNULL))
            stack.callback(member.kill)
            pids.append(str(member.pid))
        leader = addresses[int(output_of(LOAD, "leader", *addresses))]
        line = output_of(LOAD, *flags, work, leader, *pids)
    return dict(json.loads(line))


def compare_writes(case: Case, rounds: int, seconds: int) -> None:
    flags = f"--clients {case.clients} --bytes {case.size} --keys {case.keys} --seconds {seconds}".split()
    sides = alternate(rounds, [partial(write, case.work, flags) for write in (write_to_conclave, write_to_etcd)])
    with_snapshot = sum(figures["snapshot"] for figures in sides[0])
    print(f"\n{case.work} of {case.size} B, {case.clients} clients, {rounds} rounds of {seconds} s")
    print(f"Conclave's leader has finished a snapshot in {with_snapshot} of them")
    print(f"{'':<12}{'Conclave':>30}{'etcd':>30}{'ratio':>24}")
    for key, title in FIGURES.items():
        ours, theirs = ([float(figures[key]) for figures in side] for side in sides)
        ratios = [own / max(1, other) for own, other in zip(ours, theirs)]
        print(f"{title:<12}{spread(ours):>30}{spread(theirs):>30}{spread(ratios, 2):>24}", flush=True)


# ---- Peers on three hosts --------------------------------------------------------------------------------------------


@contextmanager
def booted(engine: str) -> Iterator[Rig]:
    rig = Rig(f"/var/tmp/conclave-bench-{os.getpid()}-{engine}")
    rig.control("start", *(f"{name}={engine}" for name in HOSTS))
    try:
        yield rig
    finally:
        rig.control("stop")


class Etcd:
    name, program, engine = "etcd", "etcd", "none"

    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        for host in HOSTS:
            self.start(host)

    def start(self, host: str) -> None:
        self.rig.run(host, f"setsid {' '.join(etcd_command(host, HOSTS, self.rig.folder))} >/dev/null 2>&1 &")

    def leader(self) -> str:
        addresses = " ".join(f"{address}:2379" for address in HOSTS.values())
        return list(HOSTS)[int(self.rig.run("outside", f"{LOAD} leader {addresses}"))]

    def write(self, host: str) -> None:
        self.rig.run(host, f"{LOAD} write {HOSTS[host]}:2379")


class Swarm:
    name, program, engine = "Swarm", "dockerd", "swarm"

    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        rig.run("m1", f"docker swarm init --advertise-addr {HOSTS['m1']}")
        token = rig.run("m1", "docker swarm join-token -q manager")
        for host in ["m2", "m3"]:
            rig.run(host, f"docker swarm join --token {token} {HOSTS['m1']}")

    def start(self, host: str) -> None:
        self.rig.control("reboot", host)

    def retry(self, host: str, line: str) -> str:
        return self.rig.run(host, f"until {line}; do [ $SECONDS -lt 180 ]; sleep 0.1; done")

    def leader(self) -> str:
        listing = "timeout 5 docker node ls --format '{{.Hostname}} {{.ManagerStatus}}'"
        for host in HOSTS:
            self.retry(host, f"[ $({listing} | grep -c ' Reachable') = 2 ]")
        return self.retry("m1", f"{listing} | grep Leader").split()[0]

    def write(self, host: str) -> None:
        self.retry(host, "echo value | timeout 1 docker secret create s$RANDOM$RANDOM -")


def time_loss(peer: Etcd | Swarm, loss: str) -> float:
    """Milliseconds from the leader's loss until a write through a follower is answered."""
    time.sleep(random.uniform(1, 1.2))
    rig, leader = peer.rig, peer.leader()
    pid = rig.run(leader, f"pidof -s {peer.program}")
    host, lose, regain = {
        "killed": (leader, f"kill -KILL {pid}", ""),
        "stopped": (leader, f"kill -STOP {pid}", f"kill -CONT {pid}"),
        "cut": ("outside", f"ip link set to-{leader} down", f"ip link set to-{leader} up"),
    }[loss]
    rig.run(host, lose)
    began = time.monotonic()
    peer.write(random.choice([name for name in HOSTS if name != leader]))
    elapsed = time.monotonic() - began
    if regain:
        rig.run(host, regain)
    else:
        peer.start(leader)
    peer.write(leader)
    return elapsed * 1000


def compare_failover(kind: type[Etcd] | type[Swarm], losses: int) -> None:
    rows = (
        line.split() for line in output_of(str(PROGRAMS / "bench"), "failover", "--losses", str(losses)).split("\n")
    )
    ours = {row[0]: [float(cell) for cell in row[1:]] for row in rows if row and row[0] in LOSSES}
    print(f"\nfrom the leader's loss to the next write, {losses} times each: min, p50, p99 and max in ms")
    print(f"{'':<12}{'Conclave':>28}{kind.name:>28}{'ratio of p99':>16}")
    with booted(kind.engine) as rig:
        peer = kind(rig)
        for loss in LOSSES:
            times = sorted(time_loss(peer, loss) for _ in range(losses))
            theirs = [times[max(0, math.ceil(share * losses) - 1)] for share in (0, 0.5, 0.99, 1)]
            cells = "".join(f"{value:7.0f}" for value in ours[loss] + theirs)
            print(f"{loss:<12}{cells}{ours[loss][2] / theirs[2]:16.2f}", flush=True)


def measure_idle(rig: Rig, program: str, state: str) -> list[list[float]]:
    """Each manager's resident memory, its anonymous part, and the disk space of `state`, in MB."""
    time.sleep(10)
    status = f"/proc/$(pidof -s {program})/status"
    lines = [f"grep VmRSS {status}", f"grep RssAnon {status}", f"echo disk $(du -sk {rig.folder}/$(hostname)/{state})"]
    return [[int(rig.run(host, line).split()[1]) * 1024 / 1e6 for host in HOSTS] for line in lines]


def compare_idle() -> None:
    with booted("none") as rig:
        rig.control("form")
        ours = measure_idle(rig, "conclaved", "state")
    with booted("swarm") as rig:
        Swarm(rig)
        theirs = measure_idle(rig, "dockerd", "engine/*/swarm/raft")
    print(f"\neach of three idle managers of an empty cluster, MB\n{'':<12}{'Conclave':>26}{'dockerd':>26}{'ratio':>8}")
    for title, own, other in zip(["resident", "anonymous", "disk"], ours, theirs):
        ratio = statistics.median(own) / statistics.median(other)
        print(f"{title:<12}{spread(own, 1):>26}{spread(other, 1):>26}{ratio:8.2f}", flush=True)


def main() -> None:
    parts = {"etcd": ["updates", "creations", "large", "failover"], "swarm": ["deploy", "idle", "failover"]}
    parser = argparse.ArgumentParser(prog="Tools/bench --beside", description=__doc__)
    parser.add_argument("peer", choices=parts)
    parser.add_argument("part", nargs="*", help="; ".join(f"{peer}: {', '.join(own)}" for peer, own in parts.items()))
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 16, 64, 256], help="default 1 16 64 256")
    parser.add_argument("--bytes", type=int, default=1024, help="of a value in updates and creations (default 1024)")
    parser.add_argument("--rounds", type=int, default=3, help="of each measurement (default 3)")
    parser.add_argument("--work", nargs="+", choices=WORKS, default=list(WORKS), help="of deploy (default all)")
    parser.add_argument("--seconds", type=int, default=20, help="of a round (default 20)")
    parser.add_argument("--losses", type=int, help="of each of the three kinds (default 67; beside swarm 3)")
    options = parser.parse_args()
    if options.losses is None:
        options.losses = 67 if options.peer == "etcd" else 3
    if not set(options.part) <= set(parts[options.peer]):
        parser.error(f"the parts beside {options.peer} are {', '.join(parts[options.peer])}")
    if min(*options.clients, options.rounds, options.seconds, options.losses) < 1:
        parser.error("each number must be at least 1")
    if not 8 <= options.bytes < 512_000:
        parser.error("a value has from 8 to 511999 bytes")
    print(f"load {os.getloadavg()[0]:.2f}; {os.cpu_count()} processors; medians, with the lowest and the highest")
    for part in options.part or parts[options.peer]:
        if part == "failover":
            compare_failover(Etcd if options.peer == "etcd" else Swarm, options.losses)
        elif part == "deploy":
            compare_deploys(options.work, options.rounds)
        elif part == "idle":
            compare_idle()
        elif part == "large":
            # Ten versions each of 1,000 such values would exceed the store's limit.
            compare_writes(Case("updates", 64, size=100_000, keys=100), options.rounds, options.seconds)
        else:
            for clients in options.clients:
                compare_writes(Case(part, clients, options.bytes), options.rounds, options.seconds)


if __name__ == "__main__":
    main()
