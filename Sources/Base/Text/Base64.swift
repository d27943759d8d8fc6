import Bytes

/// Base64 (RFC 4648). `write` and `Decoder` have no buffer, so they also serve values in locked memory.
///
/// Apply reads certificates with it, so what it accepts must never change (S1).
package enum Base64 {
    package struct Alphabet: Sendable {
        package static let standard = Alphabet(endingIn: "+/")
        package static let url = Alphabet(endingIn: "-_")

        package let digits: [UInt8]
        private let values: [UInt8?]

        private init(endingIn last: String) {
            let digits = Array(("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789" + last).utf8)
            self.digits = digits
            values = (0...UInt8.max).map { digits.firstIndex(of: $0).map(UInt8.init) }
        }

        /// The six bits of a digit; `nil`: the byte is no digit.
        package func value(of digit: UInt8) -> UInt8? { values[Int(digit)] }
    }

    /// What follows the last digit whose six bits all come from the bytes.
    package enum Ending {
        /// A digit with the remaining bits, and `=` up to a multiple of four.
        case padded
        /// Only that digit.
        case unpadded
        /// Nothing, since further bytes would change that digit.
        case open
    }

    /// Joins the values of digits into bytes. Its user decides what to do with any other character.
    package struct Decoder {
        private var bits: UInt32 = 0
        private var bitCount: UInt32 = 0

        package init() {}

        /// Whether an encoder could have stopped here: no digit is left over, and the spare bits are zero.
        var isAtEnd: Bool { bitCount < 6 && bits == 0 }

        /// Takes the value of a digit, and returns the byte that it completes.
        package mutating func takeValue(_ value: UInt8) -> UInt8? {
            bits = bits << 6 | UInt32(value)
            bitCount += 6
            guard bitCount >= 8 else { return nil }
            bitCount -= 8
            defer { bits &= (1 << bitCount) - 1 }
            return UInt8(bits >> bitCount)
        }
    }

    package static let padding = UInt8(ascii: "=")

    package static func text(_ bytes: Bytes, in alphabet: Alphabet = .standard, ending: Ending = .padded) -> String {
        var output: [UInt8] = []
        output.reserveCapacity((bytes.count + 2) / 3 * 4)
        write(bytes, in: alphabet, ending: ending) { output.append($0) }
        return String(decoding: output, as: UTF8.self)
    }

    /// - Parameter skippedBits: how many bits of the first byte are left out, because they share a digit with an
    ///   earlier byte.
    package static func write(
        _ bytes: some Sequence<UInt8>, in alphabet: Alphabet = .standard, skippingBits skippedBits: Int = 0,
        ending: Ending = .padded, to put: (UInt8) -> Void
    ) {
        var bits = 0
        var bitCount = -skippedBits
        for byte in bytes {
            bits = (bits << 8 | Int(byte)) & 0xffff
            bitCount += 8
            while bitCount >= 6 {
                bitCount -= 6
                put(alphabet.digits[bits >> bitCount & 63])
            }
        }
        guard bitCount > 0, ending != .open else { return }
        put(alphabet.digits[bits << (6 - bitCount) & 63])
        guard ending == .padded else { return }
        for _ in 0..<(6 - bitCount) / 2 { put(padding) }
    }

    /// The bytes that `text` encodes up to its padding, which it need not have; `nil` if that is not base64.
    package static func bytes(_ text: String, in alphabet: Alphabet = .standard) -> [UInt8]? {
        var output: [UInt8] = []
        var decoder = Decoder()
        for digit in text.utf8.prefix(while: { $0 != padding }) {
            guard let value = alphabet.value(of: digit) else { return nil }
            if let byte = decoder.takeValue(value) { output.append(byte) }
        }
        return decoder.isAtEnd ? output : nil
    }
}
