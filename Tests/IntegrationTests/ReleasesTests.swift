import Bytes
import DaemonTools
import Foundation
import Meanings
import Model
import TestSupport
import TestTraits
import Testing
import Wire
import WireTools

/// This version starts from what each release stored, and understands what the previous one said; `Tools/freeze` has recorded
/// both.
@Suite(.ownProcess, .serialized)
struct ReleasesTests {
    private let managers = FrozenCluster.managers

    private var previous: FrozenState {
        get throws { try #require(FrozenState.small.first { $0.level == FeatureLevel.previous }) }
    }

    private func dump(_ bytes: Bytes) throws -> String {
        var dump = FrameDump()
        try dump.read(bytes)
        return dump.lines.joined(separator: "\n")
    }

    private func formats(_ cluster: TestCluster) throws -> Set<UInt32> {
        let files = try managers.map { try Data(contentsOf: cluster.state($0).appending(path: "identity")) }
        return Set(try files.map { try NodeIdentity.decode(Bytes([UInt8]($0))).version })
    }

    @Test func `every recorded state is tested`() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: FrozenState.folder.path)
        for (archive, states) in [("state.tar.gz", FrozenState.small), ("rich-state.tar.gz", FrozenState.rich)] {
            let recorded = names.filter {
                FileManager.default.fileExists(atPath: "\(FrozenState.folder.path)/\($0)/\(archive)")
            }
            #expect(Set(recorded) == Set(states.map(\.release)))
        }
    }

    @Test func `every frame of the previous release is understood, without an unknown field`() throws {
        let state = try previous
        let keys = try KeyLog(String(decoding: try state.bytes("link.keys"), as: UTF8.self))
        let halves =
            try (1...6).flatMap { ["0\($0).client", "0\($0).daemon"] }.map(state.bytes)
            + ["link.dialler", "link.acceptor"].map { try LinkCapture.open(try state.bytes($0), keys) }
        let text = try halves.map(dump).joined(separator: "\n")
        #expect(text.contains("Assignment (38)") && text.contains("put_secret") && text.contains("certificate_end"))
        #expect(!text.contains(/(?m)^\s*\d+[: ]|nknown|alformed/), "\(text)")
    }

    /// `FirstLevelTests` has level 1.
    @Test(.enabled(if: isRoot, "daemons need root"), arguments: FrozenState.small.dropFirst())
    func `a release's cluster runs at the previous release's level, and gets new features with its last manager`(
        state: FrozenState
    ) throws {
        let frozen = try FrozenCluster(state)
        defer { frozen.tearDown() }
        let cluster = frozen.cluster
        let held = FeatureLevel.previous
        for node in FrozenCluster.nodes { try cluster.start(node, node == "m3" ? ["--hold-level", "\(held)"] : []) }
        try cluster.waitReady("m1", FrozenCluster.nodes)
        try cluster.waitRunning("m1", "web", 4)
        let listed =
            try ["secret", "config", "service"].map {
                try cluster.must("m2", $0, "ls", "--format", "{{.ID}} {{.Name}}")
            }
            + [cluster.must("m2", "node", "ls", "--format", "{{.ID}} {{.Hostname}}")]
        #expect(try Bytes(utf8: listed.joined(separator: "\n") + "\n") == state.bytes("listing.txt"))
        try frozen.waitForValues(state.values, on: "m1")
        try cluster.must("m1", arguments: ["backup", "rehearse"] + frozen.backup)
        if state.level == held { try expectRecordedRequestsAreServed(of: state, by: cluster) }

        // So far nothing is stored that the previous release could not read.
        #expect(try cluster.must("m1", "status").contains("\(held); level \(FeatureLevel.own) waits for m3"))
        try cluster.waitUntil("every manager has that level") {
            try formats(cluster) == [NodeIdentity.version(atLevel: held)]
        }
        let tasks = try cluster.must("m1", "service", "ps", "-q", "web")
        cluster.stop("m3")
        try cluster.start("m3")
        try cluster.waitUntil("every manager has the new level") {
            try formats(cluster) == [NodeIdentity.newestVersion]
        }
        #expect(try cluster.must("m3", "audit").contains("cluster.upgrade"))
        #expect(try cluster.must("m1", "service", "ps", "-q", "web") == tasks)
    }

    private func expectRecordedRequestsAreServed(of state: FrozenState, by cluster: TestCluster) throws {
        for number in 1...6 {
            let replay = """
                import socket, sys
                line = socket.socket(socket.AF_UNIX); line.connect(sys.argv[1]); line.sendall(sys.stdin.buffer.read())
                reader = line.makefile("rb")
                while True:
                    head = reader.read(12); print((head + reader.read(int.from_bytes(head[:4], "little"))).hex(), end="")
                    if head[4] == 65: break
                """
            let answer = try run(
                "/usr/bin/python3", ["-c", replay, cluster.socket("m2")],
                input: Data(try state.bytes("0\(number).client")))
            let text = try dump(Bytes(Hex.bytes(answer.output) ?? []))
            #expect(text.contains("Reply (65)") && !text.contains("failure {"), "\(text)\(answer.errors)")
        }
        #expect(try cluster.must("m1", "secret", "history", "captured").contains("v2"))
    }

    @Test(.enabled(if: isRoot, "daemons need root"), arguments: FrozenState.rich)
    func `a release's cluster with every kind of object runs, and keeps its values, users and history`(
        state: FrozenState
    ) throws {
        let frozen = try FrozenCluster(state)
        defer { frozen.tearDown() }
        let cluster = frozen.cluster
        for node in FrozenCluster.nodes { try cluster.start(node) }
        try cluster.waitReady("m1", FrozenCluster.nodes)
        try cluster.waitRunning("m1", "web", 4)

        let listing = Repository.root.appending(path: "Tools/Freezing/listing").path
        let listed = try run(listing, [productsFolder.appending(path: "conclave").path, cluster.socket("m2")])
        #expect(listed.output == String(decoding: try state.bytes("rich-listing.txt"), as: UTF8.self))
        let tasks = try cluster.must("m1", "service", "ps", "-q", "--filter", "desired-state=running", "web")
        let files = ["/run/secrets/db", "/run/configs/settings", "/run/configs/filled"]
        let shown = try cluster.must("m1", arguments: ["exec", String(tasks.prefix { $0 != "\n" }), "cat"] + files)
        #expect(shown == "secondworkers 8\npassword=second")
        #expect(try cluster.must("m1", "secret", "who-can", "shop_password").contains("ann"))
        try cluster.must("m1", "audit", "verify")
        try cluster.must("m1", arguments: ["backup", "rehearse"] + frozen.backup)
        // The times of a rotation are kept since level 12, and the report must not guess earlier ones.
        let times = try cluster.conclave(
            "m1", "secret", "report", "--format", "{{.Name}} {{.Verified}} {{.Opened}} {{.Retired}}")
        #expect(times.lines.contains("key unknown unknown unknown") == (state.level < 12), "\(times.all)")
    }
}
