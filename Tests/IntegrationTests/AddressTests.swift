import Foundation
import TestTraits
import Testing

/// Nodes whose addresses change.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct AddressTests {
    private let managers = ["m1", "m2", "m3"]

    @Test func `managers that have all moved say what they need, and are brought together with --peer`() throws {
        let cluster = try TestCluster("moved")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, workers: ["w1"])
        let service = try PinnedService("web", on: "w1", in: cluster, through: "m1")
        let old = managers.map(cluster.address)
        for node in managers {
            cluster.stop(node)
            cluster.move(node)
        }
        for node in managers { try cluster.start(node) }
        try cluster.waitUntil("m1 says where it has tried the others") {
            try cluster.conclave("m1", "status").output.contains("\(old[1]) can't be reached")
        }
        let shown = try cluster.conclave("m1", "status")
        #expect(shown.code == 6 && shown.errors.contains("does not have a leader"), "\(shown.all)")
        for (name, address) in zip(managers, old).dropFirst() {
            let line = shown.lines.first { $0.hasPrefix(name) } ?? ""
            #expect(line.contains(address) && line.contains("--peer \(name)=ADDRESS"), "\(shown.all)")
        }
        #expect(try cluster.conclave("m1", "status", "--local").code == 0)

        // One manager that knows where the others are is enough, and one address is enough for a worker.
        for node in ["m1", "w1"] { cluster.stop(node) }
        try cluster.start("m1", ["m2", "m3"].flatMap { ["--peer", "\($0)=\(cluster.address($0))"] })
        try cluster.start("w1", ["--peer", "m2=\(cluster.address("m2"))"])
        try cluster.waitVoters(managers)
        try waitAddressesKnown(cluster)
        try service.waitReadable(through: "m3")

        // The new addresses are stored, so the options are needed only once.
        for node in managers + ["w1"] { cluster.stop(node) }
        for node in ["m2", "m3", "w1"] { try cluster.start(node) }
        try cluster.waitReady("m2", ["m2", "m3", "w1"])
    }

    @Test func `managers that move one after another need no option, and a worker follows them`() throws {
        let cluster = try TestCluster("moving")
        defer { cluster.tearDown() }
        try cluster.form(managers: managers, workers: ["w1"])
        for node in managers {
            cluster.stop(node)
            cluster.move(node)
            try cluster.start(node)
            try cluster.waitVoters(managers)
            try waitAddressesKnown(cluster)
            try cluster.waitReady(node, managers + ["w1"])
        }
        cluster.stop("w1")
        try cluster.start("w1")
        try cluster.waitReady("m1", ["w1"])
    }

    private func waitAddressesKnown(_ cluster: TestCluster, sourceLocation: SourceLocation = #_sourceLocation) throws {
        try cluster.waitUntil("the table has the new addresses", sourceLocation: sourceLocation) {
            try cluster.status("m1", "{{range .Members}}{{.Address}},{{end}}")
                == managers.map { "\(cluster.address($0))," }.joined()
        }
        // The worker gets them with its next heartbeat.
        try cluster.waitUntil("each node has stored them", sourceLocation: sourceLocation) {
            try (managers + ["w1"]).allSatisfy { node in
                let identity = try Data(contentsOf: cluster.state(node).appending(path: "identity"))
                return managers.allSatisfy { identity.range(of: Data(cluster.address($0).utf8)) != nil }
            }
        }
    }
}
