"""Ansible's community.docker and Docker's library for Python."""

import sys
from contextlib import closing
from pathlib import Path

import docker
from support import PATIENCE, Case, run


class Libraries(Case):
    def play(self, *options):
        playbook = Path(__file__).with_name("playbook.yml")
        variables = self.hosts.environment() | {"ANSIBLE_PIPELINING": "1"}
        return run([Path(sys.prefix, "bin/ansible-playbook"), "--diff", playbook, *options], env=variables)

    def test_a_second_run_of_ansible_changes_nothing(self):
        self.assertIn("changed=7 ", self.play())
        container = self.api.container("web")
        self.assertIn("changed=0 ", self.play())
        self.assertEqual(self.docker(f"exec {container} cat /run/secrets/db /etc/settings"), "from-ansiblea = 1")

        self.conclave("service update -q --on-change signal:HUP --secret-add source=password,env=PASSWORD web")
        self.assertIn("changed=0 ", self.play("--tags", "web"))
        self.assertIn("changed=1 ", self.play("--tags", "web", "-e", "edition=2"))
        self.api.await_update("web")
        shown = self.docker(f"exec {self.api.container('web')} sh -c 'echo $EDITION $PASSWORD'")
        self.assertEqual(shown, "2 from-ansible")
        self.assertIn("HUP", self.conclave("service inspect -f '{{json .Spec}}' web"))

    def test_the_library_for_python_runs_a_service(self):
        client = self.enterContext(closing(docker.DockerClient(f"unix://{self.api.path}", "auto", PATIENCE)))
        secret = client.secrets.create(name="token", data=bytes(range(256)))
        service = client.services.create(
            "centos",
            ["sh", "-c", "echo started; exec sleep 100000"],
            name="app",
            secrets=[docker.types.SecretReference(secret.id, "token")],
            stop_grace_period=0,
        )
        self.api.running("app")
        (container,) = client.containers.list(filters={"label": "com.docker.swarm.service.name=app"})
        self.assertEqual(container.exec_run("cat /run/secrets/token"), (0, bytes(range(256))))
        self.assertEqual(container.exec_run("sh -c 'echo o; echo e >&2; exit 4'", demux=True), (4, (b"o\n", b"e\n")))
        self.assertEqual([container.logs(), *service.logs(stdout=True)], [b"started\n"] * 2)
        service.scale(2)
        running = [task["Status"]["ContainerStatus"]["ContainerID"] for task in self.api.running("app", 2)]
        self.assertIn(container.id, running)
        with self.assertRaisesRegex(docker.errors.APIError, "500.*update out of sequence"):
            service.scale(3)
        service.remove()
        secret.remove()
        self.assertRaises(docker.errors.NotFound, service.reload)
