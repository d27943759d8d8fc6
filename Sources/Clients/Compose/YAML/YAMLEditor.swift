import Bytes

/// Changes the text of a YAML file at single locations, so that its comments, order and layout stay.
///
/// It looks at lines and indentation, and may be wrong about an unusual file: read the result again before using it.
struct YAMLEditor {
    private struct Edit {
        var range: Range<Int>
        var text: String
    }

    private let scalars: [Unicode.Scalar]
    /// Where each line begins, with the end of the text last.
    private var lineStarts = [0]
    private let newline: String
    private let hasMark: Bool
    private var edits: [Edit] = []

    /// `nil`: the text is not UTF-8.
    init?(_ bytes: [UInt8]) {
        guard let text = try? FileText.read(bytes) else { return nil }
        hasMark = ByteOrderMark(startOf: bytes) != nil
        scalars = Array(text.unicodeScalars)
        newline =
            bytes.firstRange(of: [0x0d, 0x0a]) != nil
            ? "\r\n" : bytes.contains(0x0a) || !bytes.contains(0x0d) ? "\n" : "\r"
        for (position, scalar) in scalars.enumerated() where Self.isBreak(scalar) {
            if scalar != "\r" || scalars[(position + 1)...].first != "\n" { lineStarts.append(position + 1) }
        }
        lineStarts.append(scalars.count)
    }

    var text: [UInt8] {
        var result = String.UnicodeScalarView(hasMark ? [FileText.mark] : [])
        var position = 0
        for edit in edits.sorted(by: { $0.range.lowerBound < $1.range.lowerBound })
        where edit.range.lowerBound >= position {
            result += scalars[position..<edit.range.lowerBound]
            result += edit.text.unicodeScalars
            position = edit.range.upperBound
        }
        result += scalars[position...]
        return Array(String(result).utf8)
    }

    /// A text as a quoted scalar on one line.
    static func quoted(_ text: String) -> String {
        func isPlain(_ scalar: Unicode.Scalar) -> Bool {
            scalar.value >= 0x20 && !(0x7f...0x9f).contains(scalar.value) && !isBreak(scalar)
        }
        guard !text.unicodeScalars.allSatisfy(isPlain) else {
            return "'" + text.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'"
        }
        let escaped = text.unicodeScalars.map { scalar -> String in
            if scalar == "\n" { return "\\n" }
            if isPlain(scalar) { return scalar == "\"" || scalar == "\\" ? "\\\(scalar)" : String(scalar) }
            return "\\u" + String(("000" + String(scalar.value, radix: 16)).suffix(4))
        }
        return "\"" + escaped.joined() + "\""
    }

    /// A node on one line.
    static func flowText(_ node: YAMLNode) -> String {
        switch node.content {
        case .scalar(let scalar): scalar.isNull ? "null" : quoted(scalar.text)
        case .sequence(let items): "[" + items.map(flowText).joined(separator: ", ") + "]"
        case .mapping(let mapping):
            "{" + mapping.pairs.map { "\(quoted($0.key)): \(flowText($0.value))" }.joined(separator: ", ") + "}"
        }
    }

    // MARK: - Edits

    mutating func replaceScalar(_ node: YAMLNode, with text: String) {
        guard let last = node.end else { return }
        var start = offset(of: node.mark)
        var end = offset(of: last)
        start = min(skippingProperties(from: start), end)
        // A block scalar includes the line breaks after it.
        while end > start, Self.isBreak(scalars[end - 1]) || scalars[end - 1] == " " { end -= 1 }
        let gap = start == end && start > 0 && scalars[start - 1] != " " ? " " : ""
        edits.append(Edit(range: start..<end, text: gap + Self.quoted(text)))
    }

    /// Writes a text in place of the alias under a key.
    ///
    /// - Returns: whether the value there is an alias.
    mutating func replaceAlias(of pair: YAMLMapping.Pair, with text: String) -> Bool {
        guard let name = alias(at: valueStart(of: pair)) else { return false }
        edits.append(Edit(range: name.indices, text: Self.quoted(text)))
        return true
    }

    /// Adds entries to the list or mapping under a key.
    ///
    /// - Parameters:
    ///   - entries: items, or `key: value`, each on one line.
    ///   - inList: whether they are items.
    mutating func append(_ entries: [String], inList: Bool, to pair: YAMLMapping.Pair) {
        let start = valueStart(of: pair)
        if let name = alias(at: start) {
            // An alias is replaced by a copy, so that its other users stay as they are.
            let copy = Self.flowText(pair.value).dropFirst().dropLast()
            let all =
                ((copy.isEmpty ? [] : [inList ? String(copy) : "<<: " + String(String.UnicodeScalarView(name))])
                + entries).joined(separator: ", ")
            return edits.append(Edit(range: start..<name.endIndex, text: inList ? "[\(all)]" : "{\(all)}"))
        }
        guard !addInFlow(entries, at: start) else { return }
        addLines(entries.map { (inList ? "- " : "") + $0 }, below: pair.mark)
    }

