"""The socket in a task: what it shows and refuses. Prometheus reads it, and the host's."""

import base64
import json
import subprocess
import time
from contextlib import closing

from support import IDLE, Case, eventually

VALUE = "the-value-of-the-secret"
MOUNT = "--mount type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock"


class Discovery(Case):
    HOSTS = "m1=docker w1=docker"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.docker("network create -d overlay net")
        cls.docker("secret create -l ansible_key=private-hash password -", VALUE)
        cls.docker("config create settings -", "private-config")
        cls.conclave(
            "service create -q --name app --mode global --network net -l public=yes -e A=private-variable"
            " --secret password --secret source=password,env=PASSWORD --config settings --stop-grace-period 0s"
            " --on-change 'exec:echo private-reaction' --mount type=tmpfs,target=/private-mount"
            " centos sh -c 'echo private-command; sleep 100000'"
        )
        # The previous spec must be cut down too.
        cls.conclave("service update -q --label-add 'conclave.verify=echo private-label' app")
        create = "service create -d --network net --constraint node.role==worker"
        cls.conclave(f"{create} --name proxy --docker-api discover --user 1000 {IDLE}")
        cls.docker(f"{create} --name agent {MOUNT} {IDLE}")
        cls.discover, cls.mounted = (cls.hosts.api_in("w1", cls.api.container(name)) for name in ("proxy", "agent"))

    def everything(self, api, has_containers=True):
        """The answers to all reading requests, for each object of the cluster."""
        paths = ["/info", "/version", "/swarm", "/swarm/unlockkey", f"/events?since=1&until={int(time.time())}"]
        for kind in ("services", "tasks", "nodes", "networks", "secrets", "configs"):
            paths += [f"/{kind}", *(f"/{kind}/{item.get('ID') or item['Id']}" for item in self.api.get(f"/{kind}"))]
        paths += ["/services/app?insertDefaults=true", "/services/app/logs?stdout=1"]
        if has_containers:
            paths.append("/containers/json?all=1")
            for item in self.api.get("/containers/json"):
                paths += [f"/containers/{item['Id']}/{part}" for part in ("json", "logs?stdout=1")]
        return {path: api.ask("GET", path).body for path in paths}

    def assert_absent(self, answers, *texts):
        for text in texts:
            forms = (text.encode(), base64.b64encode(text.encode())[:-4])
            self.assertEqual([path for path, body in answers.items() if any(form in body for form in forms)], [], text)

    def test_no_answer_holds_a_value(self):
        answers = self.everything(self.api)
        self.assertIn(b"private-hash", answers["/secrets"])
        self.assertIn(b"private-variable", answers["/services"])
        self.assert_absent(answers, VALUE)
        self.assert_absent(self.everything(self.mounted), VALUE)

    def test_a_task_sees_nothing_private_of_the_cluster(self):
        for answers in (self.everything(self.discover), self.everything(self.mounted, has_containers=False)):
            self.assertIn(b'"public"', answers["/services"])
            self.assert_absent(answers, VALUE, "private-", "ansible_key", "CNCLT-")

    def test_a_task_cannot_write_to_the_swarm(self):
        writes = [("POST", f"/{kind}/create") for kind in ("services", "secrets", "configs")]
        writes += [("POST", f"/swarm/{verb}") for verb in ("update", "leave", "init", "join")]
        for path in ("/services/app", "/secrets/password", "/configs/settings", "/nodes/w1"):
            writes += [("DELETE", path), ("POST", path + "/update?version=1")]
        for api in (self.discover, self.mounted):
            for method, path in [*writes, ("POST", "/networks/create"), ("DELETE", "/networks/net")]:
                with self.subTest(path, method=method, has_engine=api is self.mounted):
                    answer = api.ask(method, "/v1.41" + path, {"Name": "new", "Driver": "overlay"})
                    self.assertEqual(answer.status, 403, answer)
                    self.assertIn("task", answer.json["message"])

    def test_the_level_discover_has_no_engine(self):
        agent = self.api.container("agent")
        for path in ("/containers/create", f"/containers/{agent}/exec", "/volumes/create"):
            self.assertEqual(self.discover.ask("POST", path, {"Image": "centos", "Cmd": ["true"]}).status, 403, path)
        self.assertNotIn(b"centos", self.discover.ask("GET", "/images/json").body)

    def test_a_mounted_socket_has_the_cluster_and_the_engine(self):
        inside = f"-H unix://{self.mounted.path}"
        self.assertRegex(self.docker(f"{inside} service ls"), r"app +global +2/2")
        self.assertRegex(self.docker(f"{inside} node ls"), r"\* +w1")
        self.assertIn("centos", self.docker(f"{inside} images"))
        _, events = self.follow(f"{inside} events --since {int(time.time())}")
        data = "0123456789" * 300_000
        self.assertTrue(self.docker(f"{inside} run --rm -i --log-driver none --network none centos cat", data) == data)
        self.docker("service update -d --label-add seen=yes agent")
        eventually(lambda: "container die" in events() and "service update" in events(), events)

    def test_a_task_finds_its_own_container_by_its_host_name(self):
        name = self.conclave("exec proxy.1 busybox hostname").strip()
        self.assertEqual(self.discover.get(f"/containers/{name}/json")["Id"], self.api.container("proxy"))

    def test_a_task_finds_its_own_networks_as_caddy_does(self):
        for name, api in [("proxy", self.discover), ("agent", self.mounted)]:
            self.assertEqual(api.get("/info")["Swarm"]["LocalNodeState"], "active")
            networks = api.get(f"/containers/{self.api.container(name)}/json")["NetworkSettings"]["Networks"]
            found = [api.get(f"/networks/{network['NetworkID']}")["Id"] for network in networks.values()]
            self.assertIn(self.api.get("/networks/net")["Id"], found, name)

    def test_stack_deploy_suggests_the_level_discover(self):
        mount = "/var/run/docker.sock:/var/run/docker.sock:ro"
        service = {"image": "centos", "volumes": [mount], "deploy": {"replicas": 0}}
        file = self.hosts.write("hint.yml", {"version": "3.8", "services": {"proxy": service}})
        self.assertIn("discover", self.hosts.on("m1", f"sh -c 'conclave stack deploy -d -c {file} hint 2>&1'"))

    def test_prometheus_finds_every_task(self):
        sockets = {"host": self.api.path, "task": self.hosts.socket_in("w1", self.api.container("proxy"))}
        jobs = [
            {"job_name": f"{name} {role}", "dockerswarm_sd_configs": [{"host": f"unix://{path}", "role": role}]}
            for name, path in sockets.items()
            for role in ("tasks", "services", "nodes")
        ]
        file = self.hosts.write("prometheus.yml", {"scrape_configs": jobs})
        line = f"prometheus --config.file {file} --storage.tsdb.path /srv/data --web.listen-address 127.0.0.1:9090"
        self.addCleanup(self.hosts.end, self.hosts.spawn(self.hosts.command("w1", line), stderr=subprocess.DEVNULL))
        found = {}

        def has_all_jobs():
            text = self.hosts.on("w1", "curl -sf --noproxy * 127.0.0.1:9090/api/v1/targets", code=None)
            found.clear()
            for target in json.loads(text)["data"]["activeTargets"] if text else []:
                found.setdefault(target["discoveredLabels"].pop("job"), []).append(target["discoveredLabels"])
            return len(found) == len(jobs)

        eventually(has_all_jobs, found.keys)
        self.assertCountEqual(
            [(labels["__meta_dockerswarm_task_id"], labels["__address__"]) for labels in found["task tasks"]],
            [
                (task["ID"], task["NetworksAttachments"][0]["Addresses"][0].partition("/")[0] + ":80")
                for task in self.api.get("/tasks")
            ],
        )
        for role in ("tasks", "services", "nodes"):
            for labels in found[f"host {role}"]:
                # A task sees no label that holds a command.
                labels.pop("__meta_dockerswarm_service_label_conclave_verify", None)
            self.assertCountEqual(found[f"task {role}"], found[f"host {role}"])

    def test_the_socket_outlives_the_daemon(self):
        container = self.api.container("proxy")
        tasks = self.discover.get("/tasks")
        events = self.enterContext(closing(self.discover.send("GET", "/events"))).getresponse()
        self.hosts.rig("kill", "w1")
        try:
            self.assertEqual(self.discover.get("/tasks"), tasks)
            self.assertTrue(self.mounted.get("/images/json"))
        finally:
            self.hosts.start_daemon("w1")
        self.docker(f"service create -d --name later --replicas 0 {IDLE}")
        eventually(lambda: self.discover.answers("/services/later"), "a new view")
        self.assertTrue(any(b'"later"' in line for line in events))
        self.assertEqual(self.api.container("proxy"), container)
