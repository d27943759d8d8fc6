import Meanings
import Model
import Testing

/// The problem codes, from the comments on the cases of `ProblemCode`.
enum ProblemsPage {
    private static let path = "Sources/Protocol/Model/Problems/ProblemCode.swift"

    static func generate() throws -> ReferencePage {
        var page = ReferencePage(
            "Problems",
            """
            `conclave status` reports each problem with one of these codes, and a code never changes its meaning. A *critical*
            problem means that something is down or at risk now; a *warning* means that you need to act soon.
            [The guide](../Users/Monitoring/Problems.md) shows how to check for problems, and how to accept one.
            """, source: "the comments in \(path)")
        let comments = try SourceFiles(path).matches(#"((?: +///.*\n)+) +case (\w+)"#)
        let rows = try ProblemCode.allCases.sorted { $0.rawValue < $1.rawValue }.map { code in
            let comment = comments.first { $0[1] == "\(code)" }?[0] ?? ""
            let parts = SourceFiles.unwrapped(comment, marker: "/").split(separator: " - Remedy: ").map(String.init)
            try #require(parts.count == 2, "the comment on \(code) needs a meaning and a remedy")
            return [code.rawValue.code, code.severity.word] + parts
        }
        page.addTable(["Code", "Severity", "Meaning", "What to do"], rows)
        return page
    }
}
