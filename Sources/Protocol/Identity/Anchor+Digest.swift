import Cryptography
import Model

extension Anchor {
    /// Checks a manager's handshake for a joiner or a user, who knows only the digest of one root.
    ///
    /// - Returns: the manager, and the roots from the trusted one on.
    package static func checkManager(
        _ payload: ResponderPayload, key: PublicKey, in clusterID: ClusterID, trusting digest: Digest,
        at time: Timestamp
    ) throws(IdentityError) -> (CertifiedNode, Anchor) {
        let offered = Anchor(clusterID: clusterID, rootKey: payload.rootKey, roots: payload.roots).roots
        // A token of an earlier root still proves the cluster, whose leader can then say that it was rotated.
        let trusted = offered.first { root in
            VerifyingKey(root.key).map { Root.digest(clusterID: clusterID, rootKey: $0).matches(digest) } ?? false
        }
        guard let trusted else { throw .certificate("the token is for another cluster") }
        let anchor = Anchor(clusterID: clusterID, rootKey: trusted.key, roots: [trusted]).extended(by: offered)
        let certified = try anchor.checkChain(certificate: payload.certificate, issuer: payload.issuer, at: time)
        guard certified.key == key, certified.role == .manager else { throw .certificate("it is not a manager") }
        guard certified.isTimely else {
            guard let skew = ClockSkew.seconds(of: payload.parameters?.time ?? .zero, against: time) else {
                throw .certificate("its certificate is not valid now, and has not been renewed yet")
            }
            throw .clock(ClockSkew.sentence(-skew, of: "this host", against: "the manager"))
        }
        return (certified, anchor)
    }
}
