extension UInt8 {
    /// Whether this is an ASCII letter or digit.
    package var isAlphanumeric: Bool {
        (0x30...0x39).contains(self) || (0x41...0x5a).contains(self) || (0x61...0x7a).contains(self)
    }
}

extension StringProtocol {
    /// For comparison without regard to case; names are ASCII.
    @inlinable
    package var folded: String {
        guard utf8.contains(where: { $0 >= 0x41 && $0 <= 0x5a }) else { return String(self) }
        return String(decoding: utf8.map { $0 >= 0x41 && $0 <= 0x5a ? $0 | 0x20 : $0 }, as: UTF8.self)
    }
}
