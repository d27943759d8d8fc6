"""Tools/bench consumers: the volume plugin beside a local volume, and a rollout to consumers beside one to tasks."""

import argparse
import http.client
import json
import os
import socket
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from network import Rig, compare

TARGET = "/run/secrets"
# Notes each SIGHUP in a file of its own, with the value that the program reads then. It starts no process for that.
PROGRAM = f'trap "read v <{TARGET}/value; echo \\$v >/out/$HOSTNAME" HUP; sleep 1000000 & echo ready >/out/$HOSTNAME; '
PROGRAM += "while :; do wait; done"


def ask_engine(rig: Rig, method: str, path: str, body: object = None) -> Any:
    connection = http.client.HTTPConnection("engine")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect(f"{rig.folder}/m1/engine/engine.sock")
        connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read().decode()
    if answer.status >= 300:
        sys.exit(f"bench: {method} {path}: {text}")
    return json.loads(text or "null")


def start_container(rig: Rig, volume: str, grant: str | None, out: Path) -> str:
    """Without a grant, the volume is a local one."""
    driver = {"Name": "conclave", "Options": {"grant": grant}} if grant else {"Name": "local"}
    mount = {"Type": "volume", "Source": volume, "Target": TARGET, "ReadOnly": True}
    mounts = [
        mount | {"VolumeOptions": {"DriverConfig": driver}},
        {"Type": "bind", "Source": str(out), "Target": "/out"},
    ]
    spec = {"Image": "centos", "Cmd": ["sh", "-c", PROGRAM], "HostConfig": {"Mounts": mounts, "NetworkMode": "none"}}
    container = str(ask_engine(rig, "POST", "/containers/create", spec)["Id"])
    ask_engine(rig, "POST", f"/containers/{container}/start")
    return container


def prepare(rig: Rig, name: str) -> Path:
    """Creates a secret, and returns the folder in which its programs take notes."""
    rig.run("m1", f"mkdir -m 777 {rig.folder}/{name}; echo first | conclave secret create {name} -")
    return Path(rig.folder, name)


def reference(name: str) -> str:
    return f"--secret source={name},target=value --on-change signal:HUP"


def await_notes(out: Path, text: str, count: int) -> float:
    """The time of day at which the last of so many programs has noted the text."""
    end = time.monotonic() + 900
    while sum(file.read_text().strip() == text for file in out.iterdir()) < count:
        if time.monotonic() > end:
            sys.exit(f"bench: not all {count} programs of {out.name} have noted {text}")
        time.sleep(0.2)
    return max(file.stat().st_mtime for file in out.iterdir())


def measure_starts(rig: Rig, rounds: int) -> None:
    out = prepare(rig, "starts")
    rig.run("m1", f"conclave grant create starts --node m1 {reference('starts')}")

    def time_start(volume: str, grant: str | None) -> float:
        time.sleep(0.3)
        began = time.perf_counter()
        container = start_container(rig, volume, grant, out)
        took = time.perf_counter() - began
        ask_engine(rig, "DELETE", f"/containers/{container}?force=1")
        return took * 1000

    print("a container's creation and start, median in ms")
    # The first pass makes each volume, and the second finds its folder on the node.
    for title in ["a new volume", "a volume that was just used"]:
        pairs = [(time_start(f"granted{n}", "starts"), time_start(f"local{n}", None)) for n in range(rounds)]
        ours, local = (statistics.median(times) for times in zip(*pairs))
        added = statistics.median(own - other for own, other in pairs)
        print(f"  {title:<30}plugin {ours:6.1f}  local {local:6.1f}  the plugin adds {added:.1f}", flush=True)
    rig.run("m1", "conclave grant rm --force starts")


def rotation(rig: Rig, out: Path, count: int) -> Callable[[], float]:
    await_notes(out, "ready", count)

    def measure() -> float:
        value = os.urandom(8).hex()
        update = f"conclave secret update --parallelism 0 --monitor 1s --wait {out.name} - <<<{value} >/dev/null"
        began = float(rig.run("m1", f"sleep 3; date +%s.%N; {update}"))
        return await_notes(out, value, count) - began

    return measure


def measure_rollouts(rig: Rig, rounds: int, count: int) -> None:
    consumers, tasks = prepare(rig, "consumers"), prepare(rig, "tasks")
    rig.run("m1", f"conclave grant create consumers --node m1 {reference('consumers')}")
    for number in range(count):
        start_container(rig, f"consumer{number}", "consumers", consumers)
    options = f"--replicas {count} --network none --stop-grace-period 0s --mount type=bind,src={tasks},dst=/out"
    rig.run("m1", f"conclave service create -d --name tasks {options} {reference('tasks')} centos sh -c '{PROGRAM}'")
    compare(
        f"from the command until the last of {count} containers has read the value after its signal, s",
        rounds,
        {"consumers, a volume each": rotation(rig, consumers, count), "tasks": rotation(rig, tasks, count)},
        subject="consumers",
    )


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench consumers", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="of rollouts; starts get four times as many (default 5)")
    parser.add_argument("--count", type=int, default=100, help="of consumers, and of tasks (default 100)")
    options = parser.parse_args()
    if min(options.rounds, options.count) < 1:
        parser.error("the numbers must be at least 1")
    rig = Rig(f"/var/tmp/conclave-bench-{os.getpid()}")
    rig.control("start", "m1=docker")
    try:
        plugin = rig.run("m1", f"conclave-volumes --state-dir {rig.folder}/volumes &>/dev/null </dev/null & echo $!")
        rig.control("form", "--volume-plugin", "on")
        measure_starts(rig, 4 * options.rounds)
        measure_rollouts(rig, options.rounds, options.count)
        sizes = rig.run("m1", f"awk '/VmHWM|RssFile/ {{print $2}}' /proc/{plugin}/status")
        peak, code = (int(size) * 1024 / 1e6 for size in sizes.split())
        print(f"the plugin's peak memory: {peak:.1f} MB, of which {code:.1f} MB are mapped code", flush=True)
    finally:
        rig.control("stop")


if __name__ == "__main__":
    main()
