"""What a run prints: each step's end, and the summary."""

import re
import sys
from collections import Counter

from steps import Purpose, Step

SLOW_UNIT_TEST_SECONDS = 2
ROUTINE = re.compile(
    r'^\S+ (Test|Suite) .*(started\.$|passed after )|^\S+ Test case |" started\.$|^\S+ (Testing Library|Target Platform)'
)
FAULT = re.compile(r"recorded an issue|error: |Fatal error|Precondition failed|Program crashed|^Ended: ")
STARTED = re.compile(r"\S+ Test (?!run |case )(.*) started\.$")


def say(line: str) -> None:
    print(line, file=sys.stderr)


def failures(step: Step) -> int:
    """The failed tests of a step, or 1 if it failed otherwise: a crash, a time limit, a missing verdict."""
    failed = sum(verdict.word == "failed" for verdict in step.verdicts)
    return failed or int(step.code != 0 or len(step.verdicts) < step.tests)


def headline(step: Step) -> str:
    verdict = f"  FAILED with code {step.code}" if failures(step) else ""
    return f"{step.seconds:6.0f} s {step.cpu_seconds:6.0f} s CPU  {step.name}{verdict}"


def show_end(step: Step) -> None:
    """Shows a step's times, and what it said if it failed or skipped something."""
    say(headline(step))
    for line in [] if step.is_live else step.lines:
        if not ROUTINE.search(line) and (failures(step) or re.search(r" skipped(\.$|: )", line)):
            say(line)


def show_faults(step: Step) -> None:
    say(headline(step))
    for line in [line for line in step.lines if FAULT.search(line)][:20] or step.lines[-10:]:
        say(f"   {line[:300]}")
    started = Counter(found[1] for found in map(STARTED.match, step.lines) if found)
    for name in list(started - Counter(verdict.name for verdict in step.verdicts))[-20:]:
        say(f"   it was in {name}")
    if len(step.verdicts) < step.tests:
        say(f"   {step.tests - len(step.verdicts)} tests have no verdict")


def cpu_by_purpose(ended: list[Step]) -> str:
    spent = {purpose: sum(step.cpu_seconds for step in ended if step.purpose is purpose) for purpose in Purpose}
    return "CPU: " + ", ".join(f"{seconds:.0f} s {purpose.value}" for purpose, seconds in spent.items())


def summarise(ended: list[Step], unbegun: list[Step], seconds: float) -> bool:
    """Returns whether all went well. Failures come last, since a build server may keep only the end of the output."""
    tests = [(step, verdict) for step in ended for verdict in step.verdicts]
    for step, verdict in tests:
        if step.has_unit_tests and verdict.cpu_seconds > SLOW_UNIT_TEST_SECONDS:
            say(f"warning: a unit test takes {verdict.cpu_seconds:.1f} s of CPU: {step.name} {verdict.name}")
    if tests:
        say("== the ten slowest tests")
    for step, verdict in sorted(tests, key=lambda test: -test[1].seconds)[:10]:
        say(f"{verdict.seconds:6.1f} s  {step.name} {verdict.name}")
    say("== the ten costliest steps")
    for step in sorted(ended, key=lambda step: -step.cpu_seconds)[:10]:
        say(headline(step))
    say(f"{seconds:6.0f} s {sum(step.cpu_seconds for step in ended):6.0f} s CPU  in all")
    say(cpu_by_purpose(ended))
    failed = sum(map(failures, ended))
    if failed:
        say("== failures")
    for step in filter(failures, ended):
        show_faults(step)
    if unbegun:
        say(f"not begun, since an earlier step failed: {', '.join(step.name for step in unbegun)}")
    words = Counter(verdict.word for _, verdict in tests)
    print(f"{words['passed']} passed, {failed} failed, {words['skipped']} skipped")
    return not failed
