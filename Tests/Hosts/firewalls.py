"""Hosts with a firewall of their own."""

from cluster import CURL, DETACHED, booted, expect, need, within

BROKEN = "network-path-broken"
# Only the ports that the manual names are open.
OWN_TABLE = """nft -f - <<END
table inet mine {
    chain in {
        type filter hook input priority 0; policy drop;
        iifname lo accept
        ct state related,established accept
        meta l4proto { icmp, icmpv6 } accept
        meta l4proto { tcp, udp } th dport 7377 accept
    }
}
END"""
FIREWALLD = f"""
    mkdir /run/dbus; cp -r /etc/firewalld /run/settings
    dbus-daemon --system --fork
    setsid firewalld --nofork --nopid --system-config /run/settings --log-file /run/firewalld.log {DETACHED}
    timeout 120 sh -c 'until firewall-cmd --state; do sleep 1; done'
    firewall-cmd --permanent --add-port=7377/tcp --add-port=7377/udp
    firewall-cmd --reload"""
UFW = """
    cp -r /etc/ufw /run/settings; mount --bind /run/settings /etc/ufw
    cp /etc/default/ufw /run/defaults; mount --bind /run/defaults /etc/default/ufw
    ufw allow 7377/tcp; ufw allow 7377/udp; ufw --force enable"""


def short():
    """the short case of Tools/test --all: a check without networks, and a table of the host's own"""
    with booted(m1="none", w1="none") as cluster:
        cluster.expect_sound("without any service")
        cluster.deploy()
        cluster.must("w1", OWN_TABLE)
        cluster.mend(BROKEN, "name responder.*m1.*firewall.*chain in of table inet mine", ["w1"])
        cluster.expect_sound("after the advice")


def own_table():
    """an nftables table that drops input, and then one that drops what is forwarded"""
    with booted(m1="docker", w1="podman", w2="none") as cluster:
        cluster.deploy()
        cluster.on_all(OWN_TABLE)
        rules = cluster.must("w1", "nft list table inet mine")
        code, matrix = cluster.run("m1", "conclave network check")
        expect(code == 1 and matrix.count("table inet mine") == 3, "the check names the table on each node", matrix)
        socket = f"--socket {cluster.folder}/w1/control.sock"
        diagnosis = cluster.run("w1", f"conclaved diagnose --config /dev/null --state-dir /srv {socket}")[1]
        expect("table inet mine" in diagnosis, "diagnose names it on a worker", diagnosis)
        expect(cluster.must("w1", "nft list table inet mine") == rules, "the table is left as it was")
        cluster.mend(BROKEN, "firewall.*chain in of table inet mine", cluster.hosts)
        cluster.expect_sound("after the advice")
        cluster.must("w1", "nft 'add chain inet mine pass { type filter hook forward priority -50; policy drop; }'")
        cluster.must("m1", "nft 'add chain inet mine pass { type filter hook forward priority 0; policy drop; }'")
        # On w1 the chain comes before ours, so the advice can't use our mark.
        cluster.mend(BROKEN, "does not forward.*chain pass of table inet mine", ["m1", "w1"])
        cluster.must("m1", "conclave network create --driver bridge near")
        for number, host in enumerate(("m1", "w1")):
            cluster.serve(f"near{number}", host, f"--network near -p 9{number}:80")
            line = f"{CURL} -m 3 '{cluster.address(host)}:9{number}/?via=203.0.113.7' | grep outside"
            within(30, f"a local network of {host} works too", lambda line=line: cluster.run("outside", line)[0])
        cluster.expect_sound("after the advice for forwarding")


def local_only():
    """a forward chain that lets the cluster's networks pass, and stops the engine's own"""
    with booted(m1="docker", w1="podman") as cluster:
        cluster.deploy()
        cluster.must("m1", "conclave network create --driver bridge near")
        rules = (
            'policy drop; iifname { "cnb*", "conclave*" } accept; oifname "cnb*" accept; ct state established accept;'
        )
        for number, host in enumerate(cluster.hosts):
            cluster.serve(f"near{number}", host, f"--network near -p 9{number}:80")
            cluster.must(
                host, f"nft 'table inet mine {{ chain pass {{ type filter hook forward priority 0; {rules} }}; }}'"
            )
        cluster.mend(BROKEN, "local networks can't reach the outside.*chain pass of table inet mine", cluster.hosts)
        for number, host in enumerate(cluster.hosts):
            line = f"{CURL} -m 3 '{cluster.address(host)}:9{number}/?via=203.0.113.7' | grep outside"
            within(30, f"the local network of {host} works", lambda line=line: cluster.run("outside", line)[0])
        within(45, "there is no problem after the advice", cluster.problems)


