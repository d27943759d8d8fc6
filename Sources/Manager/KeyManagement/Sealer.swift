import Bytes
import Certificates
import Cryptography
import Meanings
import Model
import Sealing
import Wire

/// Seals and opens values off the loop.
package struct Sealer: Sendable {
    let clusterID: ClusterID
    let keys: ClusterKeyring
    /// The payload key in use.
    let epoch: UInt32
    let key: SecretBox
    /// Keys the digests of values, and never rotates; `nil`: the payload key does, as below level 14.
    let lastingKey: SecretBox?

    /// The most random bytes that an envelope or a delivery needs, for IDs, keys and nonces.
    package static let randomBytes = 96

    /// `nil`: `keys` have no payload key of `epoch`.
    package init?(_ clusterID: ClusterID, keys: ClusterKeyring, epoch: UInt32, lastingKey: SecretBox? = nil) {
        guard let key = keys.payloadKeys.key(of: epoch) else { return nil }
        self.clusterID = clusterID
        self.keys = keys
        self.epoch = epoch
        self.key = key
        self.lastingKey = lastingKey
    }

    /// - Parameters:
    ///   - current: an envelope of the same secret; when it holds the same value, nothing is sealed.
    ///   - repeatable: the versions that the store compares the value with.
    ///   - publicKey: of a generated key pair.
    /// - Returns: the envelope; empty: `current` already holds the value.
    package func sealValue(
        _ value: SecretBox, _ secret: SecretID, unless current: Bytes? = nil, among repeatable: [StoredVersion] = [],
        publicKey: Bytes = Bytes(), template: TemplateNames? = nil, from generator: inout SecureGenerator
    ) -> Bytes {
        if let current, envelopeHolds(current, value, secret) { return Bytes() }
        var envelope = key.lend { key in
            value.lend { value in
                ValueEnvelope(
                    sealing: value, secretID: secret, clusterID: clusterID, epoch: epoch, payloadKey: key,
                    random: &generator)
            }
        }
        let equal = olderEnvelope(of: value, secret, among: repeatable)
        envelope.digest = equal?.digest.copied() ?? digest(of: value, secret)
        envelope.hasLastingDigest = equal == nil && lastingKey != nil
        envelope.certificateEnd = Timestamp(
            rawValue: UInt64(clamping: unsafe value.borrow { unsafe CertificateEnd.find(in: $0) } ?? 0))
        if envelope.certificateEnd != .zero {
            envelope.certificateWarning = Timestamp(
                rawValue: UInt64(clamping: unsafe value.borrow { unsafe CertificateEnd.findWarning(in: $0) } ?? 0))
        }
        envelope.publicKey = publicKey
        envelope.template = template
        return envelope.encoded()
    }

    /// Only those who could open the value can test a guess against its digest, and no two secrets share one.
    private func digest(of value: SecretBox, _ secret: SecretID) -> Bytes {
        let id = secret.bytes
        let digestKey = (lastingKey ?? key).lend { BLAKE2b.derive(from: $0, input: id, personal: "cncl-same-key") }
        let whole = unsafe value.borrow { unsafe BLAKE2b.digest($0, key: digestKey, personal: "cncl-same") }
        return Bytes(Array(whole.bytes.prefix(16)))
    }

    /// An equal version whose digest has another key than a new one, so that only opening can recognise it.
    private func olderEnvelope(of value: SecretBox, _ secret: SecretID, among versions: [StoredVersion])
        -> ValueEnvelope?
    {
        for version in versions.reversed() {
            guard let envelope = try? ValueEnvelope.decode(version.sealed), !envelope.digest.isEmpty,
                !envelope.hasLastingDigest, lastingKey != nil || envelope.epoch != epoch || envelope.valueEpoch != 0,
                envelopeHolds(version.sealed, value, secret)
            else { continue }
            return envelope
        }
        return nil
    }

    /// The number of the last version in `older` that holds the value; `nil`: there is none, or `current` holds it.
    package func outdatedVersion(
        of value: SecretBox, _ secret: SecretID, among older: [StoredVersion], but current: Bytes?
    )
        -> UInt64?
    {
        guard !older.isEmpty, !(current.map { envelopeHolds($0, value, secret) } ?? false) else { return nil }
        return older.last { envelopeHolds($0.sealed, value, secret) }?.number
    }

    private func envelopeHolds(_ envelope: Bytes, _ value: SecretBox, _ secret: SecretID) -> Bool {
        openValue(envelope, of: secret) == value
    }

    /// A value in locked memory; `nil`: it can't be opened.
    package func openValue(_ envelope: Bytes, of secret: SecretID) -> SecretBox? {
        guard let value = try? ValueEnvelope.decode(envelope).open(secretID: secret, clusterID: clusterID, keys: keys)
        else {
            return nil
        }
        return SecretBox(value)
    }

    package typealias UntriedLogin = (envelope: Bytes, version: UInt64)

    /// Opens a value and seals it to a worker; the plaintext exists only here (D3). `nil`: it can't be opened.
    ///
    /// - Parameters:
    ///   - untried: a registry login that goes along, in a `LoginPair`.
    ///   - nodeKey: the key by which the worker knows this end of its link.
    package func sealDelivery(
        _ envelope: Bytes, untried: UntriedLogin? = nil, of secret: SecretID, version: UInt64, to task: TaskID,
        on node: NodeID, sealKey: Bytes, nodeKey: AgreementKey, from generator: inout SecureGenerator
    ) -> AssignedValue? {
        guard let recipient = PublicKey(sealKey), var value = openValue(envelope, of: secret) else { return nil }
        if let untried, let login = openValue(untried.envelope, of: secret),
            case let both = LoginPair(stored: value, untried: login, version: untried.version).value,
            both.count < StoreLimits.secretBytes
        {
            value = both
        }
        let destination = Destination(
            clusterID: clusterID, secretID: secret, version: version, taskID: task, nodeID: node)
        let delivery = value.lend {
            try? SealedDelivery(sealing: $0, to: recipient, from: nodeKey, destination: destination, random: &generator)
        }
        return delivery.map { delivery in
            AssignedValue {
                $0.taskID = task
                $0.secretID = secret
                $0.version = version
                $0.sealed = delivery.encoded()
            }
        }
    }
}
