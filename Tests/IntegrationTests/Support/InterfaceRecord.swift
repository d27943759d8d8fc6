/// The lines that `Tools/interface` prints for one build.
struct InterfaceRecord {
    let lines: [String]

    init(_ text: String) { lines = text.split(separator: "\n").map(String.init) }

    /// The lines of this record that a later build drops or changes. It may add lines, and columns at a table's end.
    func broken(by later: InterfaceRecord) -> [String] {
        let (kept, tables) = (Set(later.lines), later.lines.filter { $0.hasPrefix("table ") })
        return lines.filter { line in !kept.contains(line) && !tables.contains { $0.hasPrefix(line + " | ") } }
    }
}
