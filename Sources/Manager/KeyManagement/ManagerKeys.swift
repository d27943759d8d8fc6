import Bytes
import Cryptography
import Identity
import ManagerState
import Meanings
import Model
import Sealing
import Store
import Wire

/// A manager's operations with the keys of its `KeyHolder`. The store says which epochs are in use, and never sees a key.
package final class ManagerKeys {
    package let holder: KeyHolder
    private var tokens: [Handle: JoinSecret] = [:]
    private var issuer: Issuer?
    /// Derived once, since every request needs it.
    private var requestKey: SecretBox?

    package init(_ holder: KeyHolder) { self.holder = holder }

    package var identity: NodeIdentity { holder.identity }
    package var cluster: ClusterKeyring? { holder.keyring.cluster }

    package func holds(_ named: [KeyEpoch]) -> Bool { cluster?.holds(named) ?? false }
    package func linkKey(_ epoch: UInt32) -> SecretBox? { cluster?.linkKeys.key(of: epoch) }
    package func unlockKey(_ epoch: UInt32) -> UnlockKey? { cluster?.unlockKeys.key(of: epoch).map(UnlockKey.init) }
    func rootKey(_ epoch: UInt32) -> SigningKey? { cluster?[.root].key(of: epoch).map { SigningKey(seed: $0) } }

    /// The keys that a job needs to seal values; `nil` until the payload key in use has arrived.
    package func sealer(for state: Cluster?) -> Sealer? {
        guard let keys = cluster, let epoch = state?.payloadEpoch else { return nil }
        let isLasting = state?.level ?? 0 >= 14
        return Sealer(holder.keyring.clusterID, keys: keys, epoch: epoch, lastingKey: isLasting ? digestKey : nil)
    }

    private var digestKey: SecretBox? {
        if requestKey == nil { requestKey = cluster?.requestKey }
        return requestKey
    }

    /// A digest that only managers can compute, so that a request is bound to its content without revealing it.
    package func digest(of request: Request) -> Bytes {
        guard let key = digestKey else { return Bytes() }
        let encoded = Request { $0.operation = request.operation }.encodedSecret()
        return unsafe encoded.borrow { content in
            key.lend { key in
                let inner = unsafe BLAKE2b.digest(content)
                return BLAKE2b.digest(inner.bytes, key: key, personal: "cncl-request").bytes.slice(
                    0..<Request.digestBytes
                )
                .copied()
            }
        }
    }
}

// MARK: - Between managers

extension ManagerKeys {
    /// The keys of one link's handshake. A link outlives renewals, so they may be older than the rows' keys.
    package typealias LinkKeys = (own: AgreementKey, other: PublicKey)

    /// The cluster's keys, sealed to another manager; `nil`: this manager lacks some of them.
    ///
    /// - Parameter state: the leader's cluster, whose named keys are sent; `nil`: all keys that are here.
    package func sealClusterKeys(
        of state: Cluster?, to node: NodeID, over link: LinkKeys, from generator: inout SecureGenerator
    ) -> ClusterKeys? {
        guard var keys = cluster else { return nil }
        if let named = state?.keyState?.keys {
            guard keys.holds(named) else { return nil }
            keys = keys.keeping(named)
        }
        guard
            let sealed = try? keys.sealed(
                to: link.other, nodeID: node, clusterID: identity.clusterID, from: link.own, random: &generator)
        else { return nil }
        return ClusterKeys {
            $0.nodeID = node
            $0.sealed = sealed
            $0.commitment = state?.keyringCommitment ?? Bytes()
            $0.lock = state?.lock
        }
    }

    /// `nil`: the keys were not sealed to this manager by the other end of the link.
    package func openClusterKeys(_ sent: ClusterKeys, over link: LinkKeys) -> ClusterKeyring? {
        guard sent.nodeID == identity.nodeID else { return nil }
        return try? ClusterKeyring(
            opening: sent.sealed, by: link.own, nodeID: identity.nodeID, clusterID: identity.clusterID,
            sender: link.other)
    }
}

