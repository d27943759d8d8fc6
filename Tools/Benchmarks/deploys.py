"""Tools/bench --beside swarm deploy: deploys, updates and rotations, timed by the events of each one's Docker."""

import json
import os
import shlex
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any, NamedTuple

from figures import alternate, spread
from gateway import Client
from network import FIRST, Rig

SERVICES, REPLICAS = 10, 6
# Process 1 takes no signal for which it has no handler.
SERVER = ["sh", "-c", "trap exit TERM; httpd -f -h /etc & wait"]
SLEEPER = ["/bin/sh", "-c", "trap exit TERM; sleep 1000000 & wait"]
CLIENT = (
    "trap exit TERM; while usleep 100000; do timeout 1 wget -qO- http://web/passwd >/dev/null 2>&1 || echo failed; done"
)
CHECK = "wget -qO- http://127.0.0.1/passwd"
REGISTRY = "127.0.0.1:5000"
# Longer than an update is monitored, so that no round meets the end of the last one.
REST_SECONDS = 6


class Event(NamedTuple):
    action: str
    name: str
    time: float


class Side:
    """One host with Docker, and either Conclave or Swarm."""

    def __init__(self, rig: Rig, command: str) -> None:
        self.rig, self.command, self.socket = rig, command, f"{rig.folder}/m1/engine/engine.sock"
        self.is_swarm = command == "docker"
        self.events: list[Event] = []
        self.arrival = threading.Condition()
        client = Client(self.socket)
        client.request("GET", '/events?filters={"type":["container"]}')
        threading.Thread(target=self.record_events, args=(client.getresponse(),), daemon=True).start()

    def record_events(self, lines: Any) -> None:
        for event in map(json.loads, lines):
            with self.arrival:
                self.events.append(
                    Event(event["Action"], event["Actor"]["Attributes"]["name"], event["timeNano"] / 1e9)
                )
                self.arrival.notify_all()

    def run(self, line: str) -> float:
        """Runs a line in which `$c` is the side's command; returns when it began."""
        self.events.clear()
        return float(self.rig.run("m1", f"c={self.command}; echo $EPOCHREALTIME; {line}").split()[0])

    def await_events(self, action: str, prefix: str, count: int) -> float:
        """The time of the last of `count` events since the last `run`."""

        def times() -> list[float]:
            return [each.time for each in self.events if each.action == action and each.name.startswith(prefix)]

        with self.arrival:
            if not self.arrival.wait_for(lambda: len(times()) >= count, timeout=300):
                sys.exit(f"bench: {self.command}: {len(times())} of {count} containers {prefix} had the event {action}")
        return max(times())

    def create_service(self, name: str, options: str, program: list[str], image: str = "centos") -> None:
        resolution = "--no-resolve-image" if self.is_swarm else ""
        common = f"-q {resolution} --name {name} --network net --endpoint-mode dnsrr"
        self.run(f"$c service create {common} {options} {image} {shlex.join(program)}")

    def update_service(self, name: str, options: str, before: str = "") -> float:
        return self.run(
            f"{before}$c service update -d {'--no-resolve-image' if self.is_swarm else ''} {options} {name}"
        )

    def remove_service(self, name: str, replicas: int) -> None:
        self.run(f"$c service rm {name}")
        self.await_events("destroy", name, replicas)

    def await_gap(self, prefix: str) -> float:
        """The time without a container, when one is replaced or restarted."""
        return self.await_events("start", prefix, 1) - self.await_events("die", prefix, 1)

    def count_failures(self) -> int:
        return self.rig.run("m1", "docker logs $(docker ps -qf name=client)").count("failed")


@contextmanager
def booted_sides(pulls: bool) -> Iterator[list[Side]]:
    # Without it, Swarm asks a registry before each task, even for an image that it has. With it, Swarm pulls no tag.
    os.environ["DOCKER_SERVICE_PREFER_OFFLINE_IMAGE"] = "" if pulls else "1"
    with ExitStack() as stack:
        own, other = (Rig(f"/var/tmp/conclave-bench-{os.getpid()}-{kind}") for kind in ("docker", "swarm"))
        for rig, kind in (own, "docker"), (other, "swarm"):
            rig.control("start", f"m1={kind}")
            stack.callback(rig.control, "stop")
            registry = Path(__file__).with_name("slow_registry.py")
            rig.run("m1", f"setsid {sys.executable} -B {registry} >/dev/null 2>&1 </dev/null &")
        own.control("form")
        other.run("m1", f"docker swarm init --advertise-addr {FIRST}")
        # Swarm would replace each container that the rig removes.
        stack.callback(other.run, "m1", "docker swarm leave --force")
        sides = [Side(own, "conclave"), Side(other, "docker")]
        for side in sides:
            side.run("$c network create --driver overlay net")
        yield sides


