import Model
import Text

/// One mapping of a stack file, read key by key: each key is read as its expected type, and unread keys are reported.
///
/// A value of the wrong type is reported with its position and counts as absent.
struct Section {
    /// The section's path in the file, such as `services.web.deploy`.
    let path: String
    let mark: Mark
    let mapping: YAMLMapping
    private(set) var taken: Set<String> = []
    let report: Report

    init(_ mapping: YAMLMapping, path: String, mark: Mark, report: Report) {
        self.mapping = mapping
        self.path = path
        self.mark = mark
        self.report = report
    }

    /// Wraps `node`, which must be a mapping; null counts as an empty mapping.
    init?(_ node: YAMLNode, path: String, report: Report) {
        switch node.content {
        case .mapping(let mapping):
            self.init(mapping, path: path, mark: node.mark, report: report)
        case .scalar(let scalar) where scalar.isNull:
            self.init(YAMLMapping(), path: path, mark: node.mark, report: report)
        default:
            report.error(node.mark, "\(path) must be a mapping")
            return nil
        }
    }

    /// The position of the key, or of the section if the key is absent.
    func mark(of key: String) -> Mark { mapping.pair(key)?.mark ?? mark }

    func name(_ key: String) -> String { path.isEmpty ? key : "\(path).\(key)" }

    /// Marks a key as read and returns its value; a key with a null value counts as absent.
    mutating func node(_ key: String, use: KeyUse = .read) -> YAMLNode? {
        report.keyObserver?(name(key), use)
        taken.insert(key)
        guard let node = mapping[key] else { return nil }
        if case .scalar(let scalar) = node.content, scalar.isNull { return nil }
        return node
    }

    // MARK: Scalars

    mutating func text(_ key: String) -> String? {
        guard let node = node(key) else { return nil }
        return Self.text(node, name(key), report)
    }

    static func text(_ node: YAMLNode, _ name: String, _ report: Report) -> String? {
        guard case .scalar(let scalar) = node.content else {
            report.error(node.mark, "\(name) must be a string")
            return nil
        }
        return scalar.text
    }

    mutating func boolean(_ key: String) -> Bool? {
        guard let node = node(key) else { return nil }
        if case .scalar(let scalar) = node.content {
            // A substituted variable is a string, but may still spell a Boolean.
            if let value = Scalar(scalar.text, isPlain: true).boolean { return value }
        }
        report.error(node.mark, "\(name(key)) must be true or false")
        return nil
    }

    mutating func number(_ key: String) -> UInt64? {
        readScalar(key, "a whole number") { UInt64($0) }
    }

