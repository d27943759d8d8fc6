import Foundation
import Sealing
import TestTraits
import Testing

/// The cluster's keys are replaced while it works, and a removed value is opened by nothing that is left.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct KeyRotationTests {
    private let managers = ["m1", "m2", "m3"]
    private let rotations =
        [["swarm", "ca", "--rotate", "-q"]]
        + ["--payload", "--link", "--log", "--unlock"].map { ["swarm", "rotate-keys", "-q", $0] }

    @Test func `every key rotates under load, alone and overlapping, while managers are killed and a node is off`()
        throws
    {
        let cluster = try TestCluster("rotating")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, workers: ["w1", "w2"], options: ["--autolock"])
        let service = try PinnedService("web", on: "w1", in: cluster, through: "m1")
        let processes = service.processes
        cluster.kill("w2")
        let writer = try SecretWriter(cluster, managers)
        defer { writer.end() }

        for rotation in rotations {
            let count = writer.created.count
            try cluster.waitUntil("the writer goes on") { writer.created.count > count }
            try cluster.must("m2", arguments: rotation)
        }
        #expect(writer.retries.isEmpty, "\(writer.retries)")

        // Each kill comes a number of entries after the request, so that it meets another step of the rotation.
        for (round, entries) in [0, 1, 2, 4, 8, 12].enumerated() {
            let leader = try #require(try cluster.leader("m1"))
            let others = managers.filter { $0 != leader }
            let victim = round % 3 == 2 ? others[1] : leader
            let before = try cluster.keyEpochs("m1")
            try cluster.must(others[0], "swarm", "rotate-keys", "--detach", "--payload", "--link", "--log")
            try cluster.must(others[0], "swarm", "ca", "--rotate", "--detach")
            let start = try applied(victim, cluster)
            try cluster.waitUntil("the log grows") { try applied(victim, cluster) >= start + entries }
            cluster.kill(victim)
            if round % 2 == 1 { try cluster.must(others[0], arguments: rotations[4]) }
            try cluster.start(victim)
            try cluster.waitVoters(managers)
            // A worker that loses one leader after another without a session in between loses its lease and its tasks.
            try cluster.waitReady("m1", ["w1"])
            try cluster.waitUntil("each key is new") { try zip(cluster.keyEpochs("m1"), before).count { $0 > $1 } == 3 }
        }

        try cluster.start("w2")
        try cluster.waitReady("m1", managers + ["w1", "w2"])
        try cluster.waitKeysSettled("m1")
        writer.end()
        #expect(writer.failures.isEmpty, "after \(writer.retries)")
        try service.waitReadable(through: "m1")
        #expect(service.processes == processes)

        // New tasks on the node that was off read all that was written, after a cold start with the last unlock key.
        let key = try cluster.must("m1", "swarm", "unlock-key", "-q")
        for node in managers { cluster.kill(node) }
        for node in managers { try cluster.start(node) }
        try cluster.must("m3", "swarm", "unlock", input: key)
        try writer.waitAllReadable(and: ["web": service.value], on: "w2", in: cluster, through: "m3")
    }

    @Test func `after secret rm no keyring that is left opens a record or snapshot with the value`() throws {
        let cluster = try TestCluster("final")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, workers: ["w1"])
        func copyDisks() throws -> [DiskCopy] {
            try cluster.waitKeysSettled("m1")
            return try managers.map { try DiskCopy(of: $0, in: cluster) }
        }
        let service = try PinnedService("doomed", on: "w1", in: cluster, through: "m1")
        let kept = try PinnedService("kept", on: "w1", in: cluster, through: "m1")
        let logged = try copyDisks()
        try cluster.must("m1", "swarm", "rotate-keys", "--log")
        let before = try copyDisks()
        let ciphertext = try before[0].ciphertext(of: "doomed")
        // The search finds the value where it is.
        for disk in logged { #expect(try disk.holders(of: ciphertext, openedBy: [disk.keyring]).records > 0) }
        for disk in before { #expect(try disk.holders(of: ciphertext, openedBy: [disk.keyring]).snapshots > 0) }

        cluster.kill("m3")
        try cluster.must("m1", "service", "rm", "doomed")
        let removed = try cluster.conclave("m1", "secret", "rm", "doomed")
        #expect(removed.code == 0 && removed.errors.contains("from the disks of m3 ("), "\(removed.all)")
        try cluster.start("m3")
        try cluster.waitVoters(managers)

        let after = try copyDisks()
        let keyrings = try (after + [DiskCopy(of: "w1", in: cluster)]).map(\.keyring)
        for disk in logged + before + after {
            #expect(try disk.holders(of: ciphertext, openedBy: keyrings) == (0, 0))
        }
        let other = try before[0].ciphertext(of: "kept")
        for disk in after { #expect(try disk.holders(of: other, openedBy: keyrings).snapshots > 0) }
        for node in managers {
            let files = try ["keyring", "keyring.copy"].map {
                try Data(contentsOf: cluster.state(node).appending(path: $0))
            }
            #expect(files[0] == files[1] && cluster.stateFiles(node).count { $0.hasPrefix("keyring") } == 2)
        }
        let isLeaked = try cluster.isOnDisk(service.value)
        #expect(!isLeaked)
        try kept.waitReadable(through: "m3")
    }

    // MARK: - Parts

    private func applied(_ node: String, _ cluster: TestCluster) throws -> Int {
        try Int(cluster.ownStatus(node, "{{.Applied}}")) ?? 0
    }
}
