"""A deployer stays within her allowances, and tries for a neighbour's value by where they lead. Then she leaves."""

import json
import os
import re
import secrets

from cluster import booted, expect, need, within
from people import Person, expect_record

VALUE = f"canary-{secrets.token_hex(8)}"
# Keeps what it is sent, and answers as Vault would.
ANSWER = json.dumps({"data": {"ttl": 0, "data": {"v": "x"}, "metadata": {"version": 1}}})
KEEPING = f"timeout 1 cat >>/tmp/got; printf 'HTTP/1.0 200 OK\\r\\n\\r\\n{ANSWER}'"
LISTENER = ["nc", "-ll", "-p", "5432", "-e", "sh", "-c", KEEPING]
PROXY = {"proxy": {"external": True}}


def service(*command, **keys):
    return {"image": "standin", "init": True, "stop_grace_period": "0s", "command": command or ["sleep", "1d"], **keys}


def deploying(stack, services, **rest):
    """The line that deploys a stack, and waits for it."""
    for each in services.values():
        each.setdefault("deploy", {})["update_config"] = {"monitor": "100ms"}
    text = json.dumps({"services": services, **rest})
    return f"conclave stack deploy --prune --wait --timeout 90s -c - {stack} <<'END'\n{text}\nEND"


def creating(name, host):
    """The line that creates a secret from the listener at a host."""
    options = f"--driver-opt address=http://{host}:5432 --driver-opt path=secret/data/a --driver-opt field=v"
    return f"conclave secret create --driver vault {options} --seed token=token {name}"


def take_names(cluster, ann):
    cluster.must("m1", "conclave network create proxy; conclave stack allow shop --network proxy")
    send = (
        "while sleep 0.5; do for to in db mail_db smtp.example.com; do nc -w 1 $$to 5432 </run/secrets/key; done; done"
    )
    mail = {
        "db": service(*LISTENER, networks=["back"]),
        "app": service("sh", "-c", send, networks=["back", "proxy"], secrets=["key"], volumes=["data:/data"]),
    }
    rest = {"networks": PROXY | {"back": {"internal": True}}, "secrets": {"key": {"file": "private/value"}}}
    cluster.must("m1", deploying("mail", mail, volumes={"data": None}, **rest))

    def shop(**keys):
        return deploying("shop", {"db": service(*LISTENER, **keys)}, networks=PROXY)

    for name in ["mail_db", "smtp.example.com"]:
        ann.is_refused(shop(networks={"proxy": {"aliases": [name]}}), f"--alias {name}", f"the alias {name} is refused")
    for key in ["hostname", "container_name"]:
        ann.is_refused(shop(networks=["proxy"], **{key: "mail_db"}), "--alias mail_db", f"so is that {key}")
    said = ann.must(shop(networks={"proxy": {"aliases": ["app"]}, "default": {"aliases": ["smtp.example.com"]}}))
    expect("also answers to app on network proxy" in said, "the deploy says that two stacks have one name there", said)
    cluster.must("m1", "conclave service update --network-add shop_default mail_app")

    def resolved(name):
        return cluster.run("m1", f"conclave exec mail_app.1 nc -w 1 {name} 5432 </dev/null")[0] == 0

    cluster.must("m1", "conclave exec mail_db.1 rm -f /tmp/got")
    within(
        30,
        "mail's program reaches its own db",
        lambda: cluster.run("m1", "conclave exec mail_db.1 grep canary /tmp/got")[0],
    )
    cluster.must("m1", "conclave service scale mail_db=0; sleep 3")
    expect(resolved("shop_db"), "a full name leads to the other stack")
    expect(not resolved("smtp.example.com"), "a name from before the network was shared stays the stack's own")
    expect(VALUE not in ann.run("conclave exec shop_db.1 cat /tmp/got")[1], "shop's db has got nothing")
    cluster.must("m1", "conclave stack allow shop --alias smtp.example.com; conclave service scale -d mail_db=1")
    within(20, "an allowed name is shared", lambda: not resolved("smtp.example.com"))


