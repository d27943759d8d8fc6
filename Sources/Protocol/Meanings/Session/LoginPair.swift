import Bytes

/// A stored registry login and an untried one, as a node gets them in one value: `STORED,VERSION,UNTRIED`.
///
/// A login is base64, and so has no comma of its own.
package struct LoginPair {
    package let stored: SecretBox
    package let untried: SecretBox
    /// The version of `untried`.
    package let version: UInt64

    private static let comma = UInt8(ascii: ",")

    package init(stored: SecretBox, untried: SecretBox, version: UInt64) {
        self.stored = stored
        self.untried = untried
        self.version = version
    }

    /// `nil`: the value is a single login.
    package init?(_ value: SecretBox) {
        let pair = unsafe value.borrow { bytes -> LoginPair? in
            let commas = bytes.indices.filter { unsafe bytes[$0] == Self.comma }
            guard commas.count == 2, commas[0] > 0, commas[1] < bytes.count - 1 else { return nil }
            let digits = unsafe String(decoding: bytes[(commas[0] + 1)..<commas[1]], as: UTF8.self)
            guard let version = UInt64(digits) else { return nil }
            let stored = unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: bytes[..<commas[0]]))
            let untried = unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: bytes[(commas[1] + 1)...]))
            return LoginPair(stored: SecretBox(stored), untried: SecretBox(untried), version: version)
        }
        guard let pair else { return nil }
        self = pair
    }

    package var value: SecretBox {
        let parts = [stored, SecretBox(SecretBytes(copying: Bytes(utf8: ",\(version),"))), untried]
        let joined = unsafe SecretBytes(count: parts.reduce(0) { $0 + $1.count }) { buffer in
            var start = 0
            for part in parts {
                let rest = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[start...])
                unsafe part.borrow { unsafe rest.copyMemory(from: $0) }
                start += part.count
            }
        }
        return SecretBox(joined)
    }
}