def firewalld():
    """firewalld with the manual's ports, also after its reload and after leaving"""
    need("firewalld", "dbus-daemon", "busctl")
    with booted(FIREWALLD, m1="docker", w1="podman", w2="none") as cluster:
        # Docker starts after firewalld, as at a boot.
        for verb in ("kill", "again"):
            cluster.engine("m1", verb)
        saved = cluster.must("w2", "firewall-cmd --permanent --list-all-zones")
        cluster.deploy()
        cluster.expect_sound("behind firewalld")
        for event in ("--reload", "--complete-reload"):
            cluster.on_all(f"firewall-cmd {event}")
            cluster.expect_sound(f"after firewall-cmd {event}")
        expect(cluster.must("w2", "firewall-cmd --permanent --list-all-zones") == saved, "nothing was saved")
        cluster.must("w2", "conclave swarm leave --force")
        within(
            30,
            "leaving takes the links out of the zone",
            lambda: cluster.run("w2", "firewall-cmd --get-active-zones | grep +")[1],
        )


def ufw():
    """ufw with the manual's ports, and with the UDP port denied"""
    need("ufw")
    with booted(UFW, m1="docker", w1="podman", w2="none") as cluster:
        cluster.deploy()
        cluster.on_all("ufw reload")
        cluster.expect_sound("behind ufw")
        cluster.must(
            "w1", "ufw delete allow 7377/udp; ufw default deny outgoing; ufw allow out 7377/tcp; ufw allow out 80"
        )
        cluster.must("w1", "conntrack -D -p udp --dport 7377")
        cluster.mend(BROKEN, "WireGuard gets no answer from m1.*firewall", ["w1"])
        cluster.mend(BROKEN, "published ports don't lead.*chain OUTPUT", ["w1"])
        cluster.expect_sound("after the advice")


def closed_port():
    """a firewall between the hosts that closes the UDP port"""
    with booted(m1="none", w1="none") as cluster:
        cluster.deploy()
        chain = "chain pass { type filter hook forward priority 0; udp dport 7377 drop; }"
        cluster.must("outside", f"nft 'table bridge cloud {{ {chain}; }}'")
        cluster.await_problem(BROKEN, r"node (m1|w1): WireGuard gets no answer from (w1|m1) .*UDP port 7377")
        within(20, "both ends make one problem", lambda: cluster.problems()[1:])
        cluster.must("outside", "nft delete table bridge cloud")
        cluster.expect_sound("once the port is open")


def flush():
    """nftables is reloaded with flush ruleset"""
    with booted(m1="docker", w1="podman") as cluster:
        cluster.deploy()
        cluster.must("m1", "conclave network create --driver bridge near")
        cluster.serve("plain", "w1", "--network near")
        way_out = "conclave exec plain.1 timeout 3 busybox wget -qO- 203.0.113.7 | grep 10.0.0.12"
        within(60, "a task of a local network goes out", lambda: cluster.run("m1", way_out)[0])
        cluster.must("m1", "sleep 16")
        cluster.on_all("nft flush ruleset")
        cluster.expect_traffic("after the flush")
        docker = cluster.await_problem("engine-rules-lost", "Docker's firewall rules are gone", "m1")
        expect(docker["Advice"].endswith("systemctl restart docker"), "the advice is to restart Docker", docker)
        cluster.serve("late", "m1", "--network other")
        listing = "conclave service ps --no-trunc late | grep 'restart Docker'"
        within(30, "a rejected task says so too", lambda: cluster.run("m1", listing)[0])
        podman = cluster.await_problem("engine-rules-lost", "Podman's firewall rules are gone", "w1")
        engine = cluster.folder / "w1/engine"
        settings = f"CONTAINERS_STORAGE_CONF={engine}/storage.conf CONTAINERS_CONF={engine}/containers.conf"
        cluster.must("w1", f"{settings} {podman['Advice'].rpartition(': ')[2]}")
        for verb in ("kill", "again"):
            cluster.engine("m1", verb)
        cluster.expect_sound("after the advice")
        within(30, "that task goes out again", lambda: cluster.run("m1", way_out)[0])
        cluster.must("w1", "sysctl -qw net.ipv4.ip_forward=0")
        cluster.mend("engine-rules-lost", "forwarding was switched off", ["w1"])
        within(30, "and again with forwarding", lambda: cluster.run("m1", way_out)[0])
        cluster.expect_sound("with forwarding")
