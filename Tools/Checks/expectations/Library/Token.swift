/// A piece of Swift source: a word, a sign, or a pair of brackets with the tokens between them.
struct Token {
    /// A word with its `@`, `#` or backticks; one sign; an opening bracket; or `"` for any string or regular expression.
    var text: String
    var line: Int
    /// The tokens between the brackets; empty for a word or a sign.
    var inner: [Token] = []
}

extension [Token] {
    /// The text of the token at `index`; empty beyond either end.
    func text(at index: Int) -> String { indices.contains(index) ? self[index].text : "" }

    /// Whether the token at `index` is used as a keyword, and not as a member's name or an argument's label.
    func isKeyword(at index: Int) -> Bool { text(at: index - 1) != "." && text(at: index + 1) != ":" }
}
