"""Hosts with other links, routes and addresses than usual."""

import subprocess

from cluster import CURL, DETACHED, IMAGE, TOP, Skipped, booted, expect, within
from firewalls import BROKEN, OWN_TABLE

# A second link, with a server at 192.168.7.2 behind it.
SECOND_LINK = f"""
    ip netns add lan; ip link add eth1 up type veth peer name wire netns lan; ip address add 192.168.7.1/24 dev eth1
    printf '%s\\n' 'link set wire up' 'address add 192.168.7.2/24 dev wire' 'route add default via 192.168.7.1' | ip -n lan -batch -
    TASK=lan setsid ip netns exec lan {IMAGE}/start {DETACHED}"""


def is_router(cluster, host):
    line = f"ip route replace 192.168.7.0/24 via {cluster.address(host)}; {CURL} -m 2 192.168.7.2"
    return cluster.run("outside", line)[0] == 0


def router():
    """hosts with two links don't become routers, and what Docker or an operator forwards still passes"""
    with booted(SECOND_LINK, m1="docker", w1="podman", w2="none", w3="none") as cluster:
        # As after a boot in which the daemon comes before Docker.
        cluster.engine("m1", "kill")
        cluster.must("m1", "sysctl -qw net.ipv4.ip_forward=0; iptables -P FORWARD ACCEPT")
        cluster.must("m1", "conclave network check")
        expect(not is_router(cluster, "m1"), "m1 is no router before Docker starts")
        cluster.engine("m1", "again")
        cluster.deploy()
        expect("-P FORWARD DROP" in cluster.must("m1", "iptables -S FORWARD"), "Docker has set its policy")
        cluster.must("m1", "sleep 6")
        for host in cluster.hosts:
            expect(not is_router(cluster, host), f"{host} is no router")
        cluster.must("w3", "sysctl -qw net.ipv4.ip_forward=1")
        within(15, "w3 routes once its operator wants that", lambda: not is_router(cluster, "w3"))
        cluster.must("w3", "sysctl -qw net.ipv4.ip_forward=0")
        cluster.expect_traffic("after forwarding was switched off")
        cluster.control("daemon", "w2")
        expect(not is_router(cluster, "w2") and not is_router(cluster, "w3"), "neither that nor a restart opens a host")
        switch = "sysctl -n net.ipv4.conf.eth0.forwarding | grep 1"
        for host in ("w2", "w1"):
            cluster.must(host, "conclave swarm leave --force")
            within(30, f"{host} forwards nothing after leaving", lambda host=host: cluster.run(host, switch)[1])


def vpn():
    """a VPN's routing table that takes 10.0.0.0/8, with a rule after ours and then with one before them"""
    with booted(m1="docker", w1="podman", w2="none") as cluster:
        cluster.deploy()
        cluster.on_all("""
            ip tuntap add vpn0 mode tun; ip link set vpn0 up
            ip route add 10.0.0.0/8 dev vpn0 table 52; ip route add throw 10.0.0.0/24 table 52
            ip rule add priority 5270 lookup 52""")
        cluster.expect_sound("beside the VPN")
        cluster.must("w1", "ip rule add priority 50 lookup 52")
        cluster.mend(BROKEN, r"tasks of m1 take a wrong route.*by vpn0 \(table 52\)", ["w1"])
        cluster.expect_sound("after the advice")


def no_default():
    """a worker that checks reverse paths, and has no default route"""
    with booted(m1="none", w1="none") as cluster:
        cluster.deploy()
        cluster.must("w1", "ip route delete default")
        for mode in (1, 2):
            cluster.must("w1", f"sysctl -qw net.ipv4.conf.all.rp_filter={mode}")
            line = f"{CURL} -m 2 10.0.0.11:82 | grep 'front@w1 203.0.113.7'"
            within(
                20,
                f"a client of m1 reaches its task with rp_filter {mode}",
                lambda line=line: cluster.run("outside", line)[0],
            )


def nat():
    """a worker whose own address nobody reaches, as behind a NAT, while tasks start elsewhere"""
    with booted(m1="none", w1="none") as cluster:
        cluster.must("w1", "conclave swarm leave --force; ip address add 192.168.9.2/32 dev lo")
        token = cluster.must("m1", "conclave node rm --force w1 >/dev/null; conclave swarm join-token -q worker")
        cluster.must("w1", f"conclave swarm join --advertise-addr 192.168.9.2 --token {token} 10.0.0.11")
        cluster.deploy()
        for number in range(3):
            cluster.serve(f"more{number}", "m1", "--network net")
            cluster.serve(f"far{number}", "w1", "--network net")
            failed = [line for _ in range(5) if (line := cluster.failed_requests())]
            expect(not failed, "no request fails while tasks start", failed)
        cluster.expect_sound("behind the NAT")


