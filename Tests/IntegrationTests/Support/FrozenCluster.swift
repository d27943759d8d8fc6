import Bytes
import Foundation
import TestSupport
import Testing

/// A state that `Tools/freeze` has recorded: the managers m1, m2 and m3, the worker w1, and the global service `web`.
struct FrozenState: CustomTestStringConvertible {
    static let folder = Repository.root.appending(path: "Tests/IntegrationTests/Releases")
    /// The feature level of each release's state.
    private static let levels: KeyValuePairs<String, UInt32> = [
        "level-1": 1, "0.1.0": 3, "0.2.0": 4, "0.3.0": 5, "0.4.0": 6, "0.5.0": 7, "0.6.0": 8, "0.7.0": 9, "0.8.0": 10,
        "0.9.0": 11, "0.10.0": 12, "0.11.0": 13,
    ]
    static let small = levels.map { FrozenState(release: $0, level: $1, prefix: "") }
    /// Those with every kind of object.
    static let rich = levels.filter { $0.value >= 11 }.map { FrozenState(release: $0, level: $1, prefix: "rich-") }
    /// Level 1 had no backups.
    static let withBackup = (small + rich).filter { $0.level > 1 }

    let release: String
    let level: UInt32
    let prefix: String

    var testDescription: String { prefix + release }
    var isRich: Bool { !prefix.isEmpty }
    /// The contents of the secret `db` and the config `settings`, as a task of `web` has them.
    var values: String { isRich ? "secondworkers 8\n" : "secondworkers 4\n" }

    func path(_ name: String) -> String { "\(Self.folder.path)/\(release)/\(name)" }
    func bytes(_ name: String) throws -> Bytes { Bytes([UInt8](try Data(contentsOf: URL(filePath: path(name))))) }
}

/// A frozen state, unpacked on a host of its own, where each node has the port that it was recorded with. No daemon runs yet.
final class FrozenCluster {
    static let managers = ["m1", "m2", "m3"]
    static let nodes = managers + ["w1"]

    let cluster: TestCluster
    private let network: TestNetwork

    init(_ state: FrozenState) throws {
        network = try TestNetwork(hosts: 1, subnet: "10.0.0")
        cluster = try TestCluster("frozen")
        for (port, node) in zip(7401..., Self.nodes + ["solo"]) {
            cluster.place(node, in: network.namespace(1), address: "127.0.0.1", port: port)
        }
        try cluster.shell("tar -xzf \(state.path(state.prefix + "state.tar.gz"))")
    }

    /// The arguments with which the backup commands open the state's backup.
    var backup: [String] { ["--key", cluster.base.path + "/backup.key", cluster.base.path + "/cluster.backup"] }

    /// Waits until a task of `web` on `node` runs, and prints these files.
    func waitForValues(_ values: String, on node: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let task = "web." + (try cluster.must(node, "node", "inspect", "--format", "{{.ID}}", "self"))
        try cluster.waitUntil("the task on \(node) has its values", sourceLocation: sourceLocation) {
            try cluster.conclave(node, "exec", task, "cat", "/run/secrets/db", "/run/configs/settings").output == values
        }
    }

    func waitForLevel(_ level: UInt32, on nodes: [String], sourceLocation: SourceLocation = #_sourceLocation) throws {
        try cluster.waitUntil("\(nodes) have level \(level)", sourceLocation: sourceLocation) {
            try nodes.allSatisfy { try cluster.ownStatus($0, "{{.Level}}") == "\(level)" }
        }
    }

    func tearDown() {
        // A rich state's worker had a container, and can't leave the cluster until its engine is back.
        cluster.stop("w1")
        cluster.tearDown()
        network.tearDown()
    }
}
