import Foundation
import TestSupport
import Testing

// MARK: - Waiting

extension TestCluster {
    /// Waits for a condition; if it never holds, ends the test with each daemon's status and the end of its log.
    func waitUntil(
        _ claim: String, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () throws -> Bool
    ) throws {
        let holds = try eventually(within: 40, condition)
        try #require(holds, "never true: \(claim)\n\(report)", sourceLocation: sourceLocation)
    }

    private var report: String {
        daemons.keys.sorted().map { node in
            let status = (try? conclave(node, "--timeout", "2s", "status").all) ?? ""
            return "=== \(node): \(status)\(log(node).split(separator: "\n").suffix(15).joined(separator: "\n"))\n"
        }.joined()
    }

    /// A part of a node's status; empty if the node has no answer.
    func status(_ node: String, _ template: String) throws -> String {
        try conclave(node, "status", "--format", template).lines.joined(separator: "\n")
    }

    /// A part of what a daemon knows without asking the leader.
    func ownStatus(_ node: String, _ template: String) throws -> String {
        try conclave(node, "status", "--local", "--format", template).lines.joined(separator: "\n")
    }

    /// The epochs of the root, payload and link keys.
    func keyEpochs(_ node: String) throws -> [Int] {
        try status(node, "{{.Keys.RootEpoch}} {{.Keys.PayloadEpoch}} {{.Keys.LinkEpoch}}")
            .split(separator: " ").compactMap { Int($0) }
    }

    /// Waits until the members are exactly `names`, and all of them vote and are reachable.
    func waitVoters(_ names: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
        let wanted = names.map { "\($0) true true" }.sorted()
        try waitUntil("the voters are \(names)", sourceLocation: sourceLocation) {
            let members = try status(names[0], "{{range .Members}}{{.Name}} {{.Voter}} {{.Reachable}},{{end}}")
            return try members.split(separator: ",").map(String.init).sorted() == wanted
                && names.allSatisfy { try conclave($0, "status").code == 0 }
        }
    }

    /// Waits until each of the nodes has a session, by its own account and by the leader's.
    func waitReady(_ asked: String, _ names: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
        try waitUntil("\(names) are ready", sourceLocation: sourceLocation) {
            let rows = try conclave(asked, "node", "ls", "--format", "{{.Hostname}} {{.Status}}").lines
            return try names.allSatisfy {
                try rows.contains("\($0) Ready") && ownStatus($0, "{{.State}}").hasPrefix("active, lease held")
            }
        }
    }

    /// Waits until no key is rotating, no old key is left, and every manager has purged its disk.
    func waitKeysSettled(_ asked: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try waitUntil("all keys have rotated", sourceLocation: sourceLocation) { try areKeysSettled(asked) }
    }

    /// Waits until each of three managers has stored the cluster's lock.
    func waitLockStored(sourceLocation: SourceLocation = #_sourceLocation) throws {
        try waitKeysSettled("m1", sourceLocation: sourceLocation)
        try waitUntil("all managers have the lock", sourceLocation: sourceLocation) {
            try status("m1", "{{range .Members}}{{.HasKeys}},{{end}}") == "true,true,true,"
        }
    }

    func areKeysSettled(_ asked: String) throws -> Bool {
        let shown = try conclave(asked, "status")
        return shown.code == 0
            && !["rotating", "waits", "being retired", "not purged"].contains { shown.output.contains($0) }
    }
}

// MARK: - Changing the members

extension TestCluster {
    /// Starts a node if it is not running, and joins it with the standing token of `role`.
    func join(_ node: String, as role: String, through manager: String) throws {
        if !isAlive(node) { try start(node) }
        let token = try must(manager, "swarm", "join-token", "-q", role)
        try must(node, "swarm", "join", "--token", token, address(manager))
    }

    /// Ends all daemons and tasks at once, as a power cut would.
    func cutPower() {
        for node in daemons.keys.sorted() { kill(node) }
        for pid in sandboxes() { Glibc.kill(pid, SIGKILL) }
    }

    /// Fills the small file system of a running daemon's state with the file `fill`.
    ///
    /// A write that is under way frees the old file's blocks when it ends, so the fill is repeated until it stops growing.
    func fillDisk(of node: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let fill = state(node).appending(path: "fill").path
        func topUp() throws -> String {
            try run("/bin/sh", ["-c", "cat /dev/zero >>\"$0\"; stat -c %s \"$0\"", fill]).output
        }
        try waitUntil("the disk of \(node) stays full", sourceLocation: sourceLocation) {
            let size = try topUp()
            Thread.sleep(forTimeInterval: scaled(0.3))
            return try !size.isEmpty && topUp() == size
        }
    }

    /// Copies the state of a stopped node to another host, whose daemon is not started.
    func copyState(of node: String, to other: String) throws {
        try FileManager.default.createDirectory(at: folder(other), withIntermediateDirectories: true)
        try FileManager.default.copyItem(at: state(node), to: state(other))
    }

    /// The names of the files in a folder of a node's state.
    func stateFiles(_ node: String, in folder: String = ".") -> [String] {
        (try? FileManager.default.contentsOfDirectory(atPath: state(node).appending(path: folder).path)) ?? []
    }
}
