"""The client's image: the manual's CI jobs, and the wrapper.

The laptop is the host outside. As on a Mac, its engine runs on another host, with which it shares only folders.
"""

import fcntl
import json
import re
import secrets
import shlex
import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

import yaml
from cluster import CURL, DETACHED, TOP, Skipped, booted, expect, need, within
from logins import GITHUB, GITLAB, ISSUER, SigningKey, publish, start_issuer
from people import NOBODY, Person, add_user

PAGES = TOP / "Sources/Manual/Users/Team"
HOST, PASSWORD = "127.0.0.1:5000", "pass-word"
REGISTRY = f"{HOST}/acme"
SHOP = """
services:
  web:
    image: ${IMAGE}
    stop_grace_period: 0s
    deploy:
      placement: {constraints: [node.hostname==m1]}
      update_config: {monitor: 2s}
"""
SERVERS = """
services:
  web:
    image: standin
    command: [socat, "TCP-LISTEN:7,fork", "EXEC:dd bs=64k,nofork"]
    stop_grace_period: 0s
    environment: {NOTE: "${NOTE}"}
    deploy:
      placement: {constraints: [node.hostname==m1]}
"""


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```$", (PAGES / page).read_text(), re.MULTILINE | re.DOTALL)


@contextmanager
def laptop(engine, is_rootless=False):
    """An account that has followed the manual's page. Its `docker` uses m1's engine, and its `podman` w1's or its own."""
    need("docker", "podman", "socat", "tini", "openssl")
    with booted(m1="docker", **({"w1": "podman"} if engine == "podman" and not is_rootless else {})) as cluster:
        home = cluster.folder / "ann"
        ann = Person(cluster, "ann", home=home, CONCLAVE_ENGINE=engine)
        for host, variable in zip(cluster.hosts, ["DOCKER_HOST", "CONTAINER_HOST"]):
            shutil.chown(cluster.folder / host / "engine/engine.sock", NOBODY)
            ann.variables[variable] = f"unix://{cluster.folder}/{host}/engine/engine.sock"
        if is_rootless:
            ranges = "echo nobody:700000:65536 >ids; mount --bind ids /etc/subuid; mount --bind ids /etc/subgid"
            cluster.must("outside", f"{ranges}; install -d -m 700 -o {NOBODY} /run/ann")
            ann.variables["XDG_RUNTIME_DIR"] = "/run/ann"
        subprocess.run(
            [TOP / "Tools/Packaging/client-image", "--compression=0", home / "conclave-1-client.tar"], check=True
        )
        ann.must(blocks("ClientImage.md", "sh")[0].replace("docker", engine) + "mkdir bin; mv conclave bin")
        # The programs under test are not on this path.
        ann.variables["PATH"] = f"{home}/bin:/usr/local/bin:/usr/bin:/bin"
        yield cluster, ann


def registry_program():
    """Debian's registry. It is only unpacked, since its package would serve this machine's network."""
    folder = TOP / ".build/docker-registry"
    folder.parent.mkdir(exist_ok=True)
    # Several scenarios may ask at once.
    with folder.with_suffix(".lock").open("w") as lock, tempfile.TemporaryDirectory() as work:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "usr/bin/docker-registry").exists():
            fetch = "apt-get download docker-registry"
            line = f"{{ {fetch} || {{ apt-get update && {fetch}; }}; }} && dpkg-deb --extract *.deb {folder}"
            if subprocess.run(line, shell=True, cwd=work, capture_output=True, check=False).returncode:
                raise Skipped("Debian's docker-registry can't be fetched")
    return folder / "usr/bin/docker-registry"


def start_registry(cluster):
    hashed = cluster.must("m1", f"""perl -e 'print crypt("{PASSWORD}", q($2b$04$) . "." x 22)'""")
    settings = {
        "version": "0.1",
        "storage": {"filesystem": {"rootdirectory": "/srv/registry"}},
        "http": {"addr": ":5000"},
        "auth": {"htpasswd": {"realm": "test", "path": "/srv/users"}},
    }
    cluster.must("m1", f"echo 'ci:{hashed}' >users; echo {shlex.quote(json.dumps(settings))} >registry.yml")
    cluster.must("m1", f"setsid {registry_program()} serve registry.yml {DETACHED}")
    if "w1" in cluster.hosts:
        cluster.must("w1", f"setsid socat TCP-LISTEN:5000,fork,bind=127.0.0.1 TCP:10.0.0.11:5000 {DETACHED}")
    within(20, "the registry answers", lambda: cluster.run("m1", f"curl -s --noproxy '*' {HOST}")[0])


class Pipelines:
    """Plays the runners of GitHub and GitLab for the manual's files. Both return the last exit code and error output."""

    def __init__(self, cluster, ann):
        self.cluster, self.ann, self.own = cluster, ann, dict(ann.variables)
        self.files = dict(zip(["hub", "lab"], blocks("CI.md", "yaml"), strict=True))
        trust = f"--role deploy --stack shop --issuer {ISSUER} --ref refs/heads/main"
        self.public = add_user(cluster, "hub", f"{trust} --github 42")
        add_user(cluster, "lab", f"{trust} --gitlab 43")
        self.audience = "conclave:" + re.search(r"Cluster: +(\w+)", cluster.must("m1", "conclave status"))[1]
        self.key = SigningKey(cluster.folder, "first")
        start_issuer(cluster, "m1")
        publish(cluster, "m1", "keys", {"keys": [self.key.public()]})
        cluster.must("outside", f"mkdir issuer; setsid python3 -m http.server -d issuer 8701 {DETACHED}")
        ann.must("mkdir shop")
        ann.save("shop/shop.yml", SHOP)

    def token(self, claims, audience):
        now = int(time.time())
        common = {"iss": ISSUER, "aud": audience, "nbf": now, "exp": now + 900, "jti": secrets.token_hex(8)}
        return self.key.token(common | claims)

    def commit(self, program):
        self.commit_id = secrets.token_hex(20)
        self.ann.save("shop/Dockerfile", f"FROM standin\nCMD {json.dumps(['sh', '-c', program])}\n")

    def step(self, script, variables):
        self.ann.variables = self.own | variables
        try:
            return self.ann.run(f"cd shop; exec >/dev/null\n{script}")
        finally:
            self.ann.variables = self.own

    def forget_image(self, variables):
        """The node shares the runner's engine, and must pull all the same."""
        if "IMAGE" in variables:
            self.ann.must(f"docker rmi {variables['IMAGE'].partition('@')[0]}:{self.commit_id}")

    def hub(self):
        temp = Path(self.ann.must(f"mktemp -d -p {self.ann.home}"))
        contexts = {"vars.REGISTRY": REGISTRY, "vars.REGISTRY_USER": "ci", "secrets.REGISTRY_PASSWORD": PASSWORD}
        contexts |= {"vars.CONCLAVE_CLUSTER": self.public, "runner.temp": str(temp)}
        workflow = yaml.safe_load(re.sub(r"\$\{\{ (\S+) \}\}", lambda found: contexts[found[1]], self.files["hub"]))
        publish(self.cluster, "outside", "token", {"value": self.token(GITHUB, self.audience)})
        variables = workflow["env"] | {
            "PATH": self.own["PATH"].partition(":")[2],
            "RUNNER_TEMP": str(temp),
            "GITHUB_SHA": self.commit_id,
            "GITHUB_ENV": f"{temp}/env",
            "GITHUB_PATH": f"{temp}/path",
            "ACTIONS_ID_TOKEN_REQUEST_URL": "http://203.0.113.7:8701/token?v=2",
            "ACTIONS_ID_TOKEN_REQUEST_TOKEN": "x",
        }
        for step in workflow["jobs"]["deploy"]["steps"]:
            self.forget_image(variables)
            self.ann.must(f": >{temp}/env; : >{temp}/path")
            code, errors = self.step(step.get("run", ""), variables | step.get("env", {}))
            if code:
                break
            variables |= dict(line.split("=", 1) for line in (temp / "env").read_text().splitlines())
            variables["PATH"] = ":".join([*(temp / "path").read_text().splitlines(), variables["PATH"]])
        return code, errors

    def lab(self):
        variables = {"CI_REGISTRY": HOST, "CI_REGISTRY_IMAGE": REGISTRY, "CONCLAVE_CLUSTER": self.public}
        variables |= {"CI_REGISTRY_USER": "ci", "CI_REGISTRY_PASSWORD": PASSWORD, "CONCLAVE_AUDIENCE": self.audience}
        variables |= {"CI_DEPLOY_USER": "ci", "CI_DEPLOY_PASSWORD": PASSWORD, "CI_COMMIT_SHA": self.commit_id}
        build, deploy = (yaml.safe_load(self.files["lab"])[name] for name in ["build", "deploy"])

        def expanded(text):
            return re.sub(r"\$(\w+)", lambda found: variables[found[1]], text)

        code, errors = self.step("\n".join(build["script"]), variables)
        if code:
            return code, errors
        dotenv = self.ann.must(f"cat shop/{build['artifacts']['reports']['dotenv']}")
        variables |= dict(line.split("=", 1) for line in dotenv.splitlines())
        self.forget_image(variables)
        variables |= {name: expanded(text) for name, text in deploy["variables"].items()}
        variables |= {name: self.token(GITLAB, expanded(token["aud"])) for name, token in deploy["id_tokens"].items()}
        # The runner leaves the image's user and entry point, and the engine's defaults, as they are.
        options = " ".join(f"-e {name}" for name in variables)
        script = shlex.quote("\n".join(["set -eo pipefail", *deploy["script"]]))
        start = f"$CONCLAVE_ENGINE run --rm -i {options} -v $PWD:/builds -w /builds {expanded(deploy['image'])} sh"
        return self.step(f"echo {script} | {start}", variables)


def api_of(image):
    return image.partition("@")[0].replace(HOST, f"{HOST}/v2")


def run_pipelines(engine, with_failures=True):
    with laptop(engine) as (cluster, ann):
        start_registry(cluster)
        ann.must(f"echo {PASSWORD} | docker login -u ci --password-stdin {HOST}")
        if engine != "docker":
            ann.must("docker load --input conclave-1-client.tar")
        ann.must(f"REGISTRY={REGISTRY}\n{blocks('CI.md', 'sh')[0]}rm .docker/config.json")
        pipelines = Pipelines(cluster, ann)
        deployed = []
        for run in [pipelines.hub, pipelines.lab]:
            name = run.__name__
            pipelines.commit(f"echo {name} >/edition; exec sleep 1000")
            code, errors = run()
            expect(code == 0, f"the job of {name} succeeds on {engine}", errors)
            image = cluster.must(
                "m1", "conclave service inspect -f '{{.Spec.TaskTemplate.ContainerSpec.Image}}' shop_web"
            )
            expect(re.fullmatch(rf"{REGISTRY}(/shop)?@sha256:\w{{64}}", image), "the service names a digest", image)
            expect(cluster.must("m1", "conclave exec shop_web.1 cat /edition") == name, "the job's image runs")
            deployed.append(image)
            tags = cluster.must("m1", f"{CURL} -u ci:{PASSWORD} {api_of(image)}/tags/list")
            expect(json.loads(tags)["tags"] == [pipelines.commit_id], "its only tag is the commit's ID", tags)
        for run in [pipelines.hub, pipelines.lab] if with_failures else []:
            name = run.__name__
            pipelines.commit(f"echo no database for $((6 * 7)) {name}; exit 1")
            code, errors = run()
            expect(code and f"no database for 42 {name}" in errors, f"the job of {name} fails with the cause", errors)
        cluster.must("m1", f"{registry_program()} garbage-collect --delete-untagged registry.yml")
        for image in deployed:
            accept = "Accept: application/vnd.docker.distribution.manifest.v2+json"
            manifest = f"{api_of(image)}/manifests/{image.partition('@')[2]}"
            code, said = cluster.run("m1", f"{CURL} -u ci:{PASSWORD} -H '{accept}' {manifest}")
            expect(code == 0, "a deployed image outlives the collection of untagged ones", said)


def ci_short():
    """actionlint accepts the manual's workflow, and it and the job for GitLab deploy on Docker"""
    need("micromamba")
    actionlint = subprocess.check_output([TOP / "Tools/Support/fetch-program", "actionlint", "actionlint"], text=True)
    judged = subprocess.run(
        [actionlint.strip(), "-"], input=blocks("CI.md", "yaml")[0], capture_output=True, text=True, check=False
    )
    expect(judged.returncode == 0, "actionlint accepts the workflow", judged.stdout + judged.stderr)
    hub, lab = map(yaml.safe_load, blocks("CI.md", "yaml"))
    expect(isinstance(hub["concurrency"], str) and lab["deploy"]["resource_group"], "deploys run one at a time")
    run_pipelines("docker", with_failures=False)


def ci_docker():
    """Both jobs deploy, and fail with the cause if their program crashes"""
    run_pipelines("docker")


def ci_podman():
    """The same jobs, with their conclave steps on Podman"""
    run_pipelines("podman")


def check_files(cluster, ann):
    ann.must(f"echo {add_user(cluster, 'ann', '--role admin')} | conclave login")
    ann.sees("stat -c '%u %a' .config/conclave/contexts/*", f"^{NOBODY} 600$")
    ann.must("mkdir 'a, b:c'")
    ann.save("'a, b:c/shop.yml'", SERVERS)
    ann.must("cd a,*; NOTE=$'two\\nlines' conclave stack deploy -c shop.yml --wait shop")
    ann.sees("conclave exec shop_web.1 env", "NOTE=two\nlines")
    ann.sees("conclave backup keygen key >/dev/null; stat -c %u key", f"^{NOBODY}$")
    ann.is_refused("conclave backup keygen /tmp/key", "is outside", "no file is written where it would vanish")
    ann.must("conclave secret create --from-command 'echo one | tr a-z A-Z' made")

    ann.must("head -c 20M /dev/urandom >blob; conclave exec -i shop_web.1 cat <blob | cmp - blob")
    ann.sees(
        "conclave exec shop_web.1 sh -c 'echo out; echo err >&2; exit 7' 2>err || echo $? $(cat err)", "^out\n7 err$"
    )
    ann.must("conclave cp blob shop_web:/tmp/blob; conclave cp shop_web:/tmp/blob copy; cmp blob copy; test -O copy")
    for path in ["/dev/shm/copy", "../copy"]:
        ann.is_refused(f"conclave cp shop_web:/tmp/blob {path}", f"{path} is outside")
    ann.is_refused("conclave config create hosts /etc/hosts", "/etc/hosts is outside")
    ann.must("mkdir linked; echo TAG=linked >far.env; ln -s ../far.env linked/.env")
    ann.save("linked/compose.yml", 'services: {web: {image: "app:${TAG:-default}"}}')
    ann.sees("cd linked; conclave stack config", "app:linked")
    ann.must("timeout 60 conclave exec shop_web.1 yes | head -n 1; test ${PIPESTATUS[0]} = 141")
    ann.sees("sleep 5 | script -qec 'conclave exec -it shop_web.1 tty' /dev/null", "/dev/pts/")
    ann.is_refused("sleep 5 | script -qec 'conclave secret create typed - >out' /dev/null", "empty")


def check_engine_files(cluster, ann):
    """What the wrapper passes on reaches the client, and no file of the engine."""
    token, password = (f"canary-{secrets.token_hex(8)}" for _ in range(2))
    credential = add_user(cluster, "bot", "--role admin --key")
    logins = json.dumps({"auths": {"127.0.0.1:5001": {"username": "ann", "password": password}}})
    ann.must("mkdir logins")
    ann.save("logins/config.json", logins)
    variables = f"CONCLAVE_CREDENTIAL={credential} UNRELATED={token} DOCKER_CONFIG=$PWD/logins"
    ann.must(f"{variables} conclave service create -d --replicas 0 --with-registry-auth --name kept 127.0.0.1:5001/a")
    ann.sees("conclave audit", r'"Actor": ?"bot@')
    ann.sees("conclave secret ls", "registry-127.0.0.1.5001")
    folders = [*cluster.folder.glob("*/engine"), f"{ann.home}/.local"]
    patterns = shlex.join(word for text in (token, password, credential) for word in ["-e", text])
    for host in [*cluster.hosts, "outside"]:
        found = cluster.run(host, f"grep -rlsF -D skip {patterns} {shlex.join(map(str, folders))}")[1]
        expect(not found, f"no file of an engine on {host} has a variable or a login", found)
    ann.must("conclave service rm kept")


def check_programs(cluster, ann):
    """Each program that a command starts."""
    ann.is_refused("conclave -H ssh://10.0.0.11 status", "port 22: Connection refused", "ssh starts")
    ann.sees(
        "$CONCLAVE_ENGINE run --rm localhost/conclave grep -E 'Seccomp:|Uid' /proc/self/status", r"1000[\s\S]*:\s2"
    )
    cluster.must("m1", "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=m1 -keyout tls.key -out tls.pem")
    cluster.must("m1", f"setsid openssl s_server -www -accept 8443 -key tls.key -cert tls.pem {DETACHED}")
    fetch = "$CONCLAVE_ENGINE run --rm localhost/conclave curl -v https://10.0.0.11:8443"
    ann.is_refused(fetch, r"CAfile: /etc/ssl[\s\S]*self-signed", "curl has authorities, and verifies")
    helper = """#!/bin/sh\necho '{"Username": "ann", "Secret": "kept"}'"""
    ann.save("bin/docker-credential-test", helper)
    ann.must("chmod +x bin/*; mkdir -p .docker")
    ann.save(".docker/config.json", json.dumps({"credHelpers": {HOST: "test"}}))
    ann.must(f"conclave service create -d --replicas 0 --with-registry-auth --name private {HOST}/private")
    ann.sees("rm .docker/config.json; conclave secret ls", "registry-127")


def check_locking(cluster, _):
    """Under a limit, a process that has locked all its memory fails when it needs more."""
    for who, rights, is_locked in [("root", "+ipc_lock", True), ("root in a container", "-ipc_lock", False)]:
        limited = f"setpriv --bounding-set=-sys_resource,{rights}"
        gateway = f"{limited} conclave-gateway user --announce --listen unix:///srv/{rights}.sock --host $CONCLAVE_HOST"
        status = cluster.must("m1", f"exec 3< <(exec {gateway}); read -ru 3; grep VmLck /proc/$!/status; kill $!")
        expect((int(status.split()[-2]) > 10_000) == is_locked, f"the gateway of {who} locks all: {is_locked}", status)


def check_listeners(cluster, ann):
    def serve(label, line, pattern):
        ann.begin(label, f"bash -c {shlex.quote(f'echo $$ >{label}.pid; exec conclave {line}')}")
        ann.awaits(60, f"{label} announces its address", f"grep -qE '{pattern}' {label}.out")
        return re.search(pattern, ann.must(f"cat {label}.out"))

    console = serve("console", "--timeout 1m console", r"http://(127.0.0.1:[0-9]+)/#token=(\w+)")
    ann.sees(f"{CURL} -H 'Authorization: Bearer {console[2]}' {console[1]}/overview.json", "shop_web")
    forward = serve("forward", "port-forward shop_web 7007:7", r"127.0.0.1:7007")[0]
    echo = f"timeout 60 socat -t 100 - TCP:{forward} <blob | cmp - blob"
    ann.must(f"{echo} & {echo}; wait $!")
    proxy = serve("proxy", "proxy", r"DOCKER_HOST=.?(unix://(/\S+sock))")
    ann.sees(f"DOCKER_HOST={proxy[1]} docker service ls; stat -c %a {proxy[2]}", r"shop_web[\s\S]*\n600$")
    ann.sees("echo in | conclave proxy -- docker exec -i shop_web.1 cat", "^in$")
    ann.sees("conclave proxy --listen $PWD/own.sock sh -c 'echo $DOCKER_HOST; exit 3' || echo $?", "own.sock\n3$")

    listening = "grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6"
    names = ann.must("$CONCLAVE_ENGINE ps -q --filter name=conclave-client").split()
    inside = "\n".join(ann.run(f"$CONCLAVE_ENGINE exec {name} {listening}")[1] for name in names)
    for where, table in [("the laptop", ann.run(listening)[1]), ("the containers", inside)]:
        addresses = re.findall(r"\d+: (\w+):", table)
        expect(addresses == ["0100007F"] * 2, f"on {where}, only loopback is listened on", table)
    ann.is_refused("conclave port-forward shop_web 7007:7", "in use")
    ann.must("kill $(cat console.pid forward.pid proxy.pid)")
    ann.awaits(30, "a signal ends the commands", "cat console.code forward.code proxy.code")
    left = ann.must(
        "$CONCLAVE_ENGINE ps -aq --filter name=conclave-client; find .config ./*.sock -type s 2>/dev/null || true"
    )
    expect(not left, "no container or socket is left", left)


def use_wrapper(engine, is_rootless=False):
    with laptop(engine, is_rootless) as (cluster, ann):
        for check in [check_locking, check_files, check_programs, check_engine_files, check_listeners]:
            check(cluster, ann)


def wrapper_docker():
    """Files, variables, pipes, terminals, signals, console, proxy and port-forward work through the wrapper on Docker"""
    use_wrapper("docker")


def wrapper_podman():
    """The same on Podman"""
    use_wrapper("podman")


def wrapper_rootless():
    """The same on a Podman of the laptop's own account"""
    need("newuidmap", "slirp4netns")
    use_wrapper("podman", is_rootless=True)
