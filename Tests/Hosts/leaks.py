"""Programs that print their secrets, and those that don't."""

import base64
import json
import re
import secrets
import shlex
from pathlib import Path

from cluster import CURL, TOP, Skipped, booted, expect, need, within
from people import Person
from slow import Receiver

ROTATIONS = 10
# Prints its first and its present value: plain, in a URL, in base64 at each offset, in two writes, and across the point
# at which a long line is cut.
PROGRAM = r"""
say() {
    echo "plain $1"
    echo "url db://app:$(echo "$1" | sed 's/@/%40/g; s,/,%2F,g; s/+/%2B/g')@db"
    for user in a ab abc; do printf %s "$user:$1" | base64; done
}
if [ "$1" = verify ]; then
    grep -qv bad "$CONCLAVE_SECRETS/pw" && exit
    say "$(cat /tmp/first)"; say "$(cat "$CONCLAVE_SECRETS/pw")"; exit 1
fi
cp /run/secrets/pw /tmp/first
while :; do
    value=$(cat /run/secrets/pw)
    if [ "$value" != "$said" ]; then
        said=$value; say "$value"
        echo "$value" | head -c 12; sleep 0.1; echo "$value" | tail -c +13
        head -c 16372 /dev/zero | tr '\0' x; echo "$value"
        echo "a harmless line" >&2
    fi
    sleep 0.1
done
"""


class Canaries:
    def __init__(self):
        self.marks = []

    def new(self, kind="good"):
        self.marks.append(secrets.token_hex(10))
        return f"{kind}@/+{self.marks[-1]}"

    def found_in(self, text):
        """Half of a mark is enough, also in base64."""
        halves = [half for mark in self.marks for half in (mark[:10], mark[10:])]
        encoded = [base64.b64encode(f"{'.' * n}{half}".encode()).decode()[4:12] for half in halves for n in range(3)]
        return [form for form in halves + encoded if form in text]

    def expect_none(self, where, text):
        expect(not self.found_in(text), f"no canary is in {where}", re.sub("x{100,}", "…", text)[-3000:])


def read_every_way(reader):
    """The stack's logs by the commands, the gateway and the console."""
    reader.begin("console", "bash -c 'echo $$ >console.pid; exec conclave console'")
    reader.awaits(30, "the console has an address", "grep -q token= console.out")
    address, token = re.search(r"http://(\S+)/#token=(\w+)", reader.must("cat console.out")).groups()
    ways = {
        "stack logs": "conclave stack logs shop",
        "service logs --raw": "conclave service logs --raw shop_box",
        "the gateway": "conclave proxy -- docker service logs shop_box",
        "the console": f"{CURL} -H 'Authorization: Bearer {token}' '{address}/logs.json?kind=stack&name=shop'",
    }
    read = {name: reader.must(line) for name, line in ways.items()}
    reader.must("kill $(cat console.pid)")
    return read


