"""Tests conclave-net with real sockets, in namespaces of its own: conclave_net.py PROGRAM [Names | Ports]. Needs root."""

import errno
import os
import select
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

PATIENCE = 10 * int(os.environ.get("CONCLAVE_TIME_SCALE") or 1)
RESPONDER = ("127.0.0.2", 5300)
TASK, ISOLATED, OWN_SERVERS, STRANGER = "127.1.0.1", "127.1.0.2", "127.1.0.3", "127.2.0.1"
NAMES = f"""conclave-names
zone shop
record web 10.0.0.2
record many {" ".join(f"10.0.1.{host}" for host in range(200))}
pointer 10.0.0.2 web.shop
client 127.1.0.0 24 forwards
search 0
client {ISOLATED} 32 isolated
search 0
client {OWN_SERVERS} 32 forwards
server nonsense
server 127.0.0.99
server ::1
end
"""


def query(name):
    return struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + bytes([len(name)]) + name.encode() + b"\0\0\1\0\1"


class Case(unittest.TestCase):
    def setUp(self):
        # Only root can enter the folder above.
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())) / "folder"
        self.folder.mkdir(0o755)

    def start(self, command, address):
        self.process = subprocess.Popen([PROGRAM, command, self.folder, address])
        self.addCleanup(self.process.wait)
        self.addCleanup(self.process.kill)
        self.await_true(lambda: self.status("NoNewPrivs") == "1" and self.status("Uid").split()[0] != "0")

    def status(self, field):
        lines = Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
        return next(line.partition(":")[2].strip() for line in lines if line.startswith(field + ":"))

    def replace(self, name, text):
        (self.folder / "new").write_text(text)
        (self.folder / "new").rename(self.folder / name)

    def await_true(self, condition):
        deadline = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)

    def socket(self, address, port=0, kind=socket.SOCK_STREAM, reuses=True):
        made = self.enterContext(socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind))
        made.settimeout(PATIENCE)
        made.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuses)
        made.bind((address, port))
        return made

    def listener(self, address, port):
        made = self.socket(address, port)
        made.listen()
        return made

    def accept(self, listener):
        accepted = self.enterContext(listener.accept()[0])
        accepted.settimeout(PATIENCE)
        return accepted

    def check_life(self, capabilities):
        self.assertEqual([int(self.status(field), 16) for field in ("CapPrm", "CapBnd")], [capabilities, 0])
        self.assertEqual(self.status("Groups"), "")
        self.assertEqual(Path(f"/proc/{self.process.pid}/mem").stat().st_uid, 0, "it is dumpable")
        shutil.rmtree(self.folder)
        self.assertEqual(self.process.wait(PATIENCE), 0)


