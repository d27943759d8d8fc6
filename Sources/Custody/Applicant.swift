import Bytes
import Identity
import Model
import Primitives
import Sealing
import Wire

/// A node that asks to join: its new keys, its signed request, and the identity that it makes of the answer.
package struct Applicant {
    package let token: JoinSecret
    package let nodeKey: AgreementKey
    package let enrol: Enrol
    /// Only a manager has one.
    private let issuingSeed: SecretBox?
    private let logKey: SecretBox

    /// - Parameter wish: the node's name, address, availability and description.
    package init(_ wish: Enrol, token: JoinSecret, from generator: inout SecureGenerator) {
        self.token = token
        nodeKey = AgreementKey(random: &generator)
        issuingSeed = token.role == .manager ? SecretBox(Random.secret(32, from: &generator)) : nil
        logKey = SecretBox(Random.secret(32, from: &generator))
        var enrol = wish
        enrol.key = nodeKey.publicKey.bytes
        enrol.incarnation = Incarnation(random: &generator)
        enrol.issuingKey = issuingSeed.map { SigningKey(seed: $0).publicKey.bytes } ?? Bytes()
        enrol.level = 1
        enrol.sign(by: token)
        self.enrol = enrol
    }

    /// Checks a manager's chain against the root in the token, before the node says anything about itself.
    ///
    /// - Returns: the node's own part of the handshake, with its request.
    /// - Throws: `IdentityError` if the other end is not a current manager of the token's cluster.
    package func judgeManager(
        _ payload: ResponderPayload, key: PublicKey, at time: Timestamp
    ) throws(IdentityError) -> InitiatorPayload {
        let clusterID = payload.parameters?.clusterID ?? .none
        guard let root = VerifyingKey(payload.rootKey),
            Root.digest(clusterID: clusterID, rootKey: root).matches(token.rootDigest)
        else { throw .certificate("the token is for another cluster") }
        let certified = try Anchor(clusterID: clusterID, rootKey: root).checkChain(
            certificate: payload.certificate, issuer: payload.issuer, at: time)
        guard certified.key == key, certified.role == .manager, !certified.isExpired else {
            throw .certificate("it is not a manager")
        }
        var own = InitiatorPayload()
        own.parameters = LinkParameters {
            ($0.version, $0.clusterID, $0.incarnation) = (1, clusterID, enrol.incarnation)
        }
        own.enrol = enrol
        return own
    }

    /// The first contents of the node's state directory.
    ///
    /// - Parameter rootKey: the one that `judgeManager` accepted.
    package func makeNode(from answer: EnrolAnswer, rootKey: Bytes, at time: Timestamp) -> (NodeIdentity, Keyring) {
        let identity = NodeIdentity {
            $0.version = NodeIdentity.currentVersion
            $0.clusterID = answer.clusterID
            $0.nodeID = answer.nodeID
            $0.member = answer.member
            $0.incarnation = enrol.incarnation
            $0.name = enrol.name
            $0.address = enrol.address
            $0.rootKey = rootKey
            $0.certificate = answer.certificate
            $0.issuer = answer.issuer
            $0.ownIssuer = answer.ownIssuer
            $0.managers = answer.managers
            $0.managersKnownAt = time
            $0.ticketEpoch = answer.ticketEpoch
        }
        let keyring = Keyring {
            $0.generation = 1
            $0.clusterID = answer.clusterID
            $0.nodeID = answer.nodeID
            $0.nodeKey = nodeKey.secret
            $0.issuingSeed = issuingSeed
            $0.ticket = answer.ticket
            $0.ticketKey = answer.ticketKey
            $0.logKeys = [EpochKey(epoch: 1, key: logKey)]
            $0.logEpoch = 1
        }
        return (identity, keyring)
    }
}
