"""Locked managers that come back without a person, by Tang or by a software TPM."""

import json
import shlex

from cluster import DETACHED, booted, expect, need, within

TANG = f"setsid socat TCP-LISTEN:7500,fork,reuseaddr EXEC:'/usr/libexec/tangd keys' {DETACHED} echo $! >tang.pid"
# The kernel's resource manager, which would free the TPM's memory and let programs share it, is not in between.
TCTI = "exec 9>/run/tpm.lock; flock 9; export TPM2TOOLS_TCTI=swtpm:port=2321; tpm2_flushcontext -t;"


class Managers:
    def __init__(self, cluster, has_tpm):
        self.cluster, self.has_tpm = cluster, has_tpm
        cluster.must(
            "m1", "echo value | conclave secret create db -; conclave swarm update --autolock=true --peer-unlock=false"
        )
        self.key = cluster.must("m1", "conclave swarm unlock-key -q")

    def home(self, host):
        return self.cluster.folder / host

    def start(self, host, tpm="tpm", command=None):
        if self.has_tpm:
            ports = "--server type=tcp,port=2321 --ctrl type=tcp,port=2322 --flags startup-clear"
            folder = self.home(host) / tpm
            self.cluster.must(
                host, f"mkdir -p {folder}; pidof swtpm || swtpm socket --tpm2 --tpmstate dir={folder} {ports} -d"
            )
        command = command or f"{TCTI if self.has_tpm else ''} clevis decrypt <{self.home(host)}/unlock.jwe"
        self.cluster.control("daemon", host, "--hook-timeout", "5s", "--unlock-command", command)

    def set_up(self, host, pin):
        self.start(host)
        self.cluster.run(host, f"echo {self.key} | conclave swarm unlock")
        encrypt = f"head -c 32 /dev/urandom | base64 | clevis encrypt {pin} >{self.home(host)}/unlock.jwe"
        self.cluster.must(host, f"{TCTI if self.has_tpm else ''} {encrypt}")
        self.cluster.must(host, "conclave swarm unlock-command")

    def cut_power(self):
        for host in self.cluster.hosts:
            self.cluster.control("reboot", host)
        for host in self.cluster.hosts:
            self.start(host)

    def expect_back(self):
        for host in self.cluster.hosts:
            within(
                40,
                f"{host} is back without a person",
                lambda host=host: self.cluster.run(host, "conclave secret inspect db")[0],
            )

    def expect_locked(self, host, claim):
        def look():
            code, shown = self.cluster.run(host, "conclave status")
            return "" if code == 7 and "unlock command is tried again" in shown else shown

        within(20, claim, look)


def tang():
    """Three locked managers lose power, and come back by Tang; out of its reach they stay locked; bad commands are refused"""
    need("clevis", "/usr/libexec/tangd")
    with booted(m1="none", m2="none", m3="none") as cluster:
        cluster.must("outside", f"mkdir keys; /usr/libexec/tangd-keygen keys; {TANG}")
        managers = Managers(cluster, has_tpm=False)
        for host in cluster.hosts:
            managers.set_up(host, shlex.join(["tang", json.dumps({"url": "http://10.0.0.1:7500"}), "-y"]))
        jwe = managers.home("m2") / "unlock.jwe"
        cluster.must(
            "m2", f"mv {jwe} {jwe}.away; conclave swarm unlock-command 2>&1 | grep 'only if unlock-command prints'"
        )
        cluster.await_problem("unlock-command-failed", "m2")
        openers = cluster.must("m1", "conclave status | grep -o 'm2 is opened by [^;]*'")
        expect("command" not in openers, "status does not count on it", openers)
        cluster.must("m2", f"mv {jwe}.away {jwe}")
        within(30, "the problem goes with its cause", cluster.problems)
        cluster.must("m1", "conclave node demote m2")
        within(30, "m2 is a worker", lambda: "worker" not in cluster.run("m2", "conclave status")[1])
        cluster.must("m1", f"mv {jwe} {jwe}.away; conclave node promote m2")
        cluster.await_problem("unlock-command-failed", "m2")
        cluster.must("m2", f"mv {jwe}.away {jwe}")
        # A demotion replaces the unlock key.
        managers.key = cluster.must("m1", "conclave swarm unlock-key -q")
        within(30, "the command opens the promoted manager", cluster.problems)
        for command, reason in [
            ("sleep 1000", "took over"),
            ("true", "prints nothing"),
            ("echo short", "less than 32 bytes"),
            ("head -c 64 /dev/urandom", "something else each time"),
            ("echo no way >&2; false", "no way"),
        ]:
            managers.start("m3", command=command)
            code, output = cluster.run(
                "m3", f"echo {managers.key} | conclave swarm unlock; conclave swarm unlock-command"
            )
            expect(code and reason in output, f"the command {command} is refused", output)
        cluster.await_problem("unlock-command-failed", "m3")

        cluster.must("outside", "kill $(cat tang.pid)")
        managers.cut_power()
        managers.expect_locked("m1", "out of Tang's reach, a disk stays locked")
        cluster.must("outside", TANG)
        managers.expect_back()
        within(30, "there is no problem", cluster.problems)


def tpm():
    """Three locked managers lose power, and come back by their TPMs; beside another TPM only the key opens a disk"""
    need("clevis", "swtpm")
    with booted(m1="none", m2="none", m3="none") as cluster:
        managers = Managers(cluster, has_tpm=True)
        for host in cluster.hosts:
            managers.set_up(host, "tpm2 '{}'")
        managers.cut_power()
        managers.expect_back()

        cluster.control("reboot", "m3")
        managers.start("m3", tpm="other")
        managers.expect_locked("m3", "beside another TPM, a disk stays locked")
        cluster.must("m2", f"{TCTI} tpm2_clear")
        managers.start("m2")
        managers.expect_locked("m2", "after the TPM is cleared, its manager stays locked")
        cluster.must("m2", f"echo {managers.key} | conclave swarm unlock")
        within(30, "the key still opens it", lambda: cluster.run("m2", "conclave secret inspect db")[0])
        cluster.await_problem("unlock-command-failed", "m2")
