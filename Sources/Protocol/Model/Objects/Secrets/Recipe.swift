/// How a manager generates a value.
package enum Recipe: Equatable, Sendable {
    /// Characters drawn evenly from an alphabet; `hex:N` is 2 N of them.
    case text(length: Int, alphabet: [UInt8])
    /// Random bytes in base64, with padding (RFC 4648). The form for URLs has `-` and `_` in place of `+` and `/`.
    case base64(bytes: Int, isForURLs: Bool)
    /// Private keys, as PKCS #8 in PEM (RFC 8410).
    case ed25519, x25519

    /// All that a user can write, for help and errors.
    package static let forms = "password[:LENGTH[:SET]], hex:BYTES, base64:BYTES, base64url:BYTES, ed25519 or x25519"

    /// The shortest is 48 bits of a default password.
    private static let lengths = 8...4096
    private static let letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    private static let alphabets: [String: [UInt8]] = [
        "alnum": Array((letters + "0123456789").utf8), "alpha": Array(letters.utf8), "digits": Array("0123456789".utf8),
        "lower": Array((letters.dropFirst(26) + "0123456789").utf8), "ascii": Array(0x21...0x7e),
    ]

    /// Reads one of the `forms`.
    ///
    /// - Throws: `invalid`.
    package init(_ text: String) throws(Failure) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        let length = parts.count > 1 ? Int(parts[1]) ?? 0 : 32
        let isInRange = Self.lengths.contains(length) && text.utf8.count <= 32
        switch (parts[0], parts.count) {
        case ("ed25519", 1): self = .ed25519
        case ("x25519", 1): self = .x25519
        case ("hex", 2) where isInRange: self = .text(length: 2 * length, alphabet: Array("0123456789abcdef".utf8))
        case ("base64", 2) where isInRange: self = .base64(bytes: length, isForURLs: false)
        case ("base64url", 2) where isInRange: self = .base64(bytes: length, isForURLs: true)
        case ("password", 1...3) where isInRange:
            guard let alphabet = Self.alphabets[parts.count == 3 ? parts[2] : "alnum"] else { fallthrough }
            self = .text(length: length, alphabet: alphabet)
        default:
            // The text is not repeated: it may be a value that was given here by mistake.
            throw Failure(
                .invalid, "a value can't be generated that way",
                why: "a length is \(Self.lengths.lowerBound) to \(Self.lengths.upperBound), and a set is one of "
                    + Self.alphabets.keys.sorted().joined(separator: ", "),
                try: Self.forms)
        }
    }
}