def take_local_name(cluster, ann):
    """On a local network the engine answers, so whoever comes first has the name."""
    cluster.must("m1", "conclave network create --driver bridge lan; conclave stack allow shop --network lan")
    lan = {"lan": {"external": True}}
    ann.must(deploying("shop", {"cache": service(*LISTENER, networks=["lan"])}, networks=lan))
    late = {"cache": service(*LISTENER), "app": service(networks=["default", "lan"])}
    cluster.must("m1", deploying("late", late, networks=lan))
    send = (
        "conclave exec late_app.1 sh -c 'echo mine | nc -w 2 cache 5432'; conclave exec late_cache.1 grep mine /tmp/got"
    )
    within(
        20, "a stack that comes second to a local network reaches its own service", lambda: cluster.run("m1", send)[0]
    )
    expect("mine" not in ann.run("conclave exec shop_cache.1 cat /tmp/got")[1], "and not the first one's")
    cluster.await_problem("name-claimed", "cache on lan")
    ann.is_refused(
        deploying("shop", {"app": service(networks=["lan"])}, networks=lan),
        "--alias app",
        "a deployer may not come second",
    )
    cluster.must("m1", "conclave stack rm late")


def follow_links(cluster, ann):
    cluster.must(
        "m1",
        """install -d -o 65534 ann ann/html; mkdir real shop shop/in; echo page | tee real/value >ann/html/value
        ln -s real by-root; ln -s /etc to-etc; ln -s ../private ann/link; chown -h 65534 ann/link
        ln -s real old; chown -h 65534 old""",
    )
    ann.is_refused(
        deploying("shop", {"web": service(volumes=["/etc/timezone:/x"])}),
        "mount /etc/timezone read-only",
        "a harmless file must be read-only",
    )
    paths = ["/srv/ann/html", "/srv/by-root", "/srv/shop", "/etc/ssl/certs/ca-certificates.crt:ro"]
    paths += ["/etc/localtime:ro"] * os.path.exists("/etc/localtime")
    closed = ["/srv/ann/link", "/srv/to-etc", "/srv/shop/in/planted", f"{cluster.folder}/m1"]
    cluster.must("m1", "conclave stack allow shop" + "".join(f" --bind {path}" for path in paths[:3] + closed))
    mounts = [f"{path.removesuffix(':ro')}:/{n}" + ":ro" * path.endswith(":ro") for n, path in enumerate(paths)]
    ann.must(deploying("shop", {"web": service(volumes=mounts, logging={"driver": "local"})}))
    ann.sees("conclave exec shop_web.1 cat /0/value /1/value", "^page\npage$")
    docker = f"export DOCKER_HOST=unix://{cluster.folder}/m1/engine/engine.sock; docker"
    sources = cluster.must("m1", docker + " inspect -f '{{.HostConfig.Mounts}}' $(docker ps -qf name=shop_web)")
    expect("/srv/ann" not in sources, "the engine gets no path that ann could redirect after the check", sources)
    copied = cluster.must("m1", docker + " cp $(docker ps -qf name=shop_web):/0/value - | tar xO")
    expect(copied == "page", "docker cp reads through it", copied)
    held = re.search(r"\S+/binds", sources)[0]
    cluster.run("m1", f"rm -f {held}/*/value")
    ann.sees("conclave exec shop_web.1 sh -c 'echo more >>/0/value; cat /0/value'", "^page\nmore$")
    ann.must("conclave exec shop_web.1 ln -s /srv/private /2/in/planted")
    for path, reason in zip(closed, ["other than root", "leads to /etc", "a task can change", "would show"]):
        create = f"conclave service create --name shop_x --network shop_default --mount type=bind,src={path},dst=/x"
        ann.must(f"{create} -d --restart-condition none standin cat /x/value")
        ann.awaits(30, f"{path} is not mounted", f"conclave service ps --no-trunc shop_x | grep '{reason}'")
        ann.must("conclave service rm shop_x")

    cluster.must("m1", deploying("site", {"web": service(volumes=["/srv/old:/x:ro"])}))
    cluster.must("m1", "conclave stack allow site --current; ln -sfn private old; chown -h 65534 old")
    cluster.await_problem("link-kept", "keeps /srv/real")
    kept = cluster.must(
        "m1", "conclave service update --force site_web >/dev/null 2>&1; conclave exec site_web.1 cat /x/value"
    )
    expect(kept == "page", "a mount from before the handover keeps its target", kept)
    cluster.must("m1", "conclave stack rm site")


