import Text

/// Substitutes variables in a string: `$NAME`, `${NAME}` and the operators of compose files.
///
/// | | |
/// |---|---|
/// | `${NAME:-word}`, `${NAME-word}` | `word` when the variable is unset or empty; when it is unset |
/// | `${NAME:?word}`, `${NAME?word}` | an error that says `word`, in the same cases |
/// | `${NAME:+word}`, `${NAME+word}` | `word` in the other cases, else nothing |
/// | `$$` | one `$` |
///
/// A word may itself contain variables; an unused word is parsed, but its variables are not looked up. A word with a
/// `$` that begins no variable, such as a password's hash, is literal, as every word is in Swarm. An unset variable
/// expands to nothing and is recorded. No error quotes the string: it may contain a password.
struct Interpolation {
    /// The variables of the process, or of a test.
    var variables: [String: String]
    /// Variables that were used but are unset and have no default, each with the position of its first use.
    private(set) var missing: [String: Mark] = [:]
    /// Whether Swarm would read these strings too.
    var comparesDefaults = false
    /// The defaults that Swarm reads differently.
    private(set) var doubts: [ComposeError] = []
    /// Whether an unset `$word` without braces may be a part of a password, and so is counted but not named.
    var hidesBareNames = false
    private(set) var hiddenMissing = 0
    /// Whether the last error is about the form of the string, and not about a variable or a limit.
    private(set) var isMalformed = false
    /// The total bytes of all expanded strings.
    private var bytes = 0

    /// The maximum nesting of words.
    private static let depth = 16

    init(_ variables: [String: String]) {
        self.variables = variables
    }

    /// Substitutes variables in every scalar of a tree; keys are unchanged.
    mutating func substituteVariables(to node: YAMLNode) throws(ComposeError) -> YAMLNode {
        var node = node
        switch node.content {
        case .scalar(let scalar):
            guard scalar.text.utf8.contains(UInt8(ascii: "$")) else { return node }
            // A substituted value stays a string, even if it is empty or `null`.
            node.content = .scalar(Scalar(try expand(scalar.text, at: node.mark), isPlain: false))
        case .sequence(let items):
            var result: [YAMLNode] = []
            for item in items { result.append(try substituteVariables(to: item)) }
            node.content = .sequence(result)
        case .mapping(var mapping):
            for pair in mapping.pairs { mapping.set(pair.key, try substituteVariables(to: pair.value), at: pair.mark) }
            node.content = .mapping(mapping)
        }
        return node
    }

    /// Escapes every `$`, so that it does not begin a variable.
    static func escape(_ text: String) -> String { text.replacing("$", with: "$$") }

    mutating func expand(_ text: String, at mark: Mark) throws(ComposeError) -> String {
        var rest = Substring(text).unicodeScalars
        isMalformed = false
        let result = try expand(&rest, mark)
        try countExpandedBytes(result, mark)
        return result
    }

    /// Expands up to the end of the string or, inside a word, up to its closing brace.
    ///
    /// - Parameter isUsed: whether the word's value is needed; the word is parsed either way.
    private mutating func expand(
        _ rest: inout Substring.UnicodeScalarView, inWord depth: Int = 0, isUsed: Bool = true, _ mark: Mark
    ) throws(ComposeError) -> String {
        guard depth <= Self.depth else { throw invalid("more than \(Self.depth) levels of nested ${...}", mark) }
        var result = ""
        while let scalar = rest.first {
            if depth > 0, scalar == "}" { return result }
            rest.removeFirst()
            guard scalar == "$" else {
                result.unicodeScalars.append(scalar)
                continue
            }
            switch rest.first {
            case "$":
                rest.removeFirst()
                result.append("$")
            case "{":
                rest.removeFirst()
                result += try expandBraced(&rest, depth: depth, isUsed: isUsed, mark)
            default:
                guard let name = readName(&rest) else { throw invalid("a '$' without a name", mark) }
                guard isUsed else { continue }
                if variables[name] == nil, hidesBareNames {
                    hiddenMissing += 1
                } else {
                    result += lookUpVariable(name, mark)
                }
            }
            guard result.utf8.count <= YAMLLimits.text else { throw Self.tooLong(mark) }
        }
        guard depth == 0 else { throw invalid("a '${' without its '}'", mark) }
        return result
    }

