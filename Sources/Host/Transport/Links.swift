import Bytes
import Cryptography
import Identity
import Link
import Logging
import Meanings
import Model
import Platform
import Sealing

/// The events that the links report to their node. Called on the loop.
package protocol LinksEvents: AnyObject, NodeTable {
    /// The join token that a handle names; only a manager has one.
    func joinToken(_ handle: Handle) -> JoinSecret?
    /// The cluster's link key of an epoch; only a manager has one.
    func linkKey(_ epoch: UInt32) -> SecretBox?
    /// The key with which a locked manager proves itself, under the unlock key of `epoch`; only a manager has one.
    func unlockRequestKey(of node: NodeID, epoch: UInt32) -> SecretBox?
    /// A locked manager has connected; it gets one answer.
    func unlockAsked(by node: NodeID, epoch: UInt32, peer: Peer)
    /// A locked manager asks whether it was demoted; it gets one answer.
    func readmissionAsked(with ticket: Handle, peer: Peer)
    /// The slot of a pair that this manager has with a holder.
    func holdersSlot(of pair: Handle) -> KeySlot?
    /// A node has connected to ask for a half of this manager's key; it gets one answer.
    func halfAsked(by peer: Peer)
    /// A holder has connected. Its channel stays open, and belongs to the callee.
    func holderArrived(_ peer: Peer, of pair: Handle)
    /// A manager without a record in the node table was refused.
    func managerTurnedAway(_ manager: CertifiedNode, _ peer: Peer)
    func linkOpened(_ peer: Peer)
    func linkClosed(_ peer: Peer)
    func frameReceived(_ message: FramedMessage, from peer: Peer)
    /// A joiner has connected with a token; it gets one answer.
    func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer)
    /// Whether users may connect.
    var hasUsers: Bool { get }
    func userArrived(_ peer: Peer)
    func userLeft(_ peer: Peer)
}

extension LinksEvents {
    package func holdersSlot(of pair: Handle) -> KeySlot? { nil }
    package func halfAsked(by peer: Peer) {}
    package func holderArrived(_ peer: Peer, of pair: Handle) {}
    package var hasUsers: Bool { false }
    package func userArrived(_ peer: Peer) {}
    package func userLeft(_ peer: Peer) {}
}

