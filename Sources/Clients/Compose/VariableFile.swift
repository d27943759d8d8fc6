import Text

/// Reads a file of variables: an `env_file`, or the `.env` beside a stack file.
///
/// | | |
/// |---|---|
/// | `NAME=value`, `export NAME=value` | up to the end of the line, or a `#` after a blank; variables substituted |
/// | `NAME="value"` | may span lines; variables substituted; `\n`, `\r`, `\t`, `\"`, `\\`, `\$` |
/// | `NAME='value'` | may span lines; literal, except for `\'` |
/// | `NAME` | the value from the deploying user's environment |
/// | `# …`, an empty line | a comment |
///
/// Swarm takes each line of an `env_file` literally, so a value that comes out differently gets a warning. No error or
/// warning shows a value: it may be a password.
struct VariableFile {
    enum Format {
        /// The `.env`, which Swarm does not read.
        case dotEnv
        /// A value that is not valid by the table is literal, as in Swarm.
        case envFile
        /// Each line is a literal `NAME=value`, as with `format: raw`.
        case raw
    }

    struct Variable {
        var name: String
        /// `nil`: the file gives only the name.
        var value: String?
        var mark: Mark
    }

    private let mark: Mark
    private let format: Format
    private var isRaw: Bool { format == .raw }
    private var rest: Substring.UnicodeScalarView
    private var line = 1
    /// Whether the last error is about a value's quotes.
    private var isMalformed = false
    private(set) var variables: [Variable] = []
    /// Substitutes the deploying user's variables and those defined earlier in the file.
    private(set) var interpolation: Interpolation
    /// The values that Swarm or Compose reads differently.
    private(set) var doubts: [ComposeError] = []

