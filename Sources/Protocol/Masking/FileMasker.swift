import Bytes

/// Finds the bytes of a log file that belong to values, as the file is read piece by piece.
package struct FileMasker {
    private let values: SearchedValues
    private var finder = ValueFinder()
    /// The lines that a later match may reach back to: their positions for `finder`, and their starts in the file.
    private var lines: ArraySlice<(text: Range<Int>, offset: UInt64)> = []

    package init(_ values: SearchedValues) { self.values = values }

    /// Takes the next piece, which begins at `offset`, and returns the ranges of the file to overwrite. None has a line break.
    package mutating func ranges(in piece: Bytes, at offset: UInt64) -> [Range<UInt64>] {
        lines = lines.drop { $0.text.upperBound < finder.end - values.reach }
        var start = 0
        while start < piece.count {
            let rest = piece.slice(start..<piece.count)
            let count = rest.firstIndex(of: 0x0a) ?? rest.count
            let text = finder.appendLine(rest.slice(0..<count))
            if !text.isEmpty { lines.append((text, offset + UInt64(start))) }
            start += count + 1
        }
        var hidden = HiddenRanges()
        hidden.insert(finder.newMatches(of: values))
        guard !hidden.isEmpty else { return [] }
        return lines.flatMap { text, offset in
            hidden.takeRanges(in: text).map {
                offset + UInt64($0.lowerBound - text.lowerBound)..<offset + UInt64($0.upperBound - text.lowerBound)
            }
        }
    }
}
