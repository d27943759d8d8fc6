/// The functions of templates, and how Go prints a value.
enum TemplateFunctions {
    private static let commonArities: [(String, ClosedRange<Int>)] = [
        ("and", 1...16), ("eq", 2...16), ("ge", 2...2), ("gt", 2...2), ("index", 2...16), ("join", 2...16),
        ("json", 1...1), ("le", 2...2), ("len", 1...1), ("lower", 1...1), ("lt", 2...2), ("ne", 2...2),
        ("not", 1...1), ("or", 1...16), ("print", 0...16), ("split", 2...2), ("truncate", 2...2), ("upper", 1...1),
    ]

    private static let formatArities: [(String, ClosedRange<Int>)] = [
        ("pad", 3...3), ("printf", 1...256), ("println", 0...256), ("slice", 1...4), ("title", 1...1),
    ]

    /// How many arguments a function takes.
    static func arity(_ name: String, _ dialect: Template.Dialect) throws(TextError) -> ClosedRange<Int> {
        let arities =
            commonArities + (dialect.isFull ? formatArities : [])
            + (dialect == .payload ? PayloadFunctions.arities : [])
        if let known = arities.first(where: { $0.0 == name }) { return known.1 }
        let names = arities.map(\.0).sorted().joined(separator: " ")
        throw .template("function \"\(name)\" not defined; there are: \(names)")
    }

    /// Any function but `printf`, whose cost is known only while it runs.
    static func callFunction(_ name: String, _ arguments: [JSON], _ dialect: Template.Dialect) throws(TextError) -> JSON
    {
        switch name {
        case "print" where dialect.isFull: return .string(spaced(arguments))
        case "println": return .string(arguments.map(operandText).joined(separator: " ") + "\n")
        case "title": return .string(title(try string(name, arguments[0])))
        case "pad": return .string(try pad(try string(name, arguments[0]), arguments[1], arguments[2]))
        case "slice": return try slice(arguments[0], Array(arguments.dropFirst()))
        case "split" where dialect.isFull:
            return .array(parts(of: try string(name, arguments[0]), between: try string(name, arguments[1])))
        case "and": return arguments.first { !isTrue($0) } ?? arguments[arguments.count - 1]
        case "or": return arguments.first(where: isTrue) ?? arguments[arguments.count - 1]
        case "not": return .bool(!isTrue(arguments[0]))
        case "eq": return .bool(arguments.dropFirst().contains { areEqual($0, arguments[0]) })
        case "ne": return .bool(!areEqual(arguments[0], arguments[1]))
        case "lt": return .bool(try precedes(arguments[0], arguments[1]))
        case "le": return .bool(!(try precedes(arguments[1], arguments[0])))
        case "gt": return .bool(try precedes(arguments[1], arguments[0]))
        case "ge": return .bool(!(try precedes(arguments[0], arguments[1])))
        case "json": return .string(arguments[0].text)
        case "upper": return .string(try string(name, arguments[0]).uppercased())
        case "lower": return .string(try string(name, arguments[0]).lowercased())
        case "print": return .string(arguments.map(goText).joined())
        case "len": return JSON(try length(arguments[0]))
        case "index": return try index(arguments)
        case "join": return .string(try join(arguments))
        case "split":
            return .array(try split(try string(name, arguments[0]), by: try string(name, arguments[1])))
        case "truncate":
            guard let count = arguments[1].integer, count >= 0 else { throw .template("truncate needs a length") }
            return .string(String(try string(name, arguments[0]).prefix(Int(clamping: count))))
        default: preconditionFailure("the function \(name) has an arity and no meaning")
        }
    }

    /// The maximum number of bytes that a function produces from its arguments, or reads.
    static func maxBytes(_ name: String, _ arguments: [JSON], _ dialect: Template.Dialect) -> Int {
        // `index` scans only keys.
        if name == "index" { return arguments.reduce(0) { $0 + ($1.object?.count ?? 1) } }
        let bytes = arguments.reduce(0) { $0 + self.estimatedBytes($1) }
        switch name {
        // `json` can turn one byte into six; a change of case can turn one letter into three.
        case "json": return 6 * bytes
        case "upper", "lower", "title": return 3 * bytes
        case "pad": return arguments.reduce(bytes) { $0 + Int(UInt32(clamping: $1.integer ?? 0)) }
        // Each byte may become an element, and be compared with the whole separator.
        case "split" where dialect.isFull: return bytes * (MemoryLayout<JSON>.stride + estimatedBytes(arguments[1]))
        case "join":
            let list = arguments[0].array
            let separator = list == nil ? arguments[0] : arguments[1]
            return bytes + self.estimatedBytes(separator) * (list ?? arguments).count
        default: return bytes
        }
    }

