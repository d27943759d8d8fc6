import Bytes
import Cryptography
import Synchronization

/// Remembers which issuing certificates a root has been seen to sign. Thousands of nodes show the same few, and to verify a
/// signature costs as much as a key agreement.
///
/// It holds only what is true for ever. Whether the root is still trusted, and the certificate timely, is checked each time.
package final class IssuerMemo: Sendable {
    private struct Signed: Equatable {
        let certificate: Bytes
        let root: VerifyingKey
    }

    /// Oldest first.
    private let verified = Mutex([Signed]())
    /// Each manager has one issuing key at a time, and nodes keep their certificates beyond its replacement.
    private static let capacity = 32

    package init() {}

    /// Calls `verify`, unless that has succeeded for the same certificate and root.
    func verifyOnce(_ certificate: Bytes, by root: VerifyingKey, _ verify: () throws -> Void) rethrows {
        let signed = Signed(certificate: certificate.copied(), root: root)
        if verified.withLock({ $0.contains(signed) }) { return }
        try verify()
        verified.withLock { $0 = $0.suffix(Self.capacity - 1) + [signed] }
    }
}
