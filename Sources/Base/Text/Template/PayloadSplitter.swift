import Bytes

/// Splits a payload into texts and actions. A payload may be large, secret and in any encoding that extends ASCII, so
/// its texts are only ranges of bytes.
struct PayloadSplitter<Text: RandomAccessCollection<UInt8>> where Text.Index == Int {
    private let text: Text
    private(set) var actionBytes = 0
    private var cursor: Int
    private var line = 1

    init(_ text: Text) {
        self.text = text
        cursor = text.startIndex
    }

    mutating func splitIntoPieces() throws(TextError) -> [TemplateReader.Piece] {
        guard ByteOrderMark(startOf: text) != .utf16 else {
            throw .invalid("it is in UTF-16; iconv -f UTF-16 -t UTF-8 converts it")
        }
        var pieces: [TemplateReader.Piece] = []
        while cursor < text.endIndex {
            let start = cursor
            skip(to: "{", "{")
            var end = cursor
            let trims = has("-", at: cursor + 2) && isSpace(at: cursor + 3)
            while trims, end > start, isSpace(at: end - 1) { end -= 1 }
            if end > start { pieces.append(.span(start..<end)) }
            guard cursor < text.endIndex else { break }
            cursor += trims ? 3 : 2
            pieces.append(try readAction())
        }
        return pieces
    }

    private mutating func readAction() throws(TextError) -> TemplateReader.Piece {
        let start = cursor
        let firstLine = line
        while isSpace(at: cursor) { advance() }
        // A comment may have braces and lone quotes.
        if has("/", at: cursor), has("*", at: cursor + 1) { skip(to: "*", "/") }
        while cursor < text.endIndex, !(has("}", at: cursor) && has("}", at: cursor + 1)) {
            if has("\"", at: cursor) || has("`", at: cursor) { skipString() }
            advance()
        }
        guard cursor < text.endIndex else {
            throw .invalid("line \(firstLine): an action is not closed: \"}}\" or a quote is missing")
        }
        actionBytes += cursor - start + 4
        guard actionBytes <= PayloadTemplate.Limits.actionBytes else {
            throw .invalid("line \(firstLine): the actions have more than \(PayloadTemplate.Limits.actionBytes) bytes")
        }
        let trims = has("-", at: cursor - 1) && isSpace(at: cursor - 2)
        guard let action = String(validating: text[start..<cursor - (trims ? 1 : 0)], as: UTF8.self) else {
            throw .invalid("line \(firstLine): an action is not in UTF-8")
        }
        cursor += 2
        while trims, isSpace(at: cursor) { advance() }
        return .action(action, line: firstLine)
    }

    /// Moves from an opening quote to the closing one.
    private mutating func skipString() {
        let quote = Unicode.Scalar(text[cursor])
        advance()
        while cursor < text.endIndex, !has(quote, at: cursor) {
            if quote == "\"", has("\\", at: cursor) { advance() }
            advance()
        }
    }

    private mutating func skip(to first: Unicode.Scalar, _ second: Unicode.Scalar) {
        while cursor < text.endIndex, !(has(first, at: cursor) && has(second, at: cursor + 1)) { advance() }
    }

    private mutating func advance() {
        if has("\n", at: cursor) { line += 1 }
        cursor += 1
    }

    private func has(_ scalar: Unicode.Scalar, at offset: Int) -> Bool {
        offset < text.endIndex && UInt32(text[offset]) == scalar.value
    }

    private func isSpace(at offset: Int) -> Bool { offset < text.endIndex && text[offset].isTemplateSpace }
}

extension UInt8 {
    var isTemplateSpace: Bool { self == 0x20 || self == 0x09 || self == 0x0a || self == 0x0d }
}