    /// Adds a key with a list or a mapping to the mapping under a key, or else to the document.
    mutating func addKey(
        _ key: String, _ entries: [String], inList: Bool, to pair: YAMLMapping.Pair?, in root: YAMLNode
    ) {
        let flow = "\(key): " + (inList ? "[" : "{") + entries.joined(separator: ", ") + (inList ? "]" : "}")
        guard !addInFlow([flow], at: pair.map(valueStart) ?? offset(of: root.mark)) else { return }
        let lines = entries.isEmpty ? [flow] : ["\(key):"] + entries.map { (inList ? "  - " : "  ") + $0 }
        guard pair == nil else { return addLines(lines, below: pair?.mark ?? root.mark) }
        let indent = String(repeating: " ", count: root.mark.column - 1)
        let last = (root.mark.line..<lineStarts.count).last { line in
            indentation(ofLine: line) != nil
                && !["...", "---"].contains { lineText(line).starts(with: $0.unicodeScalars) }
        }
        insert([""] + lines.map { indent + $0 }, behindLine: last ?? root.mark.line)
    }

    private mutating func addInFlow(_ entries: [String], at start: Int) -> Bool {
        guard let bracket = scalars[start...].first, bracket == "[" || bracket == "{" else { return false }
        let isEmpty =
            scalars[(start + 1)...].first { $0 != " " && !Self.isBreak($0) }.map { $0 == "]" || $0 == "}" } ?? true
        edits.append(Edit(range: start + 1..<start + 1, text: entries.joined(separator: ", ") + (isEmpty ? "" : ", ")))
        return true
    }

    /// Adds lines at the end of the block under a key, indented as its first line is.
    private mutating func addLines(_ lines: [String], below key: Mark) {
        var last = key.line
        var indent = Int?.none
        for line in (key.line + 1..<max(key.line + 1, lineStarts.count)) {
            guard let depth = indentation(ofLine: line) else { continue }
            // A list may be indented no deeper than its key.
            let isItem = depth == key.column - 1 && lineText(line).dropFirst(depth).starts(with: "- ".unicodeScalars)
            guard depth >= key.column || isItem else { break }
            last = line
            indent = indent ?? depth
        }
        insert(lines.map { String(repeating: " ", count: indent ?? key.column + 1) + $0 }, behindLine: last)
    }

    private mutating func insert(_ lines: [String], behindLine line: Int) {
        let end = lineText(line).endIndex
        edits.append(Edit(range: end..<end, text: lines.map { newline + $0 }.joined()))
    }

    // MARK: - Offsets

    private static func isBreak(_ scalar: Unicode.Scalar) -> Bool {
        "\n\r\u{85}\u{2028}\u{2029}".unicodeScalars.contains(scalar)
    }

    private func offset(of mark: Mark) -> Int {
        min(lineStarts[min(mark.line, lineStarts.count) - 1] + mark.column - 1, scalars.count)
    }

    /// Without its line break.
    private func lineText(_ line: Int) -> ArraySlice<Unicode.Scalar> {
        scalars[offset(of: Mark("", line: line, column: 1))...].prefix { !Self.isBreak($0) }
    }

    /// `nil`: the line is empty, or a comment.
    private func indentation(ofLine line: Int) -> Int? {
        let text = lineText(line)
        guard let first = text.firstIndex(where: { $0 != " " && $0 != "\t" }), text[first] != "#" else { return nil }
        return first - text.startIndex
    }

    /// Where a pair's value is written, after any anchor, tag and comment.
    private func valueStart(of pair: YAMLMapping.Pair) -> Int {
        var position = scalars[offset(of: pair.mark)...].firstIndex(of: ":").map { $0 + 1 } ?? scalars.count
        while true {
            position = skippingProperties(
                from: scalars[position...].firstIndex { $0 != " " && $0 != "\t" && !Self.isBreak($0) } ?? scalars.count)
            guard let next = scalars[position...].first, next == "#" || Self.isBreak(next) else { return position }
            position = scalars[position...].firstIndex(where: Self.isBreak) ?? scalars.count
        }
    }

    /// The alias that begins at an offset, with its star.
    private func alias(at start: Int) -> ArraySlice<Unicode.Scalar>? {
        guard scalars[start...].first == "*" else { return nil }
        return scalars[start...].prefix { !Self.isBreak($0) && !" \t,]}".unicodeScalars.contains($0) }
    }

    private func skippingProperties(from start: Int) -> Int {
        var rest = scalars[start...]
        while rest.first == "&" || rest.first == "!" {
            rest = rest.drop { $0 != " " && !Self.isBreak($0) }.drop { $0 == " " }
        }
        return rest.startIndex
    }
}
