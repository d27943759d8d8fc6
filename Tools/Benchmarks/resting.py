"""Tools/bench resting: the CPU time of an idle leader with 1,000 services, beside another release's.

The clusters run one after the other. Each has one manager, and a worker that runs a host program for every service.
Every other service mounts a folder.
"""

import argparse
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from limits import BIN, cpu_ms


def ask(programs: Path, folder: Path, *words: str) -> str:
    command = [str(programs / "conclave"), f"--host=unix://{folder}/control.sock", *words]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


@contextmanager
def node(programs: Path, folder: Path, port: int) -> Iterator[int]:
    """Runs a daemon, and yields its process ID."""
    folder.mkdir()
    address = f"127.0.0.1:{port}"
    options = ["--config=/dev/null", f"--name={folder.name}", f"--listen={address}", f"--advertise={address}"]
    options += [f"--state-dir={folder}/state", f"--run-dir={folder}/run", f"--socket={folder}/control.sock"]
    options += ["--networking=off", "--engine=none", "--log-level=error"]
    with subprocess.Popen([programs / "conclaved", *options]) as daemon:
        try:
            while daemon.poll() is None and not (folder / "control.sock").exists():
                time.sleep(0.05)
            yield daemon.pid
        finally:
            # Leaving ends the node's tasks, which would outlive its daemon.
            subprocess.run(
                [programs / "conclave", f"--host=unix://{folder}/control.sock", "swarm", "leave", "--force"],
                capture_output=True,
                check=False,
            )
            daemon.terminate()


def start_cluster(programs: Path, folder: Path, port: int, count: int, stack: ExitStack) -> int:
    """Returns the leader's process ID, once all services run."""
    (folder / "site").mkdir(parents=True)
    manager = folder / "m1"
    leader = stack.enter_context(node(programs, manager, port))
    stack.enter_context(node(programs, folder / "w1", port + 1))
    ask(programs, manager, "swarm", "init", "--availability=drain")
    token = ask(programs, manager, "swarm", "join-token", "--quiet", "worker")
    ask(programs, folder / "w1", "swarm", "join", "--token", token, f"127.0.0.1:{port}")
    mount = f"--mount=type=bind,source={folder}/site,target=/srv,readonly"
    for number in range(count):
        options = ["--detach", f"--name=s{number}", "--process", *[mount] * (number % 2)]
        ask(programs, manager, "service", "create", *options, "--", "sleep", "1d")
        if number % 50 == 49 or number == count - 1:
            await_services(programs, manager)
    return leader


def await_services(programs: Path, manager: Path) -> None:
    deadline = time.monotonic() + 600
    while set(ask(programs, manager, "service", "ls", "--format={{.Replicas}}").split()) != {"1/1"}:
        if time.monotonic() > deadline:
            raise SystemExit(f"not all services run:\n{ask(programs, manager, 'status')}")
        time.sleep(0.5)


def measure(programs: Path, count: int, seconds: int) -> float:
    """The leader's milliseconds of CPU."""
    with tempfile.TemporaryDirectory(prefix="conclave-resting-", dir="/var/tmp") as folder, ExitStack() as stack:
        Path(folder).chmod(0o755)
        leader = start_cluster(programs, Path(folder), 27410, count, stack)
        time.sleep(20)
        before = cpu_ms(leader)
        time.sleep(seconds)
        used = cpu_ms(leader) - before
    return used


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench resting", description=__doc__)
    parser.add_argument("other", type=Path, help="the folder with the other release's conclaved and conclave")
    parser.add_argument("--services", type=int, default=1000)
    parser.add_argument("--seconds", type=int, default=120)
    options = parser.parse_args()
    ours, theirs = [measure(programs, options.services, options.seconds) for programs in [BIN, options.other.resolve()]]
    print(f"an idle leader with {options.services} services, ms of CPU in {options.seconds} s")
    print(f"this release {ours:.0f}, the other {theirs:.0f}, ratio {ours / theirs:.2f}")


if __name__ == "__main__":
    main()
