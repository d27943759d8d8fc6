import CYAML
import Text

/// The limits beyond which a YAML text is refused.
package enum YAMLLimits {
    /// Size of the text.
    package static let bytes = 4 << 20
    /// Depth of nesting, including the nodes that aliases expand to.
    package static let depth = 64
    /// Total nodes, including those that aliases repeat: ten lines of aliases could expand to billions.
    package static let nodes = 200_000
    /// Bytes of all scalars, including those that aliases repeat; checked again after variables are substituted.
    package static let text = 16 << 20
    /// Documents in one text. Merging one costs as much as all before it.
    package static let documents = 64
}

extension YAMLNode {
    /// Reads the single document of a text; `nil`: there is no document, or it is empty.
    ///
    /// Anchors, aliases and merge keys (`<<`) are resolved. A key must be a scalar and appear only once.
    ///
    /// - Parameter file: the name of the text in errors.
    /// - Throws: the position and the reason.
    package static func read(_ text: [UInt8], file: String) throws(ComposeError) -> YAMLNode? {
        try readDocuments(text, file: file, atMost: 1).first
    }

    /// Reads the documents of a text, without the empty ones.
    package static func readDocuments(_ text: [UInt8], file: String, atMost most: Int = YAMLLimits.documents)
        throws(ComposeError) -> [YAMLNode]
    {
        guard text.count <= YAMLLimits.bytes else {
            throw ComposeError(Mark(file, line: 1, column: 1), "the file has more than \(YAMLLimits.bytes) bytes")
        }
        var reader = YAMLReader(file: file, text: text)
        return try reader.readDocuments(atMost: most)
    }
}

/// One pass of libyaml's parser over a text.
///
/// Safe: libyaml's structures are read only between the call that fills them and the call that frees them.
@safe
private struct YAMLReader {
    let file: String
    let text: [UInt8]
    private var parser = unsafe yaml_parser_t()
    private var anchors: [String: (node: YAMLNode, extent: YAMLExtent)] = [:]
    private var nodes = 0
    /// Bytes of the scalars that aliases repeat.
    private var repeated = 0

    init(file: String, text: [UInt8]) {
        self.file = file
        self.text = text
    }

    mutating func readDocuments(atMost most: Int) throws(ComposeError) -> [YAMLNode] {
        guard !text.isEmpty else { return [] }
        guard unsafe yaml_parser_initialize(&parser) == 1 else {
            throw ComposeError(Mark(file, line: 1, column: 1), "not enough memory to parse the file")
        }
        defer { unsafe yaml_parser_delete(&parser) }
        let text = text
        return try unsafe text.withUnsafeBufferPointer { (bytes) throws(ComposeError) in
            unsafe yaml_parser_set_input_string(&parser, bytes.baseAddress, bytes.count)
            return try documents(atMost: most)
        }
    }

    // MARK: Events

    /// A parser event, without libyaml's types.
    private enum Event {
        case start, end
        case alias(String)
        case scalar(Scalar, anchor: String, tag: String, end: Mark)
        case sequence(anchor: String, tag: String)
        case mapping(anchor: String, tag: String)
        case close
        case other
    }

    private mutating func nextEvent() throws(ComposeError) -> (Event, Mark) {
        var event = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(&parser, &event) == 1 else { throw parserError() }
        defer { unsafe yaml_event_delete(&event) }
        let mark = unsafe mark(event.start_mark)
        switch unsafe event.type {
        case YAML_DOCUMENT_START_EVENT: return (.start, mark)
        case YAML_STREAM_END_EVENT: return (.end, mark)
        case YAML_ALIAS_EVENT: return (.alias(unsafe Self.text(event.data.alias.anchor)), mark)
        case YAML_SCALAR_EVENT:
            let scalar = unsafe event.data.scalar
            let bytes = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            guard let text = unsafe String(validating: bytes, as: UTF8.self) else {
                throw ComposeError(mark, "the text is not UTF-8")
            }
            let isPlain = unsafe scalar.style == YAML_PLAIN_SCALAR_STYLE
            return (
                .scalar(
                    Scalar(text, isPlain: isPlain), anchor: unsafe Self.text(scalar.anchor),
                    tag: unsafe Self.text(scalar.tag), end: unsafe self.mark(event.end_mark)), mark
            )
        case YAML_SEQUENCE_START_EVENT:
            let start = unsafe event.data.sequence_start
            return (.sequence(anchor: unsafe Self.text(start.anchor), tag: unsafe Self.text(start.tag)), mark)
        case YAML_MAPPING_START_EVENT:
            let start = unsafe event.data.mapping_start
            return (.mapping(anchor: unsafe Self.text(start.anchor), tag: unsafe Self.text(start.tag)), mark)
        case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: return (.close, mark)
        default: return (.other, mark)
        }
    }

