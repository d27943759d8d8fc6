/// The offsets of all runs of one width in a program's output, whatever their capitals.
struct OutputRuns {
    /// Shared with its `OutputReading`, which can wipe it only after this has ended.
    private let output: [UInt8]
    private let width: Int
    /// Has each run once, with the end of its first occurrence as its entry.
    private var index: RunIndex
    /// The ends of a run's occurrences, by its entry.
    private var ends: [Int: [Int]] = [:]

    /// - Parameter width: from 1 to 8 bytes, and no more than the output has.
    init(of output: [UInt8], width: Int) {
        self.output = output
        self.width = width
        index = RunIndex(width: width, capacity: output.count, ignoresCase: true)
        unsafe output.withUnsafeBytes { output in
            for end in width...output.count {
                let earlier = unsafe entry(before: end, in: output)
                if earlier == nil { unsafe index.insert(end, before: end, in: output) }
                ends[earlier ?? end, default: []].append(end)
            }
        }
    }

    /// The runs that the first `count` bytes of `value` have too. Each is given only once.
    mutating func takeRuns(in value: UnsafeRawBufferPointer, count: Int) -> [Range<Int>] {
        var found: [Int] = []
        for range in unsafe Self.partsBetweenPEMLabels(of: value) {
            let part = unsafe UnsafeRawBufferPointer(rebasing: value[range.clamped(to: 0..<count)])
            var end = 0
            while let next = unsafe index.nextEnd(in: part, after: end) {
                end = next
                if let entry = unsafe entry(before: end, in: part) { found += ends.removeValue(forKey: entry) ?? [] }
            }
        }
        return found.map { $0 - width..<$0 }
    }

    private func entry(before end: Int, in text: UnsafeRawBufferPointer) -> Int? {
        unsafe index.candidates(before: end, in: text).first { entry in
            (1...width).allSatisfy { unsafe Self.folded(output[entry - $0]) == Self.folded(text[end - $0]) }
        }
    }

    private static func folded(_ byte: UInt8) -> UInt8 { byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte }

    /// A line such as `-----END CERTIFICATE-----` is not secret, and its words are in most messages about such a value.
    private static func partsBetweenPEMLabels(of value: UnsafeRawBufferPointer) -> [Range<Int>] {
        var parts: [Range<Int>] = []
        var start = 0
        for offset in 0..<value.count {
            guard let end = unsafe endOfPEMLabel(in: value, at: offset) else { continue }
            parts.append(start..<offset)
            start = end
        }
        return parts + [start..<value.count]
    }

    private static func endOfPEMLabel(in value: UnsafeRawBufferPointer, at offset: Int) -> Int? {
        guard unsafe value[offset] == 0x2d, unsafe offset == 0 || value[offset - 1] == 0x0a else { return nil }
        let line = unsafe value[offset...].prefix(64).prefix { $0 == 0x2d || $0 == 0x20 || (0x41...0x5a).contains($0) }
        let isLabel = unsafe line.starts(with: "-----BEGIN ".utf8) || line.starts(with: "-----END ".utf8)
        return unsafe isLabel && line.suffix(5).elementsEqual("-----".utf8) ? line.endIndex : nil
    }
}
