import Bytes

/// One way to read a program's output: as it is, or with an encoding undone.
///
/// Programs quote a password inside a URL or an `Authorization` header, together with other text. Decoding the output
/// finds it there at any offset, and needs no encoded copy of a value.
struct OutputReading {
    /// They may be a value, so their user calls `wipe`.
    private(set) var bytes: [UInt8] = []
    /// For each byte, the part of the output that gives it.
    private(set) var sources: [Range<Int>] = []
    /// The shortest value that is looked for. Ordinary words decode to arbitrary bytes, which a short one would match.
    let shortestValue: Int

    private init(capacity: Int, shortestValue: Int) {
        self.shortestValue = shortestValue
        // A buffer that grows would leave copies behind.
        bytes.reserveCapacity(capacity)
    }

    static func all(of output: [UInt8]) -> [OutputReading] {
        var readings = [plain(output)]
        if output.contains(UInt8(ascii: "%")) { readings.append(unescaped(output, plus: UInt8(ascii: "+"))) }
        if output.contains(UInt8(ascii: "+")) { readings.append(unescaped(output, plus: UInt8(ascii: " "))) }
        return readings + (0..<4).map { base64(output, skipping: $0) }
    }

    mutating func wipe() { for position in bytes.indices { bytes[position] = 0 } }

    private mutating func append(_ byte: UInt8, from source: Range<Int>) {
        bytes.append(byte)
        sources.append(source)
    }

    private static func plain(_ output: [UInt8]) -> OutputReading {
        var reading = OutputReading(capacity: output.count, shortestValue: 1)
        for (position, byte) in output.enumerated() { reading.append(byte, from: position..<position + 1) }
        return reading
    }

    /// - Parameter plus: what `+` stands for: itself in a URL, and a space in a form.
    private static func unescaped(_ output: [UInt8], plus: UInt8) -> OutputReading {
        var reading = OutputReading(capacity: output.count, shortestValue: 1)
        var position = 0
        while position < output.count {
            let byte = output[position]
            if byte == UInt8(ascii: "%"), position + 2 < output.count,
                let high = Hex.digitValue(output[position + 1]), let low = Hex.digitValue(output[position + 2])
            {
                reading.append(high << 4 | low, from: position..<position + 3)
                position += 3
            } else {
                reading.append(byte == UInt8(ascii: "+") ? plus : byte, from: position..<position + 1)
                position += 1
            }
        }
        return reading
    }

    /// Joins all digits, since encoded text may be broken into lines.
    ///
    /// - Parameter skipped: how many digits are left out at the start. One of four choices aligns each encoded text.
    private static func base64(_ output: [UInt8], skipping skipped: Int) -> OutputReading {
        var reading = OutputReading(capacity: output.count, shortestValue: 4)
        var bits: UInt32 = 0
        var bitCount: UInt32 = 0
        var previous = 0
        let digits = output.indices.lazy.compactMap { position in
            base64Value(output[position]).map { (position, $0) }
        }
        for (position, value) in digits.dropFirst(skipped) {
            bits = bits << 6 | UInt32(value)
            bitCount += 6
            if bitCount >= 8 {
                bitCount -= 8
                reading.append(UInt8(truncatingIfNeeded: bits >> bitCount), from: previous..<position + 1)
            }
            previous = position
        }
        return reading
    }

    /// Of the usual alphabet, and of the one for URLs.
    private static func base64Value(_ digit: UInt8) -> UInt8? {
        switch Unicode.Scalar(digit) {
        case "A"..."Z": digit - UInt8(ascii: "A")
        case "a"..."z": digit - UInt8(ascii: "a") + 26
        case "0"..."9": digit - UInt8(ascii: "0") + 52
        case "+", "-": 62
        case "/", "_": 63
        default: nil
        }
    }
}
