import Text

/// Lines at the bottom of a terminal that are overwritten as they change.
struct RedrawnBlock {
    private var shown: [String] = []

    /// The text that turns the block into `lines`; empty: it has them already.
    ///
    /// If the terminal became narrower than the block, it may have rewrapped the lines, so a new block begins below.
    mutating func redraw(_ lines: [String], on terminal: Terminal) -> String {
        let lines = lines.map { $0.truncated(toColumns: terminal.columns) }
        guard lines != shown else { return "" }
        defer { shown = lines }
        let isInPlace = !shown.isEmpty && shown.allSatisfy { $0.displayWidth <= terminal.columns }
        return (isInPlace ? "\u{1B}[\(shown.count)A" : "") + lines.map { "\u{1B}[2K\($0)\n" }.joined()
            + (shown.count > lines.count ? "\u{1B}[J" : "")
    }
}
