"""Networks and published ports between a Docker host and a Podman host, with the kernel's WireGuard."""

import re

from guests import report

CLIENT = "203.0.113.7"
# A macvlan can't reach its own host, so each guest holds the other one's router and client.
OUTSIDE = f"""
    [ ! -e /run/netns/outside ] || exit 0
    ip netns add outside
    ip link add wire link eth1 netns outside type macvlan mode private
    printf '%s\\n' 'link set wire up' 'address add 10.0.0.1/24 dev wire noprefixroute' \
        'address add {CLIENT}/32 dev wire' 'address add fd00::1/64 dev wire nodad' \
        'route add 10.0.0.0/24 dev wire src {CLIENT}' | ip -n outside -batch -
    systemd-run -E TASK=internet ip netns exec outside /srv/image/start"""
CURL = "curl -sg -m 8"
FROM_OUTSIDE = "ip netns exec outside"
# The name, the node and the published port of each server on the network `net`.
SERVERS = [("front", "guest1", 81), ("back", "guest2", 82), ("program", "guest2", 83)]


def two_hosts(manager, worker):
    """ports, names, isolation and healing between a Docker host and a Podman host"""
    deploy(manager, worker)
    ways = [(manager, worker), (worker, manager)]
    check_traffic(ways, "the start")
    for node, other in ways:
        check_ports(node, other)
    manager.check("the nodes' own probes pass", "conclave network check", r"guest1 +ok +ok\s+guest2 +ok +ok\s*$")
    check_names(manager)
    check_isolation(manager, worker)
    check_encryption(manager, worker)
    check_healing(ways)
    check_shutdown(manager, worker)
    check_traffic(ways, "a reboot")
    manager.check("no path is a problem", "conclave status | grep -cE 'answer|get through|lead to'", "^0$", soon=True)
    for node in (worker, manager):
        node.must("conclave swarm leave --force --discard")
        traces = "{ ip link; ip rule; nft list tables; iptables -S; } | grep -cE 'conclave|proto 73|mark 0x8'"
        node.check(f"{node.name}: leaving leaves no rule and no interface", traces, "^0$", soon=True)


def serve(manager, name, runner, options):
    environment = "--env 'TASK={{.Service.Name}}@{{.Node.Hostname}}' --env TCP=8080 --env UDP=8080"
    script = f"exec {'/srv/image' * (runner == 'process')}/start"
    manager.create(name, runner, f"{environment} {options}", script, marks=False)


def deploy(manager, worker):
    token = manager.must("conclave swarm join-token -q worker")
    worker.must(f"""
        conclave swarm leave --force
        conclave swarm join --advertise-addr {worker.address} --token {token} {manager.address}""")
    for guest in (manager, worker):
        guest.must(OUTSIDE)
    manager.must("for words in net other '--internal inner'; do conclave network create --driver overlay $words; done")
    for name, node, port in SERVERS:
        options = f"--network net -p {port}:8080 -p {port}:8080/udp --constraint node.hostname=={node}"
        serve(manager, name, "process" if name == "program" else "container", options)
    ports = "-p mode=host,published=84,target=8080 -p 127.0.0.1:85:8080"
    serve(manager, "stranger", "container", f"--network other {ports} --constraint node.hostname==guest1")
    serve(manager, "inmate", "container", "--network inner --constraint node.hostname==guest2")
    manager.wait_running("front", "back", "program", "stranger", "inmate")


def check_traffic(ways, event):
    """Uses each node's ports, its relay, its names and its tunnel."""
    for node, other in ways:
        urls = f"{node.address}:81/?via=back:8080 {node.address}:82/?via=front:8080 {node.ipv6}:83"
        claim = f"{node.name}: traffic flows after {event}"
        other.check(claim, f"{FROM_OUTSIDE} {CURL} {urls}", "back@.*front@.*program@", soon=True)


def check_ports(node, other):
    node.check(f"{node.name}: WireGuard is the kernel's", "ip link show type wireguard", "conclave-wg")
    for name, home, port in SERVERS:
        claim, task = f"{node.name}: the port of {name}", f"{name}@{home}"
        fetch = f"{FROM_OUTSIDE} {CURL} {node.address}:{port}"
        other.check(f"{claim} shows the client's address", fetch, f"^{task} {CLIENT}$")
        for target, client in ((f"UDP4:{node.address}", CLIENT), (f"UDP6:{node.ipv6}", "")):
            datagram = f"head -n 1 <(exec 2>&1; echo | {FROM_OUTSIDE} socat -t 10 - {target}:{port})"
            other.check(f"{claim} answers {target}", datagram, f"^{task} {client}", soon=True)
        other.check(f"{claim} sends long answers out", f"{fetch}/?long {node.ipv6}:{port}/?long | wc -c", "^400000$")
        urls = " ".join(f"{address}:{port}/?long" for address in ("127.0.0.1", "[::1]", node.address, other.address))
        node.check(f"{claim} sends long answers to the host", f"{CURL} {urls} | wc -c", "^800000$")
    node.check(f"{node.name}: a port at the loopback answers there", f"{CURL} 127.0.0.1:85", "^stranger@")
    other.check(f"{node.name}: and nowhere else", f"{FROM_OUTSIDE} {CURL} {node.address}:85", "^$")
    answer = f"^stranger@guest1 {CLIENT}$" if node.name == "guest1" else "^$"
    other.check(f"{node.name}: host mode follows the task", f"{FROM_OUTSIDE} {CURL} {node.address}:84", answer)


