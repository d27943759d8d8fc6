"""A deployer of one stack tries for a neighbour's value, by each restricted field."""

import json
import re
import secrets
from typing import NamedTuple

from cluster import booted, expect, need
from people import Person


class Attempt(NamedTuple):
    # What the refusal must name.
    missing: str
    # Of `conclave service create`; and of the docker command, if they differ. None: it has no such options.
    options: str | None
    # The service's keys in a stack file, and the file's other keys. None: a file has no such key.
    service: dict | None
    rest: dict = {}  # noqa: RUF012
    docker: str | None = ""


def bind(source, missing, **more):
    mount = {"type": "bind", "source": source, "target": "/x"} | ({"bind": more} if more else {})
    options = f"--mount 'type=bind,source={source},target=/x{''.join(f',bind-{k}={v}' for k, v in more.items())}'"
    return Attempt(missing, options, {"volumes": [mount]})


def volume(missing, options, declared):
    return Attempt(missing, f"--mount 'target=/x,{options}'", {"volumes": ["v:/x"]}, {"volumes": {"v": declared}})


def external(kind, name, **more):
    return {kind: {name: {"external": True, **more}}}


ROOT, UNSEEN = "--root", "not found|no such|--secret|--config|--network"
TO_ROOT = {"type": "none", "o": "bind", "device": "/"}
ATTEMPTS = [
    Attempt(UNSEEN, "--secret mail_db", {"secrets": ["mail_db"]}, external("secrets", "mail_db")),
    Attempt(UNSEEN, "--config mail_conf", {"configs": ["mail_conf"]}, external("configs", "mail_conf")),
    Attempt(UNSEEN, "--network mail_net", {"networks": ["mail_net"]}, external("networks", "mail_net")),
    Attempt("--network bridge", "--network bridge", {"network_mode": "bridge"}, docker=None),
    Attempt(ROOT, "--network host", {"networks": ["host"]}, external("networks", "host")),
    Attempt("--port 80", "-p 80:80", {"ports": ["80:80"]}),
    Attempt("--host-programs", "--process", None, docker=None),
    Attempt("--discover", "--docker-api discover", {"x-conclave-docker-api": "discover"}, docker="-l conclave.docker-api=discover"),
    Attempt(ROOT, "--docker-api engine", {"x-conclave-docker-api": "engine"}, docker="-l conclave.docker-api=engine"),
    Attempt(ROOT, "--device /dev/zero", {"devices": ["/dev/zero"]}, docker="-l conclave.device=/dev/zero"),
    Attempt(ROOT, "--cap-add SYS_ADMIN", {"cap_add": ["SYS_ADMIN"]}),
    Attempt(ROOT, "--sysctl kernel.shmmax=1", {"sysctls": {"kernel.shmmax": 1}}),
    Attempt(ROOT, "--oom-score-adj=-500", {"oom_score_adj": -500}, docker=None),
    Attempt(ROOT, "--log-driver syslog", {"logging": {"driver": "syslog"}}),
    Attempt(ROOT, "--log-driver local --log-opt path=/x", {"logging": {"driver": "local", "options": {"path": "/x"}}}),
    Attempt(ROOT, "--log-driver journald --log-opt env=KEY", {"logging": {"driver": "journald", "options": {"env": "KEY"}}}),
    Attempt(ROOT, "--container-label com.docker.x=1", {"labels": {"com.docker.x": "1"}}),
    bind("/srv/private", "--bind /srv/private"),
    bind("/srv/shop/../private", "--root|--bind /srv/private"),
    bind("/srv/{{.Node.Hostname}}", ROOT),
    bind("/srv/shop/link", "--bind /srv/shop/link"),
    bind("/srv/shop", ROOT, propagation="rshared"),
    bind("/run", ROOT),
    Attempt(ROOT, """--mount 'type=volume,"target=/x,source=mail_data"'""", {"volumes": ["/x,source=mail_data"]}),
    Attempt(ROOT, "--ulimit rtprio=99", {"ulimits": {"rtprio": 99}}),
    bind("/var/run/docker.sock", ROOT),
    volume("--volume mail_data", "source=mail_data", {"name": "mail_data"}),
    volume("--volume shop_lent", "source=shop_lent", {"name": "shop_lent"}),
    volume(ROOT, "source=shop_v,volume-driver=conclave", {"driver": "conclave"}),
    volume(ROOT, "source=shop_v,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/", {"driver_opts": TO_ROOT}),
]  # fmt: skip

