/// A position in a file; line and column count from 1.
package struct Mark: Hashable, Sendable, CustomStringConvertible {
    package var file: String
    package var line: Int
    package var column: Int

    package init(_ file: String, line: Int, column: Int) {
        self.file = file
        self.line = line
        self.column = column
    }

    package var description: String { "\(file):\(line):\(column)" }
}

/// A node of a YAML document, with the position where it begins. Aliases and merge keys are resolved.
package struct YAMLNode: Hashable, Sendable {
    package indirect enum Content: Hashable, Sendable {
        case scalar(Scalar)
        case sequence([YAMLNode])
        case mapping(YAMLMapping)
    }

    package var content: Content
    package var mark: Mark
    /// A custom tag, such as `!reset`; empty: no tag.
    package var tag = ""
    /// The position after a scalar that was read from a file.
    var end: Mark?

    package init(_ content: Content, _ mark: Mark, tag: String = "") {
        self.content = content
        self.mark = mark
        self.tag = tag
    }

    /// Two nodes are equal when content and tag are equal, whatever their positions.
    package static func == (left: YAMLNode, right: YAMLNode) -> Bool {
        left.content == right.content && left.tag == right.tag
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(content)
        hasher.combine(tag)
    }

    package var isScalar: Bool { if case .scalar = content { true } else { false } }

    var isNull: Bool { if case .scalar(let scalar) = content { scalar.isNull } else { false } }

    /// A scalar's text; `nil` for a list or a mapping.
    var text: String? { if case .scalar(let scalar) = content { scalar.text } else { nil } }

    /// A mapping's value for the key.
    subscript(key: String) -> YAMLNode? { if case .mapping(let mapping) = content { mapping[key] } else { nil } }

    /// A mapping's pairs; none for a list or a scalar.
    var pairs: [YAMLMapping.Pair] { if case .mapping(let mapping) = content { mapping.pairs } else { [] } }

    /// A mapping with only some of its keys.
    func keepingKeys(_ isKept: (String) -> Bool) -> YAMLNode {
        guard case .mapping(let mapping) = content else { return self }
        return YAMLNode(.mapping(mapping.filter { isKept($0.key) }), mark, tag: tag)
    }

    /// A mapping with other values.
    func mappingValues<Failed>(_ transform: (YAMLMapping.Pair) throws(Failed) -> YAMLNode) throws(Failed) -> YAMLNode {
        guard case .mapping(var mapping) = content else { return self }
        for pair in mapping.pairs { mapping.set(pair.key, try transform(pair), at: pair.mark) }
        return YAMLNode(.mapping(mapping), mark, tag: tag)
    }

    /// Whether the node is `null`, an empty list or mapping, or `false`.
    package var asksNothing: Bool {
        switch content {
        case .scalar(let scalar): scalar.isNull || Scalar(scalar.text, isPlain: true).boolean == false
        case .sequence(let items): items.isEmpty
        case .mapping(let mapping): mapping.pairs.isEmpty
        }
    }
}

/// A scalar as it is written. The caller decides its type, because YAML's implicit typing (`no`, `1e3`, `0o17`) differs
/// between versions.
package struct Scalar: Hashable, Sendable {
    package static let null = Scalar("", isPlain: true)

    package var text: String
    /// Whether the scalar is unquoted, and so may be a number, a Boolean or null.
    package var isPlain: Bool

    package init(_ text: String, isPlain: Bool) {
        self.text = text
        self.isPlain = isPlain
    }

    package var isNull: Bool { isPlain && ["", "~", "null", "Null", "NULL"].contains(text) }

    /// The Boolean value in YAML 1.2, or in the additional spellings of YAML 1.1.
    package var boolean: Bool? {
        guard isPlain else { return nil }
        switch text {
        case "true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON": return true
        case "false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF": return false
        default: return nil
        }
    }
}

/// The pairs of a mapping in the order of the file, each key once.
package struct YAMLMapping: Hashable, Sendable {
    package struct Pair: Hashable, Sendable {
        package var key: String
        /// The position of the key.
        package var mark: Mark
        package var value: YAMLNode

        package static func == (left: Pair, right: Pair) -> Bool { left.key == right.key && left.value == right.value }

        package func hash(into hasher: inout Hasher) {
            hasher.combine(key)
            hasher.combine(value)
        }
    }

    package private(set) var pairs: [Pair] = []
    private var indexes: [String: Int] = [:]

    package init() {}

    package subscript(key: String) -> YAMLNode? { indexes[key].map { pairs[$0].value } }

    /// The pair for a key, including the key's position.
    package func pair(_ key: String) -> Pair? { indexes[key].map { pairs[$0] } }

    /// Replaces the value in place, or appends the pair.
    package mutating func set(_ key: String, _ value: YAMLNode, at mark: Mark) {
        if let index = indexes[key] {
            pairs[index].value = value
            pairs[index].mark = mark
        } else {
            indexes[key] = pairs.count
            pairs.append(Pair(key: key, mark: mark, value: value))
        }
    }

    func filter(_ isKept: (Pair) -> Bool) -> YAMLMapping {
        var kept = YAMLMapping()
        for pair in pairs where isKept(pair) { kept.set(pair.key, pair.value, at: pair.mark) }
        return kept
    }
}
