"""Tools/bench earlier: the same work for this build's daemon and for another release's, in alternating rounds.

This build's benchmark drives both, so only the daemons differ.
"""

import argparse
import json
import os
import re
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from beside import PROGRAMS, output_of
from figures import alternate, spread

WORKS = {
    "updates": "updates --clients 64 --seconds 20",
    "large": "updates --clients 64 --seconds 20 --bytes 100000 --keys 100",
    "scale": "scale",
    "reconnect": "reconnect",
}
# A row's title, and the figure of the large cluster or the only one.
ROWS = {
    "scale": r"^ *(\S.*?) +[\d.]+ +([\d.]+) +[\d.]+$",
    "reconnect": r"^ *(all have a session again after|processor time of the new leader until then) +(\d+) ms$",
}


@contextmanager
def benchmark_of(programs: Path) -> Iterator[str]:
    """A copy of the benchmark, which starts the daemon that lies beside it."""
    with tempfile.TemporaryDirectory(prefix="conclave-bench-") as folder:
        shutil.copy(programs / "conclaved", folder)
        yield str(shutil.copy(PROGRAMS / "bench", folder))


def measure(benchmark: str, work: str, flags: list[str]) -> dict[str, float]:
    output = output_of(benchmark, *WORKS[work].split(), *flags)
    if work in ROWS:
        return {title: float(figure) for title, figure in re.findall(ROWS[work], output, re.MULTILINE)}
    return dict(json.loads(next(line for line in output.splitlines() if line.startswith("{"))))


def compare(benchmarks: list[str], work: str, flags: list[str], rounds: int) -> None:
    ours, theirs = alternate(rounds, [partial(measure, benchmark, work, flags) for benchmark in benchmarks])
    print(f"\n{work:<44}{'this build':>32}{'the other':>32}{'ratio':>22}")
    for title in ours[0]:
        own, other = ([figures[title] for figures in side] for side in (ours, theirs))
        ratios = spread([a / b for a, b in zip(own, other)], 2) if all(other) else ""
        digits = 2 if max(own) < 100 else 0
        print(f"{title:<44}{spread(own, digits):>32}{spread(other, digits):>32}{ratios:>22}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="Tools/bench earlier", description=__doc__)
    parser.add_argument("other", type=Path, help="the folder with the other release's conclaved")
    parser.add_argument("--work", nargs="+", choices=WORKS, default=list(WORKS), help="default all")
    parser.add_argument("--rounds", type=int, default=3, help="of each work (default 3)")
    parser.add_argument("--workers", type=int, default=10_000, help="of reconnect (default 10000)")
    options = parser.parse_args()
    if not (options.other / "conclaved").is_file():
        parser.error(f"{options.other} has no conclaved")
    if min(options.rounds, options.workers) < 1:
        parser.error("each number must be at least 1")
    print(f"load {os.getloadavg()[0]:.2f}; {os.cpu_count()} processors; medians, with the lowest and the highest")
    with benchmark_of(PROGRAMS) as own, benchmark_of(options.other) as other:
        for work in options.work:
            compare([own, other], work, ["--workers", str(options.workers)], options.rounds)


if __name__ == "__main__":
    main()
