import Bytes

/// Why a file that the daemon and `conclave-net` exchange can't be read.
package struct TableError: Error, Equatable, CustomStringConvertible {
    /// Counted from 1.
    package var line: Int
    package var reason: String

    package var description: String { "line \(line): \(reason)" }
}

/// One line of a file that the daemon and `conclave-net` exchange: words, separated by spaces.
///
/// The first line names the kind of file and the last is `end`, so that a part of a file is never taken for the whole.
/// Readers skip lines that begin with an unknown word, and words after those that they know: `conclave-net` outlives the
/// daemon, and may read what a later release wrote. In a user's text, every byte that is not visible ASCII, and `%`, is
/// written as `%XX`; the empty text is a lone `%`.
struct TableLine {
    private var rest: ArraySlice<UInt8>
    private let number: Int

    private static let space = UInt8(ascii: " ")
    private static let percent = UInt8(ascii: "%")

    /// Calls `body` with the first word and the rest of each line between the heading and `end`.
    static func read(
        _ bytes: [UInt8], heading: String, _ body: (String, inout TableLine) throws(TableError) -> Void
    ) throws(TableError) {
        var rest = bytes[...]
        var number = 0
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            number += 1
            var line = TableLine(rest: rest[..<end], number: number)
            rest = rest[(end + 1)...]
            let keyword = String(decoding: try line.takeWord(), as: UTF8.self)
            if number == 1 {
                guard keyword == heading else { throw line.error("the file does not begin with \(heading)") }
            } else if keyword == "end" {
                return
            } else {
                try body(keyword, &line)
            }
        }
        throw TableError(line: number + 1, reason: "the file is cut short")
    }

    /// A user's text as one word.
    static func word(for text: String) -> String {
        text.isEmpty ? "%" : Percent.encoded(text) { $0 > space && $0 < 0x7F && $0 != percent }
    }

    var hasWord: Bool { !rest.isEmpty }

    func error(_ reason: String) -> TableError { TableError(line: number, reason: reason) }

    mutating func takeText() throws(TableError) -> String {
        var word = try takeWord()
        guard word.contains(Self.percent) else { return String(decoding: word, as: UTF8.self) }
        if word.count == 1 { return "" }
        var bytes: [UInt8] = []
        while let byte = word.popFirst() {
            guard byte == Self.percent else {
                bytes.append(byte)
                continue
            }
            guard word.count >= 2, let value = UInt8(String(decoding: word.prefix(2), as: UTF8.self), radix: 16) else {
                throw error("% is not followed by two hexadecimal digits")
            }
            bytes.append(value)
            word = word.dropFirst(2)
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    mutating func takeNumber<Number: FixedWidthInteger>() throws(TableError) -> Number {
        guard let number = Number(String(decoding: try takeWord(), as: UTF8.self)) else {
            throw error("a number is malformed or out of range")
        }
        return number
    }

    mutating func takeAddress() throws(TableError) -> UInt32 {
        guard let address = DottedQuad.address(ofCanonical: try takeWord()) else {
            throw error("an IPv4 address is malformed")
        }
        return address
    }

    /// Whether the next word is `yes` rather than `no`.
    mutating func takeChoice(_ yes: String, or no: String) throws(TableError) -> Bool {
        let word = try takeWord()
        guard word.elementsEqual(yes.utf8) || word.elementsEqual(no.utf8) else {
            throw error("expected \(yes) or \(no)")
        }
        return word.elementsEqual(yes.utf8)
    }

    private mutating func takeWord() throws(TableError) -> ArraySlice<UInt8> {
        let word = rest[..<(rest.firstIndex(of: Self.space) ?? rest.endIndex)]
        guard !word.isEmpty else { throw error("a word is missing") }
        rest = rest.dropFirst(word.count + 1)
        return word
    }
}
