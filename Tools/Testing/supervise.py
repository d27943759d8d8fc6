"""Runs one step's command, and leaves nothing of it behind.

    supervise.py COMMAND [ARGUMENT...]

Daemons, tasks and engines leave their process group and outlive their parents. This process adopts them as a subreaper,
so it knows each by its ID, and their CPU time counts as its own. When the command ends, or at SIGTERM, or when the
caller dies, it stops the engines and hosts that are left (`stop_with_step` in lib.sh) and kills the rest.

The first line of output is the command's process ID. The exit code is the command's.
"""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

PR_SET_PDEATHSIG = 1
PR_SET_CHILD_SUBREAPER = 36
TOOLS = Path(__file__).resolve().parent.parent
STOP_SECONDS = 120


def children() -> list[int]:
    """The IDs of this process's children, adopted ones included."""
    found = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(stat.parent.name))
    return found


def reap_until(pid: int) -> int:
    """Collects every child that ends until `pid` does, and returns its exit code as a shell would."""
    while True:
        ended, status = os.wait()
        if ended == pid:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


def kill(pid: int) -> bool:
    """Returns False if the process is gone, or has become root's through sudo."""
    try:
        os.kill(pid, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):
        return False
    return True


def stop_fixtures(listing: Path) -> None:
    """Lets each fixture's own tool remove its containers, bridges, control groups and files."""
    for line in listing.read_text().splitlines():
        tool, folder = line.split(" ", 1)
        if Path(folder).exists():
            stopping = subprocess.Popen([TOOLS / tool, "stop", folder], stderr=subprocess.DEVNULL)
            timer = threading.Timer(STOP_SECONDS, kill, [stopping.pid])
            timer.start()
            reap_until(stopping.pid)
            timer.cancel()


def main() -> int:
    libc = ctypes.CDLL(None)
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)
    running: list[int] = []
    ended = threading.Event()

    def end_command(*_: object) -> None:
        ended.set()
        for pid in running:
            kill(pid)

    signal.signal(signal.SIGTERM, end_command)
    with tempfile.NamedTemporaryFile(prefix="conclave-step-") as fixtures:
        variables = {**os.environ, "CONCLAVE_STEP_FIXTURES": fixtures.name}
        command = subprocess.Popen(["sh", "-c", 'echo $$ && exec "$@"', "sh", *sys.argv[1:]], env=variables)
        running.append(command.pid)
        if ended.is_set():
            end_command()
        code = reap_until(command.pid)
        running.clear()
        stop_fixtures(Path(fixtures.name))
    # The children of each killed process are adopted in turn.
    while [pid for pid in children() if kill(pid)]:
        os.wait()
    return code


if __name__ == "__main__":
    sys.exit(main())