    /// The size of the strings in a value, with their punctuation.
    static func estimatedBytes(_ value: JSON) -> Int {
        switch value {
        case .null, .bool, .integer, .number: 24
        case .string(let text): text.utf8.count + 2
        case .array(let values): values.reduce(2) { $0 + estimatedBytes($1) + 1 }
        case .object(let object):
            zip(object.keys, object.values).reduce(2) { $0 + $1.0.utf8.count + estimatedBytes($1.1) + 4 }
        }
    }

    /// Whether a condition holds: not false, zero, empty or missing.
    static func isTrue(_ value: JSON) -> Bool {
        switch value {
        case .null: false
        case .bool(let value): value
        case .integer(let value): value != 0
        case .number(let value): value != 0
        case .string(let value): !value.isEmpty
        case .array(let values): !values.isEmpty
        case .object(let object): !object.isEmpty
        }
    }

    /// As Go's `print` shows it: lists as `[a b]`, objects as `map[a:1 b:2]`.
    static func goText(_ value: JSON) -> String {
        switch value {
        case .null: "<no value>"
        case .bool(let value): value ? "true" : "false"
        case .integer(let value): "\(value)"
        case .number(let value): JSON.literal(value)
        case .string(let value): value
        case .array(let values): "[" + values.map(goText).joined(separator: " ") + "]"
        case .object(let object):
            "map[" + object.sortedMembers.map { "\($0):\(goText($1))" }.joined(separator: " ") + "]"
        }
    }

    // MARK: - Parts

    static func string(_ function: String, _ value: JSON) throws(TextError) -> String {
        guard let text = value.string else { throw .template("\(function) needs a string, not \(goText(value))") }
        return text
    }

    /// Joins a list and a separator, as for lists of objects; or a separator and strings, as in a service's spec.
    private static func join(_ arguments: [JSON]) throws(TextError) -> String {
        if let list = arguments[0].array {
            guard arguments.count == 2 else { throw .template("join was given \(arguments.count) arguments") }
            return list.map(goText).joined(separator: try string("join", arguments[1]))
        }
        guard let separator = arguments[0].string else { throw .template("join needs a list, or strings") }
        return arguments.dropFirst().map(goText).joined(separator: separator)
    }

    private static func length(_ value: JSON) throws(TextError) -> Int {
        switch value {
        case .string(let text): return text.utf8.count
        case .array(let values): return values.count
        case .object(let object): return object.count
        case .null: return 0
        case .bool, .integer, .number: throw .template("len needs a string or a list, not \(goText(value))")
        }
    }

    private static func index(_ arguments: [JSON]) throws(TextError) -> JSON {
        var value = arguments[0]
        for key in arguments.dropFirst() {
            switch (value, key) {
            case (.array(let values), .integer(let position)):
                guard let position = Int(exactly: position), values.indices.contains(position) else {
                    throw .template("index \(position) is out of range; there are \(values.count)")
                }
                value = values[position]
            // A missing label is the empty string, as in Go.
            case (.object(let object), .string(let name)): value = object[name] ?? ""
            default: throw .template("index can't take \(goText(key)) of \(goText(value).truncated(to: 40))")
            }
        }
        return value
    }

    private static func split(_ text: String, by separator: String) throws(TextError) -> [JSON] {
        guard separator.count == 1, let character = separator.first else {
            throw .template("split needs one character to split by")
        }
        return text.split(separator: character, omittingEmptySubsequences: false).map { .string(String($0)) }
    }

    private static func areEqual(_ left: JSON, _ right: JSON) -> Bool {
        guard let text = left.string, let other = right.string else { return left == right }
        return text.hasSameBytes(as: other)
    }

    private static func precedes(_ left: JSON, _ right: JSON) throws(TextError) -> Bool {
        switch (left, right) {
        case (.integer(let left), .integer(let right)): return left < right
        case (.number(let left), .number(let right)): return left < right
        case (.integer(let left), .number(let right)): return Double(left) < right
        case (.number(let left), .integer(let right)): return left < Double(right)
        case (.string(let left), .string(let right)): return left.utf8.lexicographicallyPrecedes(right.utf8)
        default: throw .template("\(goText(left)) and \(goText(right)) can't be compared")
        }
    }
}

extension JSONObject {
    /// The members in the order in which Go prints a map and ranges over it.
    var sortedMembers: [(String, JSON)] { zip(keys, values).sorted { $0.0.utf8.lexicographicallyPrecedes($1.0.utf8) } }
}
