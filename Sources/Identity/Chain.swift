import Bytes
import Model
import Primitives
import Wire

/// The result of a checked chain: a node's key, vouched for by one manager and by the root.
package struct CertifiedNode: Equatable, Sendable {
    package let nodeID: NodeID
    /// The role that the certificate states; authority comes only from the node table.
    package let role: Role
    /// The key that Noise must have authenticated.
    package let key: PublicKey
    package let serial: Serial
    /// The manager whose issuing key signed the certificate.
    package let issuer: NodeID
    /// The time of issue in seconds since 1970, by the issuer's clock.
    package let issuedAt: UInt64
    /// Whether the certificate or its issuer's expired more than five minutes ago. Managers still accept it from each
    /// other, with a warning, if the node's row is current.
    package let isExpired: Bool
}

/// A node's trust anchor: one cluster's root. Chains are root → issuing key of one manager → node, neither longer nor
/// shorter.
package struct Anchor: Equatable, Sendable {
    package let clusterID: ClusterID
    package let rootKey: VerifyingKey

    /// How far clocks may differ.
    package static let toleranceSeconds: UInt64 = 300

    package init(clusterID: ClusterID, rootKey: VerifyingKey) {
        self.clusterID = clusterID
        self.rootKey = rootKey
    }

    /// Checks a node's encoded certificate and its issuer's certificate; two signatures, 75 µs.
    ///
    /// Expiry is reported in `isExpired`, not thrown. The node table decides on admission (`checkListed`).
    ///
    /// - Throws: `IdentityError.certificate` naming the check.
    package func checkChain(
        certificate: Bytes, issuer: Bytes, at now: Timestamp
    ) throws(IdentityError) -> CertifiedNode {
        let issuing = try verifiedBody(of: issuer, signer: rootKey, "issuing", at: now)
        guard issuing.usage == CertificateBody.issuingUsage, issuing.role == .manager, issuing.key.isEmpty,
            let signer = VerifyingKey(issuing.signingKey), signer != .zero
        else { throw .certificate("the issuing certificate is for a different purpose") }
        let node = try verifiedBody(of: certificate, signer: signer, "node", at: now)
        guard node.usage == CertificateBody.linkUsage, node.signingKey.isEmpty, let key = PublicKey(node.key),
            key != .zero
        else { throw .certificate("the node certificate is for a different purpose") }
        guard node.role == .worker || node.role == .manager else { throw .certificate("an unknown role") }
        let end = min(node.notAfter, issuing.notAfter)
        return CertifiedNode(
            nodeID: node.nodeID, role: node.role, key: key, serial: node.serial, issuer: issuing.nodeID,
            issuedAt: node.notBefore + Validity.allowance, isExpired: now.seconds > end + Self.toleranceSeconds)
    }

    /// The body of the encoded certificate, after its signature is verified over the received bytes.
    private func verifiedBody(
        of encoded: Bytes, signer: VerifyingKey, _ which: String, at now: Timestamp
    ) throws(IdentityError) -> CertificateBody {
        guard encoded.count <= Certificate.maxBytes else { throw .certificate("the \(which) certificate is too long") }
        let body: CertificateBody
        do {
            let certificate = try Certificate.decode(encoded)
            guard certificate.encoded() == encoded else {
                throw IdentityError.certificate("the \(which) certificate is not canonical")
            }
            guard certificate.issuerKeyID == KeyID.of(signer) else {
                throw IdentityError.certificate("the \(which) certificate is signed by another key")
            }
            try signer.verify(certificate.signature, of: certificate.body, prefix: Certificate.prefix)
            body = try CertificateBody.decode(certificate.body)
            guard body.encoded() == certificate.body else {
                throw IdentityError.certificate("the \(which) certificate's body is not canonical")
            }
        } catch let error as IdentityError {
            throw error
        } catch {
            throw .certificate("the \(which) certificate is damaged or signed by another key")
        }
        guard body.format == CertificateBody.format1 else { throw .certificate("an unknown format \(body.format)") }
        guard body.clusterID == clusterID else {
            throw .certificate("the \(which) certificate belongs to another cluster")
        }
        guard body.nodeID != .none, body.serial != .none else {
            throw .certificate("the \(which) certificate lacks a node or a serial")
        }
        guard body.notAfter > body.notBefore, body.notAfter - body.notBefore <= CertificateBody.maxSeconds else {
            throw .certificate("the \(which) certificate is valid for too long")
        }
        guard body.notBefore <= now.seconds + Self.toleranceSeconds else {
            throw .certificate("the \(which) certificate is not valid yet: check the clocks")
        }
        return body
    }
}

extension CertifiedNode {
    /// Checks the node against its row in the node table, which lists the admitted nodes; the row's role is
    /// authoritative.
    ///
    /// `handle` names the ticket that opened the link. The previous serial is accepted until its deadline, so that a
    /// renewal needs no pause.
    ///
    /// - Throws: `IdentityError.notListed` naming the field that differs.
    package func checkListed(against row: Node?, handle: Handle, at now: Timestamp) throws(IdentityError) {
        guard let row, row.id == nodeID else { throw .notListed("node") }
        guard row.key == key.bytes else { throw .notListed("key") }
        guard row.ticket == handle, handle != .none else { throw .notListed("ticket") }
        if row.serial == serial { return }
        guard row.previousSerial == serial, now <= row.previousUntil else { throw .notListed("serial") }
    }
}
