"""Daily work from a laptop, and from a task with a role."""

import json

from cluster import booted, expect, need, within
from people import Person, add_user, expect_record

SHOP = """
services:
  web:
    image: standin
    command: [sh, -c, 'while sleep 0.5; do echo tick; done']
    stop_grace_period: 0s
    secrets: [key, session]
    configs: [page]
    volumes: ["data:/data"]
    deploy:
      update_config: {monitor: 1s}
secrets:
  key: {file: key.txt}
  session: {external: true, name: shop_session}
configs:
  page: {file: key.txt}
volumes:
  data:
"""
SOCKET = "--mount type=bind,source=/var/run/docker.sock,target=/var/run/docker.sock"


def deploy_shop(person):
    person.save("shop.yml", SHOP)
    person.must("conclave secret create --generate hex:16 --rotate-every 30d --monitor 1s shop_session")
    person.must("echo one >key.txt; conclave stack deploy -c shop.yml --wait shop")


def leader(cluster, host):
    rows = cluster.must(host, "conclave node ls --format '{{.ManagerStatus}} {{.Hostname}}'").splitlines()
    return next(row.split()[1] for row in rows if row.startswith("Leader"))


def laptop():
    """A deployer, an operator and a reader of logs work without root, through a change of leader and their removal"""
    need("docker")
    with booted(m1="none", m2="none", m3="none", w1="docker") as cluster:
        ann, thief = Person(cluster, "ann"), Person(cluster, "thief")
        invitation = add_user(cluster, "ann", "--role deploy --stack shop")
        ann.must(f"echo {invitation} | conclave login")
        thief.is_refused(f"conclave login {invitation}", "invitation", "an invitation works once")
        ann.sees("stat -c %a .config/conclave/contexts/*", "^600$")
        bob = Person.invited(cluster, "bob", "--role view --stack shop --logs")
        eve = Person.invited(cluster, "eve", "--role operate --stack shop")

        deploy_shop(ann)
        ann.sees("conclave status", "deploy on shop")
        ann.sees("conclave exec shop_web.1 cat /run/secrets/key", "^one$")
        ann.must("echo two | conclave secret update --wait --monitor 1s shop_key -")
        ann.sees("conclave service run shop_web cat /run/secrets/key", "two")
        ann.must("conclave service update --env-add A=hidden shop_web; conclave service rollback shop_web")
        ann.sees("conclave proxy -- docker exec shop_web.1 cat /run/secrets/key", "^two$")
        for listing in ["node ls", "stack ls", "stack ps shop", "secret ls", "config ls", "network ls", "volume ls"]:
            bob.must(f"conclave {listing}")
        bob.sees("conclave logs --tail 1 shop_web", "tick")
        bob.sees("conclave proxy -- docker service ls", "shop_web")
        bob.is_refused("conclave exec shop_web.1 true", "conclave permit add bob deploy --stack shop")
        bob.is_refused("conclave service scale shop_web=2", "conclave permit add bob operate --stack shop")
        eve.is_refused("conclave logs shop_web", "--logs")
        eve.must("conclave service scale shop_web=2; conclave service update --force shop_web")
        eve.must("conclave proxy -- docker service scale shop_web=1")
        eve.must("conclave proxy -- docker service update --detach --force shop_web")
        eve.must("conclave secret rotate --wait shop_session")
        eve.is_refused("conclave service update --env-add B=1 shop_web", "deploy")
        eve.is_refused("conclave proxy -- docker service update --env-add B=1 shop_web", "deploy")
        expect("hidden" not in eve.must("conclave service inspect shop_web"), "an operator sees no variable")

        bob.begin("events", "conclave events")
        first = leader(cluster, "m1")
        cluster.control("kill", first)
        ann.must("conclave service scale shop_web=2")
        other = leader(cluster, "m2" if first == "m1" else "m1")
        ann.must("conclave service scale shop_web=1")
        bob.awaits(20, "events go on under another leader", "grep -q shop_web events.out")
        cluster.control("daemon", first)

        ann.begin("ticks", "conclave logs -f --tail 1 shop_web")
        ann.awaits(20, "the stream is open", "grep -q tick ticks.out")
        pid = ann.must("pgrep -f '^conclave logs -f --tail'")
        address = ann.must(f"ss -Htnp state established | grep pid={pid},").split()[3]
        hung = f"m{int(address.split(':')[0].split('.')[-1]) - 10}"
        daemon = f"$(cat {cluster.folder}/{hung}/pid)"
        cluster.must(hung, f"kill -STOP {daemon}; sleep 1")
        lines = int(ann.must("wc -l < ticks.out"))
        ann.awaits(25, "logs go on when their manager hangs", f"[ $(grep -c tick ticks.out) -gt {lines} ]")
        cluster.must(hung, f"kill -CONT {daemon}")

        ann.begin("logs", "conclave logs -f shop_web")
        ann.begin("exec", "conclave exec shop_web.1 sh -c 'echo in; sleep 1000'")
        ann.begin("proxied", "conclave proxy -- docker service logs -f shop_web")
        ann.awaits(
            20, "the streams are open", "grep -q tick logs.out && grep -q tick proxied.out && grep -q in exec.out"
        )
        advice = cluster.must(other, "conclave user rm ann")
        expect("shop_key" in advice and "shop_web" in advice, "the removal lists what to rotate and check", advice)
        ann.awaits(3, "the removal ends the streams", "cat logs.code exec.code proxied.code")
        ann.is_refused("conclave service ls", "key")
        bob.begin("logs", "conclave logs -f shop_web")
        bob.awaits(20, "the stream is open", "grep -q tick logs.out")
        cluster.must(other, "conclave permit rm bob --stack shop")
        bob.awaits(3, "a stream ends with its permit", "cat logs.code")
        for actor, action in [("ann", "login"), ("ann", "exec"), ("bob", "logs.read"), ("bob", "scale or restart")]:
            expect_record(cluster, other, actor, action)

        cluster.must(other, "conclave permit add eve deploy --stack shop")
        eve.must("conclave stack rm shop")
        expect(cluster.must(other, "conclave service ls -q") == "", "the stack is gone")