    mutating func number(_ key: String, in range: ClosedRange<Int32>) -> Int32? {
        readScalar(key, "a whole number from \(range.lowerBound) to \(range.upperBound)") { text in
            Int32(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    /// A size such as `50M`, in bytes.
    mutating func bytes(_ key: String) -> UInt64? {
        readScalar(key, "a size such as 50M") { (try? Quantities.read(bytes: $0)).flatMap { UInt64(exactly: $0) } }
    }

    /// A duration such as `1m30s`, in milliseconds.
    mutating func milliseconds(_ key: String) -> UInt64? {
        readScalar(key, "a duration such as 1m30s, not below 1ms") { text in
            // Only zero may omit the unit.
            guard text != "0" else { return 0 }
            guard let time = (try? Moments.read(durationOrDays: text)).flatMap({ UInt64(exactly: $0) }) else {
                return nil
            }
            return time == 0 || time >= 1_000_000 ? time / 1_000_000 : nil
        }
    }

    /// A number of CPUs such as `0.5`, in billionths.
    mutating func processors(_ key: String) -> UInt64? {
        readScalar(key, "a number of CPUs such as 0.5") { text in
            Double(text).flatMap { (0...1_000_000).contains($0) ? UInt64(($0 * 1_000_000_000).rounded()) : nil }
        }
    }

    mutating func ratio(_ key: String) -> Double? {
        readScalar(key, "a number from 0 to 1") { text in Double(text).flatMap { (0...1).contains($0) ? $0 : nil } }
    }

    /// Permission bits such as `0440`.
    mutating func mode(_ key: String) -> UInt32? {
        readScalar(key, "permission bits such as 0440") { [report, mark = mark(of: key)] text in
            if let doubt = Quantities.doubt(aboutMode: text) { report.warning(mark, doubt) }
            return try? Quantities.read(mode: text)
        }
    }

    /// An empty string, as from a variable that is not set, counts as absent.
    mutating func choice<Value>(_ key: String, _ choices: KeyValuePairs<String, Value>) -> Value? {
        guard node(key)?.text != "" else { return nil }
        let names = choices.map(\.key).joined(separator: ", ")
        return readScalar(key, "one of \(names)") { text in choices.first { $0.key == text }?.value }
    }

    mutating func readScalar<Value>(_ key: String, _ what: String, _ convert: (String) -> Value?) -> Value? {
        guard let node = node(key) else { return nil }
        if case .scalar(let scalar) = node.content, let value = convert(scalar.text) { return value }
        report.error(node.mark, "\(name(key)) must be \(what)")
        return nil
    }

    // MARK: Lists

    /// A list of strings.
    mutating func texts(_ key: String) -> [String] {
        items(key).enumerated().compactMap { Self.text($0.element, "\(name(key))[\($0.offset)]", report) }
    }

    mutating func items(_ key: String) -> [YAMLNode] {
        guard let node = node(key) else { return [] }
        guard case .sequence(let items) = node.content else {
            report.error(node.mark, "\(name(key)) must be a list")
            return []
        }
        return items
    }

    /// A list, or a single string.
    mutating func oneOrMore(_ key: String) -> [YAMLNode] {
        guard let node = node(key) else { return [] }
        if case .sequence(let items) = node.content { return items }
        return [node]
    }

    /// A list of strings, or a single one, without those that are empty.
    mutating func oneOrMoreTexts(_ key: String) -> [String] {
        oneOrMore(key).compactMap { Self.text($0, name(key), report) }.filter { !$0.isEmpty }
    }

    /// A list, or a mapping read as `key=value` lines, with one or several values per key.
    mutating func lines(_ key: String) -> [YAMLNode] {
        guard let node = node(key), case .mapping(let mapping) = node.content else { return items(key) }
        return Merging.lines(mapping)
    }

    /// The words of a command: a list, or a line that is split as a shell would.
    mutating func words(_ key: String) -> [String]? {
        guard let node = node(key) else { return nil }
        guard case .scalar(let scalar) = node.content else { return texts(key) }
        guard let line = ShellWords(scalar.text) else {
            report.error(node.mark, "\(name(key)) has an unclosed quote or a trailing backslash")
            return nil
        }
        if line.keepsBackslash {
            report.warning(
                node.mark,
                "\(name(key)) keeps a backslash in double quotes, as a shell does, while Swarm drops it; "
                    + "to get Swarm's behaviour, remove the backslash, or write the words as a list", isOnSwarm: true)
        }
        if line.letters.contains(where: { $0.first == ShellWords.Letter(scalar: "#", quoting: .bare) }) {
            report.warning(
                node.mark,
                "\(name(key)) keeps a word that begins with #, while Swarm drops the rest of its line; "
                    + "to get Swarm's behaviour, remove the comment, or write the words as a list", isOnSwarm: true)
        }
        return line.words
    }

    /// `KEY: value` pairs, or a list of `KEY=value`; `nil` where there is no value.
    mutating func pairs(_ key: String) -> [(key: String, value: String?)] {
        guard let node = node(key) else { return [] }
        let mapping: YAMLMapping
        switch node.content {
        case .mapping(let given): mapping = given
        case .sequence(let items):
            for case let item in items {
                if case .scalar = item.content { continue }
                report.error(item.mark, "\(name(key)) must be a list of KEY=value")
            }
            mapping = Merging.pairs(items)
        case .scalar:
            report.error(node.mark, "\(name(key)) must be a mapping, or a list of KEY=value")
            return []
        }
        return mapping.pairs.compactMap { pair in
            guard case .scalar(let scalar) = pair.value.content else {
                report.error(pair.value.mark, "\(name(key)).\(pair.key.printable) must be a string")
                return nil
            }
            guard !pair.key.isEmpty else {
                report.error(pair.mark, "\(name(key)) has a value without a name")
                return nil
            }
            return (pair.key, scalar.isNull ? nil : scalar.text)
        }
    }

    // MARK: Sections

    mutating func section(_ key: String) -> Section? {
        guard let node = node(key, use: .readAsSection) else { return nil }
        return Section(node, path: name(key), report: report)
    }

    /// The named sections below a key, such as the services below `services`, with the positions of their names.
    ///
    /// A name may begin with `x-`: the user chooses all of these names.
    mutating func sections(_ key: String) -> [(name: String, mark: Mark, section: Section)] {
        guard let node = node(key, use: .readAsSection) else { return [] }
        guard case .mapping(let mapping) = node.content else {
            report.error(node.mark, "\(name(key)) must be a mapping")
            return []
        }
        return mapping.pairs.compactMap { pair in
            let isName = pair.key.utf8.allSatisfy { "-._".utf8.contains($0) || $0.isAlphanumeric }
            guard isName, !pair.key.isEmpty else {
                report.error(
                    pair.mark,
                    "\(name(key)): invalid name '\(pair.key.printable)'; use only letters, digits, '-', '_' and '.'"
                )
                return nil
            }
            return Section(pair.value, path: "\(name(key)).\(pair.key.printable)", report: report).map {
                (pair.key, pair.mark, $0)
            }
        }
    }

    /// The name in the cluster of the secret, config, network or volume that this section declares under `key`.
    mutating func objectName(_ key: String, in stack: String) -> (name: String, isExternal: Bool) {
        var isExternal = true
        var olderName = String?.none
        if case .mapping? = node("external")?.content, var inner = section("external") {
            olderName = inner.text("name")
            inner.reportUnknownKeys()
        } else {
            isExternal = boolean("external") ?? false
        }
        let given = [text("name"), olderName].compactMap { $0 }.first { !$0.isEmpty }
        return (given ?? (isExternal ? key : "\(stack)_\(key)"), isExternal)
    }

    // MARK: Remaining keys

    /// Warns about a key, once for all sections that have it; `text` continues a sentence that begins with the key.
    func note(_ key: String, _ text: String, isOnSwarm: Bool = false) {
        report.note(key, in: self, text, isOnSwarm: isOnSwarm)
    }

    /// Accepts keys that make no difference here.
    mutating func skipKeys(_ reasons: KeyValuePairs<String, String>) {
        for (key, reason) in reasons { _ = node(key, use: .ignored(reason: reason)) }
    }

    /// Notes the listed keys, which Swarm ignores too, unless their value is null, empty or false.
    mutating func noteIgnoredKeys(_ reasons: KeyValuePairs<String, String>) {
        for (key, reason) in reasons where node(key, use: .ignored(reason: reason))?.asksNothing == false {
            note(key, "is ignored, as in Swarm: \(reason)")
        }
    }

    /// Reports the listed compose keys as unsupported, unless their value is null, empty or false.
    mutating func reportUnsupportedKeys(_ reasons: KeyValuePairs<String, String>) {
        for (key, reason) in reasons {
            guard node(key, use: .refused(reason: reason))?.asksNothing == false else { continue }
            report.unsupported(mark(of: key), "\(name(key)) is not supported: \(reason)")
        }
    }

}
