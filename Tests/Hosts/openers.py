"""The default lock: managers that other hosts, or their own TPM, open after a power cut."""

import os
import re
from unittest import mock

from cluster import booted, expect, need, within

DISKS = "conclave status --format '{{range .Members}}{{.OpenedBy}} {{.StolenDiskReveals}}{{end}}'"
# A line of the base64 that systemd-creds prints.
CREDENTIAL = re.compile(rb"[A-Za-z0-9+/]{60,}")


def await_disk(cluster, words):
    def look():
        shown = cluster.run("m1", DISKS)[1]
        return "" if all(word in shown for word in words) else shown or "no answer"

    within(40, f"status says {words}", look)


def await_secret(cluster, claim):
    within(20, claim, lambda: cluster.run("m1", "conclave secret inspect db")[0])


def holders():
    """One manager and two workers return from a power cut; a copy of its disk does not; without workers it unlocks"""
    with booted(m1="none", w1="none", w2="none") as cluster:
        home = cluster.folder / "m1"
        cluster.must("m1", "echo value | conclave secret create db -")
        await_disk(cluster, ["every value"])
        cluster.must("m1", f"conclave swarm recovery-key --save {home}/recovery.key")
        await_disk(cluster, ["w1", "w2", "no value"])
        cluster.must("m1", "conclave status | grep 'swarm ca --rotate'")
        within(30, "the keys rotate", lambda: cluster.run("m1", "conclave status | grep 'payload 2, link 2$'")[0])

        recover = "conclaved recover --config /dev/null --force-new-cluster --yes --state-dir"
        cluster.control("kill", "m1")
        cluster.must("m1", f"cp -a {home}/state {home}/copy; cp -a {home}/state {home}/survivor")
        cluster.must("m1", f"{recover} {home}/survivor")
        code, shown = cluster.run("w1", f"{recover} {home}/copy")
        expect(code and "is locked" in shown, "on another host, the copy stays locked", shown)
        cluster.must("w1", f"{recover} {home}/copy --unlock-file {home}/recovery.key")

        for host in cluster.hosts:
            cluster.control("reboot", host)
        cluster.control("daemon", "m1")
        code, shown = cluster.run("m1", "conclave status")
        expect(code == 7 and "opens once" in shown, "alone, the manager waits for a holder", shown)
        cluster.control("daemon", "w2")
        await_secret(cluster, "one holder opens the manager")
        cluster.control("daemon", "w1")

        cluster.control("kill", "m1")
        code, shown = cluster.run("w1", "conclave swarm leave")
        expect(code and "--force" in shown, "a holder does not leave a manager that is away", shown)
        cluster.control("daemon", "m1")
        within(30, "a holder leaves", lambda: cluster.run("w1", "conclave swarm leave")[0])
        within(20, "w2 is the last opener", lambda: "w1" in cluster.run("m1", DISKS)[1])
        shown = cluster.must("m1", "conclave node rm --force w2 2>&1")
        expect("stores its key on its disk again" in shown, "removing the last opener says so", shown)
        within(20, "the key is on the disk", lambda: not (home / "state" / "unlock").exists())
        cluster.control("reboot", "m1")
        cluster.control("daemon", "m1")
        await_secret(cluster, "without openers, the manager starts by itself")


def own_tpm():
    """One host is locked by its TPM and returns unaided; a cleared TPM needs the recovery key once"""
    need("swtpm", "systemd-creds", "tpm2_flushcontext")
    with booted(m1="none") as cluster:
        home = cluster.folder / "m1"

        def boot(chip):
            cluster.control("reboot", "m1")
            ports = "--server type=tcp,port=2321 --ctrl type=tcp,port=2322 --flags startup-clear"
            cluster.must("m1", f"mkdir -p {home}/{chip}; swtpm socket --tpm2 --tpmstate dir={home}/{chip} {ports} -d")
            with mock.patch.dict(os.environ, SYSTEMD_TPM2_DEVICE="swtpm:port=2321"):
                cluster.control("daemon", "m1")

        boot("first")
        cluster.must("m1", f"echo value | conclave secret create db -; conclave swarm recovery-key --save {home}/key")
        await_disk(cluster, ["its TPM", "no value"])
        boot("first")
        await_secret(cluster, "the TPM opens the manager")
        boot("second")
        within(20, "another TPM does not", lambda: "TPM does not open" not in cluster.run("m1", "conclave status")[1])
        before = (home / "state" / "keyring").read_bytes()
        cluster.must("m1", f"conclave swarm unlock <{home}/key")

        def has_old_credential():
            # The kernel's resource manager, which would free the chip's memory after each use, is not in between.
            cluster.run("m1", "for kind in l t; do tpm2_flushcontext -T swtpm:port=2321 -$kind; done; sleep 6")
            return CREDENTIAL.findall(before) == CREDENTIAL.findall((home / "state" / "keyring").read_bytes())

        within(40, "the keyring has a new credential", has_old_credential)
        boot("second")
        await_secret(cluster, "the new TPM opens the manager")
