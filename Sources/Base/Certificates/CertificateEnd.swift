import Bytes

/// Finds when a value stops working because a certificate in it expires; `Chains` says which certificates count.
///
/// Apply stores the result for a config, so a change of the result needs a new feature level (S1).
package enum CertificateEnd {
    /// The expiry in nanoseconds since 1970; `nil`: the value has no certificate, or never expires.
    package static func find(in content: UnsafeRawBufferPointer) -> Int64? {
        end(of: KeyMaterial(unsafe ByteWindow(content)))
    }

    package static func find(in content: Bytes) -> Int64? { end(of: KeyMaterial(content)) }

    /// When warnings of the expiry start: 30 days before it, or for the last third of a shorter lifetime.
    package static func findWarning(in content: UnsafeRawBufferPointer) -> Int64? {
        warning(of: KeyMaterial(unsafe ByteWindow(content)))
    }

    package static func findWarning(in content: Bytes) -> Int64? { warning(of: KeyMaterial(content)) }

    private static let longestWarning: Int64 = 30 * 86_400 * 1_000_000_000

    private static func warning(of material: KeyMaterial) -> Int64? {
        guard end(of: material) != nil else { return nil }
        return Chains(material).score { certificate in
            let end = max(certificate.end, 0)
            return end - min((end - min(max(certificate.start, 0), end)) / 3, longestWarning)
        }
    }

    private static func end(of material: KeyMaterial) -> Int64? {
        guard !material.certificates.isEmpty, let end = Chains(material).score(by: \.end), end < .max else {
            return nil
        }
        return end
    }
}
