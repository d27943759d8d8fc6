/// Cuts a stream into lines, however it is split into pieces. A line that is too long is skipped.
package struct LineCutter {
    private let limit: Int
    /// The unfinished line; `nil`: it is too long.
    private var rest: [UInt8]? = []

    /// - Parameter limit: the most bytes of a line, without its end.
    package init(limit: Int) { self.limit = limit }

    /// The lines that `bytes` completes, without their ends.
    package mutating func cutLines(_ bytes: [UInt8]) -> [[UInt8]] {
        var lines: [[UInt8]] = []
        for part in bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            if part.count > limit - (rest?.count ?? 0) { rest = nil } else { rest? += part }
            if part.endIndex < bytes.count, let line = exchange(&rest, with: []) { lines.append(line) }
        }
        return lines
    }
}
