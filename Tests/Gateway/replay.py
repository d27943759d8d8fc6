"""Sends the recorded requests of Docker's clients, and compares status, headers, shape and error messages."""

import base64
import json
import re
import socket
import time
import unittest
import urllib.parse
from contextlib import closing

import recordings
from deliberate import DIFFERENCES
from recordings import NAMED_KINDS, bytes_of, id_of, login_for, name_of
from shapes import differences, nearest, split_frames
from support import PATIENCE, Hosts, eventually

# The recordings that were not made on the first manager, by their numbers.
ASKED = {"025": "w1", "026": "w1", "027": "m2", "037": "w1", "039": "w1", "072": "w1"}


def rebase(read, sent, ours):
    """What a client that changed the spec `read` into `sent` would make of our spec."""
    if not all(isinstance(value, dict) for value in (read, sent, ours)):
        return ours if read == sent else sent
    return {key: rebase(read.get(key), value, ours.get(key)) for key, value in sent.items()}


@unittest.skipUnless(recordings.FOLDER.is_dir(), f"{recordings.FOLDER} is absent")
class Replay(unittest.TestCase):
    def setUp(self):
        self.hosts = self.enterContext(Hosts())
        self.hosts.boot("m1=docker w1=none m2=none")
        for name in self.hosts.names:
            self.hosts.start_daemon(name)
            self.hosts.start_gateway(name)
        self.hosts.start_registry("m1")
        self.api = self.hosts.api("m1")
        self.recordings = recordings.load()
        self.ours = recordings.Counterparts(self.api, self.recordings)
        self.began = int(time.time())
        self.credentials = {}
        self.session = None

    def test_the_recordings_differ_only_where_that_is_deliberate(self):
        findings = set()
        for name, exchanges in self.recordings.items():
            number = name.partition("-")[0]
            with self.subTest(name):
                self.prepare(number)
                for exchange in exchanges:
                    request = exchange["req"]
                    route = re.sub(r"^(/(?!swarm)\w+)/(?!create|json|prune)[^/]+", r"\1/ID", request["path"])
                    for finding in self.replay(self.hosts.api(ASKED.get(number, "m1")), exchange):
                        findings.add(f"{request['method']} {route}: {finding} in {number}")
        explained = {
            pattern: {finding for finding in findings if re.fullmatch(pattern + r"( in \w+)?", finding)}
            for row in DIFFERENCES.values()
            for pattern in row
        }
        faults = sorted(findings.difference(*explained.values()))
        faults += [f"no longer differs: {pattern}" for pattern, found in explained.items() if not found]
        if faults:
            self.fail("\n" + "\n".join(faults))

    # ---- What happened between the recordings

    def prepare(self, number):
        match number:
            case "025" | "026" | "027":
                token = self.api.get("/swarm")["JoinTokens"]["Manager" if number == "027" else "Worker"]
                self.credentials["JoinToken"] = token[:-3] + "zzz" if number == "025" else token
                self.ours.texts["10.0.0.11:2377"] = self.node("m1")["ManagerStatus"]["Addr"]
            case "029":
                self.await_role("m2", is_manager=True)
            case "035":
                self.set_autolock(False)
            case "057":
                self.api.update("/nodes/w1", {"Availability": "drain"})
            case "059" | "061":
                self.await_role("w1", is_manager=number == "059")
            case "072":
                self.await_role("m2", is_manager=False)
            case "074":
                self.hosts.api("m2").call("POST", "/swarm/leave")
                # A node that has just changed its role may be silent for 50 seconds.
                left = ("w1", "m2")
                eventually(lambda: all(self.node(n)["Status"]["State"] == "down" for n in left), left, 50 + PATIENCE)
            case "216":
                self.remove_services("regf")
            case "230":
                self.remove_services("noimg", "cli20")
            case "244":
                template = self.api.get("/services/prog")["Spec"]["TaskTemplate"]
                self.api.update("/services/prog", {"TaskTemplate": template | {"ForceUpdate": 1}})
            case "300":
                self.remove_services("many", "prog", "glob", "quiet", "job", "reg", "reg2")
            case "314":
                self.remove_services("full_web", "full_agent")
            case "430":
                self.api.call("DELETE", "/configs/" + self.ours.create("configs", {"Name": "ev", "Data": "eA=="}))
            case "444":
                self.ours.create("configs", {"Name": "cfgt", "Data": "eA=="})
            case "506":
                # The service cc was made anew.
                self.ours.forget("services", "containers")
            case "600":
                self.set_autolock(True)
                self.credentials["UnlockKey"] = self.api.get("/swarm/unlockkey")["UnlockKey"]
                self.set_autolock(True, "&rotateManagerUnlockKey=true")
                self.unlock_key = self.api.get("/swarm/unlockkey")["UnlockKey"]
                self.hosts.start_daemon("m1")
            case "604":
                self.credentials["UnlockKey"] = self.unlock_key
            case "700":
                self.api.call("POST", "/swarm/init", {"ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": "10.0.0.11"})
                self.ours.ids.clear()

    def node(self, name):
        return self.api.get(f"/nodes/{name}")

    def await_role(self, name, is_manager):
        def has_role():
            is_listed = self.node(name).get("ManagerStatus", {}).get("Reachability") == "reachable"
            return is_listed == self.hosts.api(name).get("/info")["Swarm"]["ControlAvailable"] == is_manager

        eventually(has_role, f"the role of {name}")

    def set_autolock(self, is_on, options=""):
        self.api.update("/swarm", {"EncryptionConfig": {"AutoLockManagers": is_on}}, options)

    def remove_services(self, *names):
        for name in names:
            self.api.ask("DELETE", f"/services/{name}")

    # ---- Requests

    def target_of(self, request, recorded):
        query = dict(urllib.parse.parse_qsl(request["query"], keep_blank_values=True))
        self.ours.provide([request["path"], query, request.get("body")])
        path, query = self.ours.translate([request["path"], query])
        if "version" in query:
            current = self.api.get(path.removesuffix("/update"))["Version"]["Index"]
            query["version"] = current - ("out of sequence" in str(recorded.get("body")))
        if path == "/events":
            query |= {"since": self.began, "until": int(time.time()) + 1}
        prefix = f"/v{request['apiVersion']}" if request["apiVersion"] else ""
        return prefix + path + ("?" + urllib.parse.urlencode(query) if query else "")

    def body_of(self, request, recorded):
        body = self.ours.translate(request.get("body"))
        if "bodyTrimmedFrom" in request:
            # The largest value that Swarm takes, or one byte more.
            value = b"x" * (511_999 if recorded["status"] == 201 else 512_000)
            return json.loads(body.partition(',"Data"')[0] + "}") | {"Data": base64.b64encode(value).decode()}
        if request["path"] == "/swarm/update":
            return rebase(self.swarm_spec, body, self.api.get("/swarm")["Spec"])
        if isinstance(body, dict):
            return {key: self.credentials.get(key, value) for key, value in body.items()}
        return body and body.encode()

    def replay(self, api, exchange):
        """Yields each way in which the answer differs."""
        request, recorded = exchange["req"], exchange["resp"]
        method, path = request["method"], request["path"]
        if self.session and not path.endswith("/resize"):
            yield from self.finish_session()
        if method == "GET" and recorded["status"] == 200:
            self.ours.provide(recorded.get("body"), (*NAMED_KINDS, "containers"))
            if path.startswith(("/services/", "/tasks", "/containers")):
                self.ours.settle()
        headers = {key: value for key, value in request["headers"].items() if key != "Content-Length"}
        headers |= login_for(self.ours.translate(request))
        target = self.target_of(request, recorded)
        if "_up-to-date" in target and recorded.get("body"):
            # Right after its update, a service looks settled until the leader has begun to replace the tasks.
            eventually(lambda: api.get(target), "a task of the new spec")
            self.ours.settle()
        connection = self.enterContext(closing(api.send(method, target, self.body_of(request, recorded), headers)))
        channel = self.enterContext(connection.sock.dup())
        response = self.enterContext(connection.getresponse())
        if response.status != recorded["status"]:
            said = f": {response.read().decode().strip()}" if response.status >= 400 else ""
            yield f"status {response.status}, not {recorded['status']}{said}"
        else:
            yield from self.compare_headers(recorded["headers"], response)
            if response.status == 101 and path.startswith("/exec"):
                self.session = exchange, channel, response
                return
            yield from self.compare_content(exchange, response)
        for opened in (response, channel, connection):
            opened.close()

    # ---- Answers

    def compare_headers(self, recorded, response):
        for name in ("Api-Version", "Ostype", "Server", "Docker-Experimental", "Upgrade"):
            if name in recorded and not response.getheader(name):
                yield f"the header {name} is missing"
        wanted, found = (headers.get("Content-Type", "").partition(";")[0] for headers in (recorded, response.headers))
        if wanted and wanted != found:
            yield f"the content type is {found}, not {wanted}"

    def compare_content(self, exchange, response):
        request, recorded = exchange["req"], exchange["resp"].get("body", "")
        path = request["path"]
        if response.status >= 400:
            said, wanted = response.read().decode(), self.ours.translate(recorded)
            if isinstance(wanted, dict):
                said, wanted = json.loads(said)["message"], wanted["message"]
            if said != wanted:
                yield f"says {said!r}, not {wanted!r}"
        elif path == "/events":
            events = [json.loads(line) for line in response.read().splitlines()]
            for event in (json.loads(text) for _, text in exchange["stream"]):
                alike = [e for e in events if all(e[key] == event[key] for key in ("Type", "Action", "scope"))]
                yield from nearest(event, alike, f"{event['scope']} {event['Type']} {event['Action']}")
        elif path.endswith("/logs"):
            head = response.read(8)
            line = split_frames(head + response.read(int.from_bytes(head[4:]))).get(1, b"")
            wanted = bytes_of(recorded or exchange["stream"][0][1])[8:].partition(b"\n")[0]
            if not line or re.findall(rb"[\w.]+=", line) != re.findall(rb"[\w.]+=", wanted):
                yield f"the first line is {line}, unlike {wanted}"
        elif "stream" in exchange:
            return
        elif recorded in ("", "OK"):
            if (body := response.read().decode()) != recorded:
                yield f"the body is {body!r}, not {recorded!r}"
        else:
            answered = json.loads(response.read())
            self.learn(path, response.status, recorded, answered)
            if isinstance(recorded, list) and isinstance(answered, list):
                yield from self.compare_lists(request, recorded, answered)
            else:
                yield from differences(self.ours.translate(recorded), answered)

    def learn(self, path, status, recorded, answered):
        if status == 201:
            self.ours.ids[id_of(recorded)] = id_of(answered)
        elif path == "/swarm/init":
            self.ours.ids[recorded] = answered
        elif path == "/swarm":
            self.swarm_spec = recorded["Spec"]
        elif path == "/info" and recorded["Swarm"]["NodeID"]:
            self.ours.ids[recorded["Swarm"]["NodeID"]] = answered["Swarm"]["NodeID"]
        elif path.startswith("/distribution"):
            self.ours.texts[recorded["Descriptor"]["digest"]] = answered["Descriptor"]["digest"]

    def compare_lists(self, request, recorded, answered):
        is_named = request["path"][1:] in NAMED_KINDS
        for item in self.ours.translate(recorded):
            key = name_of if is_named else (lambda each: each.get("ServiceID") or id_of(each))
            alike = [other for other in answered if key(other) == key(item)]
            yield from nearest(item, alike, f"[{name_of(item)}]" if is_named and not alike else "[]")
        if is_named and "%22" in request["query"]:
            for name in set(map(name_of, answered)) - set(map(name_of, recorded)):
                yield f"[{name}] passes the filter"

    def finish_session(self):
        """Plays the client's side of an exec, once its terminal has been resized."""
        (exchange, channel, response), self.session = self.session, None
        if exchange["req"]["body"]["Tty"]:
            # As in Docker, input can overtake a resize. The recorded user typed seconds after the prompt.
            response.fp.peek()
            time.sleep(PATIENCE / 20)
        for _, direction, data in exchange["stream"]:
            if direction == ">":
                channel.sendall(bytes_of(data))
            elif direction == ">EOF":
                channel.shutdown(socket.SHUT_WR)
        output = response.fp.read()
        wanted = b"".join(bytes_of(data) for _, direction, data in exchange["stream"] if direction == "<")
        if exchange["req"]["body"]["Tty"]:
            # Prompts and echoes interleave by chance.
            is_same = all(word in output for word in re.findall(rb"ext-value|\d+ \d+\r\n", wanted))
        else:
            is_same = split_frames(output) == split_frames(wanted)
        if not is_same:
            yield f"the output is {output}, not {wanted}"
