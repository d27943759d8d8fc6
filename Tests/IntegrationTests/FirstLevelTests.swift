import Bytes
import Cryptography
import DaemonTools
import Foundation
import Linux
import Managing
import Model
import RaftLog
import Sealing
import Storage
import TestSupport
import TestTraits
import Testing
import Wire

@testable import Applying
@testable import Node
@testable import Store

/// This version starts from what feature level 1 stored.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct FirstLevelTests {
    private let folder = FrozenState.folder.appending(path: "level-1").path
    private let daemon = productsFolder.appending(path: "conclaved").path

    private func unpack(_ nodes: String...) throws -> TestCluster {
        let cluster = try TestCluster("level1")
        try cluster.shell("tar -xzf \(folder)/state.tar.gz " + nodes.map { "./\($0)" }.joined(separator: " "))
        return cluster
    }

    @Test func `one manager, and three that are replaced at once, keep their objects, values and users`() throws {
        let (network, cluster) = (
            try TestNetwork(hosts: 1, subnet: "10.0.0"), try unpack("m1", "m2", "m3", "w1", "solo")
        )
        defer { network.tearDown() }
        defer { cluster.tearDown() }
        let verified = try run(daemon, ["log", "verify", cluster.state("solo").path])
        #expect(verified.code == 0, "\(verified.output)\(verified.errors)")
        let nodes = ["m1", "m2", "m3", "w1", "solo"]
        for (port, node) in zip(7401..., nodes) {
            cluster.place(node, in: network.namespace(1), address: "127.0.0.1", port: port)
            try cluster.start(node)
        }
        try cluster.waitReady("m1", ["m1", "m2", "m3", "w1"])
        var listed = ""
        for manager in ["m1", "solo"] {
            for kind in ["secret", "config", "service", "node"] {
                let name = kind == "node" ? "Hostname" : "Name"
                listed += try cluster.must(manager, kind, "ls", "--format", "{{.ID}} {{.\(name)}}") + "\n"
            }
            let expected = [
                "web": "200000\nsecondworkers 4", "early_app": "200001\ntwotwo", "late_app": "200004\ntwotwo",
            ]
            for (service, text) in expected {
                try cluster.waitUntil("a task of \(service) has its user and its values") {
                    let task = try cluster.must(
                        manager, "service", "ps", "-q", "--filter", "desired-state=running", service
                    )
                    .prefix { $0 != "\n" }
                    let script = "id -u; cat /run/secrets/* /run/configs/*"
                    return try cluster.conclave(manager, "exec", String(task), "sh", "-c", script).output.hasPrefix(
                        text)
                }
            }
            #expect(try cluster.must(manager, "secret", "history", "db").contains("v1"))
            try cluster.must(manager, "secret", "create", "new", "-", input: "value")
        }
        #expect(try listed == String(contentsOfFile: "\(folder)/listing.txt", encoding: .utf8))
        // Followers compare their state hash with the leader's at each heartbeat, and would have halted.
        for manager in ["m1", "m2", "m3", "solo"] {
            try cluster.waitUntil("\(manager) has today's level") {
                try cluster.must(manager, "status", "--local").firstMatch(of: /Feature level: +(\d+)\n/)?.1
                    == "\(FeatureLevel.own)"
            }
            try cluster.must(manager, "secret", "update", "new", "-", input: manager)
        }
        for node in nodes {
            #expect(cluster.isAlive(node) && !cluster.log(node).contains("damaged"), "\(cluster.log(node))")
        }
    }

    @Test(arguments: ["solo", "m2"])
    func `replaying the log gives the store that level 1 saved`(node: String) throws {
        let cluster = try unpack(node)
        defer { cluster.tearDown() }
        let (environment, path) = (LinuxEnvironment(), cluster.state(node).path)
        let (identity, keyring) = try #require(try StateDirectory(environment, path).loadNode())
        let name = try #require(try FileManager.default.contentsOfDirectory(atPath: "\(path)/snapshots").first)
        let saved = try ReplicatedStore(
            SnapshotReader(
                LogFolder(environment.files, "\(path)/snapshots"), identity: LogIdentity(identity),
                keys: LogKeys(keyring),
                name: name))
        var entries: [Index: Entry] = [:]
        try LogSurvey.walk(LogFolder(environment.files, "\(path)/log"), keys: LogKeys(keyring)) { item in
            guard case .record(let record) = item else { return }
            for entry in record.content?.entries.compactMap(\.entry) ?? [] { entries[entry.index] = entry }
        }
        var replayed = ReplicatedStore()
        while replayed.index < saved.index { _ = try replayed.apply(try #require(entries[replayed.index.next])) }
        #expect(replayed.stateHash == saved.stateHash && replayed.configuration == saved.configuration)
        #expect(replayed.cluster == saved.cluster && replayed.nodes.values == saved.nodes.values)
        #expect(replayed.secrets.values == saved.secrets.values && replayed.configs.values == saved.configs.values)
        #expect(replayed.services.values == saved.services.values && replayed.tasks.values == saved.tasks.values)
        #expect(replayed.exposures.count == saved.exposures.count && replayed.weight == saved.weight)
        #expect(saved.services.values.contains { $0.name == "early-back" && $0.previousSpec != nil })
    }
}
