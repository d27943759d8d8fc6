"""Tools/bench logs: what the search for values costs a node, and how fast masked logs flow.

The flood's cost is the CPU time of all processes, beside that of another release in the same run.
"""

import argparse
import os
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from limits import BIN
from network import compare
from resting import ask, await_services, node

SECRETS = 50
LINE = '192.0.2.7 - - [05/Jan/2027:08:00:00 +0000] "GET /search?q=red%20shoes&page=2 HTTP/1.1" 200 5120 "-" "curl/8"'
# Writes 100 MB a second, in twenty bursts.
FLOOD = f"""
import os, time
burst, start = ({LINE!r} + chr(10)).encode() * (5_000_000 // {len(LINE) + 1}), time.monotonic()
for number in range(1 << 40):
    os.write(1, burst)
    time.sleep(max(0, start + number / 20 - time.monotonic()))
"""
QUIET_LINES = 140_000


@contextmanager
def cluster(programs: Path) -> Iterator[tuple[Path, list[str]]]:
    """Yields a lone manager's folder, and the options for a service with all secrets. Their values need URL-encoding."""
    with tempfile.TemporaryDirectory(prefix="conclave-logs-", dir="/var/tmp") as parent:
        Path(parent).chmod(0o755)
        manager = Path(parent) / "m1"
        with node(programs, manager, 27420):
            ask(programs, manager, "swarm", "init")
            options = ["--detach", "--name=shop_web", "--label=conclave.stack.namespace=shop", "--process"]
            for number in range(SECRETS):
                ask(programs, manager, "secret", "create", "--generate=password:32:ascii", f"key{number}")
                options.append(f"--secret=key{number}")
            yield manager, options


def busy_seconds() -> float:
    user, nice, system = map(int, Path("/proc/stat").read_text().split()[1:4])
    return (user + nice + system) / os.sysconf("SC_CLK_TCK")


def flood_cost(programs: Path, seconds: int) -> float:
    """From before the task's start, since the search follows that."""
    with cluster(programs) as (manager, options):
        before = busy_seconds()
        ask(programs, manager, "service", "create", *options, "--", "python3", "-c", FLOOD)
        time.sleep(seconds)
        used = busy_seconds() - before
        await_services(programs, manager)
        return used


def read_logs(credential: str) -> float:
    """Megabytes a second."""
    variables = {"CONCLAVE_CREDENTIAL": credential, "HOME": "/nonexistent"}
    command = [str(BIN / "conclave"), "service", "logs", "--raw", "shop_web"]
    began = time.monotonic()
    size = len(subprocess.run(command, env=variables, capture_output=True, check=True).stdout)
    if size != QUIET_LINES * (len(LINE) + 1):
        raise SystemExit(f"bench: the log has {size} bytes")
    return size / 1e6 / (time.monotonic() - began)


def measure_reading(rounds: int) -> None:
    with cluster(BIN) as (manager, options):
        program = f"yes '{LINE}' | head -n {QUIET_LINES}; exec sleep 1d"
        ask(BIN, manager, "service", "create", *options, "--", "sh", "-c", program)
        await_services(BIN, manager)
        time.sleep(3)
        masked = ask(BIN, manager, "user", "add", "lou", "--role=view", "--stack=shop", "--logs", "--key")
        whole = ask(BIN, manager, "user", "add", "ann", "--role=admin", "--key")
        ways = {"masked": partial(read_logs, masked), "unmasked": partial(read_logs, whole)}
        compare(f"Reading a log of a task with {SECRETS} secrets, MB/s", rounds, dict(ways), subject="masked")


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench logs", description=__doc__)
    parser.add_argument("other", type=Path, nargs="?", help="the folder with another release's conclaved and conclave")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=20)
    options = parser.parse_args()
    measure_reading(3 * options.rounds)
    if options.other:
        releases = {"this release": BIN, "the other": options.other.resolve()}
        ways = {name: partial(flood_cost, programs, options.seconds) for name, programs in releases.items()}
        compare(f"A task logs 100 MB/s for {options.seconds} s, s of CPU", options.rounds, dict(ways))


if __name__ == "__main__":
    main()
