"""The shared functions of the scripts. apt has a stand-in."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

LIBRARY = Path(__file__).resolve().parents[2] / "Tools/Support/lib.sh"


def update_after(error):
    """Updates the lists with an apt-get whose first call fails with `error`."""
    with tempfile.TemporaryDirectory() as folder:
        apt = Path(folder, "apt-get")
        apt.write_text('#!/bin/sh\n[ -e "$0.called" ] && exit\ntouch "$0.called"; echo "$ERROR" >&2; exit 100\n')
        apt.chmod(0o755)
        line = '. "$1"; as_root() { "$@"; }; update_package_lists'
        variables = {"PATH": f"{folder}:{os.environ['PATH']}", "ERROR": error}
        command = ["sh", "-c", line, "test", LIBRARY]
        return subprocess.run(command, env=variables, capture_output=True, text=True, check=False)


class PackageLists(unittest.TestCase):
    def test_a_lock_is_waited_for(self):
        ran = update_after("E: Could not get lock /var/lib/apt/lists/lock. It is held by process 7 (apt-get)")
        self.assertEqual((ran.returncode, ran.stderr), (0, ""))

    def test_another_error_is_passed_on(self):
        ran = update_after("E: Malformed entry")
        self.assertEqual((ran.returncode, ran.stderr), (1, "test: apt-get update failed: E: Malformed entry\n"))


class Search(unittest.TestCase):
    def search(self, *names):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "leak").write_bytes(b"\0a canary\xff")
            Path(folder, "clean").write_text("nothing")
            Path(folder, "loop").symlink_to("loop")
            command = ["sh", "-c", '. "$0"; files_containing "$@"', LIBRARY, *names]
            ran = subprocess.run(command, cwd=folder, input="x\ncanary\n", capture_output=True, text=True, check=True)
            return ran.stdout, ran.stderr

    def test_a_vanished_file_is_no_error(self):
        self.assertEqual(self.search("vanished", "clean", "leak"), ("leak\n", ""))

    def test_another_error_is_shown(self):
        self.assertEqual(self.search("loop"), ("", "grep: loop: Too many levels of symbolic links\n"))
