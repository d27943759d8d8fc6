"""A client that opens ten connections a second to each of its targets, and waits up to a minute for each.

As a program: knocking.py STOP TEXT URL... runs until the file STOP exists, and then prints its result as JSON.
A request has failed unless its answer contains TEXT.
"""

import json
import os
import socket
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from shlex import join
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

if TYPE_CHECKING:
    from cluster import Cluster

PATIENCE = 60
PAUSE = 0.1


@dataclass
class Knocks:
    requests: int = 0
    # The longest wait for a connection, in seconds.
    longest: float = 0
    failures: Counter[str] = field(default_factory=Counter)

    @classmethod
    def parse(cls, text: str) -> "Knocks":
        found = json.loads(text)
        return cls(found["requests"], found["longest"], Counter(found["failures"]))


def request(url: str, text: str) -> float:
    """Returns how long the connection took."""
    parts = urlsplit(url)
    began = time.monotonic()
    with socket.create_connection((parts.hostname or "", parts.port or 80), PATIENCE) as link:
        waited = time.monotonic() - began
        target = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        link.sendall(f"GET {target} HTTP/1.0\r\nHost: {parts.netloc}\r\n\r\n".encode())
        answer = link.makefile("rb").read()
    if text.encode() not in answer:
        raise OSError(f"another answer: {answer[:40]!r}")
    return waited


def knock(stop: str, text: str, urls: list[str]) -> Knocks:
    result, lock = Knocks(), threading.Lock()

    def attempt(url: str) -> None:
        try:
            waited = request(url, text)
            with lock:
                result.longest = max(result.longest, waited)
        except OSError as error:
            with lock:
                result.failures[f"{url}: {error}"] += 1

    threads: list[threading.Thread] = []
    while not os.path.exists(stop):
        threads = [thread for thread in threads if thread.is_alive()]
        for url in urls:
            threads.append(threading.Thread(target=attempt, args=(url,)))
            threads[-1].start()
            result.requests += 1
        time.sleep(PAUSE)
    for thread in threads:
        thread.join()
    return result


@contextmanager
def knocking(cluster: "Cluster", host: str, text: str, *urls: str) -> Iterator[Knocks]:
    """Runs the client on a host while the block does. The result is filled in when the block ends."""
    result = Knocks()
    command = join(["/usr/bin/python3", "-B", __file__, "/srv/knock.stop", text, *urls])
    cluster.must(host, f"rm -f knock.stop; setsid flock knock.lock {command} >knock.json 2>&1 </dev/null &")
    try:
        yield result
    finally:
        printed = cluster.must(host, "touch knock.stop; flock knock.lock cat knock.json")
    vars(result).update(vars(Knocks.parse(printed)))


if __name__ == "__main__":
    print(json.dumps(vars(knock(sys.argv[1], sys.argv[2], sys.argv[3:]))), flush=True)
