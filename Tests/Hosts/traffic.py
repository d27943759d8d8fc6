"""Real servers and clients, and a long run."""

import random
import shlex
import time

from cluster import IMAGE, SCALE, booted, expect, need, within

ECHO = "socat TCP4-LISTEN:80,fork,reuseaddr,backlog=512 PIPE"
HAPROXY = """
global
    maxconn 1000
defaults
    mode tcp
    retries 0
    timeout connect 500ms
    timeout client 10m
    timeout server 10m
listen echo
    bind 127.0.0.1:9000
    balance roundrobin
    server w1 10.0.0.12:8080
    server w2 10.0.0.13:8080
"""
# Keeps 200 connections open, makes 3,000 more, and prints how many have failed.
CLIENT = """
import socket
def ask():
    link = socket.create_connection(("127.0.0.1", 9000), 5)
    try:
        link.send(b"x")
        return link if link.recv(1) else None
    except OSError:
        return None
idle = [ask() for _ in range(200)]
print(idle.count(None) + sum(ask() is None for _ in range(3000)))
"""


def balancer():
    """3,000 connections through HAProxy in front of two nodes without the task"""
    need("haproxy")
    with booted(m1="none", w1="none", w2="none") as cluster:
        cluster.must(
            "m1", f"conclave service create --name echo -p 8080:80 --constraint node.hostname==m1 --process -- {ECHO}"
        )
        cluster.must("m1", "conclave network check")
        # With few ports, many connections to the two nodes have the same one.
        cluster.must("outside", "sysctl -qw net.ipv4.ip_local_port_range='40000 44000' net.ipv4.tcp_tw_reuse=1")
        cluster.must("outside", f"echo {shlex.quote(HAPROXY)} >haproxy.cfg; haproxy -D -f haproxy.cfg")
        failed = cluster.must("outside", f"/usr/bin/python3 -c {shlex.quote(CLIENT)}")
        expect(failed == "0", "no connection has failed", failed)


def etcd():
    """three members of etcd, whose health checks need each other: by name, and by ports in host mode"""
    need("etcd", "etcdctl")
    with booted(m1="docker", w1="podman", w2="docker") as cluster:
        cluster.control("image", "etcd", IMAGE, "/usr/bin/etcd", "/usr/bin/etcdctl")
        by_name = {f"a{host}": (host, f"a{host}", "--network net") for host in cluster.hosts}
        by_port = {
            f"b{host}": (host, cluster.address(host), "-p mode=host,published=2380,target=2380")
            for host in cluster.hosts
        }
        for members in (by_name, by_port):
            peers = ",".join(f"{name}=http://{address}:2380" for name, (_, address, _) in members.items())
            for name, (host, address, options) in members.items():
                cluster.must(
                    "m1",
                    f"conclave service create -d --name {name} --hostname {name} --constraint node.hostname=={host} {options} "
                    "--health-cmd 'ETCDCTL_API=3 etcdctl endpoint health' --health-interval 3s --health-start-period 5m "
                    f"etcd etcd --name {name} --data-dir /tmp/data --initial-cluster {peers} "
                    f"--listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{address}:2380",
                )
        listing = "conclave service ls --format '{{.Name}} {{.Replicas}}' | grep -v 1/1"
        within(120, "all members are healthy", lambda: cluster.run("m1", listing)[1])


def hour():
    """a sound cluster shows no problem of its networks through an hour of deploys, drains and restarts"""
    with booted(m1="docker", w1="podman", w2="docker") as cluster:
        choice = random.Random(1).choice
        end, rounds = time.monotonic() + 3600, 0
        while time.monotonic() < end:
            name, host = choice("abc"), choice(list(cluster.hosts))
            options = (
                choice(["", f"-p {8000 + ord(name)}:80", "--mode global"])
                + f" --network {choice(['one', 'two', name])}"
            )
            create = f"conclave service create -d --name {name} --stop-grace-period 1s {options} standin"
            line = choice(
                [f"{create} || conclave service update -d --force {name}"] * 3
                + [f"conclave service rm {name}", f"conclave service scale -d {name}={choice([0, 1, 4])}"]
                + [f"conclave node update --availability {state} {host}" for state in ("drain", "active", "active")]
                + ["restart"]
            )
            cluster.control("daemon", host) if line == "restart" else cluster.run("m1", line)
            time.sleep(choice([1, 5, 15, 40]) * SCALE)
            rounds += 1
        # Whatever a node has reported, however briefly, is in its log.
        pattern = "no answer|get through|don't lead|wrong route|not forward|be set up|rules are gone"
        reported = cluster.run("m1", f'grep -hE "{pattern}" {cluster.folder}/*/log')[1]
        expect(not reported, f"no node has reported a fault in {rounds} steps", reported)
