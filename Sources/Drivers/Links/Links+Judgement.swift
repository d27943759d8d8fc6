import Bytes
import Identity
import Link
import Logging
import Model
import Primitives
import Seams
import Wire

// MARK: - Who may come in

extension Links {
    private func parameters() -> LinkParameters {
        var parameters = LinkParameters()
        parameters.version = 1
        parameters.clusterID = identity.clusterID
        parameters.nodeID = identity.nodeID
        parameters.member = identity.member
        parameters.incarnation = identity.incarnation
        parameters.maxFrame = UInt32(Limits.frameBytes)
        parameters.window = UInt32(Multiplexer.initialCredit)
        parameters.time = environment.time.wallClock
        parameters.level = 1
        return parameters
    }

    var isWorker: Bool { events?.isManager != true }

    func isFreshOpening(_ ephemeral: Bytes) -> Bool { gate.isFreshOpening(ephemeral, at: environment.time.now) }

    func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? {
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
        var payload = ResponderPayload()
        payload.parameters = parameters()
        payload.certificate = identity.certificate
        payload.issuer = identity.issuer
        payload.rootKey = identity.rootKey
        return (key, payload)
    }

    func judgeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError) -> InitiatorPayload {
        let certified = try check(payload.certificate, payload.issuer, key: key)
        peer.certified = certified.nodeID
        guard certified.role == .manager else { throw .unauthorised("it is not a manager") }
        guard peer.node == .none || peer.node == certified.nodeID || isSuccessor(certified) else {
            throw .unauthorised("it is not the expected node")
        }
        guard certified.nodeID != identity.nodeID else { throw .unauthorised("it is this node itself") }
        // A manager holds the other against its table; the dialled one's ticket is not part of this handshake.
        let row = events?.isManager == true ? events?.row(of: certified.nodeID) : nil
        guard row != nil || !certified.isExpired else { throw .unauthorised("its certificate has expired") }
        if let row {
            guard row.key == key.bytes else { throw .unauthorised("its key differs from the one in the node table") }
            guard row.incarnation == .none || row.incarnation == peer.parameters.incarnation else {
                throw .unauthorised("its state directory is not the one it joined with")
            }
        }
        peer.node = certified.nodeID
        peer.role = .manager
        var own = InitiatorPayload()
        own.parameters = parameters()
        own.certificate = identity.certificate
        own.issuer = identity.issuer
        own.expected = certified.nodeID
        return own
    }

    /// Whether a manager may be one that this node has not heard of yet: managers were replaced while it was away, or its
    /// cluster began anew. One that was removed is older than the news of it.
    private func isSuccessor(_ manager: CertifiedNode) -> Bool {
        guard let events, events.row(of: manager.nodeID) == nil else { return false }
        return manager.issuedAt + Anchor.toleranceSeconds >= events.managersKnownAt.seconds
    }

    func judgeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer) throws(LinkError) {
        if hello.purpose == .join {
            guard let enrol = payload.enrol, enrol.key == key.bytes else {
                throw .unauthorised("its join request is missing or invalid")
            }
            peer.enrol = enrol
            peer.enrolledBy = hello
            return
        }
        let certified = try check(payload.certificate, payload.issuer, key: key)
        peer.certified = certified.nodeID
        guard payload.expected == .none || payload.expected == identity.nodeID else {
            throw .unauthorised("it expected a different node")
        }
        guard certified.nodeID != identity.nodeID else { throw .unauthorised("it is this node itself") }
        if certified.role == .manager, !certified.isExpired, events?.isLed == false, isSuccessor(certified) {
            // All managers that this one knows may be gone: without the new ones it would never hear of them.
            peer.node = certified.nodeID
            peer.role = .manager
            return
        }
        let row = events?.row(of: certified.nodeID)
        if row == nil, certified.role == .manager { events?.managerTurnedAway(certified, peer) }
        do throws(IdentityError) {
            try certified.checkListed(against: row, handle: hello.handle, at: environment.time.wallClock)
        } catch {
            throw .unauthorised("\(error)")
        }
        guard let row else { throw .unauthorised("no such node") }
        guard row.incarnation == .none || row.incarnation == peer.parameters.incarnation else {
            throw .unauthorised("its state directory is not the one it joined with")
        }
        peer.node = certified.nodeID
        peer.role = row.role
        if certified.isExpired {
            // Between managers a current row counts more than the clock, or a cluster left off too long were lost.
            guard row.role == .manager else { throw .unauthorised("its certificate has expired") }
            logger.warning("the certificate of manager \(row.name) has expired", ["node": row.id.description])
        }
    }

    private func check(_ certificate: Bytes, _ issuer: Bytes, key: PublicKey) throws(LinkError) -> CertifiedNode {
        do throws(IdentityError) {
            let certified = try anchor.checkChain(
                certificate: certificate, issuer: issuer, at: environment.time.wallClock)
            guard certified.key == key else { throw .certificate("the certificate's key differs from the handshake's") }
            return certified
        } catch {
            throw .unauthorised("\(error)")
        }
    }
}
