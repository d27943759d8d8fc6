"""Hosts whose engines also run what is not the cluster's: a Docker Swarm, or plain containers."""

import subprocess

from cluster import TOP, Skipped, booted, expect, within
from upgrading import current_programs, previous_programs

SOCKET = "--mount type=bind,src=/var/run/docker.sock,dst=/var/run/docker.sock"
# A task of Swarm's needs the whole grace period to stop.
STACK = """
version: "3.8"
services:
  db:
    image: centos
    command: sleep 1000
    stop_grace_period: 15s
    networks: [own, shared]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.role == worker]}}
networks: {own: {}, shared: {external: true}}
"""


def docker(cluster, host):
    return f"docker -H unix://{cluster.folder}/{host}/engine/engine.sock"


def start_swarm(cluster):
    options = "--advertise-addr 10.0.0.11 --default-addr-pool 10.20.0.0/16"
    cluster.must("m1", f"{docker(cluster, 'm1')} swarm init {options}")


def swarm_networks():
    """a stack is moved by hand, while Swarm's task on the worker is slow to stop"""
    with booted(m1="swarm", w1="swarm") as cluster:
        manager, worker = docker(cluster, "m1"), docker(cluster, "w1")
        start_swarm(cluster)
        token = cluster.must("m1", f"{manager} swarm join-token -q worker")
        cluster.must("w1", f"{worker} swarm join --token {token} 10.0.0.11:2377")
        cluster.must("m1", f"echo '{STACK}' >shop.yml; {manager} network create -d overlay --attachable shared")
        cluster.must("m1", f"{manager} stack deploy --resolve-image never -c shop.yml shop")
        within(120, "Swarm's task runs", lambda: cluster.run("w1", f"{worker} ps | grep shop_db")[0])
        old = cluster.must("w1", f"{worker} ps -q")

        def preview():
            code, said = cluster.run("m1", "conclave stack deploy --dry-run -c shop.yml shop")
            words = ["network shared on m1, w1", "network shop_own on m1, w1", "conclave import swarm --stack shop"]
            return "" if code and all(word in said for word in words) else said

        within(30, "a dry run names Swarm's networks, attachable or not, and the cure", preview)
        code, said = cluster.run("m1", "conclave stack deploy --timeout 2s -c shop.yml shop")
        expect(code and "was not deployed" in said, "a deploy is refused while Swarm keeps its network", said)

        cluster.must("m1", f"{manager} stack rm shop")
        within(30, "the manager's networks are gone", lambda: cluster.run("m1", f"{manager} network rm shared")[0])
        said = cluster.must("m1", "conclave stack deploy --detach -c shop.yml shop")
        running = cluster.must("w1", f"{worker} ps -q")
        expect("Waiting" in said and old not in running, "the deploy waits for the worker's task", said + running)
        listed = cluster.must("m1", "conclave network ls --format '{{.Name}} {{.Scope}}'").splitlines()
        expect({"shared swarm", "shop_own swarm"} <= set(listed), "the networks span the nodes", listed)


def swarm_proxies():
    """proxies from before and after the upgrade mount the socket of an engine that is in a swarm"""
    with booted(programs=previous_programs(), flags=["--hold-level", "11"], m1="swarm") as cluster:
        start_swarm(cluster)
        (cluster.folder / "empty").mkdir()
        cluster.control("image", "traefik", cluster.folder / "empty", "/usr/bin/curl")

        def create(name):
            cluster.must("m1", f"conclave service create -q --name {name} --init {SOCKET} traefik sleep 1000")

        def sees_cluster(name):
            line = f"conclave exec {name}.1 /usr/bin/curl -sf --unix-socket /var/run/docker.sock http://docker/services"
            return f'"{name}"' in cluster.must("m1", line)

        create("old")
        cluster.await_problem("proxy-blind", "service old has")
        cluster.use_programs(current_programs())
        cluster.control("daemon", "m1")
        level = "conclave version --format '{{.Server.Level}}'"
        within(60, "the level rises", lambda: int(cluster.must("m1", level)) < 14)
        create("new")
        cluster.await_problem("proxy-blind", "service old has")
        cluster.must("m1", "conclave service update -q --force old")
        expect(sees_cluster("new") and not sees_cluster("old"), "only the new proxy sees the cluster")
        cluster.must("m1", cluster.await_problem("proxy-blind", "service old has")["Advice"])
        within(60, "the problem goes", cluster.problems)
        expect(sees_cluster("old"), "the advice gives the old proxy a gateway")


def guest_names():
    """plain containers of a current Docker join an attachable network, and ask for a name at once"""
    if subprocess.run([TOP / "Tools/engine", "fetch", "docker"], capture_output=True, check=False).returncode:
        raise Skipped("no current Docker can be fetched")
    with booted(m1="containerd", w1="none") as cluster:
        cluster.must("m1", "conclave network create --attachable shop")
        cluster.serve("near", "m1", "--network shop")
        cluster.serve("far", "w1", "--network shop")
        within(90, "the tasks run", lambda: cluster.must("m1", "conclave service ls").count("1/1") != 2)
        for name, answer in [("near", "near@m1"), ("FAR", "far@w1"), ("tasks.far", "far@w1")]:
            line = f"{docker(cluster, 'm1')} run --rm --network shop centos wget -Y off -qO- {name}"
            said = cluster.run("m1", line)[1]
            expect(answer in said, f"a container reaches {name}", said)
            rules = "nft list chain inet conclave guest_queries | grep dnat"
            within(30, "the host's queries are left alone again", lambda rules=rules: cluster.run("m1", rules)[1])