    private static func text(_ pointer: UnsafeMutablePointer<yaml_char_t>?) -> String {
        guard let pointer = unsafe pointer else { return "" }
        return unsafe String(cString: pointer)
    }

    private func mark(_ mark: yaml_mark_t) -> Mark {
        Mark(file, line: Int(mark.line) + 1, column: Int(mark.column) + 1)
    }

    private func parserError() -> ComposeError {
        let reason = unsafe parser.problem.map { unsafe String(cString: $0) } ?? "the text can't be read"
        // An encoding error has an offset but no mark.
        guard unsafe parser.error != YAML_READER_ERROR else {
            return ComposeError(mark(at: unsafe parser.problem_offset), "not YAML: \(reason)")
        }
        let mark = unsafe mark(parser.problem_mark)
        let advice = self.advice(atLine: mark.line)
        let begun = unsafe self.mark(parser.context_mark)
        guard let context = unsafe parser.context, (begun.line, begun.column) != (mark.line, mark.column) else {
            return ComposeError(mark, "not YAML: \(reason)\(advice)")
        }
        let doing = unsafe String(cString: context)
        return ComposeError(
            mark, "not YAML: \(reason), \(doing) that begins at line \(begun.line), column \(begun.column)\(advice)")
    }

    /// The likely cause of an error, where an editor or a paste has left one that is hard to see.
    private func advice(atLine number: Int) -> String {
        let lines = text.split(separator: UInt8(ascii: "\n"), maxSplits: number, omittingEmptySubsequences: false)
            .prefix(number).map { String(decoding: $0, as: UTF8.self) }
        let line = lines.last ?? ""
        if line.prefix(while: \.isWhitespace).contains("\t") { return "; indent with spaces, not tabs" }
        if line.hasPrefix("```") { return "; remove the lines with ```, which are Markdown's" }
        let pasted = lines.lastIndex { line in
            let rest = line.drop { $0 == " " || $0 == "-" }
            return rest.first == "\u{a0}" || rest.drop { $0 != ":" }.hasPrefix(":\u{a0}")
        }
        return pasted.map { "; replace the no-break space in line \($0 + 1) with a plain one" } ?? ""
    }

    private func mark(at offset: Int) -> Mark {
        let before = text.prefix(offset)
        let lineStart = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
        let line = before.count { $0 == UInt8(ascii: "\n") } + 1
        return Mark(file, line: line, column: before.count - lineStart + 1)
    }

    // MARK: The tree

    private mutating func documents(atMost most: Int) throws(ComposeError) -> [YAMLNode] {
        var found: [YAMLNode] = []
        while true {
            let (event, mark) = try nextEvent()
            switch event {
            case .end: return found
            case .start:
                let (first, location) = try nextEvent()
                let node = try node(first, location, depth: 0)
                if node.isNull { continue }
                guard found.count < most else {
                    let allowed = most == 1 ? "one YAML document" : "\(most) YAML documents"
                    throw ComposeError(mark, "a file can contain only \(allowed)")
                }
                found.append(node)
            default: continue
            }
        }
    }

    private mutating func node(_ event: Event, _ mark: Mark, depth: Int) throws(ComposeError) -> YAMLNode {
        guard depth < YAMLLimits.depth else {
            throw ComposeError(mark, "more than \(YAMLLimits.depth) levels of nesting")
        }
        try countNodes(1, mark)
        switch event {
        case .alias(let name):
            guard let (node, extent) = anchors[name] else {
                throw ComposeError(mark, "there is no anchor '\(name.printable)'")
            }
            try countAlias(extent, mark, depth: depth)
            return node
        case .scalar(let scalar, let anchor, let tag, let end):
            var scalar = scalar
            // `!!str 1` is a string, whatever it looks like.
            if tag == "tag:yaml.org,2002:str" { scalar.isPlain = false }
            var node = YAMLNode(.scalar(scalar), mark, tag: try composeTag(tag, mark))
            node.end = end
            return recordAnchor(anchor, node)
        case .sequence(let anchor, let tag):
            let tag = try composeTag(tag, mark)
            var items: [YAMLNode] = []
            while true {
                let (event, mark) = try nextEvent()
                if case .close = event { break }
                items.append(try node(event, mark, depth: depth + 1))
            }
            return recordAnchor(anchor, YAMLNode(.sequence(items), mark, tag: tag))
        case .mapping(let anchor, let tag):
            let tag = try composeTag(tag, mark)
            return recordAnchor(anchor, YAMLNode(.mapping(try mapping(depth: depth)), mark, tag: tag))
        case .start, .end, .close, .other:
            throw ComposeError(mark, "not YAML: something is missing here")
        }
    }

