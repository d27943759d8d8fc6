"""Tools/bench earlier: the same work for this build's programs and for another release's, in alternating rounds.

This build's benchmarks drive both, so only the programs differ. Each line of a benchmark's output is printed with # in
place of its figures, followed by those that vary. A star marks a figure for which all runs of one side lie beyond all
runs of the other; with three rounds, chance does that to one figure in ten.
"""

import argparse
import os
import re
import shutil
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from beside import PROGRAMS, output_of
from figures import alternate, spread

# Each work's script and arguments; without a script, the arguments are those of the program `bench`.
WORKS = {
    "updates": "updates --clients 64 --seconds 20",
    "large": "updates --clients 64 --seconds 20 --bytes 100000 --keys 100",
    "single": "updates --clients 1 --seconds 5",
    "creations": "creations --clients 64 --seconds 5",
    "scale": "scale",
    "reconnect": "reconnect --workers {workers}",
    "idle": "idle --workers {workers}",
    "failover": "failover --losses 5",
    "rotate": "rotate --containers 0",
    "rollout": "rollout",
    "age": "age --divide 30",
    "users": "users",
    "report": "report",
    "starter": "starter",
    "schedules": "schedules",
    "burst": "burst",
    "limits": "limits.py --runs 1",
    "network": "network.py --rounds 1",
    "gateway": "gateway.py",
    "consumers": "consumers.py --rounds 2",
    "transfer": "transfer.py --rounds 1 --megabytes 250",
    "memory": "beside.py swarm idle",
    "deploy": "beside.py swarm deploy --rounds 1 --work stack update checked pull rotate gap",
}
# A number that is no part of a word, with the range that a benchmark may print behind it.
FIGURE = re.compile(r"(?<![\w.])(-?\d+(?:,\d{3})*(?:\.\d+)?)(?: \([\d.]+ to [\d.]+\))?")
# A line with # for its figures, and the number of such lines before it.
Line = tuple[str, int]


@contextmanager
def with_benchmark(programs: Path) -> Iterator[Path]:
    """A copy of a release's programs beside this build's `bench`, which starts the daemon in its own folder."""
    # `bench` also runs as a task, which is another user and has a /tmp of its own.
    with tempfile.TemporaryDirectory(prefix="earlier-", dir=PROGRAMS) as folder:
        os.chmod(folder, 0o755)
        for program in [*programs.glob("conclave*"), PROGRAMS / "bench"]:
            if program.is_file():
                shutil.copy(program, folder)
        yield Path(folder)


def read_figures(output: str) -> dict[Line, list[float]]:
    figures: dict[Line, list[float]] = {}
    seen: Counter[str] = Counter()
    for line in output.splitlines():
        text = " ".join(FIGURE.sub("#", line).split())
        if text and not text.startswith("load #"):
            figures[text, seen[text]] = [float(figure.replace(",", "")) for figure in FIGURE.findall(line)]
            seen[text] += 1
    return figures


def measure(programs: Path, words: list[str]) -> dict[Line, list[float]]:
    command = [str(programs / "bench"), *words]
    if words[0].endswith(".py"):
        command = [sys.executable, "-B", str(Path(__file__).with_name(words[0])), *words[1:]]
    return read_figures(output_of("env", f"CONCLAVE_BIN={programs}", *command))


def print_figure(number: int, own: list[float], other: list[float]) -> None:
    ratios = spread([a / b for a, b in zip(own, other)], 2) if all(other) else ""
    digits = 2 if max(own) < 100 else 0
    are_apart = len(own) > 1 and (min(own) > max(other) or max(own) < min(other))
    cells = f"{spread(own, digits):>32}{spread(other, digits):>32}{ratios:>24}"
    print(f"{f'  figure {number}':<12}{cells}{' *' if are_apart else ''}", flush=True)


def compare(folders: list[Path], work: str, workers: int, rounds: int) -> None:
    words = WORKS[work].format(workers=workers).split()
    ours, theirs = alternate(rounds, [partial(measure, programs, words) for programs in folders])
    print(f"\n{work:<12}{'this build':>32}{'the other':>32}{'ratio':>24}")
    for line in ours[0]:
        if not all(line in run for run in ours + theirs):
            print(f"{line[0]} (not in every run)")
            continue
        print(line[0])
        for index in range(len(ours[0][line])):
            own, other = ([run[line][index] for run in side] for side in (ours, theirs))
            if len({*own, *other}) > 1:
                print_figure(index + 1, own, other)


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench earlier", description=__doc__)
    parser.add_argument("other", type=Path, help="the folder with the other release's programs")
    parser.add_argument("--work", nargs="+", choices=WORKS, default=list(WORKS), help="default all")
    parser.add_argument("--rounds", type=int, default=3, help="of each work (default 3)")
    parser.add_argument("--workers", type=int, default=10_000, help="of reconnect and idle (default 10000)")
    options = parser.parse_args()
    if not (options.other / "conclaved").is_file():
        parser.error(f"{options.other} has no conclaved")
    if min(options.rounds, options.workers) < 1:
        parser.error("each number must be at least 1")
    print(f"load {os.getloadavg()[0]:.2f}; {os.cpu_count()} processors; medians, with the lowest and the highest")
    with with_benchmark(PROGRAMS) as own, with_benchmark(options.other) as other:
        for work in options.work:
            compare([own, other], work, options.workers, options.rounds)


if __name__ == "__main__":
    main()
