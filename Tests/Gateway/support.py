"""Hosts with gateways, and the clients that all cases use."""

import http.client
import json
import os
import shlex
import socket
import subprocess
import tempfile
import time
import unittest
import urllib.parse
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
DOCKER = os.environ.get("DOCKER") or "/usr/bin/docker"
PATIENCE = 40 * int(os.environ.get("CONCLAVE_TIME_SCALE") or 1)
GATEWAY_ACCOUNT, OPERATORS = 64100, 64101
REGISTRY, LOGIN = "127.0.0.1:5000", {"username": "ann", "password": "registry-password"}
IDLE = "--stop-grace-period 0s centos sleep 100000"


def eventually(condition, what, seconds=PATIENCE):
    """Polls until the condition gives something true, and returns that."""
    began = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - began
        assert waited < seconds, f"waited in vain for {what() if callable(what) else what}"
        # Most conditions start programs, so a long wait asks less often.
        time.sleep(min(0.25 + waited / 4, 1))
    return result


def run(command, stdin="", code=0, **options):
    """Runs a program to its end. Returns its output, or its errors if another exit code than 0 is expected."""
    done = subprocess.run(
        command, input=stdin, capture_output=True, text=True, timeout=3 * PATIENCE, check=False, **options
    )
    assert code in (None, done.returncode), f"{command}: exit {done.returncode}\n{done.stdout[-3000:]}{done.stderr}"
    return (done.stderr if code else done.stdout).strip()


def filters(**values):
    named = {key.replace("_", "-"): [value] for key, value in values.items()}
    return urllib.parse.urlencode({"filters": json.dumps(named)})


class Answer(NamedTuple):
    status: int
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)


class API:
    """Docker's API at a unix socket."""

    def __init__(self, path):
        self.path = str(path)

    def connect(self):
        with ExitStack() as stack:
            made = stack.enter_context(socket.socket(socket.AF_UNIX))
            made.connect(self.path)
            made.settimeout(PATIENCE)
            stack.pop_all()
        return made

    def send(self, method, path, body=None, headers=None):
        connection = http.client.HTTPConnection("docker")
        connection.sock = self.connect()
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        # A server may refuse a body before it has read all of it.
        with suppress(BrokenPipeError, ConnectionResetError):
            connection.request(method, path, data, {"Content-Type": "application/json"} | (headers or {}))
        return connection

    def ask(self, method, path, body=None, headers=None):
        with closing(self.send(method, path, body, headers)) as connection:
            response = connection.getresponse()
            return Answer(response.status, response.read())

    def call(self, method, path, body=None, headers=None):
        answer = self.ask(method, path, body, headers)
        assert answer.status < 300, f"{method} {path}: {answer}"
        return answer.json if answer.body else None

    def get(self, path):
        return self.call("GET", path)

    def update(self, path, change, options=""):
        """Reads an object, and posts its spec with some members changed."""
        held = self.get(path)
        self.call("POST", f"{path}/update?version={held['Version']['Index']}{options}", held["Spec"] | change)

    def answers(self, path="/_ping"):
        try:
            return self.ask("GET", path).status == 200
        except OSError:
            return False

    def running(self, service, count=1):
        """Waits for so many running tasks of a service, and returns them."""
        path = "/tasks?" + filters(service=service)

        def found():
            tasks = [task for task in self.get(path) if task["Status"]["State"] == task["DesiredState"] == "running"]
            return len(tasks) == count and tasks

        return eventually(found, lambda: f"{count} tasks of {service}: {[task['Status'] for task in self.get(path)]}")

    def container(self, service):
        return self.running(service)[0]["Status"]["ContainerStatus"]["ContainerID"]

    def await_update(self, service):
        def status():
            return self.get(f"/services/{service}").get("UpdateStatus") or {}

        eventually(lambda: status().get("State") == "completed", status, 4 * PATIENCE)


