/// The text of an IPv4 address, which is a number in the host's byte order everywhere in this module.
package enum DottedQuad {
    package static func text(of address: UInt32) -> String {
        "\(address >> 24).\(address >> 16 & 255).\(address >> 8 & 255).\(address & 255)"
    }

    /// `nil` unless `text` is four decimal numbers up to 255, without leading zeros, separated by dots.
    package static func address(of text: some Sequence<UInt8>) -> UInt32? {
        var address: UInt32 = 0
        var part: UInt32?
        var dots = 0
        for byte in text {
            if byte == UInt8(ascii: "."), let finished = part, dots < 3 {
                address = address << 8 | finished
                part = nil
                dots += 1
            } else if (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte), part != 0 {
                let longer = (part ?? 0) * 10 + UInt32(byte - UInt8(ascii: "0"))
                guard longer <= 255 else { return nil }
                part = longer
            } else {
                return nil
            }
        }
        guard dots == 3, let part else { return nil }
        return address << 8 | part
    }
}
