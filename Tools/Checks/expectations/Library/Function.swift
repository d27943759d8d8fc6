/// A function with a body: a test, or a helper that a test may call.
struct Function {
    var name: String
    var path: String
    var line: Int
    var isTest: Bool
    /// Whether only the function's own file can call it.
    var isPrivate: Bool
    var body: [Token]

    /// The functions that `tokens` declare, at any depth.
    static func all(in tokens: [Token], path: String) -> [Function] {
        var functions: [Function] = []
        var isTest = false
        for (index, token) in tokens.enumerated() {
            functions += all(in: token.inner, path: path)
            if token.text == "@Test" { isTest = true }
            guard token.text == "func", tokens.isKeyword(at: index) else { continue }
            defer { isTest = false }
            // A protocol's requirement has no body: the next declaration comes first.
            let next = tokens[(index + 1)...].first { ["{", "func", "var", "subscript"].contains($0.text) }
            guard let body = next, body.text == "{" else { continue }
            let modifiers = tokens[..<index].reversed().prefix { $0.line == token.line }
            functions.append(
                Function(
                    name: tokens.text(at: index + 1), path: path, line: token.line, isTest: isTest,
                    isPrivate: modifiers.contains { $0.text == "private" || $0.text == "fileprivate" },
                    body: body.inner))
        }
        return functions
    }

    /// The `else` blocks of the guards that return from this function; a guard in a closure returns from the closure.
    var earlyReturns: [Token] { Self.earlyReturns(in: body) }

    private static func earlyReturns(in block: [Token]) -> [Token] {
        var found: [Token] = []
        // The keyword that the next braces belong to; `nil`: they are a closure or a declaration.
        var statement: String?
        var isInGuard = false
        for (index, token) in block.enumerated() {
            switch token.text {
            case "guard" where block.isKeyword(at: index):
                isInGuard = true
            case "if", "else", "for", "while", "repeat", "switch", "do", "catch":
                if block.isKeyword(at: index) { statement = token.text }
            case "{" where statement != nil:
                if isInGuard, statement == "else" {
                    isInGuard = false
                    if token.inner.contains(where: { $0.text == "return" }) { found.append(token) }
                }
                found += earlyReturns(in: token.inner)
                statement = nil
            default: break
            }
        }
        return found
    }
}
