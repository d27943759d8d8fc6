extension String {
    /// The text as inline code; empty if the text is.
    var code: String {
        // GitHub and MkDocs disagree about a pipe between backticks in a table.
        isEmpty ? "" : contains("|") ? "<code>\(escaped)</code>" : "`\(self)`"
    }

    /// Plain text as Markdown, with options such as `--force` and variables such as `$HOME` as inline code.
    var prose: String {
        split(separator: " ").map { word in
            let opening = word.prefix { "(\"".contains($0) }
            let rest = word.dropFirst(opening.count)
            let name = rest.prefix { $0.isLetter || $0.isNumber || "-_$".contains($0) }
            guard name.count > 2, name.hasPrefix("--") || name.hasPrefix("$") else { return String(word).escaped }
            return "\(opening)`\(name)`\(String(rest.dropFirst(name.count)).escaped)"
        }.joined(separator: " ")
    }

    /// A phrase with a capital letter and a full stop.
    var sentence: String { prefix(1).uppercased() + dropFirst() + (hasSuffix(".") || hasSuffix("…") ? "" : ".") }

    private var escaped: String {
        map { character in
            switch character {
            case "<": "&lt;"
            case "|": "&#124;"
            case "\\", "*", "`", "[", "]": "\\\(character)"
            default: String(character)
            }
        }.joined()
    }
}

extension Sequence<String> {
    /// Each text as inline code, separated by commas.
    var codeList: String { map(\.code).joined(separator: ", ") }
}

extension [String] {
    /// The sentences that are not empty, as one paragraph.
    var paragraph: String { filter { !$0.isEmpty }.joined(separator: " ") }
}
