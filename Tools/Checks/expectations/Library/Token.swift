/// A piece of Swift source: a word, a sign, or a pair of brackets with the tokens between them.
struct Token {
    /// A word with its `@`, `#` or backticks; one sign; an opening bracket; or `"` for any string or regular expression.
    var text: String
    var line: Int
    /// The tokens between the brackets; empty for a word or a sign.
    var inner: [Token] = []
}

extension [Token] {
    /// The text of the token at `place`; empty beyond either end.
    func text(at place: Int) -> String { indices.contains(place) ? self[place].text : "" }

    /// Whether the token at `place` is used as a keyword, and not as a member's name or an argument's label.
    func isKeyword(at place: Int) -> Bool { text(at: place - 1) != "." && text(at: place + 1) != ":" }
}
