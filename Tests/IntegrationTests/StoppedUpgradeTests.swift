import Foundation
import TestSupport
import TestTraits
import Testing

/// `conclave cluster up --upgrade` on a cluster below the previous release's level. It needs that release's programs,
/// whose build takes long, so only `Tools/soak` runs it.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot && Effort.current == .soak, "for Tools/soak; hosts need root"))
struct StoppedUpgradeTests {
    private let upgrade = "conclave cluster up --upgrade hosts.yaml"
    private let settings = "/etc/conclave/conclaved.conf"
    private let earlier = "0.11.0-1"
    private var earlierPackage: String { "conclave_\(earlier)_\(Packages.architecture).deb" }
    private var copy: String { "/var/lib/conclave.copy-of-\(earlier)" }

    @Test func `a locked cluster of level 12 is upgraded through a failure and interruptions, and no task restarts`()
        throws
    {
        let programs = try run(Repository.root.appending(path: "Tools/Support/previous-release").path, [])
        let folder = try #require(programs.code == 0 ? programs.lines.last : nil, "\(programs.all)")
        let hosts = try BootedHosts(4)
        defer { hosts.tearDown() }
        try buildOlderCluster(hosts, programs: folder)
        let tasks = try runningTasks(hosts)

        try expectRefusals(hosts)
        try failBeforeAnyUpgrade(hosts)
        #expect(try runningTasks(hosts) == tasks)

        let first = try interrupt(hosts, at: "m1, m2, m3: copying")
        #expect(first.contains("stop all managers (m1, m2, m3)") && first.contains("fenced.1 on w1"), "\(first)")
        #expect(try hosts.run(2, "systemctl start conclaved").code != 0)
        #expect(try hosts.run(0, "conclave cluster up hosts.yaml").output.contains("waits for an upgrade"))
        for step in ["w1: installing", "m1, m2, m3: installing"] { try interrupt(hosts, at: step) }
        let last = try hosts.must(0, "PATH=$PWD/spy:$PATH \(upgrade)")
        #expect(last.contains("The cluster is healthy") && last.contains("m3: \(copy)\n"), "\(last)")
        try hosts.must(0, "grep -q 'swarm unlock' arguments && ! grep -q CNCLK arguments")

        try hosts.waitFor(1, "[ $(conclave status --format '{{.Level}}') = 14 ]")
        try hosts.must(1, "printf v | conclave secret create after -")
        #expect(try runningTasks(hosts) == tasks)
        for host in 1...4 {
            #expect(try hosts.must(host, "stat -c '%a %n' /var/lib/conclave.*") == "700 \(copy)\n")
            try hosts.must(host, "[ ! -e /var/lib/conclave-upgrade ] && ! journalctl | grep CNCLK")
        }
        #expect(try hosts.must(0, upgrade).contains("Nothing was changed"))

        try goBack(hosts)
    }

    private func describe(_ hosts: BootedHosts, package: String) throws {
        let file = """
            package: \(package)
            ssh-config: ssh_config
            unlock-key: unlock.key
            managers: {m1: 10.0.0.11, m2: {address: 10.0.0.12, ssh: admin@10.0.0.12}, m3: 10.0.0.13}
            workers: {w1: 10.0.0.14}
            """
        try hosts.must(0, "cat >hosts.yaml", input: file)
    }