extension Keyring {
    /// Adds cluster keys, and takes over a lock policy that is newer and whose unlock key is here.
    package mutating func addClusterKeys(_ keys: ClusterKeyring, lock policy: LockPolicy?) {
        var merged = cluster ?? keys
        merged.addKeys(of: keys)
        cluster = merged
        if let policy, policy.revision >= lock?.revision ?? .zero { adoptLock(policy) }
    }

    /// Takes over a lock policy, unless its unlock key is missing: the keyring would be written without a lock.
    package mutating func adoptLock(_ policy: LockPolicy?) {
        guard let epoch = policy?.epoch, epoch != 0 else { return lock = policy }
        if cluster?.unlockKeys.key(of: epoch) != nil { lock = policy }
    }
}

// MARK: - Tokens

extension ManagerKeys {
    private func rootDigest(of state: Cluster) -> Digest {
        Root.digest(clusterID: state.id, rootKey: VerifyingKey(state.rootKey) ?? .zero)
    }

    /// The token that a handle names, even if it is no longer valid; opened once, then cached.
    package func joinToken(_ handle: Handle, in state: Cluster?) -> JoinSecret? {
        guard let state, let row = state.tokens.first(where: { $0.handle == handle }) else { return nil }
        if let known = tokens[handle] { return known }
        guard let keys = cluster, let envelope = try? ValueEnvelope.decode(row.sealed),
            let secret = try? envelope.open(secretID: row.secretID, clusterID: identity.clusterID, keys: keys),
            // The row may be from a forged backup.
            secret.count == 32, row.role == .worker || row.role == .manager
        else { return nil }
        let token = JoinSecret(
            role: row.role, rootDigest: rootDigest(of: state), handle: handle, secret: SecretBox(secret))
        tokens = tokens.filter { known, _ in state.tokens.contains { $0.handle == known } }
        tokens[handle] = token
        return token
    }

    /// The row of a new token for a role.
    package func makeToken(
        _ role: Role, in state: Cluster?, from generator: inout SecureGenerator
    ) throws(Failure) -> JoinToken {
        guard let state, let sealer = sealer(for: state) else { throw .keysAreMissing }
        let token = JoinSecret(role: role, rootDigest: rootDigest(of: state), random: &generator)
        var row = JoinToken()
        row.role = role
        row.handle = token.handle
        row.publicKey = token.signingKey.publicKey.bytes
        row.sealed = sealer.sealValue(token.secret, row.secretID, from: &generator)
        return row
    }
}

// MARK: - Certificates

extension ManagerKeys {
    /// The certificate and ticket of a row's newest credential. The row is committed first, so the same row always
    /// gives an equivalent answer, from any leader.
    package func issueIdentity(
        for row: Node, _ view: some ManagerView, from generator: inout SecureGenerator
    ) throws(Failure) -> EnrolAnswer {
        let store = view.store
        guard let state = store.cluster, let key = PublicKey(row.key), let linkKey = linkKey(row.ticketEpoch),
            row.certificateEnd > row.certificateStart
        else { throw Failure(.unavailable, "this manager can't issue certificates yet", try: "again in a second") }
        let validity = Validity(
            from: row.certificateStart, seconds: row.certificateEnd.seconds - row.certificateStart.seconds)
        if issuer?.covers(validity, under: state.rootEpoch, at: view.wallClock) != true {
            guard let root = rootKey(state.rootEpoch) else { throw .keysAreMissing }
            issuer = Issuer(of: identity.nodeID, in: state, root: root, at: view.wallClock, from: &generator)
        }
        var answer = EnrolAnswer()
        answer.nodeID = row.id
        answer.member = row.member
        answer.role = row.role
        answer.clusterID = state.id
        answer.rootKey = state.rootKey
        answer.roots = state.roots
        answer.certificate =
            issuer?.key.certify(
                node: row.id, role: row.role, key: key, clusterID: state.id, serial: row.serial,
                epoch: max(1, state.certificateEpoch), validity: validity, revision: row.certifiedAt) ?? Bytes()
        answer.issuer = issuer?.certificate ?? Bytes()
        answer.ticket = row.ticket
        answer.ticketEpoch = row.ticketEpoch
        answer.ticketKey = linkKey.lend { LinkTicket(handle: row.ticket, linkKey: $0).key }
        answer.managers = store.managerAddresses
        return answer
    }
}
