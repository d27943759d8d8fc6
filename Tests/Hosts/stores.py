"""Values and registry logins that come from outside stores. Every store runs on the host outside."""

import json
import shlex
import subprocess

from cluster import CURL, DETACHED, TOP, Skipped, booted, expect, fetched, need, within
from detours import deploying
from people import Person

OUTSIDE = "203.0.113.7"
MOCK = f"{TOP}/Tests/Drivers/mock_store.py"
AWS = "--driver aws --driver-opt region=eu-west-1 --driver-opt access-key-id=KEYID --seed secret-access-key=token"
DOPPLER = "--driver http --driver-opt path='v3/configs/config/secrets/download?format=json' --driver-opt field=API_KEY"
DOPPLER += " --seed token=token"
NGINX = """daemon off; pid /tmp/nginx.pid; events {}
http {
    access_log off;
    client_body_temp_path /tmp/a; fastcgi_temp_path /tmp/b; proxy_temp_path /tmp/c;
    scgi_temp_path /tmp/d; uwsgi_temp_path /tmp/e;
    server { listen 127.0.0.1:8080 reuseport; include /run/secrets/page; }
}"""


def at(host, port=8900):
    return f"--driver-opt address=http://{host}:{port} --driver-opt plain-http=true"


def serve(cluster, command, port, host="outside"):
    cluster.must(host, f"setsid {command} {DETACHED}")
    look = f"curl -s --noproxy '*' {OUTSIDE if host == 'outside' else '127.0.0.1'}:{port}"
    within(60, f"{host} has a store at port {port}", lambda: cluster.run(host, look)[0])


def send(cluster, port, path, body, *options):
    cluster.must("outside", f"{CURL} {OUTSIDE}:{port}/{path} " + shlex.join(["--data-raw", body, *options]))


def put_into_mock(cluster, value, path="value"):
    send(cluster, 8900, path, value, "-XPUT")


def prepare(cluster):
    cluster.must("m1", "printf store-token | conclave secret create token -")
    cluster.must("m1", f"echo '{NGINX}' | conclave config create nginx.conf -")


def follow_store(cluster, options, put):
    """A new value, a bad one and the next good one are only put into the store."""

    def run(line):
        return cluster.must("m1", line)

    def pages():
        return set(cluster.run("m1", f"for n in $(seq 12); do {CURL} 127.0.0.1:8080; echo; done")[1].split())

    def arrives(word):
        put(f"return 200 {word};")
        within(60, f"nginx serves {word}", lambda: pages() ^ {word})
        run("conclave --timeout 60s secret wait page --level notified")

    def history():
        return run("conclave secret history page").splitlines()[1:]

    put("return 200 first;")
    run(f"conclave secret create {options} --rotate-every 2s --canary 1 --parallelism 0 --monitor 1s page")
    run(
        "conclave service create -d --name nginx --replicas 3 --secret page --config nginx.conf --on-change signal:HUP "
        "--verify 'nginx -t -c /run/configs/nginx.conf' --process -- nginx -c /run/configs/nginx.conf"
    )
    within(60, "three tasks run", lambda: "3/3" not in run("conclave service ls"))
    tasks = run("conclave service ps -q nginx")
    arrives("second")
    times = sorted(float(run(f"conclave exec nginx.{slot} stat -Lc %.3Y /run/secrets/page")) for slot in [1, 2, 3])
    expect(times[1] - times[0] >= 0.9, "one task had it for the whole monitor period", times)
    put("retrun 200 typo;")
    within(60, "a typo is rolled back", lambda: "rolled back" not in "".join(history()))
    run("conclave secret rotate page; conclave secret rotate page")
    expect(len(history()) == 3 and pages() == {"second"}, "the typo is not fetched in again", history())
    cluster.await_problem("rotation-remark", "still gives version 3")
    arrives("third")
    expect(len(history()) == 4, "an unchanged value has made no version", history())
    expect(run("conclave service ps -q nginx") == tasks, "no task was replaced")
    within(30, "no problem is left", lambda: [each for each in cluster.problems() if each["Name"] == "page"])


