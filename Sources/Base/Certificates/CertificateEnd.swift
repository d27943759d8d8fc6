import Bytes

/// Finds when a value stops working because a certificate in it ends; `Chains` says which certificates count.
///
/// Apply stores the result for a config, so a change of the result needs a new feature level (S1).
package enum CertificateEnd {
    /// The end in nanoseconds since 1970; `nil`: the value has no certificate, or never ends.
    package static func find(in content: UnsafeRawBufferPointer) -> Int64? {
        end(of: KeyMaterial(unsafe ByteWindow(content)))
    }

    package static func find(in content: Bytes) -> Int64? { end(of: KeyMaterial(content)) }

    private static func end(of material: KeyMaterial) -> Int64? {
        guard !material.certificates.isEmpty, let end = Chains(material).score(by: \.end), end < .max else {
            return nil
        }
        return end
    }
}
