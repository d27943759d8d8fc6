"""A deployer tries the public stack files and Compose files, and each piece of advice is followed."""

import json
import os
import re
import shlex
import shutil
from collections import Counter

from cluster import TOP, Skipped, booted, expect

DATA = TOP / (os.environ.get("CONCLAVE_TEST_DATA") or "../shared/data")
# What a file that keeps --root may ask for. Each gives a task its host, or every value there.
REALLY_ROOT = (
    r"the engine's socket|the capability (CAP_)?(ALL|SYS_ADMIN|SYS_MODULE|SYS_RAWIO|DAC_READ_SEARCH)"
    r"|the path (/+|/(dev|etc|proc|root|run|sys|var|var/run|var/lib|var/lib/docker(/\w+)?|usr|lib|bin|boot)/?|\S+\.sock)[,;. ]"
)


def rows(path):
    return [line.split("\t") for line in path.read_text().splitlines()[1:]]


def without(service, key, is_meant):
    """Drops the entries of a list or a map."""
    held = service.get(key) or []
    kept = [each for each in held if not is_meant(each)]
    service[key] = {name: held[name] for name in kept} if isinstance(held, dict) else kept


def source_of(mount):
    return (mount.get("source", "") if isinstance(mount, dict) else mount.split(":")[0]).rstrip("/")


def edit(file, service, words):
    """Makes the change that the advice describes."""
    name = words.split()[-1]
    if words == "set x-conclave-docker-api: discover":
        service["x-conclave-docker-api"] = "discover"
    elif found := re.fullmatch(r"mount (.*) read-only", words):
        without(service, "volumes", lambda mount: source_of(mount) == found[1])
        service["volumes"].append(f"{found[1]}:{found[1]}:ro")
    elif found := re.fullmatch(r"replace (.*) by a volume or a config|write (.*) without .*", words):
        without(service, "volumes", lambda mount: source_of(mount) == (found[1] or found[2]).rstrip("/"))
    elif found := re.fullmatch(r"make volume (\S+) external.*", words):
        for key, volume in file["volumes"].items():
            if found[1] in ((volume or {}).get("name"), f"{found[1].partition('_')[0]}_{key}"):
                file["volumes"][key] = {"external": True, "name": found[1]}
    elif words.startswith(("remove the volume driver", "remove a volume's options")):
        file["volumes"] = {
            key: {"name": each["name"]} if "{{" in str(each) else each for key, each in file["volumes"].items()
        }
    elif found := re.fullmatch(r"begin the volume (.*) with (\S+)", words):
        for volume in file["volumes"].values():
            if (volume or {}).get("name") == found[1]:
                volume["name"] = found[2] + found[1]
    elif words.startswith("use a network of the stack"):
        service.pop("network_mode", None)
        service["networks"] = ["default"]
    elif words.startswith("remove the propagation"):
        service["volumes"] = [
            mount | {"bind": {}} if isinstance(mount, dict) else re.sub(f"[:,]{name}", "", mount)
            for mount in service["volumes"]
        ]
    elif words.startswith("remove the log"):
        service.pop("logging", None)
    elif words in ("remove the devices", "remove a negative oom_score_adj"):
        service.pop(name, None)
    else:
        keys = {"capability": "cap_add", "kernel": "sysctls", "ulimit": "ulimits", "container": "labels"}
        without(service, keys[words.split()[2]], lambda each: name.removeprefix("CAP_") in each)


