// MARK: - Narrow terminals

extension Table {
    /// What becomes of a column when a terminal is too narrow. No cell is ever cut, since people paste them into commands.
    package enum Fit: Equatable, Sendable {
        /// Prose: it is the first to move below its row, where it gets lines of its own.
        case below
        /// The column is left out before any other moves.
        case dispensable
        /// The widest of these move below their rows.
        case ordinary
        /// It tells the rows apart, and moves last.
        case name
    }

    private static let narrowGap = 2
    private static let indent = "    "

    /// The table for a terminal of `width` columns, so that no line is too long; the same as `text` if that fits.
    ///
    /// Gaps are narrowed and empty columns are dropped. If that is not enough, columns give way in the order of `Fit`'s cases.
    package func text(fitting width: Int, _ fits: [Fit]) -> String {
        precondition(fits.count == header.count, "\(fits.count) fits for \(header.count) columns")
        let text = text
        guard text.split(separator: "\n").contains(where: { String($0).displayWidth > width }) else { return text }
        let lines = ([header] + rows).map { $0.map(\.printable) }
        let widths = header.indices.map { column in lines.map { $0[column].displayWidth }.max() ?? 0 }
        let (kept, moved) = arrangeColumns(widths, fits, within: width)
        var output: [String] = []
        for (index, line) in lines.enumerated() {
            var row = kept.map { line[$0] + Self.spaces(widths[$0] - line[$0].displayWidth + Self.narrowGap) }.joined()
            while row.last == " " { row.removeLast() }
            output += row.displayWidth > width ? Wrap.lines(row, width: width) : [row]
            guard index > 0 else { continue }
            let notes = moved.filter { !line[$0].isEmpty }.map { (fit: fits[$0], text: "\(header[$0]): \(line[$0])") }
            let indent = width > 2 * Self.indent.count ? Self.indent : ""
            output += Self.lines(of: notes, width: width - indent.count).map { indent + $0 }
        }
        return output.map { $0 + "\n" }.joined()
    }

    /// The columns that stay in the rows, of which there is at least one, and those that go below them.
    private func arrangeColumns(_ widths: [Int], _ fits: [Fit], within width: Int) -> (kept: [Int], moved: [Int]) {
        var kept = header.indices.filter { column in rows.isEmpty || rows.contains { !$0[column].isEmpty } }
        var isTooWide: Bool {
            kept.count > 1 && kept.map { widths[$0] + Self.narrowGap }.reduce(0, +) - Self.narrowGap > width
        }
        var moved = isTooWide ? kept.filter { fits[$0] == .below }.suffix(kept.count - 1).map(\.self) : []
        kept.removeAll(where: moved.contains)
        while isTooWide, let last = kept.lastIndex(where: { fits[$0] == .dispensable }) { kept.remove(at: last) }
        while isTooWide {
            let widest = kept.reversed().filter { fits[$0] != .name }.max { widths[$0] < widths[$1] }
            let column = widest ?? kept[kept.count - 1]
            kept.removeAll { $0 == column }
            moved.append(column)
        }
        return (kept, moved.sorted())
    }

    /// Short notes share a line, and prose follows them.
    private static func lines(of notes: [(fit: Fit, text: String)], width: Int) -> [String] {
        var shared: [String] = []
        for note in notes where note.fit != .below {
            if let last = shared.last, last.displayWidth + narrowGap + note.text.displayWidth <= width {
                shared[shared.count - 1] += spaces(narrowGap) + note.text
            } else {
                shared += Wrap.lines(note.text, width: width)
            }
        }
        return shared + notes.filter { $0.fit == .below }.flatMap { Wrap.lines($0.text, width: width) }
    }

    private static func spaces(_ count: Int) -> String { String(repeating: " ", count: count) }
}