class Names(Case):
    def setUp(self):
        super().setUp()
        Path("/etc/resolv.conf").write_text("")
        self.replace("names", NAMES)
        self.start("names", "0.0.0.0:5300")

    def start_dig(self, words, source=TASK):
        options = ["-r", "-b", source, "-p", "5300", "@127.0.0.2", "+tries=1", f"+timeout={PATIENCE}"]
        return subprocess.Popen(["dig", *options, *words.split()], stdout=subprocess.PIPE, text=True)

    def dig(self, words, source=TASK):
        return self.start_dig(words, source).communicate()[0]

    @staticmethod
    def answer(message):
        end = message.index(0, 12) + 5
        record = b"\xc0\x0c" + struct.pack("!HHIH4B", 1, 1, 60, 4, 192, 0, 2, 7)
        return message[:2] + struct.pack("!5H", 0x8180, 1, 1, 0, 0) + message[12:end] + record

    def test_dig_gets_the_names_of_the_current_file(self):
        self.assertEqual(self.dig("+noall +answer WEB.shop").split(), ["WEB.shop.", "0", "IN", "A", "10.0.0.2"])
        self.assertRegex(self.dig("web AAAA"), r"(?s)status: NOERROR.*ANSWER: 0")
        self.assertEqual(self.dig("+short -x 10.0.0.2"), "web.shop.\n")
        self.assertRegex(self.dig("many"), r"(?s)Truncated, retrying in TCP.*ANSWER: 200")
        self.assertIn("status: REFUSED", self.dig("web", STRANGER))
        self.replace("names", NAMES.replace("web 10.0.0.2", "web 10.0.0.3"))
        self.assertEqual(self.dig("+short web"), "10.0.0.3\n")
        self.replace("names", NAMES[:40])
        self.assertEqual(self.dig("+short web"), "10.0.0.3\n")
        self.check_life(0)

    def test_other_names_go_to_the_hosts_resolvers_or_the_tasks_own(self):
        self.assertIn("status: SERVFAIL", self.dig("example.test"))
        Path("/etc/resolv.conf").write_text("nameserver 127.0.0.53\n")
        for address, source in ("127.0.0.53", TASK), ("::1", OWN_SERVERS):
            server = self.socket(address, 53, socket.SOCK_DGRAM)
            self.assertIn("status: NXDOMAIN", self.dig("secret.test", ISOLATED))
            dig = self.start_dig("+short example.test", source)
            message, sender = server.recvfrom(512)
            self.assertIn(b"example", message)
            server.sendto(self.answer(message), sender)
            self.assertEqual(dig.communicate()[0], "192.0.2.7\n")
        listener = self.listener("127.0.0.53", 53)
        dig = self.start_dig("+short +tcp example.test")
        connection = self.accept(listener)
        reply = self.answer(connection.recv(512)[2:])
        connection.sendall(struct.pack("!H", len(reply)) + reply)
        self.assertEqual(dig.communicate()[0], "192.0.2.7\n")

    def test_queries_in_one_segment_are_all_answered(self):
        client = self.socket(TASK)
        client.connect(RESPONDER)
        client.sendall((struct.pack("!H", len(query("web"))) + query("web")) * 3)
        client.shutdown(socket.SHUT_WR)
        with client.makefile("rb") as replies:
            self.assertEqual(replies.read().count(bytes([10, 0, 0, 2])), 3)

    def test_a_greedy_task_does_not_keep_another_from_its_answers(self):
        patient = self.socket(ISOLATED)
        patient.connect(RESPONDER)
        for _ in range(100):
            self.socket(TASK).connect(RESPONDER)
        greedy, modest = self.socket(TASK, kind=socket.SOCK_DGRAM), self.socket(ISOLATED, kind=socket.SOCK_DGRAM)
        for _ in range(10):
            for _ in range(2000):
                greedy.sendto(query("many"), RESPONDER)
            modest.sendto(query("web"), RESPONDER)
            self.assertEqual(modest.recv(512)[-4:], bytes([10, 0, 0, 2]))
            # In every round, since a connection that is idle for ten seconds is closed.
            patient.sendall(struct.pack("!H", len(query("web"))) + query("web"))
            self.assertEqual(patient.recv(512)[-4:], bytes([10, 0, 0, 2]))


