import Bytes
import DaemonTools
import Foundation
import Model
import TestSupport
import TestTraits
import Testing
import Wire
import WireTools

/// This version starts from what each release stored, and understands what it said; `Tools/freeze` has recorded both.
@Suite(.ownProcess, .serialized)
struct ReleasesTests {
    static let folder = Repository.root.appending(path: "Tests/IntegrationTests/Releases")
    private static let releases = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? ["none"])
        .filter { $0 != "level-1" }
    private static let richReleases = releases.filter { release in
        FileManager.default.fileExists(atPath: "\(folder.path)/\(release)/rich-state.tar.gz")
    }
    /// The feature level of each release's state; `FirstLevelTests` has level 1.
    private static let levels: [String: UInt32] = [
        "0.1.0": 3, "0.2.0": 4, "0.3.0": 5, "0.4.0": 6, "0.5.0": 7, "0.6.0": 8, "0.7.0": 9, "0.8.0": 10,
        "0.9.0": 11, "0.10.0": 12,
    ]
    private let managers = ["m1", "m2", "m3"]

    private func bytes(_ release: String, _ name: String) throws -> Bytes {
        Bytes([UInt8](try Data(contentsOf: Self.folder.appending(path: "\(release)/\(name)"))))
    }

    private func dump(_ bytes: Bytes) throws -> String {
        var dump = FrameDump()
        try dump.read(bytes)
        return dump.lines.joined(separator: "\n")
    }

    @Test(arguments: releases)
    func `every frame of a release is understood, without an unknown field`(release: String) throws {
        let keys = try KeyLog(String(decoding: try bytes(release, "link.keys"), as: UTF8.self))
        let halves =
            try (1...6).flatMap { ["0\($0).client", "0\($0).daemon"] }.map { try bytes(release, $0) }
            + ["link.dialler", "link.acceptor"].map { try LinkCapture.open(try bytes(release, $0), keys) }
        let text = try halves.map(dump).joined(separator: "\n")
        #expect(text.contains("Assignment (38)") && text.contains("put_secret") && text.contains("certificate_end"))
        #expect(!text.contains(/(?m)^\s*\d+[: ]|nknown|alformed/), "\(text)")
    }

    @Test(.enabled(if: isRoot, "daemons need root"), arguments: releases)
    func `a release's cluster runs, serves that release's client, and gets new features with its last manager`(
        release: String
    ) throws {
        let (network, cluster) = (try TestNetwork(hosts: 1, subnet: "10.0.0"), try TestCluster("release"))
        defer { network.tearDown() }
        defer { cluster.tearDown() }
        let level = try #require(Self.levels[release])
        try cluster.shell("tar -xzf \(Self.folder.path)/\(release)/state.tar.gz")
        for (port, node) in zip(7401..., managers + ["w1"]) {
            cluster.place(node, in: network.namespace(1), address: "127.0.0.1", port: port)
            try cluster.start(node, node == "m3" ? ["--hold-level", "\(level)"] : [])
        }
        try cluster.waitReady("m1", managers + ["w1"])
        try cluster.waitRunning("m1", "web", 4)
        let listed =
            try ["secret", "config", "service"].map {
                try cluster.must("m2", $0, "ls", "--format", "{{.ID}} {{.Name}}")
            }
            + [cluster.must("m2", "node", "ls", "--format", "{{.ID}} {{.Hostname}}")]
        #expect(try Bytes(utf8: listed.joined(separator: "\n") + "\n") == bytes(release, "listing.txt"))
        let task = try cluster.must("m1", "service", "ps", "-q", "--filter", "desired-state=running", "web").prefix {
            $0 != "\n"
        }
        #expect(
            try cluster.must("m1", "exec", String(task), "cat", "/run/secrets/db", "/run/configs/settings")
                == "secondworkers 4")
        let (key, backup) = (cluster.base.path + "/backup.key", cluster.base.path + "/cluster.backup")
        try cluster.must("m1", "backup", "rehearse", "--key", key, backup)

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
                input: Data(try bytes(release, "0\(number).client")))
            let text = try dump(Bytes(Hex.bytes(answer.output) ?? []))
            #expect(text.contains("Reply (65)") && !text.contains("failure {"), "\(text)\(answer.errors)")
        }
        #expect(try cluster.must("m1", "secret", "history", "captured").contains("v2"))

        // So far nothing is stored that the release could not read.
        func formats() throws -> [UInt32] {
            try managers.map {
                try NodeIdentity.decode(
                    Bytes([UInt8](try Data(contentsOf: cluster.state($0).appending(path: "identity"))))
                ).version
            }
        }
        let isOlder = level < FeatureLevel.own
        #expect(try cluster.must("m1", "status").contains("\(level); level \(level + 1) waits for m3") == isOlder)
        #expect(try formats() == managers.map { _ in NodeIdentity.version(atLevel: level) })
        #expect(
            try cluster.conclave("m1", "audit").errors.contains("no audit trail yet") == (level < FeatureLevel.audit))
        cluster.stop("m3")
        try cluster.start("m3")
        try cluster.waitUntil("every manager has the new level") {
            try formats() == managers.map { _ in NodeIdentity.newestVersion }
        }
        #expect(try cluster.must("m3", "audit").contains("cluster.upgrade") == isOlder)
    }

    @Test(.enabled(if: isRoot, "daemons need root"), arguments: richReleases)
    func `a release's cluster with every kind of object runs, and keeps its values, users and history`(
        release: String
    ) throws {
        let network = try TestNetwork(hosts: 1, subnet: "10.0.0")
        defer { network.tearDown() }
        let cluster = try TestCluster("rich")
        defer { cluster.tearDown() }
        // The worker had a container, and can't leave the cluster until its engine is back.
        defer { cluster.stop("w1") }
        try cluster.shell("tar -xzf \(Self.folder.path)/\(release)/rich-state.tar.gz")
        for (port, node) in zip(7401..., managers + ["w1"]) {
            cluster.place(node, in: network.namespace(1), address: "127.0.0.1", port: port)
            try cluster.start(node)
        }
        try cluster.waitReady("m1", managers + ["w1"])
        try cluster.waitRunning("m1", "web", 4)

        let listing = Repository.root.appending(path: "Tools/Freezing/listing").path
        let listed = try run(listing, [productsFolder.appending(path: "conclave").path, cluster.socket("m2")])
        #expect(listed.output == String(decoding: try bytes(release, "rich-listing.txt"), as: UTF8.self))
        let tasks = try cluster.must("m1", "service", "ps", "-q", "--filter", "desired-state=running", "web")
        let files = ["/run/secrets/db", "/run/configs/settings", "/run/configs/filled"]
        let shown = try cluster.must("m1", arguments: ["exec", String(tasks.prefix { $0 != "\n" }), "cat"] + files)
        #expect(shown == "secondworkers 8\npassword=second")
        #expect(try cluster.must("m1", "secret", "who-can", "shop_password").contains("ann"))
        try cluster.must("m1", "audit", "verify")
        let key = cluster.base.path + "/backup.key"
        try cluster.must("m1", "backup", "rehearse", "--key", key, cluster.base.path + "/cluster.backup")
    }
}
