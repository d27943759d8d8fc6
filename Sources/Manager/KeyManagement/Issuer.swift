import Bytes
import Cryptography
import Identity
import Meanings
import Model

/// A manager's issuing key with its certificate. It exists only in memory, and is replaced whenever it would end before
/// a certificate that it signs; any leader can make one, since all managers hold the root key.
package struct Issuer {
    package let key: SigningKey
    package let certificate: Bytes
    private let validity: Validity
    private let rootEpoch: UInt32

    private static let leastSeconds: UInt64 = 30 * 86_400

    package init(
        of manager: NodeID, in cluster: Cluster, root: SigningKey, at now: Timestamp,
        from generator: inout SecureGenerator
    ) {
        key = SigningKey(random: &generator)
        validity = Validity(from: now, seconds: max(Self.leastSeconds, 2 * cluster.certificateSeconds))
        rootEpoch = cluster.rootEpoch
        certificate = Root.certify(
            issuingKey: key.publicKey, of: manager, clusterID: cluster.id, serial: Serial(random: &generator),
            epoch: max(1, cluster.certificateEpoch), validity: validity, root: root)
    }

    /// Whether this key may sign a certificate of that validity now.
    func covers(_ certified: Validity, under root: UInt32, at now: Timestamp) -> Bool {
        root == rootEpoch && validity.start <= now.seconds && validity.end >= certified.end
    }
}

extension Cluster {
    /// How long a node's certificate is valid; bounded again here, since the spec may come from a forged backup.
    package var certificateSeconds: UInt64 {
        min((spec ?? ClusterSpec()).effectiveCertificateSeconds, StoreLimits.certificateSeconds.upperBound)
    }

    package func certificateEnd(from start: Timestamp) -> Timestamp {
        Timestamp(seconds: start.seconds + certificateSeconds)
    }
}

extension Credential {
    /// A new serial and ticket for `key`, under the cluster's current root and link key.
    package init(key: Bytes, in cluster: Cluster, from generator: inout SecureGenerator) {
        self.init()
        self.key = key
        serial = Serial(random: &generator)
        ticket = Handle(random: &generator)
        ticketEpoch = cluster.linkEpoch
        rootEpoch = cluster.rootEpoch
    }
}
