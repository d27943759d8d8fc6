"""Tools/scripts refuses a faulty new script, and leaves the exempt ones alone."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
UNQUOTED = "#!/bin/sh\nrm $1\n"
UNTYPED = "def double(number):\n    return 2 * number\n"


def check(files):
    with tempfile.TemporaryDirectory() as folder:
        for name, text in {"Tools/Support/lib.sh": (ROOT / "Tools/Support/lib.sh").read_text(), **files}.items():
            Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
            Path(folder, name).write_text(text)
        Path(folder, ".build").symlink_to(ROOT / ".build")
        script = shutil.copy(ROOT / "Tools/scripts", Path(folder, "Tools"))
        return subprocess.run([script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


class Checks(unittest.TestCase):
    def test_an_exempt_script_and_an_untyped_test_pass(self):
        ran = check({"Tools/Fixtures/bare": UNQUOTED, "Tests/new.py": UNTYPED})
        self.assertEqual(ran.returncode, 0, ran.stdout)

    def test_each_checker_fails_the_run(self):
        for name, text, finding in [
            ("Tools/new", UNQUOTED, "SC2086"),
            ("Tools/new.py", UNTYPED, "no-untyped-def"),
            ("Tests/new.py", "import os\n", "imported but unused"),
        ]:
            with self.subTest(name):
                ran = check({name: text})
                if name.startswith("Tests") and "ruff is skipped" in ran.stdout:
                    self.skipTest("ruff can't be installed")
                self.assertEqual((ran.returncode, finding in ran.stdout), (1, True), ran.stdout)
