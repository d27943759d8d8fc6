"""A real Traefik on a worker, with its default period of 15 seconds, while the cluster changes under it."""

from pathlib import Path

from support import PATIENCE, ROOT, Case, eventually, run

SITES = ("shop.test", "blog.test")


def site(name, edition):
    return {
        "image": "centos",
        "init": True,
        "environment": {"PAGE": f"{name} {edition} {{{{.Task.Slot}}}}"},
        "command": ["sh", "-c", "echo $$PAGE >/tmp/index.html; exec httpd -f -h /tmp"],
        "deploy": {
            "replicas": 3,
            "update_config": {"parallelism": 2},
            "labels": {
                f"traefik.http.routers.{name}.rule": f"Host(`{name}.test`)",
                f"traefik.http.routers.{name}.tls": "true",
                f"traefik.http.services.{name}.loadbalancer.server.port": "80",
            },
        },
    }


def stack(traefik, edition):
    proxy = {
        "image": "loader",
        "user": "1000:1000",
        "command": [
            "/traefik",
            "--global.checkNewVersion=false",
            "--entryPoints.web.address=:8443",
            "--providers.swarm",
            "--providers.file.filename=/tls.yml",
        ],
        # In an image, each engine would copy the program three times.
        "volumes": [f"{traefik}:/traefik:ro", "/var/run/docker.sock:/var/run/docker.sock:ro"],
        "ports": ["443:8443"],
        "secrets": ["certificate", "key"],
        "configs": [{"source": "tls", "target": "/tls.yml"}],
        "stop_grace_period": "0s",
        "deploy": {
            "labels": {"conclave.docker-api": "discover", "traefik.enable": "false"},
            "placement": {"constraints": ["node.role == worker"]},
        },
    }
    return {
        "version": "3.8",
        "services": {"proxy": proxy, "shop": site("shop", edition), "blog": site("blog", 1)},
        "secrets": {name: {"file": name} for name in ("certificate", "key")},
        "configs": {"tls": {"file": "tls.yml"}},
    }


class Routing(Case):
    # Three hosts run tasks; m3 only keeps the majority.
    HOSTS = "m1=docker m2=docker m3=none w1=docker"

    def deploy(self, edition):
        self.hosts.write("stack.yml", stack(run([ROOT / "Tools/Support/fetch-program", "traefik", "traefik"]), edition))
        self.docker("stack deploy -c stack.yml web")

    def visits(self):
        return (self.hosts.folder / "visits").read_text().split("\n")[:-1]

    def await_pages(self, edition):
        """Waits until every task of both sites answers, and no other."""
        pages = (f"shop.test 200 shop {edition}", "blog.test 200 blog 1")
        wanted = {f"{page} {slot}" for page in pages for slot in (1, 2, 3)}
        eventually(lambda: set(self.visits()[-24:]) == wanted, lambda: set(self.visits()[-24:]), 3 * PATIENCE)

    def test_no_request_is_lost_while_a_site_is_updated_and_the_leader_is_killed(self):
        folder = self.hosts.folder
        self.hosts.on(
            "outside",
            f"openssl req -x509 -newkey ed25519 -nodes -subj /CN=sites -keyout {folder}/key -out {folder}/certificate"
            f" -addext subjectAltName={','.join('DNS:' + name for name in SITES)}",
        )
        pair = {"certFile": "/run/secrets/certificate", "keyFile": "/run/secrets/key"}
        self.hosts.write("tls.yml", {"tls": {"certificates": [pair]}})
        # Traefik needs the dynamic loader, which comes with any program of this machine.
        (folder / "empty").mkdir()
        self.hosts.rig("image", "loader", folder / "empty", "/usr/bin/true")
        self.deploy(1)
        self.assertEqual(len({task["NodeID"] for task in self.api.running("web_shop", 3)}), 3)
        proxy = self.api.container("web_proxy")
        self.assertEqual(self.hosts.api_in("w1", proxy).ask("POST", "/volumes/create", {}).status, 403)
        visitor = Path(__file__).with_name("visitor.py")
        line = f"/usr/bin/python3 -B {visitor} {folder}/certificate 10.0.0.14 {' '.join(SITES)}"
        self.hosts.spawn(self.hosts.command("outside", line), stdout=self.enterContext((folder / "visits").open("w")))
        self.await_pages(1)
        first = len(self.visits())

        leader = self.hosts.leader()
        survivor = self.hosts.api("m2" if leader == "m1" else "m1")
        self.deploy(2)
        eventually(lambda: survivor.get("/services/web_shop").get("UpdateStatus"), "the update to begin")
        self.hosts.rig("kill", leader)
        eventually(lambda: survivor.answers("/services"), "another leader")
        survivor.await_update("web_shop")
        self.await_pages(2)

        visits = self.visits()[first:]
        lost = [(number, visit) for number, visit in enumerate(visits) if f" 200 {visit[:4]} " not in visit]
        self.assertEqual(lost[:20], [], f"{len(lost)} of {len(visits)}")
        self.assertEqual(survivor.container("web_proxy"), proxy)
