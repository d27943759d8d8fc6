import Bytes
import Masking
import Meanings
import Model
import Wire

/// Takes the values out of one task's output, on its way to a reader who may not read them.
///
/// A value may go on in the next chunk, so the newest chunks are held back. How long never depends on whether they end
/// like a value: a reader who can get text logged would learn one byte after another from the delay.
struct LogMask {
    private struct Held {
        var message: FramedMessage
        var chunk: LogsChunk
        /// The positions of its lines, each in its own stream.
        let ranges: [Range<Int>]
        /// The end of each stream in which it has lines.
        let ends: [Int?]
        /// Whether it was here at the last poll.
        var isOld = false
    }

    /// Standard output and standard error, whose lines may alternate.
    private var finders = [ValueFinder(), ValueFinder()]
    private var hidden = [HiddenRanges(), HiddenRanges()]
    /// Whether each stream's last line is so long that the runner has probably cut it.
    private var isCut = [false, false]
    private var held: ArraySlice<Held> = []
    private var heldBytes = 0

    /// How much is held back beyond the longest value, for a stream that does not go on while the other does.
    private static let spareBytes = 96 * 1024

    /// - Returns: the messages that can be passed on now.
    mutating func takeChunk(_ chunk: LogsChunk, in message: FramedMessage, hiding values: SearchedValues)
        -> [FramedMessage]
    {
        var ends: [Int?] = [nil, nil]
        let ranges = chunk.lines.map { line in
            let range = finders[line.stream].appendLine(line.data)
            ends[line.stream] = range.upperBound
            isCut[line.stream] = line.data.count >= LogLine.longestBytes
            return range
        }
        for stream in finders.indices { hidden[stream].insert(finders[stream].newMatches(of: values)) }
        held.append(Held(message: message, chunk: chunk, ranges: ranges, ends: ends))
        heldBytes += message.body.count
        return release { mask, first in
            let isFollowed = zip(first.ends, mask.finders).allSatisfy { end, finder in
                end.map { $0 + values.reach <= finder.end } ?? true
            }
            return isFollowed || mask.heldBytes > values.reach + Self.spareBytes
        }
    }

    /// The messages that have waited for a whole period, unless their last line goes on.
    mutating func poll() -> [FramedMessage] {
        defer { for index in held.indices { held[index].isOld = true } }
        return release { mask, first in
            first.isOld && !mask.finders.indices.contains { mask.isCut[$0] && first.ends[$0] == mask.finders[$0].end }
        }
    }

    mutating func releaseAll() -> [FramedMessage] { release { _, _ in true } }

    private mutating func release(while isDue: (LogMask, Held) -> Bool) -> [FramedMessage] {
        var released: [FramedMessage] = []
        while let first = held.first, isDue(self, first) {
            held.removeFirst()
            heldBytes -= first.message.body.count
            released.append(masked(first))
        }
        // A slice would keep the chunks before it.
        if !released.isEmpty { held = Array(held)[...] }
        return released
    }

    private mutating func masked(_ original: Held) -> FramedMessage {
        guard !hidden.allSatisfy(\.isEmpty) else { return original.message }
        var copy = original
        for (number, line) in original.chunk.lines.enumerated() {
            let range = original.ranges[number]
            if let data = hidden[line.stream].masking(line.data, at: range) { copy.chunk.lines[number].data = data }
        }
        copy.message.body = copy.chunk.encoded()
        return copy.message
    }
}
