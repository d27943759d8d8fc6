import Bytes
import Cryptography
import Identity
import Link
import Meanings
import Model
import Platform
import Sealing
import Wire

// MARK: - Admitting peers

extension Links {
    private func parameters(maxFrame: Int) -> LinkParameters {
        LinkParameters {
            $0.version = 1
            $0.clusterID = identity.clusterID
            $0.nodeID = identity.nodeID
            $0.member = identity.member
            $0.incarnation = identity.incarnation
            $0.maxFrame = UInt32(maxFrame)
            $0.window = UInt32(Limits.initialCredit)
            $0.time = environment.time.wallClock
            $0.level = offeredLevel
            $0.address = identity.address
        }
    }

    package var anchor: Anchor? { events.map { PeerAuthorizer(own: identity).anchor($0) } }
    package var isWorker: Bool { events?.isManager != true }

    package func isFreshOpening(_ ephemeral: Bytes) -> Bool {
        limiter.isFreshOpening(ephemeral, at: environment.time.now)
    }

    package func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? {
        guard let events, events.isManager else { return nil }
        let key: SecretBox
        switch hello.purpose {
        case .node, .readmit, .pair:
            guard let linkKey = events.linkKey(hello.epoch) else { return nil }
            let ticketKey = linkKey.lend { LinkTicket(handle: hello.handle, linkKey: $0).key }
            key = hello.purpose == .readmit ? SealedKeyring.deriveReadmissionKey(from: ticketKey) : ticketKey
        case .hold: return events.holdersSlot(of: hello.handle).map { ($0.sharedKey, .ofHeldManager) }
        case .locate: return nil
        case .user: key = UserLink.sharedKey(of: identity.clusterID)
        case .join:
            guard let token = events.joinToken(hello.handle) else { return nil }
            key = token.sharedKey
        case .unlock:
            guard let requestKey = events.unlockRequestKey(of: NodeID(reusing: hello.handle), epoch: hello.epoch) else {
                return nil
            }
            key = requestKey
        }
        let payload = ResponderPayload {
            // The dialler has not shown its role yet, so it is told the limit that holds for every role.
            $0.parameters = parameters(maxFrame: Limits.workerFrameBytes)
            $0.certificate = identity.certificate
            $0.issuer = identity.issuer
            $0.rootKey = identity.rootKey
            $0.isLeaderless = hello.purpose == .user && events.heardLeader == nil
            // A token or a context may name a root under which this manager has no certificate yet.
            $0.roots =
                [.join, .user].contains(hello.purpose) && !events.tableRoots.isEmpty
                ? events.tableRoots : identity.roots
        }
        return (key, payload)
    }

    package func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        guard let events else { throw .refused }
        try applyVerdict(
            to: peer,
            PeerAuthorizer(own: identity).authorizeResponder(
                payload, key: key, expected: peer.node, events, at: environment.time.wallClock))
        return InitiatorPayload {
            $0.parameters = parameters(maxFrame: Limits.frameBytes)
            $0.certificate = identity.certificate
            $0.issuer = identity.issuer
            $0.expected = peer.node
            if events.isManager { $0.roots = identity.roots }
        }
    }

    package func authorizeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer)
        throws(LinkError)
    {
        switch hello.purpose {
        case .join:
            return peer.enrol = try PeerAuthorizer.authorizeJoiner(payload, key: key, at: environment.time.wallClock)
        // The pre-shared key has proved all that a locked manager, or a holder that may be one, can prove.
        case .unlock, .readmit, .hold: return
        // The store looks up the key's user later.
        case .user: return
        case .locate: throw .refused
        case .node, .pair: break
        }
        guard let events else { throw .refused }
        let verdict = PeerAuthorizer(own: identity).authorizeInitiator(
            payload, key: key, ticket: hello.handle, chain: peer.checkedChain, events, at: environment.time.wallClock)
        if case .failure = verdict.admission, let certified = verdict.certified, certified.role == .manager,
            events.row(of: certified.nodeID) == nil, [.none, identity.nodeID].contains(payload.expected)
        {
            events.managerTurnedAway(certified, peer)
        }
        try applyVerdict(to: peer, verdict)
    }

    private func applyVerdict(to peer: Peer, _ verdict: PeerAuthorizer.Verdict) throws(LinkError) {
        peer.certified = verdict.certified
        let admission = try verdict.admission.get()
        peer.role = admission.role
        peer.access = admission.access
        peer.isProvisional = admission.isProvisional
        peer.node = verdict.certified?.nodeID ?? .none
        outdatedManagers.remove(peer.node)
        if peer.parameters.isOfOutdatedNode {
            if admission.role == .manager { outdatedManagers.insert(peer.node) }
            let name = shownName(of: peer.node)
            peer.access = .goodbye(
                admission.role == .manager
                    ? .outdatedManagers([name]) : .outdatedNode(name, level: peer.parameters.level))
        }
        noteClock(of: peer.node, peer.parameters.time)
        if let skew = clockSkew(of: peer.node) {
            warn(ClockSkew.sentence(skew, of: shownName(of: peer.node), against: identity.name), about: peer)
        } else if verdict.certified?.isExpired == true, admission.role == .manager {
            warn("the certificate of manager \(shownName(of: peer.node)) has expired", about: peer)
        }
    }

    private func shownName(of node: NodeID) -> String {
        events?.row(of: node)?.name ?? identity.managers.first { $0.nodeID == node }?.shownName ?? node.short
    }
}

// MARK: - Changes of the table

extension Links {
    /// Applies a change of a node's record to its channel, so that it loses its rights now, and not when a certificate
    /// expires.
    package func recheck(_ node: NodeID) {
        guard let events, let peer = peers[node], peer.isOpen, let certified = peer.certified else { return }
        let admission = PeerAuthorizer.Admission(peer.role, peer.access, isProvisional: peer.isProvisional)
        switch PeerAuthorizer(own: identity).review(certified, admission, events) {
        case .keep(let admission): peer.isProvisional = admission.isProvisional
        case .postpone: peer.closeChannel()
        case .close(let why, let reason): peer.closeChannel(Failure(.denied, why).because(reason))
        case .demote:
            peer.role = .worker
            peer.access = .renewal
            peer.isProvisional = false
            peer.closeBulk()
            environment.time.after(Self.demotionGrace) { [weak peer] in
                peer?.closeChannel(Failure(.denied, "this node is no longer a manager"))
            }
        }
    }

    /// Checks every channel against the node table, which a snapshot has replaced.
    package func recheckAll() {
        for node in peers.keys.sorted() { recheck(node) }
    }

    /// Checks the channels to managers that were admitted ahead of the table.
    package func recheckProvisional() {
        for node in managerPeers.filter(\.isProvisional).map(\.node).sorted() { recheck(node) }
    }
}

// MARK: - Clocks

extension Links {
    /// Records the wall clock that a node has just reported.
    package func noteClock(of node: NodeID, _ time: Timestamp) {
        let now = environment.time.now
        if clocks.count > 2 * StoreLimits.workers { clocks = clocks.filter { peers[$0.key] != nil } }
        clocks[node] = time == .zero ? nil : (time, now)
    }

    /// The seconds by which a node's clock is ahead of this one, as this one is now; `nil`: it is not known to be wrong.
    package func clockSkew(of node: NodeID) -> Int64? {
        guard let (time, at) = clocks[node] else { return nil }
        let age = environment.time.now - at
        guard peers[node] != nil || age < .seconds(30) else { return nil }
        return ClockSkew.seconds(of: time.adding(milliseconds: age.milliseconds), against: environment.time.wallClock)
    }
}
