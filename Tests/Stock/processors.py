"""A cluster of an amd64 host with Podman and an arm64 host with Docker."""

import base64
import json
from pathlib import Path

from guests import TOP
from networks import fetch_in, serve

REGISTRY = "127.0.0.1:5000"
CREATE = "conclave service create --detach --with-registry-auth --network none --stop-grace-period 0s --replicas 2"


def mixed_cluster(amd, arm):
    """an arm64 node joins, manages, runs tasks with secrets, and shares images and networks with an amd64 node"""
    token = amd.must("conclave swarm join-token -q worker")
    arm.must(f"""
        conclave swarm leave --force
        conclave swarm join --advertise-addr {arm.address} --token {token} {amd.address}""")
    platform = "conclave node inspect --format '{{.Description.Platform.Architecture}}' guest1 guest2"
    amd.check("the nodes name their processors", platform, "^x86_64\naarch64$", soon=True)
    amd.must("conclave node promote guest2")
    voters = "conclave status --format '{{range .Members}}{{.Voter}} {{end}}'"
    arm.check("the arm64 node becomes a manager", voters, "^true true$", soon=True)
    check_tasks(amd, arm)
    start_registry(amd, arm)
    check_images(amd)
    amd.must("conclave node demote guest1")
    arm.wait("conclave node ls --format '{{.Hostname}} {{.ManagerStatus}}'", "guest2 Leader")
    arm.must("systemctl restart conclaved")
    arm.wait("conclave secret ls", "api")
    arm.must("echo key-3 | conclave secret update --wait api -")
    arm.check("as the only manager it rotates for amd64", "conclave exec front.1 cat /run/secrets/api", "^key-3$")


def check_tasks(amd, arm):
    amd.must("echo key-1 | conclave secret create api -; conclave network create --driver overlay net")
    servers = [("front", "container", "guest1"), ("back", "container", "guest2"), ("program", "process", "guest2")]
    for name, runner, node in servers:
        secrets = "--secret api --verify 'grep -q ^key- /run/secrets/api'"
        serve(amd, name, runner, f"--network net {secrets} --constraint node.hostname=={node}")
    amd.wait_running("front", "back", "program")
    escape = "conclave exec program.1 sh -c 'uname -m; grep Seccomp: /proc/self/status; unshare --user true'"
    amd.check("the host program is in its sandbox", escape, r"^aarch64\nSeccomp:\s+2\n.*Operation not permitted")
    values = "for name in front back program; do conclave exec $name.1 cat /run/secrets/api; done"
    amd.check("each task has the secret", values, "^key-1\nkey-1\nkey-1$")
    amd.must("echo key-2 | conclave secret update --wait api -")
    arm.check("and takes its rotation", values, "^key-2\nkey-2\nkey-2$")
    there = fetch_in("front", "back:8080", "program:8080")
    amd.check("a task on amd64 reaches those on arm64", there, "^back@guest2.*program@guest2", soon=True)
    for name in ("back", "program"):
        arm.check(f"{name} reaches the task on amd64", fetch_in(name, "front:8080"), "^front@guest1", soon=True)
    arm.check("a long answer crosses the tunnel", fetch_in("back", "front:8080/?long") + " | wc -c", "^200000$")
    amd.must("conclave service rm back program")


def start_registry(amd, arm):
    """It runs on the arm64 host, and both hosts reach it at their loopback."""
    arm.must("cat >/srv/registry", (TOP / "Tools/Fixtures/registry").read_bytes())
    arm.must("cat >/srv/busybox-amd64", Path("/bin/busybox").read_bytes())
    orders = "printf 'ann x\\nplatforms /srv/busybox-amd64 /bin/busybox\\n'; sleep infinity"
    arm.must(f"""
        [ ! -e /run/said ] || exit 0
        systemd-run sh -c "({orders}) | python3 /srv/registry 5000 /dev/null >/run/said"
        systemd-run socat TCP-LISTEN:5000,bind={arm.address},fork TCP:{REGISTRY}""")
    login = {"auths": {REGISTRY: {"auth": base64.b64encode(b"ann:x").decode()}}}
    amd.must(
        f"""
        install -D /dev/stdin .docker/config.json
        printf '[[registry]]\\nlocation = "{REGISTRY}"\\ninsecure = true\\n' >/etc/containers/registries.conf.d/test.conf
        systemctl try-restart podman.service
        systemd-run socat TCP-LISTEN:5000,bind=127.0.0.1,fork TCP:{arm.address}:5000""",
        json.dumps(login).encode(),
    )
    arm.wait("cat /run/said", "published")


def check_images(manager):
    def machines(name):
        return f"for slot in 1 2; do conclave exec {name}.$slot busybox uname -m; done | sort"

    manager.must(f"{CREATE} --name both {REGISTRY}/busybox:both sleep 100000")
    manager.check("an image for two platforms runs on both", machines("both"), "^aarch64\nx86_64$", soon=True)
    for processor, machine in (("amd64", "x86_64"), ("arm64", "aarch64")):
        for tag in (processor, f"{processor}-index"):
            manager.must(f"{CREATE} --name only-{tag} --restart-condition none {REGISTRY}/busybox:{tag} sleep 100000")
            claim = f"the image {tag} runs only on {processor}"
            manager.check(claim, machines(f"only-{tag}"), f"^{machine}\n{machine}$", soon=True)
            manager.check("  and the other node says why", f"conclave service ps --no-trunc only-{tag}", "no variant")
            manager.must(f"conclave service rm only-{tag}")
    manager.must(f"conclave service update --update-monitor 1s --image {REGISTRY}/busybox:amd64 both")
    manager.check("an update to an image for amd64 moves the other task", machines("both"), "^x86_64\nx86_64$")
    manager.must("conclave service rm both")
