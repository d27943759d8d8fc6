"""Tools/bench network: published ports, names and networks on the hosts of Tools/rig, beside Docker in the same run."""

import argparse
import json
import os
import random
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

RIG = str(Path(__file__).resolve().parents[1] / "rig")
FIRST, SECOND = "10.0.0.11", "10.0.0.12"
SERVER = "/usr/bin/iperf3 --server"
# Answers with the moment at which it began to listen, by the clock that all hosts of a rig share.
CLOCK_SERVER = "sh -c 'cat /proc/uptime >/tmp/index.html; exec httpd -f -h /tmp'"


class Rig:
    """Two hosts with an engine each, and the client `outside`."""

    def __init__(self, folder: str) -> None:
        self.folder = folder

    def control(self, verb: str, *words: str) -> None:
        subprocess.run([RIG, verb, self.folder, *words], check=True)

    def run(self, host: str, line: str) -> str:
        line = f"export DOCKER_HOST=unix://{self.folder}/{host}/engine/engine.sock; set -e; {line}"
        command = [RIG, "on", self.folder, host, "bash", "-c", line]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"bench: on {host}: {line}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout.strip()

    def inside(self, host: str, container: str) -> str:
        """The prefix of a command that runs in the network of the container whose name begins so."""
        pid = self.run(host, f"docker inspect -f '{{{{.State.Pid}}}}' $(docker ps -qf 'name=^{container}')")
        return f"nsenter --target {pid} --net"

    def throughput(self, host: str, prefix: str, address: str, port: int = 5201) -> float:
        """Gbit/s of one TCP connection."""
        report = json.loads(self.run(host, f"sleep 0.3; {prefix} iperf3 --json --time 2 -c {address} -p {port}"))
        return float(report["end"]["sum_received"]["bits_per_second"]) / 1e9

    def probe(self, host: str, prefix: str, *words: str) -> float:
        return float(self.run(host, f"{prefix} {sys.executable} -B {__file__} --probe {' '.join(words)}"))


@contextmanager
def booted(kind: str, has_iperf: bool = True) -> Iterator[Rig]:
    with tempfile.TemporaryDirectory() as empty:
        rig = Rig(f"/var/tmp/conclave-bench-{os.getpid()}-{kind}")
        rig.control("start", f"m1={kind}", f"w1={kind}")
        try:
            if has_iperf:
                rig.control("image", "iperf", empty, "/usr/bin/iperf3")
            yield rig
        finally:
            rig.control("stop")