def forget_store(cluster):
    cluster.must("m1", "conclave service rm nginx")
    within(30, "the secret is removed", lambda: cluster.run("m1", "conclave secret rm page")[0])
    within(30, "nginx has stopped", lambda: cluster.run("m1", "ss -Hltn sport 8080")[1])


def keep_off_hosts(cluster, *others):
    """Each address has a store of this test, which an administrator's driver reaches."""
    cluster.must("outside", "ip address add 169.254.77.7/32 dev switch")
    cluster.must("m1", "ip route add 169.254.77.7 via 10.0.0.1")
    for host in ["m1", *others]:
        serve(cluster, f"{MOCK} 0.0.0.0 8900", 8900, host)
    ann = Person.invited(cluster, "ann", "--role deploy --stack shop")
    line = f"conclave secret create {DOPPLER} {at(OUTSIDE)} shop_key"
    ann.is_refused(line, "--driver http --secret token", "a deployer needs the driver and its seed")
    cluster.must("m1", "conclave stack allow shop --driver http --driver aws --secret token")
    ann.must(line)
    hosts = ["localhost", "169.254.77.7", *map(cluster.address, ["m1", *others])]
    for host in hosts + ["127.0.0.1", "2130706433", "[::ffff:127.0.0.1]", "0.0.0.0"] * bool(others):
        options = f"{AWS} --driver-opt name=shop" if host == "localhost" else DOPPLER
        line = f"conclave secret create {options} {shlex.join(at(host).split())} shop_near"
        ann.is_refused(line, "a deployer's driver can't reach", f"her driver does not reach {host}")
        cluster.must("m1", f"{line}; conclave secret rm shop_near")
    line = f"conclave secret create {DOPPLER} {at(OUTSIDE)} --driver-opt proxy=http://127.0.0.1:8900 shop_near"
    ann.is_refused(line, "a deployer's driver can't reach", "nor a proxy on loopback")
    within(10, "no fence is left", lambda: cluster.run("m1", "nft list tables | grep conclave_driver")[1])
    return ann


def stores_short():
    """A mock of Secrets Manager feeds nginx, and a deployer's driver stays off the host"""
    need("nginx", "nft")
    with booted(m1="none") as cluster:
        prepare(cluster)
        serve(cluster, f"{MOCK} 0.0.0.0 8900", 8900)
        follow_store(cluster, f"{AWS} {at(OUTSIDE)} --driver-opt name=shop", lambda v: put_into_mock(cluster, v))
        put_into_mock(cluster, "")
        problem = cluster.await_problem("rotation-failed", "page has failed")
        expect("is empty" in problem["Output"], "the problem has the driver's reason", problem)
        cluster.must("m1", f"{CURL} 127.0.0.1:8080 | grep third")
        put_into_mock(cluster, "any")
        keep_off_hosts(cluster)


def stores():
    """Vault as an HTTP store, and moto as Secrets Manager and Parameter Store, each feed nginx; needs micromamba and PyPI"""
    need("nginx")
    python = [f"{TOP}/Tools/Support/with-pypi", f"{TOP}/Tests/Drivers"]
    vault = fetched("vault")
    if subprocess.run([*python, "-c", ""], check=False).returncode:
        raise Skipped("moto can't be fetched")
    with booted(m1="none") as cluster:
        prepare(cluster)
        dev = f"-dev -dev-no-store-token -dev-root-token-id=store-token -dev-listen-address={OUTSIDE}:8200"
        serve(cluster, f"env HOME=/srv {vault} server {dev}", 8200)
        serve(cluster, f"{shlex.join(python)} -m moto.server -H {OUTSIDE} -p 5555", 5555)

        def put_into_vault(value):
            send(
                cluster, 8200, "v1/secret/data/shop", json.dumps({"data": {"v": value}}), "-HX-Vault-Token:store-token"
            )

        def call_moto(service, target, **body):
            signing = ["--aws-sigv4", f"aws:amz:eu-west-1:{service}", "-uKEYID:key", f"-HX-Amz-Target:{target}"]
            send(cluster, 5555, "", json.dumps(body), *signing, "-HContent-Type:application/x-amz-json-1.1")

        def put_secret(value):
            text = json.dumps({"v": value})
            call_moto("secretsmanager", "secretsmanager.PutSecretValue", SecretId="shop", SecretString=text)

        def put_parameter(value):
            call_moto("ssm", "AmazonSSM.PutParameter", Name="shop", Value=value, Type="SecureString", Overwrite=True)

        call_moto("secretsmanager", "secretsmanager.CreateSecret", Name="shop")
        http = f"--driver http {at(OUTSIDE, 8200)} --driver-opt path=v1/secret/data/shop --seed token=token"
        http += " --driver-opt token-header=X-Vault-Token --driver-opt json-path=data.data.v"
        aws = f"{AWS} {at(OUTSIDE, 5555)} --driver-opt name=shop"
        each = {http: put_into_vault, f"{aws} --driver-opt field=v": put_secret}
        for options, put in (each | {f"{aws} --driver-opt service=ssm": put_parameter}).items():
            follow_store(cluster, options, put)
            forget_store(cluster)


