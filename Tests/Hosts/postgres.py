"""An image that stands in for PostgreSQL's official one."""

from pathlib import Path

from cluster import TOP, Skipped


def postgres_folder():
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
    if not found:
        raise Skipped("PostgreSQL is not installed")
    return found[-1].parents[1]


def add_postgres_image(cluster):
    """As in the official image, a variable chooses the method in pg_hba.conf."""
    folder, image = postgres_folder(), cluster.folder / "postgres"
    method = '"host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}"'
    cluster.must("m1", f"cp -R {TOP}/Tools/Demos/Web/postgres {image}")
    start = (image / "start").read_text()
    (image / "start").write_text(start.replace("'host all all all scram-sha-256'", method))
    parts = ["bin/postgres", "bin/initdb", "bin/psql", "lib/plpgsql.so", "lib/dict_snowball.so"]
    shared = [f"/usr/share/postgresql/{folder.name}", "/usr/share/zoneinfo/UTC"]
    cluster.control("image", "postgres", image, *(folder / part for part in parts), *shared)
