/// Finds source that knows about earlier feature levels, but should not.
///
/// Old rules stay for ever, since old logs must replay. They remain easy to skip only while `EarlierRules` alone says
/// which level had which rule, and only apply asks it.
package struct LevelUse {
    /// The file that declares the facts.
    package static let factsPath = "Sources/Protocol/Model/Earlier/EarlierRules.swift"

    /// The modules that apply entries. They ask `EarlierRules`, and compare no level with a fixed one.
    private static let applyFolders = ["Store", "SharedRules", "Applying"].map { "Sources/Manager/\($0)/" }
    /// Some of `Model` replays too.
    private static let modelFolder = "Sources/Protocol/Model/"
    /// The other files that may ask `EarlierRules`.
    private static let otherReaders: Set = [
        // A service keeps the rules of its `firstLevel`, and so do its tasks.
        "Sources/Agent/NodeAgent/LaunchPlan.swift",
        "Sources/Manager/Reporting/Memory/ExitHistory.swift",
        // A snapshot of an old store is written in the format of its level.
        "Sources/Manager/RaftLog/SnapshotWriter.swift",
    ]

    private let facts: Set<String>

    /// - Parameter declarations: the text of the file at `factsPath`.
    package init(declarations: String) {
        let words = Self.flattened(Lexer.tokens(of: declarations))
        facts = Set(words.indices.filter { words.text(at: $0 - 1) == "var" }.map { words[$0].text })
    }

    /// - Parameter path: from the package's root.
    package func findings(path: String, text: String) -> [Finding] {
        if path.hasPrefix(Self.modelFolder) || Self.otherReaders.contains(path) { return [] }
        let tokens = Self.flattened(Lexer.tokens(of: text))
        if Self.applyFolders.contains(where: path.hasPrefix) {
            return tokens.indices.filter { Self.comparesFixedLevel(tokens, at: $0) }.map {
                Finding(path: path, line: tokens[$0].line, message: "a level is compared; add a fact to EarlierRules")
            }
        }
        return tokens.indices.filter { asksEarlierRules(tokens, at: $0) }.map {
            Finding(
                path: path, line: tokens[$0].line, message: "only apply may ask EarlierRules; write for today's level")
        }
    }

    /// Other things are called `earlier` too, so that word counts only before a fact.
    private func asksEarlierRules(_ tokens: [Token], at index: Int) -> Bool {
        if tokens[index].text == "EarlierRules" { return true }
        guard tokens[index].text == "earlier" else { return false }
        let dot = tokens.text(at: index + 1) == "?" ? index + 2 : index + 1
        return tokens.text(at: dot) == "." && facts.contains(tokens.text(at: dot + 1))
    }

    // MARK: - Comparisons

    /// Whether a level begins at `index` that is compared with a number, or a name in `FeatureLevel` that is compared with
    /// anything. `FeatureLevel.own` is allowed: it bounds what this version can apply, and selects no rule.
    private static func comparesFixedLevel(_ tokens: [Token], at index: Int) -> Bool {
        let word = tokens[index].text
        if word == "FeatureLevel" {
            guard tokens.text(at: index + 2) != "own" else { return false }
            return operand(of: tokens, after: index + 2) != nil || operand(of: tokens, before: index) != nil
        }
        guard word == "level" || word.hasSuffix("Level") else { return false }
        var first = index
        while tokens.text(at: first - 1) == "." { first -= tokens.text(at: first - 2) == "?" ? 3 : 2 }
        let hasDefault = tokens.text(at: index + 1) == "?" && tokens.text(at: index + 2) == "?"
        var last = hasDefault ? index + 3 : index
        while tokens.text(at: last + 1) == ")" { last += 1 }
        let others = [operand(of: tokens, after: last), operand(of: tokens, before: first)]
        return others.contains { $0?.first?.isNumber == true }
    }

    /// The lexer gives each sign its own token.
    private static let comparisons: Set = ["<", "<=", ">", ">=", "==", "!="]

    /// The word behind the comparison that follows `index`; `nil`: no comparison follows.
    private static func operand(of tokens: [Token], after index: Int) -> String? {
        let signs = [2, 1].first { comparisons.contains((1...$0).map { tokens.text(at: index + $0) }.joined()) }
        return signs.map { tokens.text(at: index + $0 + 1) }
    }

    /// The word in front of the comparison that precedes `index`; `nil`: no comparison precedes.
    private static func operand(of tokens: [Token], before index: Int) -> String? {
        let signs = [2, 1].first { comparisons.contains((-$0..<0).map { tokens.text(at: index + $0) }.joined()) }
        return signs.map { tokens.text(at: index - $0 - 1) }
    }

    /// The tokens in the order of the source. Every bracket is closed by `)`.
    private static func flattened(_ tokens: [Token]) -> [Token] {
        tokens.flatMap { token in
            guard ["(", "[", "{"].contains(token.text) else { return [token] }
            return [token] + flattened(token.inner) + [Token(text: ")", line: token.line)]
        }
    }
}
