"""A stack with a real database through the loss of its manager."""

import re
from contextlib import contextmanager

from cluster import SCALE, TOP, booted, expect, fetched, within
from postgres import add_postgres_image

QUERY = "conclave exec shop_app.1 psql -Atc"
WAIT = f"--wait --timeout {120 * SCALE}s"
ROTATE = f"conclave secret rotate --monitor 1s {WAIT} shop_login"


def deploy_readme_stack(cluster, placement):
    """The README's file with a data key, after the README's commands."""
    add_postgres_image(cluster)
    text = re.search(r"```yaml\n(.*?)```", (TOP / "README.md").read_text(), re.DOTALL)[1].replace(":17", "")
    text = text.replace("PGHOST:", "ENCRYPTION_KEY: a-key-for-the-data, PGHOST:")
    deploy = f"    deploy: {{update_config: {{monitor: 1s}}, placement: {{constraints: [{placement}]}}}}\n"
    (cluster.folder / "compose.yml").write_text(text.replace("    environment:", deploy + "    environment:"))
    cluster.must("m1", f"conclave swarm recovery-key --save {cluster.folder}/recovery.key")
    cluster.must("m1", f"conclave stack secure --yes --rotate 30d -c {cluster.folder}/compose.yml shop")
    cluster.must("m1", "conclave secret update --key data shop_encryption_key")
    cluster.must("m1", f"conclave stack deploy {WAIT} -c {cluster.folder}/compose.secure.yml shop")
    cluster.must("m1", f"{QUERY} \"CREATE TABLE orders AS SELECT 'first order'\"")


def await_order(cluster, host, claim, query=QUERY):
    def look():
        shown = cluster.run(host, f"{query} 'TABLE orders'")[1]
        return shown != "first order" and (shown or "no answer")

    within(60, claim, look)


def new_host():
    """The README's stack returns on a new host from its volume, the automatic backup and the recovery key"""
    with booted(m1="docker", n1="docker") as cluster:
        old, new = cluster.folder / "m1", cluster.folder / "n1"
        cluster.must("n1", "conclave swarm leave")
        cluster.must("m1", "conclave node rm --force n1")
        deploy_readme_stack(cluster, "")
        cluster.must("m1", "conclave stack retire-passwords shop")
        cluster.must("m1", "echo last | conclave secret create last -")
        restore = f"--key {cluster.folder}/recovery.key {old}/state.backups/*.backup"
        count = len(cluster.must("m1", "conclave secret ls -q").split())
        verify = f"conclave backup verify --format '{{{{.Secrets}}}}' {restore} | grep -x {count}"
        within(60, "the automatic backup has every secret", lambda: cluster.run("m1", verify)[0])

        cluster.control("reboot", "m1")
        cluster.must("n1", f"DOCKER_HOST=unix://{new}/engine/engine.sock docker volume create shop_data")
        cluster.must("n1", f"cp -a {{{old},{new}}}/engine/root/volumes/shop_data/_data -T")
        cluster.must("n1", f"conclave backup restore --name m1 {restore}")
        confirm = "conclave volume move shop_data m1"
        within(30, "the copy must be confirmed", lambda: confirm not in cluster.run("n1", "conclave status")[1])
        cluster.must("n1", confirm)
        await_order(cluster, "n1", "the application reads its data")
        key = cluster.must("n1", "conclave exec shop_app.1 sh -c 'echo $ENCRYPTION_KEY'")
        expect(key == "a-key-for-the-data", "it has its data key", key)
        cluster.must("n1", ROTATE)
        await_order(cluster, "n1", "its login rotates")


def way_out():
    """After its passwords have ended, an exported stack runs under Compose from its own file, with its data"""
    compose = fetched("docker-compose")
    with booted(m1="docker", w1="none") as cluster:
        deploy_readme_stack(cluster, "")
        cluster.must("m1", "conclave stack retire-passwords shop")
        export = f"conclave stack export -c {cluster.folder}/compose.yml shop values 2>/dev/null"
        command = cluster.must("m1", export).replace("docker compose", compose)
        cluster.must("m1", "conclave stack rm shop")
        command = f"DOCKER_HOST=unix://{cluster.folder}/m1/engine/engine.sock {command}"
        shown = cluster.must("m1", command)
        expect("Network shop_default Created" in shown, "Compose makes a network of its own", shown)
        query = command.replace("up -d", "exec -T app psql -Atc")
        await_order(cluster, "m1", "the application reads its data", query)


@contextmanager
def restored_before_rotation():
    """A cluster whose backup is older than the login and the database's password with which its worker runs."""
    with booted(m1="docker", w1="docker") as cluster:
        home = cluster.folder / "m1"
        deploy_readme_stack(cluster, "node.role==worker")
        cluster.must("m1", f"conclave backup create {home}/early.backup")
        cluster.must("m1", ROTATE)
        cluster.must("m1", "conclave stack retire-passwords shop")
        cluster.must("m1", "conclave problem ls | grep 'backup-outdated.* has shop_pgpassword,'")
        listing = f"docker -H unix://{cluster.folder}/w1/engine/engine.sock ps -q --filter name=shop_"
        running = cluster.must("w1", listing)

        cluster.control("reboot", "m1")
        cluster.must("m1", f"rm -r {home}/state")
        cluster.control("daemon", "m1")
        cluster.must("m1", f"conclave backup restore --name m1 --key {cluster.folder}/recovery.key {home}/early.backup")
        login = cluster.await_problem("value-unknown", "newer login shop_login ")
        expect(login["Advice"].startswith("take shop_pgpassword over first"), "the advice has the order", login)
        now = cluster.must("w1", listing)
        expect(running and now == running, "the tasks with the newer values run on", now)
        within(30, "the manager locks", lambda: cluster.run("m1", "conclave status | grep 'reveals no value'")[0])
        yield cluster

        outdated = [each for each in cluster.problems() if "take the workers back" in each["Message"]]
        expect(not outdated, "a second restore would still get the worker back", outdated)
        within(60, "the login rotates", lambda: cluster.run("m1", ROTATE)[0])
        await_order(cluster, "m1", "the application reads its data")
        left = [each for each in cluster.problems() if each["Code"] in ("value-unknown", "seed-refused")]
        expect(not left, "no value is unknown any more", left)


def newer_password():
    """After a restore, tasks keep their newer login and password, and the advice takes them over"""
    with restored_before_rotation() as cluster:
        advice = cluster.await_problem("value-unknown", "newer password")["Advice"]
        read, store = re.search(r"ssh root@10.0.0.12 (.*) \| (.*?);", advice).groups()
        cluster.must("w1", f"{read} >{cluster.folder}/value")
        cluster.must("m1", f"{store} <{cluster.folder}/value")


def lost_password():
    """A database's newer password is given up after a restore, and the advice resets it"""
    with restored_before_rotation() as cluster:
        cluster.follow(cluster.await_problem("value-unknown", "newer password"))
        within(60, "the database runs again", lambda: cluster.run("m1", "conclave exec shop_db psql -U shop -c ''")[0])
        cluster.run("m1", "conclave secret check shop_login")
        advice = cluster.await_problem("login-refused", "")["Advice"]
        code, shown = cluster.run("m1", advice.partition(";")[0])
        expect(code, "the rotation fails without the administrator's password", shown)
        cluster.must("m1", re.search(r"reset it: (.*); then ", advice)[1])
