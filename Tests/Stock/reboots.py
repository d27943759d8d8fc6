"""A host that shuts down, and one that loses its power."""

import re
from concurrent.futures import ThreadPoolExecutor

from guests import IDLE, SYSTEMCTL, report
from tasks import SERVER

# Notes each signal and survives it. Its clean-up takes longer than Docker waits when it is stopped itself.
STUBBORN = f"""
    note() {{ echo $1 >>/mnt/$NAME; }}
    trap 'note TERM' TERM
    trap 'note USR1; sleep 20 && note cleaned' USR1
    [ ! -e /mnt/$NAME ] || trap exit USR1
    note started; {IDLE}"""
POLITE = f"trap 'exit 0' TERM; {IDLE}"


def clean_reboot(guest):
    """tasks get their own signal and grace period, and come back"""
    guest.must("echo key-1 | conclave secret create api -")
    for runner in guest.runners:
        guest.create(f"polite-{runner}", runner, "--secret api --restart-condition on-failure", POLITE)
        guest.create(f"stubborn-{runner}", runner, "--stop-signal SIGUSR1 --stop-grace-period 25s", STUBBORN)
    guest.create("once", "process", "--restart-condition none", f"echo run >>/mnt/once; {POLITE}")
    guest.create("job", guest.engine, "--mode replicated-job", f"echo run >>/mnt/job; {POLITE}")
    services = [f"{kind}-{runner}" for kind in ("polite", "stubborn") for runner in guest.runners]
    guest.wait_running("once", "job", *services)
    guest.control("reboot")

    for runner in guest.runners:
        guest.check(
            f"{runner}: the task got its own signal and its grace period",
            f"cat /srv/marks/stubborn-{runner}",
            "^started\nUSR1\ncleaned(\nstarted)*$",
        )
    log = guest.must("journalctl --boot -1 -o cat _PID=1 | tail -n 200")
    console = (guest.folder / str(guest.number) / "console").read_text(errors="replace")
    waits = re.findall(".*(?:timed out. Killing|Waiting for process).*", log + console)
    report(not waits, "systemd has waited for no task", waits)
    order = r"Stopped conclaved.*Stopping systemd-networkd"
    report(re.search(order, log, re.DOTALL), "the network has outlasted the daemon", log)
    guest.wait_for_runners()
    for runner in guest.runners:
        read = f"conclave exec polite-{runner}.1 cat /run/secrets/api"
        guest.check(f"{runner}: a task that ended with 0 is replaced", read, "^key-1$", soon=True)
    guest.check("a job that was cut short runs again", "cat /srv/marks/job", "^run\nrun$", soon=True)
    guest.wait_running(*services)
    guest.check("the restart condition none holds", "cat /srv/marks/once", "^run$")


def power_cut(guest):
    """no acknowledged write is lost, and dead tasks don't count as running"""
    guest.must("echo key-1 | conclave secret create api -")
    for runner in guest.runners:
        guest.create(runner, runner, "--secret api --restart-condition on-failure", SERVER)
    guest.wait_running(*guest.runners)
    guest.must(f"{SYSTEMCTL} disable {guest.units}; sync")
    writes = "for n in $(seq 400); do echo value-$n | conclave secret create s$n - && echo stored $n; done"
    with ThreadPoolExecutor() as pool:
        writer = pool.submit(guest.ask, writes)
        guest.wait("conclave secret ls", r"\bs12\b")
        guest.control("cut")
    stored = re.findall(r"stored (\d+)", writer.result())
    guest.control("boot")

    guest.wait("conclave service ls", "NAME")
    for runner in guest.runners:
        listing = f"conclave service ps --no-trunc {runner}"
        guest.check(f"{runner}: the task has ended with its host", listing, r"host[^\n]* restarted", soon=True)
    guest.check("no container counts while the engine is off", "conclave service ls", rf"{guest.engine} +\w+ +0/1")
    guest.must(f"{SYSTEMCTL} enable --now {guest.units}")
    guest.create("reader", "process", " ".join(f"--secret s{number}" for number in stored), SERVER)
    guest.wait_running("reader", *guest.runners)
    values = guest.must("conclave exec reader.1 sh -c 'cat /run/secrets/s*'").split()
    is_whole = len(stored) >= 10 and set(values) == {f"value-{number}" for number in stored}
    report(is_whole, f"all {len(stored)} acknowledged values are there", values)
    for runner in guest.runners:
        guest.check(f"{runner}: the secret is back", f"conclave exec {runner}.1 cat /run/secrets/api", "^key-1$")
    alarms = "journalctl --boot -u conclaved | grep -cE 'did not receive an updated file|never started'"
    guest.check("the log has no false alarm", alarms, "^0$")