def print_row(title: str, ours: list[list[float]], theirs: list[list[float]], index: int = 0) -> None:
    own, other = ([figures[index] for figures in side] for side in (ours, theirs))
    ratios = spread([a / b for a, b in zip(own, other)], 2) if all(other) else ""
    print(f"{title:<52}{spread(own, 2):>26}{spread(other, 2):>28}{ratios:>22}", flush=True)


# ---- Stacks ----------------------------------------------------------------------------------------------------------


def time_stack(side: Side) -> list[float]:
    name, folder = f"s{uuid.uuid4().hex[:6]}", Path(side.rig.folder)
    service = {"image": "centos", "command": SERVER, "deploy": {"endpoint_mode": "dnsrr"}}
    services = {f"app{n}": service | {"secrets": [f"key{n}"]} for n in range(SERVICES)}
    secrets = {f"key{n}": {"file": "/etc/hostname"} for n in range(SERVICES)}
    (folder / "stack.yml").write_text(json.dumps({"version": "3.8", "services": services, "secrets": secrets}))
    began = side.run(f"$c stack deploy {'--resolve-image never' if side.is_swarm else ''} -c {folder}/stack.yml {name}")
    deployed = side.await_events("start", name, SERVICES) - began
    time.sleep(REST_SECONDS)
    began = side.run(f"$c stack rm {name}")
    return [deployed, side.await_events("destroy", name, SERVICES) - began]


def time_engine(side: Side) -> list[float]:
    """The same containers on a new network, each started and then stopped and removed by a connection of its own."""
    name = f"e{uuid.uuid4().hex[:6]}"
    host = {"NetworkMode": name, "Binds": ["/etc/hostname:/run/secrets/key:ro"]}

    def send(*requests: tuple[str, str, object]) -> None:
        with closing(Client(side.socket)) as client:
            for method, path, body in requests:
                client.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
                client.getresponse().read()

    def start(container: str) -> None:
        body = {"Image": "centos", "Cmd": SERVER, "HostConfig": host}
        send(("POST", f"/containers/create?name={container}", body), ("POST", f"/containers/{container}/start", None))

    def remove(container: str) -> None:
        send(("POST", f"/containers/{container}/stop", None), ("DELETE", f"/containers/{container}", None))

    figures = []
    for action, work in ("start", start), ("destroy", remove):
        time.sleep(1)
        began = time.time()
        if work is start:
            send(("POST", "/networks/create", {"Name": name}))
        with ThreadPoolExecutor(SERVICES) as pool:
            list(pool.map(work, [f"{name}-{n}" for n in range(SERVICES)]))
        figures.append(side.await_events(action, name, SERVICES) - began)
    send(("DELETE", f"/networks/{name}", None))
    return figures


def compare_stacks(sides: list[Side], rounds: int) -> None:
    works = [lambda: time_stack(sides[0]), lambda: time_stack(sides[1]), lambda: time_engine(sides[0])]
    own, swarm, engine = alternate(rounds, works)
    for index, verb in enumerate(["deploy", "remove"]):
        print_row(f"{verb} {SERVICES} services", own, swarm, index)
        print_row("  the same beside the engine alone", own, engine, index)


# ---- Updates ---------------------------------------------------------------------------------------------------------


def change_variable(side: Side) -> float:
    return side.update_service("web", f"--env-add ROUND={uuid.uuid4()}")


def rotate_password(side: Side) -> float:
    if not side.is_swarm:
        return side.run(f"echo {uuid.uuid4()} | $c secret update password -")
    new, old = (
        uuid.uuid4(),
        "$($c service inspect -f '{{(index .Spec.TaskTemplate.ContainerSpec.Secrets 0).SecretName}}' web)",
    )
    options = f"--secret-rm {old} --secret-add source={new},target=password"
    return side.update_service("web", options, before=f"echo {new} | $c secret create {new} -; ")


