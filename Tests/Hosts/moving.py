"""Stacks move from a real Docker Swarm into the cluster, and back.

Swarm's ingress ports and virtual addresses need IPVS, which some kernels lack, so requests use host ports and dnsrr.
"""

import itertools
import json
import os
import re
import shlex
from contextlib import contextmanager

from cluster import CURL, DETACHED, SCALE, booted, expect, fetched, within
from postgres import postgres_folder

MOVE = "conclave import swarm --journal /srv/journal"
PUBLIC = {"public": {"external": True}}
DNSRR = {"endpoint_mode": "dnsrr"}
CRON = {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 3 29 2 *"}
# What the command says when it begins each stage, there and back.
STAGES = ["Checking", "copied", "Removing Swarm's services", "Removing Swarm's networks", "Creating the services"]
STAGES += ["Waiting until they are healthy"]
STAGES_BACK = ["Taking", "Removing the cluster's services", "Removing the cluster's networks"]
STAGES_BACK += ["Creating Swarm's networks", "Waiting until they are healthy"]


def service(*command, **keys):
    return {"image": "centos", "init": True, "command": command or ["sleep", "1d"], **keys}


class Swarm:
    """A Docker Swarm on the cluster's own two hosts."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.must("docker swarm init --advertise-addr 10.0.0.11 --default-addr-pool 10.20.0.0/16")
        self.must(f"docker swarm join --token {self.must('docker swarm join-token -q worker')} 10.0.0.11", "w1")
        self.must("docker network create -d overlay public; printf s3cret >/srv/password")

    def line(self, line, host):
        return f"export DOCKER_HOST=unix://{self.cluster.folder}/{host}/engine/engine.sock DOCKER_CONFIG=/srv; {line}"

    def run(self, line, host="m1"):
        return self.cluster.run(host, self.line(line, host))

    def must(self, line, host="m1"):
        return self.cluster.must(host, self.line(line, host))

    def deploy(self, stack, services, **rest):
        text = json.dumps({"version": "3.8", "services": services, **rest})
        self.must(f"cat >{stack}.yml <<'END'\n{text}\nEND\ndocker stack deploy -c {stack}.yml {stack}")

    def replicas(self, tool):
        return sorted(self.must(f"{tool} service ls --format '{{{{.Name}}}} {{{{.Replicas}}}}'").splitlines())

    def await_tasks(self):
        def lacking():
            return [row for row in self.replicas("docker") if not re.search(r"_once |\b(\d+)/\1\b", row)]

        within(90, "Swarm runs its services", lacking)

    def containers(self):
        return [sorted(self.must("docker ps -q", host).split()) for host in self.cluster.hosts]

    def specs(self):
        """Swarm's specs, with their networks by name."""
        text = self.must("docker service inspect --format '{{json .Spec}}' $(docker service ls -q)")
        for row in self.must("docker network ls --no-trunc --format '{{.ID}} {{.Name}}'").splitlines():
            text = text.replace(*row.split())
        return {spec["Name"]: spec for spec in map(json.loads, text.splitlines())}

    def is_refused(self, options, words, claim):
        before = self.containers()
        code, said = self.run(f"{MOVE} {options}")
        expect(
            code not in (0, 10, 11) and all(word in said for word in words) and self.containers() == before, claim, said
        )

    def kill_at(self, options, stage):
        """Kills the command as soon as it announces a stage."""
        self.must(
            f": >said; {MOVE} {options} >said 2>&1 & "
            f"until grep -q {shlex.quote(stage)} said; do kill -0 $! || {{ cat said; exit 1; }}; sleep 0.02; done; kill -KILL $!"
        )

    def expect_no_restart(self, stacks):
        before = self.containers()
        for stack in stacks * 2:
            said = self.must(f"conclave stack deploy --wait --timeout {60 * SCALE}s -c {stack}.yml {stack}")
            expect(
                self.containers() == before and "this deploy takes" not in said,
                f"the file of {stack} restarts nothing",
                said,
            )


@contextmanager
def beside_swarm(**others):
    with booted(m1="swarm", w1="swarm", **others) as cluster:
        yield Swarm(cluster)


def deploy_shop(swarm):
    """A stack with much that Docker's client spells in its own way, and with work that is done."""
    count = ["sh", "-c", "echo ran >>/runs/$$0"]
    runs = {"volumes": ["/srv/runs:/runs"]}
    on_w1 = {"placement": {"constraints": ["node.labels.disk == ssd"]}}
    web = service(
        "httpd",
        "-f",
        "-h",
        "/data",
        environment={"Z": "1", "A": "2"},
        ports=["81", {"target": 80, "published": 8080, "mode": "host"}, "82:82"],
        networks={"public": None, "default": {"aliases": ["www", "front"]}},
        secrets=["password", {"source": "password", "target": "/etc/password", "mode": 0o400}],
        configs=["page"],
        volumes=["data:/data", {"type": "tmpfs", "target": "/cache"}],
        cap_add=["net_admin", "CHOWN"],
        ulimits={"nproc": 1000, "nofile": 1000},
        restart="always",
        deploy={"resources": {"limits": {"memory": "100M"}}},
    )
    services = {
        "web": web,
        "agent": service(deploy={"mode": "global"}, networks=["host"]),
        "job": service(*count, "job", deploy={"mode": "replicated-job", **on_w1}, **runs),
        "all": service(*count, "all", deploy={"mode": "global-job", **on_w1}, **runs),
        "cron": service(
            *count, "cron", deploy={"replicas": 0, "labels": CRON, "restart_policy": {"condition": "none"}}, **runs
        ),
        "once": service(*count, "once", deploy={"restart_policy": {"condition": "none"}, **on_w1}, **runs),
    }
    swarm.must("mkdir /srv/runs", "w1")
    # So web starts on w1 without a constraint, beside the containers that the jobs leave there.
    swarm.must("docker node update --label-add disk=ssd w1; docker node update --availability pause m1")
    files = {"secrets": {"password": {"file": "password"}}, "configs": {"page": {"file": "password"}}}
    networks = PUBLIC | {"host": {"external": True}, "default": {"ipam": {"config": [{"subnet": "172.30.0.0/24"}]}}}
    swarm.deploy("shop", services, networks=networks, volumes={"data": None}, **files)
    within(60, "the jobs have run", lambda: len(swarm.must("ls /srv/runs", "w1").split()) != 3)
    swarm.must("docker node update --availability active m1")


def swarm_short():
    """A stack moves with its data, labels and ports; its file restarts nothing; and it goes back as it was."""
    with beside_swarm() as swarm:
        deploy_shop(swarm)
        swarm.must("""echo '{"TITLE": "News"}' >/srv/settings""")
        blog = service(networks=["public"], secrets=["settings"])
        blog["deploy"] = {"labels": {"conclave.secret.blog_settings.env": "*"}}
        swarm.deploy("blog", {"web": blog}, networks=PUBLIC, secrets={"settings": {"file": "settings"}})
        swarm.await_tasks()
        within(
            60, "both hosts run a task of the global service", lambda: "shop_agent 2/2" not in swarm.replicas("docker")
        )
        home = swarm.must("docker service ps -f desired-state=running --format '{{.Node}}' shop_web")
        for host in swarm.cluster.hosts:
            text = "precious" if host == home else "stale"
            swarm.must(
                f"docker run --rm --network none -v shop_data:/data centos sh -c 'echo {text} >/data/index.html'", host
            )
        specs = swarm.specs()

        def expect_state(event):
            page = f"{CURL} -m {3 * SCALE} {swarm.cluster.address(home)}:8080"
            within(30, f"{home} serves the data {event}", lambda: {swarm.run(page, "outside")[1]} - {"precious"})
            runs = swarm.must("cat /srv/runs/*", "w1")
            expect(runs.split() == ["ran"] * 3, f"no job has run again {event}", runs)

        swarm.is_refused(
            "--stack shop", ["network public", "--stack blog --stack shop"], "a shared network ties stacks"
        )
        said = swarm.must(f"{MOVE} --all-stacks")
        expect(not swarm.must("docker service ls -q"), "Swarm has no service left", said)
        expect_state("after the move")
        ports = swarm.must("conclave service ls -f name=shop_web --format '{{.Ports}}'")
        expect("30000->81" in ports, "a port that Swarm has chosen keeps its number", ports)
        pins = swarm.must("conclave service inspect shop_web shop_job --format '{{json .Spec.TaskTemplate.Placement}}'")
        expect("node.id" not in pins and "disk" in pins, "the services have their own constraints, and no others", pins)
        variables = swarm.must("conclave exec blog_web.1 env")
        expect("TITLE=News" in variables, "a label makes variables of a document", variables)
        swarm.expect_no_restart(["shop"])
        within(45, "there is no problem", swarm.cluster.problems)
        swarm.must("conclave service update -d --secret-add 'source=blog_settings,env=*' shop_cron")
        words = ["service shop_cron has changed since the move"]
        swarm.is_refused("--back --all-stacks", words, "a document that Swarm's spec lacks holds the way back up")
        swarm.must("conclave service rollback -d shop_cron")
        swarm.kill_at("--back --all-stacks", "Removing the cluster's networks")
        said = swarm.must(f"{MOVE} --back --all-stacks")
        expect(f"shop_web is pinned to {home}" in said, "the way back says that it pins the service with data", said)
        expect_state("after the way back")
        now = swarm.specs()
        for name in ["blog_web", "shop_agent"]:
            expect(now[name] == specs[name], f"{name} is as it was", f"{now[name]}\n{specs[name]}")
        left = swarm.must("conclave service ls -q; conclave network ls -q -f name=public; ls /srv/journal")
        expect(left == "lock", "neither the cluster nor the journal keeps the stacks", left)


def swarm_checks():
    """All that would fail is found before the first stop; a move that fails all the same goes back by itself."""
    with beside_swarm() as swarm:
        on_w1 = {"placement": {"constraints": ["node.hostname==w1"]}}
        cache = service("sh", "-c", "echo x >/data/dump; exec sleep 1d", volumes=["/data", "/empty"], deploy=on_w1)
        swarm.deploy("cache", {"db": cache})
        app = service(volumes=["data:/data"], ports=["8080:80"], secrets=["key"], deploy=on_w1)
        rest = {"volumes": {"data": None}, "secrets": {"key": {"file": "password"}}}
        swarm.must("setsid busybox httpd -f -p 8080 </dev/null >/dev/null 2>&1 & echo $! >/srv/squatter")
        swarm.deploy("app", {"web": app}, networks={"default": {"attachable": True}}, **rest)
        # It runs only where its node has Swarm's ID.
        picky = service("sh", "-c", 'test "$$ID" = "$$(cat /srv/id)" && exec sleep 1d')
        picky |= {"volumes": ["/srv:/srv:ro"], "environment": {"ID": "{{.Node.ID}}"}, "deploy": on_w1}
        swarm.must("docker info --format '{{.Swarm.NodeID}}' >/srv/id", "w1")
        swarm.deploy("picky", {"web": picky})
        swarm.await_tasks()

        swarm.is_refused("--stack none", ["no stack none"], "an unknown stack is named")
        swarm.is_refused("--stack cache", ["unnamed volume", "at /data on w1"], "a written unnamed volume is named")
        expect("/empty" not in swarm.run(f"{MOVE} --stack cache")[1], "an unwritten one is not")
        swarm.must("docker run -d --name backup --network app_default -v app_data:/data --init centos sleep 1d", "w1")
        words = ["backup on w1 uses network app_default", "also writes to volume app_data", "8080/tcp"]
        swarm.is_refused("--stack app", words, "a plain container and a taken port are named")
        swarm.must(
            "docker network disconnect app_default backup; docker tag centos kept; docker tag standin centos", "w1"
        )
        swarm.must("kill $(cat /srv/squatter)")
        swarm.is_refused("--stack app", ["no longer the image"], "a tag that has moved is named")
        swarm.must(
            "docker tag kept centos; nft 'table inet cut { chain in { type filter hook input priority 0; udp dport 7377 drop; }; }'",
            "w1",
        )
        swarm.is_refused("--stack picky", ["can't all reach each other"], "a closed port between the nodes is found")
        swarm.must("nft delete table inet cut", "w1")
        swarm.cluster.control("kill", "w1")
        within(60, "w1 is down", lambda: "Down" not in swarm.must("conclave node ls"))
        swarm.is_refused("--stack picky --force", ["node w1 can't take over"], "a host without its daemon is named")
        swarm.cluster.control("daemon", "w1")
        within(60, "w1 is back", lambda: swarm.run(f"{MOVE} --stack picky --dry-run")[0] != 10)
        expect(
            not swarm.must("conclave secret ls -q; ls /srv/journal/*.json 2>/dev/null || true"), "nothing was changed"
        )

        code, said = swarm.run(f"{MOVE} --stack picky --timeout {15 * SCALE}s")
        expect(code == 11 and "picky_web has 0 of 1" in said, "a service that stays sick takes the move back", said)
        expect("picky_web 1/1" in swarm.replicas("docker"), "Swarm runs it again", said)

        swarm.must(f"{MOVE} --stack cache --force")
        swarm.is_refused("--back --stack cache", ["unnamed volume", "at /data on w1"], "a written one holds up --back")
        swarm.must(f"{MOVE} --back --stack cache --force")

        swarm.must(f"{MOVE} --stack app --force")
        expect(swarm.replicas("conclave") == ["app_web 1/1"], "a forced move starts beside the other writer")
        swarm.must("echo new | conclave secret update --wait --monitor 1s app_key -")
        swarm.is_refused("--back --stack app", ["secret app_key has changed"], "a rotation holds the way back up")
        swarm.must(f"{MOVE} --back --stack app --force")
        expect("app_web 1/1" in swarm.replicas("docker"), "unless that is forced")
        swarm.must("docker rm -f backup", "w1")
        swarm.is_refused("--stack app", ["app_key was not copied"], "a second move finds that the copy has changed")

        swarm.must(f"{MOVE} --stack app --update")
        swarm.deploy("later", {"web": service(deploy=on_w1)})
        swarm.await_tasks()
        swarm.must("mkdir /srv/small; mount -t tmpfs -o size=64k small /srv/small")
        filling = 'sed -u "/Removing Swarm\'s services/e cat /dev/zero >/srv/small/fill"'
        said = swarm.must(f"conclave import swarm --journal /srv/small --stack later 2>&1 | {filling}")
        expect("Swarm runs stack later again" in said, "a move whose disk fills up goes back", said)
        swarm.must(f"{MOVE} --back --stack app")
        expect(
            "app_web 1/1" in swarm.replicas("docker"), "a stack goes back although Swarm has made networks meanwhile"
        )


def swarm_leaderless():
    """A stack goes back from a cluster without a leader by the printed commands, and later leaves that cluster."""
    with beside_swarm(m2="none") as swarm:
        cluster = swarm.cluster
        web = service("httpd", "-f", "-h", "/data", volumes=["data:/data"])
        web["ports"] = [{"target": 80, "published": 8080, "mode": "host"}]
        web["deploy"] = {"placement": {"constraints": ["node.hostname==w1"]}} | DNSRR
        swarm.deploy("shop", {"web": web}, volumes={"data": None})
        swarm.await_tasks()
        swarm.must("docker exec $(docker ps -q) sh -c 'echo precious >/data/index.html'", "w1")
        swarm.must(f"{MOVE} --stack shop")
        swarm.must("conclave service create -q --name other --constraint node.hostname==w1 --init centos sleep 1d")
        cluster.control("kill", "m2")
        within(30, "m1 has no leader", lambda: "no-leader" not in swarm.run("conclave status --local")[1])

        back = f"{MOVE} --back --stack shop --timeout {SCALE}s"
        via = f"--via unix://{cluster.folder}/w1/engine/engine.sock"
        code, said = swarm.run(f"{back} --force")
        expect(code and "as root on w1:" in said, "a first --force only shows the commands for w1", said)
        stop, *commands = [line.strip() for line in swarm.run(f"{back} 2>/dev/null")[1].splitlines()]
        expect(stop == "systemctl disable --now conclaved", "the daemon is ended first", said)
        code, said = swarm.run(f"{back} --force {via}")
        expect(code and "w1 still has container" in said, "--force does not pass a container that it sees", said)
        expect(not swarm.must("docker service ls -q"), "Swarm has started nothing")

        # These hosts have no systemd.
        cluster.control("kill", "w1")
        swarm.must("; ".join(commands * 2), "w1")
        left = swarm.must("docker ps -a --format '{{.Names}}'", "w1")
        expect("other" in left and "shop" not in left, "the commands end only the stack's containers", left)
        cluster.control("kill", "m1")
        back = f"{MOVE} --back --stack shop"
        expect(swarm.run(back)[0], "nothing goes on without --force")
        said = swarm.must(f"{back} --force")
        expect("Swarm runs stack shop again" in said and "As soon as it has a leader" in said, "--force goes on", said)
        page = f"{CURL} -m {3 * SCALE} {cluster.address('w1')}:8080"
        within(30, "Swarm serves the data", lambda: {swarm.run(page, "outside")[1]} - {"precious"})

        for host in ["m1", "m2"]:
            cluster.control("daemon", host)
        said = swarm.must(back)
        cluster.control("daemon", "w1")
        left = swarm.must("conclave service ls --format '{{.Name}}'; ls /srv/journal")
        expect(left.split() == ["other", "lock"], "neither the cluster nor the journal keeps the stack", said)
        within(45, "there is no problem", cluster.problems)
        within(30, "Swarm still serves the data", lambda: {swarm.run(page, "outside")[1]} - {"precious"})


def swarm_forgotten():
    """A move that is killed is a problem whose commands end it; one that only takes long is none."""
    with beside_swarm() as swarm:
        cluster = swarm.cluster
        slow = service("sh", "-c", "trap 'sleep $$(cat /srv/delay); exit' TERM; sleep 1d & wait")
        slow |= {"volumes": ["/srv:/srv:ro"], "stop_grace_period": "100s", "deploy": DNSRR}
        swarm.deploy("shop", {"web": slow})
        swarm.await_tasks()

        def interruptions():
            return [problem for problem in cluster.problems() if problem["Code"] == "move-interrupted"]

        def follow_advice(index, side):
            within(90, "the move is a problem", lambda: not interruptions())
            (problem,) = interruptions()
            expect(problem["Severity"] == "critical" and problem["Advice"].startswith("on m1,"), "for m1", problem)
            cluster.must("m1", re.findall(r"conclave import [^;]*", problem["Advice"])[index])
            expect(swarm.replicas(side) == ["shop_web 1/1"], f"its advice gives the stack to {side}", problem)
            expect(not interruptions(), "that ends the problem")

        cluster.on_all("echo 0 >delay")
        swarm.kill_at("--stack shop", "Removing Swarm's networks")
        follow_advice(1, "docker")
        swarm.kill_at("--stack shop", "Creating the services")
        follow_advice(0, "conclave")
        swarm.kill_at("--back --stack shop", "Removing the cluster's networks")
        follow_advice(0, "docker")

        cluster.on_all("echo 80 >delay")
        seen = swarm.must(f"{MOVE} --stack shop & while kill -0 $!; do conclave problem ls; sleep 1; done; wait $!")
        expect("Moved stack" in seen and "move-interrupted" not in seen, "a slow move is no problem", seen)


def compose_network():
    """A stack that was deployed while Compose had its network leaves that network by the advised command."""
    with booted(m1="docker", w1="docker") as cluster:
        docker = f"docker -H unix://{cluster.folder}/m1/engine/engine.sock"
        cluster.must("m1", f"{docker} network create shop_default")
        cluster.must("m1", f"{docker} run -d --name shop-db-1 --network shop_default centos sleep 1d")
        within(30, "m1 reports it", lambda: "shop_default" not in cluster.must("m1", "conclave node inspect m1"))
        text = json.dumps({"services": {"db": service(deploy={"replicas": 2})}})
        cluster.must("m1", f"echo {shlex.quote(text)} | conclave stack deploy --wait -c - shop")
        listed = cluster.must("m1", "conclave problem ls")
        expect("network-local" in listed, "a stack that the network splits is a problem", listed)
        code, said = cluster.run("m1", "conclave network move shop_default")
        expect(code and "shop-db-1" in said and "docker compose down" in said, "Compose's container is named", said)
        cluster.must("m1", f"{docker} rm -f shop-db-1; conclave network move shop_default")
        scope = cluster.must("m1", "conclave network ls -f name=shop_default --format '{{.Scope}}'")
        expect(scope == "swarm", "without it, the network spans the nodes", scope)
        removal = f"{docker} network rm shop_default"
        within(30, "Compose's network can be removed", lambda: cluster.run("m1", removal)[0])


# Notes a second server in the folder, and takes 3 s to stop.
SERVER = """#!/bin/sh
exec 9>/tmp/lock
/usr/bin/flock -n 9 || : >/tmp/clash
[ -e /tmp/db/PG_VERSION ] || { initdb -N -A trust -U app /tmp/db; echo 'host all all all trust' >>/tmp/db/pg_hba.conf; }
postgres -D /tmp/db -k /tmp -h '*' -c jit=off &
trap 'sleep 3; kill -INT $!; wait $!; exit' TERM
wait $!
"""
# Serves the site, and notes each row that the database has acknowledged.
WRITER = """httpd -h /etc
until psql -h db -c 'create table if not exists kept (n text)' postgres; do sleep 0.5; done
while sleep 0.2; do
    row=$$(cat /proc/sys/kernel/random/uuid)
    PGCONNECT_TIMEOUT=2 psql -q -h db -c "insert into kept values ('$$row')" postgres && echo $$row >>/acks/$$0
done
"""


class Sites:
    """Traefik, and two stacks on its network, each with a PostgreSQL and a client that keeps writing."""

    STACKS = ("shop", "blog")

    def __init__(self, swarm):
        self.swarm = swarm
        traefik = fetched("traefik")
        self.programs = postgres_folder()
        self.make_image()
        swarm.cluster.on_all("install -d -m 777 /srv/acks")
        swarm.must("docker node update --label-add db=shop w1")
        proxy = service(
            "/traefik",
            "--global.checkNewVersion=false",
            "--providers.swarm.network=public",
            "--providers.swarm.exposedByDefault=false",
            "--entrypoints.web.address=:80",
            "--entrypoints.web.transport.lifeCycle.graceTimeOut=1s",
            image="traefik",
            ports=[{"target": 80, "published": 80, "mode": "host"}],
            networks=["public"],
            volumes=[f"{traefik}:/traefik:ro", "/var/run/docker.sock:/var/run/docker.sock:ro"],
            deploy={"placement": {"constraints": ["node.role==manager"]}},
        )
        swarm.must(f"ln -s {swarm.cluster.folder}/m1/engine/engine.sock /run/docker.sock; docker tag pg traefik")
        for stack in self.STACKS:
            self.deploy(stack)
        swarm.deploy("edge", {"proxy": proxy}, networks=PUBLIC)
        swarm.await_tasks()
        self.expect_sound("in Swarm")

    def make_image(self):
        folder = self.swarm.cluster.folder / "image"
        folder.mkdir()
        (folder / "start").write_text(SERVER)
        os.chmod(folder / "start", 0o755)
        parts = ["bin/postgres", "bin/initdb", "bin/psql", "lib/plpgsql.so", "lib/dict_snowball.so"]
        shared = [str(self.programs).replace("/lib/", "/share/"), "/usr/share/zoneinfo/UTC", "/usr/bin/flock"]
        self.swarm.cluster.control("image", "pg", folder, *(self.programs / part for part in parts), *shared)

    def deploy(self, stack):
        common = {"image": "pg", "user": "app", "environment": {"PATH": f"{self.programs}/bin:/bin"}}
        constraints = ["node.labels.db==shop"] if stack == "shop" else []
        db = {**common, "volumes": ["data:/tmp"], "deploy": {"placement": {"constraints": constraints}} | DNSRR}
        labels = {"traefik.enable": "true", f"traefik.http.routers.{stack}.rule": f"Host(`{stack}.test`)"}
        labels[f"traefik.http.services.{stack}.loadbalancer.server.port"] = "80"
        web = service("sh", "-c", WRITER, stack, **common, networks=["default", "public"], secrets=["password"])
        web |= {
            "volumes": ["/srv/acks:/acks"],
            "deploy": {"labels": labels} | DNSRR,
            "sysctls": {"net.ipv4.ip_unprivileged_port_start": 0},
        }
        rest = {"networks": PUBLIC, "volumes": {"data": None}, "secrets": {"password": {"file": "password"}}}
        self.swarm.deploy(stack, {"db": db, "web": web}, **rest)

    def request(self, stack):
        return f"{CURL} -m 1 -o /dev/null -H 'Host: {stack}.test' 10.0.0.11/passwd"

    def acknowledged(self, stack):
        return {
            row
            for host in self.swarm.cluster.hosts
            for row in self.swarm.run(f"cat acks/{stack} || true", host)[1].split()
            if len(row) == 36
        }

    def in_database(self, stack, command):
        name = f"$(docker ps -q -f label=com.docker.swarm.service.name={stack}_db)"
        results = [self.swarm.run(f"docker exec {name} {command}", host) for host in self.swarm.cluster.hosts]
        return [output for code, output in results if code == 0]

    def expect_sound(self, event):
        for stack in self.STACKS:
            within(60, f"{stack} answers {event}", lambda: self.swarm.run(self.request(stack), "outside")[0])  # noqa: B023
            before = self.acknowledged(stack)
            within(60, f"{stack} writes {event}", lambda: self.acknowledged(stack) == before)  # noqa: B023
            rows = self.acknowledged(stack)
            (stored,) = self.in_database(stack, "psql -h /tmp -At -c 'select n from kept' postgres")
            expect(rows <= set(stored.split()), f"none of its {len(rows)} rows is lost", rows - set(stored.split()))
            expect(self.in_database(stack, "test ! -e /tmp/clash") == [""], "no second server has had its folder")

    def expect_short_outage(self, options, event):
        """Requests both sites five times a second, and finds the longest time without an answer."""
        for stack in self.STACKS:
            loop = f"while test -e /srv/asking; do {self.request(stack)} && date +%s.%N; sleep 0.2; done >/srv/{stack}"
            self.swarm.must(f"touch asking; setsid bash -c {shlex.quote(loop)} {DETACHED} sleep 1", "outside")
        said = self.swarm.must(f"{MOVE} {options}")
        print("\n".join(f"       {line}" for line in said.splitlines()))
        self.expect_sound(event)
        self.swarm.must("rm asking", "outside")
        for stack in self.STACKS:
            times = [float(time) for time in self.swarm.must(f"cat {stack}", "outside").split()]
            gap = max(later - earlier for earlier, later in itertools.pairwise(times))
            expect(gap <= 30 * SCALE, f"{stack} was down for {gap:.0f} s", gap)


def swarm_sites():
    """Traefik and two stacks with PostgreSQL move with one command, and go back with one."""
    with beside_swarm() as swarm:
        sites = Sites(swarm)
        sites.expect_short_outage("--all-stacks", "after the move")
        within(45, "there is no problem", swarm.cluster.problems)
        swarm.expect_no_restart(["edge", *Sites.STACKS])
        sites.expect_short_outage("--back --all-stacks", "after the way back")


def swarm_kills():
    """That move, and its way back, are killed at each stage, and then continued or taken back."""
    with beside_swarm() as swarm:
        sites = Sites(swarm)

        def finish(options, side, event):
            swarm.must(f"{MOVE} {options} --all-stacks")
            other = "docker" if side == "conclave" else "conclave"
            ours = [row for row in swarm.replicas(other) if not row.startswith("conclave-import-")]
            expect(not ours, f"only one side has the services {event}", ours)
            sites.expect_sound(event)

        for stage, stage_back in zip(STAGES, [STAGES_BACK[0], *STAGES_BACK], strict=True):
            swarm.kill_at("--all-stacks", stage)
            finish("--back", "docker", f"after a kill at «{stage}» and the way back")
            swarm.kill_at("--all-stacks", stage)
            finish("", "conclave", f"after a kill at «{stage}» and a second run")
            swarm.kill_at("--back --all-stacks", stage_back)
            finish("--back", "docker", f"after a kill of the way back at «{stage_back}»")
