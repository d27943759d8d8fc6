"""Pools, whose sessions must keep no login, and programs that only their sessions give away."""

import time

from cluster import expect
from servers import ADDRESS, ON_MANAGER, PORTS, php_extension, within


def rotate_under_pool(servers, route, action, rotations, uses, overlap):
    """With `uses`, each connection is replaced after so many requests.

    With `overlap`, a reload leaves the open connections alone. Without one, the old login's end would close them.
    """
    # A login's name has only the first 19 characters of its role's.
    name = f"{route[:7]}{action.partition(':')[0]}{rotations}"
    if route != "direct":
        servers.start_pooler(route)
    options = f"--seed password=admin --driver-opt port={PORTS[route]}"
    servers.create_login(name, options=f"{options} --overlap {overlap}" if overlap else options)
    servers.must(
        f"conclave service create -d --name {name} {ON_MANAGER} {servers.data_mount(name)} --on-change {action} "
        f"--secret source={name}-user,target=user --secret source={name},target=password --env USES={uses} "
        f"--env 'SERVER=host={ADDRESS} port={PORTS[route]} dbname={name}' --env DRAINS={overlap} "
        f"--process -- php -n -d extension={php_extension()} /srv/programs/pool.php"
    )

    def served():
        return int(servers.must(f"cat {name}/served 2>/dev/null | wc -c"))

    within(30, f"{name} serves", lambda: not served() and servers.run(f"cat {name}/failed; conclave service ps {name}"))
    first, durations = servers.logins(name), []
    for number in range(1, rotations + 1):
        began = time.monotonic()
        code, output = servers.rotate(name)
        durations.append(time.monotonic() - began)
        if code or "stays valid" in output:
            expect(False, f"{name}: rotation {number} keeps no login", (code, output))
        if number % 10 == 0:
            print(f"       {name}: {number} rotations; logins: {len(servers.logins(name))}", flush=True)
    ended = time.monotonic()
    # A connection that began between a rollout's start and the signal is watched for 90 seconds.
    within(
        150,
        f"{name}: only the current login is left after {rotations} rotations",
        lambda: (len(left := servers.logins(name)) != 1 or left == first) and (left, servers.cluster.problems()),
    )
    settling, before = time.monotonic() - ended, served()
    within(20, f"{name} goes on serving", lambda: served() < before + 3 and "no further request")
    expect(not (kept := servers.problems("credential-kept", name)), f"{name}: no login is kept", kept)
    failed = servers.must(f"cat {name}/failed 2>/dev/null || true")
    expect(not failed, f"{name}: none of {served()} requests has failed", failed)
    print(
        f"       {name}: a rotation took {sorted(durations)[rotations // 2]:.1f} s, and at most {max(durations):.1f} s; "
        f"the last old login ended {settling:.0f} s later"
    )
    servers.must(f"conclave service rm {name}")


def pool_case(route, action, rotations, uses=0, overlap=""):
    def case(servers):
        rotate_under_pool(servers, route, action, rotations, uses, overlap)

    way = "to the server" if route == "direct" else f"through PgBouncer in {route} mode"
    case.__doc__ = f"{rotations} rotations under a pool {way}, with --on-change {action}"
    case.__doc__ += f" and --overlap {overlap}" if overlap else ""
    return case


def keep_for_session(servers, driver):
    name = f"hiding{driver}"
    servers.create_login(name, driver)
    servers.must(
        f"conclave service create -d --name {name} {ON_MANAGER} {servers.data_mount(name)} --stop-signal KILL "
        f"--secret source={name}-user,env=DB_USER --secret source={name},env=DB_PASSWORD "
        f"--env DB_HOST={ADDRESS} --env DB_NAME={name} --process -- /srv/programs/hiding.sh {driver}"
    )

    def expect_answers(event):
        count = f"grep -c works {name}/answers"
        before = servers.run(f"{count} 2>/dev/null || true")[1] or 0
        within(30, f"{name} gets answers {event}", lambda: servers.failure(f"[ $({count}) -gt {before} ]"))

    expect_answers("at the start")
    first = servers.logins(name, driver)
    code, output = servers.rotate(name)
    expect(code == 10 and ADDRESS in output, f"{name}: the rotation names the client's address", (code, output))
    problem = servers.await_problem("credential-kept", name, ADDRESS)
    expect("thief" in problem["Message"], f"{name}: the problem warns of a thief", problem)
    expect(first < servers.logins(name, driver), f"{name}: its login stays")
    expect_answers("after the rotation")

    output = servers.must(problem["Advice"].rpartition(": ")[2])
    expect(ADDRESS in output, f"{name}: secret retire says whom it locks out", output)
    within(30, f"{name}: that ends the login", lambda: first & servers.logins(name, driver))
    within(20, f"{name}: that ends the problem", lambda: servers.problems("credential-kept", name))
    servers.must(f"conclave service rm {name}")


def session_postgres(servers):
    """A login that no search finds stays for its busy session at PostgreSQL"""
    keep_for_session(servers, "postgres")


def session_mariadb(servers):
    """The same at MariaDB"""
    keep_for_session(servers, "mariadb")