def compare_replacements(
    sides: list[Side], rounds: int, title: str, options: str, change: Callable[[Side], float] = change_variable
) -> None:
    def replace(side: Side) -> list[float]:
        time.sleep(REST_SECONDS)
        side.create_service("client", "", ["sh", "-c", CLIENT])
        began = change(side)
        ended = max(side.await_events(action, "web", REPLICAS) for action in ("start", "die"))
        # A request that hangs fails after a second.
        time.sleep(1.5)
        failures = side.count_failures()
        side.remove_service("client", 1)
        return [ended - began, failures]

    for side in sides:
        variable = """--env 'PASSWORD={{secret "password"}}'""" if "--secret" in options and not side.is_swarm else ""
        side.create_service("web", f"--replicas {REPLICAS} {options} {variable}", SERVER)
    own, other = alternate(rounds, [lambda: replace(sides[0]), lambda: replace(sides[1])])
    print_row(title, own, other)
    print_row("  failed requests, of ten a second", own, other, 1)
    for side in sides:
        side.remove_service("web", REPLICAS)


def compare_updates(sides: list[Side], rounds: int) -> None:
    compare_replacements(sides, rounds, f"update {REPLICAS} replicas", "")


def compare_checked(sides: list[Side], rounds: int) -> None:
    options = f"--update-order start-first --health-cmd '{CHECK}'"
    compare_replacements(sides, rounds, "start-first, a check every second", f"{options} --health-interval 1s")


def compare_seldom_checked(sides: list[Side], rounds: int) -> None:
    options = f"--update-order start-first --health-cmd '{CHECK}'"
    compare_replacements(sides, rounds, "start-first, a check at the default interval", options)


def compare_rotations(sides: list[Side], rounds: int) -> None:
    for side in sides:
        side.run("echo first | $c secret create password -")
    compare_replacements(
        sides, rounds, f"rotate a variable of {REPLICAS} replicas", "--secret password", rotate_password
    )


def compare_pulls(sides: list[Side], rounds: int) -> None:
    def replace(side: Side) -> list[float]:
        tag = uuid.uuid4().hex
        # The registry makes an image when it is first asked for it.
        side.run(f"curl -sf --noproxy '*' {REGISTRY}/v2/app/manifests/{tag}; sleep {REST_SECONDS}")
        began = side.update_service("one", f"--image {REGISTRY}/app:{tag}")
        return [side.await_gap("one"), side.await_events("start", "one", 1) - began]

    for side in sides:
        side.create_service("one", "", SLEEPER, f"{REGISTRY}/app:first")
    own, other = alternate(rounds, [lambda: replace(sides[0]), lambda: replace(sides[1])])
    print_row("no program while an image is pulled", own, other)
    print_row("  the whole update", own, other, 1)
    for side in sides:
        side.remove_service("one", 1)


def compare_gaps(sides: list[Side], rounds: int) -> None:
    def restart(name: str, line: str) -> list[float]:
        time.sleep(REST_SECONDS)
        side.run(line)
        return [side.await_gap(name)]

    side, rotation = sides[0], "echo $RANDOM$RANDOM | $c secret update password -"
    side.run("echo first | $c secret create password -; docker network create plain")
    side.run(f"docker run -d --name bare --network plain centos {shlex.join(SLEEPER)}")
    side.create_service("one", "--secret source=password,env=PASSWORD", SLEEPER)
    works = [lambda: restart("one", rotation), lambda: restart("bare", "docker restart bare")]
    own, engine = alternate(rounds, works)
    print_row("no program in a rotation, beside the engine alone", own, engine)
    side.remove_service("one", 1)


WORKS = {
    "stack": compare_stacks,
    "update": compare_updates,
    "checked": compare_checked,
    "seldom": compare_seldom_checked,
    "pull": compare_pulls,
    "rotate": compare_rotations,
    "gap": compare_gaps,
}


def compare_deploys(names: list[str], rounds: int) -> None:
    print(f"\nseconds, in {rounds} rounds\n{'':<52}{'Conclave':>26}{'Swarm':>28}{'ratio':>22}", flush=True)
    for name in names:
        with booted_sides(pulls=name == "pull") as sides:
            WORKS[name](sides, rounds)
