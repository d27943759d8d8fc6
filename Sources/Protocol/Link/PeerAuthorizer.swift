import Bytes
import Cryptography
import Identity
import Meanings
import Model

/// A node's knowledge of the cluster's other nodes, as a `PeerAuthorizer` reads it.
package protocol NodeTable {
    /// Whether this node keeps the node table. A worker has only certificates to go by.
    var isManager: Bool { get }
    /// The leader that this manager hears and has in its table. Without one, its table may be out of date.
    var heardLeader: NodeID? { get }
    /// The last entry that the table reflects; zero at a worker.
    var tableIndex: Index { get }
    /// The cluster's roots, as far as the table has them.
    var tableRoots: [RootTransition] { get }
    /// A node's applied row; always `nil` at a worker.
    func row(of node: NodeID) -> Node?
}

/// Decides whether the other end of a handshake gets a channel, in which role, and for what (N1).
/// `proto/README.md` §2.2.
///
/// The row decides, not the clock. A certificate names the entry that issued it, so a node can tell a peer that its
/// table has not heard of yet from one that the table has dropped.
package struct PeerAuthorizer {
    /// How much an admitted peer may do.
    package enum Access: Equatable, Sendable {
        case full
        /// One end's certificate must be renewed before anything else.
        case renewal
        /// The channel opens only so that both ends learn this reason.
        case goodbye(Failure)
    }

    package struct Admission: Equatable, Sendable {
        /// The row decides the role; the certificate can only lower it.
        package var role: Role
        package var access = Access.full
        /// Whether the peer was admitted by its certificate alone, and must be compared with its row later.
        package var isProvisional = false

        package init(_ role: Role, _ access: Access = .full, isProvisional: Bool = false) {
            self.role = role
            self.access = access
            self.isProvisional = isProvisional
        }
    }

    package typealias Chain = Result<CertifiedNode, IdentityError>

    package struct Verdict {
        /// The certificate that the peer proved, whether it is admitted or not; `nil`: it proved none.
        package var certified: CertifiedNode?
        package var admission: Result<Admission, LinkError>
    }

    /// The fate of an open channel, once the table has changed.
    package enum Review: Equatable {
        case keep(Admission)
        /// The peer is no longer a manager: it may only renew, and its channel ends shortly.
        case demote
        /// The channel ends without a complaint: the peer can dial again once this table has caught up.
        case postpone
        case close(String, FailureReason = .unspecified)
    }

    private let own: NodeIdentity

    package init(own: NodeIdentity) { self.own = own }

    /// Authorizes the manager that this node dialled.
    ///
    /// - Parameter expected: the node that was meant; none: any manager.
    package func authorizeResponder(
        _ payload: ResponderPayload, key: PublicKey, expected: NodeID, _ table: some NodeTable, at time: Timestamp
    ) -> Verdict {
        let anchor = anchor(table).extended(by: payload.roots)
        return verdict(on: Self.checkChain(payload.certificate, payload.issuer, anchor, at: time), key: key) {
            peer throws(LinkError) in
            guard peer.role == .manager else { throw .unauthorised("it is not a manager") }
            let known = own.managers.first { $0.nodeID == peer.nodeID }
            // Two clusters that were restored from one backup count the same entries, so there the time must tell.
            let isNewer = peer.revision > own.managers.listedAt || peer.issuedAt > own.managersKnownAt.seconds
            guard expected == .none || expected == peer.nodeID || isNewer || known != nil else {
                throw .unauthorised("it is not the expected node")
            }
            guard table.isManager else {
                try checkRoot(of: peer)
                return Admission(.manager, try access(to: peer, known: known, payload.parameters, at: time))
            }
            if try isAheadOfTable(peer, table) { return Admission(.manager, isProvisional: true) }
            guard try listedRole(of: peer, ticket: nil, payload.parameters, table) == .manager else {
                throw .unauthorised("it is no longer a manager")
            }
            return Admission(.manager)
        }
    }

    /// The roots that this node trusts before a peer offers newer ones.
    package func anchor(_ table: some NodeTable) -> Anchor { Anchor(own).extended(by: table.tableRoots) }

    /// Checks the signatures of a dialler's chain: most of an authorization's work, and none that needs the table.
    package static func checkChain(
        of payload: InitiatorPayload, _ anchor: Anchor, at time: Timestamp, memo: IssuerMemo? = nil
    ) -> Chain {
        checkChain(payload.certificate, payload.issuer, anchor.extended(by: payload.roots), at: time, memo: memo)
    }

    /// Authorizes a node that dialled this manager with the link ticket `ticket`.
    ///
    /// - Parameter chain: the result of `checkChain` for this payload, if that was done off the loop.
    package func authorizeInitiator(
        _ payload: InitiatorPayload, key: PublicKey, ticket: Handle, chain: Chain? = nil, _ table: some NodeTable,
        at time: Timestamp
    ) -> Verdict {
        verdict(on: chain ?? Self.checkChain(of: payload, anchor(table), at: time), key: key) {
            peer throws(LinkError) in
            guard payload.expected == .none || payload.expected == own.nodeID else {
                throw .unauthorised("it expected a different node")
            }
            if try isAheadOfTable(peer, table) { return Admission(.manager, isProvisional: true) }
            // The cluster that the row was restored from may have renewed the certificate after the backup.
            let row = table.row(of: peer.nodeID) ?? Node()
            if row.restored, peer.revision > row.certifiedAt, row.incarnation == payload.parameters?.incarnation {
                return Admission(.worker, .renewal)
            }
            // Managers need each other for every renewal, so no certificate of a current row keeps them apart.
            if try listedRole(of: peer, ticket: ticket, payload.parameters, table) == .manager {
                return Admission(.manager)
            }
            let isCurrent =
                peer.isTimely && peer.revision >= row.roleSince && peer.rootEpoch >= table.tableRoots.last?.epoch ?? 0
            return Admission(.worker, isCurrent ? .full : .renewal)
        }
    }

    /// The request of a joiner, if it is for the key that the handshake proved.
    package static func authorizeJoiner(
        _ payload: InitiatorPayload, key: PublicKey, at time: Timestamp
    ) throws(LinkError) -> Enrol {
        if let enrol = payload.enrol, enrol.key == key.bytes { return enrol }
        guard let skew = ClockSkew.seconds(of: payload.parameters?.time ?? .zero, against: time) else {
            throw .unauthorised("its join request is missing or invalid")
        }
        throw .unauthorised("it can't join: " + ClockSkew.sentence(skew, of: "that host", against: "this one"))
    }

    /// Compares an open channel with the table as it is now. A renewal changes nothing: the channel keeps its keys.
    package func review(_ peer: CertifiedNode, _ admission: Admission, _ table: some NodeTable) -> Review {
        let row = table.row(of: peer.nodeID)
        var admission = admission
        if admission.isProvisional {
            if peer.revision > table.tableIndex || peer.revision == .zero && row == nil {
                // The leader brings the table up to date; any other peer can dial again once that is done.
                let isNeeded = table.heardLeader.map { $0 == peer.nodeID } ?? true
                return isNeeded ? .keep(admission) : .postpone
            }
            do throws(IdentityError) { try peer.checkListed(against: row, handle: nil) } catch {
                return .close("\(error)")
            }
            admission.isProvisional = false
        }
        guard let row else { return .close(Failure.nodeRemoved.message, .nodeRemoved) }
        return admission.role == .manager && Self.role(of: peer, row) != .manager ? .demote : .keep(admission)
    }
}

