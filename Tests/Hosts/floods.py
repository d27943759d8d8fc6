"""Strangers and a greedy user at a manager's port."""

import re
import shlex

from cluster import DETACHED, SCALE, booted, expect, within
from people import Person, add_user

# Records how a real login begins, and then keeps 1,500 connections to the manager, from six addresses: silent ones,
# ones that stop after the hello or after the first message, and ones that send noise.
STRANGERS = """
import collections, itertools, os, resource, socket
resource.setrlimit(resource.RLIMIT_NOFILE, (4096, 4096))
listener = socket.create_server(("127.0.0.1", 7399))
open("listening", "w")
with listener.accept()[0] as link:
    start = link.recv(82, socket.MSG_WAITALL)
listener.close()
held = collections.deque(maxlen=1500)
for count in itertools.count():
    if os.path.exists("stop"):
        break
    link = socket.socket()
    link.settimeout(0.2)
    link.bind((f"10.0.0.{100 + count % 6}", 0))
    try:
        link.connect(("10.0.0.11", 7377))
        link.send([b"", start[:32], start, start[:34] + os.urandom(48), os.urandom(4096)][count % 5])
    except OSError:
        pass
    held.append(link)
    if count == 1500:
        open("flooding", "w")
print(count)
"""
HEADROOM_BYTES = 256 << 20


def flood():
    """While strangers flood the port and a user is greedy, a daemon with capped memory keeps its nodes and admits users"""
    with booted(m1="none", w1="none") as cluster:
        chatter = "--label conclave.stack.namespace=shop --constraint node.role==worker --process -- sh -c"
        cluster.must("m1", f"conclave service create --name shop_web {chatter} 'seq 300000; sleep 1d'")
        greedy = Person.invited(cluster, "greedy", "--role view --stack shop --logs")
        pid = (cluster.folder / "m1/pid").read_text().strip()
        used = int(re.search(r"VmData:\s*(\d+)", cluster.must("m1", f"cat /proc/{pid}/status"))[1]) << 10
        cluster.must("m1", f"prlimit --pid {pid} --data={used + HEADROOM_BYTES}")
        logs = {host: (cluster.folder / host / "log").read_text() for host in cluster.hosts}

        cluster.must("outside", "for n in $(seq 100 105); do ip address add 10.0.0.$n/32 dev switch; done")
        cluster.must("outside", f"setsid /usr/bin/python3 -c {shlex.quote(STRANGERS)} >count 2>&1 </dev/null &")
        within(10, "the strangers listen", lambda: cluster.run("outside", "test -e listening")[0])
        bait = add_user(cluster, "bait", "--role view --stack shop")
        Person(cluster, "bait").run(f"conclave login --timeout 1s --address 127.0.0.1:7399 {bait}")
        # Nobody reads these logs.
        greedy.must(
            f"for _ in $(seq 60); do setsid sh -c 'conclave logs -f shop_web 2>>refused | sleep 1d' {DETACHED} done"
        )
        greedy.awaits(60, "the greedy user meets its limit", "grep -q '32 ' refused")
        within(120, "the strangers hold their connections", lambda: cluster.run("outside", "test -e flooding")[0])

        for round in range(8):
            invitation = add_user(cluster, f"ann{round}", "--role view --stack shop")
            code, output = Person(cluster, f"ann{round}").run(
                f"timeout {2 * SCALE} conclave login {invitation}; sleep 4"
            )
            expect(code == 0, "a user at another address logs in within 2 s", output)
        cluster.must("m1", "conclave exec shop_web.1 true")
        cluster.must("outside", "touch stop")
        within(10, "the strangers have ended", lambda: not cluster.must("outside", "cat count").isdigit())
        print(f"       {cluster.must('outside', 'cat count')} connections")
        new = "".join((cluster.folder / host / "log").read_text().removeprefix(old) for host, old in logs.items())
        expect(not re.search("session|is down|lost", new), "no node has lost its session", new)
        expect(new.count("\n") < 100, "the flood does not fill the log", new[-2000:])