class Hosts(ExitStack):
    """The hosts of a rig, with the gateway's account and a group `operators` that may use the control socket."""

    DAEMON_FLAGS = ("--socket-group", "operators")

    def boot(self, hosts):
        self.names = [host.partition("=")[0] for host in hosts.split()]
        self.folder = Path(tempfile.mkdtemp(prefix="gateway-", dir="/var/tmp"))
        self.rig("start", *hosts.split())
        self.callback(self.rig, "stop")
        accounts = {
            "passwd": f"conclave-gateway:x:{GATEWAY_ACCOUNT}:{GATEWAY_ACCOUNT}::/:/bin/false\n",
            "group": f"conclave-gateway:x:{GATEWAY_ACCOUNT}:\noperators:x:{OPERATORS}:\n",
        }
        for file, lines in accounts.items():
            path = self.write(file, lines + Path("/etc", file).read_text())
            for name in self.names:
                self.on(name, f"mount --bind {path} /etc/{file}")

    def write(self, name, text):
        (self.folder / name).write_text(text if isinstance(text, str) else json.dumps(text))
        return self.folder / name

    def rig(self, verb, *words):
        return run([ROOT / "Tools/rig", verb, self.folder, *words])

    def command(self, host, line):
        return [ROOT / "Tools/rig", "on", self.folder, host, *shlex.split(line)]

    def on(self, host, line, stdin="", code=0):
        return run(self.command(host, line), stdin, code)

    def spawn(self, command, **options):
        """Starts a program that ends with the hosts, at the latest."""
        process = self.enter_context(subprocess.Popen(command, start_new_session=True, **options))
        self.callback(self.end, process)
        return process

    @staticmethod
    def end(process):
        if process.poll() is None:
            # nsenter passes no signal on, and ends when its child has.
            with suppress(OSError):
                children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
                for pid in children or [process.pid]:
                    os.kill(int(pid), 9)
            process.wait(PATIENCE)

    def start_daemon(self, host):
        self.rig("daemon", host, *self.DAEMON_FLAGS)

    def start_gateway(self, host):
        home = self.folder / host
        line = f"conclave-gateway --host unix://{home}/control.sock --listen unix://{self.api(host).path}"
        with (home / "gateway.log").open("a") as log:
            process = self.spawn(self.command(host, line + " --user conclave-gateway"), stdout=log, stderr=log)
        eventually(self.api(host).answers, lambda: f"the gateway: {(home / 'gateway.log').read_text()}")
        return process

    def start_registry(self, host):
        command = self.command(host, f"/usr/bin/python3 {ROOT}/Tools/Fixtures/registry 5000 {self.folder}/registry.log")
        registry = self.spawn(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        print(*LOGIN.values(), file=registry.stdin, flush=True)
        assert registry.stdout.readline() == "ready\n"
        return registry

    def api(self, host):
        return API(self.folder / host / "docker.sock")

    def engine(self, host):
        return API(self.folder / host / "engine/engine.sock")

    def socket_in(self, host, container):
        """The path, on its host, of the socket that a container sees."""
        pid = self.engine(host).get(f"/containers/{container}/json")["State"]["Pid"]
        return f"/proc/{pid}/root/var/run/docker.sock"

    def api_in(self, host, container):
        holder = (self.folder / host / "holder").read_text().strip()
        return API(f"/proc/{holder}/root{self.socket_in(host, container)}")

    def environment(self, host="m1"):
        """All that a client gets: no setting of the user's can lead it to another engine."""
        return {
            "DOCKER_HOST": f"unix://{self.api(host).path}",
            "HOME": str(self.folder),
            "PATH": f"{Path(DOCKER).parent}:/usr/bin:/bin",
            "LANG": "C.UTF-8",
        }

    def leader(self, asked="m1"):
        def find():
            answer = self.api(asked).ask("GET", "/nodes")
            return answer.status == 200 and [n for n in answer.json if n.get("ManagerStatus", {}).get("Leader")]

        return eventually(find, "a leader")[0]["Description"]["Hostname"]


class Case(unittest.TestCase):
    """The tests of a class share a cluster, in which each manager has a gateway."""

    HOSTS = "m1=docker"
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.hosts = cls.enterClassContext(Hosts())
        cls.hosts.boot(cls.HOSTS)
        cls.hosts.rig("form", *Hosts.DAEMON_FLAGS)
        cls.gateways = {name: cls.hosts.start_gateway(name) for name in cls.hosts.names if name.startswith("m")}
        cls.api = cls.hosts.api("m1")

    def tearDown(self):
        for name, process in self.gateways.items():
            self.assertIsNone(process.poll(), (self.hosts.folder / name / "gateway.log").read_text()[-4000:])

    @classmethod
    def docker(cls, line, stdin="", code=0, host="m1"):
        return run([DOCKER, *shlex.split(line)], stdin, code, env=cls.hosts.environment(host), cwd=cls.hosts.folder)

    @classmethod
    def conclave(cls, line, stdin="", code=0):
        return cls.hosts.on("m1", "conclave " + line, stdin, code)

    def start_docker(self, line, host="m1", **options):
        process = self.hosts.spawn([DOCKER, *shlex.split(line)], env=self.hosts.environment(host), **options)
        self.addCleanup(self.hosts.end, process)
        return process

    def follow(self, line, host="m1"):
        """Starts a docker command that does not end; returns it, and a function that gives its output so far."""
        file = self.enterContext(tempfile.NamedTemporaryFile(dir=self.hosts.folder))
        return self.start_docker(line, host, stdout=file, stderr=file), Path(file.name).read_text