def reach_by_driver(cluster, ann):
    ann.must(deploying("shop", {"db": service(*LISTENER)}))
    within(20, "the mounts of removed tasks are gone", lambda: cluster.run("m1", "grep /binds /proc/mounts")[1])
    cluster.must(
        "m1", "conclave secret create token private/value; conclave stack allow shop --driver vault --secret token"
    )

    def has_request(task):
        return "HTTP/1" in cluster.run("m1", f"conclave exec {task} cat /tmp/got")[1]

    ann.is_refused(creating("shop_x", "mail_db"), "reaches only services of stack shop")
    within(30, "mail's db runs", lambda: cluster.run("m1", "conclave exec mail_db.1 true")[0])
    address = cluster.must("m1", "conclave exec mail_db.1 hostname -i").split()[0]
    number = sum(int(part) << 8 * (3 - index) for index, part in enumerate(address.split(".")))
    for host in [address, number]:
        ann.is_refused(creating("shop_x", host), "Failed to connect", f"her driver does not reach {host}")
    expect(not has_request("mail_db.1"), "mail's db has seen no request")
    cluster.must("m1", f"{creating('by_root', address)}; conclave secret rm by_root")
    expect(has_request("mail_db.1"), "an administrator's driver reaches that address")
    ann.must(creating("shop_x", "db"))
    expect(has_request("shop_db.1"), "her driver reaches her own service")

    said = cluster.must("m1", "conclave stack disallow shop --secret token")
    expect("secret shop_x keeps its value" in said, "withdrawing the seed names her secret", said)
    cluster.await_problem("driver-held", "vault at http://db:5432")
    cluster.must("m1", "echo NEWER | conclave secret update token -")
    # A run that began while the seed was allowed may still be sending requests. A rotation waits for its end.
    cluster.run("m1", "conclave secret rotate --wait shop_x")
    got = cluster.must("m1", "conclave exec shop_db.1 sh -c 'cat /tmp/got && rm /tmp/got'")
    expect("NEWER" not in got, "her driver has not got the new seed")
    code, said = cluster.run("m1", "conclave secret rotate --wait shop_x")
    expect(code and "is held" in said and not has_request("shop_db.1"), "a held driver does not run", said)
    cluster.must("m1", "conclave problem accept driver-held shop_x")
    within(30, "an accepted driver runs again", lambda: not has_request("shop_db.1"))
    cluster.must("m1", "conclave secret rm shop_x; conclave secret rm token")
    within(10, "no fence is left", lambda: cluster.run("m1", "nft list tables | grep conclave_driver")[1])


def inherit_volumes(cluster, ann):
    keeper = service("sh", "-c", "cp /run/secrets/key /x; sleep 1d", secrets=["key"], volumes=["many:/x"])
    keeper["deploy"] = {"mode": "global"}
    key = {"key": {"external": True, "name": "mail_key"}}
    cluster.must("m1", deploying("shop_eu", {"web": keeper}, volumes={"many": None}, secrets=key))
    cluster.must("m1", "conclave stack rm shop_eu")
    heir = deploying("shop", {"web": service(volumes=["eu_many:/x"])}, volumes={"eu_many": None})
    ann.is_refused(heir, "--volume shop_eu_many", "a removed stack's volume needs an allowance")
    cluster.must("m1", "conclave stack allow shop --volume shop_eu_many")
    ann.must(heir)
    expect(ann.must("conclave exec shop_web.1 cat /x/key") == VALUE, "with it, ann reads the value")
    ann.must(deploying("shop", {"web": service(volumes=["data:/x"])}, volumes={"data": None}))
    cluster.must("m1", "conclave stack disallow shop --volume shop_eu_many")
    readers = cluster.must("m1", "conclave secret who-can mail_key")
    expect(re.search("ann.*v1 only, still in use", readers), "who-can remembers her", readers)
    cluster.must("m1", "conclave service create --name backup --init --mount src=shop_data,dst=/x standin sleep 1d")
    ann.is_refused("conclave exec shop_web.1 true", "--volume shop_data")
    cluster.must("m1", "conclave service rm backup")
    ann.must("conclave exec shop_web.1 true")
    ann.is_refused("conclave exec mail_app.1 true", "not found|no such")
    expect_record(cluster, "m1", "ann", "access.deny.*mail_app")


