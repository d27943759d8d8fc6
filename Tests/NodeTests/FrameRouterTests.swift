import Bytes
import Cryptography
import KeyManagement
import Linux
import Logging
import Managing
import Meanings
import Membership
import Model
import Platform
import Raft
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import Node
@testable import Transport

/// A port that records everything that is done to it.
private final class RecordingChannelEnd: ChannelEnd {
    private(set) var sent: [FramedMessage] = []
    private(set) var creditBytes = 0
    private(set) var farewell: Failure?

    /// - Parameter role: `unspecified` for a client of the control socket.
    init(_ role: Role) {
        super.init()
        node = role == .unspecified ? .none : NodeID(high: 9, low: 2)
        self.role = role
        isOpen = true
    }

    override var credentials: Credentials? { Credentials(uid: 0, gid: 0, pid: 1) }
    override var claimedMember: MemberID? { MemberID(2) }
    override func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes) {
        sent.append(FramedMessage(type: type, stream: stream, flags: flags, body: body))
    }
    override func returnCredit(_ bytes: Int, of stream: UInt32) { creditBytes += bytes }
    override func closeChannel(_ failure: Failure?) { (farewell, isOpen) = (failure, false) }
}

/// A lone leader, and a daemon that has not started.
private final class RouterBench {
    let daemon: Daemon
    let manager: Manager
    private let linux = LinuxEnvironment()
    private let folder = TemporaryFolder("router")

    init() throws {
        let logger = Logger(level: .error) { _ in }
        let settings = DaemonSettings(
            listen: .tcp(host: "127.0.0.1", port: 0), advertise: "", socket: folder["socket"], socketGroup: nil,
            stateDirectory: folder["state"], name: "m1")
        daemon = Daemon(
            settings: settings, environment: linux, logger: logger, version: "",
            parts: { preconditionFailure("the daemon has not started") }, fatal: { _ in })
        var generator = linux.makeGenerator()
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: "192.0.2.1:7377", at: linux.time.wallClock, from: &generator)
        try daemon.lockState()
        try daemon.state.createNode(identity, keyring)
        let holder = try KeyHolder(identity: identity, keyring: keyring)
        let links = Links(environment: linux, logger: logger, holder: holder)
        manager = try Manager(
            environment: linux, logger: logger, holder: holder, stateDirectory: folder["state"],
            links: links)
        manager.host = host
        manager.startManager()
        try #require(linux.loop.run(until: { self.manager.store.cluster != nil }, limit: .seconds(20)))
    }

    deinit {
        var isStopped = false
        manager.stopManager { isStopped = true }
        _ = linux.loop.run(until: { isStopped }, limit: .seconds(20))
    }

    private let host = ObligingHost()
    private var nodeKey: AgreementKey { manager.keys.holder.nodeKey }

    /// Routes a frame from another node, and says whether the manager answered it or left its term.
    func reacts(to type: FrameType, from role: Role) throws -> Bool {
        let (port, term) = (RecordingChannelEnd(role), manager.member.consensus.term)
        (port.localKey, port.remoteKey) = (nodeKey, nodeKey.publicKey)
        let frame = FramedMessage(type: type, stream: 1, flags: [], body: try body(of: type))
        FrameRouter(manager: manager).routeFrame(frame, from: port)
        return !port.sent.isEmpty || port.creditBytes > 0 || !port.isOpen || manager.member.consensus.term != term
    }

    /// A message that a manager would act on, for the types that need no earlier exchange.
    private func body(of type: FrameType) throws -> Bytes {
        switch type {
        case .raft:
            return RaftMessage {
                ($0.kind, $0.term, $0.life) = (.heartbeatResponse, Term(9), 1)
                ($0.from, $0.to) = (MemberID(2), manager.identity.member)
            }.encoded()
        case .snapshotOffer:
            let mark = SnapshotMark(index: Index(50), term: Term(9), configuration: manager.members)
            return SnapshotOffer { ($0.term, $0.mark) = (Term(9), mark) }.encoded()
        case .snapshotChunk: return SnapshotChunk { $0.data = [1] }.encoded()
        case .clusterKeys:
            var generator = linux.makeGenerator()
            let keys = manager.keys.sealClusterKeys(
                of: manager.store.cluster, to: manager.identity.nodeID, over: (nodeKey, nodeKey.publicKey),
                from: &generator)
            return try #require(keys).encoded()
        default: return Bytes()
        }
    }
}

