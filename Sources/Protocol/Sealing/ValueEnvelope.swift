import Bytes
import Cryptography
import Meanings
import Model
import Wire

extension ValueEnvelope {
    private func context(_ clusterID: ClusterID, _ secretID: SecretID, epoch: UInt32) -> Bytes {
        Context("conclave/value/v1\0").with(suite).with(epoch).with(clusterID).with(secretID).with(valueID).bytes
    }

    /// Seals `value`, bound to its secret and cluster, under the payload key of `epoch` (32 bytes). The envelope
    /// reveals only the padded length.
    package init(
        sealing value: borrowing SecretBytes, secretID: SecretID, clusterID: ClusterID, epoch: UInt32,
        payloadKey: borrowing SecretBytes, random generator: inout some RandomNumberGenerator
    ) {
        self.init()
        suite = Self.suite1
        self.epoch = epoch
        valueID = ValueID(random: &generator)
        let context = context(clusterID, secretID, epoch: epoch)
        let wrapping = CommittedKey(from: payloadKey, input: context, personal: "cncl-wrap")
        commitment = wrapping.commitment.bytes
        let secretKey = Random.secret(32, from: &generator)
        wrappedKey = XChaCha.seal(secretKey, associated: context, key: wrapping.key, random: &generator)
        ciphertext = XChaCha.seal(Padding.pad(value), associated: context, key: secretKey, random: &generator)
    }

    /// Opens the envelope and returns the value.
    ///
    /// - Throws: `SealingError`: `refused` also for another secret's or cluster's envelope.
    package func open(
        secretID: SecretID, clusterID: ClusterID, keys: ClusterKeyring
    ) throws(SealingError) -> SecretBytes {
        let secretKey = try unwrapKey(secretID, clusterID, keys)
        let context = context(clusterID, secretID, epoch: valueEpoch == 0 ? epoch : valueEpoch)
        do throws(CryptographyError) {
            return try Padding.unpad(XChaCha.openSecret(ciphertext, associated: context, key: secretKey))
        } catch {
            throw .refused
        }
    }

    /// The value's key wrapped by the payload key of `epoch`. The value itself is not opened.
    package func rewrap(
        secretID: SecretID, clusterID: ClusterID, keys: ClusterKeyring, to epoch: UInt32,
        random generator: inout some RandomNumberGenerator
    ) throws(SealingError) -> Rewrap {
        guard let payloadKey = keys.payloadKeys.key(of: epoch) else { throw .missingKey(epoch: epoch) }
        let secretKey = try unwrapKey(secretID, clusterID, keys)
        let context = context(clusterID, secretID, epoch: epoch)
        let wrapping = payloadKey.lend { CommittedKey(from: $0, input: context, personal: "cncl-wrap") }
        var rewrap = Rewrap {
            $0.secretID = secretID
            $0.valueID = valueID
            $0.epoch = epoch
        }
        rewrap.commitment = wrapping.commitment.bytes
        rewrap.wrappedKey = XChaCha.seal(secretKey, associated: context, key: wrapping.key, random: &generator)
        return rewrap
    }

    private func unwrapKey(
        _ secretID: SecretID, _ clusterID: ClusterID, _ keys: ClusterKeyring
    ) throws(SealingError) -> SecretBytes {
        guard suite == Self.suite1 else { throw .unknownSuite(suite) }
        guard let payloadKey = keys.payloadKeys.key(of: epoch) else { throw .missingKey(epoch: epoch) }
        let context = context(clusterID, secretID, epoch: epoch)
        let wrapping = payloadKey.lend { CommittedKey(from: $0, input: context, personal: "cncl-wrap") }
        do throws(CryptographyError) {
            try wrapping.checkCommitment(commitment)
            let secretKey = try XChaCha.openSecret(wrappedKey, associated: context, key: wrapping.key)
            guard secretKey.count == 32 else { throw CryptographyError.forged }
            return secretKey
        } catch {
            throw .refused
        }
    }
}
