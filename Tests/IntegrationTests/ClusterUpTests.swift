import CommandLine
import Foundation
import TestTraits
import Testing

/// `conclave cluster up` over real ssh, on hosts that have nothing yet.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "hosts need root"))
struct ClusterUpTests {
    private let up = "conclave cluster up hosts.yaml"
    private let task = "pgrep --exact --full 'sleep 4242'"

    private func describe(_ hosts: BootedHosts, revision: Int = 1, third: String = "m3: 10.0.0.13") throws {
        let file = """
            package: \(Packages.name(revision: revision))
            ssh-config: ssh_config
            managers: {m1: 10.0.0.11, m2: {address: 10.0.0.12, ssh: admin@10.0.0.12}, \(third)}
            """
        try hosts.must(0, "cat >hosts.yaml", input: file)
    }

    @Test func `from nothing to a cluster, through an upgrade under load, a change of hosts and a power cut`() throws {
        let hosts = try BootedHosts(4)
        defer { hosts.tearDown() }
        try describe(hosts)
        // Every argument of ssh is recorded.
        try hosts.must(
            0,
            #"mkdir spy && printf '#!/bin/sh\necho "$*" >>arguments; exec /usr/bin/ssh "$@"' >spy/ssh && chmod +x spy/ssh"#
        )
        // One host is fetching apt's lists, until a little after that has got in the way.
        let fetching = try hosts.start(
            3,
            "apt-get update -o APT::Update::Pre-Invoke::='until grep -qs Could.not.get.lock /var/tmp/conclave.*/l*; do sleep 0.2; done; sleep 3'"
        )
        #expect(try hosts.must(0, "PATH=$PWD/spy:$PATH \(up)").contains("The cluster is healthy, with 3 managers"))
        #expect(eventually(within: 20) { !fetching.isRunning })
        try hosts.must(0, "grep -q 'swarm join' arguments && ! grep -q CNCLT arguments")
        try hosts.must(
            1,
            "printf s3 | conclave secret create db - && conclave service create --name web --mode global --secret db --process -- sleep 4242"
        )
        func tasks(_ numbers: [Int]) throws -> [String] {
            try numbers.map { try hosts.must($0, "p=$(\(task)) && echo $p $(cat /proc/$p/root/run/secrets/db)") }
        }
        let before = try tasks([1, 2, 3])
        #expect(before.allSatisfy { $0.hasSuffix(" s3\n") })
        let head = try hosts.must(1, "conclave status --format '{{.Audit.Last}}'")
        #expect(
            try hosts.must(0, up).contains("Nothing was changed")
                && hosts.must(1, "conclave status --format '{{.Audit.Last}}'") == head)

        try upgradeUnderLoad(hosts)
        #expect(try tasks([1, 2, 3]) == before)

        try hosts.must(0, "\(up) --remove m3")
        #expect(try hosts.run(3, "\(task) || ls /var/lib/conclave/identity 2>/dev/null").output == "")
        try describe(hosts, revision: 2, third: "m4: 10.0.0.14")
        try hosts.must(0, up)
        try hosts.waitFor(4, task)
        #expect(try hosts.must(4, "conclave node ls --format '{{.Hostname}}'") == "m1\nm2\nm4\n")

