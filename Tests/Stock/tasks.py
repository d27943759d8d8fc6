"""What tasks get on a stock host: their secrets, their limits, and no swap."""

import secrets

from guests import IDLE, report

SERVER = f"trap exit TERM; {IDLE}"


def main_job(guest):
    """a secret is delivered, rotated and rolled back"""
    question, answer = guest.confinement
    guest.check(
        "the host is stock",
        f"uname -v; stat -fc %T /sys/fs/cgroup; cat /proc/swaps; {question}",
        f"Debian.*cgroup2fs.*/dev/vdb.*{answer}",
    )
    guest.must("echo key-1 | conclave secret create api -")
    refusals = "dmesg | grep -c noswap"
    before = guest.ask(refusals)
    for runner in guest.runners:
        options = "--secret api --verify 'grep -q ^key- /run/secrets/api' --on-change signal:SIGHUP"
        if runner != "process":
            options += " --secret source=api,target=/etc/api"
        guest.create(runner, runner, options, f"trap 'cat /run/secrets/api >/mnt/$NAME' HUP; {SERVER}")
    guest.wait_running(*guest.runners)
    listing = f"conclave service ps -q --filter desired-state=running {' '.join(guest.runners)}"
    tasks = guest.must(listing)
    guest.check("a task's start logs no kernel error", refusals, f"^{before}$")
    podman = "systemctl show -P MainPID podman.service"
    engine_process = guest.must(podman)
    guest.must("echo key-2 | conclave secret update --wait api -")
    guest.check("a bad value is rolled back", "echo oops | conclave secret update --wait api -; echo $?", "\n11$")
    if guest.engine == "podman":
        guest.check("Podman stays up behind its socket", podman, f"^{engine_process}$")
    guest.must("systemctl restart conclaved")
    for runner in guest.runners:
        guest.check(f"{runner}: the program was told of the new value", f"cat /srv/marks/{runner}", "^key-2$")
        guest.check(
            f"{runner}: the good value is in memory that is never swapped",
            f"conclave exec {runner}.1 cat /run/secrets/api /proc/mounts",
            "^key-2\n.*/run/secrets (ramfs ro|tmpfs ro[^ ]*,noswap)",
            soon=True,
        )
    guest.check("a file at its own path is rotated", f"conclave exec {guest.engine}.1 cat /etc/api", "^key-2$")
    guest.check("neither rotation nor the daemon's restart has touched a task", listing, f"^{tasks}$")
    guest.must(f"conclave service rm {' '.join(guest.runners)}")
    guest.check("the files go with the service", "grep -c /run/conclave/tasks/ /proc/mounts", "^0$", soon=True)


def in_group(mark, line):
    """A line that runs in the control group of the task whose script begins with `: MARK`."""
    return f"cd /sys/fs/cgroup$(cut -d : -f 3 /proc/$(pgrep -of '^sh -c : {mark}')/cgroup) && {line}"


def limits(guest):
    """limits hold, also after systemd's reload, and a kill for memory is named"""
    for runner in guest.runners:
        guest.create(runner, runner, "--limit-memory 64m --limit-cpu 0.5 --limit-pids 40", f": {runner}; {SERVER}")
        greed = "sleep 2; exec dd if=/dev/zero of=/dev/null bs=100M count=1"
        guest.create(f"greedy-{runner}", runner, "--limit-memory 32m --restart-condition none", greed)
    guest.wait_running(*guest.runners)
    for runner in guest.runners:
        listing = f"conclave service ps --no-trunc greedy-{runner}"
        guest.wait(listing, "Failed|Complete|Rejected")
        guest.check(f"{runner}: a kill for memory is named", listing, "killed: out of memory")
    guest.must("systemctl daemon-reload")
    for runner in guest.runners:
        files = in_group(runner, "cat memory.max cpu.max pids.max")
        guest.check(f"{runner}: the kernel has the limits", files, "^67108864\n50000 100000\n40$")
        guest.check(f"{runner}: stats shows the limit", f"conclave task stats {runner}", "/ 64MiB", soon=True)


def swap(guest):
    """a program's own copy of a secret reaches neither swap nor disk"""
    value, control = secrets.token_hex(16), secrets.token_hex(16)
    guest.must("conclave secret create canary -", f"{value}\n".encode())
    services = [(runner, runner, "") for runner in guest.runners] + [("limited", guest.engine, "--limit-memory 64m")]
    for name, runner, options in services:
        guest.create(name, runner, f"--secret canary {options}", f": {name}; read copy </run/secrets/canary; {SERVER}")
    guest.wait_running(*(name for name, _, _ in services))
    guest.must(f"systemd-run sh -c ': control; copy={control}; sleep 600'; systemctl daemon-reload")
    # Only these groups are pressed: sshd has seen the value too.
    press = "echo 1G >memory.reclaim"
    for name, _, _ in services:
        # Podman puts a container's processes into a group below its scope, whose limit holds for them too.
        limits = in_group(name, "cat memory.swap.max $([[ $PWD = *.scope ]] || echo ../memory.swap.max)")
        guest.check(f"{name}: no swap after a reload", limits, r"(?m)^0$", soon=True)
        guest.check(f"{name}: the task is called secure", f"conclave task inspect {name}.1", '"Protection": "secure"')
        guest.check(
            f"{name}: Podman's own limit of processes is off", in_group(name, "cat pids.max"), r"^(?!2048$)\w+$"
        )
        guest.ask(in_group(name, press))
    guest.ask(
        f"for group in /sys/fs/cgroup/system.slice/{{conclaved,run-*}}.service; do cd $group; {press}; done; sync"
    )
    report(guest.holds("swap", control), "the memory of an ordinary program is found in swap")
    for device in ("swap", "disk"):
        report(not guest.holds(device, value), f"the secret is not found in the guest's {device}")
