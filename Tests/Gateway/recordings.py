"""The recordings of a real Swarm, and the objects of this cluster that stand for the recorded ones."""

import base64
import json
import os
import re

from support import LOGIN, REGISTRY, ROOT, eventually, filters

FOLDER = ROOT / (os.environ.get("CONCLAVE_TEST_DATA") or "../shared/data") / "docker-api"
ID = re.compile(r"\b(?:[0-9a-f]{64}|[0-9a-z]{25}|[0-9a-f]{12})\b")
NAMED_KINDS = ("secrets", "configs", "networks", "services")
NEVER_RUN = ("noimg", "regf")


def load():
    """The exchanges of each recording, in the order of the names."""
    files = sorted(FOLDER.glob("*.jsonl"))
    return {file.stem: [json.loads(line) for line in file.read_text().splitlines()[1:]] for file in files}


def bytes_of(data):
    return base64.b64decode(data["b64"]) if isinstance(data, dict) else data.encode()


def login_for(request):
    """Our registry wants a login, unlike the recorded one."""
    login = base64.urlsafe_b64encode(json.dumps(LOGIN).encode()).decode()
    return {"X-Registry-Auth": login} if REGISTRY in json.dumps(request) else {}


def id_of(item):
    return item.get("ID") or item.get("Id")


def name_of(item):
    return item.get("Spec", item).get("Name")


class Counterparts:
    """Maps recorded IDs to ours. Not every command was recorded, so an unknown object is made from its description."""

    def __init__(self, api, recordings):
        self.api = api
        self.ids = {}
        self.texts = {"10.77.0.1:5000/centos": f"{REGISTRY}/busybox", "10.77.0.11": "10.0.0.11"}
        self.described = {}
        for exchanges in recordings.values():
            for exchange in exchanges:
                kind, body = exchange["req"]["path"].split("/")[1], exchange["resp"].get("body")
                for item in body if isinstance(body, list) else [body]:
                    if exchange["req"]["method"] == "GET" and isinstance(item, dict) and id_of(item):
                        self.describe(kind, item)

    def describe(self, kind, item):
        names = [id_of(item)]
        if kind == "containers":
            names += [id_of(item)[:12], item.get("Config", item)["Labels"]["com.docker.swarm.task.id"]]
        for name in names:
            self.described.setdefault(name, (kind, item))

    def forget(self, *kinds):
        for name, (kind, _) in self.described.items():
            if kind in kinds:
                self.ids.pop(name, None)

    def translate(self, value):
        text = ID.sub(lambda found: self.ids.get(found[0], found[0]), json.dumps(value))
        for recorded, ours in self.texts.items():
            text = text.replace(recorded, ours)
        return json.loads(text)

    def provide(self, value, kinds=(*NAMED_KINDS, "tasks", "containers")):
        """Gives each object that the value mentions a counterpart."""
        for name in ID.findall(json.dumps(value)):
            kind, item = self.described.get(name, (None, None))
            if name in self.ids or kind not in kinds:
                continue
            if kind == "containers":
                self.provide_container(item)
            elif kind == "tasks":
                self.provide(item["ServiceID"])
                self.ids[name] = self.api.get("/tasks?" + filters(service=self.ids[item["ServiceID"]]))[0]["ID"]
            elif "PreviousSpec" in item:
                self.ids[name] = self.create(
                    kind, item["PreviousSpec"] | {"Labels": item["Spec"]["Labels"] | {"old": ""}}
                )
                self.provide(item["Spec"])
                self.api.update(f"/services/{self.ids[name]}", self.translate(item["Spec"]))
            elif kind != "networks":
                self.ids[name] = self.create(kind, item["Spec"])
            elif item["Scope"] == "swarm" and not item["Ingress"]:
                self.ids[name] = self.create(kind, {key: item[key] for key in ("Name", "Driver", "Labels")})

    def create(self, kind, spec):
        held = self.api.ask("GET", f"/{kind}/{spec['Name']}")
        if held.status == 200 and name_of(held.json) == spec["Name"]:
            return id_of(held.json)
        self.provide(spec)
        spec = self.translate(spec) | ({"Data": "dmFsdWU="} if kind == "secrets" else {})
        made = id_of(self.api.call("POST", f"/{kind}/create", spec, login_for(spec)))
        self.settle()
        return made

    def provide_container(self, item):
        labels = item.get("Config", item)["Labels"]
        self.provide(labels["com.docker.swarm.service.id"])
        own = {key: value for key, value in labels.items() if not key.startswith("com.docker.swarm.")}
        program = {"Image": "centos", "Args": ["sleep", "9999"], "Labels": own, "StopGracePeriod": 0}
        names = sorted(set(item["NetworkSettings"]["Networks"]) - {"bridge"})
        networks = [{"Target": self.create("networks", {"Name": name, "Driver": "overlay"})} for name in names]
        template = {"ContainerSpec": program, "Networks": networks}
        spec = {"Name": labels["com.docker.swarm.service.name"], "TaskTemplate": template}
        task = self.api.running(self.create("services", spec))[0]
        container = task["Status"]["ContainerStatus"]["ContainerID"]
        self.ids[labels["com.docker.swarm.task.id"]] = task["ID"]
        self.ids |= {item["Id"]: container, item["Id"][:12]: container[:12]}

    def settle(self):
        """Waits until no service is on its way, so that no answer depends on the machine's speed."""

        def is_settled(service):
            if name_of(service) in NEVER_RUN:
                return any(
                    task["Status"].get("Err") for task in self.api.get("/tasks?" + filters(service=service["ID"]))
                )
            status = service["ServiceStatus"]
            if "JobStatus" in service:
                return status.get("CompletedTasks")
            is_updating = service.get("UpdateStatus", {}).get("State") in ("updating", "rollback_started")
            return status["RunningTasks"] == status["DesiredTasks"] > 0 and not is_updating

        def unsettled():
            return [name_of(service) for service in self.api.get("/services?status=true") if not is_settled(service)]

        eventually(lambda: not unsettled(), unsettled)
