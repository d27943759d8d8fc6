/// The search of this module: finds the positions of a text at which one of many short runs of bytes may end.
///
/// The run before each position is hashed, and a filter of one bit for each hash passes over nearly all positions. So
/// the time hardly depends on the number of runs. Only hashes are kept, since a run may be part of a value; the caller
/// compares the bytes.
struct RunIndex {
    private var entries: [Int: [Int]] = [:]
    private var filter: [UInt64]
    private let hashShift: UInt64
    private let width: Int
    /// The bits that count among the eight bytes before a position.
    private let mask: UInt64

    /// - Parameters:
    ///   - width: of each run, from 1 to 8 bytes.
    ///   - capacity: the number of runs.
    init(width: Int, capacity: Int, ignoresCase: Bool = false) {
        self.width = width
        mask = (ignoresCase ? 0xdfdf_dfdf_dfdf_dfdf : UInt64.max) << UInt64(64 - 8 * width)
        // With 256 bits for each run, one position in 256 needs a closer look.
        let hashBits = min(Int.bitWidth - capacity.leadingZeroBitCount + 8, 22)
        hashShift = UInt64(64 - hashBits)
        filter = [UInt64](repeating: 0, count: (1 << hashBits) / 64)
    }

    /// Notes `entry` for the run before `end`.
    mutating func insert(_ entry: Int, before end: Int, in bytes: UnsafeRawBufferPointer) {
        let hash = unsafe hash(before: end, in: bytes)
        entries[hash, default: []].append(entry)
        filter[hash >> 6] |= 1 << UInt64(hash & 63)
    }

    /// The entries whose run may be the one before `end`.
    func candidates(before end: Int, in text: UnsafeRawBufferPointer) -> [Int] {
        unsafe entries[hash(before: end, in: text)] ?? []
    }

    /// The first position after `start` that has candidates.
    func nextEnd(in text: UnsafeRawBufferPointer, after start: Int) -> Int? {
        var end = max(start + 1, width)
        // The first positions have a loop of their own, so that the main one has no call. That would cost it a seventh.
        while end < 8, end <= text.count {
            if unsafe !candidates(before: end, in: text).isEmpty { return end }
            end += 1
        }
        return unsafe nextEnd(in: text, from: end)
    }

    private func nextEnd(in text: UnsafeRawBufferPointer, from start: Int) -> Int? {
        unsafe filter.withUnsafeBufferPointer { filter in
            var end = start
            while end <= text.count {
                let hash = unsafe hash(of: Self.word(before: end, in: text))
                if unsafe filter[hash &>> 6] &>> UInt64(truncatingIfNeeded: hash) & 1 != 0 { return end }
                end &+= 1
            }
            return nil
        }
    }

    private func hash(before end: Int, in bytes: UnsafeRawBufferPointer) -> Int {
        guard end < 8 else { return unsafe hash(of: Self.word(before: end, in: bytes)) }
        return unsafe hash(of: bytes.prefix(end).reduce(0) { $0 >> 8 | UInt64($1) << 56 })
    }

    @inline(__always)
    private func hash(of word: UInt64) -> Int {
        Int(truncatingIfNeeded: ((word & mask) &* 0x9e37_79b9_7f4a_7c15) &>> hashShift)
    }

    @inline(__always)
    private static func word(before end: Int, in bytes: UnsafeRawBufferPointer) -> UInt64 {
        UInt64(littleEndian: unsafe bytes.loadUnaligned(fromByteOffset: end &- 8, as: UInt64.self))
    }
}
