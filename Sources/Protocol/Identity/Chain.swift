import Bytes
import Cryptography
import Model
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
    /// The entry that issued the certificate; zero: an earlier version did.
    package let revision: Index
    /// The epoch of the root above the certificate.
    package let rootEpoch: UInt32
    /// Whether the certificate or its issuer's expired more than five minutes ago.
    package let isExpired: Bool
    /// Whether one of them begins more than five minutes from now, which only a wrong clock explains.
    package let isEarly: Bool

    package var isTimely: Bool { !isExpired && !isEarly }
}

/// A node's trust anchor: one cluster's roots. Chains are root → issuing key of one manager → node, neither longer nor
/// shorter.
package struct Anchor: Equatable, Sendable {
    package let clusterID: ClusterID
    /// Oldest first; never empty.
    package private(set) var roots: [RootTransition]

    /// How far clocks may differ.
    package static let toleranceSeconds: UInt64 = 300

    package init(clusterID: ClusterID, rootKey: VerifyingKey) {
        self.init(clusterID: clusterID, rootKey: rootKey.bytes, roots: [])
    }

    /// - Parameter roots: trusted as they are; empty: `rootKey` is the cluster's first root.
    package init(clusterID: ClusterID, rootKey: Bytes, roots: [RootTransition]) {
        self.clusterID = clusterID
        self.roots =
            roots.isEmpty
            ? [
                RootTransition {
                    $0.epoch = 1
                    $0.key = rootKey
                }
            ] : roots
    }

    package init(_ identity: NodeIdentity) {
        self.init(clusterID: identity.clusterID, rootKey: identity.rootKey, roots: identity.roots)
    }

    package var newestRoot: RootTransition { roots[roots.count - 1] }

    /// The anchor with those of `offered` that follow its newest root, each signed by the one before. An older root
    /// can't name a successor again, so a stolen one is of no use against a node that knows of its end.
    package func extended(by offered: [RootTransition]) -> Anchor {
        var anchor = self
        for root in offered.suffix(StoreLimits.roots) where Root.isSuccessor(root, of: anchor.newestRoot, clusterID) {
            anchor.roots.append(root)
        }
        return anchor
    }

    /// Checks a node's encoded certificate and its issuer's certificate; two signatures, 75 µs.
    ///
    /// The times are reported, not enforced. The node table decides on admission (`checkListed`).
    ///
    /// - Throws: `IdentityError.certificate` naming the check.
    package func checkChain(
        certificate: Bytes, issuer: Bytes, at now: Timestamp, memo: IssuerMemo? = nil
    ) throws(IdentityError) -> CertifiedNode {
        let hint = (try? Certificate.decode(issuer))?.issuerKeyID
        let root = roots.last { VerifyingKey($0.key).map(KeyID.of) == hint } ?? newestRoot
        guard let rootKey = VerifyingKey(root.key) else { throw .certificate("the root key is malformed") }
        let issuing = try verifiedBody(of: issuer, signer: rootKey, "issuing", memo: memo)
        guard issuing.usage == CertificateBody.issuingUsage, issuing.role == .manager, issuing.key.isEmpty,
            let signer = VerifyingKey(issuing.signingKey), signer != .zero
        else { throw .certificate("the issuing certificate is for a different purpose") }
        let node = try verifiedBody(of: certificate, signer: signer, "node")
        guard node.usage == CertificateBody.linkUsage, node.signingKey.isEmpty, let key = PublicKey(node.key),
            key != .zero
        else { throw .certificate("the node certificate is for a different purpose") }
        guard node.role == .worker || node.role == .manager else { throw .certificate("an unknown role") }
        let end = min(node.notAfter, issuing.notAfter)
        return CertifiedNode(
            nodeID: node.nodeID, role: node.role, key: key, serial: node.serial, issuer: issuing.nodeID,
            issuedAt: node.issuedAt, revision: node.revision, rootEpoch: root.epoch,
            isExpired: now.seconds - min(now.seconds, Self.toleranceSeconds) > end,
            isEarly: max(node.notBefore, issuing.notBefore) > now.seconds + Self.toleranceSeconds)
    }

    /// The body of the encoded certificate, after its signature is verified over the received bytes.
    private func verifiedBody(
        of encoded: Bytes, signer: VerifyingKey, _ which: String, memo: IssuerMemo? = nil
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
            func verify() throws {
                try signer.verify(certificate.signature, of: certificate.body, prefix: Certificate.prefix)
            }
            if let memo { try memo.verifyOnce(encoded, by: signer, verify) } else { try verify() }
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
        return body
    }
}

extension CertifiedNode {
    /// Checks the node against its row in the node table, which lists the admitted nodes; the row's role is
    /// authoritative.
    ///
    /// The row's previous credential counts until the node has confirmed its new one, however long that takes (K2).
    ///
    /// - Parameter handle: the ticket that opened the link; `nil`: this end dialled, so it was its own.
    /// - Throws: `IdentityError.notListed` naming the field that differs.
    package func checkListed(against row: Node?, handle: Handle?) throws(IdentityError) {
        guard let row, row.id == nodeID, !row.pending else { throw .notListed("node") }
        let listed = row.previous.flatMap { $0.key == key.bytes ? $0 : nil } ?? row.credential
        guard listed.key == key.bytes else { throw .notListed("key") }
        guard handle.map({ $0 == listed.ticket && $0 != .none }) ?? true else { throw .notListed("ticket") }
        guard listed.serial == serial else { throw .notListed("serial") }
    }
}
