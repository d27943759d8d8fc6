import Bytes
import Cryptography
import DaemonTools
import Foundation
import Identity
import Link
import Linux
import Meanings
import Model
import Sealing
import TestSupport
import TestTraits
import Testing
import Wire

@testable import Node

/// Programs that are older than the previous release are refused, with what to do.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct OutdatedPeerTests {
    private let daemon = productsFolder.appending(path: "conclaved").path

    private func port(of node: String, _ cluster: TestCluster) throws -> Int {
        try #require(cluster.address(node).split(separator: ":").last.flatMap { Int($0) })
    }

    private func listing(_ state: URL) throws -> String {
        try run("/usr/bin/find", [state.path, "-mindepth", "1", "!", "-name", "LOCK", "-printf", "%p %s %C@\n"]).output
    }

    private func startDaemon(_ node: String, _ cluster: TestCluster, _ options: [String] = []) throws -> Running {
        try Running(
            daemon,
            [
                "--state-dir", cluster.state(node).path, "--run-dir", cluster.folder(node).path + "/run", "--socket",
                cluster.socket(node), "--listen", cluster.address(node), "--engine", "none",
            ] + options)
    }

    /// Starts m1 beside one other manager, which the test plays at `level`.
    private func expectRefusalToStart(_ cluster: TestCluster, besideLevel level: UInt32) throws {
        let state = cluster.state("m1")
        let found = try #require(StateDirectory(LinuxEnvironment(), state.path).peekAtOlderManager())
        let key = try #require(found.keyring?.ticketKey ?? found.slots.peerSlot?.unlockRequest(of: .none).key)
        var identity = found.identity
        identity.managers = [try #require(identity.otherManagers.first)]
        identity.managers[0].address = cluster.address("old")
        try Data(identity.encoded().array).write(to: state.appending(path: "identity"))
        let before = try listing(state)
        var process: Running?
        let socket = try WaitingSocket(acceptingAt: try port(of: "old", cluster)) {
            process = try startDaemon("m1", cluster)
        }
        var generator = SecureGenerator()
        var handshake = LinkHandshake(accept: AgreementKey(random: &generator))
        let payload = ResponderPayload { $0.parameters = LinkParameters { $0.level = level } }
        while case let bytes = socket.receive(), !bytes.isEmpty {
            var question = try handshake.receiveHandshakeBytes(Bytes(bytes))
            if case .key? = question {
                question = try handshake.provideKey(key, payload: payload, generator: &generator)
            }
            if case .opening? = question { _ = try handshake.admitOpening() }
            socket.send(handshake.takeOutput().flatMap { $0.array })
        }
        let ended = try #require(process).wait()
        #expect(ended.code == FailureCode.conflict.exitCode && ended.errors.contains("stop conclaved on every manager"))
        #expect(try listing(state) == before)
    }

    @Test(arguments: FrozenState.small.filter { [1, 3, 12].contains($0.level) })
    func `a manager refuses to start beside an outdated one, and writes nothing`(state: FrozenState) throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        try cluster.shell("tar -xzf \(state.path("state.tar.gz")) ./m1")
        try expectRefusalToStart(cluster, besideLevel: state.level)
    }

    @Test func `a locked manager refuses to start beside an outdated one too`() throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], options: ["--autolock"])
        try cluster.waitLockStored()
        cluster.stop("m1")
        let file = cluster.state("m1").appending(path: "identity")
        var identity = try NodeIdentity.decode(Bytes([UInt8](try Data(contentsOf: file))))
        identity.version = NodeIdentity.version(atLevel: 12)
        try Data(identity.encoded().array).write(to: file)
        try #require(StateDirectory(LinuxEnvironment(), cluster.state("m1").path).peekAtOlderManager()?.keyring == nil)
        try expectRefusalToStart(cluster, besideLevel: 12)
    }

    @Test func `a daemon that is told to hold an outdated level names the line, and writes nothing`() throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        let state = try #require(FrozenState.small.first { $0.level == 12 })
        try cluster.shell("tar -xzf \(state.path("state.tar.gz")) ./m1; printf '# Ours\\nhold-level = 12\\n' >settings")
        let before = try listing(cluster.state("m1"))
        let ended = try startDaemon("m1", cluster, ["--config", cluster.base.path + "/settings"]).wait()
        #expect(ended.code == FailureCode.invalid.exitCode)
        #expect(ended.errors.contains("/settings:2:") && ended.errors.contains("remove the setting"), "\(ended.errors)")
        #expect(try listing(cluster.state("m1")) == before)
    }

    @Test(arguments: [("m2", "stop conclaved on every manager"), ("w1", "install the managers' release on w1")])
    func `an outdated node that turns up later gets no link`(node: String, advice: String) throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2"], workers: ["w1"])
        cluster.stop(node)
        var dialler = try Dialler(state: cluster.state(node).path, port: try port(of: "m1", cluster))
        dialler.level = FeatureLevel.previous - 1
        #expect(try dialler.firstAnswer(to: .ping) == [.goodbye])
        try cluster.waitUntil("the log has the steps") { cluster.log("m1").contains(advice) }
        dialler.level = FeatureLevel.previous
        #expect(try dialler.firstAnswer(to: .ping).contains(.goodbye) == false)
    }

    @Test(arguments: [(UInt32(0), false), (FeatureLevel.previous - 1, true), (FeatureLevel.previous, false)])
    func `a client is refused if it names an outdated level`(level: UInt32, isRefused: Bool) throws {
        let cluster = try TestCluster("outdated")
        defer { cluster.tearDown() }
        try cluster.start("m1")
        let welcome = Welcome { $0.parameters = LinkParameters { $0.level = level } }
        let script = """
            import socket, struct, sys
            line = socket.socket(socket.AF_UNIX); line.connect(sys.argv[1]); body = sys.stdin.buffer.read()
            line.sendall(struct.pack("<IHBBI", len(body), 1, 0, 0, 0) + body); line.shutdown(socket.SHUT_WR)
            print(line.makefile("rb").read())
            """
        let body = Data(welcome.encoded().array)
        let answer = try run("/usr/bin/python3", ["-c", script, cluster.socket("m1")], input: body)
        #expect(answer.code == 0, "\(answer.all)")
        #expect(answer.output.contains("install the cluster") == isRefused, "\(answer.all)")
    }
}
