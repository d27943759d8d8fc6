"""A guest with the package and one engine, and the checks that scenarios make."""

import contextlib
import hashlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
LOGS = TOP / ".build/test-logs"
PATIENCE = 300 * int(os.environ.get("CONCLAVE_TIME_SCALE", "1"))
# A program that waits without work, and can take signals meanwhile.
IDLE = "while true; do sleep 100000 & wait; done"
# Changes the next boot without reloading systemd, which takes long under emulation.
SYSTEMCTL = "SYSTEMCTL_SKIP_SYSV=1 systemctl --no-reload"
failures = []


class Failure(Exception):
    """A step that the rest of a scenario needs has failed."""


def report(holds, claim, seen=""):
    """A failed check does not end its scenario, since a boot is too costly to show only one fault."""
    print(f"ok     {claim}" if holds else f"FAILED {claim}; seen:\n{seen}", flush=True)
    if not holds:
        failures.append(claim)


class Guest:
    # A command that asks whether the security module is on, and its answer.
    confinement = ("aa-enabled", "Yes")

    def __init__(self, folder, number, engine, package):
        self.folder, self.number, self.engine, self.package = folder, number, engine, package
        self.name, self.address, self.ipv6 = f"guest{number}", f"10.0.0.1{number}", f"[fd00::1{number}]"
        self.units = "docker.socket docker.service" if engine == "docker" else "podman.socket"
        # Programs of the host don't depend on the engine, so one guest is enough for them.
        self.runners = ["process", engine] if engine == "docker" else [engine]
        self.engine_command = engine
        self.is_installed = False
        self.debian = "12"

    def _call(self, verb, *words, data=b""):
        line = [TOP / "Tools/Fixtures/guest", verb, self.folder, str(self.number), *words]
        limit = 8 * PATIENCE if verb == "on" else None
        try:
            environment = os.environ | {"CONCLAVE_DEBIAN": self.debian}
            result = subprocess.run(line, env=environment, input=data, capture_output=True, timeout=limit, check=False)
        except subprocess.TimeoutExpired:
            return 1, f"no end within {limit} s"
        return result.returncode, (result.stdout + result.stderr).decode(errors="replace").strip()

    def control(self, verb):
        code, output = self._call(verb)
        if code:
            raise Failure(output)

    def ask(self, line):
        """The output of a line of shell, whatever its exit code."""
        return self._call("on", f"exec 2>&1; {line}")[1]

    def must(self, line, data=b""):
        code, output = self._call("on", f"set -e; {line}", data=data)
        if code:
            raise Failure(f"{self.name}: {line}\n{output}")
        return output

    def _poll(self, line, pattern, seconds):
        end = time.monotonic() + seconds
        while not (found := re.search(pattern, output := self.ask(line), re.DOTALL)) and time.monotonic() < end:
            time.sleep(6)
        return bool(found), f"{self.name}$ {line}\n{output}"

    def check(self, claim, line, pattern, soon=False):
        """Reports whether the line's output matches the pattern: now, or with `soon` after some tries."""
        holds, seen = self._poll(line, pattern, PATIENCE if soon else 0)
        report(holds, claim, seen)

    def wait(self, line, pattern):
        holds, seen = self._poll(line, pattern, 2 * PATIENCE)
        if not holds:
            raise Failure(f"waited in vain for {pattern}\n{seen}")

    def holds(self, device, text):
        """Whether the guest's `disk` or `swap` holds the text."""
        search = ["grep", "-qzF", text, self.folder / str(self.number) / device]
        return subprocess.run(search, env={"LC_ALL": "C"}, check=False).returncode == 0

    # Installation

    def make_ready(self):
        """Leaves the guest as the only node of a new cluster, with its engine."""
        if self._call("on", "true")[0]:
            self.control("boot")
        self.prepare_system()
        self.must(f"{SYSTEMCTL} enable --now {self.units}")
        if not self.is_installed:
            self._install()
        self.must(f"""
            systemctl start conclaved
            conclave swarm leave --force --discard || true
            rm -rf /srv/marks; install -d -m 777 /srv/marks
            conclave swarm init --advertise-addr {self.address}""")
        self.wait_for_runners()

    def prepare_system(self):
        """Lets a subclass change the booted system before its engine starts."""

    def _install(self):
        image = subprocess.check_output(["tar", "-c", "-C", TOP / "Tests/IntegrationTests/Stacks/Image", "."])
        self.must(
            f"""
            [ ! -e /srv/imported ] || exit 0
            mkdir -p /srv/image/{{bin,etc,tmp}}; cd /srv/image; tar -x
            cp /bin/busybox bin; chroot . /bin/busybox --install -s /bin
            cp -L --parents /usr/bin/socat $(ldd /usr/bin/socat | grep -o '/[^ ]*') .
            tar -c . | {self.engine_command} import - localhost/standin
            touch /srv/imported""",
            image,
        )
        package = self.package.read_bytes()
        digest = hashlib.sha256(package).hexdigest()
        if self.ask("cat installed") != digest:
            self.must(f"cat >conclave.deb; dpkg --install conclave.deb; echo {digest} >installed", package)
        self.is_installed = True

    def wait_for_runners(self):
        self.wait("conclave node inspect self", '"process".*"container"')

    # Services

    def create(self, name, runner, options, script, marks=True):
        """Creates a service that runs a script. With `marks`, its /mnt is /srv/marks, which ties it to its guest."""
        program = "--process --" if runner == "process" else "localhost/standin"
        mount = "--mount type=bind,source=/srv/marks,target=/mnt" if marks else ""
        self.must(
            f"conclave service create --detach --name {name} --restart-delay 1s --env NAME={name} "
            f"{mount} {options} {program} sh -c {shlex.quote(script)}"
        )

    def wait_running(self, *names):
        pattern = "".join(rf"(?=.*\b{name} ([1-9])/\{place})" for place, name in enumerate(names, 1))
        self.wait("conclave service ls --format '{{.Name}} {{.Replicas}}'", pattern)


def play(name, body, *guests):
    print(f"== {name}", flush=True)
    began, failed = time.monotonic(), len(failures)
    try:
        for guest in guests:
            guest.make_ready()
        body(*guests)
    except Failure as failure:
        report(False, f"{name} runs to its end", failure)
    if len(failures) > failed:
        LOGS.mkdir(parents=True, exist_ok=True)
        for guest in guests:
            log = LOGS / f"stock-{name}-{guest.name}.log"
            log.write_text(guest.ask("conclave service ps --no-trunc $(conclave service ls -q); journalctl -n 3000"))
            print(f"   see {log}")
    print(f"   {time.monotonic() - began:.0f} s", flush=True)


@contextlib.contextmanager
def playing(kept):
    """Gives the guests' folder, which is removed afterwards unless it is `kept`. Ends the program with the verdict."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    folder = kept or Path(tempfile.mkdtemp(prefix="conclave-stock.", dir="/var/tmp"))
    try:
        yield folder
    finally:
        if not kept:
            subprocess.run([TOP / "Tools/Fixtures/guest", "stop", folder], capture_output=True, check=False)
            shutil.rmtree(folder, ignore_errors=True)
    print("\n".join(["failed:", *failures]) if failures else "all checks have passed")
    sys.exit(1 if failures else 0)
