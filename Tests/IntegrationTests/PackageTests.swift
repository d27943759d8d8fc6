import CommandLine
import Foundation
import TestTraits
import Testing

/// The package and the tarballs under a real systemd, on a host without Swift.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct PackageTests {
    private let install = "apt-get update -qq && apt-get install --yes -qq ./\(Packages.name(revision: 1))"
    private let service =
        "printf s3 | conclave secret create db - && conclave service create -d --name web --secret db --process -- sleep 4242"
    private let reads = "[ $(conclave exec web.1 cat /run/secrets/db) = s3 ]"
    private let task = "pgrep --exact --full 'sleep 4242'"
    private let daemon = "systemctl show --property MainPID --value conclaved"

    @Test func `lintian finds no error`() throws {
        let judged = try run(
            "/usr/bin/lintian", ["--fail-on", "error", "\(try Packages.folder())/\(Packages.name(revision: 1))"])
        #expect(judged.code == 0, "\(judged.all)")
    }

    @Test func `the package installs and upgrades; its removal keeps the state, and its purge nothing`() throws {
        let hosts = try BootedHosts(1, asBuilt: true)
        defer { hosts.tearDown() }
        try hosts.must(1, "\(install) && conclave swarm init && \(service)")
        try hosts.waitFor(1, reads)
        try hosts.must(
            1, "cd /usr/share/doc/conclave && test -s Sources/Manual/README.md -a -s examples/Vault/srv/shop.yml")
        try hosts.must(
            1, "cd /usr/share && test -s doc/conclave/html/index.html -a -s conclave/grafana-dashboard.json")
        try hosts.must(1, "cd /usr/share/doc/conclave && test -s Sources/Manual/Pictures/console.png")
        let refusal = try hosts.run(1, "conclave secret create --driver redis --driver-opt host=/run/absent cache")
        #expect(refusal.all.contains("apt install redis-tools"), "\(refusal.all)")
        #expect(
            try hosts.must(
                1,
                "systemd-analyze verify --man=no conclave{d,-tasks,-web,-{gateway,volumes}{,-setting},-grant@a}.service"
            )
                == "")
        try hosts.must(
            1,
            "systemd-analyze security --threshold 76 conclaved && systemd-analyze security --threshold 15 conclave-web")
        try hosts.must(
            1, "systemctl enable --now conclave-web && echo 'log-level = debug' >>/etc/conclave/conclaved.conf")
        try startGateways(on: hosts)

        let before = (task: try hosts.must(1, task), daemon: try hosts.must(1, daemon))
        try hosts.must(
            1,
            "apt-get install --yes ./\(Packages.name(revision: 2)) && grep -q '^log-level = debug' /etc/conclave/conclaved.conf"
        )
        try hosts.waitFor(1, reads + " && systemctl is-active conclave-web")
        #expect(try hosts.must(1, task) == before.task && hosts.must(1, daemon) != before.daemon)
        try checkUpgradedGateways(on: hosts)

        try hosts.must(1, "apt-get remove --yes conclave")
        #expect(try hosts.run(1, "\(task) || pgrep conclave || grep /run/conclave/tasks/ /proc/mounts").output == "")
        try hosts.must(1, install)
        try hosts.waitFor(1, reads)

        // With the daemon stopped, nobody but the package's scripts can end the task.
        try hosts.must(1, "systemctl stop conclaved && apt-get remove --yes conclave")
        try hosts.waitFor(1, "! \(task)")
        try hosts.must(1, "apt-get purge --yes conclave")
        let traces =
            "find /etc /lib/ /run /usr /var/lib -name '*conclave*' -not -path '/run/host/*'; grep conclave- /etc/passwd /etc/group; grep /run/conclave /proc/mounts"
        let left = try hosts.run(1, traces).output
        #expect(left == "")
    }

    @Test func `systemd brings the daemon back after a hang, a read-only disk and a late address`() throws {
        let hosts = try BootedHosts(1, withDependencies: true)
        defer { hosts.tearDown() }
        func change(_ settings: String) throws {
            try hosts.must(
                1, "mkdir -p /etc/systemd/system/conclaved.service.d && cat >$_/test.conf && systemctl daemon-reload",
                input: "[Service]\n" + settings)
        }
        let restarts = "[ $(systemctl show --property NRestarts --value conclaved) -ge 6 ]"
        try hosts.must(1, "\(install) && conclave swarm init && \(service)")

        try change("WatchdogSec=3s\nWatchdogSignal=SIGKILL")
        let hung = try hosts.must(1, "systemctl restart conclaved && kill -STOP $(\(daemon)) && \(daemon)")
        try hosts.waitFor(1, "[ $(\(daemon)) != \(hung.dropLast()) ] && \(reads)")
        #expect(try hosts.must(1, "journalctl --unit conclaved").contains("Watchdog timeout"))

        try change("")
        try hosts.run(
            1,
            "systemctl stop conclaved; mount --bind -o ro /var/lib/conclave /var/lib/conclave; systemctl start conclaved"
        )
        try hosts.waitFor(1, restarts)
        try hosts.waitFor(1, "umount /var/lib/conclave")
        try hosts.waitFor(1, reads)

        try hosts.must(
            1,
            "echo 'advertise = eth0' >>/etc/conclave/conclaved.conf && systemctl stop conclaved && ip address flush eth0"
        )
        #expect(try hosts.run(1, "systemctl start conclaved").code != 0)
        try hosts.waitFor(1, restarts + " && journalctl --unit conclaved | grep 'interface eth0 has no address yet'")
        try hosts.must(1, "ip address add 10.0.0.11/24 dev eth0")
        try hosts.waitFor(1, reads + " && conclave status | grep 10.0.0.11:7377")
    }

    @Test func `a shutdown stops tasks in their own way, and they return unless their condition is none`() throws {
        let hosts = try BootedHosts(1, withDependencies: true)
        defer { hosts.tearDown() }
        try hosts.must(
            1,
            """
            set -e; \(install); conclave swarm init; mkdir -m 777 /srv/out
            for condition in on-failure none; do
                conclave service create -d --name $condition --restart-condition $condition --stop-signal SIGUSR1 \\
                    --mount type=bind,src=/srv/out,dst=/mnt --process -- sh -c \\
                    'trap "" TERM; trap "sleep 1; echo stop >>/mnt/$0; exit 0" USR1; echo start >>/mnt/$0; sleep 999 & wait' $condition
            done
            """)
        let story = "cat /srv/out/none /srv/out/on-failure | xargs"
        try hosts.waitFor(1, "\(story) | grep -x 'start start'")
        try hosts.must(1, "systemctl restart conclave-tasks conclaved")
        try hosts.control("reboot", "1")
        try hosts.waitFor(1, "conclave service ps on-failure | grep 'Running.*Running'")
        try hosts.waitFor(1, "\(story) | grep -x 'start stop start stop start'")
        #expect(
            try hosts.must(1, "conclave service ps --no-trunc --format '{{.Error}}' none").contains(
                "host was shut down"))
    }

    @Test func `a credential unlocks the manager, and the journal has the events' fields`() throws {
        let hosts = try BootedHosts(1, withDependencies: true)
        defer { hosts.tearDown() }
        try hosts.must(
            1, "\(install) && conclave swarm init --autolock >/dev/null && \(service) && mkdir -m 700 /run/credstore")
        try hosts.must(1, "conclave swarm unlock-key -q >/run/credstore/later && systemctl restart conclaved")
        #expect(try hosts.run(1, "conclave status").code == 7)
        try hosts.must(1, "mv /run/credstore/later /run/credstore/conclave.unlock && systemctl restart conclaved")
        try hosts.waitFor(1, reads)
        let told = try hosts.must(
            1, "journalctl --output cat CONCLAVE_ACTION=secret.create CONCLAVE_BY=uid:0@host1 PRIORITY=6")
        #expect(told.hasPrefix("secret db was created") && told.count { $0 == "\n" } == 1)
    }

    @Test func `the pages on installation and units work, and the static daemon needs no library`() throws {
        let hosts = try BootedHosts(2)
        defer { hosts.tearDown() }
        try hosts.must(0, "scp -F ssh_config \(try Packages.folder())/*.tar.gz 10.0.0.12:")
        #expect(try hosts.run(2, "dpkg -s libsodium23 || dpkg -s libuv1").code != 0)
        try Tour.installation.followPages(on: hosts)
        #expect(try hosts.run(2, "ldd /usr/local/bin/conclaved").output.contains("not a dynamic executable"))
        #expect(try hosts.must(2, "conclave-driver --version 2>&1") == "conclave-driver \(programVersion)\n")
        try hosts.must(1, "\(service) && conclave service update --constraint-add node.hostname==host2 web && \(reads)")

        let name = "conclave-\(programVersion)-\(Packages.architecture)"
        try hosts.must(
            2,
            "tar -xf \(name).tar.gz && apt-get install --yes libsodium23 libuv1 libyaml-0-2 libmicrohttpd12 && \(name)/install"
        )
        try hosts.must(2, "systemctl start conclave-{gateway,web} && ldd /usr/local/bin/conclaved | grep libsodium")
        try hosts.waitFor(1, reads)
        try checkUnitsWithoutMainProcess(on: hosts)
        try checkCredentialsAndErrors(on: hosts)
        try checkPluginSetting(on: hosts)
    }
}
