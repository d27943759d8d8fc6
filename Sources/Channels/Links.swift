import Bytes
import Identity
import Link
import Logging
import Model
import Primitives
import Sealing
import Seams

/// The events that the links report to their node. Called on the loop.
package protocol LinksEvents: AnyObject, NodeTable {
    /// The join token that a handle names; only a manager has one.
    func joinToken(_ handle: Handle) -> JoinSecret?
    /// The cluster's link key of an epoch; only a manager has one.
    func linkKey(_ epoch: UInt32) -> SecretBox?
    /// A manager without a row in the node table was refused.
    func managerTurnedAway(_ manager: CertifiedNode, _ peer: Peer)
    func linkOpened(_ peer: Peer)
    func linkClosed(_ peer: Peer)
    func frameReceived(_ message: FramedMessage, from peer: Peer)
    /// A joiner has connected with a token; it gets one answer.
    func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer)
}

/// The links of one node: dials peers, admits them, and keeps the current channel to each node.
package final class Links: LinkAuthority {
    let environment: any Environment
    let logger: Logger
    package weak var events: (any LinksEvents)?
    let identity: NodeIdentity
    let judge: PeerJudge
    package let localKey: AgreementKey
    private let ticket: LinkTicket
    /// The newest open channel to each node; its bulk connection, if there is one, is beside it.
    package private(set) var peers: [NodeID: Peer] = [:]
    /// Connections that this end dialled and that are not open yet.
    private var opening: [UInt64: Peer] = [:]
    /// Accepted connections whose peers have not authenticated yet.
    private var strangers: [UInt64: Peer] = [:]
    private var dialling: Set<NodeID> = []
    /// Why the last attempt to dial a manager failed, for people; forgotten when a channel to it opens.
    package private(set) var dialFailures: [NodeID: String] = [:]
    private var diallingBulk: Set<NodeID> = []
    var gate = Gate()
    private var isStopped = false
    /// The bytes that all channels held when they were last weighed.
    private var heldBytes = 0
    /// The limit of `heldBytes`, since the bounds of a thousand channels add up; beyond it the worker that holds the
    /// most is disconnected.
    var mostHeldBytes = 1 << 30

    package static let dialTimeout = Duration.seconds(3)
    /// The limit on unauthenticated connections, which buffer 512 bytes each; a further one evicts the oldest.
    static let mostStrangers = 256

    package init(
        environment: any Environment, logger: Logger, identity: NodeIdentity, keyring: Keyring
    ) throws(Failure) {
        self.environment = environment
        self.logger = logger
        self.identity = identity
        guard let rootKey = VerifyingKey(identity.rootKey), let nodeKey = keyring.nodeKey,
            let ticketKey = keyring.ticketKey
        else { throw Failure(.integrity, "the node's identity is incomplete") }
        judge = PeerJudge(own: identity.nodeID, anchor: Anchor(clusterID: identity.clusterID, rootKey: rootKey))
        localKey = AgreementKey(secret: nodeKey)
        ticket = LinkTicket(handle: keyring.ticket, key: ticketKey)
    }

    package func closeAllLinks() {
        isStopped = true
        for node in peers.keys.sorted() { peers[node]?.closeChannel() }
        for number in opening.keys.sorted() { opening[number]?.closeChannel() }
        for number in strangers.keys.sorted() { strangers[number]?.closeChannel() }
        peers = [:]
        opening = [:]
        strangers = [:]
    }

    /// Handles a connection that arrived at the listening port.
    package func acceptConnection(_ connection: any Connection) {
        guard !isStopped, events?.isManager == true, gate.admitsConnection(connection.peer, at: environment.time.now)
        else {
            return connection.abort()
        }
        if strangers.count >= Self.mostStrangers, let oldest = strangers.keys.min() {
            strangers.removeValue(forKey: oldest)?.evict()
        }
        let source = connection.peer
        let peer = Peer(accept: connection, environment: environment, authority: self)
        strangers[peer.number] = peer
        peer.onOpen = { [weak self, weak peer] in
            self?.gate.handshakeEnded(source, isKnown: true)
            if let peer { self?.handshakeFinished(peer) }
        }
        peer.onClosed = { [weak self, weak peer] in
            self?.gate.handshakeEnded(source)
            if let peer { self?.connectionClosed(peer) }
        }
    }

    /// Dials a node; the outcome is `linkOpened` or `failed`. Fails at once if the node is already being dialled.
    package func dialNode(_ node: NodeID, _ address: String, failed: @escaping () -> Void = {}) {
        guard !isStopped, !dialling.contains(node), let target = SocketAddress(address) else { return failed() }
        dialling.insert(node)
        dialConnection(node, target) { [weak self] isOpen in
            self?.dialling.remove(node)
            if !isOpen { failed() }
        }
    }

    /// Dials the second connection of a link that this end dialled.
    package func dialBulk(beside control: Peer) {
        let node = control.node
        guard !isStopped, diallingBulk.insert(node).inserted else { return }
        dialConnection(node, control.connection.peer, isBulk: true) { [weak self, weak control] isOpen in
            self?.diallingBulk.remove(node)
            if !isOpen { control?.settleBulk(nil) }
        }
    }

    /// Dials one connection; calls `done` once, when it has opened or failed.
    private func dialConnection(
        _ node: NodeID, _ target: SocketAddress, isBulk: Bool = false, done: @escaping (Bool) -> Void
    ) {
        environment.network.connect(target, timeout: Self.dialTimeout) { [weak self] result in
            guard let self, !isStopped else { return }
            switch result {
            case .failure(let error):
                logger.debug("\(node.short) can't be reached: \(error)")
                if !isBulk { dialFailures[node] = "\(target) can't be reached: \(error.detail)" }
                done(false)
            case .success(let connection):
                var hello = LinkHello(purpose: .node, epoch: identity.ticketEpoch, handle: ticket.handle)
                hello.wantsBulk = isBulk
                let peer = Peer(
                    dial: connection, hello: hello, key: ticket.key, environment: environment, authority: self)
                peer.node = node
                opening[peer.number] = peer
                peer.onOpen = { [weak self, weak peer] in
                    done(true)
                    if let peer { self?.handshakeFinished(peer) }
                }
                peer.onClosed = { [weak self, weak peer] in
                    if !isBulk { self?.dialFailures[node] = "\(target) \(Self.refusal(by: peer))" }
                    if let peer { self?.connectionClosed(peer) }
                    done(false)
                }
            }
        }
    }

    /// Why a connection's handshake did not finish, for people.
    private static func refusal(by peer: Peer?) -> String {
        guard let failure = peer?.failure, failure != .cut else {
            return "closed the connection: it is not a manager of this cluster, or it does not accept this node"
        }
        return "failed the handshake: \(failure)"
    }

    private func handshakeFinished(_ peer: Peer) {
        forgetOpening(peer)
        peer.onClosed = { [weak self, weak peer] in if let peer { self?.connectionClosed(peer) } }
        if let enrol = peer.enrol, let hello = peer.enrolledBy {
            peer.onMessage = { _ in }
            events?.joinerArrived(enrol, token: hello.handle, peer: peer)
            // One request, one answer: a joiner's channel lives no longer than this.
            environment.time.after(.seconds(60)) { [weak peer] in peer?.closeChannel() }
            return
        }
        peer.onMessage = { [weak self, weak peer] message in
            guard let self, let peer else { return }
            events?.frameReceived(message, from: peer)
        }
        if peer.isBulk {
            // A bulk connection can't exist without its link's control connection.
            guard let control = peers[peer.node] else { return peer.closeChannel() }
            return control.adoptBulk(peer)
        }
        dialFailures[peer.node] = nil
        // Of two channels to one node, the newer one stays.
        let old = peers.updateValue(peer, forKey: peer.node)
        events?.linkOpened(peer)
        old?.closeChannel()
    }

    private func forgetOpening(_ peer: Peer) {
        opening[peer.number] = nil
        strangers[peer.number] = nil
    }

    package func weighChannel(_ peer: Peer) {
        heldBytes += peer.heldBytes - peer.weight
        peer.weight = peer.heldBytes
        guard heldBytes > mostHeldBytes else { return }
        func weight(_ peer: Peer) -> (Int, UInt64) { (peer.weight + (peer.beside.peer?.weight ?? 0), peer.number) }
        let heaviest = peers.values.filter { $0.role == .worker }.max { weight($0) < weight($1) }
        heaviest?.closeChannel(Failure(.unavailable, "this manager has too much data queued for its workers"))
    }

    private func connectionClosed(_ peer: Peer) {
        forgetOpening(peer)
        heldBytes -= peer.weight
        peer.weight = 0
        logLinkEnd(peer)
        guard peer.enrol == nil else { return }
        if peers[peer.node] === peer { peers[peer.node] = nil }
        events?.linkClosed(peer)
        peers[peer.node]?.lostBulk(peer)
    }

    /// Logs why a link ended.
    private func logLinkEnd(_ peer: Peer) {
        let sentence: String
        if let goodbye = peer.goodbye {
            sentence = "the peer closed the link: \(goodbye.message)"
        } else if let failure = peer.failure, failure != .cut {
            sentence = "a link ended: \(failure)"
        } else {
            return
        }
        guard gate.isWorthLogging(sentence, of: peer.connection.peer, at: environment.time.now) else { return }
        // An open port attracts many unauthenticated peers, so they are not worth a warning.
        guard peer.certified != .none else { return logger.info(sentence, ["address": peer.address]) }
        logger.warning(sentence, ["node": peer.certified.description, "address": peer.address])
    }

    /// Applies a change of a node's row to its channel: without a row the channel closes now, not at some expiry.
    package func recheck(_ node: NodeID, otherwise reason: String = "this node was removed from the cluster") {
        guard let peer = peers[node], let row = events?.row(of: node) else {
            peers[node]?.closeChannel(Failure(.denied, reason))
            return
        }
        peer.role = row.role
        peer.beside.peer?.role = row.role
    }

    /// Checks every channel against the node table. A manager may have been admitted before this one had caught up.
    package func recheckAll() {
        for node in peers.filter({ events?.row(of: $0.key)?.role != $0.value.role }).keys.sorted() {
            recheck(node, otherwise: "this cluster has no such node")
        }
    }

    /// The channels to other managers, oldest first.
    package var managerPeers: [Peer] { peers.values.filter { $0.role == .manager }.sorted { $0.number < $1.number } }
}
