/// Cuts Swift source into tokens, and drops comments and the contents of strings and regular expressions.
///
/// The source is assumed to compile: wrong source gives wrong tokens, not an error.
struct Lexer {
    private let source: [Unicode.Scalar]
    private var cursor = 0
    private var line = 1

    static func tokens(of text: String) -> [Token] {
        var lexer = Lexer(source: Array(text.unicodeScalars))
        return lexer.readGroup()
    }

    private init(source: [Unicode.Scalar]) { self.source = source }

    /// Reads up to and including the bracket that closes the current group, or to the end of the source.
    private mutating func readGroup() -> [Token] {
        var tokens: [Token] = []
        while let first = peek() {
            let line = line
            if first.properties.isWhitespace {
                advance()
            } else if take("//") {
                while peek() != nil, peek() != "\n" { advance() }
            } else if take("/*") {
                skipBlockComment()
            } else if skipLiteral() {
                tokens.append(Token(text: "\"", line: line))
            } else if take(")") || take("]") || take("}") {
                break
            } else if take("(") || take("[") || take("{") {
                tokens.append(Token(text: String(first), line: line, inner: readGroup()))
            } else {
                tokens.append(Token(text: readWordOrSign(), line: line))
            }
        }
        return tokens
    }

    private mutating func readWordOrSign() -> String {
        let start = cursor
        if take("`") {
            while peek() != nil, !take("`") { advance() }
        } else if take("@") || take("#") || source[cursor].properties.isXIDContinue {
            while peek()?.properties.isXIDContinue == true { advance() }
        } else {
            advance()
        }
        return String(String.UnicodeScalarView(source[start..<cursor]))
    }

    // MARK: - Comments and literals

    private mutating func skipBlockComment() {
        while peek() != nil, !take("*/") {
            if take("/*") { skipBlockComment() } else { advance() }
        }
    }

    /// Skips the string or regular expression that begins here, and returns whether there is one.
    private mutating func skipLiteral() -> Bool {
        let hashes = String(repeating: "#", count: source[cursor...].prefix { $0 == "#" }.count)
        if take(hashes + "\"\"\"") {
            skipContents(until: "\"\"\"" + hashes, escape: "\\" + hashes, interpolates: true)
        } else if take(hashes + "\"") {
            skipContents(until: "\"" + hashes, escape: "\\" + hashes, interpolates: true)
        } else if !hashes.isEmpty || isAtBareExpression, take(hashes + "/") {
            skipContents(until: "/" + hashes, escape: "\\", interpolates: false)
        } else {
            return false
        }
        return true
    }

    /// Whether a slash here opens a regular expression. A division has a space on both sides, or on neither.
    private var isAtBareExpression: Bool {
        guard peek() == "/", let before = peek(-1), let after = peek(1) else { return false }
        return " \n([".unicodeScalars.contains(before) && !" \n=)".unicodeScalars.contains(after)
    }

    private mutating func skipContents(until end: String, escape: String, interpolates: Bool) {
        while peek() != nil, !take(end) {
            if take(escape), interpolates, take("(") { _ = readGroup() } else { advance() }
        }
    }

    // MARK: - Helpers

    private func peek(_ offset: Int = 0) -> Unicode.Scalar? {
        source.indices.contains(cursor + offset) ? source[cursor + offset] : nil
    }

    private mutating func advance() {
        if peek() == "\n" { line += 1 }
        cursor = min(cursor + 1, source.count)
    }

    /// Consumes `text`, which has no line break, if the source continues with it.
    private mutating func take(_ text: String) -> Bool {
        var end = cursor
        for scalar in text.unicodeScalars {
            guard end < source.count, source[end] == scalar else { return false }
            end += 1
        }
        cursor = end
        return true
    }
}
