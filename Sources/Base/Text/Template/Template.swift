/// A text with placeholders to fill from a JSON value: the subset of Go's templates that `--format` needs.
///
///     {{.Name}}  {{.Spec.Labels}}  {{$.ID}}      fields of the value; `.` is the value itself, `$` the outermost
///     {{range .Members}}…{{else}}…{{end}}        once for each element
///     {{if .Leader}}…{{else if .Voter}}…{{end}}  `with` also makes the condition the value
///     {{json .}}  {{.Name | upper}}              functions; `-` inside a brace trims the white space beside it
///
/// A missing field is an error that lists the existing fields; in a condition it counts as empty.
package struct Template: Sendable {
    /// Size of the text, and how deep blocks and parentheses may nest; bounds the reader's own recursion.
    package enum Limits {
        package static let bytes = 65_536
        package static let depth = 32
    }

    let nodes: [Node]

    /// A part of a template.
    indirect enum Node: Sendable {
        case text(String)
        case output(Pipeline)
        case choice(Pipeline, then: [Node], otherwise: [Node])
        case with(Pipeline, then: [Node], otherwise: [Node])
        case range(Pipeline, each: [Node], otherwise: [Node])
    }

    /// A chain of calls; each gets the previous result as its last argument.
    struct Pipeline: Sendable {
        var calls: [Call]
    }

    /// A function with its arguments, or a lone operand.
    struct Call: Sendable {
        var function: String?
        var operands: [Operand]
    }

    indirect enum Operand: Sendable {
        /// A path of field names from the current value, or from the outermost one.
        case field(root: Bool, [String])
        case literal(JSON)
        case pipeline(Pipeline, [String])
    }

    /// - Throws: `TextError.template` saying what is wrong.
    package init(_ text: String) throws(TextError) {
        guard text.utf8.count <= Limits.bytes else {
            throw .template("longer than \(Limits.bytes) bytes")
        }
        var reader = try TemplateReader(text)
        nodes = try reader.document()
    }

    /// Whether the template has no blocks.
    package var isPlain: Bool {
        nodes.allSatisfy { node in
            switch node {
            case .text, .output: true
            case .choice, .with, .range: false
            }
        }
    }

    /// Whether the template has a `range`, so that a part of it may run more than once.
    package var hasLoops: Bool { Self.hasLoops(nodes) }

    private static func hasLoops(_ nodes: [Node]) -> Bool {
        nodes.contains { node in
            switch node {
            case .text, .output: false
            case .choice(_, let then, let otherwise), .with(_, let then, let otherwise):
                hasLoops(then) || hasLoops(otherwise)
            case .range: true
            }
        }
    }

    /// The text for `value`, to be printed: control characters of the value are escaped, those of the template are not.
    /// So no value moves a cursor, or forges a line or a column. `json` gives a value exactly.
    ///
    /// - Throws: `TextError.template` when the template refers to something missing.
    package func fill(_ value: JSON) throws(TextError) -> String {
        var output = ""
        var evaluation = Evaluation(root: value, left: .max, isPrinted: true)
        try evaluation.renderNodes(nodes, value, &output)
        return output
    }

    /// The text for `value`, unescaped, for untrusted templates, in which each function may multiply the size of the
    /// previous result.
    ///
    /// - Parameter left: roughly how many bytes may still be produced; this call deducts its share.
    /// - Throws: `TextError.template` when the template refers to something missing, or exceeds `left`.
    package func fill(_ value: JSON, within left: inout Int) throws(TextError) -> String {
        var output = ""
        var evaluation = Evaluation(root: value, left: left)
        defer { left = evaluation.left }
        try evaluation.renderNodes(nodes, value, &output)
        return output
    }

    /// The last path component of every field that is output, such as `Name` of `{{upper .Name}}`, in order.
    package var fields: [String] {
        var names: [String] = []
        func collect(_ pipeline: Pipeline) {
            for call in pipeline.calls {
                for operand in call.operands {
                    switch operand {
                    case .field(_, let path): if let name = path.last { names.append(name) }
                    case .pipeline(let inner, _): collect(inner)
                    case .literal: break
                    }
                }
            }
        }
        for case .output(let pipeline) in nodes { collect(pipeline) }
        return names
    }
}