def store_fence():
    """A deployer's http or aws reaches her own service and the outside, but no node, however its address is spelled"""
    need("nft")
    with booted(m1="none", w1="none") as cluster:
        prepare(cluster)
        serve(cluster, f"{MOCK} 0.0.0.0 8900", 8900)
        ann = keep_off_hosts(cluster, "w1")
        cluster.must("w1", f"install -D {MOCK} /srv/mock/store")
        cluster.must("m1", "conclave stack allow shop --host-programs --bind /srv/mock")
        store = {"x-conclave-process": True, "command": "/mnt/store 0.0.0.0 8900", "volumes": ["/srv/mock:/mnt:ro"]}
        store |= {"networks": ["own"], "deploy": {"placement": {"constraints": ["node.hostname==w1"]}}}
        ann.must(deploying("shop", {"store": store}, networks={"own": None}))
        ann.sees(f"conclave secret create {DOPPLER} {at('store')} shop_own", r"\w{25}")
        gateway = cluster.must("m1", "conclave network inspect -f '{{(index .IPAM.Config 0).Gateway}}' shop_own")
        line = f"conclave secret create {DOPPLER} {at(gateway)} shop_near"
        ann.is_refused(line, "a deployer's driver can't reach", "the host's address in her own network is closed")


def loopback():
    """A deployer's drivers stay off the leader's loopback: shipped ones also without networking, others by the firewall"""
    need("nft", "psql")
    own = "#!/bin/sh\ncurl -s --noproxy '*' -o /dev/null $CONCLAVE_OPT_HOST:8900 || exit 1; printf reached"
    for flags in [[], ["--networking", "off"]]:
        with booted(flags=flags, m1="none") as cluster:
            prepare(cluster)
            serve(cluster, f"{MOCK} 0.0.0.0 8900", 8900, "m1")
            cluster.must("m1", f"mkdir -p hooks/own; echo {shlex.quote(own)} >hooks/own/obtain; chmod -R 755 hooks .")
            cluster.control("daemon", "m1", *flags, "--hook-dir", "/srv/hooks")
            cluster.must("m1", "conclave stack allow shop --driver own --driver postgres --driver vault --secret token")
            ann = Person.invited(cluster, "ann", "--role deploy --stack shop")
            postgres = "--driver postgres --with username=shop_user --driver-opt database=shop"
            postgres += " --driver-opt role=shop --driver-opt host="
            vault = "--driver vault --seed token=token --driver-opt path=secret/shop --driver-opt field=v"
            attempts = [postgres + host for host in ["localhost", "2130706433", "::ffff:127.0.0.1", "/run", "db,"]]
            attempts += [
                f"{vault} --driver-opt address=http://x.localhost:8900",
                f"{vault} --driver-opt address=http://{OUTSIDE} --driver-opt proxy=0:8900",
            ]
            for options in attempts:
                ann.is_refused(f"conclave secret create {options} shop_near", "can't reach the leader's loopback")
            if flags:
                continue
            create = "conclave secret create --driver own --driver-opt host="
            for host in ["127.0.0.1", "0.0.0.0"]:
                ann.is_refused(f"{create}{host} shop_near", "exit code 1")
            ann.must(f"{create}{cluster.address('m1')} shop_far")
            cluster.must("m1", f"{create}127.0.0.1 near")


