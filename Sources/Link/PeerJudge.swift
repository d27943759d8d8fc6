import Bytes
import Identity
import Model
import Primitives

/// A node's knowledge of the cluster's other nodes, as a `PeerJudge` reads it.
package protocol NodeTable {
    /// Whether this node keeps the node table. A worker has only certificates to go by.
    var isManager: Bool { get }
    /// Whether this manager hears a leader that is in its table. Without one, its table may be out of date.
    var isLed: Bool { get }
    /// The time as of which this node knows the managers.
    var managersKnownAt: Timestamp { get }
    /// A node's applied row; always `nil` at a worker.
    func row(of node: NodeID) -> Node?
}

/// Decides whether the other end of a handshake gets a channel, and in which role (N1). `proto/README.md` §2.2.
package struct PeerJudge {
    package struct Verdict {
        /// The certificate that the peer proved, whether it is admitted or not; `nil`: it proved none.
        package var certified: CertifiedNode?
        /// The peer's role, which its row decides and not its certificate; or the reason to refuse it.
        package var role: Result<Role, LinkError>
    }

    private let own: NodeID
    private let anchor: Anchor

    package init(own: NodeID, anchor: Anchor) {
        self.own = own
        self.anchor = anchor
    }

    /// Judges the manager that this node dialled.
    ///
    /// - Parameter expected: the node that was meant; none: any manager.
    package func judgeResponder(
        _ payload: ResponderPayload, key: PublicKey, expected: NodeID, _ table: some NodeTable, at time: Timestamp
    ) -> Verdict {
        verdict(on: payload.certificate, payload.issuer, key: key, at: time) { peer throws(LinkError) in
            guard peer.role == .manager else { throw .unauthorised("it is not a manager") }
            guard expected == .none || expected == peer.nodeID || Self.isSuccessor(peer, table) else {
                throw .unauthorised("it is not the expected node")
            }
            guard peer.nodeID != own else { throw .unauthorised("it is this node itself") }
            // The dialled node's ticket is not part of this handshake, so only its key and incarnation are compared.
            guard table.isManager, let row = table.row(of: peer.nodeID) else {
                guard !peer.isExpired else { throw .unauthorised("its certificate has expired") }
                return .manager
            }
            guard row.key == key.bytes else { throw .unauthorised("its key differs from the one in the node table") }
            try Self.checkIncarnation(payload.parameters, against: row)
            return .manager
        }
    }

    /// Judges a node that dialled this manager with the link ticket `ticket`.
    package func judgeInitiator(
        _ payload: InitiatorPayload, key: PublicKey, ticket: Handle, _ table: some NodeTable, at time: Timestamp
    ) -> Verdict {
        verdict(on: payload.certificate, payload.issuer, key: key, at: time) { peer throws(LinkError) in
            guard payload.expected == .none || payload.expected == own else {
                throw .unauthorised("it expected a different node")
            }
            guard peer.nodeID != own else { throw .unauthorised("it is this node itself") }
            // All managers in this table may be gone: without the new ones this manager would never learn of them.
            if peer.role == .manager, !peer.isExpired, !table.isLed, Self.isSuccessor(peer, table) { return .manager }
            let row = table.row(of: peer.nodeID)
            do throws(IdentityError) { try peer.checkListed(against: row, handle: ticket, at: time) } catch {
                throw .unauthorised("\(error)")
            }
            guard let row else { throw .unauthorised("no such node") }
            try Self.checkIncarnation(payload.parameters, against: row)
            // Between managers a current row outweighs the clock, or a cluster that was off for too long would be lost.
            guard !peer.isExpired || row.role == .manager else { throw .unauthorised("its certificate has expired") }
            return row.role
        }
    }

    /// The request of a joiner, if it is for the key that the handshake proved.
    package static func judgeJoiner(_ payload: InitiatorPayload, key: PublicKey) throws(LinkError) -> Enrol {
        guard let enrol = payload.enrol, enrol.key == key.bytes else {
            throw .unauthorised("its join request is missing or invalid")
        }
        return enrol
    }

    /// Checks the chain, then applies `rules` to the node that it certifies.
    private func verdict(
        on certificate: Bytes, _ issuer: Bytes, key: PublicKey, at time: Timestamp,
        rules: (CertifiedNode) throws(LinkError) -> Role
    ) -> Verdict {
        do throws(IdentityError) {
            let peer = try anchor.checkChain(certificate: certificate, issuer: issuer, at: time)
            guard peer.key == key else { throw .certificate("the certificate's key differs from the handshake's") }
            return Verdict(certified: peer, role: Result { () throws(LinkError) in try rules(peer) })
        } catch {
            return Verdict(certified: nil, role: .failure(.unauthorised("\(error)")))
        }
    }

    /// Whether a manager may be too new for this node to know: managers were replaced while this node was away, or its
    /// cluster was recreated. A removed manager's certificate is older than the news of its removal.
    private static func isSuccessor(_ manager: CertifiedNode, _ table: some NodeTable) -> Bool {
        table.row(of: manager.nodeID) == nil
            && manager.issuedAt + Anchor.toleranceSeconds >= table.managersKnownAt.seconds
    }

    private static func checkIncarnation(_ parameters: LinkParameters?, against row: Node) throws(LinkError) {
        guard row.incarnation == .none || row.incarnation == parameters?.incarnation else {
            throw .unauthorised("its state directory is not the one it joined with")
        }
    }
}