/// The links of one node: dials peers, admits them, and keeps the current channel to each node.
package final class Links: LinkAuthority {
    let environment: any Environment
    let logger: Logger
    package weak var events: (any LinksEvents)?
    private let holder: KeyHolder
    var identity: NodeIdentity { holder.identity }
    /// The highest feature level that this node offers while it is a manager.
    package var heldLevel = FeatureLevel.own
    package var offeredLevel: UInt32 { identity.member == .none ? FeatureLevel.own : heldLevel }
    /// The joiners whose handshake failed, nearly always for their token.
    package private(set) var strangeTokens: UInt64 = 0
    package var localKey: AgreementKey { holder.nodeKey }
    /// The newest open channel to each node; its bulk connection, if there is one, is beside it.
    package private(set) var peers: [NodeID: Peer] = [:]
    /// The nodes in `peers` that were admitted as managers: they are looked at in every tick, among thousands.
    private var managerNodes: Set<NodeID> = []
    /// Connections that this end dialled and that are not open yet.
    private var opening: [UInt64: Peer] = [:]
    /// Accepted connections whose peers have not authenticated yet.
    var strangers: [UInt64: Peer] = [:]
    var callers = Callers()
    /// Connections that wait, unread, until this node has time for their handshakes; oldest first.
    private var backlog: ArraySlice<any Connection> = []
    private var backlogTimer: (any Timer)?
    private var dialling: Set<NodeID> = []
    /// Why the last attempt to dial a manager failed, for people; forgotten when a channel to it opens.
    package private(set) var dialFailures: [NodeID: String] = [:]
    /// The managers that were refused for their old release when they last answered.
    package internal(set) var outdatedManagers: Set<NodeID> = []
    /// When a dial to each address last failed; forgotten when one succeeds.
    package private(set) var failedAddresses: [String: Moment] = [:]
    /// The wall clock that each admitted node last reported, and when.
    var clocks: [NodeID: (time: Timestamp, at: Moment)] = [:]
    /// The managers that are dialled with this node's own ticket, whichever link key their records name.
    private var dialledWithOwnTicket: Set<NodeID> = []
    private var diallingBulk: Set<NodeID> = []
    var limiter = ConnectionLimiter()
    private var isStopped = false
    /// The bytes that all channels held when they were last weighed.
    private var heldBytes = 0
    /// The limit of `heldBytes`, since the bounds of a thousand channels add up; beyond it the worker that holds the
    /// most is disconnected.
    var maxHeldBytes = 1 << 30

    package static let dialTimeout = Duration.seconds(3)
    /// The limit on unauthenticated connections, which buffer 512 bytes each; a further one evicts the oldest.
    static let maxStrangers = 256
    /// While this many strangers wait for this node's own computing, no further handshake begins. Otherwise, when all
    /// workers dial at once, each newcomer would evict a handshake that is nearly done, and none would finish.
    static let maxComputing = 64
    /// The limit of `backlog`, as long as the kernel's queue before it; a further connection is refused.
    static let maxBacklog = 4096

    /// How long a demoted manager's channel stays open, for its last reply and its new certificate.
    static let demotionGrace = Duration.milliseconds(500)

    package init(environment: any Environment, logger: Logger, holder: KeyHolder) {
        self.environment = environment
        self.logger = logger
        self.holder = holder
    }

    /// Closes all channels for good.
    package func closeAllLinks() {
        isStopped = true
        resetLinks()
        peers = [:]
        managerNodes = []
        opening = [:]
        strangers = [:]
    }

    /// Closes all channels, because this node's role has changed; new ones may open.
    package func resetLinks() {
        for node in peers.keys.sorted() { peers[node]?.closeChannel() }
        for number in opening.keys.sorted() { opening[number]?.closeChannel() }
        for number in strangers.keys.sorted() { strangers[number]?.closeChannel() }
        for number in callers.all.keys.sorted() { callers.all[number]?.closeChannel() }
        while let connection = backlog.popFirst() { connection.abort() }
    }

    /// Handles a connection that arrived at the listening port.
    package func acceptConnection(_ connection: any Connection) {
        guard backlog.count < Self.maxBacklog else { return connection.abort() }
        backlog.append(connection)
        if backlogTimer == nil { serveBacklog() }
    }

    private func serveBacklog() {
        backlogTimer = nil
        for _ in 0..<max(0, Self.maxComputing - strangers.values.count(where: \.isComputing)) {
            guard let connection = backlog.popFirst() else { break }
            beginHandshake(over: connection)
        }
        guard !backlog.isEmpty else { return backlog = [] }
        backlogTimer = environment.time.after(.milliseconds(1)) { [weak self] in self?.serveBacklog() }
    }

    private func beginHandshake(over connection: any Connection) {
        guard !isStopped, events?.isManager == true, limiter.admitsConnection(connection.peer, at: environment.time.now)
        else {
            return connection.abort()
        }
        if strangers.count >= Self.maxStrangers, let oldest = strangers.keys.min() {
            strangers.removeValue(forKey: oldest)?.evict()
        }
        let source = connection.peer
        let peer = Peer(accept: connection, environment: environment, authority: self)
        strangers[peer.number] = peer
        peer.onOpen = { [weak self, weak peer] in
            self?.limiter.handshakeEnded(source, isKnown: true)
            if let peer { self?.handshakeFinished(peer) }
        }
        peer.onClosed = { [weak self, weak peer] in
            self?.limiter.handshakeEnded(source)
            if let peer { self?.connectionClosed(peer) }
        }
    }

    /// Dials a node; the outcome is `linkOpened` or `failed`. Fails at once if the node is already being dialled.
    package func dialNode(_ node: NodeID, _ address: String, failed: @escaping () -> Void = {}) {
        guard !isStopped, !dialling.contains(node), let target = SocketAddress(address) else { return failed() }
        dialling.insert(node)
        dialConnection(node, target) { [weak self] isOpen in
            guard let self else { return }
            dialling.remove(node)
            if failedAddresses.count > 4 * StoreLimits.managers { failedAddresses = [:] }
            failedAddresses[address] = isOpen ? nil : environment.time.now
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
        environment.sockets.connect(target, timeout: Self.dialTimeout) { [weak self] result in
            guard let self, !isStopped else { return }
            switch result {
            case .failure(let error):
                logger.debug("\(node.short) can't be reached: \(error)")
                if !isBulk { dialFailures[node] = "\(target) can't be reached: \(error.detail)" }
                outdatedManagers.remove(node)
                done(false)
            case .success(let connection):
                let (epoch, ticketKey) = ticket(for: node)
                var hello = LinkHello(purpose: .node, epoch: epoch, handle: holder.keyring.ticket)
                hello.wantsBulk = isBulk
                let peer = Peer(
                    dial: connection, hello: hello, key: ticketKey, environment: environment, authority: self)
                peer.node = node
                opening[peer.number] = peer
                peer.onOpen = { [weak self, weak peer] in
                    done(true)
                    if let peer { self?.handshakeFinished(peer) }
                }
                peer.onClosed = { [weak self, weak peer] in
                    if !isBulk {
                        self?.dialFailures[node] = "\(target) \(Self.refusal(by: peer))"
                        self?.dialledWithOwnTicket.formSymmetricDifference([node])
                    }
                    if let peer { self?.connectionClosed(peer) }
                    done(false)
                }
            }
        }
    }

    /// This node's ticket for dialling `node`. A manager that was offline lacks the link keys created since, and may
    /// know none of the current managers, so it is dialled with the link key in its own record. But this node's table
    /// may be the outdated one, and that key retired, so each failed handshake switches to the other ticket.
    private func ticket(for node: NodeID) -> (epoch: UInt32, key: SecretBox) {
        let keyring = holder.keyring
        if let epoch = events?.row(of: node)?.confirmedCredential.ticketEpoch, epoch < identity.ticketEpoch,
            !dialledWithOwnTicket.contains(node), let linkKey = events?.linkKey(epoch)
        {
            return (epoch, linkKey.lend { LinkTicket(handle: keyring.ticket, linkKey: $0).key })
        }
        guard let key = keyring.ticketKey else { preconditionFailure("a keyring without a ticket") }
        return (identity.ticketEpoch, key)
    }

    /// Why a connection's handshake did not finish, for people.
    private static func refusal(by peer: Peer?) -> String {
        guard let failure = peer?.failure, failure != .cut else {
            return "closed the connection: it is locked, is not a manager of this cluster, or does not accept this node"
                + ", which may have been removed"
        }
        return "failed the handshake: \(failure)"
    }

    private func handshakeFinished(_ peer: Peer) {
        forgetOpening(peer)
        peer.onClosed = { [weak self, weak peer] in if let peer { self?.connectionClosed(peer) } }
        if peer.isGuest, let hello = peer.hello {
            peer.onMessage = { _ in }
            if let enrol = peer.enrol {
                events?.joinerArrived(enrol, token: hello.handle, peer: peer)
            } else if hello.purpose == .hold {
                events?.holderArrived(peer, of: hello.handle)
                return
            } else if hello.purpose == .pair {
                events?.halfAsked(by: peer)
            } else if hello.purpose == .readmit {
                events?.readmissionAsked(with: hello.handle, peer: peer)
            } else {
                events?.unlockAsked(by: NodeID(reusing: hello.handle), epoch: hello.epoch, peer: peer)
            }
            // One request, one answer: a guest's channel lives no longer than this.
            environment.time.after(.seconds(60)) { [weak peer] in peer?.closeChannel() }
            return
        }
        if case .goodbye(let failure) = peer.access {
            if !peer.isBulk { dialFailures[peer.node] = failure.message }
            warn(failure.message + (failure.advice.isEmpty ? "" : "; try: \(failure.advice)"), about: peer)
            return peer.closeChannel(failure)
        }
        peer.onMessage = { [weak self, weak peer] message in
            guard let self, let peer else { return }
            guard peer.access == .full || message.type.isForRenewal else { return message.wipeSecret() }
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
        if peer.role == .manager { managerNodes.insert(peer.node) }
        events?.linkOpened(peer)
        old?.closeChannel()
    }

    private func forgetOpening(_ peer: Peer) {
        opening[peer.number] = nil
        strangers[peer.number] = nil
    }

    package func weighChannel(_ peer: Peer) {
        guard !peer.isGuest else { return }
        heldBytes += peer.heldBytes - peer.weight
        peer.weight = peer.heldBytes
        guard heldBytes > maxHeldBytes else { return }
        func weight(_ peer: Peer) -> (Int, UInt64) { (peer.weight + (peer.beside.peer?.weight ?? 0), peer.number) }
        let heaviest = peers.values.filter { $0.role == .worker }.max { weight($0) < weight($1) }
        heaviest?.closeChannel(Failure(.unavailable, "this manager has too much data queued for its workers"))
    }

    private func connectionClosed(_ peer: Peer) {
        forgetOpening(peer)
        heldBytes -= peer.weight
        peer.weight = 0
        logLinkEnd(peer)
        guard !peer.isGuest else { return }
        if peers[peer.node] === peer {
            peers[peer.node] = nil
            managerNodes.remove(peer.node)
        }
        events?.linkClosed(peer)
        peers[peer.node]?.lostBulk(peer)
    }

    /// Logs why a link ended.
    private func logLinkEnd(_ peer: Peer) {
        let sentence: String
        if let goodbye = peer.goodbye {
            sentence = "the peer closed the link: \(goodbye.message)"
        } else if peer.hello?.purpose == .join, peer.enrol == nil, peer.failure == .refused || peer.failure == .damaged
        {
            strangeTokens += 1
            sentence = "a join token was refused: it is not one of this cluster"
        } else if let failure = peer.failure, failure != .cut {
            // Every manager that catches up meets such peers; at a leader they are from another cluster's log.
            if failure == .tableBehind, events?.heardLeader != identity.nodeID { return }
            sentence = "a link ended: \(failure)"
        } else {
            return
        }
        warn(sentence, about: peer)
    }

    /// Logs a sentence about a peer, unless it was just logged.
    ///
    /// - Parameter proven: the node whose disk a guest has.
    package func warn(_ sentence: String, about peer: Peer, as proven: NodeID? = nil) {
        guard limiter.isWorthLogging(sentence, of: peer.connection.peer, at: environment.time.now) else { return }
        // An open port attracts many unauthenticated peers, so they are not worth a warning.
        guard let node = proven ?? peer.certified?.nodeID else {
            return logger.info(sentence, ["address": peer.address])
        }
        logger.warning(sentence, ["node": node.description, "address": peer.address])
    }

    /// The channels to other managers, oldest first.
    package var managerPeers: [Peer] {
        managerNodes.compactMap { peers[$0] }.filter { $0.role == .manager }.sorted { $0.number < $1.number }
    }
}