def fresh_login():
    """A registry login from a mock of ECR is renewed by itself, restarts nothing, and pulls after the old one has ended"""
    need("docker")
    with booted(m1="docker") as cluster:

        def run(line):
            return cluster.must("m1", line)

        def use_password(password):
            put_into_mock(cluster, password)
            run(f"[ ! -e pid ] || kill $(cat pid); printf 'AWS {password}\\nmany 2\\n' >orders; rm -f said")
            registry = f"{TOP}/Tools/Fixtures/registry 5000 registry.log >said"
            run(f"setsid sh -c '(sh -c \"echo \\$\\$ >pid; exec tail -f orders\") | (sleep 2; {registry})' {DETACHED}")
            within(30, f"the registry takes only {password}", lambda: cluster.run("m1", "grep published said")[0])

        def version():
            return int(run("conclave secret ls --filter name=shop_ecr --format '{{.Version}}'").lstrip("v"))

        def stack(tag, **keys):
            options = {"service": "ecr", "region": "eu-west-1", "access-key-id": "KEYID", "plain-http": True}
            ecr = {"driver": "aws", "driver_opts": options | {"address": f"http://{OUTSIDE}:8900"}}
            secrets = {"token": {"external": True}, "ecr": ecr | {"x-seeds": {"secret-access-key": "token"}}}
            web = {"image": f"127.0.0.1:5000/busybox:{tag}", "command": "sleep 1d", "stop_grace_period": "0s"}
            return deploying("shop", {"web": web | keys}, secrets=secrets)

        prepare(cluster)
        serve(cluster, f"{MOCK} 0.0.0.0 8900", 8900)
        put_into_mock(cluster, "30", "life")
        use_password("first-password")
        named = {"x-registry-login": "ecr"}
        code, said = cluster.run("m1", stack("e1", **named).replace("--wait --timeout 90s", "--dry-run"))
        expect("shop_ecr" in said and "conclave:" not in said, "a dry run needs no login yet", said)
        run(stack("e1", **named))
        tasks = run("conclave service ps -q shop_web")
        use_password("second-password")
        within(60, "the login is renewed by itself", lambda: version() < 2)
        run(stack("e1", **named))
        said = run("conclave service update -d --with-registry-auth shop_web")
        expect("keeps its registry login" in said, "a user's own login does not replace it", said)
        expect(run("conclave service ps -q shop_web") == tasks, "no task was replaced")
        run(stack("e2", **named))
        expect("busybox:e2" in run("conclave service ls"), "a new image is pulled with the new login")
        create = "conclave service create --name other --init --registry-login"
        run(f"{create} shop_ecr 127.0.0.1:5000/busybox:1 sleep 1d")
        for secret, image in [("shop_ecr", "127.0.0.1:5001/busybox:1"), ("token", "127.0.0.1:5000/busybox:1")]:
            code, said = cluster.run("m1", f"{create} {secret} {image}")
            expect(code and "is not a login for" in said, f"{secret} is not sent for {image}", said)
        ann = Person.invited(cluster, "ann", "--role deploy --stack mail")
        run("conclave stack allow mail --secret shop_ecr")
        web = {"image": "127.0.0.1:5000/busybox:e2", "command": "sleep 1d", "stop_grace_period": "0s"}
        shared = {"ecr": {"external": True, "name": "shop_ecr"}}
        ann.must(deploying("mail", {"web": web | named}, secrets=shared))
        ann.sees("conclave service ls", "mail_web.*1/1")
        ann.must("conclave stack rm mail")
        problems = [each for each in cluster.problems() if each["Name"] == "shop_ecr"]
        expect(not problems, "its short life is no problem", problems)
        run("conclave service update -d --registry-login '' other")
        run(stack("e2"))
        within(60, "no service has the login any more", lambda: cluster.run("m1", "conclave secret rm shop_ecr")[0])