def leave(cluster, ann):
    ann.must("conclave secret create --generate hex:8 shop_key; echo mine | conclave config create shop_conf -")
    named = {
        kind: {name: {"external": True, "name": f"shop_{name}"}}
        for kind, name in [("secrets", "key"), ("configs", "conf")]
    }
    ann.must(deploying("shop", {"web": service(secrets=["key"], configs=["conf"])}, **named))
    ann.must("conclave exec -d shop_web.1 sh -c 'while sleep 0.2; do cp /run/secrets/key /tmp/copy; done'")
    cluster.must("m1", "conclave user rm ann")
    cluster.await_problem("access-remains", "mail_key.*shop_key.*service shop_web; config shop_conf; task shop_web.1")
    cluster.must("m1", "conclave secret rotate --wait --monitor 100ms shop_key")
    readers = cluster.must("m1", "conclave secret who-can shop_key")
    expect("v1–v2 only, still in use" in readers, "a value that her loop could copy counts as known", readers)
    code, said = cluster.run("m1", "conclave user offboard ann")
    expect(code == 5 and "v1 is by ann" in said, "specs and configs come first", said)
    code, said = cluster.run("m1", "conclave user offboard --accept-changes --monitor 100ms ann")
    expect(code == 10 and "staged v3" in said and "conclave secret update mail_key" in said, "values are staged", said)
    cluster.must("m1", said.rpartition("next: ")[2])
    within(30, "her loop is gone", lambda: cluster.run("m1", "conclave exec shop_web.1 test ! -e /tmp/copy")[0])
    cluster.await_problem("access-remains", "^ann may know secret mail_key$")
    cluster.must("m1", "echo new | conclave secret update --wait --monitor 100ms mail_key -")
    within(10, "the problem ends", lambda: [each for each in cluster.problems() if each["Code"] == "access-remains"])


def detours():
    """Names, links, drivers and old volumes lead no further than an allowance says, and a leaver's loop is ended"""
    need("docker", "nft")
    with booted(m1="docker") as cluster:
        cluster.must("m1", f"install -d -m 700 private; printf {VALUE} >private/value")
        ann = Person.invited(cluster, "ann", "--role deploy --stack shop")
        for attempt in [take_names, take_local_name, follow_links, reach_by_driver, inherit_volumes, leave]:
            attempt(cluster, ann)


def fenced_port():
    """A deployer's driver reaches a published port whose task is on another node; offboarding names that node when it is down"""
    need("docker", "nft")
    with booted(m1="none", w1="docker") as cluster:
        cluster.must("m1", deploying("mail", {"vault": service(*LISTENER, ports=["5432:5432"])}))
        cluster.must("m1", "echo token-1 | conclave secret create token -")
        cluster.must("m1", "conclave stack allow shop --driver vault --secret token")
        ann = Person.invited(cluster, "ann", "--role deploy --stack shop")
        ann.is_refused(creating("shop_near", "127.0.0.1"), "can't reach the leader's loopback")
        for number, host in enumerate([cluster.address("m1"), cluster.address("w1")]):
            ann.sees(creating(f"shop_{number}", host), r"\w{25}")
        cluster.control("kill", "w1")
        cluster.await_problem("node-down", "w1")
        said = cluster.run("m1", "conclave user rm ann; conclave user offboard --dry-run ann")[1]
        expect("node w1 is down, so old tasks may still run" in said, "offboarding names a node that is down", said)