        for verb in ["cut", "boot"] { for host in [1, 2, 4] { try hosts.control(verb, "\(host)") } }
        for host in [1, 2, 4] { try hosts.waitFor(host, task) }
        #expect(try tasks([1, 2, 4]).allSatisfy { $0.hasSuffix(" s3\n") })
        // A failure would delay the next task, and more with each cut.
        #expect(try !hosts.must(1, "conclave service ps web").contains("Failed"))
    }

    @Test func `on a terminal, it ends with a recovery key, and turns autolock on only if the file says so`() throws {
        let hosts = try BootedHosts(1)
        defer { hosts.tearDown() }
        let file = "{package: \(Packages.name(revision: 1)), ssh-config: ssh_config, managers: {m1: 10.0.0.11}}"
        try hosts.must(0, "cat >hosts.yaml; echo other >unlock.key", input: file)
        func seen(_ words: String) -> String {
            "timeout 300 sh -c \"until grep -q '\(words)' screen; do sleep 0.2; done\""
        }
        func isLocking() throws -> Bool {
            try hosts.must(1, "conclave status --format '{{.Keys.Autolock}}'") == "true\n"
        }

        let keys = "\(seen("Enter the key")); grep -om1 'CNCLR-[0-9A-Za-z-]*' screen; \(seen("is healthy"))"
        let screen = try hosts.must(0, ": >screen; (\(keys)) | timeout 600 script -qfec '\(up)' screen")
        #expect(try hosts.must(1, "conclave status --format '{{.HasRecoveryKey}}'") == "true\n")
        #expect(try !screen.contains("[y/N]") && !isLocking(), "\(screen)")

        let locked = try hosts.must(0, "sed -i 's/^{/{unlock-key: unlock-2.key, /' hosts.yaml && \(up)")
        #expect(locked.contains("The managers are locked") && !locked.contains("CNCLK"), "\(locked)")
        #expect(try isLocking())
        #expect(try hosts.must(0, "cat unlock-2.key") == hosts.must(1, "conclave swarm unlock-key -q"))
        #expect(try hosts.must(0, "stat -c %a unlock-2.key") == "600\n")

        try finishStoppedUpgrade(hosts)
    }

    /// Takes a locked manager through each step of an upgrade with stopped managers, from the mark that an interrupted
    /// run leaves. `StoppedUpgradeTests` has a cluster that is really older, but needs the previous release.
    private func finishStoppedUpgrade(_ hosts: BootedHosts) throws {
        func expectRefusal(_ flags: String, _ words: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
            let finished = try hosts.run(0, "\(up) --upgrade \(flags)")
            #expect(
                finished.code != 0 && finished.output.contains(words)
                    && !finished.output.contains("stopping conclaved"),
                "\(finished.all)", sourceLocation: sourceLocation)
        }
        try hosts.must(0, "sed -i 's/\(Packages.name(revision: 1))/\(Packages.name(revision: 2))/' hosts.yaml")
        try hosts.must(1, "mkdir /var/lib/conclave-upgrade && touch /var/lib/conclave-upgrade/paused")
        try expectRefusal("--unlock-file unlock.key", "the unlock key does not open m1")

        let upgraded = try hosts.must(0, "\(up) --upgrade --unlock-file <(cat unlock-2.key)")
        let copy = "/var/lib/conclave.copy-of-\(programVersion)-1"
        #expect(upgraded.contains("The cluster is healthy") && upgraded.contains("m1: \(copy)\n"), "\(upgraded)")
        #expect(try hosts.must(1, "stat -c %a \(copy) && conclaved log verify \(copy)").hasPrefix("700\nintact"))
        #expect(try hosts.must(1, "dpkg-query -W -f '${Version}' conclave") == "\(programVersion)-2")
        try hosts.must(1, "[ ! -e /var/lib/conclave-upgrade ] && ! systemctl cat conclaved | grep Assert")
    }

    /// Each host writes through its own daemon, and the first also through the list of the others.
    private func upgradeUnderLoad(_ hosts: BootedHosts) throws {
        let writers = try [(1, ""), (2, ""), (3, ""), (1, "--host ssh://10.0.0.12,ssh://10.0.0.13")].enumerated().map {
            number, place in
            try hosts.start(
                place.0,
                "n=0; until [ -e stop ]; do n=$((n + 1)); printf v | conclave \(place.1) secret create w\(number)-$n - || echo FAILED; sleep 0.1; done"
            )
        }
        try describe(hosts, revision: 2)
        let leader = try hosts.must(
            1, "conclave node ls --format '{{.ManagerStatus}} {{.Hostname}}' | sed -n 's/Leader //p'")
        let upgraded = try hosts.run(0, "\(up) --upgrade")
        for host in 1...3 { try hosts.must(host, "touch stop") }
        let written = writers.flatMap { $0.wait().lines }
        #expect(
            upgraded.code == 0
                && upgraded.lines.last { $0.contains("replacing") }?.hasPrefix(leader.dropLast()) == true,
            "\(upgraded.all)")
        #expect(written.count > 40)
        #expect(written.filter { $0.count != 25 } == [])
        #expect(
            Set(try hosts.must(2, "conclave secret ls -q --no-trunc").split(separator: "\n").map(String.init))
                .isSuperset(
                    of: written))
    }

    @Test func `a problem is reported before anything is changed, and an interrupted or failed run can be run again`()
        throws
    {
        let hosts = try BootedHosts(3)
        defer { hosts.tearDown() }
        func expectRefusal(_ words: String..., sourceLocation: SourceLocation = #_sourceLocation) throws {
            let finished = try hosts.run(0, up)
            #expect(
                finished.code != 0 && (words + ["nothing was changed"]).allSatisfy(finished.output.contains),
                "\(finished.all)", sourceLocation: sourceLocation)
        }
        try describe(hosts, revision: 7)
        try expectRefusal("is missing")
        try describe(hosts, third: "m3: 10.0.0.99")
        try expectRefusal("m3: ssh 10.0.0.99 failed")
        try describe(hosts, third: "m3: {address: 10.0.0.13, ssh: 10.0.0.11}")
        try expectRefusal("same machine as m1")

        try describe(hosts)
        try hosts.must(1, "ip route add prohibit 10.0.0.13/32")
        try hosts.must(
            2,
            #"printf '#!/bin/sh\nexec /bin/date -d "+10 minutes" "$@"' >/usr/local/bin/date && chmod +x /usr/local/bin/date"#
        )
        try hosts.must(3, "mkdir /var/lib/conclave && mount -t tmpfs -o size=4k full /var/lib/conclave")
        try expectRefusal(
            "m1: this host can't reach 10.0.0.13:7377", "m3: this host can't reach 10.0.0.11:7377",
            "m2: the clock is 59", "m3: the disk of the state directory is full",
            "m3: UDP datagrams don't get through from m1 (lost), so")
        try hosts.must(1, "ip route delete 10.0.0.13/32")
        try hosts.must(2, "rm /usr/local/bin/date")
        try hosts.must(3, "umount /var/lib/conclave && rmdir /var/lib/conclave")
        for host in 1...3 {
            #expect(
                try hosts.run(host, "find /var/lib /var/tmp /etc -name '*conclave*'; ss -Hltn 'sport = 7377'").output
                    == "")
        }

        for step in ["installing", "creating the cluster", "m2: joining"] {
            let interrupted = try hosts.start(0, "exec \(up)")
            #expect(eventually(within: 120) { interrupted.output.contains(step) || !interrupted.isRunning })
            kill(interrupted.pid, SIGINT)
            #expect(interrupted.wait().output.contains("Interrupted"))
        }
        try hosts.must(0, up)

        try hosts.must(2, "echo 'log-levl = debug' >>/etc/conclave/conclaved.conf")
        try expectRefusal("m2: this host has settings that would stop its daemon", "unknown option log-levl")
        try hosts.must(2, "sed -i '$d' /etc/conclave/conclaved.conf")

        // A power cut in the middle of dpkg's work, on the way back from a version whose package is gone.
        try hosts.must(
            3,
            #"sed -i '/^Package: conclave$/,/^$/{s/ ok installed/ reinstreq half-installed/; s/^Version: .*/Version: 9/}' /var/lib/dpkg/status"#
        )
        try hosts.must(0, "\(up) --upgrade")

        // A package whose daemon does not start.
        try hosts.must(
            0,
            "dpkg-deb -R \(Packages.name(revision: 2)) bad && cp /bin/false bad/usr/bin/conclaved && rm \(Packages.name(revision: 2)) && dpkg-deb -Znone -b bad \(Packages.name(revision: 2))"
        )
        try describe(hosts, revision: 2)
        let failed = try hosts.run(0, "\(up) --upgrade")
        #expect(
            failed.code == 1 && failed.lines.count { $0.contains("replacing") } == 1
                && failed.output.contains("To roll back"), "\(failed.all)")
        try describe(hosts)
        #expect(try hosts.must(0, "\(up) --upgrade").contains("The cluster is healthy"))
    }
}
