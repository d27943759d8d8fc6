import Bytes

/// The positions of one stream that are to be masked, until their lines have been shown.
package struct HiddenRanges {
    /// In order, and apart.
    private var ranges: ArraySlice<Range<Int>> = []

    package init() {}

    package var isEmpty: Bool { ranges.isEmpty }

    package mutating func insert(_ matches: [ValueFinder.Match]) { insert(ranges: matches.map(\.range)) }

    mutating func insert(ranges added: [Range<Int>]) {
        guard !added.isEmpty else { return }
        var merged: [Range<Int>] = []
        for range in (ranges + added).sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = merged.last, range.lowerBound <= last.upperBound {
                merged[merged.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
            } else {
                merged.append(range)
            }
        }
        ranges = merged[...]
    }

    /// The hidden parts of the stream's next line.
    mutating func takeRanges(in location: Range<Int>) -> [Range<Int>] {
        defer { ranges = ranges.drop { $0.upperBound <= location.upperBound } }
        return ranges.prefix { $0.lowerBound < location.upperBound }.filter { $0.overlaps(location) }
            .map { $0.clamped(to: location) }
    }

    /// Takes the stream's lines in order.
    ///
    /// - Parameter location: as `ValueFinder.appendLine` has returned it.
    /// - Returns: the line with `***` for each hidden range; `nil`: it has none.
    package mutating func masking(_ line: Bytes, at location: Range<Int>) -> Bytes? {
        let hidden = takeRanges(in: location)
        guard !hidden.isEmpty else { return nil }
        var shown: [UInt8] = []
        var offset = 0
        for range in hidden {
            shown += line.slice(offset..<range.lowerBound - location.lowerBound)
            shown += "***".utf8
            offset = range.upperBound - location.lowerBound
        }
        shown += line.slice(offset..<line.count)
        return Bytes(shown)
    }
}