def time_queries(server: str, name: str) -> float:
    """The 99th percentile of 5,000 queries for an address, in milliseconds."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
    times = []
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(5)
        client.connect((server, 53))
        for _ in range(5000):
            began = time.perf_counter()
            client.send(random.randbytes(2) + b"\1\0\0\1\0\0\0\0\0\0" + question)
            reply = client.recv(512)
            times.append(time.perf_counter() - began)
            if reply[6:8] == b"\0\0":
                sys.exit(f"{server} has no address of {name}")
    return statistics.quantiles(times, n=100)[98] * 1000


def time_first_answer(address: str, port: str) -> float:
    """The seconds from the start of a `CLOCK_SERVER` until it answers at a port."""
    end = time.monotonic() + 120
    while time.monotonic() < end:
        try:
            with socket.create_connection((address, int(port)), timeout=0.05) as client:
                now = time.clock_gettime(time.CLOCK_BOOTTIME)
                client.settimeout(5)
                client.sendall(b"GET / HTTP/1.0\r\n\r\n")
                return now - float(client.makefile().read().split()[-2])
        except (OSError, IndexError):
            time.sleep(0.01)
    sys.exit(f"{address}:{port} does not answer")


def compare(title: str, rounds: int, ways: dict[str, Callable[[], float]], subject: str = "Conclave") -> None:
    """Measures the ways in turn, and prints each one's median and range, and the first one's ratio to it."""
    results: dict[str, list[float]] = {name: [] for name in ways}
    for _ in range(rounds):
        for name, measure in ways.items():
            results[name].append(measure())
    print(title)
    ours = next(iter(results.values()))
    for name, values in results.items():
        ratio = statistics.median(own / other for own, other in zip(ours, values))
        print(
            f"  {name:<24}{statistics.median(values):8.3f}  ({min(values):.3f} to {max(values):.3f})"
            + ("" if values is ours else f"  {subject}: {ratio:.2f} times that"),
            flush=True,
        )


def measure_node(rig: Rig, rounds: int) -> None:
    rig.run("m1", f"docker run -d -p 5202:5201 iperf {SERVER}; docker network create plain")
    rig.run("m1", "docker run -d --name named --network plain iperf sleep 1000000")
    rig.run("m1", "docker network create -o com.docker.network.driver.mtu=1420 small")
    rig.run("m1", f"docker run -d --network small -p 5203:5201 iperf {SERVER}")
    compare(
        "a published port to a task of the same node, Gbit/s",
        3 * rounds,
        {
            "Conclave": lambda: rig.throughput("outside", "", FIRST),
            "docker run -p": lambda: rig.throughput("outside", "", FIRST, 5202),
            "the same, at our MTU": lambda: rig.throughput("outside", "", FIRST, 5203),
        },
    )
    task, container = rig.inside("m1", "near"), rig.inside("m1", "named")
    compare(
        "a name, p99 in ms",
        rounds,
        {
            "Conclave": lambda: rig.probe("m1", task, "name", "10.50.0.1", "far"),
            "Docker's resolver": lambda: rig.probe("m1", container, "name", "127.0.0.11", "named"),
        },
    )


def measure_between_nodes(rig: Rig, rounds: int) -> None:
    with booted("swarm") as swarm:
        swarm.run("m1", f"docker swarm init --advertise-addr {FIRST}")
        swarm.run("w1", f"docker swarm join --token {swarm.run('m1', 'docker swarm join-token -q worker')} {FIRST}")
        swarm.run("m1", "docker network create -d overlay --attachable --subnet 10.60.0.0/24 over")
        for host, own, other, peer in [("m1", 1, 2, SECOND), ("w1", 2, 1, FIRST)]:
            swarm.run(
                host,
                f"docker run -d --name overlaid --network over --ip 10.60.0.10{own} iperf {SERVER};"
                f"docker network create -o com.docker.network.bridge.enable_ip_masquerade=false"
                f" --subnet 10.61.{own}.0/24 routed; docker run -d --name routed --network routed iperf {SERVER};"
                f"ip route add 10.61.{other}.0/24 via {peer}; iptables -I DOCKER-USER -d 10.61.0.0/16 -j ACCEPT",
            )
        task, routed, overlaid = rig.inside("w1", "far"), swarm.inside("w1", "routed"), swarm.inside("w1", "overlaid")
        is_kernel = bool(rig.run("m1", "ip link show type wireguard"))
        compare(
            f"from a task to one on another node, Gbit/s, with {'the kernel' if is_kernel else 'wireguard-go'}",
            rounds,
            {
                "Conclave": lambda: rig.throughput("w1", task, "10.50.0.2"),
                "plain routes": lambda: swarm.throughput("w1", routed, "10.61.1.2"),
                "Swarm, not encrypted": lambda: swarm.throughput("w1", overlaid, "10.60.0.101"),
            },
        )


def time_new_task(rig: Rig) -> float:
    """The task runs on the worker, and the client asks the manager."""
    options = "--name new --network net -p 8080:80 --constraint node.role==worker --stop-grace-period 0s"
    rig.run("m1", f"conclave service create -d {options} iperf {CLOCK_SERVER}")
    seconds = rig.probe("outside", "", "port", FIRST, "8080")
    rig.run("m1", "conclave service rm new; sleep 4")
    return seconds


def measure_changes(rig: Rig, rounds: int, services: int) -> None:
    title = "from a new task's start until it answers through another node, s"
    compare(title, rounds, {"Conclave": lambda: time_new_task(rig)})
    service = {"x-conclave-process": True, "command": ["sleep", "1000000"], "networks": ["net"]}
    stack = {
        "services": {f"s{number}": service | {"ports": [f"{10000 + number}:80"]} for number in range(services)},
        "networks": {"net": {"external": True}},
    }
    Path(rig.folder, "many.yml").write_text(json.dumps(stack))
    began = time.monotonic()
    rig.run("m1", f"conclave stack deploy -d -c {rig.folder}/many.yml many")
    rig.run("m1", "while conclave service ls | grep -q ' 0/1 '; do [ $SECONDS -lt 900 ]; sleep 2; done")
    print(f"{services} more services, with a port and a task each, ran after {time.monotonic() - began:.0f} s")
    compare(title, rounds, {"Conclave": lambda: time_new_task(rig)})
    sizes = rig.run("m1", "awk '/VmHWM|RssFile/ {print $2}' /proc/$(pgrep -f '^conclave-net names')/status")
    peak, code = (int(size) * 1024 / 1e6 for size in sizes.split())
    print(f"the responder's peak memory: {peak:.1f} MB, of which {code:.1f} MB are mapped code", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench network", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="of each measurement (default 5)")
    parser.add_argument("--services", type=int, default=1000, help="beside the last measurement (default 1000)")
    parser.add_argument("--probe", nargs=3, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.probe:
        print({"name": time_queries, "port": time_first_answer}[options.probe[0]](*options.probe[1:]))
        return
    with booted("docker") as rig:
        rig.control("form")
        create = "conclave service create -q --network net --init"
        rig.run("m1", "conclave network create --subnet 10.50.0.0/19 net")
        rig.run("m1", f"{create} --name near -p 5201:5201 --constraint node.role==manager iperf {SERVER}")
        rig.run("m1", f"{create} --name far --constraint node.role==worker iperf sleep 1000000")
        measure_node(rig, options.rounds)
        measure_between_nodes(rig, options.rounds)
        measure_changes(rig, options.rounds, options.services)


if __name__ == "__main__":
    main()
