"""How the benchmarks take turns, and print a figure."""

import statistics
from collections.abc import Callable, Sequence
from typing import TypeVar

Figures = TypeVar("Figures")


def alternate(rounds: int, works: Sequence[Callable[[], Figures]]) -> list[list[Figures]]:
    """Each work's figures by round. The order turns round in every round."""
    results: list[list[Figures]] = [[] for _ in works]
    for number in range(rounds):
        for index in range(len(works))[:: (-1) ** number]:
            results[index].append(works[index]())
    return results


def spread(values: list[float], digits: int = 0) -> str:
    return f"{statistics.median(values):.{digits}f} ({min(values):.{digits}f} to {max(values):.{digits}f})"