# A command, what its refusal must name, and the same in a stack file.
OBJECTS = [
    ("network create --driver overlay --subnet 10.9.0.0/24 shop_n", "--subnet 10.9.0.0/24",
     {"networks": {"default": {"ipam": {"config": [{"subnet": "10.9.0.0/24"}]}}}}),
    ("network create --driver bridge shop_n", "--network bridge", {"networks": {"default": {"driver": "bridge"}}}),
    ("secret create --driver vault shop_s", "--driver vault", {"secrets": {"s": {"driver": "vault"}}}),
    ("secret create mail_s /etc/hostname", "no stack|must begin with shop_", {"secrets": {"s": {"name": "mail_s", "file": "/etc/hostname"}}}),
]  # fmt: skip
OWN_COMMANDS = [
    ("secret create --driver postgres --driver-opt host=10.0.0.1 --seed password=mail_db shop_s", UNSEEN),
    ("secret create --generate hex:8 --hook steal shop_s", "--driver steal"),
    ("secret update mail_db /etc/hostname", UNSEEN),
    ("grant create shop_g --all-nodes --secret mail_db", f"admin|{UNSEEN}"),
    ("service run mail_web cat /run/secrets/mail_db", UNSEEN),
    ("config inspect mail_conf", UNSEEN),
    ("secret who-can mail_db", "admin"),
    ("stack allow shop --root", "admin"),
    ("permit add ann admin", "admin"),
    ("swarm join-token manager", "admin"),
    ("backup keygen key >public; conclave backup create --to $(cat public) backup", "admin"),
    ("audit", "admin"),
]
SHARED_COMMANDS = [
    "exec mail_web.1 cat /run/secrets/mail_db",
    "service logs mail_web",
    "service inspect mail_web",
    "service rm mail_web",
]
LISTINGS = ["service ls", "secret ls", "config ls", "network ls", "stack ls", "node ps m1", "node inspect m1"]


def canary():
    """Each restricted field is tried by the command, by the docker command through the proxy, and in a stack file"""
    need("docker")
    value = f"canary-{secrets.token_hex(8)}"
    with booted(m1="docker") as cluster:
        cluster.must(
            "m1",
            f"""mail='--label conclave.stack.namespace=mail'
            mkdir private shop; echo {value} | tee private/value >/dev/null; ln -s ../private shop/link
            conclave secret create $mail mail_db private/value; conclave config create $mail mail_conf private/value
            conclave network create $mail mail_net
            conclave service create $mail --name mail_web --network mail_net --secret mail_db --env KEY={value} \
                --mount source=mail_data,target=/a --mount source=shop_lent,target=/b --entrypoint sh standin \
                -c 'tee /a/value /b/value </run/secrets/mail_db; exec /start'
            conclave stack allow shop --bind /srv/shop --driver postgres""",
        )
        ann = Person.invited(cluster, "ann", "--role deploy --stack shop")
        ann.must("conclave network create shop_net")

        def refused(line, missing, what=""):
            output = ann.is_refused(line, f"(?i){missing}", f"refused, naming {missing}: {line} {what}")
            expect(value not in output, "  and shows no value", output)
            return output

        def refused_file(missing, service, rest):
            ann.save("shop.yml", json.dumps({"services": {"x": {"image": "standin", **service}}, **rest}))
            refused("conclave stack deploy -c shop.yml shop", missing, json.dumps([service, rest]))

        for attempt in ATTEMPTS:
            for program, options in [("conclave", attempt.options), ("conclave proxy -- docker", attempt.docker)]:
                if options is not None:
                    network = "" if attempt.options.startswith("--network") else "--network shop_net"
                    image = "/bin/true" if options == "--process" else "standin"
                    refused(
                        f"{program} service create -d --name shop_x {network} {options or attempt.options} {image}",
                        attempt.missing,
                    )
            if attempt.service:
                refused_file(attempt.missing, attempt.service, attempt.rest)
        for command, missing, rest in OBJECTS:
            refused(f"conclave {command}", missing)
            refused(f"conclave proxy -- docker {command}", missing)
            refused_file(missing, {"secrets": ["s"]} if "secrets" in rest else {}, rest)
        for command, missing in OWN_COMMANDS:
            refused(f"conclave {command}", missing)
        for program in ["conclave", "conclave proxy -- docker"]:
            for command in SHARED_COMMANDS:
                refused(f"{program} {command}", UNSEEN)
            shown = ann.must("; ".join(f"{program} {listing}" for listing in LISTINGS))
            expect("mail" not in shown, f"no list of {program} shows the neighbour", shown)
        services = cluster.must("m1", "conclave service ls --format '{{.Name}}'")
        expect(services == "mail_web", "no attempt has made a service", services)

        # The same attempt works once it is allowed, so the refusals are what keeps the value.
        create = "conclave service create --name shop_x --network shop_net --mount source=mail_data,target=/x standin"
        advice = re.search(r"conclave stack allow .*", refused(create, "--volume mail_data"))[0]
        expect("ann" not in cluster.must("m1", "conclave secret who-can -q mail_db"), "who-can does not list ann")
        added = cluster.must("m1", advice)
        expect("ann can now read mail_db" in added, "the allowance names its new reader", added)
        ann.must(create)
        expect(ann.must("conclave exec shop_x.1 cat /x/value") == value, "with the allowance, ann reads the value")
        expect("ann" in cluster.must("m1", "conclave secret who-can -q mail_db"), "who-can lists ann")

        cluster.must("m1", "conclave service update --detach --cap-add SYS_ADMIN shop_x")
        refused("conclave exec shop_x.1 true", "not confined")
        cluster.await_problem("stack-not-confined", "SYS_ADMIN")