def fifty():
    """fifty nodes, of which one gets a firewall"""
    # All hosts share one kernel, whose table of learnt neighbours is too small for them.
    neighbours = "for n in $(seq 11 60); do echo neighbour replace 10.0.0.$n lladdr 02:00:00:00:01:$n dev eth0; done | ip -batch -"
    with booted(neighbours, m1="none", **{f"w{number}": "none" for number in range(1, 50)}) as cluster:
        cluster.deploy()
        cluster.expect_sound("in a cluster of fifty")
        cluster.must("w37", OWN_TABLE)
        problem = cluster.await_problem(BROKEN, "table inet mine", "w37")
        within(20, "that is the only problem", lambda: cluster.problems()[1:])
        cluster.follow(problem)
        cluster.expect_sound("after the advice")


def mtu():
    """a switch that passes smaller packets than the hosts believe"""
    with booted(m1="none", w1="none") as cluster:
        cluster.deploy()
        cluster.must("outside", "ip link set to-m1 mtu 1400; ip link set to-w1 mtu 1400")
        cluster.mend(BROKEN, "full size don't get through to [mw]1.*MTU of about 1400", cluster.hosts)
        cluster.expect_sound("after the advice")


def ranges():
    """a proxy that gives out addresses of 198.18.0.0/15, and a site that uses 10.192.0.0/10"""
    with booted(m1="docker", w1="none") as cluster:
        cluster.must("outside", "ip address add 198.18.0.5/32 dev lo; ip address add 10.192.0.5/32 dev lo")
        cluster.must("m1", "conclave swarm update --default-addr-pool 172.30.0.0/16")
        cluster.deploy()
        subnet = cluster.must("m1", "conclave network ls --filter name=net --format '{{.Subnet}}'")
        expect(
            subnet == "172.30.0.0/24" and cluster.run("w1", f"{CURL} -m 2 10.192.0.5")[0] == 0,
            "the site keeps its addresses",
            subnet,
        )
        cluster.must("w1", "ip route add 198.18.0.0/15 via 10.0.0.1")
        problem = cluster.await_problem("network-range-overlaps", "198.18.0.0/15 on eth0", "w1")
        cluster.follow(problem)
        cluster.expect_sound("with the new range")
        for host in cluster.hosts:
            left = cluster.run(host, "{ ip address; ip rule; nft list table inet conclave; } | grep -F 198.18.")[1]
            expect(
                not left and cluster.run(host, f"{CURL} -m 2 198.18.0.5")[0] == 0,
                f"{host} has the old range back",
                left,
            )


def inmates():
    """tasks of an internal local network, and the ports of their host"""
    with booted(m1="docker", w1="podman") as cluster:
        cluster.deploy()
        cluster.must("m1", "conclave network create --driver bridge --internal --subnet 10.77.0.0/24 cell")
        for host in cluster.hosts:
            for name in ("in", "mate"):
                cluster.serve(f"{name}{host}", host, "--network cell")
            ask = f"conclave exec in{host}.1 timeout 2 busybox wget -qO-"
            mate = f"$(conclave exec mate{host}.1 ip -4 -o address | grep -o '10.77.0.[0-9]*' | head -n 1) | grep mate"
            within(60, f"they reach each other on {host}", lambda line=f"{ask} {mate}": cluster.run("m1", line)[0])
            for address in (cluster.address(host), "10.77.0.1"):
                code, answer = cluster.run("m1", f"{ask} {address}:81")
                expect(code != 0, f"they reach no port at {address}", answer)
        expect(cluster.run("m1", "conclave exec inm1.1 nslookup -type=a matem1.")[0] == 0, "Docker's names work")


def own_port():
    """a task in an overlay and a local network reaches its own published port, whichever has its default route"""
    with booted(m1="docker", w1="podman") as cluster:
        cluster.must("m1", "conclave network create --subnet 10.21.0.0/24 -d overlay wide")
        cluster.must("m1", "conclave network create --subnet 10.25.0.0/24 -d bridge near")
        for host, address, port in (("m1", "10.0.0.11", 8001), ("w1", "10.0.0.12", 8002)):
            name = f"on-{host}"
            cluster.serve(name, host, f"--network wide --network near --cap-add NET_ADMIN -p {port}:80")
            within(60, f"{name} runs", lambda name=name: cluster.run("m1", f"conclave exec {name}.1 true")[0])
            for gateway in ("10.21.0.1", "10.25.0.1"):
                route = f"while ip route del default 2>/dev/null; do :; done; ip route add default via {gateway}"
                ask = f"conclave exec {name}.1 sh -c '{route}; timeout 3 busybox wget -qO- {address}:{port}'"
                within(20, f"{name} reaches itself through {gateway}", lambda ask=ask: cluster.run("m1", ask)[0])


