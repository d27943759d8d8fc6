/// Percent-encoding, as in RFC 3986.
package enum Percent {
    package static func isUnreserved(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": true
        default: false
        }
    }

    /// Writes a byte's encoding without a copy in between, so that it may be part of a value.
    package static func escape(_ byte: UInt8, to put: (UInt8) -> Void) {
        func digit(_ number: UInt8) -> UInt8 {
            number < 10 ? UInt8(ascii: "0") + number : UInt8(ascii: "A") + number - 10
        }
        put(UInt8(ascii: "%"))
        put(digit(byte >> 4))
        put(digit(byte & 15))
    }

    /// The byte that an escape at the start of `bytes` stands for; `nil`: there is no whole escape.
    package static func byte(escapedAtStartOf bytes: some Sequence<UInt8>) -> UInt8? {
        var rest = bytes.makeIterator()
        guard rest.next() == UInt8(ascii: "%"), let high = rest.next().flatMap(Hex.digitValue),
            let low = rest.next().flatMap(Hex.digitValue)
        else { return nil }
        return high << 4 | low
    }

    package static func encoded(_ text: String, keeping isPlain: (UInt8) -> Bool = isUnreserved) -> String {
        var bytes: [UInt8] = []
        for byte in text.utf8 { if isPlain(byte) { bytes.append(byte) } else { escape(byte) { bytes.append($0) } } }
        return String(decoding: bytes, as: UTF8.self)
    }
}