    /// The earlier package is this build's with the previous release's programs. Each manager holds level 12.
    private func buildOlderCluster(_ hosts: BootedHosts, programs: String) throws {
        try hosts.must(
            0,
            #"""
            set -e
            dpkg-deb -R \#(Packages.name(revision: 1)) earlier
            for file in $(find earlier/usr -type f -perm -u+x -name 'conclave*'); do
                [ ! -e \#(programs)/${file##*/} ] || strip -o $file \#(programs)/${file##*/}
            done
            sed -i 's/^Version: .*/Version: \#(earlier)/' earlier/DEBIAN/control
            rm -f earlier/DEBIAN/md5sums
            dpkg-deb --root-owner-group -Zzstd -z1 -b earlier \#(earlierPackage)
            mkdir spy && printf '#!/bin/sh\necho "$*" >>arguments; exec /usr/bin/ssh "$@"' >spy/ssh && chmod +x spy/ssh
            """#)
        for host in 1...3 { try hosts.must(host, "mkdir -p /etc/conclave && echo 'hold-level = 12' >\(settings)") }
        try describe(hosts, package: earlierPackage)
        try hosts.must(0, "conclave cluster up hosts.yaml")
        try hosts.must(
            1,
            """
            printf s3 | conclave secret create db - &&
            conclave service create --name web --mode global --secret db --process -- sleep 4242 &&
            conclave service create --name fenced --on-partition stop --constraint node.hostname==w1 --process -- sleep 4343
            """)
        #expect(try hosts.must(1, "conclave status --format '{{.Version}} {{.Level}}'") == "0.11.0 12\n")
        try describe(hosts, package: Packages.name(revision: 1))
    }

    /// The process and the secret of the task of `web` on each host.
    private func runningTasks(_ hosts: BootedHosts) throws -> [String] {
        try (1...4).map {
            try hosts.must($0, "p=$(pgrep --exact --full 'sleep 4242') && echo $p $(cat /proc/$p/root/run/secrets/db)")
        }
    }

    private func expectRefusals(_ hosts: BootedHosts) throws {
        func daemons() throws -> [String] {
            try (1...4).map { try hosts.must($0, "systemctl show -p MainPID conclaved") }
        }
        func expectRefusal(_ words: String, flags: String = "", sourceLocation: SourceLocation = #_sourceLocation)
            throws
        {
            let finished = try hosts.run(0, "\(upgrade) \(flags)")
            #expect(
                finished.code != 0 && finished.output.contains(words), "\(finished.all)", sourceLocation: sourceLocation
            )
        }
        let before = try daemons()
        try expectRefusal("m2 in \(settings):1")
        for host in 1...3 { try hosts.must(host, "sed -i /^hold-level/d \(settings)") }

        let dropIn = "/etc/systemd/system/conclaved.service.d/hold.conf"
        try hosts.must(
            3,
            #"mkdir -p $(dirname \#(dropIn)) && printf '[Service]\nEnvironment=CONCLAVED_HOLD_LEVEL=12\n' >\#(dropIn)"#)
        try expectRefusal("m3 in \(dropIn):2")
        try hosts.must(3, "rm \(dropIn)")

        try hosts.must(0, "echo guess >wrong.key")
        try expectRefusal("the unlock key does not open m1", flags: "--unlock-file wrong.key")
        try hosts.must(0, "mv unlock.key away.key")
        try expectRefusal("only the unlock key opens m1")
        try hosts.must(0, "mv away.key unlock.key")
        #expect(try daemons() == before)
    }

    /// One manager can't copy its state. The restart would end the hold, so the failing `cp` puts that back.
    private func failBeforeAnyUpgrade(_ hosts: BootedHosts) throws {
        let failing = "#!/bin/sh\necho 'hold-level = 12' >>\(settings)\necho 'cp: disk error' >&2\nexit 1\n"
        try hosts.must(3, "cat >/usr/local/bin/cp && chmod +x /usr/local/bin/cp", input: failing)
        let failed = try hosts.run(0, upgrade)
        #expect(
            failed.code != 0 && failed.output.contains("disk error")
                && failed.output.contains("starting conclaved again"),
            "\(failed.all)")
        try hosts.must(3, "rm /usr/local/bin/cp && sed -i /^hold-level/d \(settings)")
        try hosts.waitFor(1, "[ \"$(conclave status --format '{{.SurvivableFailures}} {{.Level}}')\" = '1 12' ]")
        try hosts.waitFor(4, "pgrep --exact --full 'sleep 4343'")
        for host in 1...4 { #expect(try hosts.must(host, "ls -d /var/lib/conclave.* 2>/dev/null || true") == "") }
    }

    /// Returns the output of a run that is interrupted as soon as it names `step`.
    @discardableResult
    private func interrupt(_ hosts: BootedHosts, at step: String) throws -> String {
        let running = try hosts.start(0, "exec \(upgrade)")
        #expect(eventually(within: 240) { running.output.contains(step) || !running.isRunning })
        kill(running.pid, SIGINT)
        let output = running.wait().output
        #expect(output.contains("Interrupted"), "\(output)")
        return output
    }

    /// Follows the command's advice.
    private func goBack(_ hosts: BootedHosts) throws {
        try hosts.must(1, "conclave service update --force web")
        for host in 1...4 {
            try hosts.must(
                host,
                "dpkg --remove conclave && find /var/lib/conclave -mindepth 1 -delete && cp -a \(copy)/. /var/lib/conclave"
            )
        }
        try describe(hosts, package: earlierPackage)
        #expect(try hosts.must(0, "conclave cluster up hosts.yaml").contains("The cluster is healthy"))
        for host in 1...4 { try hosts.waitFor(host, "[ $(pgrep --count --exact --full 'sleep 4242') = 1 ]") }
        #expect(try runningTasks(hosts).allSatisfy { $0.hasSuffix(" s3\n") })
        #expect(try hosts.must(1, "conclave secret ls --format '{{.Name}}'") == "db\n")
    }
}