/// A node that reports every change of its keyring as written.
private final class ObligingHost: ManagerHost {
    let lacksRoomForKeyring = false
    let addressBook = AddressBook()
    func levelRaised(to level: UInt32) {}
    func leaderFound() {}
    func rememberManagers(_ managers: [ManagerAddress]) {}
    func changeKeyring(_ change: @escaping (inout Keyring) -> Void, done: @escaping (SystemError?) -> Void) {
        done(nil)
    }
    func haltProcess(_ failure: Failure) { Issue.record(failure) }
}

@Suite struct FrameRouterTests {
    /// Written out, so that a new row of `FrameType`'s table can't open a type to clients unnoticed.
    private static let ofClients: Set<FrameType> = [
        .welcome, .goodbye, .ping, .pong, .credit, .request, .backupChunk, .execStart, .execInput, .execResize,
        .execSignal, .logsStart, .logsEnd, .getUsage, .checkPaths, .surveyEngine, .getLastOutput,
    ]
    private static let ofManagers: Set<FrameType> = [
        .raft, .snapshotOffer, .snapshotChunk, .snapshotAnswer, .clusterKeys, .clusterKeysStored, .enrolAnswer,
        .clusterKeysWanted, .unlockAnswer, .renewalDue, .renewed, .imageAnswer,
    ]

    /// Routes an empty frame from a new client, and returns that client.
    private func client(sending type: FrameType, stream: UInt32, _ bench: RouterBench) -> RecordingChannelEnd {
        let client = RecordingChannelEnd(.unspecified)
        let frame = FramedMessage(type: type, stream: stream, flags: [], body: Bytes())
        FrameRouter(daemon: bench.daemon, manager: bench.manager).routeFrame(frame, from: client)
        return client
    }

    @Test func `a client's stream fails as unimplemented for exactly the types that a client may not send`() throws {
        let bench = try RouterBench()
        for type in FrameType.allCases {
            let client = client(sending: type, stream: 1, bench)
            let failures = try client.sent.filter { $0.type == .failure }.map { try Failure.decode($0.body).code }
            #expect(client.isOpen, "\(type)")
            if Self.ofClients.contains(type) {
                #expect(!failures.contains(.unimplemented), "\(type)")
            } else {
                #expect(failures == [.unimplemented] && client.sent.map(\.stream) == [1], "\(type)")
            }
        }
    }

    @Test func `a client's channel is closed for a type that it may not send on stream 0`() throws {
        let bench = try RouterBench()
        for type in FrameType.allCases where !Self.ofClients.contains(type) {
            let client = client(sending: type, stream: 0, bench)
            #expect(client.farewell?.code == .invalid && client.sent.isEmpty, "\(type)")
        }
    }

    @Test func `a worker's frames of types that only managers may send change nothing`() throws {
        let bench = try RouterBench()
        let refused = FrameType.allCases.filter { !$0.senders.contains(.workers) }
        #expect(Set(refused) == Self.ofManagers.union([.backupChunk, .unknown]))
        for type in refused { #expect(try !bench.reacts(to: type, from: .worker), "\(type)") }
    }

    @Test(arguments: [FrameType.raft, .snapshotOffer, .snapshotChunk, .clusterKeys])
    func `a frame that is ignored from a worker is acted on from a manager`(type: FrameType) throws {
        #expect(try RouterBench().reacts(to: type, from: .manager))
    }

    @Test(arguments: [Role.unspecified, .worker, .manager], [false, true])
    func `a secret frame that nobody takes is wiped`(sender: Role, atManager: Bool) throws {
        let bench = try RouterBench()
        let router = FrameRouter(
            daemon: sender == .unspecified ? bench.daemon : nil, manager: atManager ? bench.manager : nil)
        for type in FrameType.allCases where type.isSecret {
            let body = Bytes([UInt8](repeating: 0xFF, count: 32))
            router.routeFrame(
                FramedMessage(type: type, stream: 1, flags: [], body: body), from: RecordingChannelEnd(sender))
            #expect(body.allSatisfy { $0 == 0 }, "\(type)")
        }
    }
}
