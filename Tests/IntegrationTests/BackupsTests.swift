import DaemonTools
import Foundation
import TestTraits
import Testing

/// Backups, and recovery after a loss, on real daemons.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct BackupsTests {
    @Test func `a cluster that lost all its managers is restored from a backup taken under load`() throws {
        let cluster = try TestCluster("restore")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        for node in ["m1", "m2", "m3"] { try cluster.must("m1", "node", "update", "--availability", "drain", node) }
        let canary = "canary-\(UUID().uuidString)"
        try cluster.must("m1", "secret", "create", "kept", "-", input: canary)
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "web", "--secret", "kept", "--process", "--", "/bin/sleep",
            "1000000")
        try cluster.waitRunning("m1", "web", 1)
        let files = try Files(cluster)
        let publicKey = try cluster.must("m1", "backup", "keygen", files.key)

        let follower = try #require(try cluster.follower())
        let load = try Load(cluster, on: follower)
        defer { load.end() }
        #expect(eventually { load.count > 5 })
        try cluster.must(follower, "backup", "create", "--to", publicKey, files.backup)
        load.end()
        let refused = try cluster.conclave(follower, "backup", "create", "--to", publicKey, files.backup)
        #expect(refused.code == 5 && refused.errors.contains("--force"), "\(refused.all)")
        let shown = try cluster.must(follower, "backup", "verify", "--key", files.key, files.backup)
        #expect(shown.contains("Nodes:") && shown.contains("all of which open"), "\(shown)")
        #expect(try run("/bin/grep", ["-qF", canary, files.backup]).code == 1)
        let worker = try cluster.must("m1", "node", "inspect", "w1", "--format", "{{.ID}}")

        // The third manager is only down, and comes back with the old log.
        for node in ["m1", "m2", "m3"] { cluster.kill(node) }
        for node in ["m1", "m2"] {
            try FileManager.default.removeItem(at: cluster.folder(node).appending(path: "state"))
        }
        try cluster.start("m1")
        let restored = try cluster.must("m1", "backup", "restore", "--key", files.key, files.backup)
        #expect(restored.contains("The cluster is restored"), "\(restored)")
        #expect(try cluster.must("m1", "node", "inspect", "w1", "--format", "{{.ID}}") == worker)
        #expect(try cluster.must("m1", "secret", "ls", "--format", "{{.Name}}").contains("load-1"))

        // The worker finds the new manager at an old manager's address.
        let isBack = try eventually(within: 60) {
            try cluster.conclave("m1", "exec", "web.1", "cat", "/run/secrets/kept").output == canary
        }
        let nodes = try cluster.conclave("m1", "node", "ls").all
        #expect(isBack, "\(nodes)\n\(cluster.log("w1"))")
        try cluster.must("m1", "secret", "update", "kept", "-", input: "new")
        let isNew = try eventually {
            try cluster.conclave("m1", "exec", "web.1", "cat", "/run/secrets/kept").output == "new"
        }
        #expect(isNew)

        try cluster.start("m2")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        try cluster.must("m2", "swarm", "join", "--token", token, cluster.address("m1"))
        try expectVoters(cluster, "m1", ["m1", "m2"])
        try cluster.start("m3")
        try cluster.must("m2", "secret", "create", "after", "-", input: "v")
        try expectAlone(cluster, "m3", without: "after")
        try expectVoters(cluster, "m1", ["m1", "m2"])
        let isLeaked = try cluster.isOnDisk(canary)
        #expect(!isLeaked)
    }

    @Test func `a manager's departure outdates a backup, and the one that replaces it takes the worker back`() throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        let (files, folder) = (try Files(cluster), cluster.base.appending(path: "stored").path)
        func stored() -> [String] {
            ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).filter { $0.hasSuffix(".backup") }
                .sorted().map { "\(folder)/\($0)" }
        }
        func rehearsal(_ path: String) throws -> String {
            try cluster.conclave("m1", "backup", "rehearse", "--key", files.key, path).all
        }
        try cluster.start("m1")
        let publicKey = try cluster.must("m1", "backup", "keygen", files.key)
        cluster.stop("m1")
        try cluster.start("m1", ["--backup-dir", folder, "--backup-key", publicKey])
        try cluster.form(managers: ["m1", "m2"], workers: ["w1"])
        try cluster.must(
            "m1", "service", "create", "-d", "--name", "web", "--mode", "global", "--constraint", "node.hostname==w1",
            "--process", "--", "/bin/sleep", "1000000")
        try cluster.waitRunning("m1", "web", 1)
        func tasks() throws -> [String] {
            try cluster.conclave("m1", "service", "ps", "web", "--format", "{{.ID}} {{.DesiredState}}").lines
        }
        let before = try tasks()
        try cluster.waitUntil("the first backup is stored") { stored().count == 1 }

        try cluster.must("m1", "node", "demote", "m2")
        let warning = "can't take the workers back"
        try cluster.waitUntil("the backup is replaced") {
            try stored().count == 2 && !cluster.must("m1", "status").contains(warning)
        }
        let refusal = "could not reconnect"
        #expect(try rehearsal(stored()[0]).contains(refusal) && !rehearsal(stored()[1]).contains(refusal))
        try cluster.waitKeysSettled("m1")

        cluster.signal("w1", SIGSTOP)
        cluster.kill("m1")
        try FileManager.default.removeItem(at: cluster.state("m1"))
        try cluster.start("m1")
        try cluster.must("m1", "backup", "restore", "--key", files.key, stored()[1])
        try cluster.waitReady("m1", ["m1"])
        #expect(try cluster.must("m1", "node", "inspect", "w1", "--format", "{{.Status.State}}") == "unknown")
        #expect(try tasks() == before && !cluster.must("m1", "status").contains(warning))
        cluster.signal("w1", SIGCONT)
        try cluster.waitReady("m1", ["w1"])
        try cluster.waitRunning("m1", "web", 1)
        #expect(try tasks() == before)

        // Without a schedule, the warning stays until somebody creates a backup.
        try cluster.must("m1", "swarm", "rotate-keys", "--link", "--detach")
        try cluster.waitUntil("status warns") { try cluster.must("m1", "status").contains("OUTDATED") }
        try cluster.must("m1", "backup", "create", "--to", publicKey, files.backup)
        #expect(try !cluster.must("m1", "status").contains(warning))
    }

    @Test func `one manager of three continues alone when the others are lost for good`() throws {
        let cluster = try TestCluster("force")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        for node in ["m1", "m2", "m3"] { try cluster.must("m1", "node", "update", "--availability", "drain", node) }
        try cluster.must("m1", "secret", "create", "kept", "-", input: "old")
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "web", "--secret", "kept", "--process", "--", "/bin/sleep",
            "1000000")
        try cluster.waitRunning("m1", "web", 1)
        cluster.kill("m2")
        cluster.kill("m3")

        let running = try recover(cluster, "m1", "--force-new-cluster", "--yes")
        #expect(running.code == 5 && running.errors.contains("in use by another daemon"), "\(running.all)")
        cluster.stop("m1")
        let unasked = try recover(cluster, "m1", "--force-new-cluster")
        #expect(unasked.code == 5 && unasked.errors.contains("--yes"), "\(unasked.all)")
        let done = try recover(cluster, "m1", "--force-new-cluster", "--yes")
        #expect(done.code == 0 && done.output.contains("has the log up to entry"), "\(done.all)")
        #expect(done.output.contains("m2, m3"), "\(done.all)")
        try cluster.start("m1")
        let isServed = try eventually {
            try cluster.conclave("m1", "secret", "update", "kept", "-", input: "new").code == 0
        }
        #expect(isServed, "\(cluster.log("m1"))")
        try expectVoters(cluster, "m1", ["m1"])
        let isNew = try eventually(within: 60) {
            try cluster.conclave("m1", "exec", "web.1", "cat", "/run/secrets/kept").output == "new"
        }
        let nodes = try cluster.conclave("m1", "node", "ls").all
        #expect(isNew, "\(nodes)\n\(cluster.log("w1"))")

        // The others were not lost: together they are a majority of the old cluster, and stay out of the new one.
        try cluster.start("m2")
        try cluster.start("m3")
        let isOld = try eventually {
            try cluster.conclave("m2", "secret", "create", "elsewhere", "-", input: "v").code == 0
        }
        #expect(isOld, "\(cluster.log("m2"))")
        let mixed = try cluster.must("m1", "secret", "ls", "--format", "{{.Name}}")
        #expect(!mixed.contains("elsewhere"), "\(mixed)")
        try expectVoters(cluster, "m1", ["m1"])
        try cluster.must("m2", "swarm", "leave", "--force")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        try cluster.must("m2", "swarm", "join", "--token", token, cluster.address("m1"))
        try expectVoters(cluster, "m1", ["m1", "m2"])
    }

    @Test func `a lone manager whose log is damaged starts again once the loss is accepted`() throws {
        let cluster = try TestCluster("loss")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        for name in ["first", "last"] { try cluster.must("m1", "secret", "create", name, "-", input: "v") }
        let whole = try recover(cluster, "m1", "--accept-data-loss", "--yes")
        #expect(whole.code == 5, "\(whole.all)")
        cluster.kill("m1")
        try spoilEnd(of: cluster.folder("m1").appending(path: "state/log"))
        let state = cluster.folder("m1").appending(path: "state").path
        let refused = try runDaemonToItsEnd(cluster, "m1")
        #expect(refused.code == 9 && refused.errors.contains("--accept-data-loss"), "\(refused.all)")
        let done = try recover(cluster, "m1", "--accept-data-loss", "--yes")
        #expect(done.code == 0 && done.output.contains("It will continue with"), "\(done.all)")
        try cluster.start("m1")
        let isServed = try eventually {
            try cluster.conclave("m1", "secret", "create", "second", "-", input: "v").code == 0
        }
        #expect(isServed, "\(cluster.log("m1"))")
        let left = try cluster.must("m1", "secret", "ls", "--format", "{{.Name}}").split(separator: "\n")
        #expect(left.contains("first") && left.contains("second"), "\(left)")

        // A manager whose log is gone is still recognised as a manager.
        cluster.stop("m1")
        for name in try FileManager.default.contentsOfDirectory(atPath: "\(state)/log") {
            try FileManager.default.removeItem(atPath: "\(state)/log/\(name)")
        }
        for path in ["\(state)/log", state] {
            let gone = try run(productsFolder.appending(path: "conclaved").path, ["log", "verify", path])
            #expect(gone.code == 9 && gone.errors.contains("--accept-data-loss"), "\(gone.all)")
        }
        try FileManager.default.removeItem(atPath: "\(state)/snapshots")
        try FileManager.default.createDirectory(atPath: "\(state)/snapshots", withIntermediateDirectories: false)
        let nothing = try recover(cluster, "m1", "--accept-data-loss", "--yes")
        #expect(nothing.errors.contains("try: move \(state) away, start conclaved, and conclave backup restore"))
    }

    @Test func `log verify says that a lone manager's snapshot is missing, and that its copy will do`() throws {
        let cluster = try TestCluster("copy")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        for name in ["kept", "removed"] { try cluster.must("m1", "secret", "create", name, "-", input: "v") }
        // The purge writes a snapshot.
        try cluster.must("m1", "secret", "rm", "removed")
        try cluster.waitKeysSettled("m1")
        let folder = cluster.state("m1").appending(path: "snapshots")
        var names: [String] = []
        try cluster.waitUntil("the snapshot has its copy") {
            names = try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
            return names.count == 2 && names[1] == names[0] + ".copy"
        }
        cluster.stop("m1")
        try FileManager.default.removeItem(at: folder.appending(path: names[0]))
        let daemon = productsFolder.appending(path: "conclaved").path
        let verified = try run(daemon, ["log", "verify", cluster.state("m1").path])
        let findings =
            "the snapshot that the log needs is missing\n\(names[1]): intact; a lone manager starts from it\n"
        #expect(verified.code == 9 && verified.output.hasPrefix(findings), "\(verified.all)")
        try cluster.start("m1")
        try cluster.waitReady("m1", ["m1"])
        #expect(try cluster.must("m1", "secret", "ls", "--format", "{{.Name}}") == "kept")
    }

    @Test func `a former lone manager whose log has lost its peers is told to join again, and that works`() throws {
        let cluster = try TestCluster("former")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["m2", "m3"])
        try cluster.must("m1", "secret", "create", "before", "-", input: "v")
        let log = cluster.state("m1").appending(path: "log")
        let segment = try newestSegment(in: log)
        let endWhileAlone = try #require(Data(contentsOf: segment).lastIndex { $0 != 0 })
        try cluster.must("m1", "node", "promote", "m2", "m3")
        try cluster.waitVoters(["m1", "m2", "m3"])
        try cluster.must("m1", "secret", "create", "after", "-", input: "v")
        cluster.stop("m1")
        var content = try Data(contentsOf: segment)
        content.resetBytes(in: endWhileAlone + 1..<content.count)
        try content.write(to: segment)
        try Data(count: 8192).write(to: log.appending(path: "tail"))

        let refused = try runDaemonToItsEnd(cluster, "m1")
        #expect(refused.code == 9)
        #expect(refused.errors.contains("the other managers (m2, m3)"))
        #expect(refused.errors.contains("move \(cluster.state("m1").path) away and join this manager again"))
        #expect(!refused.errors.contains("only manager"))
        #expect(!refused.errors.contains("--accept-data-loss"))
        let verified = try run(productsFolder.appending(path: "conclaved").path, ["log", "verify", log.path])
        #expect(verified.code == 9)
        #expect(!verified.output.contains("the next start discards"))
        // Whoever has lost the other two learns what a recovery from this manager would cost.
        try cluster.copyState(of: "m1", to: "copy")
        let forced = try recover(cluster, "copy", "--force-new-cluster", "--yes")
        #expect(forced.output.contains("There were later entries, which added other managers"), "\(forced.all)")
        #expect(forced.output.contains("Managers that will be removed: m2, m3."))

        try FileManager.default.moveItem(at: cluster.state("m1"), to: cluster.folder("m1").appending(path: "damaged"))
        try cluster.start("m1")
        try cluster.join("m1", as: "manager", through: "m2")
        try cluster.waitVoters(["m1", "m2", "m3"])
        #expect(try cluster.must("m1", "secret", "ls", "--format", "{{.Name}}") == "after\nbefore")
    }

    /// Starts a daemon that is expected to refuse its state.
    private func runDaemonToItsEnd(_ cluster: TestCluster, _ node: String) throws -> Finished {
        try run(
            productsFolder.appending(path: "conclaved").path,
            [
                "--state-dir", cluster.state(node).path, "--socket", cluster.socket(node), "--run-dir",
                cluster.folder(node).appending(path: "run").path, "--listen", cluster.address(node),
            ], environment: DaemonLauncher.withoutNetworking)
    }

    private func newestSegment(in folder: URL) throws -> URL {
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasPrefix("seg-") }
        return folder.appending(path: try #require(names.max()))
    }

    /// Flips a bit in the last record of the newest segment.
    private func spoilEnd(of folder: URL) throws {
        let file = try newestSegment(in: folder)
        var content = try Data(contentsOf: file)
        let end = try #require(content.lastIndex { $0 != 0 })
        content[end - 20] ^= 1
        try content.write(to: file)
    }

    @Test func `backups are rehearsed, stored on schedule, and can restore a single secret`() throws {
        let cluster = try TestCluster("backups")
        defer { cluster.tearDown() }
        let files = try Files(cluster)
        let folder = cluster.base.appending(path: "stored").path
        try cluster.start("m1")
        let publicKey = try cluster.must("m1", "backup", "keygen", files.key)
        let mode = try FileManager.default.attributesOfItem(atPath: files.key)[.posixPermissions] as? Int
        #expect(mode == 0o600)
        cluster.stop("m1")
        try cluster.start(
            "m1", ["--backup-dir", folder, "--backup-every", "1s", "--backup-key", publicKey, "--backup-keep", "2"])
        try cluster.form(managers: ["m1"])
        let old = "canary-\(UUID().uuidString)"
        try cluster.must("m1", "secret", "create", "db", "-", input: old)

        // With a passphrase, through a pipe, and back into the same cluster.
        let phrase = cluster.base.appending(path: "phrase").path
        let other = cluster.base.appending(path: "other").path
        try Data("correct horse\n".utf8).write(to: URL(filePath: phrase))
        try Data("correct horsf\n".utf8).write(to: URL(filePath: other))
        try cluster.must("m1", "backup", "create", "--passphrase-file", phrase, files.backup)
        let wrong = try cluster.conclave("m1", "backup", "verify", "--passphrase-file", other, files.backup)
        #expect(wrong.code == 4, "\(wrong.all)")
        let inside = try cluster.conclave("m1", "backup", "restore", "--passphrase-file", phrase, files.backup)
        #expect(inside.code == 5, "\(inside.all)")
        try cluster.must("m1", "secret", "update", "db", "-", input: "spoilt")
        let taken = try cluster.conclave("m1", "backup", "take", "--passphrase-file", phrase, files.backup, "db@1")
        #expect(taken.code == 0 && taken.errors.contains("version 3"), "\(taken.all)")
        #expect(!taken.all.contains(old))
        try cluster.must("m1", "backup", "take", "--passphrase-file", phrase, "--as", "db2", files.backup, "db")
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "web", "--secret", "db", "--secret", "db2", "--process",
            "--", "/bin/sleep", "1000000")
        try cluster.waitRunning("m1", "web", 1)
        for name in ["db", "db2"] {
            #expect(try cluster.must("m1", "exec", "web.1", "cat", "/run/secrets/\(name)") == old)
        }

        let rehearsed = try cluster.must("m1", "backup", "rehearse")
        #expect(rehearsed.contains("restorable as of"), "\(rehearsed)")
        let status = try cluster.must("m1", "status")
        #expect(status.contains("restorable as of "), "\(status)")

        // Scheduled backups: the last two are kept, and each of them opens.
        func stored() -> [String] { ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted() }
        let first = stored()
        #expect(eventually { stored().count == 2 && stored() != first })
        // A user's renamed copy is kept. A future date means a wrong clock, not a newer backup.
        let name = try #require(stored().last)
        let (own, later) = (name.replacing(".backup", with: "-mine.backup"), name.replacing(/-20\d\d-/, with: "-2099-"))
        for copy in [own, later] {
            try FileManager.default.copyItem(atPath: "\(folder)/\(name)", toPath: "\(folder)/\(copy)")
        }
        #expect(eventually { !stored().contains(later) && stored().contains { $0 > name && $0 != own } }, "\(stored())")
        #expect(stored().contains(own))

        // A backup is written to the target of a symbolic link.
        let link = cluster.base.appending(path: "link").path
        try FileManager.default.createSymbolicLink(atPath: link, withDestinationPath: files.backup)
        try cluster.must("m1", "backup", "create", "--force", "--passphrase-file", phrase, link)
        #expect(try FileManager.default.destinationOfSymbolicLink(atPath: link) == files.backup)

        cluster.stop("m1")
        let names = stored().filter { $0.hasSuffix(".backup") }
        #expect(names.count >= 2)
        for name in names {
            let shown = try run(
                productsFolder.appending(path: "conclave").path,
                ["backup", "verify", "--key", files.key, "\(folder)/\(name)"])
            #expect(shown.code == 0, "\(shown.all)")
        }
        let isLeaked = try cluster.isOnDisk(old)
        #expect(!isLeaked)
    }

    // MARK: - Parts

    /// The paths of a test's key and backup.
    private struct Files {
        let key: String
        let backup: String

        init(_ cluster: TestCluster) throws {
            key = cluster.base.appending(path: "backup.key").path
            backup = cluster.base.appending(path: "cluster.backup").path
        }
    }

    /// A client that creates one secret after another.
    private final class Load {
        private let running: Running
        private let log: URL
        private var isOver = false

        init(_ cluster: TestCluster, on node: String) throws {
            log = cluster.base.appending(path: "load")
            running = try Running(
                "/bin/sh",
                [
                    "-c",
                    "n=0; while :; do n=$((n+1)); echo v | \"$0\" --host \"$1\" secret create load-$n - >>\"$2\"; done",
                    productsFolder.appending(path: "conclave").path, "unix://\(cluster.socket(node))", log.path,
                ])
        }

        /// The number of secrets created so far.
        var count: Int { ((try? String(contentsOf: log, encoding: .utf8)) ?? "").split(separator: "\n").count }

        func end() {
            guard !isOver else { return }
            isOver = true
            kill(running.pid, SIGKILL)
            _ = running.wait()
        }
    }

    private func recover(_ cluster: TestCluster, _ node: String, _ flags: String...) throws -> Finished {
        try run(
            productsFolder.appending(path: "conclaved").path,
            ["recover", "--state-dir", cluster.folder(node).appending(path: "state").path]
                + flags)
    }

    /// Waits until the members are exactly `names`, and all of them are voters.
    private func expectVoters(_ cluster: TestCluster, _ asked: String, _ names: [String]) throws {
        let format = "{{range .Members}}{{.Name}} {{.Voter}},{{end}}"
        let wanted = names.map { "\($0) true," }.joined()
        let isSo = try eventually(within: 30) {
            try cluster.conclave(asked, "status", "--format", format).output == wanted + "\n"
        }
        let status = try cluster.conclave(asked, "status").all
        #expect(isSo, "\(status)")
    }

    /// Expects that an old manager has no leader and lacks a secret that was created after the restore.
    private func expectAlone(_ cluster: TestCluster, _ node: String, without secret: String) throws {
        let listed = try cluster.conclave(node, "--stale", "secret", "ls", "--format", "{{.Name}}")
        #expect(listed.code == 0 && !listed.output.contains(secret), "\(listed.all)")
        let status = try cluster.conclave(node, "status").all
        #expect(status.contains("does not have a leader"), "\(status)")
    }
}
