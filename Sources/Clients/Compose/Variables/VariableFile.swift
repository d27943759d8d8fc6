import Bytes
import Text

/// Reads a file of variables as Compose does: an `env_file`, a `.env`, or a file of `--env-file`.
///
/// | | |
/// |---|---|
/// | `NAME=value`, `export NAME=value`, `NAME: value` | up to the end of the line, or a space and `#`; variables substituted |
/// | `NAME="value"` | may span lines; variables substituted; `\n` and the like, `\"`, `\\`, `\$`, `\0` with three octal digits |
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
        /// A line that is not valid by the table is literal, as in Swarm.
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

    private let file: String
    private let format: Format
    private let outer: [String: String]
    private let omitted: Set<String>
    private var rest: Substring.UnicodeScalarView
    private var line = 1
    /// Whether the last error is about a value's quotes.
    private var isMalformed = false
    private(set) var variables: [Variable] = []
    private(set) var interpolation: Interpolation
    /// The values that Swarm or Compose reads differently, or that may have lost a part.
    private(set) var doubts: [Problem] = []

    /// - Parameters:
    ///   - outer: the variables that a value's `$NAME` means first.
    ///   - earlier: those of earlier files, which this one's replace as it goes.
    ///   - omitted: names whose lines count as absent.
    init(
        _ text: [UInt8], name: String, variables outer: [String: String], earlier: [String: String] = [:],
        omitting omitted: Set<String> = [], format: Format = .dotEnv
    ) throws(ComposeError) {
        file = name
        self.format = format
        self.outer = outer
        self.omitted = omitted
        interpolation = Interpolation(outer.merging(earlier) { first, _ in first })
        interpolation.hidesBareNames = true
        // A file without any line feed may end its lines with carriage returns alone.
        let bytes: [UInt8] = text.contains(0x0a) ? text : text.map { $0 == 0x0d ? 0x0a : $0 }
        guard let text = try? FileText.read(bytes) else {
            throw ComposeError(Mark(name, line: 1, column: 1), "the text is not UTF-8")
        }
        rest = Substring(text).unicodeScalars
        while let first = rest.first {
            if first.properties.isWhitespace || first == FileText.mark {
                skipCharacter()
            } else if first == "#" {
                _ = restOfLine()
            } else {
                try readLine()
            }
        }
    }

    private var location: Mark { Mark(file, line: line, column: 1) }

    private mutating func readLine() throws(ComposeError) {
        let start = (rest, line)
        let count = variables.count
        let hidden = interpolation.hiddenMissing
        let location = location
        guard format != .raw else { return try addVariable(try readLiteralLine()) }
        let literal = try? readLiteralLine()
        let behind = (rest, line)
        (rest, line) = start
        var name = ""
        var unset = ""
        do throws(ComposeError) {
            var read = try readVariable(isFirst: true)
            name = read.name.printable
            // Compose reads on after a closing quote.
            while read.isQuoted {
                _ = readCharacters { $0 != "\n" && $0.properties.isWhitespace }
                guard let next = rest.first, next != "\n", next != "#" else { break }
                read = try readVariable(isFirst: false)
            }
        } catch {
            guard format == .envFile, isMalformed || interpolation.isMalformed, let literal else { throw error }
            (rest, line) = behind
            variables.removeLast(variables.count - count)
            let words =
                "is taken literally, as in Swarm, since Compose can't read it; format: raw reads every line literally"
            doubts.append(Problem(warningAt: location, "the value of \(literal.name.printable) \(words)"))
            return try addVariable(literal)
        }
        if interpolation.hiddenMissing > hidden { unset = ", and uses a variable that is not set" }
        let value = variables.dropFirst(count).first?.value
        if format == .envFile, variables.count > count, !(value ?? "").utf8.elementsEqual((literal?.value ?? "").utf8) {
            let message =
                "the value of \(name) is read as in Compose, with quotes, comments and variables\(unset); Swarm takes the "
                + "line literally: to get Swarm's behaviour, write env_file: [{path: \(file.printable), format: raw}]"
            doubts.append(Problem(warningAt: location, message, isOnSwarm: unset.isEmpty))
        } else if !unset.isEmpty {
            let message =
                "the value of \(name) uses a variable that is not set; to keep a $, put the value in single quotes"
            doubts.append(Problem(warningAt: location, message))
        }
    }

    private mutating func addVariable(_ variable: Variable) throws(ComposeError) {
        guard variable.value?.unicodeScalars.contains("\0") != true else {
            throw ComposeError(variable.mark, "the value of \(variable.name.printable) contains a zero byte")
        }
        guard !omitted.contains(variable.name) else { return }
        variables.append(variable)
        if outer[variable.name] == nil, let value = variable.value { interpolation.variables[variable.name] = value }
    }

    // MARK: - Names

    private mutating func readLiteralLine() throws(ComposeError) -> Variable {
        let location = location
        if format != .raw { skipExport() }
        let name = try readName(until: "=\n")
        guard rest.first == "=" else { return Variable(name: name, value: nil, mark: location) }
        skipCharacter()
        return Variable(name: name, value: restOfLine(), mark: location)
    }

    /// Reads and adds one variable.
    ///
    /// - Parameter isFirst: whether it begins its line. Only then may its name have characters that Compose refuses.
    /// - Returns: its name, and whether its value ends with a quote.
    private mutating func readVariable(isFirst: Bool) throws(ComposeError) -> (name: String, isQuoted: Bool) {
        let location = location
        isMalformed = false
        skipExport()
        let end = rest.first { !Self.isBlank($0) && !Self.isInName($0) }
        let isUsual = "=:\n".unicodeScalars.contains(end ?? "\n")
        guard isFirst || isUsual, let name = try? readName(until: isUsual ? "=:\n" : "=\n") else {
            throw malformed(location, isFirst ? Self.lineForm : "unexpected text after the closing quote")
        }
        var variable = Variable(name: name, value: nil, mark: location)
        var quote: Unicode.Scalar?
        if rest.first != nil, rest.first != "\n" {
            skipCharacter()
            skipBlanks()
            quote = rest.first.flatMap { $0 == "\"" || $0 == "'" ? $0 : nil }
            let written = if let quote { try readQuoted(quote, location) } else { Self.withoutComment(restOfLine()) }
            variable.value = quote == "'" ? written : try interpolation.expand(written, at: location)
        }
        try addVariable(variable)
        return (name, quote != nil)
    }

    private static let lineForm = "a line must be NAME=value, with no spaces in the name"

    private mutating func readName(until ends: String) throws(ComposeError) -> String {
        let name = readCharacters { !ends.unicodeScalars.contains($0) }.withoutTrailingSpace
        guard !name.isEmpty, !name.unicodeScalars.contains(where: \.properties.isWhitespace) else {
            throw ComposeError(location, Self.lineForm)
        }
        return name
    }

    private mutating func skipExport() {
        guard rest.starts(with: "export".unicodeScalars), [" ", "\t"].contains(rest.dropFirst(6).first) else { return }
        rest = rest.dropFirst(6)
        skipBlanks()
    }

    private static func isInName(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isAlphabetic || scalar.properties.numericType != nil
            || "_.-[]".unicodeScalars.contains(scalar)
    }

    // MARK: - Values

    /// Reads from the opening quote to the closing one.
    private mutating func readQuoted(_ quote: Unicode.Scalar, _ location: Mark) throws(ComposeError) -> String {
        skipCharacter()
        var value = String.UnicodeScalarView()
        while let scalar = rest.first {
            skipCharacter()
            if scalar == quote { return String(value) }
            guard scalar == "\\", let escaped = rest.first else {
                value.append(scalar)
                continue
            }
            skipCharacter()
            let meant = escaped == quote ? String(quote) : quote == "\"" ? readEscape(escaped) : nil
            value.append(contentsOf: (meant ?? "\\\(escaped)").unicodeScalars)
        }
        throw malformed(location, "a quote is not closed")
    }

    /// The meaning of a backslash and `escaped` in double quotes; `nil`: both characters are literal.
    private mutating func readEscape(_ escaped: Unicode.Scalar) -> String? {
        // A dollar sign stays escaped, because variables are substituted later.
        let meanings: [Unicode.Scalar: String] = [
            "a": "\u{7}", "b": "\u{8}", "f": "\u{c}", "n": "\n", "r": "\r", "t": "\t", "v": "\u{b}", "\\": "\\",
            "$": "$$",
        ]
        guard escaped == "0" else { return meanings[escaped] }
        let digits = String(rest.prefix(3).prefix { (0x30...0x39).contains($0.value) })
        rest = rest.dropFirst(digits.utf8.count)
        guard digits.utf8.count == 3, let code = UInt8(digits, radix: 8) else { return "\\\(digits)" }
        return String(Unicode.Scalar(code))
    }

    private static func withoutComment(_ text: String) -> String {
        let bytes = Array(text.utf8)
        let end = bytes.firstRange(of: Array(" #".utf8))?.lowerBound ?? bytes.count
        return String(decoding: bytes[..<end], as: UTF8.self).withoutTrailingSpace
    }

    private mutating func malformed(_ location: Mark, _ message: String) -> ComposeError {
        isMalformed = true
        return ComposeError(location, message)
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

    private static func isBlank(_ scalar: Unicode.Scalar) -> Bool {
        " \t\r\u{b}\u{c}\u{85}\u{a0}".unicodeScalars.contains(scalar)
    }

    private mutating func skipBlanks() { _ = readCharacters(while: Self.isBlank) }

    /// Reads the rest of the line and consumes the newline.
    private mutating func restOfLine() -> String {
        var text = readCharacters { $0 != "\n" }
        if !rest.isEmpty { skipCharacter() }
        if text.unicodeScalars.last == "\r" { text.unicodeScalars.removeLast() }
        return text
    }
}

extension String {
    fileprivate var withoutTrailingSpace: String {
        unicodeScalars.lastIndex { !$0.properties.isWhitespace }.map { String(unicodeScalars[...$0]) } ?? ""
    }
}
