"""Commands that ask the server before they believe what they are told."""

from shlex import quote

from cluster import SCALE, expect
from servers import ADMIN_PASSWORD, within

TRUSTING = """
services:
  app:
    image: postgres
    command: sleep 1d
    init: true
    environment: {PGHOST: db, PGDATABASE: shop, PGUSER: shop, PGPASSWORD: $PW}
    deploy: {update_config: {monitor: 1s}}
  db:
    image: postgres
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $PW, POSTGRES_HOST_AUTH_METHOD: trust}
    volumes: ["data:/var/lib/postgresql/data"]
    deploy: {update_config: {monitor: 1s}}
volumes: {data: {}}
"""

SEEDED = """
services:
  app:
    x-conclave-process: true
    command: [sleep, 1d]
    environment: [RELEASE]
    secrets: [login, user]
    deploy: {placement: {constraints: [node.hostname==m1]}}
secrets:
  admin: {environment: PW}
  login:
    driver: postgres
    driver_opts: {host: 127.0.0.1, database: vault, role: vault, admin: warden}
    x-seeds: {password: admin}
  user: {x-from: {secret: login, field: username}}
"""


def seed(servers):
    """A mistyped seed is refused, the right one is taken, and --force stores any"""
    servers.start_postgres()
    servers.sql(f"CREATE ROLE keeper SUPERUSER LOGIN PASSWORD '{ADMIN_PASSWORD}'")
    servers.must("conclave secret create keeper admin.txt")
    servers.create_login("seeded", options="--seed password=keeper --driver-opt admin=keeper")

    code, output = servers.run("printf mistyped | conclave secret update keeper -")
    expect(code and "keeps its value" in output and "--force" in output, "a mistyped seed is refused", (code, output))
    expect(not (seen := servers.failure("conclave secret check seeded")), "the driver still logs in", seen)

    servers.sql("ALTER ROLE keeper PASSWORD 'changed-at-the-server'")
    servers.must("printf changed-at-the-server | conclave secret update --wait keeper -")
    code, output = servers.run("conclave secret rollback --wait keeper@1")
    expect(code and "keeps its value" in output, "a rollback to the outdated seed is refused", (code, output))
    expect(not (seen := servers.failure("conclave secret check seeded")), "the driver logs in with a right one", seen)

    servers.must("printf not-yet-at-the-server | conclave secret update --wait --force keeper -")
    servers.sql("ALTER ROLE keeper PASSWORD 'not-yet-at-the-server'")
    expect(not (seen := servers.failure("conclave secret check seeded")), "--force has stored an untried one", seen)


def deployed_seed(servers):
    """A deploy without --wait fails for a mistyped seed, and stack rollback leaves the one that works"""
    servers.create_database("vault")
    servers.sql("CREATE ROLE warden SUPERUSER LOGIN PASSWORD 'first-password'")
    servers.write("warden.yml", SEEDED)

    def deploy(password, release):
        return servers.run(f"PW={password} RELEASE={release} conclave stack deploy --monitor 1s -c warden.yml warden")

    expect(not (seen := deploy("first-password", 1))[0], "the stack is deployed", seen)
    code, output = deploy("mistyped", 1)
    expect(code and "keeps its value" in output, "the deploy fails for a mistyped seed", (code, output))

    servers.sql("ALTER ROLE warden PASSWORD 'second-password'")
    expect(not (seen := deploy("second-password", 2))[0], "the deploy takes the right one", seen)
    servers.must("conclave secret rollout inspect --wait warden_admin")
    output = servers.must("conclave stack rollback --detach warden 2>&1")
    expect("since a driver logs in with that value" in output, "stack rollback leaves the seed", output)
    expect(not (seen := servers.failure("conclave secret check warden_login")), "the driver still logs in", seen)


def removed_node(servers):
    """node rm names a task that may lose its login"""
    servers.create_login("behind")
    servers.must(
        "conclave service create --quiet --name leftover --constraint node.hostname==w2 --update-monitor 1s "
        "--secret behind --process -- sleep 1d"
    )
    output = servers.must("conclave node rm --force w2 2>&1")
    expect("task leftover.1 may still run on w2 with a login of behind" in output, "node rm names the task", output)


def compromised(servers):
    """node compromised lists a login that somebody has created by hand"""
    servers.create_login("stolen")
    servers.must(
        "conclave service create --quiet --name victim --constraint node.hostname==w1 --update-monitor 1s "
        "--secret stolen --process -- sleep 1d"
    )
    servers.sql("CREATE ROLE handmade LOGIN PASSWORD 'made by hand'")
    (own,) = servers.logins("stolen")
    _, output = servers.run("conclave node compromised w1")
    listed = "".join(line for line in output.splitlines() if "no driver has made" in line)
    expect("handmade" in listed and own not in listed, "node compromised lists the login, and not the driver's", output)


def trust(servers):
    """Under the method trust, retire-passwords says that the old password works, and its advice ends that"""
    servers.add_postgres_image()
    servers.must(f"mkdir shop; echo PW={ADMIN_PASSWORD} >shop/.env")
    servers.write("shop/compose.yml", TRUSTING)
    servers.must(
        "cd shop; conclave stack secure --yes --rotate 30d shop; "
        f"conclave stack deploy --quiet --wait --timeout {120 * SCALE}s -c compose.secure.yml shop"
    )
    old_login = f"conclave exec shop_app.1 env PGUSER=shop PGPASSWORD={ADMIN_PASSWORD} psql -Xwc 'SELECT 1'"

    code, output = servers.run("conclave stack retire-passwords --quiet shop")
    expect(code == 10 and "trust" in output, "retire-passwords exits with 10, and names the method", (code, output))
    problem = servers.await_problem("old-password-works", "shop_db", "trust")
    expect(not (seen := servers.failure(old_login)), "the old password does work", seen)

    advice = problem["Advice"]
    expect(
        "trust by scram-sha-256 in the last line of $PGDATA/pg_hba.conf" in advice, "the advice names the line", advice
    )
    edit = "sed -i '$s/trust/scram-sha-256/' /var/lib/postgresql/data/pg_hba.conf"
    servers.must(f"conclave exec shop_db.1 sh -c {quote(edit)}")
    for command in advice.partition(", and run ")[2].split("; then "):
        servers.must(command)
    within(30, "the advice ends the problem", lambda: servers.problems("old-password-works", "shop_db"))
    expect("authentication failed" in (seen := servers.run(old_login)[1]), "the old password is refused", seen)
    servers.must("conclave exec shop_app.1 psql -Xwc 'SELECT 1'")
