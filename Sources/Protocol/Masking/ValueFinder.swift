import Bytes

/// Finds values in one stream of a log, however they are divided among lines and reads.
///
/// The lines are joined without their breaks, since an engine cuts long lines and `base64` wraps its output. Positions
/// count the bytes of that joined text.
package struct ValueFinder {
    package struct Match: Equatable {
        /// It may reach beyond both ends of the text.
        package var range: Range<Int>
        /// `nil`: the text could not be searched.
        package var origin: SearchedValues.Origin?
    }

    /// The end of a text: its new bytes, and as many earlier ones as a match may need.
    private struct Window {
        var bytes: [UInt8] = []
        /// The position of the first of them.
        private(set) var start = 0
        private var searched = 0

        var end: Int { start + bytes.count }

        mutating func newMatches(of table: FormTable) -> [Match] {
            defer { searched = end }
            return table.matches(in: bytes, after: searched - start).map { match in
                Match(range: match.range.lowerBound + start..<match.range.upperBound + start, origin: match.origin)
            }
        }

        mutating func keepLast(_ count: Int) {
            guard bytes.count > 2 * count else { return }
            start = end - count
            bytes.removeFirst(bytes.count - count)
        }
    }

    private var text = Window()
    /// The text without its percent-encoding. Encoders differ in what they escape, so no list of forms would do.
    private var decoded = Window()
    private var decodedUpTo = 0
    /// Positions that correspond, in order. Between two of them, both texts advance together.
    private var anchors = [(decoded: 0, text: 0)]

    package init() {}

    /// The position after the last line.
    package var end: Int { text.end }

    /// - Returns: the line's positions, without the carriage returns at its end.
    @discardableResult
    package mutating func appendLine(_ line: Bytes) -> Range<Int> {
        let start = end
        unsafe line.withUnsafeBytes { unsafe text.bytes.append(contentsOf: $0) }
        while end > start, text.bytes.last == 0x0d { text.bytes.removeLast() }
        return start..<end
    }

    /// The values that end in the lines since the last call.
    package mutating func newMatches(of values: SearchedValues) -> [Match] {
        var found = text.newMatches(of: values.plain)
        if values.decoded.longest > 0 { decodeNewText() } else { skipNewText() }
        for match in decoded.newMatches(of: values.decoded) {
            let range = position(ofDecoded: match.range.lowerBound)..<position(ofDecoded: match.range.upperBound)
            found.append(Match(range: range, origin: match.origin))
        }
        text.keepLast(max(values.plain.longest, 2))
        decoded.keepLast(values.decoded.longest)
        anchors.removeFirst(lastAnchor(upTo: decoded.start))
        return found
    }

    // MARK: - Percent-encoding

    /// A form writes a space as `+`, so the two count as one; `nil`: a line break, which is left out.
    static func folded(_ byte: UInt8) -> UInt8? {
        byte == 0x0a || byte == 0x0d ? nil : byte == UInt8(ascii: " ") ? UInt8(ascii: "+") : byte
    }

    private mutating func decodeNewText() {
        let source = text.bytes
        var offset = decodedUpTo - text.start
        while offset < source.count {
            let run = source[offset...].prefix { $0 != UInt8(ascii: "%") && Self.folded($0) != nil }
            decoded.bytes += run.map { Self.folded($0) ?? $0 }
            offset = run.endIndex
            guard offset < source.count else { break }
            let isEscape = source[offset] == UInt8(ascii: "%")
            // The escape's digits may be in the next line.
            if isEscape, offset + 2 >= source.count { break }
            let escaped = Percent.byte(escapedAtStartOf: source[offset...])
            let byte = escaped ?? source[offset]
            offset += escaped == nil ? 1 : 3
            if let kept = Self.folded(byte) { decoded.bytes.append(kept) }
            addAnchor(at: text.start + offset)
        }
        decodedUpTo = text.start + offset
    }

    private mutating func skipNewText() {
        decodedUpTo = text.end
        addAnchor(at: text.end)
    }

    private mutating func addAnchor(at position: Int) {
        if anchors.last?.decoded == decoded.end { anchors.removeLast() }
        anchors.append((decoded.end, position))
    }

    private func position(ofDecoded position: Int) -> Int {
        let anchor = anchors[lastAnchor(upTo: position)]
        return anchor.text + position - anchor.decoded
    }

    /// The first anchor, if none is early enough.
    private func lastAnchor(upTo position: Int) -> Int {
        var range = anchors.indices
        while range.count > 1 {
            let middle = range.lowerBound + range.count / 2
            range = anchors[middle].decoded <= position ? middle..<range.upperBound : range.lowerBound..<middle
        }
        return range.lowerBound
    }
}
