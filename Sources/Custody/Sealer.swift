import Bytes
import Model
import Primitives
import Sealing
import Wire

/// Seals and opens values off the loop.
package struct Sealer: Sendable {
    let clusterID: ClusterID
    let keys: ClusterKeyring
    /// The payload key in use.
    let epoch: UInt32
    let key: SecretBox

    /// - Parameter current: an envelope of the same secret; when it holds the same value, nothing is sealed.
    /// - Returns: the envelope; empty: `current` already holds the value.
    package func sealValue(
        _ value: SecretBox, _ secret: SecretID, unless current: Bytes? = nil, from generator: inout SecureGenerator
    ) -> Bytes {
        if let current, envelopeHolds(current, value, secret) { return Bytes() }
        return key.lend { key in
            value.lend { value in
                ValueEnvelope(
                    sealing: value, secretID: secret, clusterID: clusterID, epoch: epoch, payloadKey: key,
                    random: &generator)
            }
        }.encoded()
    }

    /// The number of the last version in `older` that holds the value; `nil`: there is none, or `current` holds it.
    package func outdatedVersion(
        of value: SecretBox, _ secret: SecretID, among older: [SecretVersion], but current: Bytes?
    )
        -> UInt64?
    {
        guard !older.isEmpty, !(current.map { envelopeHolds($0, value, secret) } ?? false) else { return nil }
        return older.last { envelopeHolds($0.sealed, value, secret) }?.number
    }

    private func envelopeHolds(_ envelope: Bytes, _ value: SecretBox, _ secret: SecretID) -> Bool {
        guard let envelope = try? ValueEnvelope.decode(envelope),
            let held = try? envelope.open(secretID: secret, clusterID: clusterID, keys: keys)
        else { return false }
        return value.lend { $0.equals(held) }
    }

    /// Opens a value and seals it to a worker; the plaintext exists only here (D3). `nil`: it can't be opened.
    ///
    /// - Parameter nodeKey: the key by which the worker knows this end of its link.
    package func sealDelivery(
        _ envelope: Bytes, of secret: SecretID, version: UInt64, to task: TaskID, on node: NodeID, sealKey: Bytes,
        nodeKey: AgreementKey, from generator: inout SecureGenerator
    ) -> AssignedValue? {
        guard let recipient = PublicKey(sealKey), let envelope = try? ValueEnvelope.decode(envelope),
            let value = try? envelope.open(secretID: secret, clusterID: clusterID, keys: keys)
        else { return nil }
        let destination = Destination(
            clusterID: clusterID, secretID: secret, version: version, taskID: task, nodeID: node)
        let delivery = try? SealedDelivery(
            sealing: value, to: recipient, from: nodeKey, destination: destination, random: &generator)
        return delivery.map { delivery in
            AssignedValue {
                ($0.taskID, $0.secretID, $0.version, $0.sealed) = (task, secret, version, delivery.encoded())
            }
        }
    }
}