def leaks():
    """Through ten rotations and restarts, no form of a value reaches a waiting command, an object, a message or a reader of logs"""
    need("docker")
    canaries = Canaries()
    with booted(m1="docker") as cluster:
        receiver = Receiver(cluster)
        service = {"secrets": ["pw"], "configs": [{"source": "program", "target": "/run/configs/program"}]}
        service |= {"command": "sh /run/configs/program", "x-verify": "sh /run/configs/program verify"}
        service |= {"stop_grace_period": "0s"}
        services = {"box": service | {"image": "standin", "entrypoint": []}}
        services["host"] = service | {"x-conclave-process": True}
        stack = {"services": services, "secrets": {"pw": {"file": "pw"}}, "configs": {"program": {"file": "program"}}}
        cluster.must("m1", f"echo {shlex.quote(json.dumps(stack))} >shop.yml; echo {shlex.quote(PROGRAM)} >program")
        cluster.must("m1", f"echo {canaries.new()} >pw; conclave stack deploy -q --wait -c shop.yml shop")
        reader = Person.invited(cluster, "lou", "--role view --stack shop --logs")
        reader.begin("follow", "conclave stack logs --follow shop")

        def rotate(kind, options=""):
            line = f"echo {canaries.new(kind)} | conclave secret update --wait --monitor 1ms {options} shop_pw -"
            code, output = cluster.run("m1", line)
            if (code == 0) != (kind == "good") or canaries.found_in(output):
                expect(False, f"a {kind} value ends as it should, and no canary is printed", output)
            return output

        def restart():
            cluster.control("daemon", "m1")
            within(60, "the daemon is back", lambda: cluster.run("m1", "conclave exec shop_box.1 true")[0])

        problem = cluster.await_problem("value-in-log", "shop_pw: v1 is in the log of (?=.*shop_box)(?=.*shop_host)")
        expect("stop the program" in problem["Advice"], "the advice begins with the program", problem)
        expect("value-in-log" in cluster.must("m1", "conclave secret report"), "secret report has the finding")
        expect("plain ***" in (said := rotate("bad")), "a refusal shows the verification's output, masked", said)
        expect("***" not in (said := rotate("bad", "--no-output")), "with --no-output, it does not", said)
        for _ in range(3):
            rotate("good")
        cluster.await_problem("value-in-log", "shop_pw: v6 is in the log")
        reader.awaits(30, "the follower has masked lines", "grep -q 'plain [*]' follow.out")
        restart()
        expect("not shown" in (said := rotate("bad")), "a node that has forgotten a value withholds the output", said)
        cluster.must("m1", "conclave stack restart -q shop")
        # The store keeps ten versions, and the logs that have earlier ones are no longer masked.
        cluster.must("m1", "conclave secret update --keep 20 shop_pw")
        for _ in range(ROTATIONS - 3):
            rotate("good")
        rotate("bad")
        restart()

        everything = cluster.must("m1", "conclave stack logs shop")
        expect(canaries.marks[-2] in everything, "an administrator gets every byte of a running task")
        expect(canaries.marks[0] not in everything, "the node has masked the logs of ended tasks")
        for way, text in (read_every_way(reader) | {"a follower": reader.must("cat follow.out")}).items():
            expect("a harmless line" in text and "url db://app:***@db" in text, f"{way} has the logs", text[-500:])
            canaries.expect_none(way, text)
        listings = ["secret rollout inspect $(conclave secret rollout ls -q)", "secret inspect shop_pw", "audit"]
        listings += ["stack ps --no-trunc shop", "service inspect shop_box shop_host", "status --format json"]
        canaries.expect_none("an object", cluster.must("m1", "; ".join(f"conclave {each}" for each in listings)))
        receiver.await_line(120, "WARNING value-in-log")
        canaries.expect_none(
            "a message or the daemon's log", receiver.file.read_text() + (cluster.folder / "m1/log").read_text()
        )

        cluster.must("m1", "for name in box host; do conclave service update -q shop_$name --args 'sleep 1d'; done")
        rotate("good")
        within(30, "the problem ends once its advice is followed", lambda: value_problems(cluster))


def value_problems(cluster):
    return [problem for problem in cluster.problems() if problem["Code"] == "value-in-log"]


def expect_unchanged_logs(cluster, stack, *signs):
    """A reader who may not read the stack's secrets gets the same lines as an administrator, and there is no problem."""
    reader = Person.invited(cluster, "lou", f"--role view --stack {stack} --logs")
    whole = cluster.must("m1", f"conclave stack logs {stack}").splitlines()
    read = reader.must(f"conclave stack logs {stack}")
    expect(all(sign in read for sign in signs), f"the logs have {', '.join(signs)}", read[-2000:])
    changed = set(whole) - set(read.splitlines())
    expect(not changed, f"all {len(whole)} lines come through unchanged", list(changed)[:10])
    expect(not value_problems(cluster), "no value is reported in a log", value_problems(cluster))


