import Bytes
import Cryptography
import Model
import Wire

/// Validity of a certificate, in seconds since 1970.
package struct Validity: Equatable, Sendable {
    package let start: UInt64
    package let end: UInt64

    /// The seconds by which validity is backdated.
    static let allowance: UInt64 = 3600

    /// From an hour before `now`, since clocks differ, to `seconds` after it; at most three years in all.
    package init(from now: Timestamp, seconds: UInt64) {
        start = now.seconds > Self.allowance ? now.seconds - Self.allowance : 0
        end = min(now.seconds + seconds, start + CertificateBody.maxSeconds)
    }
}

/// The cluster's root key, which signs issuing keys and nothing else.
package enum Root {
    /// The digest of the root that a join token carries.
    package static func digest(clusterID: ClusterID, rootKey: VerifyingKey) -> Digest {
        var stream = HashStream()
        stream.update(Bytes(utf8: "conclave/root/v1\0"))
        unsafe clusterID.withUnsafeBytes { unsafe stream.update($0) }
        stream.update(rootKey.bytes)
        return stream.digest()
    }

    /// The encoded certificate of a manager's issuing key.
    package static func certify(
        issuingKey: VerifyingKey, of manager: NodeID, clusterID: ClusterID, serial: Serial, epoch: UInt32,
        validity: Validity, root: SigningKey
    ) -> Bytes {
        var body = CertificateBody(
            of: manager, role: .manager, clusterID: clusterID, serial: serial, epoch: epoch, validity: validity)
        body.usage = CertificateBody.issuingUsage
        body.signingKey = issuingKey.bytes
        return body.signed(by: root)
    }

    private static let transitionPrefix: StaticString = "conclave/transition/v1\0"

    private static func signedBytes(of root: RootTransition, _ clusterID: ClusterID) -> Bytes {
        let epoch = (0..<4).map { UInt8(truncatingIfNeeded: root.epoch >> (24 - 8 * $0)) }
        return Bytes(unsafe clusterID.withUnsafeBytes { unsafe Array($0) } + epoch + root.key.array)
    }

    /// The statement by which the root `old` names its successor.
    package static func transition(
        from old: SigningKey, to key: VerifyingKey, epoch: UInt32, clusterID: ClusterID
    ) -> RootTransition {
        var root = RootTransition {
            $0.epoch = epoch
            $0.key = key.bytes
        }
        root.signature = old.sign(signedBytes(of: root, clusterID), prefix: transitionPrefix)
        return root
    }

    static func isSuccessor(_ root: RootTransition, of old: RootTransition, _ clusterID: ClusterID) -> Bool {
        guard root.epoch > old.epoch, VerifyingKey(root.key) != nil, let signer = VerifyingKey(old.key) else {
            return false
        }
        return (try? signer.verify(root.signature, of: signedBytes(of: root, clusterID), prefix: transitionPrefix))
            != nil
    }
}

extension SigningKey {
    /// The encoded certificate of a node's key for links, signed by this issuing key.
    package func certify(
        node: NodeID, role: Role, key: PublicKey, clusterID: ClusterID, serial: Serial, epoch: UInt32,
        validity: Validity, revision: Index = .zero
    ) -> Bytes {
        var body = CertificateBody(
            of: node, role: role, clusterID: clusterID, serial: serial, epoch: epoch, validity: validity)
        body.usage = CertificateBody.linkUsage
        body.key = key.bytes
        body.revision = revision
        return body.signed(by: self)
    }
}
