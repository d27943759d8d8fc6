"""Gateways while managers fail."""

import time

from support import IDLE, Case, eventually

LISTS = ("/services", "/tasks", "/nodes", "/networks")


class Outages(Case):
    HOSTS = "m1=none m2=none m3=none w1=docker"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.conclave("network create net")
        cls.conclave(f"service create -q --name proxy --network net --docker-api discover {IDLE}")
        cls.task = cls.hosts.api_in("w1", cls.api.container("proxy"))

    def test_each_event_comes_once_through_a_change_of_leader_and_a_restart(self):
        leader = self.hosts.leader()
        follower = "m2" if leader == "m1" else "m1"
        line = f"events --since {time.time()} -f type=service -f event=create --format {{{{.Actor.Attributes.name}}}}"
        sockets = (self.hosts.api(leader), self.hosts.api(follower), self.task)
        streams = [self.follow(f"-H unix://{api.path} {line}") for api in sockets]

        def create(name):
            self.docker(f"service create -d --name {name} --replicas 0 {IDLE}", host=follower)

        def outputs():
            return [output().split() for _, output in streams]

        create("before")
        eventually(lambda: outputs() == [["before"]] * 3, outputs)
        self.hosts.rig("kill", leader)
        try:
            create("during")
        finally:
            self.hosts.start_daemon(leader)
        create("after")
        eventually(lambda: outputs() == [["before", "during", "after"]] * 3, outputs)
        self.assertEqual([process.poll() for process, _ in streams], [None] * 3)

    def test_without_a_leader_a_task_gets_the_last_view(self):
        def view(api):
            return [sorted(item.get("ID") or item["Id"] for item in api.get(path)) for path in LISTS]

        last = view(self.api)
        eventually(lambda: view(self.task) == last, "the current view")
        for name in ("m1", "m2"):
            self.hosts.rig("kill", name)
        try:
            self.assertEqual(view(self.task), last)
            self.assertEqual(self.api.ask("GET", "/services").status, 503)
            eventually(lambda: not self.hosts.api("m3").answers("/swarm"), "m3 to be without a leader")
            self.assertEqual(view(self.task), last)
            self.assertTrue(self.task.running("proxy"))
            self.assertTrue(self.task.answers("/version"))
        finally:
            for name in ("m1", "m2"):
                self.hosts.start_daemon(name)
        self.hosts.leader()
        self.docker(f"service create -d --name again --replicas 0 {IDLE}")
        eventually(lambda: self.task.answers("/services/again"), "a new view")