    /// Expands the expression after `${`.
    private mutating func expandBraced(
        _ rest: inout Substring.UnicodeScalarView, depth: Int, isUsed: Bool, _ mark: Mark
    ) throws(ComposeError) -> String {
        guard let name = readName(&rest) else { throw invalid("a '${' without a name", mark) }
        if rest.first == "}" {
            rest.removeFirst()
            return isUsed ? lookUpVariable(name, mark) : ""
        }
        let countsEmpty = rest.first == ":"
        if countsEmpty { rest.removeFirst() }
        guard let operation = rest.popFirst(), "-?+".unicodeScalars.contains(operation) else {
            throw invalid("expected } or one of :- - :? ? :+ + after ${\(name)", mark)
        }
        let set = variables[name].flatMap { countsEmpty && $0.isEmpty ? nil : $0 }
        let wantsWord = isUsed && (operation == "+") == (set != nil)
        let word =
            if comparesDefaults, wantsWord, operation == "-", depth == 0 {
                try readComparedDefault(of: name, &rest, mark)
            } else {
                try readWord(&rest, depth: depth + 1, isUsed: wantsWord, mark)
            }
        rest.removeFirst()
        if !wantsWord { return isUsed ? set ?? "" : "" }
        guard operation == "?" else { return word }
        let reason = word.isEmpty ? "it is not set" : word.printable
        throw ComposeError(mark, "required variable \(name) is missing a value: \(reason)")
    }

    /// Reads a default that is used, and compares it with Swarm's reading.
    private mutating func readComparedDefault(
        of name: String, _ rest: inout Substring.UnicodeScalarView, _ mark: Mark
    ) throws(ComposeError) -> String {
        let (start, hidden) = (rest, hiddenMissing)
        hidesBareNames = true
        defer { hidesBareNames = false }
        let word = try readWord(&rest, depth: 1, isUsed: true, mark)
        guard !start[..<rest.startIndex].elementsEqual(word.unicodeScalars) else { return word }
        let unset = hiddenMissing > hidden ? ", and uses a variable that is not set" : ""
        let advice = "Swarm takes it literally: to get Swarm's behaviour, double each $ in it"
        doubts.append(ComposeError(mark, "the default of \(name) is expanded\(unset); \(advice)"))
        return word
    }

    private mutating func readWord(
        _ rest: inout Substring.UnicodeScalarView, depth: Int, isUsed: Bool, _ mark: Mark
    ) throws(ComposeError) -> String {
        if let literal = readLiteralWord(&rest) { return literal }
        return try expand(&rest, inWord: depth, isUsed: isUsed, mark)
    }

    /// Reads a word up to its closing brace if it has a `$` that begins no variable.
    private func readLiteralWord(_ rest: inout Substring.UnicodeScalarView) -> String? {
        var ahead = rest
        while let scalar = ahead.popFirst(), scalar != "}" {
            guard scalar == "$" else { continue }
            if ahead.first == "{" { return nil }
            if ahead.first == "$" {
                ahead.removeFirst()
            } else if readName(&ahead) == nil {
                guard let end = ahead.firstIndex(of: "}") else { return nil }
                defer { rest = rest[end...] }
                return String(rest[..<end])
            }
        }
        return nil
    }

    private func readName(_ rest: inout Substring.UnicodeScalarView) -> String? {
        let name = rest.prefix { $0.isASCII && ($0.properties.isAlphabetic || ("0"..."9").contains($0) || $0 == "_") }
        guard let first = name.first, !("0"..."9").contains(first) else { return nil }
        rest.removeFirst(name.count)
        return String(name)
    }

    private mutating func lookUpVariable(_ name: String, _ mark: Mark) -> String {
        guard let value = variables[name] else {
            if missing[name] == nil { missing[name] = mark }
            return ""
        }
        return value
    }

    private mutating func countExpandedBytes(_ text: String, _ mark: Mark) throws(ComposeError) {
        bytes += text.utf8.count
        guard bytes <= YAMLLimits.text else { throw Self.tooLong(mark) }
    }

    private static func tooLong(_ mark: Mark) -> ComposeError {
        ComposeError(mark, "more than \(YAMLLimits.text) bytes of text after variables are substituted")
    }

    private mutating func invalid(_ reason: String, _ mark: Mark) -> ComposeError {
        isMalformed = true
        return ComposeError(mark, "invalid interpolation format: \(reason); write $$ for a dollar sign")
    }
}