class Ports(Case):
    """As on a node, nftables leads port 80 of the relay address to a task, which listens on port 8080."""

    def setUp(self):
        super().setUp()
        (self.folder / "status").mkdir(0o700)
        self.serial = 0
        self.start("ports", "127.0.0.2")

    def refused(self):
        """The lines of the status of the last request; None until there is one."""
        path = self.folder / "status/held"
        lines = path.read_text().splitlines() if path.exists() else []
        return lines[2:-1] if f"serial {self.serial}" in lines else None

    def hold(self, *ports):
        self.serial += 1
        lines = "".join(f"port {port}\n" for port in ports)
        self.replace("ports", f"conclave-ports\nserial {self.serial}\n{lines}end\n")
        self.await_true(lambda: self.refused() is not None)
        return self.refused()

    def test_a_held_port_refuses_programs_and_clients_until_it_is_released(self):
        # A server leaves a connection in TIME_WAIT.
        server, client = self.listener("0.0.0.0", 81), self.socket("127.0.0.1")
        client.connect(("127.0.0.1", 81))
        for one in self.accept(server), client, server:
            one.close()
        self.assertEqual(self.hold("tcp 81 %", "udp 81 %", "tcp 82 127.0.0.1", "tcp 83 ::1"), [])
        for address, port in ("0.0.0.0", 81), ("127.0.0.1", 81), ("::1", 81), ("0.0.0.0", 82), ("::1", 83):
            self.assertRaisesRegex(OSError, "in use", self.listener, address, port)
        for address in "0.0.0.0", "::1":
            self.assertRaisesRegex(OSError, "in use", self.socket, address, 81, socket.SOCK_DGRAM)
        self.assertRaises(ConnectionRefusedError, self.socket("127.0.0.1").connect, ("127.0.0.1", 81))
        with self.assertRaises(ConnectionResetError):
            relayed = self.socket("::1")
            relayed.connect(("::1", 81))
            relayed.recv(1)
        self.listener("127.0.0.3", 82)
        self.assertEqual(self.hold(), [])
        self.listener("::", 81)
        self.check_life(1 << 10)

    def test_a_port_in_use_on_either_side_is_reported_and_tried_again(self):
        others = [self.listener("127.0.0.1", 84), self.listener("::1", 85)]
        in_use = [f"refused tcp {port} % {errno.EADDRINUSE}" for port in (84, 85)]
        lasting = [f"refused tcp 86 192.0.2.1 {errno.EADDRNOTAVAIL}", f"refused udp 87 x {errno.EINVAL}"]
        self.assertEqual(self.hold("tcp 84 %", "tcp 85 %", "tcp 86 192.0.2.1", "udp 87 x"), in_use + lasting)
        for other in [*others, self.listener("0.0.0.0", 85)]:
            other.close()
        self.await_true(lambda: self.refused() == lasting)

    def test_a_stream_is_relayed_with_back_pressure_and_half_close(self):
        self.assertEqual(self.hold("tcp 80 %"), [])
        server, client = self.listener("127.0.0.3", 8080), self.socket("::1")
        client.connect(("::1", 80))
        task, block, sent = self.accept(server), os.urandom(1 << 16), bytearray()
        while select.select([], [client], [], 0.2)[1]:
            sent += block[: client.send(block)]
            self.assertLess(len(sent), 200 << 20, "the relay takes bytes that the task does not read")
        client.shutdown(socket.SHUT_WR)
        with task.makefile("rb") as stream:
            self.assertTrue(stream.read() == sent)
        writer = threading.Thread(target=lambda: (task.sendall(sent), task.close()))
        writer.start()
        with client.makefile("rb") as stream:
            self.assertTrue(stream.read() == sent)
        writer.join()

    def test_datagrams_come_back_to_their_client_from_the_address_that_it_asked(self):
        self.assertEqual(self.hold("udp 80 %"), [])
        task = self.socket("127.0.0.3", 8080, socket.SOCK_DGRAM)
        clients = {asked: self.socket("::1", kind=socket.SOCK_DGRAM) for asked in ("fd00::1", "fd00::2")}
        senders = []
        for asked, client in [*clients.items()] * 2:
            client.sendto(asked.encode() * 1000, (asked, 80))
            message, sender = task.recvfrom(65536)
            task.sendto(message[:7], sender)
            senders.append(sender)
            self.assertEqual(client.recvfrom(99), (asked.encode(), (asked, 80, 0, 0)))
        self.assertTrue(senders[:2] == senders[2:] and senders[0] != senders[1])


if __name__ == "__main__":
    if sys.argv[1] != "--inside":
        namespaces = ["--net", "--pid", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, __file__, "--inside", *sys.argv[1:]])
    PROGRAM = sys.argv[2]
    del sys.argv[1:3]
    os.umask(0o022)
    SETUP = """PATH=$PATH:/usr/sbin
        ip link set lo up; ip address add fd00::1 dev lo nodad; ip address add fd00::2 dev lo nodad
        file=$(mktemp); chmod 644 $file; mount --bind $file /etc/resolv.conf; rm $file
        nft 'table ip test { chain output { type nat hook output priority -100
            ip daddr 127.0.0.2 meta l4proto { tcp, udp } th dport 80 dnat to 127.0.0.3:8080; }; }'"""
    subprocess.run(["sh", "-ec", SETUP], check=True)
    unittest.main()
