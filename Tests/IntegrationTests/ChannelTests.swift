import Bytes
import Cryptography
import Foundation
import Identity
import Model
import Node
import Sealing
import TestTraits
import Testing
import Wire

/// Connections to a real manager's port, and their cost to the manager.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct ChannelTests {
    /// A manager, and a worker whose daemon is killed so that the test can take its place.
    private func form(_ name: String) throws -> (TestCluster, Dialler) {
        let cluster = try TestCluster(name)
        do {
            try cluster.form(managers: ["m1"], workers: ["w1"])
            cluster.kill("w1")
            return (cluster, try dialler(cluster, "w1"))
        } catch {
            cluster.tearDown()
            throw error
        }
    }

    private func dialler(_ cluster: TestCluster, _ node: String) throws -> Dialler {
        let port = try #require(Int(cluster.address("m1").split(separator: ":")[1]))
        return try Dialler(state: cluster.folder(node).appending(path: "state").path, port: port)
    }

    /// The node's identity with its certificate reissued for another period, under the root of `issuer`.
    private func reissued(
        _ node: NodeIdentity, by issuer: Dialler, from start: Timestamp, seconds: UInt64 = 3600
    ) throws -> NodeIdentity {
        var (node, generator) = (node, SecureGenerator())
        let issuing = SigningKey(random: &generator)
        node.issuer = Root.certify(
            issuingKey: issuing.publicKey, of: issuer.identity.nodeID, clusterID: node.clusterID,
            serial: Serial(random: &generator), epoch: 1, validity: Validity(from: now, seconds: 3600),
            root: SigningKey(seed: try #require(issuer.keyring.cluster?.rootSeed)))
        let body = try CertificateBody.decode(Certificate.decode(node.certificate).body)
        let key = try #require(PublicKey(body.key))
        node.certificate = issuing.certify(
            node: node.nodeID, role: body.role, key: key, clusterID: node.clusterID, serial: body.serial, epoch: 1,
            validity: Validity(from: start, seconds: seconds), revision: body.revision)
        return node
    }

    private var now: Timestamp { Timestamp(seconds: UInt64(Date().timeIntervalSince1970)) }
    private var yesterday: Timestamp { Timestamp(seconds: now.seconds - 86_400) }

    @Test func `an expired certificate is good only for renewal, and a foreign or truncated one opens no channel`()
        throws
    {
        let (cluster, worker) = try form("certificate")
        defer { cluster.tearDown() }
        let foreign = try TestCluster("foreign")
        defer { foreign.tearDown() }
        try foreign.form(managers: ["m1"])
        #expect(try worker.knock().isIn)

        let manager = try dialler(cluster, "m1")
        var expired = worker
        expired.identity = try reissued(worker.identity, by: manager, from: yesterday, seconds: 60)
        #expect(try expired.mustRenew())
        // The same certificate with a current validity needs no renewal, so expiry was the only cause.
        expired.identity = try reissued(worker.identity, by: manager, from: now)
        #expect(try expired.knock().isIn && !expired.mustRenew())

        let stranger = try dialler(foreign, "m1")
        var strange = worker
        strange.identity = try reissued(worker.identity, by: stranger, from: now)
        for issuer in [strange.identity.issuer, manager.identity.issuer] {
            strange.identity.issuer = issuer
            #expect(try !strange.knock().isIn)
        }
        let certificate = worker.identity.certificate
        for place in 0..<certificate.count {
            var cut = worker
            cut.source = UInt16(3 + place / 50)
            cut.identity.certificate = certificate.slice(0..<place)
            #expect(try !cut.knock().isIn, "cut at \(place)")
        }
        #expect(cluster.isAlive("m1") && foreign.isAlive("m1"))
        #expect(try worker.knock().isIn)
        try cluster.must("m1", "secret", "ls")
    }

    @Test func `a manager whose certificate expired is admitted by its row in the node table, with a warning`() throws {
        let cluster = try TestCluster("expiredmanager")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        cluster.kill("m2")
        let issuer = try dialler(cluster, "m1")
        var manager = try dialler(cluster, "m2")
        manager.identity = try reissued(manager.identity, by: issuer, from: yesterday, seconds: 60)
        #expect(try manager.knock().isIn)
        #expect(cluster.log("m1").contains("the certificate of manager m2 has expired"))
    }

    @Test func `a connection that is cut at any byte of its handshake leaves nothing behind`() throws {
        let (cluster, worker) = try form("cut")
        defer { cluster.tearDown() }
        let pid = try #require(cluster.daemons["m1"]?.pid)
        let whole = try worker.knock()
        #expect(whole.isIn && whole.bytes > 500)
        let before = try descriptors(pid)
        for place in 0..<whole.bytes {
            var cut = worker
            cut.source = UInt16(3 + place / 50)
            let knocked = try cut.knock(cut: place)
            #expect(!knocked.isIn && knocked.bytes == place, "cut at \(place)")
        }
        #expect(try worker.knock().isIn)
        let isClosed = try eventually { try descriptors(pid) <= before }
        #expect(isClosed && cluster.isAlive("m1"))
        try cluster.must("m1", "secret", "ls")
    }

    @Test func `thousands of silent connections cost a manager little, and lock no node out`() throws {
        let (cluster, worker) = try form("strangers")
        defer { cluster.tearDown() }
        let pid = try #require(cluster.daemons["m1"]?.pid)
        #expect(try worker.knock().isIn)
        let hello: [UInt8] = Array("CNCL".utf8) + [1, 1, 1, 0] + [UInt8](repeating: 0, count: 23)
        let (memory, open) = (try residentBytes(pid), try descriptors(pid))
        var strangers: [WaitingSocket] = []
        for number in 0..<3000 {
            let socket = try WaitingSocket(tcp: worker.port, from: UInt16(256 + number / 50))
            socket.send(hello)
            strangers.append(socket)
        }
        #expect(try worker.knock().isIn)
        let strange = try (residentBytes(pid) - memory, descriptors(pid) - open)
        print("3000 strangers: \(strange.0 / 1024) KiB more, \(strange.1) of them held")
        #expect(strange.1 <= 256 + 8)
        #expect(strange.0 < 16 << 20)
        strangers = []

        // Admitted clients, each with a complete channel.
        let idle = try residentBytes(pid)
        let clients = try (0..<2000).map { _ in try WaitingSocket(unix: cluster.socket("m1")) }
        #expect(clients.allSatisfy { !$0.receive().isEmpty })
        let each = try (residentBytes(pid) - idle) / clients.count
        print("2000 idle channels: \(each) bytes each")
        #expect(each < 16 << 10)
        // Some of the clients send a frame of the largest size and never finish it.
        let held = try residentBytes(pid)
        let header: [UInt8] = [0, 0, 0x10, 0, 64, 0, 1, 1, 1, 0, 0, 0]
        for client in clients.prefix(20) { client.send(header + [UInt8](repeating: 1, count: 1_000_000)) }
        try cluster.must("m1", "secret", "ls")
        let hostile = try (residentBytes(pid) - held) / 20
        print("20 frames without an end: \(hostile) bytes each")
        #expect(hostile < 2 << 20)
        #expect(cluster.isAlive("m1"))
    }

    @Test func `on the control socket an unknown message is answered, and on stream 0 it ends the connection`() throws {
        let cluster = try TestCluster("unknown")
        defer { cluster.tearDown() }
        try cluster.start("m1")
        func answers(to stream: UInt32) throws -> [FrameType] {
            let socket = try WaitingSocket(unix: cluster.socket("m1"))
            socket.send(FrameHeader(length: 0, type: 999, flags: [], priority: 0, stream: stream).encoded().array)
            var reader = FrameReader()
            var types: [FrameType] = []
            while types.count < 2 {
                let bytes = socket.receive()
                guard !bytes.isEmpty else { break }
                reader.append(Bytes(bytes))
                while let frame = try reader.nextFrame() { types.append(FrameType(number: frame.header.type)) }
            }
            return types
        }
        #expect(try answers(to: 1) == [.welcome, .failure])
        #expect(try answers(to: 0) == [.welcome, .goodbye])
        #expect(cluster.isAlive("m1"))
    }

    private func descriptors(_ pid: Int32) throws -> Int {
        try FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/fd").count
    }

    private func residentBytes(_ pid: Int32) throws -> Int {
        let status = try run("/bin/cat", ["/proc/\(pid)/status"]).lines
        let line = try #require(status.first { $0.hasPrefix("VmRSS:") })
        return try #require(Int(line.filter(\.isNumber))) * 1024
    }
}