    private mutating func mapping(depth: Int) throws(ComposeError) -> YAMLMapping {
        var mapping = YAMLMapping()
        var inherited: [YAMLMapping] = []
        while true {
            let (event, mark) = try nextEvent()
            if case .close = event { break }
            guard case .scalar(let key) = try node(event, mark, depth: depth + 1).content else {
                throw ComposeError(mark, "a key must be a string; put quotes around a value that begins with {{")
            }
            let (second, location) = try nextEvent()
            let value = try node(second, location, depth: depth + 1)
            if key.isPlain, key.text == "<<" {
                try inherit(value, into: &inherited)
                continue
            }
            guard mapping[key.text] == nil else {
                throw ComposeError(mark, "the key '\(key.text.printable)' appears twice")
            }
            mapping.set(key.text, value, at: mark)
        }
        // The mapping's own keys take precedence over merged keys, and an earlier source over a later one.
        for source in inherited {
            for pair in source.pairs where mapping[pair.key] == nil { mapping.set(pair.key, pair.value, at: pair.mark) }
        }
        return mapping
    }

    private func inherit(_ value: YAMLNode, into inherited: inout [YAMLMapping]) throws(ComposeError) {
        switch value.content {
        case .mapping(let mapping): inherited.append(mapping)
        case .sequence(let items):
            for item in items {
                guard case .mapping(let mapping) = item.content else {
                    throw ComposeError(item.mark, "'<<' can only merge mappings")
                }
                inherited.append(mapping)
            }
        case .scalar: throw ComposeError(value.mark, "'<<' can only merge mappings")
        }
    }

    private mutating func countNodes(_ more: Int, _ mark: Mark) throws(ComposeError) {
        nodes += more
        guard nodes <= YAMLLimits.nodes else {
            throw ComposeError(mark, "more than \(YAMLLimits.nodes) values after aliases are expanded")
        }
    }

    /// Counts the nodes, bytes and levels that an alias repeats against the limits.
    private mutating func countAlias(_ extent: YAMLExtent, _ mark: Mark, depth: Int) throws(ComposeError) {
        guard depth + extent.levels <= YAMLLimits.depth else {
            throw ComposeError(mark, "more than \(YAMLLimits.depth) levels of nesting after the alias is expanded")
        }
        try countNodes(extent.nodes - 1, mark)
        repeated += extent.bytes
        guard text.count + repeated <= YAMLLimits.text else {
            throw ComposeError(mark, "more than \(YAMLLimits.text) bytes of text after aliases are expanded")
        }
    }

    private mutating func recordAnchor(_ anchor: String, _ node: YAMLNode) -> YAMLNode {
        if !anchor.isEmpty { anchors[anchor] = (node, YAMLExtent(of: node)) }
        return node
    }

    /// Keeps a compose tag and drops YAML's standard tags: a value's type is checked where the value is used.
    private func composeTag(_ tag: String, _ mark: Mark) throws(ComposeError) -> String {
        if Self.kinds.contains(tag) { return "" }
        guard ["!reset", "!override"].contains(tag) else {
            throw ComposeError(mark, "the tag '\(tag.printable)' is not supported")
        }
        return tag
    }

    private static let kinds: Set<String> = Set(
        ["str", "int", "float", "bool", "null", "map", "seq", "merge"].map { "tag:yaml.org,2002:\($0)" } + ["", "!"])
}

/// The size of a tree.
struct YAMLExtent {
    private(set) var nodes = 1
    /// The bytes of the tree's scalars.
    private(set) var bytes = 0
    private(set) var levels = 1

    init(of node: YAMLNode) {
        switch node.content {
        case .scalar(let scalar): bytes = scalar.text.utf8.count
        case .sequence(let items): for item in items { addChild(item) }
        case .mapping(let mapping):
            for pair in mapping.pairs {
                nodes += 1
                bytes += pair.key.utf8.count
                addChild(pair.value)
            }
        }
    }

    private mutating func addChild(_ node: YAMLNode) {
        let below = YAMLExtent(of: node)
        nodes += below.nodes
        bytes += below.bytes
        levels = max(levels, below.levels + 1)
    }
}
