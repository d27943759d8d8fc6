import Bytes
import Cryptography
import Identity
import KeyManagement
import Link
import Linux
import Logging
import Meanings
import Membership
import Model
import Platform
import Sealing
import TestSupport
import Testing
import Wire

@testable import Transport

/// A connection whose peer sends nothing.
private final class StalledConnection: Connection {
    let local = SocketAddress.tcp(host: "192.0.2.1", port: 1)
    let peer: SocketAddress
    var wasAborted = false
    var credentials: Credentials? { nil }
    var pendingBytes: Int { 0 }
    init(_ peer: SocketAddress) { self.peer = peer }
    func startEvents(_ events: any ConnectionEvents) {}
    func write(_ pieces: [Bytes]) {}
    func write(wiping pieces: [Bytes]) {}
    func pause() {}
    func resume() {}
    func endWriting() {}
    func close() {}
    func abort() { wasAborted = true }
}

/// The node that owns the links, with a node table that the test fills.
private final class Table: LinksEvents {
    func managerTurnedAway(_ manager: CertifiedNode, _ peer: Peer) {}
    var heardLeader: NodeID? = NodeID(high: 1, low: 1)
    var tableIndex = Index(1)
    var tableRoots: [RootTransition] = []
    var rows: [NodeID: Node] = [:]
    var isManager = true
    func row(of node: NodeID) -> Node? { rows[node] }
    func joinToken(_ handle: Handle) -> JoinSecret? { nil }
    var keys: ClusterKeyring?
    var closed: [Peer] = []
    var messages: [(message: FramedMessage, peer: Peer)] = []
    func linkKey(_ epoch: UInt32) -> SecretBox? { keys?.linkKeys.key(of: epoch) }
    func unlockRequestKey(of node: NodeID, epoch: UInt32) -> SecretBox? { nil }
    func unlockAsked(by node: NodeID, epoch: UInt32, peer: Peer) {}
    func readmissionAsked(with ticket: Handle, peer: Peer) {}
    func linkOpened(_ peer: Peer) {}
    func linkClosed(_ peer: Peer) { closed.append(peer) }
    func frameReceived(_ message: FramedMessage, from peer: Peer) { messages.append((message, peer)) }
    func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer) {}
}

/// A manager's links, and a cluster that certifies any node that a test needs.
private struct World {
    let host = LinuxEnvironment()
    let table = Table()
    let identity: NodeIdentity
    let keyring: Keyring
    let links: Links
    let now: Timestamp

    init() throws {
        now = host.time.wallClock
        var generator = host.makeGenerator()
        (identity, keyring) = ClusterBootstrap.createCluster(
            name: "first", address: "192.0.2.1:7377", at: now, from: &generator)
        links = Links(
            environment: host, logger: Logger(level: .error) { _ in },
            holder: try KeyHolder(identity: identity, keyring: keyring))
        links.events = table
        table.keys = keyring.cluster
    }

