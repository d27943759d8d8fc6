"""The unmodified docker command, at a manager's gateway."""

import base64
import json
import os
import random
import select
import signal
import subprocess
import termios

from support import IDLE, LOGIN, PATIENCE, REGISTRY, ROOT, Case, eventually

ID = "[0-9a-z]{25}"
ERROR = "Error response from daemon: "
IN_USE = ERROR + "rpc error: code = InvalidArgument desc = secret 'my-secret' is in use by the following "


class Commands(Case):
    HOSTS = "m1=docker w1=docker"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        options = "--name far --constraint node.role==worker --stop-grace-period 0s"
        cls.docker(f"service create -d {options} centos sh -c 'echo out; echo err >&2; exec sleep 100000'")
        cls.far = f"far.1.{cls.api.running('far')[0]['ID']}"

    def assert_rows(self, line, *rows):
        """Compares a table's rows with patterns, in which one space separates the columns."""
        printed = [" ".join(row.split()) for row in self.docker(line).splitlines()[1:]]
        self.assertRegex("\n".join(printed), "^" + "\n".join(rows) + "$")

    def secret_in(self, service):
        self.api.running(service)
        container = self.docker(f"ps -q --filter name={service}")
        self.assertEqual(self.docker(f"exec {container} ls /run/secrets"), "my-secret")
        return self.docker(f"exec {container} cat /run/secrets/my-secret")

    def test_an_address_with_leading_zeros_breaks_no_list(self):
        self.hosts.on("m1", "conclave service create -d --name zeros --replicas 0 --dns 010.0.0.1 centos")
        self.addCleanup(self.docker, "service rm zeros")
        self.assertIn("zeros", self.docker("service ls"))
        self.assertIn('"10.0.0.1"', self.docker("service inspect zeros"))

    def test_the_walk_of_the_article(self):
        client = "secret-stack_client-service"
        self.assert_rows("node ls", rf"{ID} \* m1 Ready Active Leader \S+", rf"{ID} w1 Ready Active \S+")
        secret = self.docker("secret create my-secret -", "This is my secret.\n")
        self.assertRegex(secret, f"^{ID}$")
        self.assert_rows("secret ls -f name=my-", f"{secret} my-secret .*seconds? ago .*seconds? ago")
        (shown,) = json.loads(self.docker("secret inspect my-secret"))
        self.assertEqual(list(shown), ["ID", "Version", "CreatedAt", "UpdatedAt", "Spec"])
        self.assertEqual(shown["Spec"], {"Name": "my-secret", "Labels": {}})

        options = "--detach=true --name secret-service --secret my-secret --entrypoint /bin/sh --tty=true"
        self.assertRegex(self.docker(f"service create {options} centos"), f"^{ID}$")
        self.assertEqual(self.secret_in("secret-service"), "This is my secret.")
        running = r"\w{12} %s.1 centos:latest [mw]1 Running Running .* ago"
        self.assert_rows("service ps secret-service", running % "secret-service")

        self.assertEqual(
            self.docker(f"stack deploy -c {ROOT}/Tools/Demos/secret_stack.yml secret-stack"),
            f"Creating network secret-stack_default\nCreating service {client}",
        )
        self.assertEqual(self.secret_in(client), "This is my secret.")
        self.assert_rows("stack ls", "secret-stack 1( Swarm)?")
        self.assert_rows("stack ps secret-stack", running % client)
        self.assertIn("secret-stack", self.conclave("stack ls"))
        refusal, _, users = self.docker("secret rm my-secret", code=1).rpartition(": ")
        self.assertEqual((refusal, set(users.split(", "))), (IN_USE + "services", {"secret-service", client}))

        self.docker("secret create my-secret.v2 -", "A new secret\n")
        swap = "service update --detach=true --secret-rm my-secret --secret-add source=my-secret.v2,target=my-secret"
        self.assertEqual(self.docker(f"{swap} secret-service"), "secret-service")
        self.api.await_update("secret-service")
        replaced = r"\w{12} \\_ secret-service.1 centos:latest [mw]1 Shutdown Shutdown .* ago"
        self.assert_rows("service ps secret-service", running % "secret-service", replaced)
        self.assertEqual(self.secret_in("secret-service"), "A new secret")
        self.assertEqual(self.docker("secret rm my-secret", code=1), f"{IN_USE}service: {client}")
        self.docker(f"{swap} {client}")
        self.api.await_update(client)
        self.assertEqual(self.secret_in(client), "A new secret")
        self.assertEqual(self.docker("secret rm my-secret"), "my-secret")

        self.assertEqual(self.docker("service rm secret-service"), "secret-service")
        self.assertEqual(
            self.docker("stack rm secret-stack"), f"Removing service {client}\nRemoving network secret-stack_default"
        )
        self.assertEqual(self.docker("secret rm my-secret.v2"), "my-secret.v2")

    def test_a_stack_is_removed_with_its_secrets_and_configs(self):
        service = {"image": "centos", "command": "sleep 9999", "stop_grace_period": "2s"}
        files = {kind: {"own": {"file": str(self.hosts.write("own", "value"))}} for kind in ("secrets", "configs")}
        stack = {"version": "3.8", "services": {"app": service | {kind: ["own"] for kind in files}}} | files
        self.docker("stack deploy -c - whole", json.dumps(stack))
        self.api.running("whole_app")
        self.assert_rows("stack services whole", r"\w{12} whole_app replicated 1/1 centos:latest")
        self.docker("stack rm whole")
        for kind in ("service", "secret", "config", "network"):
            self.assertEqual(self.docker(f"{kind} ls -qf name=whole"), "")

    def test_stack_rm_keeps_a_secret_that_the_last_deploy_called_external(self):
        service = {"image": "centos", "command": "sleep 9999", "secrets": ["own"], "deploy": {"replicas": 0}}
        for own in ({"file": str(self.hosts.write("own", "value"))}, {"external": True, "name": "left_own"}):
            stack = {"version": "3.8", "services": {"app": service}, "secrets": {"own": own}}
            self.docker("stack deploy -c - left", json.dumps(stack))
        self.assertIn("secret left_own is kept, since", self.docker("stack rm left", code=1))
        self.assertEqual(self.docker("service ls -qf name=left") + self.docker("network ls -qf name=left"), "")
        self.docker("secret rm left_own")

    def test_a_job_from_labels_is_not_scaled_and_lets_no_command_wait(self):
        labels = "-l swarm.cronjob.enable=true -l 'swarm.cronjob.schedule=0 0 1 1 *' --restart-condition none"
        self.docker(f"service create --name yearly --replicas 0 {labels} centos true")
        self.assertIn("docker service update --force yearly", self.docker("service scale yearly=1", code=1))
        self.docker("service update --env-add A=1 yearly")
        self.docker(f"service create --name everywhere --mode global {labels} centos true")
        self.docker("service rm yearly everywhere")

    def test_version_and_info(self):
        self.assertEqual(self.docker("version -f '{{.Server.APIVersion}} {{.Server.MinAPIVersion}}'"), "1.47 1.24")
        self.assertRegex(self.docker("info"), r"(?s)Swarm: active.*Is Manager: true.*Managers: 1\s+Nodes: 2")

    def test_config(self):
        made = self.docker("config create -l a=b page -", "<p>é</p>")
        self.assertEqual(self.docker("config ls -q -f label=a=b"), made)
        self.assertEqual(self.docker("config ls -q -f label=a=c"), "")
        self.assertIn("<p>é</p>", self.docker(f"config inspect --pretty {made[:12]}"))
        self.docker("config rm page")
        self.assertRegex(self.docker("config rm page", code=1), "No such config: page|config page not found")

    def test_network(self):
        made = self.docker("network create -d overlay --subnet 10.70.0.0/24 --internal --label a=b back")
        self.assert_rows("network ls -f label=a", f"{made[:12]} back overlay swarm")
        shown = self.docker("network inspect -f '{{.Internal}} {{(index .IPAM.Config 0).Subnet}}' back")
        self.assertEqual(shown, "true 10.70.0.0/24")
        self.assertIn("network with name back already exists", self.docker("network create -d overlay back", code=1))
        self.docker(f"service create -d --name attached --replicas 0 --network back {IDLE}")
        self.assertIn("is in use by service", self.docker("network rm back", code=1))
        self.docker("service rm attached")
        self.assertEqual(self.docker("network rm back"), "back")

    def test_node(self):
        self.docker("node update --label-add zone=a --availability pause w1")
        self.addCleanup(self.docker, "node update --label-rm zone --availability active w1")
        self.assert_rows("node ls -f node.label=zone=a", rf"{ID} w1 Ready Pause \S+")
        self.assertRegex(self.docker("node inspect --pretty self"), r"(?s)Hostname:\s+m1.*Leader:\s+Yes")
        self.assertIn("far.1", self.docker("node ps w1"))
        self.assertIn("is not down and can't be removed", self.docker("node rm w1", code=1))

    def test_swarm(self):
        manager, worker = (self.docker(f"swarm join-token -q {role}") for role in ("manager", "worker"))
        self.assertIn(f"docker swarm join --token {worker} 10.0.0.11:", self.docker("swarm join-token worker"))
        self.assertNotEqual(self.docker("swarm join-token -q --rotate worker"), worker)
        self.assertEqual(self.conclave("swarm join-token -q manager"), manager)
        self.docker("swarm update --task-history-limit 7 --cert-expiry 48h")
        self.assertRegex(self.docker("info"), r"(?s)Task History Retention Limit: 7.*Expiry Duration: 2 days")

    def test_service_commands_wait_until_the_tasks_run(self):
        quick = "--update-monitor 1s --rollback-monitor 1s --update-parallelism 0 --rollback-parallelism 0"
        self.assertIn("converged", self.docker(f"service create --name web {quick} -p 8080:80 -e A=1 {IDLE}"))
        self.addCleanup(self.docker, "service rm web")
        self.assertIn("converged", self.docker("service scale web=2"))
        self.assert_rows("service ls -f name=web", r"\w{12} web replicated 2/2 centos:latest \*:8080->80/tcp")
        for line, value in [("update --env-add A=2", "2"), ("rollback", "1"), ("update --force", "1")]:
            before = set(self.docker("ps -qf name=web").split())
            self.docker(f"service {line} web")
            after = set(self.docker("ps -qf name=web").split()) - before
            self.assertEqual([self.docker(f"exec {each} sh -c 'echo $A'") for each in after], [value] * 2, line)
        self.assertRegex(self.docker("service inspect --pretty web"), r"(?s)Replicas:\s+2.*PublishedPort = 8080")

    def test_a_job_runs_to_its_end(self):
        self.assertIn("job complete", self.docker("service create --name job --mode replicated-job centos true"))
        self.assertIn("(1/1 completed)", self.docker("service ls -f name=job"))

    def test_a_program_of_the_host_is_a_container_to_docker(self):
        self.conclave("service create -q --name plain --process -- sleep 100000")
        self.addCleanup(self.docker, "service rm plain")
        self.docker("service update -d --label-add a=b plain")
        self.assertIn("Running", self.docker("service ps plain"))
        self.assertEqual(self.docker(f"exec {self.docker('ps -qf name=plain')} echo here"), "here")

    def test_what_cannot_be_had_is_refused_by_name(self):
        for line, name in [
            (f"service create -d --name no --generic-resource gpu=1 {IDLE}", "GenericResources"),
            (f"service create -d --name no --isolation hyperv {IDLE}", "Isolation"),
            (f"service create -d --name no --credential-spec file://a {IDLE}", "CredentialSpec"),
            ("network create -d overlay --ipv6 no", "IPv6"),
            ("swarm update --snapshot-interval 9", "SnapshotInterval"),
            (f"exec --privileged {self.far} true", "Privileged"),
        ]:
            with self.subTest(line):
                self.assertRegex(self.docker(line, code=1), f"(?s)^.*{ERROR}.*{name}")

    def test_a_login_reaches_the_nodes_and_an_update_follows_a_moved_tag(self):
        registry = self.hosts.start_registry("m1")
        login = base64.b64encode(":".join(LOGIN.values()).encode()).decode()
        self.hosts.write("config.json", {"auths": {REGISTRY: {"auth": login}}})
        image, options = f"{REGISTRY}/busybox:1", "--constraint node.role==manager --stop-grace-period 0s"
        self.docker(f"--config . service create -d --with-registry-auth --name private {options} {image} sleep 9999")
        self.addCleanup(self.docker, "service rm private")
        self.assertEqual(self.docker(f"exec {self.api.container('private')} sh -c 'echo $EDITION'"), "1")
        print(file=registry.stdin, flush=True)
        self.assertEqual(registry.stdout.readline(), "moved\n")
        self.docker(f"--config . service update -d --with-registry-auth --image {image} private")
        self.api.await_update("private")
        self.assertEqual(self.docker(f"exec {self.api.container('private')} sh -c 'echo $EDITION'"), "2")
        service = self.api.get("/services/private")
        images = {service[key]["TaskTemplate"]["ContainerSpec"]["Image"] for key in ("Spec", "PreviousSpec")}
        self.assertEqual([each.partition("@sha256:")[:2] for each in images], [(image, "@sha256:")] * 2)
        self.assertNotRegex(json.dumps([service, self.api.get("/secrets")]), f"{LOGIN['password']}|{login}")

    # ---- A task on another node

    def test_ps_and_inspect(self):
        self.assert_rows("ps -f name=far", rf'[0-9a-f]{{12}} centos:latest "sh -c .*" .* ago Up .* {self.far}')
        container = self.docker(f"inspect -f '{{{{.Id}}}}' {self.far}")
        self.assertTrue(self.hosts.engine("w1").get(f"/containers/{container}/json")["State"]["Running"])
        for name, field in [("far", "Endpoint"), (self.far[6:], "DesiredState"), ("w1", "Description")]:
            self.assertIn(field, json.loads(self.docker(f"inspect {name}"))[0])
        self.assertIn("no such object: nosuch", self.docker("inspect nosuch", code=1).lower())

    def test_logs(self):
        process = self.start_docker(f"logs {self.far}", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertEqual(process.communicate(timeout=PATIENCE), (b"out\n", b"err\n"))
        self.assertRegex(self.docker("service logs -t far"), rf"^\S+Z {self.far[:18]}@w1 +\| out$")
        self.assertEqual(self.docker(f"logs --tail 0 {self.far}"), "")
        outputs = [self.follow(line)[1] for line in (f"logs -f {self.far}", "service logs -f far")]
        eventually(lambda: all("out" in output() for output in outputs), "the first lines")
        self.docker(f"exec {self.far} sh -c 'echo later >/proc/1/fd/1'")
        eventually(lambda: all("later" in output() for output in outputs), "a new line")
        self.assertEqual(self.docker(f"logs --tail 1 {self.far}"), "later")

    def test_exec_has_options_and_exit_codes(self):
        shown = self.docker(f"exec -u 1000 -w /tmp -e A=b {self.far} sh -c 'echo $(id -u) $PWD $A'")
        self.assertEqual(shown, "1000 /tmp b")
        self.assertEqual(self.docker(f"exec {self.far} sh -c 'echo o; echo e >&2; exit 42'", code=42), "e")
        self.docker(f"exec {self.far} sh -c 'kill -9 $$'", code=137)
        self.docker(f"exec {self.far} nosuch", code=126)
        self.assertIn("No such container: nosuch", self.docker("exec nosuch true", code=1))
        self.docker(f"exec -d {self.far} sh -c 'sleep 1; touch /tmp/detached'")
        eventually(lambda: "detached" in self.docker(f"exec {self.far} ls /tmp"), "the detached command")

    def test_exec_carries_much_data_and_goes_on_after_the_input_ends(self):
        data = random.Random(1).randbytes(5_000_000)
        line = f"exec -i {self.far} sh -c 'cat; sleep 1; printf end; exit 3'"
        process = self.start_docker(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        output = process.communicate(data, 3 * PATIENCE)[0]
        self.assertEqual((len(output), output == data + b"end", process.returncode), (len(data) + 3, True, 3))

    def test_exec_whose_client_does_not_read_holds_nobody_up(self):
        process = self.start_docker(f"exec {self.far} head -c 30000000 /dev/zero", stdout=subprocess.PIPE)
        self.assertEqual(process.stdout.read(1), b"\0")
        self.assertEqual(self.docker(f"exec {self.far} sh -c 'sleep 2; echo here'"), "here")

    def test_exec_has_a_terminal_that_follows_the_window(self):
        ours, theirs = os.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        termios.tcsetwinsize(ours, (30, 100))
        script = 'trap "exit 7" INT; while sleep 0.3; do stty size; done'
        process = self.start_docker(f"exec -it {self.far} sh -c '{script}'", stdin=theirs, stdout=theirs, stderr=theirs)
        screen = bytearray()

        def shows(text):
            if select.select([ours], [], [], 0)[0]:
                screen.extend(os.read(ours, 4096))
            return text in screen

        eventually(lambda: shows(b"30 100\r\n"), screen.decode)
        termios.tcsetwinsize(ours, (50, 132))
        process.send_signal(signal.SIGWINCH)
        eventually(lambda: shows(b"50 132\r\n"), screen.decode)
        os.write(ours, b"\x03")
        self.assertEqual(process.wait(PATIENCE), 7)