// MARK: - Rules

extension PeerAuthorizer {
    private static func checkChain(
        _ certificate: Bytes, _ issuer: Bytes, _ anchor: Anchor, at time: Timestamp, memo: IssuerMemo? = nil
    ) -> Chain {
        Result { () throws(IdentityError) in
            try anchor.checkChain(certificate: certificate, issuer: issuer, at: time, memo: memo)
        }
    }

    /// Applies `rules` to the node that a checked chain certifies.
    private func verdict(on chain: Chain, key: PublicKey, rules: (CertifiedNode) throws(LinkError) -> Admission)
        -> Verdict
    {
        do throws(IdentityError) {
            let peer = try chain.get()
            guard peer.key == key else { throw .certificate("the certificate's key differs from the handshake's") }
            guard peer.nodeID != own.nodeID else { throw .certificate("it is this node itself") }
            return Verdict(certified: peer, admission: Result { () throws(LinkError) in try rules(peer) })
        } catch {
            return Verdict(certified: nil, admission: .failure(.unauthorised("\(error)")))
        }
    }

    /// Whether a manager's certificate is newer than this manager's table, which only a leader can bring up to date.
    ///
    /// - Throws: if the list of managers, which a start does not set back as it does the table, has dropped the peer.
    private func isAheadOfTable(_ peer: CertifiedNode, _ table: some NodeTable) throws(LinkError) -> Bool {
        // The leader itself dials again for a snapshot, with the certificate that it has by then.
        guard peer.role == .manager, table.heardLeader ?? peer.nodeID == peer.nodeID else { return false }
        let isKnown = own.managers.contains { $0.nodeID == peer.nodeID }
        let listedAt = own.managers.listedAt
        guard isKnown || listedAt <= table.tableIndex || peer.revision > listedAt else {
            throw .unauthorised("it is no longer a manager")
        }
        // Certificates of earlier versions name no entry.
        guard peer.revision > table.tableIndex || peer.revision == .zero && isKnown && table.row(of: peer.nodeID) == nil
        else { return false }
        try checkRoot(of: peer)
        return true
    }

