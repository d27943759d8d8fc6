import Bytes
import Identity
import Model
import Primitives
import Wire

/// A manager's issuing key with its certificate. It exists only in memory, and is replaced whenever it would end before
/// a certificate that it signs; any leader can make one, since all managers hold the root key.
struct Issuer {
    let key: SigningKey
    let certificate: Bytes
    private let validity: Validity
    private let rootEpoch: UInt32

    private static let leastSeconds: UInt64 = 30 * 86_400

    init(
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
    var certificateSeconds: UInt64 {
        min((spec ?? ClusterSpec()).effectiveCertificateSeconds, StoreLimits.certificateSeconds.upperBound)
    }

    func certificateEnd(from start: Timestamp) -> Timestamp { Timestamp(seconds: start.seconds + certificateSeconds) }
}

extension Credential {
    /// A new serial and ticket for `key`, under the cluster's current root and link key.
    init(key: Bytes, in cluster: Cluster, from generator: inout SecureGenerator) {
        self.init()
        (self.key, serial, ticket) = (key, Serial(random: &generator), Handle(random: &generator))
        (ticketEpoch, rootEpoch) = (cluster.linkEpoch, cluster.rootEpoch)
    }
}
