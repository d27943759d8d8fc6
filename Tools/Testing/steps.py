"""Runs steps side by side, each under a supervisor and a time limit, and measures them."""

import contextlib
import enum
import os
import queue
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Generator
from dataclasses import dataclass, field
from pathlib import Path

CORES = len(os.sched_getaffinity(0))
# While more than this share of the cores was idle for so long, one more waiting step begins, beyond the lane's width.
IDLE_SHARE, IDLE_SECONDS = 0.2, 5.0
EXTRA_STEPS = min(2 * CORES, 4)
# A verdict may begin within a line: the test library cuts the line before it at a NUL in an argument.
VERDICT = re.compile(
    r" Test (?!run with |case )(?P<name>.*?)(?: with \d+ test cases?)?"
    r" (?:(?P<word>passed|failed) after (?P<seconds>[\d.]+) seconds|skipped(?:\.$|: ))"
)


class Lane(enum.Enum):
    """What a step mostly does. A computing step gives way to the daemons of the waiting ones."""

    WAITING = enum.auto()
    COMPUTING = enum.auto()

    @property
    def width(self) -> int:
        """How many steps run at once. A suite with daemons uses about a quarter of a core."""
        return CORES if self is Lane.COMPUTING else min(3 * CORES, 12)


class Purpose(enum.Enum):
    """The sum in the summary that a step's CPU time belongs to."""

    INSTALLING = "installing"
    BUILDING = "building"
    TESTING = "testing"


@dataclass
class Verdict:
    """How one test ended: `word` is passed, failed or skipped."""

    name: str
    word: str
    seconds: float
    cpu_seconds: float


@dataclass(eq=False)
class Step:
    """A command; the fields from `code` on tell what became of it."""

    name: str
    command: list[str]
    lane: Lane = Lane.COMPUTING
    # On an idle machine; it is scaled like every deadline.
    limit_seconds: float = 500
    # Steps that must have succeeded before this one begins.
    after: list["Step"] = field(default_factory=list)
    # How many verdicts it owes.
    tests: int = 0
    has_unit_tests: bool = False
    # Whether its output is shown as it comes, rather than in one piece at the end.
    is_live: bool = False
    purpose: Purpose = Purpose.TESTING

    code: int | None = None
    lines: list[str] = field(default_factory=list)
    verdicts: list[Verdict] = field(default_factory=list)
    seconds: float = 0
    cpu_seconds: float = 0


def cpu_seconds_of(pid: str) -> float:
    """The CPU time of a process and the children that it has collected; 0 once it is gone."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
    except OSError:
        return 0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def core_ticks() -> tuple[int, int]:
    """The idle time and the whole time of the cores that this process may use."""
    names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    lines = map(str.split, Path("/proc/stat").read_text().splitlines())
    cores = [list(map(int, words[1:9])) for words in lines if words[0] in names]
    return sum(ticks[3] for ticks in cores), sum(sum(ticks) for ticks in cores)


class IdleWatch:
    """Tells whether the cores have room for another step."""

    def __init__(self) -> None:
        self.since, self.ticks = time.monotonic(), core_ticks()

    def finds_room(self) -> bool:
        """Judges each period once, so that a step's load shows before the next is let in."""
        if time.monotonic() < self.since + IDLE_SECONDS:
            return False
        before, self.since, self.ticks = self.ticks, time.monotonic(), core_ticks()
        return self.ticks[0] - before[0] > IDLE_SHARE * (self.ticks[1] - before[1])


class Execution:
    """A step that has begun. It is put into `ended` when its last process is gone."""

    def __init__(self, step: Step, time_scale: int, ended: "queue.Queue[Step]") -> None:
        self.step = step
        self.begun = time.monotonic()
        nice = ["nice", "-n", "10"] if step.lane is Lane.COMPUTING else []
        # In a group of its own, the supervisor survives whatever ends this program's group, and cleans up.
        self.process = subprocess.Popen(
            [sys.executable, str(Path(__file__).with_name("supervise.py")), *nice, *step.command],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            process_group=0,
        )
        limit = step.limit_seconds * time_scale
        self.timer = threading.Timer(limit, self.end, [f"it takes longer than {limit:g} s"])
        self.timer.start()
        self.reader = threading.Thread(target=self.follow, args=[ended])
        self.reader.start()

    def end(self, reason: str) -> None:
        if self.process.returncode is None:
            self.step.lines.append(f"Ended: {reason}")
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.process.pid, signal.SIGTERM)

    def follow(self, ended: "queue.Queue[Step]") -> None:
        step = self.step
        assert self.process.stdout
        with self.process.stdout as output:
            pid, spent = output.readline().strip(), 0.0
            for line in output:
                step.lines.append(line.rstrip("\n"))
                if step.is_live:
                    print(line, end="", file=sys.stderr)
                if found := VERDICT.search(line):
                    before, spent = spent, max(spent, cpu_seconds_of(pid))
                    seconds = float(found["seconds"] or 0)
                    step.verdicts.append(Verdict(found["name"], found["word"] or "skipped", seconds, spent - before))
        _, status, usage = os.wait4(self.process.pid, 0)
        self.timer.cancel()
        step.seconds = time.monotonic() - self.begun
        step.cpu_seconds = usage.ru_utime + usage.ru_stime
        step.code = self.process.returncode = os.waitstatus_to_exitcode(status)
        ended.put(step)


def run_steps(waiting: list[Step], time_scale: int) -> Generator[Step, None, None]:
    """Takes steps from `waiting`, in order, as their lanes have room, and yields each when it has ended.

    The caller may add steps meanwhile. A step that waits for a failed one stays in the list.
    """
    running: dict[Step, Execution] = {}
    ended: queue.Queue[Step] = queue.Queue()
    watch = IdleWatch()
    try:
        while True:
            is_idle = watch.finds_room()
            for step in list(waiting):
                extra = EXTRA_STEPS if is_idle and step.lane is Lane.WAITING else 0
                has_room = sum(other.lane is step.lane for other in running) < step.lane.width + extra
                if has_room and all(earlier.code == 0 for earlier in step.after):
                    waiting.remove(step)
                    running[step] = Execution(step, time_scale, ended)
                    is_idle = False
            if not running:
                return
            try:
                step = ended.get(timeout=IDLE_SECONDS)
            except queue.Empty:
                continue
            del running[step]
            yield step
    finally:
        for execution in running.values():
            execution.end("the run was interrupted")
        for execution in running.values():
            execution.reader.join()
