"""Hosts on which a runner is broken, confined or late."""

import re
from contextlib import contextmanager

from guests import report
from tasks import SERVER

# Like Ubuntu's profile: bwrap may do anything, and its children have no capability.
PROFILE = b"""
profile sandboxer /usr/bin/bwrap flags=(attach_disconnected, mediate_deleted) {
    capability, mount, umount, pivot_root, network, unix, signal, ptrace,
    /{,**} mrwlk,
    /** px -> sandboxer//&sandboxed,
}
profile sandboxed flags=(attach_disconnected, mediate_deleted) {
    mount, umount, pivot_root, network, unix, signal, ptrace,
    /{,**} mrwlkix,
    deny capability,
}
"""


@contextmanager
def changed(guest, change, undo, data=b""):
    try:
        guest.must(change, data)
        yield
    finally:
        guest.ask(undo)


def diagnose(guest):
    """diagnose and the node tell a working runner from a broken one"""
    # The guests have Podman without the packages that it recommends.
    verdict, advice = ("ok", "") if guest.engine == "docker" else ("warning", ".*install aardvark-dns")
    working = (
        rf"noswap +ramfs +ok.*bubblewrap +works +ok.*engines +{guest.engine} +{verdict}.*wireguard +kernel{advice}"
    )
    guest.check("diagnose finds that all works", "conclaved diagnose", working)
    # The engine still answers, and so does its runtime, until it is to create a container.
    runtime = "runc" if guest.engine == "docker" else "crun"
    breakage = f"""
        cp $(which {runtime}) /srv/runtime
        printf '#!/bin/sh\\ncase "$*" in *create*) exit 1; esac; exec /srv/runtime "$@"' >/srv/broken
        printf '#!/bin/sh\\necho "bwrap: Unknown option --perms" >&2; exit 1' >/srv/old
        chmod +x /srv/broken /srv/old
        mount --bind /srv/broken $(which {runtime}); mount --bind /srv/old /usr/bin/bwrap
        systemctl restart conclaved"""
    with changed(guest, breakage, f"umount -l /usr/bin/bwrap $(which {runtime})"):
        broken = r"bubblewrap +broken.*engines +broken.*0\.5\.0.*a test container failed"
        guest.check("diagnose finds both runners broken", "conclaved diagnose", broken)
        guest.check("the node says why", "conclave node inspect self", "process-unavailable.*too old", soon=True)
        guest.create("waiting", "process", "", SERVER)
        guest.check("the node gets no host program", "conclave service ps waiting", "Pending", soon=True)
    guest.check("the mended node gets the program", "conclave service ls", " 1/1", soon=True)
    traces = f"{{ {guest.engine} images; {guest.engine} ps -a; ls /run/conclave; }} | grep -cE 'trial|diagnose'"
    guest.check("the trials leave nothing", traces, "^0$")


def apparmor(guest):
    """host programs run under a profile like Ubuntu's for bwrap"""
    load = "cat >/srv/profile; apparmor_parser --replace /srv/profile; systemctl restart conclaved"
    with changed(guest, load, "apparmor_parser --remove /srv/profile; systemctl restart conclaved", PROFILE):
        guest.check("the profile takes root's capabilities", "bwrap --bind / / chroot / true", "not permitted")
        guest.check("diagnose finds a sandbox", "conclaved diagnose --engine none", "bubblewrap +works")
        guest.must("echo key-1 | conclave secret create api -")
        guest.create("confined", "process", "--secret api", f"cat /run/secrets/api /proc/self/status; {SERVER}")
        guest.wait_running("confined")
        guest.check(
            "the program has its secret, and no capability",
            "conclave service logs confined",
            r"key-1.*CapEff:\s0{16}.*Seccomp:\s2",
            soon=True,
        )


def late_engine(guest):
    """a node waits for its engine while another one answers"""
    guest.create("db", "docker", "--mount type=volume,source=data,target=/data", SERVER)
    guest.wait_running("db")
    guest.must("conclave exec db.1 sh -c 'echo rows >/data/table'")
    switch = f"systemctl stop conclaved; systemctl stop {guest.units}; systemctl start podman.socket conclaved"
    with changed(guest, switch, "systemctl stop podman.socket podman.service"):
        guest.wait("curl -s --unix-socket /run/podman/podman.sock engine/_ping", "OK")
        waiting = r"container-unavailable[^\n]*docker"
        guest.check("the node waits for Docker", "conclave node inspect self", waiting, soon=True)
        guest.check("diagnose does not take Podman for it", "conclaved diagnose", "engines +broken")
        guest.must(f"systemctl start {guest.units}")
        guest.check("the service finds its volume", "conclave exec db.1 cat /data/table", "^rows$", soon=True)
        guest.check("Podman has got no container", "podman ps -aq | wc -l", "^0$")
        log = guest.must("journalctl -o cat _PID=$(systemctl show -P MainPID conclaved)")
        report(
            re.search("(?s)waiting for Docker.*the container engine is Docker", log), "the log names the engine", log
        )


def rootless(guest):
    """an engine that does not run as root is refused"""
    socket = "/home/ann/podman.sock"
    start = f"""
        id ann || useradd --create-home ann
        systemd-run --collect --unit rootless --uid ann podman --storage-driver vfs system service -t 0 unix://{socket}
        echo 'engine = unix://{socket}' >>/etc/conclave/conclaved.conf"""
    undo = "sed -i '/^engine =/d' /etc/conclave/conclaved.conf; systemctl stop rootless conclaved"
    with changed(guest, start, undo):
        guest.wait(f"curl -s --unix-socket {socket} engine/_ping", "OK")
        guest.must("systemctl restart conclaved")
        guest.check("the node says why", "conclave node inspect self", r"container-unavailable[^\n]*as root", soon=True)
        guest.check("diagnose says why", "conclaved diagnose", "engines +broken.*as root")
