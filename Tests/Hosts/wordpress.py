"""Debian's WordPress and MariaDB, from an ordinary Compose file, serve every request while their login rotates.

The folder WordPress has that file, and what the two images have beside Debian's packages.
"""

import json
import shutil
import subprocess
import tempfile
from contextlib import contextmanager
from pathlib import Path
from shlex import join

from cluster import CURL, SCALE, TOP, Skipped, booted, expect, need, within
from knocking import knocking
from leaks import expect_unchanged_logs

FILES = Path(__file__).resolve().parent / "WordPress"
ROTATIONS = 10
# Only the database has the title, so a page that shows it was made with a login that works.
TITLE = "Notes from the allotment"
# The list of links is such a page. Twenty front pages a second would need more than a whole core.
PAGE = "/wp-links-opml.php"
# What the entry points and the packages' own scripts take for granted.
ESSENTIALS = ["bash", "dash", "coreutils", "grep", "sed", "tar", "hostname"]
IMAGES = {"mariadb:10.11": ["mariadb-server"], "wordpress:6.1": ["wordpress", "wordpress-theme-twentytwentythree"]}


def gather(image, root):
    """Puts the image's files into the folder. Nothing is installed on this machine."""
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    unpack = [TOP / "Tools/Support/unpack-debian", root, "bookworm", architecture, *IMAGES[image], *ESSENTIALS]
    done = subprocess.run(unpack, capture_output=True, text=True, check=False)
    if done.returncode:
        raise Skipped(f"Debian's packages for {image} can't be fetched: {done.stderr.strip()}")
    shutil.copytree(FILES / image.partition(":")[0], root, dirs_exist_ok=True)
    (root / "tmp").mkdir(exist_ok=True)
    (root / "tmp").chmod(0o1777)
    # The rig's engines copy the whole image for each container.
    for name in ["doc", "locale", "man", "perl"]:
        shutil.rmtree(root / "usr/share" / name, ignore_errors=True)


@contextmanager
def hosts_with_images():
    with tempfile.TemporaryDirectory(prefix="conclave-wordpress.", dir="/var/tmp") as folder:
        roots = {image: Path(folder) / image.partition(":")[0] for image in IMAGES}
        for image, root in roots.items():
            gather(image, root)
        with booted(m1="docker", w1="docker") as cluster:
            # WordPress looks for updates. Without a resolver, that request would hang, and delay Apache's exit.
            cluster.must("outside", "dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --pid-file --local=/#/")
            for host in cluster.hosts:
                docker = f"DOCKER_BUILDKIT=0 docker -H unix://{cluster.folder}/{host}/engine/engine.sock"
                for image, root in roots.items():
                    cluster.must(host, f"{docker} build --quiet --tag {image} {root}")
            yield cluster


class Site:
    """The site as its owner uses it: over HTTP, from outside the cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.urls = [f"http://{cluster.address(host)}:8080" for host in cluster.hosts]
        self.uploads = {}

    def line(self, path, options=""):
        return f"{CURL} -S -m {60 * SCALE} -b cookies -c cookies {options} '{self.urls[0]}{path}'"

    def request(self, path, options=""):
        return self.cluster.must("outside", self.line(path, options))

    def submit(self, path, **fields):
        return self.request(
            path, join(word for pair in fields.items() for word in ["--data-urlencode", "=".join(pair)])
        )

    def install(self):
        def failure():
            code, output = self.cluster.run("outside", self.line("/wp-admin/install.php"))
            return code and output

        within(90, "WordPress offers its installation", failure)
        password = "staple-battery"
        answer = self.submit(
            "/wp-admin/install.php?step=2",
            weblog_title=TITLE,
            user_name="ann",
            admin_password=password,
            admin_password2=password,
            admin_email="ann@example.org",
        )
        expect("Success!" in answer, "WordPress is installed", answer)
        self.submit("/wp-login.php", log="ann", pwd=password)

    def upload(self, name):
        """Adds a file to the media library."""
        content = f"the harvest of {name}"
        nonce = self.request("/wp-admin/admin-ajax.php?action=rest-nonce")
        form = f"-H 'X-WP-Nonce: {nonce}' -F 'file={content};filename={name}.txt'"
        answer = json.loads(self.request("/?rest_route=/wp/v2/media", form))
        self.uploads[answer["source_url"].removeprefix(self.urls[0])] = content

    def lost_uploads(self):
        return [
            f"{url}{path}: {answer}"
            for url in self.urls
            for path, content in self.uploads.items()
            if (answer := self.cluster.run("outside", f"{CURL} -S -m {60 * SCALE} {url}{path}")[1]) != content
        ]


def current_user(cluster):
    return cluster.must("m1", "conclave exec blog_wordpress.1 printenv WORDPRESS_DB_USER")


def wordpress():
    """Ten rotations of WordPress's login fail no request, and lose no upload"""
    need("apt-get", "docker", "dockerd", "dnsmasq", "mariadb")
    with hosts_with_images() as cluster:
        cluster.must("m1", f"mkdir blog; cp {FILES}/compose.yml blog")
        report = cluster.must("m1", "cd blog; conclave stack secure --yes --rotate 30d blog")
        expect("Rotating: blog_login" in report, "the unchanged file gets a rotating login", report)
        cluster.must("m1", "cd blog; conclave stack deploy --wait -c compose.secure.yml blog")
        site = Site(cluster)
        site.install()

        users = [current_user(cluster)]
        with knocking(cluster, "outside", TITLE, *(url + PAGE for url in site.urls)) as knocks:
            for number in range(1, ROTATIONS + 1):
                site.upload(f"week-{number}")
                cluster.must("m1", "conclave secret rotate --wait blog_login")
                users.append(current_user(cluster))
                lost = site.lost_uploads()
                expect(not lost, f"both nodes serve every upload after rotation {number}", "\n".join(lost))
        print(f"       {knocks.requests} requests; the longest wait for a connection was {knocks.longest:.1f} s")
        expect(len(set(users)) == ROTATIONS + 1, "each rotation has given WordPress a new login", users)
        expect(knocks.requests and not knocks.failures, "every request has got a page from the database", knocks)
        expect_unchanged_logs(cluster, "blog", "ready for connections", "Apache")
