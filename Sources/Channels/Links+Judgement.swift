import Bytes
import Identity
import Link
import Logging
import Model
import Primitives
import Seams
import Wire

// MARK: - Admitting peers

extension Links {
    private func parameters() -> LinkParameters {
        LinkParameters {
            $0.version = 1
            $0.clusterID = identity.clusterID
            $0.nodeID = identity.nodeID
            $0.member = identity.member
            $0.incarnation = identity.incarnation
            $0.maxFrame = UInt32(Limits.frameBytes)
            $0.window = UInt32(Limits.initialCredit)
            $0.time = environment.time.wallClock
            $0.level = 1
        }
    }

    package var isWorker: Bool { events?.isManager != true }

    package func isFreshOpening(_ ephemeral: Bytes) -> Bool { gate.isFreshOpening(ephemeral, at: environment.time.now) }

    package func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? {
        guard let events, events.isManager else { return nil }
        let key: SecretBox
        switch hello.purpose {
        case .node:
            guard let linkKey = events.linkKey(hello.epoch) else { return nil }
            key = linkKey.lend { LinkTicket(handle: hello.handle, linkKey: $0).key }
        case .join:
            guard let token = events.joinToken(hello.handle) else { return nil }
            key = token.sharedKey
        }
        let payload = ResponderPayload {
            $0.parameters = parameters()
            $0.certificate = identity.certificate
            $0.issuer = identity.issuer
            $0.rootKey = identity.rootKey
        }
        return (key, payload)
    }

    package func judgeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        guard let events else { throw .refused }
        try applyVerdict(
            to: peer,
            judge.judgeResponder(payload, key: key, expected: peer.node, events, at: environment.time.wallClock))
        return InitiatorPayload {
            $0.parameters = parameters()
            $0.certificate = identity.certificate
            $0.issuer = identity.issuer
            $0.expected = peer.node
        }
    }

    package func judgeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer)
        throws(LinkError)
    {
        guard hello.purpose == .node else {
            (peer.enrol, peer.enrolledBy) = (try PeerJudge.judgeJoiner(payload, key: key), hello)
            return
        }
        guard let events else { throw .refused }
        let verdict = judge.judgeInitiator(
            payload, key: key, ticket: hello.handle, events, at: environment.time.wallClock)
        guard let certified = verdict.certified else { return try applyVerdict(to: peer, verdict) }
        switch (verdict.role, events.row(of: certified.nodeID)) {
        case (.failure, nil) where certified.role == .manager && [.none, identity.nodeID].contains(payload.expected):
            events.managerTurnedAway(certified, peer)
        case (.success, let row?) where certified.isExpired:
            logger.warning("the certificate of manager \(row.name) has expired", ["node": row.id.description])
        default: break
        }
        try applyVerdict(to: peer, verdict)
    }

    private func applyVerdict(to peer: Peer, _ verdict: PeerJudge.Verdict) throws(LinkError) {
        peer.certified = verdict.certified?.nodeID ?? .none
        peer.role = try verdict.role.get()
        peer.node = peer.certified
    }
}