def old_conntrack():
    """a conntrack that can't read a list, under a steady UDP client"""
    stand_in = (
        '#!/bin/sh\\n[ "$1" != --load-file ] || { echo unknown option >&2; exit 2; }\\nexec /run/conntrack "$@"\\n'
    )
    before = f"""
        cp /usr/sbin/conntrack /run; printf '{stand_in}' | install /dev/stdin /run/old
        mount --bind /run/old /usr/sbin/conntrack"""
    with booted(before, m1="none", w1="none") as cluster:
        cluster.deploy()
        ask = "echo | socat -t 1 - UDP:10.0.0.11:82,sourceport=40000 | grep "
        within(20, "the client is answered", lambda: cluster.run("outside", ask + "front@")[0])
        cluster.must("m1", "conclave service update -d --env-add TASK=new@w1 front")
        within(20, "the same client reaches the new task", lambda: cluster.run("outside", ask + "new@")[0])
        expect(not cluster.problems(), "there is no problem", cluster.problems())


def failed_step():
    """the program that enters the other nodes fails once, as on a host that is too busy to start it"""
    stand_in = '#!/bin/sh\\n! mkdir /run/failed 2>/dev/null || exit 1\\nexec /run/bridge "$@"\\n'
    before = f"""
        cp /usr/sbin/bridge /run; printf '{stand_in}' | install /dev/stdin /run/once
        mount --bind /run/once /usr/sbin/bridge"""
    with booted(before, m1="none", w1="none") as cluster:
        cluster.deploy()
        cluster.on_all("test -d /run/failed")
        cluster.expect_sound("after the next attempt")


def squatter():
    """another program that takes the networks' lock while the daemon restarts"""
    with booted(m1="none", w1="none") as cluster:
        cluster.deploy()
        cluster.control("kill", "w1")
        holder = cluster.must(
            "w1", f"setsid flock -F /run/conclave-networks-*.lock sleep 1d {DETACHED} echo $!; sleep 1"
        )
        cluster.control("daemon", "w1")
        cluster.await_problem("node-lacks-networks", "another conclaved", "w1")
        cluster.must("w1", f"kill {holder}")
        cluster.expect_sound("once root's lock is free")


def hung():
    """the name responder and the prober hang"""
    with booted(m1="none", w1="none") as cluster:
        cluster.deploy()
        cluster.expect_sound("at the start")
        for verb in ("names", "probes"):
            pid = cluster.must("w1", f"cut -d ' ' -f 1 /run/conclave/network/{verb}.process")
            cluster.must("w1", f"kill -STOP {pid}")
            within(60, f"conclave-net {verb} is replaced", lambda pid=pid: cluster.run("w1", f"! kill -0 {pid}")[0])
            cluster.expect_sound("afterwards")


def read_only():
    """the kernel's settings can't be written, as in a container"""
    with booted("mount --bind -o ro /proc/sys /proc/sys", m1="none") as cluster:
        cluster.must("m1", "conclave network create --driver overlay net")
        cluster.serve("web", "m1", "--network net -p 81:80")
        cluster.await_problem("node-network-failed", "kernel's settings.*Read-only file system", "m1")
        cluster.must("m1", "umount /proc/sys")
        within(60, "the problem goes", cluster.problems)


def newer_docker():
    """Docker is upgraded to a current release under running tasks"""
    if subprocess.run([TOP / "Tools/engine", "fetch", "docker"], capture_output=True, check=False).returncode:
        raise Skipped("no current Docker can be fetched")
    with booted(m1="none", w1="docker") as cluster:
        cluster.deploy()
        cluster.engine("w1", "kill")
        (cluster.folder / "w1/engine/release").symlink_to(TOP / ".build/engines/docker")
        cluster.engine("w1", "again")
        cluster.must("m1", "conclave service update --force --update-monitor 1s front")
        expect("-j DROP" in cluster.must("w1", "iptables -t raw -S"), "Docker guards the old bridge")
        cluster.expect_sound("with the new Docker")
        # Docker 29 can't be fetched. The name of its table shows the daemon that it uses nftables.
        cluster.must("w1", "nft 'table ip docker-bridges { chain filter-FORWARD { }; }'")
        cluster.follow_drain(cluster.await_problem(BROKEN, "nftables rules keep other nodes from network net", "w1"))
        cluster.expect_sound("after a drain")
