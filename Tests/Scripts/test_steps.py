"""The runner behind Tools/test: no failure passes, and no process stays."""

import importlib
import itertools
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

TOOLS = Path(__file__).resolve().parents[2] / "Tools"
sys.path.insert(0, str(TOOLS / "Testing"))
report, steps = map(importlib.import_module, ["report", "steps"])

# Prints the ID of a process that has left its parent and its session.
DAEMON = "(setsid sleep 1000 >/dev/null 2>&1 & echo $!)"


def run(script, **fields):
    [step] = steps.run_steps([steps.Step("step", ["sh", "-c", script], steps.Lane.WAITING, **fields)], 1)
    return step


def supervised(script):
    return [sys.executable, str(TOOLS / "Testing/supervise.py"), "sh", "-c", script]


def is_alive(pid):
    return Path(f"/proc/{int(pid)}").exists()


class Verdicts(unittest.TestCase):
    def test_each_test_counts_once(self):
        output = """◇ Test "a" started.
◇ Test case passing 1 argument text → "cut✔ Test "a" with 2 test cases passed after 1.500 seconds.
✘ Test "b" failed after 0.001 seconds with 2 issues.
➜ Test "c" skipped: "needs root"
✘ Suite S failed after 2.000 seconds with 2 issues.
✘ Test run with 3 tests in 1 suite failed after 2.000 seconds with 2 issues."""
        step = run(f"echo '{output}'; exit 1", tests=3)
        found = [(verdict.name, verdict.word, verdict.seconds) for verdict in step.verdicts]
        self.assertEqual(found, [('"a"', "passed", 1.5), ('"b"', "failed", 0.001), ('"c"', "skipped", 0)])
        self.assertEqual(report.failures(step), 1)

    def test_a_crash_or_a_missing_verdict_is_a_failure(self):
        ended = [run("true"), run("kill -KILL $$"), run("true", tests=1)]
        self.assertEqual([report.failures(step) for step in ended], [0, 1, 1])

    def test_a_step_after_a_failed_one_does_not_begin(self):
        first = steps.Step("first", ["false"])
        second = steps.Step("second", ["true"], after=[first])
        waiting = [second, first]
        self.assertEqual((list(steps.run_steps(waiting, 1)), waiting), ([first], [second]))

    def test_a_step_is_ended_at_its_limit(self):
        step = run("sleep 1000", limit_seconds=0.5)
        self.assertEqual((step.lines, report.failures(step)), (["Ended: it takes longer than 0.5 s"], 1))


class Lanes(unittest.TestCase):
    def most_at_once(self, idle_ticks):
        """Of three waiting steps, in a lane for one, while the cores are idle for so many ticks of each hundred."""
        ticks = ((idle_ticks * period, 100 * period) for period in itertools.count())
        self.enterContext(mock.patch.multiple(steps, core_ticks=ticks.__next__, IDLE_SECONDS=0.01, EXTRA_STEPS=1))
        self.enterContext(mock.patch.object(steps.Lane, "width", 1))
        folder = self.enterContext(tempfile.TemporaryDirectory())
        script = f"cd {folder}; touch $$; sleep 1; ls | wc -l; rm $$"
        waiting = [steps.Step("step", ["sh", "-c", script], steps.Lane.WAITING) for _ in range(3)]
        return max(int(step.lines[0]) for step in steps.run_steps(waiting, 1))

    def test_idle_cores_let_a_few_more_steps_begin(self):
        self.assertEqual(self.most_at_once(idle_ticks=50), 2)

    def test_busy_cores_let_none(self):
        self.assertEqual(self.most_at_once(idle_ticks=10), 1)


class Leftovers(unittest.TestCase):
    def test_a_daemon_ends_with_its_step(self):
        self.assertFalse(is_alive(run(DAEMON).lines[0]))

    def test_a_daemon_ends_when_the_runner_is_killed(self):
        words = ["sh", "-c", '"$@" & wait', "sh", *supervised(f"{DAEMON}; sleep 1000")]
        with subprocess.Popen(words, stdout=subprocess.PIPE) as runner:
            pids = [runner.stdout.readline(), runner.stdout.readline()]
            self.assertTrue(all(map(is_alive, pids)))
            runner.kill()
            runner.stdout.read()
        self.assertFalse(any(map(is_alive, pids)))

    @unittest.skipUnless(os.getuid() == 0 and shutil.which("dockerd"), "needs root and Docker")
    @unittest.skipIf(os.environ.get("CONCLAVE_EFFORT") == "quick", "a quick run starts no engine")
    def test_an_ended_step_leaves_no_engine(self):
        folder = tempfile.mkdtemp(prefix="conclave-test-step-", dir="/var/tmp")
        script = f"'{TOOLS}/engine' start docker {folder} && echo up && sleep 1000"
        with subprocess.Popen(supervised(script), stdout=subprocess.PIPE) as step:
            step.stdout.readline()
            self.assertEqual(step.stdout.readline(), b"up\n")
            pids = [Path(folder, name).read_text() for name in ["pid", "exec/containerd/containerd.pid"]]
            step.send_signal(signal.SIGTERM)
        self.assertEqual((step.returncode, any(map(is_alive, pids)), Path(folder).exists()), (137, False, False))