def task_role():
    """A task on a manager scales a service as a user, also after its daemon's restart; on a worker it only discovers"""
    with booted(m1="docker", w1="docker") as cluster:
        for name in ["shop", "mail"]:
            cluster.serve(f"{name}_web", "w1", f"--label conclave.stack.namespace={name}")
        cluster.must(
            "m1", f"conclave service create --name ops_cron --mode global --stop-grace-period 0s {SOCKET} standin"
        )
        cluster.must("m1", "conclave user add cron --service ops_cron --role operate --stack shop")
        cluster.must("m1", "conclave service update --force --update-monitor 1s ops_cron")

        def ask(host, line, body=""):
            task = cluster.must("m1", f"conclave service ps -q -f desired-state=running -f node={host} ops_cron")
            request = f"{line} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}"
            client = "socat -t 20 - UNIX:/var/run/docker.sock,shut-none"
            head, _, answer = cluster.must("m1", f"printf %s '{request}' | conclave exec -i {task} {client}").partition(
                "\r\n\r\n"
            )
            return int(head.split()[1]), answer

        def scale(host, name, replicas):
            code, answer = ask(host, f"GET /services/{name}")
            if code != 200:
                return code
            service = json.loads(answer)
            service["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas
            return ask(
                host, f"POST /services/{name}/update?version={service['Version']['Index']}", json.dumps(service["Spec"])
            )[0]

        expect((code := scale("m1", "shop_web", 2)) == 200, "the task on the manager scales its stack", code)
        expect((code := scale("m1", "mail_web", 2)) == 404, "it does not find another stack", code)
        expect((code := ask("m1", "DELETE /services/shop_web")[0]) == 403, "it can't do more than its role", code)
        expect((code := scale("w1", "shop_web", 3)) == 403, "the task on the worker can't scale", code)
        expect_record(cluster, "m1", "cron", "service.update")
        cluster.control("daemon", "m1")
        within(30, "the task has its role after a restart", lambda: scale("m1", "shop_web", 1) != 200)
        cluster.must("m1", "conclave user rm cron")
        expect((code := scale("m1", "shop_web", 2)) != 200, "the role ends with the user", code)
