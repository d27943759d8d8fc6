import Bytes
import Identity
import Model
import Primitives
import Sealing
import Wire

/// A manager's keys and the operations on them; the store never sees the keys.
package final class ManagerKeys {
    let identity: NodeIdentity
    private(set) var keyring: Keyring
    package let nodeKey: AgreementKey
    let issuingKey: SigningKey?
    private var tokens: [Handle: JoinSecret] = [:]

    package init(identity: NodeIdentity, keyring: Keyring) throws(Failure) {
        guard let key = keyring.nodeKey else { throw Failure(.integrity, "the keyring has no node key") }
        self.identity = identity
        self.keyring = keyring
        nodeKey = AgreementKey(secret: key)
        issuingKey = keyring.issuingSeed.map { SigningKey(seed: $0) }
    }

    package var cluster: ClusterKeyring? { keyring.cluster }

    /// Adds the cluster's keys and returns the keyring, which must be written before anything is acknowledged.
    package func adoptClusterKeys(_ cluster: ClusterKeyring) -> Keyring {
        keyring.cluster = cluster
        keyring.generation += 1
        return keyring
    }

    /// The cluster's keys, sealed to another manager; `nil`: this manager lacks them, or the row has no valid key.
    package func sealClusterKeys(to row: Node, from generator: inout SecureGenerator) -> ClusterKeys? {
        guard let cluster, let key = PublicKey(row.key),
            let sealed = try? cluster.sealed(
                to: key, nodeID: row.id, clusterID: identity.clusterID, from: nodeKey, random: &generator)
        else { return nil }
        return ClusterKeys { ($0.nodeID, $0.sealed, $0.commitment) = (row.id, sealed, cluster.commitment.bytes) }
    }

    /// `nil`: the keys were not sealed by `sender` to this manager.
    package func openClusterKeys(_ sent: ClusterKeys, from sender: PublicKey) -> ClusterKeyring? {
        guard sent.nodeID == identity.nodeID else { return nil }
        return try? ClusterKeyring(
            opening: sent.sealed, by: nodeKey, nodeID: identity.nodeID, clusterID: identity.clusterID, sender: sender)
    }

    package func linkKey(_ epoch: UInt32) -> SecretBox? { keyring.cluster?.linkKeys.key(of: epoch) }

    var rootDigest: Digest {
        guard let key = VerifyingKey(identity.rootKey) else { preconditionFailure("an identity without a root key") }
        return Root.digest(clusterID: identity.clusterID, rootKey: key)
    }

    /// The secret ID to which a token's envelope is bound: the token's handle.
    static func place(of handle: Handle) -> SecretID { SecretID(high: handle.high, low: handle.low) }

    /// The token that a handle names; opened once, then cached.
    package func joinToken(_ handle: Handle, in cluster: Cluster?) -> JoinSecret? {
        guard let row = cluster?.tokens.first(where: { $0.handle == handle }) else {
            tokens[handle] = nil
            return nil
        }
        if let known = tokens[handle] { return known }
        guard let keys = keyring.cluster, let envelope = try? ValueEnvelope.decode(row.sealed),
            let secret = try? envelope.open(
                secretID: Self.place(of: handle), clusterID: identity.clusterID, keys: keys),
            // The row may be from a forged backup.
            secret.count == 32, row.role == .worker || row.role == .manager
        else { return nil }
        let token = JoinSecret(role: row.role, rootDigest: rootDigest, handle: handle, secret: SecretBox(secret))
        tokens[handle] = token
        return token
    }

    /// The row of a new token for a role.
    package func makeToken(
        _ role: Role, from generator: inout SecureGenerator
    ) throws(Failure) -> JoinToken {
        let token = JoinSecret(role: role, rootDigest: rootDigest, random: &generator)
        var row = JoinToken()
        row.role = role
        row.handle = token.handle
        row.publicKey = token.signingKey.publicKey.bytes
        row.sealed = try sealValue(token.secret, Self.place(of: token.handle), from: &generator)
        return row
    }

    /// Seals a value for a secret ID under the current payload key.
    private func sealValue(
        _ value: SecretBox, _ secret: SecretID, from generator: inout SecureGenerator
    ) throws(Failure) -> Bytes {
        guard let sealer else { throw .keysAreMissing }
        return sealer.sealValue(value, secret, from: &generator)
    }

    /// The keys that a job needs to seal values; `nil` until the cluster's keys arrive.
    package var sealer: Sealer? {
        guard let keys = keyring.cluster, let key = keys.payloadKeys.key(of: keys.payloadEpoch) else { return nil }
        return Sealer(clusterID: identity.clusterID, keys: keys, key: key, nodeKey: nodeKey)
    }

    /// A digest that only managers can compute, so that a request is bound to its content without revealing it.
    package func digest(of request: Request) -> Bytes {
        guard let key = sealer?.key else { return Bytes() }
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