    /// A worker of this cluster with links of its own, in this process.
    func worker() throws -> (links: Links, table: Table, node: NodeID) {
        var generator = SecureGenerator()
        let key = AgreementKey(random: &generator)
        let row = Node {
            $0.id = NodeID(random: &generator)
            $0.role = .worker
            $0.key = key.publicKey.bytes
            $0.serial = Serial(random: &generator)
            $0.ticket = Handle(random: &generator)
            $0.incarnation = Incarnation(random: &generator)
        }
        table.rows[row.id] = row
        let linkKey = try #require(table.linkKey(1))
        var own = NodeIdentity()
        own.clusterID = identity.clusterID
        own.nodeID = row.id
        own.incarnation = row.incarnation
        own.rootKey = identity.rootKey
        let issuing = SigningKey(random: &generator)
        own.certificate = issuing.certify(
            node: row.id, role: .worker, key: key.publicKey, clusterID: identity.clusterID, serial: row.serial,
            epoch: 1, validity: Validity(from: now, seconds: 3600))
        own.issuer = Root.certify(
            issuingKey: issuing.publicKey, of: identity.nodeID, clusterID: identity.clusterID, serial: row.serial,
            epoch: 1, validity: Validity(from: now, seconds: 3600),
            root: SigningKey(seed: try #require(keyring.cluster?.rootSeed)))
        own.ticketEpoch = 1
        var keys = Keyring()
        keys.nodeKey = key.secret
        keys.ticket = row.ticket
        keys.ticketKey = linkKey.lend { LinkTicket(handle: row.ticket, linkKey: $0).key }
        let links = Links(
            environment: host, logger: Logger(level: .error) { _ in },
            holder: try KeyHolder(identity: own, keyring: keys))
        let theirs = Table()
        theirs.isManager = false
        links.events = theirs
        return (links, theirs, row.id)
    }

    func wait(_ condition: () -> Bool) -> Bool { host.loop.run(until: condition, limit: scaled(.seconds(20))) }

    /// Lets the manager accept connections on a free port.
    func listen() throws -> any Listener {
        try host.sockets.listen(.tcp(host: "127.0.0.1", port: 0), ListenOptions()) { links.acceptConnection($0) }
    }
}

@Suite(.serialized) struct LinksTests {
    @Test func `a bulk connection is dialled when an end needs it, serves both, and ends when idle`() throws {
        let world = try World()
        let (links, theirs, node) = try world.worker()
        let listener = try world.listen()
        defer { listener.close() }
        defer {
            links.closeAllLinks()
            world.links.closeAllLinks()
        }
        links.dialNode(world.identity.nodeID, "\(listener.address)")
        must(world.wait { world.links.peers[node] != nil && links.peers[world.identity.nodeID] != nil })
        let (manager, worker) = (world.links.peers[node], links.peers[world.identity.nodeID])
        // The manager needs the connection and asks the worker, since only the worker can dial. Callers that arrive in
        // the meantime share it.
        var got: [ChannelEnd?] = []
        for _ in 0..<3 { manager?.openBulkChannel { got.append($0) } }
        must(world.wait { got.count == 3 })
        let far = try #require(got[0] as? Peer)
        #expect(got.allSatisfy { $0 === far } && far !== manager && far.isBulk && far.node == node)
        let stream = far.openStream()
        far.sendFrame(.execStart, stream: stream, ExecStart().encoded())
        must(world.wait { !theirs.messages.isEmpty })
        let near = try #require(theirs.messages.first?.peer)
        #expect(near.isBulk && near !== worker && theirs.messages[0].message.type == .execStart)
        // The other end already has the connection.
        var own: ChannelEnd?
        worker?.openBulkChannel { own = $0 }
        #expect(own === near)
        // An end that considers the connection stale asks the dialler, which keeps it: the open stream is not lost.
        far.staleLimit = .zero
        manager?.openBulkChannel { got.append($0) }
        must(world.wait { got.count == 4 })
        #expect(got[3] === far && far.isOpen && near.isOpen)
        // The connection becomes idle only when its last stream ends.
        near.idleLimit = .milliseconds(1)
        near.sendFrame(.execExit, stream: stream, flags: [.end, .response], ExecExit().encoded())
        must(world.wait { world.table.closed.contains { $0 === far } && theirs.closed.contains { $0 === near } })
        #expect(manager?.isOpen == true && worker?.isOpen == true)
        // A new bulk connection is dialled on demand.
        var again: ChannelEnd?
        worker?.openBulkChannel { again = $0 }
        must(world.wait { again != nil })
        #expect(again !== near)
        // Closing the link closes both connections.
        worker?.closeChannel()
        must(world.wait { theirs.closed.count == 3 && world.table.closed.count == 3 })
        #expect(again?.isOpen == false)
        var late: [ChannelEnd?] = []
        worker?.openBulkChannel { late.append($0) }
        #expect(late.count == 1 && late[0] == nil)
    }

    @Test func `an unhurried frame keeps its place before the next one, and also leaves alone`() throws {
        let world = try World()
        let (links, table, node) = try world.worker()
        let listener = try world.listen()
        defer { listener.close() }
        defer { for links in [links, world.links] { links.closeAllLinks() } }
        links.dialNode(world.identity.nodeID, "\(listener.address)")
        must(world.wait { world.links.peers[node] != nil })
        let peer = try #require(world.links.peers[node])
        peer.sendFrameUnhurried(.heartbeatAnswer, Bytes([1]))
        peer.sendFrame(.heartbeatAnswer, Bytes([2]))
        must(world.wait { table.messages.count == 2 })
        peer.sendFrameUnhurried(.heartbeatAnswer, Bytes([3]))
        must(world.wait { table.messages.count == 3 })
        #expect(table.messages.map(\.message.body.array) == [[1], [2], [3]])
    }

    @Test func `closing a link closes its bulk connection and notifies that connection's users`() throws {
        let world = try World()
        let (links, table, node) = try world.worker()
        let listener = try world.listen()
        defer { listener.close() }
        defer { withExtendedLifetime(table) { for links in [links, world.links] { links.closeAllLinks() } } }
        links.dialNode(world.identity.nodeID, "\(listener.address)")
        must(world.wait { world.links.peers[node] != nil })
        // Only the link itself retains the channel.
        var number: UInt64?
        world.links.peers[node]?.openBulkChannel { number = $0?.number }
        must(world.wait { number != nil })
        world.links.peers[node]?.closeChannel()
        must(world.wait { world.table.closed.contains { $0.number == number } })
    }

    @Test func `when all channels together hold too much, the worker with the most is disconnected`() throws {
        let world = try World()
        let listener = try world.listen()
        defer { listener.close() }
        let (greedy, modest) = (try world.worker(), try world.worker())
        defer { for links in [greedy.links, modest.links, world.links] { links.closeAllLinks() } }
        for worker in [greedy, modest] { worker.links.dialNode(world.identity.nodeID, "\(listener.address)") }
        must(world.wait { world.links.peers.count == 2 && greedy.links.peers.count == 1 })
        world.links.maxHeldBytes = 20 << 20
        let silent = try #require(greedy.links.peers[world.identity.nodeID])
        silent.connection.pause()
        let peer = try #require(world.links.peers[greedy.node])
        // Bytes that the kernel accepts do not count as held.
        for _ in 0..<50 { peer.sendFrame(.assignment, Bytes([UInt8](repeating: 1, count: 1 << 20))) }
        must(world.wait { world.links.peers[greedy.node] == nil })
        #expect(world.links.peers[modest.node] != nil)
    }

    @Test func `a node whose outdated table names a retired link key tries its own ticket next`() throws {
        let world = try World()
        let listener = try world.listen()
        defer { listener.close() }
        let dialler = try world.worker()
        defer { for links in [dialler.links, world.links] { links.closeAllLinks() } }
        var generator = SecureGenerator()
        dialler.table.keys = ClusterKeyring([.link], epoch: 0, random: &generator)
        dialler.table.rows[world.identity.nodeID] = Node()
        var hasFailed = false
        dialler.links.dialNode(world.identity.nodeID, "\(listener.address)") { hasFailed = true }
        try #require(world.wait { hasFailed })
        dialler.links.dialNode(world.identity.nodeID, "\(listener.address)")
        must(world.wait { world.links.peers[dialler.node] != nil })
    }

    @Test func `the oldest unauthenticated connection is dropped to make room`() throws {
        let world = try World()
        var connections: [StalledConnection] = []
        for number in 0..<(Links.maxStrangers + 10) {
            // Uses many addresses, since each address has its own limit.
            let connection = StalledConnection(.tcp(host: "192.0.2.\(number % 10)", port: 1))
            connections.append(connection)
            world.links.acceptConnection(connection)
        }
        #expect(connections.prefix(10).allSatisfy { $0.wasAborted })
        #expect(connections.dropFirst(10).allSatisfy { !$0.wasAborted })
        // The remaining connections time out.
        must(world.wait { connections.allSatisfy { $0.wasAborted } })
    }

    @Test func `a recheck closes a channel without a row, and does not make a worker's channel a manager's`() throws {
        let world = try World()
        let listener = try world.listen()
        defer { listener.close() }
        let (promoted, removed, unchanged) = (try world.worker(), try world.worker(), try world.worker())
        let workers = [promoted, removed, unchanged]
        defer { for links in workers.map(\.links) + [world.links] { links.closeAllLinks() } }
        for worker in workers { worker.links.dialNode(world.identity.nodeID, "\(listener.address)") }
        try #require(world.wait { world.links.peers.count == 3 && workers.allSatisfy { $0.links.peers.count == 1 } })
        var bulk: ChannelEnd?
        world.links.peers[promoted.node]?.openBulkChannel { bulk = $0 }
        try #require(world.wait { bulk != nil })

        world.table.rows[promoted.node]?.role = .manager
        world.table.rows[removed.node] = nil
        world.links.recheckAll()
        #expect(world.links.managerPeers.isEmpty && bulk?.role == .worker)
        try #require(world.wait { !removed.table.closed.isEmpty && !world.table.closed.isEmpty })
        #expect(removed.table.closed.first?.goodbye?.code == .denied)
        #expect(world.table.closed.map(\.node) == [removed.node])
        #expect(world.links.peers[unchanged.node]?.role == .worker)
    }
}

/// Expects `truth`; a mutating call can't be written inside `#expect`.
private func must(_ truth: Bool, at place: SourceLocation = #_sourceLocation) { #expect(truth, sourceLocation: place) }
