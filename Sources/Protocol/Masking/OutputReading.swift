import Bytes
import Text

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
            if let escaped = Percent.byte(escapedAtStartOf: output[position...]) {
                reading.append(escaped, from: position..<position + 3)
                position += 3
            } else {
                reading.append(byte == UInt8(ascii: "+") ? plus : byte, from: position..<position + 1)
                position += 1
            }
        }
        return reading
    }

    /// Joins the digits of both alphabets across all else, since encoded text may be broken into lines.
    ///
    /// - Parameter skipped: how many digits are left out at the start. One of four choices aligns each encoded text.
    private static func base64(_ output: [UInt8], skipping skipped: Int) -> OutputReading {
        var reading = OutputReading(capacity: output.count, shortestValue: 4)
        var decoder = Base64.Decoder()
        var previous = 0
        let digits = output.indices.lazy.compactMap { position in
            (Base64.Alphabet.standard.value(of: output[position]) ?? Base64.Alphabet.url.value(of: output[position]))
                .map { (position, $0) }
        }
        for (position, value) in digits.dropFirst(skipped) {
            if let byte = decoder.takeValue(value) { reading.append(byte, from: previous..<position + 1) }
            previous = position
        }
        return reading
    }
}
