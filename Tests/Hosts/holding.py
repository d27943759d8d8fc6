"""A service's only task is replaced under clients that connect all the time, by every way that leads to it."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from shlex import quote

from cluster import CURL, IMAGE, Cluster, booted, expect, need, within
from knocking import Knocks, knocking

# What the site's answers contain.
GREETING = "site@"
# curl's exit codes.
REFUSED, TIMED_OUT = 7, 28
# The clients of a hold return together. A server that forks for each, with a short queue, would itself lose some of them on
# a busy machine. When it is stopped, nginx closes its port at once, and answers the requests that it has accepted.
SITE = """
serve() {
    echo "daemon off; user app; pid /tmp/$1.pid; error_log stderr; events { worker_connections 1000; }
        http { access_log off; client_body_temp_path /tmp/a; fastcgi_temp_path /tmp/b; proxy_temp_path /tmp/c;
            scgi_temp_path /tmp/d; uwsgi_temp_path /tmp/e;
            server { listen $1 backlog=4096; return 200 site@; } }" >/tmp/$1.conf
    /usr/sbin/nginx -e stderr -c /tmp/$1.conf &
    servers="$servers $!"
}
trap 'kill -QUIT $servers; wait $servers; exit 0' TERM
sleep $DELAY; serve 80; sleep 1; serve 81
until [ -e /tmp/crash ]; do sleep 0.1 & wait $!; done
exit 1
"""


def create_site(cluster: Cluster, host: str, delay: float) -> None:
    """A program without a health check, which opens port 80 after `delay` seconds, and port 81 a second later."""
    is_container = cluster.hosts[host] != "none"
    program = "--entrypoint sh nginx" if is_container else "--process -- sh"
    # The image has no groups, and nginx needs one.
    script = f"echo app:x:1000: >>/etc/group{SITE}" if is_container else SITE
    cluster.must(
        "m1",
        f"conclave service create -q --name site --network net -p 80:80 -p 81:81 --env DELAY={delay} "
        f"--secret source=key,on-change=restart --update-monitor 100ms --constraint node.hostname=={host} "
        f"{program} -c {quote(script)}",
    )
    for node in cluster.hosts:
        url = f"{cluster.address(node)}:81"
        within(delay + 30, f"the site answers at {url}", lambda url=url: fetch(cluster, url))


def fetch(cluster: Cluster, url: str) -> int:
    return int(cluster.run("outside", f"{CURL} -m 2 -o /dev/null {url}")[0])


@contextmanager
def knocking_in_task(cluster: Cluster, host: str, *urls: str) -> Iterator[Knocks]:
    result = Knocks()
    cluster.must(
        "m1",
        f"conclave service create -q --name client --network net --constraint node.hostname=={host} "
        f"--restart-condition none --update-monitor 100ms --mount type=bind,src={Path(__file__).parent},dst=/mnt,ro "
        f"--process -- /usr/bin/python3 -B /mnt/knocking.py /tmp/stop {GREETING} {' '.join(urls)}",
    )
    yield result
    cluster.run("m1", "conclave exec client touch /tmp/stop")
    logs = "conclave service logs --raw client"
    within(60, "the task's client has ended", lambda: not cluster.must("m1", logs))
    vars(result).update(vars(Knocks.parse(cluster.must("m1", logs))))
    cluster.must("m1", "conclave service rm client")


@contextmanager
def expecting_no_failure(cluster: Cluster, event: str, far: str) -> Iterator[None]:
    """Clients outside, on a node's own loopback, and in a task on the node `far`."""
    outside = [f"http://{cluster.address(node)}:{port}" for node in cluster.hosts for port in (80, 81)]
    with ExitStack() as stack:
        results = [
            stack.enter_context(knocking_in_task(cluster, far, "http://site:80", "http://site:81")),
            stack.enter_context(knocking(cluster, "outside", GREETING, *outside)),
            stack.enter_context(knocking(cluster, far, GREETING, "http://127.0.0.1:80")),
        ]
        yield
    requests, longest = sum(each.requests for each in results), max(each.longest for each in results)
    failures = [each.failures for each in results if each.failures or not each.requests]
    expect(not failures, f"none of {requests} connections fails {event}; the longest waits {longest:.1f} s", failures)


def rotate(cluster: Cluster) -> None:
    before = cluster.must("m1", "conclave service ps -q site")
    cluster.must("m1", "date +%N | conclave secret update --wait --monitor 100ms key -")
    expect(cluster.must("m1", "conclave service ps -q site") != before, "the rotation has replaced the task")


@contextmanager
def two_hosts(engine: str) -> Iterator[Cluster]:
    need("nginx")
    with booted(m1=engine, w1="none") as cluster:
        cluster.control("image", "nginx", IMAGE, "/usr/sbin/nginx")
        cluster.must("m1", "conclave network create --driver overlay net; echo 0 | conclave secret create key -")
        yield cluster


def hold() -> None:
    """no connection fails while a container or a host program is replaced, and none waits after a crash"""
    with two_hosts("docker") as cluster:
        create_site(cluster, "m1", delay=1)
        with expecting_no_failure(cluster, "while a container is replaced", far="w1"):
            rotate(cluster)
            cluster.must("m1", "conclave service update -q --force --update-order start-first site")
        cluster.must("m1", "conclave service rm site")

        create_site(cluster, "w1", delay=1)
        with expecting_no_failure(cluster, "while a host program is replaced", far="m1"):
            rotate(cluster)
        expect_refusals(cluster)


def expect_refusals(cluster: Cluster) -> None:
    url = f"{cluster.address('m1')}:80"

    def expect_refused(event: str, line: str) -> None:
        within(30, "the site answers", lambda: fetch(cluster, url))
        cluster.must("m1", line)
        deadline = time.monotonic() + 20
        while (code := fetch(cluster, url)) not in (REFUSED, TIMED_OUT) and time.monotonic() < deadline:
            time.sleep(0.05)
        expect(code == REFUSED, f"connections are refused at once {event}", code)

    expect_refused("with the label", "conclave service update -d --force --label-add conclave.hold-connections=0 site")
    cluster.must("m1", "conclave service update -q --force --label-rm conclave.hold-connections site")
    expect_refused("after a crash", "conclave exec site touch /tmp/crash || true")
    expect_refused("at 0 replicas", "conclave service scale -d site=0")


def hold_slow() -> None:
    """ten rotations of a program that listens only 20 s after its start"""
    with two_hosts("podman") as cluster:
        create_site(cluster, "m1", delay=20)
        with expecting_no_failure(cluster, "in ten rotations", far="w1"):
            for _ in range(10):
                rotate(cluster)
