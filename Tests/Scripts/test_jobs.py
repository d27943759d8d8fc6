"""The scenarios of Tests/Hosts, side by side."""

import contextlib
import importlib
import io
import sys
import tempfile
import unittest
from pathlib import Path

HOSTS = Path(__file__).resolve().parents[1] / "Hosts"
sys.path.append(str(HOSTS))
jobs = importlib.import_module("jobs")


class SideBySide(unittest.TestCase):
    def run_scripts(self, width, **scripts):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        commands = {name: ["timeout", "60", "sh", "-c", f"cd {folder}; {line}"] for name, line in scripts.items()}
        with contextlib.redirect_stdout(io.StringIO()) as output:
            failed = jobs.run_side_by_side(commands, width, folder / "logs")
        return failed, output.getvalue()

    def test_outputs_stay_apart_and_a_failure_stops_no_other(self):
        first = "echo a1; until [ -e third ]; do sleep 0.1; done; sleep 1; echo a2"
        failed, output = self.run_scripts(2, a=first, b="echo b; exit 1", c="echo c; touch third")
        self.assertEqual(failed, ["b"])
        self.assertIn(output, ["b\nc\na1\na2\n", "b\na1\na2\nc\n"])

    def test_no_more_run_than_were_asked_for(self):
        alone = "mkdir busy && sleep 0.3 && rmdir busy"
        self.assertEqual(self.run_scripts(1, a=alone, b=alone), ([], ""))