    init(_ text: [UInt8], name: String, variables: [String: String], format: Format = .dotEnv) throws(ComposeError) {
        mark = Mark(name, line: 1, column: 1)
        self.format = format
        interpolation = Interpolation(variables)
        interpolation.hidesBareNames = format == .envFile
        // A file without any line feed may end its lines with carriage returns alone.
        let bytes: [UInt8] = text.contains(0x0a) ? text : text.map { $0 == 0x0d ? 0x0a : $0 }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw ComposeError(mark, "the text is not UTF-8")
        }
        rest = Substring(text).unicodeScalars
        try readLines()
    }

    private var location: Mark { Mark(mark.file, line: line, column: 1) }

    private mutating func readLines() throws(ComposeError) {
        while !rest.isEmpty {
            skipBlanks()
            switch rest.first {
            case nil: return
            case "\n": skipCharacter()
            // Some editors begin a file with a byte order mark, and such files get concatenated.
            case "\u{feff}": skipCharacter()
            case "#": _ = restOfLine()
            default: try readVariable()
            }
        }
    }

    private mutating func readVariable() throws(ComposeError) {
        let location = location
        var name = readCharacters { $0 != "=" && $0 != "\n" }
        if !isRaw, name.hasPrefix("export ") { name = String(name.dropFirst("export ".count)) }
        name = name.trimmed
        guard !name.isEmpty, !name.unicodeScalars.contains(where: \.properties.isWhitespace) else {
            throw ComposeError(location, "a line must be NAME=value, with no spaces in the name")
        }
        guard rest.first == "=" else { return variables.append(Variable(name: name, value: nil, mark: location)) }
        skipCharacter()
        let value =
            switch format {
            case .dotEnv: try readValue(location)
            case .envFile: try readComparedValue(of: name, location)
            case .raw: restOfLine()
            }
        guard !value.unicodeScalars.contains("\0") else {
            throw ComposeError(location, "the value of \(name.printable) contains a zero byte")
        }
        variables.append(Variable(name: name, value: value, mark: location))
        if !isRaw { interpolation.variables[name] = value }
    }

    /// Reads a value, and compares it with Swarm's reading of its line.
    private mutating func readComparedValue(of name: String, _ location: Mark) throws(ComposeError) -> String {
        let (start, hidden) = ((rest, line), interpolation.hiddenMissing)
        let literal = restOfLine()
        let behind = (rest, line)
        (rest, line) = start
        let value: String
        do throws(ComposeError) {
            value = try readValue(location)
        } catch {
            guard isMalformed || interpolation.isMalformed else { throw error }
            (rest, line) = behind
            doubts.append(
                ComposeError(
                    location,
                    "the value of \(name.printable) is taken literally, as in Swarm, since Compose can't read it; "
                        + "format: raw reads every line literally"))
            return literal
        }
        guard !value.utf8.elementsEqual(literal.utf8) else { return value }
        let unset = interpolation.hiddenMissing > hidden ? ", and uses a variable that is not set" : ""
        doubts.append(
            ComposeError(
                location,
                "the value of \(name.printable) is read as in Compose, with quotes, comments and variables\(unset); "
                    + "Swarm takes the line literally: to get Swarm's behaviour, write env_file: [{path: \(mark.file.printable), format: raw}]"
            ))
        return value
    }

    private mutating func readValue(_ location: Mark) throws(ComposeError) -> String {
        isMalformed = false
        skipBlanks()
        guard let quote = rest.first, quote == "\"" || quote == "'" else {
            return try interpolation.expand(Self.withoutComment(restOfLine()), at: location)
        }
        skipCharacter()
        let value = try quoted(quote, location)
        let behind = restOfLine().trimmed
        guard behind.isEmpty || behind.hasPrefix("#") else {
            throw malformed(location, "unexpected text after the closing quote")
        }
        return quote == "'" ? value : try interpolation.expand(value, at: location)
    }

    /// Reads up to the closing quote.
    private mutating func quoted(_ quote: Unicode.Scalar, _ location: Mark) throws(ComposeError) -> String {
        var value = String.UnicodeScalarView()
        while let scalar = rest.first {
            skipCharacter()
            if scalar == quote { return String(value) }
            guard scalar == "\\", let escaped = rest.first, let meant = Self.unescaped(escaped, in: quote) else {
                value.append(scalar)
                continue
            }
            skipCharacter()
            value.append(contentsOf: meant.unicodeScalars)
        }
        throw malformed(location, "a quote is not closed")
    }

    private mutating func malformed(_ location: Mark, _ message: String) -> ComposeError {
        isMalformed = true
        return ComposeError(location, message)
    }

    /// The meaning of a backslash followed by `escaped`; `nil`: both characters are literal.
    private static func unescaped(_ escaped: Unicode.Scalar, in quote: Unicode.Scalar) -> String? {
        guard quote == "\"" else { return escaped == quote ? "'" : nil }
        switch escaped {
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "\"", "\\": return String(escaped)
        // Stays escaped, because variables are substituted later.
        case "$": return "$$"
        default: return nil
        }
    }

    /// Removes a trailing comment, which begins at a `#` after a blank.
    private static func withoutComment(_ text: String) -> String {
        var isBehindBlank = true
        var kept = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            if scalar == "#", isBehindBlank { break }
            isBehindBlank = scalar.properties.isWhitespace
            kept.append(scalar)
        }
        return String(kept).trimmed
    }

    // MARK: - Characters

    private mutating func skipCharacter() {
        if rest.removeFirst() == "\n" { line += 1 }
    }

    private mutating func readCharacters(while isWanted: (Unicode.Scalar) -> Bool) -> String {
        let taken = rest.prefix(while: isWanted)
        rest = rest[taken.endIndex...]
        return String(taken)
    }

    private mutating func skipBlanks() { _ = readCharacters { $0 == " " || $0 == "\t" || $0 == "\r" } }

    /// Reads the rest of the line and consumes the newline.
    private mutating func restOfLine() -> String {
        var text = readCharacters { $0 != "\n" }
        if !rest.isEmpty { skipCharacter() }
        if text.unicodeScalars.last == "\r" { text.unicodeScalars.removeLast() }
        return text
    }
}

extension String {
    /// The string without leading and trailing whitespace.
    fileprivate var trimmed: String {
        let scalars = unicodeScalars.drop { $0.properties.isWhitespace }
        guard let last = scalars.lastIndex(where: { !$0.properties.isWhitespace }) else { return "" }
        return String(scalars[...last])
    }
}
