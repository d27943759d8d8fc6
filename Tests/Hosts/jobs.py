"""Runs scenarios side by side. Each has its own hosts, in namespaces and a folder of their own."""

import subprocess
import time


def run_side_by_side(commands, jobs, logs):
    """Runs the commands in order, so many at a time, and returns the names of those that failed.

    Each writes to the file of its name in the folder `logs`, which is printed in one piece when it has ended.
    """
    logs.mkdir(parents=True, exist_ok=True)
    waiting, running, failed = list(commands), {}, []
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                name = waiting.pop(0)
                with (logs / name).open("wb") as log:
                    # In a group of its own, it gets one signal only, and no second one interrupts its cleanup.
                    running[name] = subprocess.Popen(
                        commands[name], stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0
                    )
            time.sleep(0.2)
            for name in [name for name, process in running.items() if process.poll() is not None]:
                print((logs / name).read_text(errors="replace"), end="", flush=True)
                if running.pop(name).returncode:
                    failed.append(name)
    finally:
        for process in running.values():
            process.terminate()
        for process in running.values():
            process.wait()
    return failed
