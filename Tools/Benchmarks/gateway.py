"""Tools/bench gateway: Docker's API from conclave-gateway, beside a real Swarm in the same run."""

import argparse
import http.client
import json
import socket
import subprocess
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any

from network import FIRST, Rig, booted, compare

# Longer than a gateway reuses a view: a proxy that polls every 15 seconds never finds one.
PAUSE_SECONDS = 1.1
PROXY = "--name proxy --constraint node.role==worker --stop-signal SIGKILL centos sleep 1000000"


class Client(http.client.HTTPConnection):
    """One connection to Docker's API at a unix socket."""

    def __init__(self, path: str) -> None:
        super().__init__("docker")
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(path)

    def call(self, path: str, body: object = None) -> Any:
        data = json.dumps(body) if body else None
        self.request("POST" if body else "GET", "/v1.41" + path, data, {"Content-Type": "application/json"})
        response = self.getresponse()
        if response.status >= 300:
            sys.exit(f"bench: {path}: {response.read().decode()}")
        return json.load(response)


def create_sites(path: str, count: int) -> None:
    """Services with a container and Traefik's labels each, on one network."""
    with closing(Client(path)) as client:
        network = {"Name": "net", "Driver": "overlay", "IPAM": {"Config": [{"Subnet": "10.50.0.0/20"}]}}
        program = {"Image": "centos", "Args": ["sleep", "1000000"], "StopSignal": "SIGKILL"}
        task = {"ContainerSpec": program, "Networks": [{"Target": client.call("/networks/create", network)["Id"]}]}
        for name in (f"site{number}" for number in range(count)):
            labels = {
                f"traefik.http.routers.{name}.rule": f"Host(`{name}.test`)",
                f"traefik.http.services.{name}.loadbalancer.server.port": "80",
            }
            client.call("/services/create", {"Name": name, "Labels": labels, "TaskTemplate": task})
        deadline = time.monotonic() + 600
        while not all(each["ServiceStatus"]["RunningTasks"] for each in client.call("/services?status=true")):
            if time.monotonic() > deadline:
                sys.exit(f"bench: the tasks at {path} did not start")
            time.sleep(1)


def traefik_requests(path: str) -> list[str]:
    """What Traefik 3 asks for in each round."""

    def filtered(kind: str, filters: dict[str, str]) -> str:
        return f"/{kind}?filters=" + urllib.parse.quote(json.dumps({k: {v: True} for k, v in filters.items()}))

    requests = ["/services", "/version", filtered("networks", {"scope": "swarm"})]
    with closing(Client(path)) as client:
        for service in client.call("/services"):
            requests.append(filtered("tasks", {"service": service["ID"], "desired-state": "running"}))
            (task,) = client.call(requests[-1])
            requests.append(f"/nodes/{task['NodeID']}")
    return requests


def time_requests(path: str, requests: list[str]) -> float:
    """The milliseconds for all answers, in turn. They are not parsed: http.client would take longer than the server."""
    time.sleep(PAUSE_SECONDS)
    with socket.socket(socket.AF_UNIX) as channel, channel.makefile("rb") as reader:
        began = time.perf_counter()
        channel.connect(path)
        for request in requests:
            channel.sendall(f"GET /v1.41{request} HTTP/1.1\r\nHost: docker\r\n\r\n".encode())
            if b" 200 " not in reader.readline():
                sys.exit(f"bench: {request} failed at {path}")
            length = None
            while line := reader.readline().strip():
                if line.startswith(b"Content-Length:"):
                    length = int(line[15:])
            while length is None and (size := int(reader.readline(), 16)):
                reader.read(size + 2)
            reader.read(2 if length is None else length)
        return (time.perf_counter() - began) * 1000


def time_command(path: str, *words: str) -> float:
    time.sleep(PAUSE_SECONDS)
    began = time.perf_counter()
    subprocess.run(["docker", "--host", f"unix://{path}", *words], stdout=subprocess.DEVNULL, check=True)
    return (time.perf_counter() - began) * 1000


def start_conclave(rig: Rig) -> tuple[str, str]:
    """Returns the socket of the manager's gateway, and that of a task on the worker."""
    path = f"{rig.folder}/m1/docker.sock"
    rig.control("form")
    rig.run("m1", f"conclave-gateway --host $CONCLAVE_HOST --listen unix://{path} >{path}.log 2>&1 </dev/null &")
    rig.run("m1", f"conclave service create -q --docker-api discover {PROXY}")
    pid = rig.run("w1", "docker inspect -f '{{.State.Pid}}' $(docker ps -qf name=proxy)")
    holder = Path(rig.folder, "w1/holder").read_text().strip()
    return path, f"/proc/{holder}/root/proc/{pid}/root/var/run/docker.sock"


def start_swarm(rig: Rig) -> str:
    rig.run("m1", f"docker swarm init --advertise-addr {FIRST}")
    rig.run("w1", f"docker swarm join --token {rig.run('m1', 'docker swarm join-token -q worker')} {FIRST}")
    rig.run("m1", f"docker service create -d --no-resolve-image {PROXY}")
    return f"{rig.folder}/m1/engine/engine.sock"


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench gateway", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="of each measurement (default 5)")
    parser.add_argument("--services", type=int, default=100, help="with a container each (default 100)")
    options = parser.parse_args()
    with booted("docker", has_iperf=False) as rig, booted("swarm", has_iperf=False) as other:
        (host, task), swarm = start_conclave(rig), start_swarm(other)
        with ThreadPoolExecutor() as pool:
            list(pool.map(partial(create_sites, count=options.services - 1), (host, swarm)))
        managers = {"the host's gateway": host, "Swarm": swarm}
        everyone = {"a task's, on a worker": task} | managers
        compare(
            f"Traefik's round over {options.services} services, ms",
            options.rounds,
            {name: partial(time_requests, path, traefik_requests(path)) for name, path in everyone.items()},
            "the task's",
        )
        compare(
            "docker service ls, ms",
            options.rounds,
            {name: partial(time_command, path, "service", "ls") for name, path in managers.items()}
            | {"docker --version": partial(time_command, host, "--version")},
        )
        compare(
            "its request alone, ms",
            options.rounds,
            {name: partial(time_requests, path, ["/services?status=true"]) for name, path in managers.items()},
        )
        pid = rig.run("w1", "pgrep -nf '^[^ ]*conclave-gateway task'")
        sizes = rig.run("w1", f"awk '/VmHWM|RssFile/ {{print $2}}' /proc/{pid}/status")
        peak, code = (int(size) * 1024 / 1e6 for size in sizes.split())
        print(f"the peak memory of the task's gateway: {peak:.1f} MB, of which {code:.1f} MB are mapped code")
        # Swarm would replace each container that the rig removes.
        other.run("m1", "docker service rm $(docker service ls -q)")


if __name__ == "__main__":
    main()
