import Meanings
import Model
import Text

/// Finds the templates in a variable that are meant for the task's program, such as `{{ .GatewayID }}`.
///
/// A manager fills in every template, so a client writes the program's own as text, with `{{"{{"}}` for each `{{`. An
/// action, or a block up to its `{{end}}`, is the program's if its first field is none of the placeholders' and it names no
/// secret, config or variable. So is one that has only the dot, as `{{.}}` does. A text that can't be parsed stays as it
/// is, and the manager refuses it: a misspelt `secret` must not become a password.
package enum OwnTemplate {
    /// An action or a whole block, with its words outside of quotes.
    private struct Part {
        var range: Range<Int>
        var words: [String]
    }

    /// How a template writes `{{` as text.
    static let braces = #"{{"{{"}}"#
    private static let fields: Set<Substring> = ["Service", "Node", "Task"]
    private static let functions: Set = ["secret", "config", "env"]

    /// The note for a variable that `escaped` has changed.
    package static func note(for name: String) -> String {
        "the template in the variable \(name.printable) stays text: its first field is not .Service, .Node or .Task"
    }

    /// A variable, as `NAME=value`, with the program's own templates as text; `nil`: it has none.
    package static func escaped(_ variable: String) -> String? {
        let value = variable.variableValue
        let own = ranges(in: value)
        guard !own.isEmpty else { return nil }
        var bytes = Array(value.utf8)
        for range in own.reversed() {
            bytes.replaceSubrange(range, with: bytes[range].replacing("{{".utf8, with: braces.utf8))
        }
        return "\(variable.variableName)=\(String(decoding: bytes, as: UTF8.self))"
    }

    /// A spec's value as its user wrote it, before `escaped`.
    static func unescaped(_ value: String) -> String { value.replacing(braces, with: "{{") }

    /// Where a value has the program's own templates, as offsets in UTF-8.
    static func ranges(in value: String) -> [Range<Int>] {
        guard value.utf8.count <= StoreLimits.templateBytes, value.utf8.contains(UInt8(ascii: "{")),
            (try? Template(value, .payload)) != nil
        else { return [] }
        return ownParts(among: parts(of: Array(value.utf8))).map(\.range)
    }

    private static func ownParts(among parts: [Part]) -> [Part] {
        // After `{{$name := .Name}}`, `{{$name}}` is the program's too.
        var variables: Set<Substring> = []
        return parts.filter { part in
            let named = part.words.filter { $0.hasPrefix("$") }.map { $0.prefix { $0 != "." } }.filter { $0 != "$" }
            let first = part.words.lazy.compactMap(firstField).first
            // `{{index . "Task" "Slot"}}` names a placeholder in another way.
            let hasBareDot = part.words.contains(".") && !part.words.contains("index")
            let isOwn = first.map { !fields.contains($0) } ?? (hasBareDot || named.contains(where: variables.contains))
            guard isOwn, !part.words.contains(where: functions.contains) else { return false }
            variables.formUnion(named)
            return true
        }
    }

    /// `Task` for `.Task.Slot` and `$.Task.Slot`.
    private static func firstField(of word: String) -> Substring? {
        let path = word.trimmingPrefix("$")
        return path.hasPrefix(".") ? path.split(separator: ".").first : nil
    }

    // MARK: - Parts

    private static func parts(of bytes: [UInt8]) -> [Part] {
        var parts: [Part] = []
        var rest = bytes[...]
        var depth = 0
        while let opening = rest.firstRange(of: "{{".utf8) {
            rest = rest[opening.upperBound...]
            let words = readAction(&rest)
            if depth == 0 { parts.append(Part(range: opening, words: [])) }
            parts[parts.count - 1].range = parts[parts.count - 1].range.lowerBound..<rest.startIndex
            parts[parts.count - 1].words += words
            if ["if", "with", "range"].contains(words.first) { depth += 1 }
            if words.first == "end" { depth = max(0, depth - 1) }
        }
        return parts
    }

    /// Reads past the action's `}}`, and returns its names, fields and variables.
    private static func readAction(_ rest: inout ArraySlice<UInt8>) -> [String] {
        let isComment = rest.drop { " -".utf8.contains($0) }.starts(with: "/*".utf8)
        var words: [String] = []
        while !rest.starts(with: "}}".utf8), let first = rest.first {
            let word = rest.prefix { $0.isAlphanumeric || $0 >= 0x80 || "_.$".utf8.contains($0) }
            rest = rest.dropFirst(max(1, word.count))
            if !word.isEmpty { words.append(String(decoding: word, as: UTF8.self)) }
            if "\"`".utf8.contains(first) { skipString(closedBy: first, &rest) }
        }
        rest = rest.dropFirst(2)
        return isComment ? [] : words
    }

    private static func skipString(closedBy quote: UInt8, _ rest: inout ArraySlice<UInt8>) {
        while let byte = rest.popFirst(), byte != quote {
            if byte == UInt8(ascii: "\\"), quote == UInt8(ascii: "\"") { rest = rest.dropFirst() }
        }
    }
}