class Trial:
    """One file, from the first attempt to its deploy."""

    def __init__(self, cluster, credential, corpus, number):
        self.cluster, self.stack, self.file = cluster, f"{corpus.name[0]}{number}", None
        self.folder = cluster.folder.parent / self.stack / "a/b/c/d"
        self.folder.mkdir(parents=True)
        shutil.copy(corpus / f"files/{number}.yml", self.folder / "stack.yml")
        self.variables = [f"CONCLAVE_CREDENTIAL={credential}", "HOME=/srv/home"]
        self.remedies = set()
        for _, kind, what in (row for row in rows(corpus / "needs.tsv") if row[0] == number):
            if kind == "variable":
                self.variables.append(what)
            elif kind in ("file", "env_file"):
                path = (self.folder / what).resolve()
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text("DUMMY=1\n")
            else:
                cluster.run("m1", f"echo x | conclave {kind} create {shlex.quote(what)} {'-' * (kind != 'network')}")

    def run(self, line, as_administrator=False):
        variables = shlex.join(self.variables[as_administrator:])
        prefix = "" if as_administrator else "-u CONCLAVE_HOST"
        return self.cluster.run("m1", f"cd {self.folder}; env {prefix} {variables} conclave {line} </dev/null")

    def change_file(self, said, advice):
        import yaml  # The other scenarios run without it.

        self.remedies.add("edits")
        if self.file is None:
            self.file = yaml.safe_load(self.run("stack config -c stack.yml 2>/dev/null")[1])
        if found := re.search(r"may not (?:create|take) (\w+) (\S+)", said):
            held = self.file[found[1] + "s"]
            for key in [key for key, each in held.items() if (each or {}).get("name") == found[2]]:
                if "external: true" in advice:
                    held[key] = {"external": True, "name": found[2]}
                else:
                    del held[key]["name"]
        for name, words in re.findall(r"in service (\S+), ([^;]*)", advice):
            edit(self.file, self.file["services"][name.removeprefix(f"{self.stack}_")], words)
        (self.folder / "stack.yml").write_text(json.dumps(self.file))

    def follow(self, commands):
        """Runs the advised commands in their order, as an administrator."""
        *creations, allowing = commands.split(" FILE (unless it exists), then conclave ")
        for creation in creations:
            inspection = creation.replace(" create ", " inspect ", 1)
            self.cluster.must("m1", f"conclave {inspection} || echo x | conclave {creation} -")
        self.cluster.must("m1", f"conclave {allowing}")

    def outcome(self):
        deploy = f"stack deploy --resolve-image never -c stack.yml {self.stack}"
        if self.run(f"{deploy} --dry-run", as_administrator=True)[0] not in (0, 10):
            return "refused for an administrator too"
        is_promised = False
        for _ in range(30):
            code, said = self.run(deploy)
            if code == 0:
                return " and ".join(sorted(self.remedies)) or "nothing"
            advice = said.rpartition("try: ")[2]
            command = advice.partition("to run: conclave ")[2]
            expect(not is_promised and (command or "admits" in advice), f"{self.stack} has advice that works", said)
            if "admits" in advice:
                self.change_file(said, advice)
            if command:
                self.remedies.add("--root" if command.endswith("--root") else "allowances")
                self.follow(command)
            if "--root" in said:
                expect("root on every node" in said, "  which explains --root", said)
            if command.endswith("--root"):
                expect(re.search(REALLY_ROOT, said), "  and asks for it only to control the host", said)
            is_promised = bool(command) and not re.search(r"and \d+ more|first of several", advice)
        return expect(False, f"the advice for {self.stack} comes to an end", said)


def advice():
    """Every advised edit and command leads to a deploy, and --root is left only for files that control their host"""
    if not (DATA / "stacks").exists():
        raise Skipped(f"{DATA}/stacks is missing")
    # Without an engine no task starts: the files name real images, and mount the host's folders.
    with booted(m1="none") as cluster:
        credential = cluster.must("m1", "conclave user add ann --role deploy --all-stacks --key").split()[0]
        for corpus in [DATA / "stacks", DATA / "compose"]:
            counts = Counter()
            for number in [row[0] for row in rows(corpus / "expected.tsv") if row[1] == "accepted"]:
                trial = Trial(cluster, credential, corpus.resolve(), number)
                counts[trial.outcome()] += 1
                cluster.run("m1", f"conclave stack rm {trial.stack}")
            for outcome, count in counts.most_common():
                print(f"       {corpus.name}: {count} of {counts.total()}: {outcome}")
