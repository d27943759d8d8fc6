"""A task's own Docker socket: its life cycle, its confinement, and the engine behind it."""

import shlex
import unittest

from support import DOCKER, OPERATORS, ROOT, Hosts, eventually

SOCKET = "--mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock"
DISCOVER = "--docker-api discover"
CLIENT = f"{DOCKER} --host unix:///var/run/docker.sock"
GATEWAY_USER = "1900065537"
GATEWAYS = "/run/conclave/gateways"


class TaskSocket(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.hosts = cls.enterClassContext(Hosts())
        cls.hosts.boot("m1=swarm w1=docker w2=podman w3=remapped")
        cls.hosts.rig("form")
        (cls.hosts.folder / "empty").mkdir()
        cls.hosts.rig("image", "client", cls.hosts.folder / "empty", DOCKER)

    def tearDown(self):
        if services := self.conclave("service ls -q"):
            self.conclave(f"service rm {services}")
        traces = f"ls {GATEWAYS}; pgrep -af '^(conclave-keeper|/conclave-gateway)'"
        eventually(lambda: not any(self.shell(host, traces) for host in self.hosts.names), "the gateways' end")

    def shell(self, host, line):
        return self.hosts.on(host, f"sh -c {shlex.quote(line)}", code=None)

    def conclave(self, line, code=0):
        return self.hosts.on("m1", f"conclave {line}", code=code)

    def create(self, name, host, options, image="client"):
        self.conclave(
            f"service create -d --name {name} --constraint node.hostname=={host} --stop-grace-period 0s "
            f"--restart-delay 1s {options} {image} sleep 100000"
        )

    def history(self, name):
        return self.conclave(
            f"service ps --no-trunc --format '{{{{.ID}}}} {{{{.CurrentState}}}} {{{{.Error}}}}' {name}"
        )

    def running(self, name, other_than=None):
        def find():
            rows = [line.split() for line in self.history(name).splitlines()]
            return next((row[0] for row in rows if row[1] == "Running" and row[0] != other_than), None)

        return eventually(find, lambda: self.history(name))

    def start(self, name, *details):
        self.create(name, *details)
        task = self.running(name)
        self.await_cluster(name)
        return task

    def inside(self, name, line, user=""):
        """The output and the errors of a line in which `docker` uses the task's socket."""
        script = shlex.quote(f'exec 2>&1; docker() {{ {CLIENT} "$@"; }}; {line}')
        return self.conclave(f"exec {user and '--user ' + user} {name}.1 sh -c {script}", code=None)

    def await_cluster(self, name, shown=None):
        def listing():
            return self.inside(name, "docker service ls --format {{.Name}}")

        eventually(lambda: (shown or name) in listing().splitlines(), listing)

    def await_error(self, name, reason):
        eventually(lambda: reason in self.history(name), lambda: self.history(name))

    def keeper(self, host, task):
        return self.hosts.on(host, f"cat {GATEWAYS}/{task}/keeper").split()[0]

    def gateway(self, host, task):
        return self.hosts.on(host, f"pgrep --parent {self.keeper(host, task)} -f ^/conclave-gateway")

    def test_discover_serves_any_user_of_the_task_and_has_no_engine(self):
        for host, image in [("w1", "client"), ("w2", "client"), ("w3", "client"), ("m1", "--process --")]:
            with self.subTest(host):
                task = self.start(host, host, f"{DISCOVER} --user 1000 {SOCKET if host == 'w2' else ''}", image)
                self.assertNotIn("centos", self.inside(host, "docker images"))
                stranger = f"setpriv --reuid 1000 --regid 1000 --clear-groups stat {GATEWAYS}/{task}/docker.sock"
                self.assertIn("Permission denied", self.hosts.on(host, stranger, code=1))

    def test_the_gateway_has_no_privilege_no_network_and_no_other_socket(self):
        process = "/proc/" + self.gateway("w1", self.start("proxy", "w1", DISCOVER))
        status = {row[0]: row[1:] for row in map(str.split, self.shell("w1", f"cat {process}/status").splitlines())}
        self.assertEqual({*status["Uid:"], *status["Gid:"], *status["Groups:"]}, {GATEWAY_USER})
        self.assertEqual({status[name][0] for name in status if name.startswith("Cap")}, {"0" * 16})
        self.assertEqual([status[name][-1] for name in ("NoNewPrivs:", "Seccomp:", "NSpid:")], ["1", "2", "1"])
        self.assertEqual(self.hosts.on("w1", f"nsenter --net={process}/ns/net ip link show up"), "")
        self.assertEqual(self.shell("w1", f"ls {process}/root/relays"), "discovery.sock")
        self.assertFalse({"run", "var", "tmp"} & set(self.hosts.on("w1", f"ls {process}/root/").split()))
        self.assertEqual(self.shell("w1", f"cut -d ' ' -f 6 {process}/mountinfo | cut -c 1-2 | uniq"), "ro")

    def test_the_engine_answers_the_rest_also_after_its_restart(self):
        for host in ("w1", "w2"):
            with self.subTest(host):
                task = self.start(host, host, SOCKET)
                own = f"{host}.1.{task}"
                self.assertIn(own, self.inside(host, "docker ps --format {{.Names}}"))
                count = f"head -c 3000000 /dev/zero | docker exec -i {own} sh -c 'wc -c; exit 7'; echo $?"
                self.assertEqual(self.inside(host, count).split(), ["3000000", "7"])
                self.assertIn("Loaded image", self.inside(host, "docker save -o /tmp/i centos && docker load </tmp/i"))
                events = (
                    f"{CLIENT} events >/tmp/e 2>&1 & for i in $(seq 60); do grep -q ' container exec' /tmp/e && break; "
                    f"docker exec {own} sleep 0.5; done; kill $!; cat /tmp/e"
                )
                self.assertIn(" container exec", self.inside(host, events))
                for verb in ("kill", "again"):
                    self.hosts.on(host, f"{ROOT}/Tools/engine {verb} {self.hosts.folder}/{host}/engine")
                eventually(lambda host=host, own=own: own in self.inside(host, "docker ps"), "the new engine")

    def test_a_socket_with_an_engine_lets_in_the_users_of_the_real_one(self):
        self.hosts.on("w1", f"chgrp {OPERATORS} {self.hosts.engine('w1').path}")
        self.start("agent", "w1", SOCKET)
        self.assertIn("permission denied", self.inside("agent", "docker images", "1000:1000"))
        self.assertIn("centos", self.inside("agent", "docker images", f"1000:{OPERATORS}"))

    def test_the_socket_outlives_the_daemon_and_the_gateway(self):
        task = self.start("proxy", "w1", DISCOVER)
        gateway, direct = self.gateway("w1", task), self.hosts.api_in("w1", f"proxy.1.{task}")
        self.hosts.rig("kill", "w1")
        try:
            self.assertEqual([service["Spec"]["Name"] for service in direct.get("/services")], ["proxy"])
        finally:
            self.hosts.rig("daemon", "w1")
        self.create("later", "w1", "--replicas 0")
        self.await_cluster("proxy", "later")
        self.assertEqual(self.gateway("w1", task), gateway)
        self.hosts.on("w1", f"kill -KILL {gateway}")
        self.await_cluster("proxy")
        self.assertEqual(self.running("proxy"), task)

    def test_a_task_that_loses_its_socket_is_replaced(self):
        first = self.start("proxy", "w1", DISCOVER, "--process --")
        self.hosts.on("w1", f"kill -KILL {self.keeper('w1', first)}")
        second = self.running("proxy", other_than=first)
        self.await_error("proxy", "Docker socket stopped working")
        self.hosts.rig("kill", "w1")
        self.hosts.on("w1", f"kill -KILL {self.keeper('w1', second)}")
        self.hosts.rig("daemon", "w1")
        self.running("proxy", other_than=second)
        self.await_cluster("proxy")

    def test_the_gateway_ends_with_its_task_without_a_daemon(self):
        task = self.start("proxy", "w1", DISCOVER)
        gateway = self.gateway("w1", task)
        self.hosts.rig("kill", "w1")
        try:
            self.hosts.engine("w1").call("POST", f"/containers/proxy.1.{task}/kill")
            eventually(lambda: not self.shell("w1", f"cat /proc/{gateway}/cmdline"), "the gateway's end")
        finally:
            self.hosts.rig("daemon", "w1")
        self.await_error("proxy", "non-zero exit (137)")

    def test_beside_a_swarm_only_the_level_engine_keeps_the_real_socket(self):
        engine = self.hosts.engine("m1")
        engine.call("POST", "/swarm/init", {"ListenAddr": "127.0.0.1:2377", "AdvertiseAddr": "127.0.0.1"})
        self.addCleanup(engine.call, "POST", "/swarm/leave?force=1")
        self.create("agent", "m1", f"{SOCKET} --docker-api engine")
        self.running("agent")
        self.assertEqual((self.inside("agent", "docker service ls -q"), self.shell("m1", f"ls {GATEWAYS}")), ("", ""))
        self.start("proxy", "m1", SOCKET)

    def test_without_a_gateway_discover_fails_and_a_mount_is_the_real_socket(self):
        program = self.shell("w1", "command -v conclave-gateway")
        for number, (cover, reason) in enumerate([("/etc/passwd", "is not installed"), ("/bin/false", "does not run")]):
            self.hosts.on("w1", f"mount --bind {cover} {program}")
            try:
                self.create(f"proxy{number}", "w1", f"{DISCOVER} {SOCKET} --restart-condition none")
                self.await_error(f"proxy{number}", f"conclave-gateway {reason}")
                self.create(f"agent{number}", "w1", SOCKET)
                task = self.running(f"agent{number}")
            finally:
                self.hosts.on("w1", f"umount {program}")
        # To the next daemon, such a task is like one of an earlier release.
        self.hosts.rig("daemon", "w1")
        eventually(lambda: "centos" in self.inside("agent1", "docker images"), "the engine's answer")
        self.assertEqual((self.running("agent1"), self.shell("w1", f"ls {GATEWAYS}")), (task, ""))

    def test_discover_refuses_an_existing_volume_that_binds_that_folder(self):
        engine = self.hosts.folder / "w1/engine"
        options = f"--opt type=none --opt o=bind --opt device={engine}"
        self.shell("w1", f"docker -H unix://{engine}/engine.sock volume create {options} bound")
        self.create("bound", "w1", f"{DISCOVER} --mount type=volume,src=bound,dst=/mnt")
        self.await_error("bound", "would expose the engine's socket")
        self.start("plain", "w1", f"{DISCOVER} --mount type=volume,src=plain,dst=/mnt")

    def test_discover_refuses_a_folder_with_the_real_socket(self):
        for name, folder in [("usual", "/var/run"), ("own", self.hosts.folder / "w1/engine")]:
            self.create(name, "w1", f"{DISCOVER} --mount type=bind,src={folder},dst=/mnt")
            self.await_error(name, "would expose the engine's socket")
