/// Finds a password in the text of a file of settings.
package enum PlainCopies {
    /// A shorter password may be there by chance, so it counts only where a password is likely.
    private static let certainBytes = 12
    private static let hints = ["pass", "pwd", "secret"].map { Array($0.utf8) }

    /// The number of the first line that has `value`, from 1.
    package static func line(of value: String, in text: [UInt8]) -> Int? {
        let wanted = Array(value.utf8)
        let found = text.ranges(of: wanted).first { range in
            guard wanted.count < certainBytes else { return true }
            let before = text[..<range.lowerBound].reversed().prefix { $0 != 0x0a }
            let after = text[range.upperBound...].prefix { $0 != 0x0a }
            // The password `secret` must not be its own hint.
            let around = (before.reversed() + [0x20] + after).map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
            return before.first == UInt8(ascii: ":") || hints.contains { around.contains($0) }
        }
        return found.map { text[..<$0.lowerBound].count { $0 == 0x0a } + 1 }
    }
}
