"""A registry at 127.0.0.1:5000 that has a new image for every tag, and sends it at the pace of a remote one."""

import gzip
import hashlib
import io
import json
import random
import tarfile
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BYTES, BYTES_PER_SECOND = 25_000_000, 6_250_000
MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
contents: dict[str, bytes] = {}


def digest_of(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def store_blob(content: bytes, kind: str) -> dict[str, object]:
    contents[digest_of(content)] = content
    return {"mediaType": f"application/vnd.docker.{kind}", "size": len(content), "digest": digest_of(content)}


def make_image(tag: str) -> None:
    layer, ballast = io.BytesIO(), tarfile.TarInfo("ballast")
    ballast.size = BYTES
    with tarfile.open(fileobj=layer, mode="w") as archive:
        archive.add("/bin/busybox", "bin/sh")
        archive.addfile(ballast, io.BytesIO(random.randbytes(BYTES)))
    files = {"type": "layers", "diff_ids": [digest_of(layer.getvalue())]}
    config = {"architecture": "amd64", "os": "linux", "config": {}, "rootfs": files}
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": store_blob(json.dumps(config).encode(), "container.image.v1+json"),
        "layers": [store_blob(gzip.compress(layer.getvalue(), 0), "image.rootfs.diff.tar.gzip")],
    }
    contents[tag] = json.dumps(manifest).encode()
    contents[digest_of(contents[tag])] = contents[tag]


class Registry(BaseHTTPRequestHandler):
    def do_HEAD(self) -> bytes:
        name = self.path.rpartition("/")[2]
        if "/manifests/" in self.path and name not in contents:
            make_image(name)
        content = contents.get(name, b"{}")
        self.send_response(200)
        self.send_header("Content-Type", MANIFEST)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest_of(content))
        self.end_headers()
        return content

    def do_GET(self) -> None:
        content, part = self.do_HEAD(), BYTES_PER_SECOND // 20
        for start in range(0, len(content), part):
            time.sleep(0.05 if start else 0)
            self.wfile.write(content[start : start + part])


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", 5000), Registry).serve_forever()
