import Bytes
import Cryptography
import Identity
import Meanings
import Model
import Sealing
import Wire

/// A node that asks to join: its new keys, its signed request, and the identity that it makes of the answer.
package struct Joiner {
    package let token: JoinSecret
    package let nodeKey: AgreementKey
    package var enrol: Enrol
    private let logKey: SecretBox

    /// - Parameters:
    ///   - requested: the node's name, address, availability and description.
    ///   - seed: the same seed and the same request give the same key, by which the leader finds an earlier attempt's row.
    package init(_ requested: Enrol, token: JoinSecret, seed: SecretBox? = nil, from generator: inout SecureGenerator) {
        self.token = token
        let seed = seed ?? SecretBox(Random.secret(32, from: &generator))
        let input = Bytes(
            utf8:
                "\(token.role.rawValue) \(requested.availability.effective.rawValue) \(requested.name) \(requested.address)"
        )
        nodeKey = AgreementKey(
            secret: SecretBox(seed.lend { BLAKE2b.derive(from: $0, input: input, personal: "cncl-join-key") }))
        logKey = SecretBox(Random.secret(32, from: &generator))
        var enrol = requested
        enrol.key = nodeKey.publicKey.bytes
        let digest = seed.lend { BLAKE2b.digest(input, key: $0, personal: "cncl-join-life") }.bytes
        enrol.incarnation = unsafe digest.slice(0..<Incarnation.byteCount).withUnsafeBytes {
            unsafe Incarnation(bytes: $0)
        }
        enrol.level = FeatureLevel.own
        enrol.sign(by: token)
        self.enrol = enrol
    }

    /// Checks a manager's chain against the root in the token, before the node says anything about itself.
    ///
    /// - Returns: the node's own part of the handshake, with its request.
    /// - Throws: `IdentityError` if the other end is not a current manager of the token's cluster.
    package func authorizeManager(
        _ payload: ResponderPayload, key: PublicKey, at time: Timestamp
    ) throws(IdentityError) -> InitiatorPayload {
        let clusterID = payload.parameters?.clusterID ?? .none
        _ = try Anchor.checkManager(payload, key: key, in: clusterID, trusting: token.rootDigest, at: time)
        var own = greeting(at: time)
        own.enrol = enrol
        return own
    }

    /// The node's part of the handshake without its request: enough for a manager to see that the clocks differ.
    package func greeting(at time: Timestamp) -> InitiatorPayload {
        InitiatorPayload {
            $0.parameters = LinkParameters {
                $0.version = 1
                $0.incarnation = enrol.incarnation
                $0.time = time
            }
        }
    }

    /// The first contents of the node's state directory.
    package func makeNode(from answer: EnrolAnswer, at time: Timestamp) -> (NodeIdentity, Keyring) {
        let identity = NodeIdentity {
            $0.version = NodeIdentity.currentVersion
            $0.clusterID = answer.clusterID
            $0.nodeID = answer.nodeID
            $0.member = answer.member
            $0.incarnation = enrol.incarnation
            $0.name = enrol.name
            $0.address = enrol.address
            $0.rootKey = answer.rootKey
            $0.roots = answer.roots
            $0.certificate = answer.certificate
            $0.issuer = answer.issuer
            $0.managers = answer.managers
            $0.managersKnownAt = time
            $0.ticketEpoch = answer.ticketEpoch
        }
        let keyring = Keyring {
            $0.generation = 1
            $0.clusterID = answer.clusterID
            $0.nodeID = answer.nodeID
            $0.nodeKey = nodeKey.secret
            $0.ticket = answer.ticket
            $0.ticketKey = answer.ticketKey
            $0.addLogKey(logKey)
        }
        return (identity, keyring)
    }
}
