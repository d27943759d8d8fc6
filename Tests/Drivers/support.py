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
GONE, AWAY, NOT_YET, REFUSED, SEED_REFUSED = 67, 69, 75, 77, 78
# Every character that means something to a shell, to SQL, to a client or in its option file.
AWKWARD = "a'\u0301b\"c`d\\! e;#$(f)%:g\\"
ADMIN_PASSWORD = "Adm1n-" + AWKWARD
IS_NEW, REMAKE, LISTS_OTHERS = ({f"CONCLAVE_{name}": "yes"} for name in ["IS_NEW", "REMAKE", "LISTS_OTHERS"])
# No route leads there from the tests' namespace.
OUTSIDE = "192.0.2.9"


def run(*words, check=True, **options):
    done = subprocess.run(
        words, capture_output=True, errors="surrogateescape", timeout=PATIENCE, check=False, **options
    )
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


def connect(case, words, environment=None):
    """Starts a client that stays until the test ends, and returns a function that has it answer one statement."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    process = case.enterContext(subprocess.Popen(words, env=environment, text=True, **pipes))
    case.addCleanup(process.kill)

    def ask(statement):
        print(statement, file=process.stdin, flush=True)
        return process.stdout.readline().strip()

    return ask


@functools.cache
def authority(name="server"):
    """Makes /run/NAME.crt, which signs itself and is for `localhost`, and /run/NAME.key."""
    kind = "-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -addext subjectAltName=DNS:localhost"
    run("openssl", "req", *kind.split(), "-subj", f"/CN={name}", "-out", f"{name}.crt", "-keyout", f"{name}.key")
    shutil.chown(f"{name}.key", "postgres")
    return Path(f"{name}.crt").read_text()


def client_certificate():
    """The seeds of a client certificate, which /run/client.crt vouches for."""
    return {"cert": authority("client"), "key": Path("client.key").read_text()}


@functools.cache
def clients():
    """A folder of the real clients, behind scripts that write down their arguments."""
    folder = Path("/run/clients")
    folder.mkdir()
    for name in ["curl", "lego", "mariadb", "mysql", "openssl", "psql", "redis-cli", "valkey-cli"]:
        program = shutil.which(name)
        if not program or name in os.environ.get("HIDDEN", "").split():
            continue
        (folder / name).write_text(f'#!/bin/sh\nprintf "%s\\n" "$@" >>"$HOME/arguments"\nexec {program} "$@"\n')
        (folder / name).chmod(0o755)
    return folder


def stand_in(name, script):
    """The variables with which the driver finds this script in place of a client."""
    program = Path(tempfile.mkdtemp(dir="/run")) / name
    program.write_text(script)
    for each in [program.parent, program]:
        each.chmod(0o755)
    return {"PATH": f"{program.parent}:{clients()}"}


def libcurl_of(version):
    """The variables with which the real libcurl reports this version."""
    library = Path(tempfile.mkdtemp(dir="/run")) / "version.so"
    source = f"""#include <curl/curl.h>
        curl_version_info_data *curl_version_info(CURLversion age) {{
            static curl_version_info_data data = {{.version = "{version}"}};
            return &data;
        }}"""
    run("gcc", "-shared", "-fPIC", "-x", "c", "-o", library, "-", input=source)
    library.parent.chmod(0o755)
    return {"LD_PRELOAD": str(library)}


class Case(unittest.TestCase):
    """`setUp` gives `driver`, `options`, `seeds` and `fields`. A call may change options and seeds; `None` drops one."""

    def step(self, step, version=None, seeds=None, fields=None, variables=None, **options):
        """The option `valid` lists the versions that should work; by default, that of a check.

        The option `keys` has the signing keys that the run gets, by their files' names. The option `given` is
        the standard input of a step that gets no version.
        """
        keys = options.pop("keys", {})
        given = options.pop("given", "")
        valid = options.pop("valid", [version] if step == "check" else [])
        folder = Path(tempfile.mkdtemp(dir="/run"))
        names = ["CONCLAVE_SECRETS", "CONCLAVE_VALUES", "CONCLAVE_OUTPUT", "CONCLAVE_VALID", "TMPDIR"]
        folders = {name: folder / name for name in names}
        for each in [folder, *folders.values()]:
            each.mkdir(exist_ok=True)
            os.chown(each, HOOK_USER, HOOK_USER)
        seeds = {name: value for name, value in (self.seeds | (seeds or {})).items() if value is not None}
        options = {name: value for name, value in (self.options | options).items() if value is not None}
        for name, value in seeds.items():
            (folder / "CONCLAVE_SECRETS" / name).write_text(value, errors="surrogateescape")
            os.chown(folder / "CONCLAVE_SECRETS" / name, HOOK_USER, HOOK_USER)
            (folder / "CONCLAVE_SECRETS" / name).chmod(0o400)
        for number, each in enumerate(valid):
            (folder / "CONCLAVE_VALID" / str(number)).write_text(each.value)
        for name, key in keys.items():
            (folder / "CONCLAVE_VALID" / name).write_text(key)
        environment = folders | {f"CONCLAVE_OPT_{name.upper()}": str(value) for name, value in options.items()}
        environment |= {
            "PATH": clients(),
            "CONCLAVE_OPTIONS": " ".join(name if name.isupper() else name.replace("_", "-") for name in options),
            "CONCLAVE_FIELDS": self.fields if fields is None else fields,
            "CONCLAVE_HANDLE": getattr(version, "handle", ""),
            "CONCLAVE_HANDLES": "\n".join(f"{n} {getattr(each, 'handle', '')}" for n, each in enumerate(valid)),
        } | (variables or {})
        value = version.value if version and step in ("prepare", "check") else given
        user = {"user": HOOK_USER, "group": HOOK_USER, "extra_groups": []}
        done = run("/run/conclave-driver", self.driver, step, check=False, input=value, env=environment, **user)
        seen = done.stderr + "".join(path.read_text() for path in folder.glob("TMPDIR/arguments"))
        for secret in filter(None, [value, done.stdout, *seeds.values(), *keys.values()]):
            self.assertNotIn(secret, seen)
        self.assertLessEqual(len(done.stderr.encode()), 512)
        outputs = [*folder.glob("CONCLAVE_VALUES/*"), *folder.glob("CONCLAVE_OUTPUT/*")]
        results = {path.name: path.read_text() for path in outputs}
        return SimpleNamespace(code=done.returncode, value=done.stdout, errors=done.stderr, **results)

    def must(self, step="obtain", version=None, **changes):
        result = self.step(step, version, **changes)
        self.assertEqual((result.code, result.errors), (0, ""))
        return result

    def refused(self, words, step="obtain", version=None, code=1, **changes):
        result = self.step(step, version, **changes)
        self.assertIn(words, result.errors)
        self.assertEqual((result.code, result.value), (code, ""))
        return result

    def rotate(self, **changes):
        version = self.must(**changes)
        self.assertEqual(version.kind, "prepare")
        self.must("prepare", version, **changes)
        return version

    def sessions(self, version, **changes):
        """The counter, and for each session its ID, its two ages and its address."""
        counter, *lines = self.must("sessions", version, **changes).sessions.splitlines()
        rows = [line.split(" ") for line in lines]
        return int(counter), [
            SimpleNamespace(id=int(number), begun=begun, active=int(active), address=address)
            for number, begun, active, address in rows
        ]

    def others(self, version, **changes):
        return set(self.must("check", version, variables=LISTS_OTHERS, **changes).others.splitlines())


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
        self.refused("can't be reached", code=AWAY, port=9)

    def test_a_check_tells_a_lost_login_from_a_wrong_seed_and_an_absent_server(self):
        old, new = self.rotate(), self.rotate()
        self.assertLessEqual({old.handle, new.handle}, set(self.must("check", new).handles.split()))
        self.refused("can't be reached", "check", new, code=AWAY, port=9)
        self.refused("administrator's login", "check", new, code=SEED_REFUSED, seeds={"password": "not-the-one"})
        self.must("retire", old)
        self.assertNotIn(old.handle, self.must("check", new).handles)
        self.refused("", "check", old, code=GONE)
        self.assertFalse(self.accepts(old))

    def test_a_check_makes_lost_logins_again_only_if_it_may(self):
        old, new = self.rotate(), self.rotate()
        self.must("retire", old)
        self.must("retire", new)
        self.must("check", new, valid=[old, new], remake="true")
        self.assertTrue(self.accepts(old) and self.accepts(new))

    def test_a_check_before_a_rollback_makes_only_the_checked_login_again(self):
        old, new = self.rotate(), self.rotate()
        self.must("retire", old)
        self.must("retire", new)
        self.refused("can't be reached", "check", old, code=AWAY, port=9, variables=REMAKE)
        self.must("check", old, valid=[old, new], variables=REMAKE)
        self.assertEqual((self.accepts(old), self.accepts(new)), (True, False))

    def test_a_new_secret_must_choose_tls_for_a_server_outside(self):
        self.options["tls"] = None
        errors = self.refused("--driver-opt tls=true", host=OUTSIDE, variables=IS_NEW).errors
        self.assertRegex(errors, f"(?s)^{OUTSIDE} is outside.*--seed ca=.*tls=false")
        self.refused("the seed host", host=None, seeds={"host": OUTSIDE}, variables=IS_NEW)
        # With the wrong password, a server that was asked would answer first.
        second = {"host" if self.driver == "redis" else "try_hosts": f"127.0.0.1,{OUTSIDE}:7"}
        self.refused("tls=true", seeds={"password": "not-the-one"}, variables=IS_NEW, **second)
        self.refused("no address is known", code=AWAY, host="absent.invalid", variables=IS_NEW)
        self.refused("can't be reached", code=AWAY, host=OUTSIDE)
        for choice in [{"tls": "false"}, {"tls": "true"}, {"seeds": {"ca": authority()}}]:
            self.refused("can't be reached", code=AWAY, host=OUTSIDE, variables=IS_NEW, **choice)

    def test_a_new_secret_needs_no_tls_for_a_service_or_this_host(self):
        self.options["tls"] = None
        self.must(host="localhost", variables=IS_NEW)
        self.must(host="db", variables=IS_NEW | {"CONCLAVE_SERVICES": "db="})
        run("ip", "address", "replace", "192.0.2.1/32", "dev", "lo")
        for host in ["192.0.2.1", "::ffff:192.0.2.1", "::1", "/run/absent"]:
            self.refused("can't be reached", code=AWAY, host=host, port=9, variables=IS_NEW)

    def test_a_seed_may_come_from_an_editor(self):
        self.must(seeds={"password": f"\ufeff{ADMIN_PASSWORD}\r\n"})

    def test_a_foreign_login_is_not_retired(self):
        for handle in ["", "admin", "x'; --_123456789012"]:
            self.refused("was not created by", "retire", SimpleNamespace(handle=handle))

    def test_tls_needs_the_right_authority(self):
        self.options |= {"host": "localhost", "port": self.tls_port, "tls": None}
        self.assertTrue(self.accepts(self.rotate(seeds={"ca": authority()})))
        self.refused("certificate", code=AWAY, seeds={"ca": authority("stranger")})
        self.refused("certificate", code=AWAY, tls="true")
        self.refused("cert and key must be given together", seeds={"cert": authority("client")})
