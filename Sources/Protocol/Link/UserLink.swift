import Bytes
import Cryptography
import Identity
import Model

/// The rules that are specific to the link between a user and a manager. `proto/README.md`, "Users".
package enum UserLink {
    package static let hello = LinkHello(purpose: .user, epoch: 0, handle: .none)
    /// A command answers no ping while it waits for a person, or for a reader of its output.
    package static let silenceLimit = Duration.seconds(600)

    /// This key only keeps out peers that don't know the cluster's ID, so no key rotation can lock a user out.
    package static func sharedKey(of cluster: ClusterID) -> SecretBox {
        SecretBox(SecretBytes(copying: BLAKE2b.digest(cluster.bytes, personal: "cncl-user-psk").bytes))
    }

    /// Checks that the responder is a manager of the context's cluster, before the user's key is shown to it.
    ///
    /// - Returns: the digest of the root above its certificate, which the context may trust from now on.
    package static func checkManager(
        _ payload: ResponderPayload, key: PublicKey, for context: UserContext, at time: Timestamp
    ) throws(IdentityError) -> Bytes {
        let (manager, anchor) = try Anchor.checkManager(
            payload, key: key, in: context.clusterID, trusting: Digest(context.rootDigest) ?? .zero, at: time)
        guard let root = anchor.roots.first(where: { $0.epoch == manager.rootEpoch }).flatMap({ VerifyingKey($0.key) })
        else {
            return context.rootDigest
        }
        return Root.digest(clusterID: context.clusterID, rootKey: root).bytes
    }
}
