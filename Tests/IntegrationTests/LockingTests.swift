import Foundation
import TestTraits
import Testing

/// Managers whose keyrings are locked, and each way to open them.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct LockingTests {
    private let managers = ["m1", "m2", "m3"]

    @Test func `peers unlock a manager that restarts, and after a cold start one unlock opens all`() throws {
        let cluster = try TestCluster("autolock")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, workers: ["w1"], options: ["--autolock"])
        let key = try cluster.must("m2", "swarm", "unlock-key", "-q")
        let service = try PinnedService("web", on: "w1", in: cluster, through: "m1")
        try cluster.must("m1", "node", "promote", "w1")
        #expect(!(managers + ["w1"]).contains { hasUnlockFile($0, cluster) })
        try cluster.must("m1", "node", "demote", "w1")
        try cluster.waitKeysSettled("m1")

        try restart(["m3"], cluster)
        try cluster.waitVoters(managers)
        #expect(cluster.log("m3").contains("unlocked by the other managers"), "\(cluster.log("m3"))")
        #expect((cluster.log("m1") + cluster.log("m2")).contains("a locked manager was sent the key that unlocks it"))

        try restart(managers, cluster)
        let shown = try cluster.conclave("m1", "status")
        #expect(shown.code == 7 && shown.output.contains("locked"), "\(shown.all)")
        // Locked peers can't help, so the daemon stops telling its clients to wait.
        try cluster.waitUntil("m1 has asked both peers") {
            try cluster.conclave("m1", "status").output.components(separatedBy: "locked too").count > 2
        }
        let hasty = try cluster.conclave("m1", "--timeout", "1s", "secret", "ls")
        #expect(hasty.code == 7 && !hasty.errors.contains("is asking"), "\(hasty.all)")
        for command in ["secret ls", "--stale node ls", "swarm unlock-key", "swarm join-token worker", "swarm init"] {
            let refused = try cluster.conclave("m1", arguments: command.components(separatedBy: " "))
            #expect(refused.code == 7 && refused.errors.contains("swarm unlock"), "\(command): \(refused.all)")
        }
        try expectRefused("a guess", at: "m1", cluster)

        // The demotion has replaced the unlock key, but nobody has seen the new one.
        try cluster.must("m2", "swarm", "unlock", input: key)
        try cluster.waitVoters(managers)
        try service.waitReadable(through: "m1")
        #expect(!managers.contains { hasUnlockFile($0, cluster) })
        let isLeaked = try cluster.isOnDisk(key)
        #expect(!isLeaked)
    }

    @Test func `a copy of a disk stays locked elsewhere, and a manager that was demoted returns as a worker`() throws {
        let cluster = try TestCluster("former")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, options: ["--autolock"])
        try cluster.waitLockStored()
        cluster.stop("m3")
        try cluster.copyState(of: "m3", to: "copy")
        try cluster.start("copy")
        try cluster.waitUntil("both managers have refused the copy") {
            try cluster.status("copy", "{{.State}}").components(separatedBy: "not answer at \(cluster.address("m3"))")
                .count == 3
        }
        #expect(cluster.log("m1").contains("the locked disk of m3"), "\(cluster.log("m1"))")
        // The real manager's answers at that address do not count for the copy.
        try cluster.start("m3")
        try cluster.waitVoters(managers)
        cluster.stop("m3")

        try cluster.must("m1", "node", "demote", "m3")
        try cluster.must("m1", "swarm", "unlock-key", "-q")
        try cluster.waitUntil("the copy is refused as a worker too") {
            try cluster.status("copy", "{{.State}}").contains("it was demoted, but")
        }
        try cluster.start("m3")
        try cluster.waitReady("m1", ["m3"])
        #expect(
            cluster.log("m3").contains("was demoted while it was locked") && cluster.stateFiles("m3", in: "log").isEmpty
        )
        try restart(["m3"], cluster)
        try cluster.waitReady("m1", ["m3"])
        try cluster.waitKeysSettled("m1")
        #expect(try cluster.conclave("copy", "status").code == 7)

        let service = try PinnedService("web", on: "m2", in: cluster, through: "m1")
        cluster.kill("m1")
        try restart(["m2"], cluster)
        let refused = try cluster.conclave("m2", "swarm", "leave")
        #expect(
            refused.code == 7 && refused.errors.contains("--force") && service.processes.count == 1, "\(refused.all)")
        try cluster.must("m2", "swarm", "leave", "--force")
        #expect(service.processes.isEmpty && !cluster.stateFiles("m2").contains("keyring"))
    }

    @Test func `without peer unlock each manager needs the current key or the passphrase`() throws {
        let cluster = try TestCluster("later")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers)
        #expect(managers.allSatisfy { hasUnlockFile($0, cluster) })
        let passphrase = "correct horse battery staple"
        let file = try write(passphrase, to: "passphrase", cluster)
        let said = try cluster.must(
            "m2", "swarm", "update", "--autolock=true", "--peer-unlock=false", "--passphrase-file", file)
        let old = try cluster.must("m1", "swarm", "unlock-key", "-q")
        let isShown = said.contains(old)
        #expect(isShown)
        try cluster.waitLockStored()
        #expect(!managers.contains { hasUnlockFile($0, cluster) })

        for secret in [old, passphrase] {
            try restart(["m3"], cluster)
            #expect(try cluster.status("m3", "{{.State}}") == "locked")
            try cluster.must("m3", "swarm", "unlock", input: secret)
            try cluster.waitVoters(managers)
        }

        let new = try cluster.must("m1", "swarm", "unlock-key", "--rotate", "-q")
        try cluster.waitLockStored()
        try restart(["m3"], cluster)
        try expectRefused(old, at: "m3", cluster)
        try cluster.must("m3", "swarm", "unlock", input: new)
        try cluster.waitVoters(managers)

        try cluster.must("m1", "swarm", "update", "--autolock=false")
        try cluster.waitUntil("no keyring is locked") { managers.allSatisfy { hasUnlockFile($0, cluster) } }
        try cluster.waitLockStored()
        try restart(managers, cluster)
        try cluster.waitVoters(managers)
    }

    @Test func `an unlock file or a systemd credential opens a manager at its start`() throws {
        let cluster = try TestCluster("file")
        defer { cluster.tearDown() }
        let own = try write(UUID().uuidString, to: "conclave.unlock", cluster)
        try cluster.start("m1", ["--unlock-file", own])
        try cluster.form(managers: ["m1"], options: ["--autolock"])
        let key = try write(cluster.must("m1", "swarm", "unlock-key", "-q") + "\n", to: "key", cluster)
        func expectOpened(_ options: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
            cluster.kill("m1")
            try cluster.start("m1", options)
            let listed = try cluster.conclave("m1", "secret", "ls")
            #expect(listed.code == 0, "\(listed.all)\(cluster.log("m1"))", sourceLocation: sourceLocation)
        }
        try expectOpened(["--unlock-file", own])

        // The file has a slot of its own, which outlasts the unlock key.
        try expectOpened(["--unlock-file", key])
        try expectOpened(["--unlock-file", key])
        let current = try cluster.must("m1", "swarm", "unlock-key", "--rotate", "-q")
        cluster.kill("m1")
        try cluster.start("m1", ["--unlock-file", own])
        #expect(try cluster.conclave("m1", "secret", "ls").code == 7)
        #expect(cluster.log("m1").contains("does not unlock this manager"), "\(cluster.log("m1"))")
        try cluster.must("m1", "swarm", "unlock", input: current)
        try cluster.must("m1", "swarm", "rotate-keys", "--unlock", "-q")

        cluster.variables = { [base = cluster.base] _ in ["CREDENTIALS_DIRECTORY": base.path] }
        try expectOpened([])
        #expect(!hasUnlockFile("m1", cluster))
    }

    @Test func `a locked manager is recovered with --unlock-file, stays locked, and keeps its global task`() throws {
        let cluster = try TestCluster("recover")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, options: ["--autolock"])
        let key = try cluster.must("m1", "swarm", "unlock-key", "-q")
        try cluster.must("m1", "secret", "create", "kept", "-", input: "v")
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "each", "--mode", "global", "--constraint",
            "node.hostname==m1",
            "--process", "--", "/bin/sleep", "1000000")
        try cluster.waitRunning("m1", "each", 1)
        let task = try cluster.must("m1", "service", "ps", "-q", "each")
        for node in managers { cluster.kill(node) }
        let conclaved = productsFolder.appending(path: "conclaved").path
        let recover = ["recover", "--state-dir", cluster.state("m1").path, "--force-new-cluster", "--yes"]
        let refused = try run(conclaved, recover)
        #expect(refused.code == 7 && refused.errors.contains("--unlock-file"), "\(refused.all)")
        let done = try run(conclaved, recover + ["--unlock-file", write(key, to: "key", cluster)])
        #expect(done.code == 0, "\(done.all)")
        #expect(!hasUnlockFile("m1", cluster))

        try cluster.start("m1")
        try cluster.must("m1", "swarm", "unlock", input: key)
        try cluster.waitVoters(["m1"])
        try cluster.must("m1", "secret", "inspect", "kept")
        try cluster.waitReady("m1", ["m1"])
        try cluster.waitRunning("m1", "each", 1)
        #expect(try cluster.must("m1", "service", "ps", "-q", "each") == task)
    }

    @Test func `a backup of a locked cluster is restored, and takes back workers that have renewed since`() throws {
        let cluster = try TestCluster("renewed")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1"], workers: ["w1"], options: ["--autolock"])
        let unlockKey = try cluster.must("m1", "swarm", "unlock-key", "-q")
        let service = try PinnedService("web", on: "w1", in: cluster, through: "m1")
        let (key, backup) = (cluster.base.path + "/backup.key", cluster.base.path + "/backup")
        try cluster.must("m1", "backup", "create", "--to", cluster.must("m1", "backup", "keygen", key), backup)
        // After two renewals the backup's row has neither of the worker's last two certificates.
        for _ in 1...2 {
            let end = try cluster.status("w1", "{{.CertificateEnd}}")
            try clocks.advance(days: 6)
            try cluster.waitUntil("w1 has renewed") { try cluster.status("w1", "{{.CertificateEnd}}") > end }
        }

        cluster.kill("m1")
        try FileManager.default.removeItem(at: cluster.state("m1"))
        try cluster.start("m1")
        let restored = try cluster.must("m1", "backup", "restore", "--key", key, backup)
        let isShown = restored.contains(unlockKey)
        #expect(isShown, "the restore shows the key that the manager now needs")
        try cluster.waitReady("m1", ["w1"])
        try service.waitReadable(through: "m1")
        #expect(!hasUnlockFile("m1", cluster))
        try restart(["m1"], cluster)
        try cluster.must("m1", "swarm", "unlock", input: unlockKey)
        try cluster.waitReady("m1", ["m1", "w1"])
    }

    // MARK: - Parts

    private func hasUnlockFile(_ node: String, _ cluster: TestCluster) -> Bool {
        cluster.stateFiles(node).contains { $0.hasPrefix("unlock") }
    }

    private func restart(_ nodes: [String], _ cluster: TestCluster) throws {
        for node in nodes { cluster.kill(node) }
        for node in nodes { try cluster.start(node) }
    }

    private func expectRefused(
        _ key: String, at node: String, _ cluster: TestCluster, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let refused = try cluster.conclave(node, "swarm", "unlock", input: key)
        #expect(
            refused.code == 4 && refused.errors.contains("invalid key"), "\(refused.all)",
            sourceLocation: sourceLocation)
        #expect(try cluster.conclave(node, "status").code == 7, sourceLocation: sourceLocation)
    }

    /// Writes a file that only its owner can read, and returns its path.
    private func write(_ text: String, to name: String, _ cluster: TestCluster) throws -> String {
        let path = cluster.base.appending(path: name).path
        let isMade = FileManager.default.createFile(
            atPath: path, contents: Data(text.utf8), attributes: [.posixPermissions: 0o600])
        guard isMade else { throw TestFailure("\(path) can't be written") }
        return path
    }
}