// MARK: - Filling in

/// One run of a template over a value.
private struct Evaluation {
    let root: JSON
    /// The bytes that may still be produced.
    var left: Int
    /// Whether fields are escaped on their way to the output.
    var isPrinted = false

    mutating func renderNodes(_ nodes: [Template.Node], _ value: JSON, _ output: inout String) throws(TextError) {
        for node in nodes {
            switch node {
            case .text(let text): try appendOutput(text, &output)
            case .output(let pipeline):
                try appendOutput(TemplateFunctions.goText(try evaluate(pipeline, value, escaping: isPrinted)), &output)
            case .choice(let condition, let then, let otherwise):
                let holds = TemplateFunctions.isTrue(try evaluate(condition, value, lenient: true))
                try renderNodes(holds ? then : otherwise, value, &output)
            case .with(let condition, let then, let otherwise):
                let inner = try evaluate(condition, value, lenient: true)
                let holds = TemplateFunctions.isTrue(inner)
                try renderNodes(holds ? then : otherwise, holds ? inner : value, &output)
            case .range(let pipeline, let each, let otherwise):
                let elements = try elements(try evaluate(pipeline, value, lenient: true))
                for element in elements { try renderNodes(each, element, &output) }
                if elements.isEmpty { try renderNodes(otherwise, value, &output) }
            }
        }
    }

    private mutating func appendOutput(_ text: String, _ output: inout String) throws(TextError) {
        try spendBudget(text.utf8.count)
        output += text
    }

    private mutating func spendBudget(_ bytes: Int) throws(TextError) {
        guard bytes <= left else { throw .template("the output is too long") }
        left -= bytes
    }

    private func elements(_ value: JSON) throws(TextError) -> [JSON] {
        switch value {
        case .array(let elements): return elements
        case .object(let object): return object.values
        case .null: return []
        case .bool, .integer, .number, .string:
            throw .template("range needs a list, not \(TemplateFunctions.goText(value))")
        }
    }

    /// `lenient`: a missing field is null instead of an error. `escaping`: fields are made printable.
    private mutating func evaluate(
        _ pipeline: Template.Pipeline, _ value: JSON, lenient: Bool = false, escaping: Bool = false
    ) throws(TextError) -> JSON {
        var result: JSON?
        // `json` does its own escaping of everything that reaches it.
        let lastJSON = pipeline.calls.lastIndex { $0.function == "json" } ?? -1
        for (index, call) in pipeline.calls.enumerated() {
            let escaping = escaping && index > lastJSON
            var arguments: [JSON] = []
            for operand in call.operands { arguments.append(try evaluate(operand, value, lenient, escaping)) }
            if let result { arguments.append(result) }
            if let function = call.function {
                // Charged before the call: a few dozen chained calls could exhaust any memory.
                try spendBudget(TemplateFunctions.maxBytes(function, arguments))
                result = try TemplateFunctions.callFunction(function, arguments)
            } else {
                result = arguments[0]
            }
        }
        return result ?? .null
    }

    private mutating func evaluate(
        _ operand: Template.Operand, _ value: JSON, _ lenient: Bool, _ escaping: Bool
    ) throws(TextError) -> JSON {
        switch operand {
        case .literal(let literal): return literal
        case .field(let isRoot, let path):
            let field = try followPath(path, from: isRoot ? root : value, lenient)
            return escaping ? field.printable : field
        case .pipeline(let pipeline, let path):
            return try followPath(
                path, from: try evaluate(pipeline, value, lenient: lenient, escaping: escaping), lenient)
        }
    }

    private mutating func followPath(_ path: [String], from start: JSON, _ lenient: Bool) throws(TextError) -> JSON {
        var value = start
        for name in path {
            // The lookup scans the object's keys.
            if case .object(let object) = value { try spendBudget(object.count) }
            if let next = value[name] {
                value = next
                continue
            }
            if lenient { return .null }
            guard case .object(let object) = value else {
                throw .template("there is no field .\(name) in \(TemplateFunctions.goText(value).truncated(to: 40))")
            }
            let known = object.isEmpty ? "none" : object.keys.map { "." + $0 }.joined(separator: " ")
            throw .template("there is no field .\(name); there are: \(known)")
        }
        return value
    }
}
