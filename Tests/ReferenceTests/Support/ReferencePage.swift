/// A Markdown page under construction.
struct ReferencePage {
    private var blocks: [String]

    /// - Parameter source: where a contributor changes the page's facts.
    init(_ title: String, _ introduction: String, source: String) {
        // A comment on a single line would be a command for the tests that follow the manual's pages.
        let comment = "<!--\nGenerated from \(source).\nDo not edit this page: run Tools/reference --accept.\n-->"
        blocks = ["# \(title)", introduction, comment]
    }

    var text: String { blocks.joined(separator: "\n\n") + "\n" }

    mutating func addHeading(_ title: String) { blocks.append("## \(title)") }

    mutating func addSubheading(_ title: String) { blocks.append("### \(title)") }

    mutating func addParagraph(_ markdown: String) { blocks.append(markdown) }

    mutating func addCode(_ text: String) { blocks.append("```text\n\(text)\n```") }

    /// Leaves out the columns that are empty in every row, and the whole table if it has no rows.
    mutating func addTable(_ titles: [String], _ rows: [[String]]) {
        guard !rows.isEmpty else { return }
        let columns = titles.indices.filter { column in rows.contains { !$0[column].isEmpty } }
        func line(_ cells: [String]) -> String { "| " + columns.map { cells[$0] }.joined(separator: " | ") + " |" }
        let rule = String(repeating: "|---", count: columns.count) + "|"
        blocks.append(([line(titles), rule] + rows.map(line)).joined(separator: "\n"))
    }
}
