"""The program behind `Tools/test`, which documents its command line."""

import contextlib
import os
import re
import shutil
import signal
import sys
import time
from pathlib import Path

from plan import Plan, Scope, UsageError
from report import say, show_end, summarise
from steps import run_steps

LOGS = Path(".build/test-logs")


def main(arguments: list[str]) -> int:
    begun = time.monotonic()
    options = {scope.value for scope in Scope if scope.value and scope.value in arguments}
    words = [word for word in arguments if word not in [*options, "--release"]]
    if len(options) > 1:
        raise UsageError(f"{' and '.join(sorted(options))} exclude each other")
    scope = Scope("".join(options))
    if scope is Scope.QUICK:
        os.environ["CONCLAVE_EFFORT"] = "quick"
    scale = os.environ["CONCLAVE_TIME_SCALE"]
    if not re.fullmatch("[1-9][0-9]*", scale):
        raise UsageError(f'CONCLAVE_TIME_SCALE is "{scale}"; it must be a whole number from 1 on')
    plan = Plan(words, scope, is_release="--release" in arguments)
    # The later parts keep the logs of the first.
    logs = LOGS / scope.name.lower() if scope in (Scope.REST, Scope.SEEDS) else LOGS
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    waiting, ended = plan.first_steps(), []
    with contextlib.closing(run_steps(waiting, int(scale))) as ends:
        for step in ends:
            ended.append(step)
            (logs / re.sub(r"[^\w.]+", "-", step.name)).write_text("\n".join(step.lines) + "\n", encoding="utf-8")
            show_end(step)
            if step is plan.build and step.code == 0:
                waiting += plan.steps_after_build()
    return 0 if summarise(ended, waiting, time.monotonic() - begun) else 1


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(130))
    try:
        sys.exit(main(sys.argv[1:]))
    except UsageError as error:
        say(f"test: {error}")
        sys.exit(2)
