"""The leader's side of a run of the driver, and what the servers' fixtures share."""

import functools
import os
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from types import SimpleNamespace

PATIENCE = 30 * int(os.environ.get("CONCLAVE_TIME_SCALE") or 1)
HOOK_USER = 1900065536
# Every character that means something to a shell, to SQL, to a client or in its option file.
AWKWARD = "a'\u0301b\"c`d\\! e;#$(f)%:g\\"
ADMIN_PASSWORD = "Adm1n-" + AWKWARD


def run(*words, check=True, **options):
    done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False, **options)
    assert done.returncode == 0 or not check, done.stdout + done.stderr
    return done


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline, "it did not happen"
        time.sleep(0.2)


def start(log, *words, **options):
    with open(log, "a") as output:
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=output, stderr=output, **options)
    unittest.addModuleCleanup(process.wait)
    unittest.addModuleCleanup(process.kill)
    return process


@functools.cache
def authority(name="server"):
    """Makes /run/NAME.crt, which signs itself and is for `localhost`, and /run/NAME.key."""
    kind = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext subjectAltName=DNS:localhost"
    run("openssl", "req", *kind.split(), "-subj", f"/CN={name}", "-out", f"{name}.crt", "-keyout", f"{name}.key")
    shutil.chown(f"{name}.key", "postgres")
    return Path(f"{name}.crt").read_text()


@functools.cache
def clients():
    """A folder of the real clients, behind scripts that write down their arguments."""
    folder = Path("/run/clients")
    folder.mkdir()
    # Debian's own psql is a Perl script that takes longer than the work.
    places = [os.environ.get("MYSQL", "/none"), *map(str, Path("/usr/lib/postgresql").glob("*/bin")), "/usr/bin"]
    for name in ["curl", "psql", "mariadb", "mysql", "redis-cli"]:
        program = shutil.which(name, path=":".join(places))
        (folder / name).write_text(f'#!/bin/sh\nprintf "%s\\n" "$@" >>"$HOME/arguments"\nexec {program} "$@"\n')
        (folder / name).chmod(0o755)
    return folder


class Case(unittest.TestCase):
    """`setUp` gives `driver`, `options`, `seeds` and `fields`. A call may change options and seeds; `None` drops one."""

    def step(self, step, version=None, seeds=None, fields=None, variables=None, **options):
        folder = Path(tempfile.mkdtemp(dir="/run"))
        folders = {name: folder / name for name in ["CONCLAVE_SECRETS", "CONCLAVE_VALUES", "CONCLAVE_OUTPUT", "TMPDIR"]}
        for each in [folder, *folders.values()]:
            each.mkdir(exist_ok=True)
            os.chown(each, HOOK_USER, HOOK_USER)
        seeds = {name: value for name, value in (self.seeds | (seeds or {})).items() if value is not None}
        options = {name: value for name, value in (self.options | options).items() if value is not None}
        for name, value in seeds.items():
            (folder / "CONCLAVE_SECRETS" / name).write_text(value, errors="surrogateescape")
        environment = folders | {f"CONCLAVE_OPT_{name.upper()}": str(value) for name, value in options.items()}
        environment |= {
            "PATH": clients(),
            "CONCLAVE_OPTIONS": " ".join(options).replace("_", "-"),
            "CONCLAVE_FIELDS": self.fields if fields is None else fields,
            "CONCLAVE_HANDLE": version.handle if version else "",
        } | (variables or {})
        value = version.value if step == "prepare" else ""
        user = {"user": HOOK_USER, "group": HOOK_USER, "extra_groups": []}
        done = run("/run/conclave-driver", self.driver, step, check=False, input=value, env=environment, **user)
        seen = done.stderr + "".join(path.read_text() for path in folder.glob("TMPDIR/arguments"))
        for secret in filter(None, [value, done.stdout, *seeds.values()]):
            self.assertNotIn(secret, seen)
        self.assertLessEqual(len(done.stderr.encode()), 512)
        results = {path.name: path.read_text() for path in folder.glob("CONCLAVE_[VO]*/*")}
        return SimpleNamespace(code=done.returncode, value=done.stdout, errors=done.stderr, **results)

    def must(self, step="obtain", version=None, **changes):
        result = self.step(step, version, **changes)
        self.assertEqual((result.code, result.errors), (0, ""))
        return result

    def refused(self, words, step="obtain", version=None, code=1, **changes):
        result = self.step(step, version, **changes)
        self.assertIn(words, result.errors)
        self.assertEqual((result.code, result.value), (code, ""))

    def rotate(self, **changes):
        version = self.must(**changes)
        self.assertEqual(version.kind, "prepare")
        self.must("prepare", version, **changes)
        return version


class Rotator:
    """What holds for every database. `accepts` tries a version's login, and `statements` is the server's record."""

    def test_versions_overlap_and_each_step_can_be_repeated(self):
        old, new = self.rotate(), self.must()
        self.assertFalse(self.accepts(new))
        self.must("retire", new)
        for _ in range(2):
            self.must("prepare", new)
            self.assertTrue(self.accepts(old) and self.accepts(new))
        for _ in range(2):
            self.must("retire", old)
            self.assertEqual((self.accepts(old), self.accepts(new)), (False, True))
        self.must("prepare", old)
        self.assertTrue(self.accepts(old))

    def test_no_statement_has_a_password(self):
        version = self.rotate()
        self.assertIn(version.handle, self.statements())
        self.assertNotIn(version.value, self.statements())

    def test_a_wrong_login_or_port_is_named(self):
        self.refused("refused the administrator's login", seeds={"password": "not-the-one"})
        self.refused("--seed password=SECRET", seeds={"password": None})
        self.refused("can't be reached", port=9)

    def test_a_seed_may_come_from_an_editor(self):
        self.must(seeds={"password": f"\ufeff{ADMIN_PASSWORD}\r\n"})

    def test_a_foreign_login_is_not_retired(self):
        for handle in ["", "admin", "x'; --_123456789012"]:
            self.refused("was not made by", "retire", SimpleNamespace(handle=handle))

    def test_tls_needs_the_right_authority(self):
        self.options |= {"host": "localhost", "port": self.tls_port, "tls": None}
        self.assertTrue(self.accepts(self.rotate(seeds={"ca": authority()})))
        self.refused("certificate", seeds={"ca": authority("stranger")})
        self.refused("certificate", tls="true")