def fetch_in(service, *urls, seconds=8):
    fetch = f"timeout {seconds} busybox wget -qO- $url 2>/dev/null || echo nothing"
    return f"conclave exec {service}.1 sh -c 'for url in {' '.join(urls)}; do {fetch}; done 2>/dev/null'"


def check_names(manager):
    urls = [f"{prefix}{name}:8080" for name, _, _ in SERVERS for prefix in ("", "tasks.")]
    for name, _, _ in SERVERS:
        manager.check(f"{name} reaches all by name", fetch_in(name, *urls), "(front@.*){2}(back@.*){2}(program@.*){2}")
        ports = [f"10.0.0.{node}:{port}" for node in (11, 12) for port in (81, 82)]
        manager.check(f"{name} reaches the published ports", fetch_in(name, *ports), "(front@.*back@.*){2}")
        manager.check(f"{name} goes out with its node's address", fetch_in(name, CLIENT), r"^internet 10\.0\.0\.1[12]$")
    manager.check("a long answer crosses the tunnel", fetch_in("front", "back:8080/?long") + " | wc -c", "^200000$")


def check_isolation(manager, worker):
    lookup = "conclave exec program.1 getent hosts tasks.front tasks.back back"
    addresses = re.findall(r"^[\d.]+", manager.must(lookup), re.MULTILINE)
    urls = [f"{address}:8080" for address in [*addresses, "back"]]
    manager.check("a member reaches its network's addresses", fetch_in("front", *urls), "front@.*(back@.*){3}")
    for name in ("stranger", "inmate"):
        manager.check(f"{name} reaches none of them", fetch_in(name, *urls, seconds=2), r"^(nothing\s*){4}$")
    exits = fetch_in("inmate", CLIENT, f"{manager.address}:81", f"{worker.address}:82", seconds=2)
    manager.check("an internal network has no way out", exits, r"^(nothing\s*){3}$")
    for node, other, address in ((manager, worker, addresses[0]), (worker, manager, addresses[1])):
        other.must(f"ip -n outside route replace {address} via {node.address}")
        other.check(f"{node.name}: no route leads in", f"{FROM_OUTSIDE} {CURL} -m 2 {address}:8080", "^$")
    rule = "DOCKER-USER -i eth1 -p tcp -m conntrack --ctorigdstport 82 -j DROP"
    manager.must(f"iptables -I {rule}")
    both = f"{FROM_OUTSIDE} {CURL} -m 3 {manager.address}:82 {manager.address}:81"
    worker.check("a DROP in DOCKER-USER closes one port", both, "^front@")
    manager.must(f"iptables -D {rule}")


def check_encryption(manager, worker):
    # Requests in the clear show that the capture has begun, and that it has caught up.
    output = manager.must(f"""
        rm -f frames; socat -u INTERFACE:eth1 CREATE:frames & trap "kill $!" EXIT
        mark() {{ until grep -qsa "?$1" frames; do {CURL} "{worker.address}:82/?$1" >/dev/null; done; }}
        mark first
        {CURL} 127.0.0.1:82/?canary 127.0.0.1:81/?via=back:8080/?canary
        mark last
        grep -ca canary frames || true""")
    report(re.fullmatch("(back@.*\n){2}0", output), "traffic between nodes is encrypted", output)


def check_healing(ways):
    faults = {
        "strict filtering of paths": "sysctl -qw net.ipv4.conf.all.rp_filter=1",
        "a flushed firewall": "nft flush ruleset; iptables -P FORWARD DROP",
        "the loss of the tunnel": "ip link delete $(wg show interfaces); ip link delete conclave0",
        "a restart of systemd-networkd": "systemctl restart systemd-networkd",
        "the daemons' stop": "systemctl stop conclaved",
        "the daemons' start": "systemctl start conclaved",
    }
    for event, fault in faults.items():
        for node, _ in ways:
            node.must(fault)
        check_traffic(ways, event)


def check_shutdown(manager, worker):
    manager.must("conclave node update --availability pause guest1")
    serve(manager, "mover", "process", "--restart-condition on-failure")
    manager.wait_running("mover")
    manager.must("conclave node update --availability active guest1")
    worker.control("reboot")
    listing = "conclave service ps --no-trunc mover"
    manager.check(
        "a node that shuts down says so, and its task moves", listing, r"guest1 +Running +Running.*host.* shut"
    )
    worker.must(OUTSIDE)
    manager.must("ip neighbour flush dev eth1")
    manager.wait_running("back", "program")