def leaks_podman():
    """Podman's pieces of a line are searched and masked as one, and a certificate is no part of its key"""
    need("podman", "openssl")
    canaries = Canaries()
    programs = {
        "crash": "cat $V; exit 1",
        "slow": "echo start; head -c 14 $V; sleep 3; tail -c +15 $V; echo; sleep 1d",
        "long": "echo one; echo two; head -c 8190 /dev/zero | tr '\\0' x | cat - $V >/tmp/l; cat /tmp/l; echo; sleep 1d",
        "cut": "head -c 16383 /dev/zero | tr '\\0' x | cat - $V; echo; sleep 1d",
        "public": "cat /run/secrets/*.crt; sleep 1d",
    }
    with booted(m1="podman") as cluster:
        cluster.must("m1", f"printf {canaries.new()} | conclave secret create pw -")
        files = ""
        for name, kind in [("rsa", "rsa:2048"), ("ec", "ec -pkeyopt ec_paramgen_curve:P-256")]:
            cluster.must("m1", f"openssl req -x509 -newkey {kind} -nodes -subj /CN=a -keyout key -out crt")
            cluster.must("m1", f"for part in key crt; do conclave secret create {name}.$part $part; done")
            files += f" --secret {name}.key --secret {name}.crt"
        for name, program in programs.items():
            options = f"--name shop_{name} --label conclave.stack.namespace=shop --restart-condition none --init"
            options += f" --secret pw --env V=/run/secrets/pw{files}"
            cluster.must("m1", f"conclave service create -d {options} centos sh -c {shlex.quote(program)}")
        cluster.await_problem("value-in-log", "pw: v1 (?=.*shop_crash)(?=.*shop_slow)(?=.*shop_long)(?=.*shop_cut)")
        expect(len(value_problems(cluster)) == 1, "no key is reported", value_problems(cluster))
        reader = Person.invited(cluster, "lou", "--role view --stack shop --logs")
        for tail, lines in [(1, "x***"), (2, "two\nx***"), (100, "one\ntwo\nx***")]:
            read = reader.must(f"conclave service logs --raw --tail {tail} shop_long | tr -s x")
            expect(read == lines, f"with --tail {tail}, the long line is whole and masked", read)
        read = reader.must("conclave service logs --raw --tail 1 shop_cut | tr -s x")
        expect(read.split() == ["x***", "***"], "a line's last piece comes with the pieces before it", read)
        read = reader.must("conclave service logs --raw shop_public")
        expect(read.count("BEGIN CERTIFICATE") == 2 and "***" not in read, "certificates come through unchanged", read)


NGINX = """daemon off; pid /tmp/nginx.pid; error_log stderr info; events {}
http { access_log off;
    client_body_temp_path /tmp/a; fastcgi_temp_path /tmp/b; proxy_temp_path /tmp/c;
    scgi_temp_path /tmp/d; uwsgi_temp_path /tmp/e;
    server { listen 127.0.0.1:8443 ssl; ssl_certificate /run/secrets/cert; ssl_certificate_key /run/secrets/key;
        auth_basic shop; auth_basic_user_file /run/secrets/users; } }"""
SERVERS = """
services:
  db:
    image: postgres
    command: /start -c log_connections=on -c log_statement=all
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: correct-horse-battery}
  app:
    image: postgres
    entrypoint: [sh, -c, 'while sleep 1; do /usr/lib/postgresql/*/bin/psql -c "SELECT current_user, session_user"; done']
    stop_grace_period: 0s
    environment: {PGHOST: db, PGDATABASE: shop, PGUSER: shop, PGPASSWORD: correct-horse-battery}
  web:
    x-conclave-process: true
    command: [/usr/sbin/nginx, -e, stderr, -c, /run/configs/nginx]
    configs: [{source: nginx, target: /run/configs/nginx}]
    secrets: [cert, key, users]
configs: {nginx: {file: nginx.conf}}
secrets: {cert: {file: cert}, key: {file: key}, users: {file: users}}
"""


def real_logs():
    """The logs of PostgreSQL and nginx, with their real secrets, raise no problem and come through unchanged"""
    need("docker", "nginx", "openssl", "psql")
    folder = max(Path("/usr/lib/postgresql").glob("*"), default=None)
    if not folder:
        raise Skipped("PostgreSQL is not installed")
    with booted(m1="docker") as cluster:
        files = [folder / "bin" / name for name in ["postgres", "initdb", "psql"]]
        files += [folder / "lib/plpgsql.so", folder / "lib/dict_snowball.so", f"/usr/share/postgresql/{folder.name}"]
        cluster.control("image", "postgres", TOP / "Tools/Demos/Web/postgres", *files, "/usr/share/zoneinfo/UTC")
        cluster.must(
            "m1",
            f"""echo {shlex.quote(NGINX)} >nginx.conf; echo {shlex.quote(SERVERS)} >compose.yml
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop -keyout key -out cert
            echo "ann:$(openssl passwd -apr1 staple-battery)" >users
            conclave stack secure --yes --rotate 30d shop; conclave stack deploy -q --wait -c compose.secure.yml shop""",
        )
        for login in ["ann:staple-battery", "ann:wrong", "bob:wrong"]:
            cluster.must("m1", f"curl -sk --noproxy '*' -u {login} https://127.0.0.1:8443/; sleep 2")
            cluster.must("m1", "conclave secret rotate --wait --monitor 2s shop_login")
        expect_unchanged_logs(
            cluster, "shop", "connection authorized", "CREATE ROLE", "session_user", "password mismatch"
        )