    /// Without a row to compare, a root counts only while some manager may still have a certificate under it.
    private func checkRoot(of peer: CertifiedNode) throws(LinkError) {
        guard peer.rootEpoch >= own.managers.leastRootEpoch else {
            throw .unauthorised("its certificate is from a root that was rotated")
        }
    }

    private func listedRole(
        of peer: CertifiedNode, ticket: Handle?, _ parameters: LinkParameters?, _ table: some NodeTable
    ) throws(LinkError) -> Role {
        let row = table.row(of: peer.nodeID)
        do throws(IdentityError) { try peer.checkListed(against: row, handle: ticket) } catch {
            throw peer.revision > table.tableIndex ? .tableBehind : .unauthorised("\(error)")
        }
        guard let row, row.incarnation == .none || row.incarnation == parameters?.incarnation else {
            throw .unauthorised("its state directory is not the one it joined with")
        }
        return Self.role(of: peer, row)
    }

    private static func role(of peer: CertifiedNode, _ row: Node) -> Role {
        row.role == .manager && peer.role == .manager && peer.revision >= row.roleSince ? .manager : .worker
    }

    /// A worker has no table, so a manager's certificate must be valid, unless the worker knew that very key.
    private func access(
        to peer: CertifiedNode, known: ManagerAddress?, _ parameters: LinkParameters?, at time: Timestamp
    ) throws(LinkError) -> Access {
        if peer.isTimely { return .full }
        let state = peer.isExpired ? "has expired" : "is not valid yet"
        if let skew = ClockSkew.seconds(of: parameters?.time ?? .zero, against: time) {
            let manager = known?.shownName ?? peer.nodeID.short
            return .goodbye(
                Failure(
                    .denied,
                    ClockSkew.sentence(-skew, of: own.name, against: manager) + ", so for \(own.name) the certificate "
                        + "of \(manager) \(state)", try: ClockSkew.advice))
        }
        guard known?.key == peer.key.bytes else { throw .unauthorised("its certificate \(state)") }
        return .renewal
    }
}
