import Meanings
import Model

/// Lets a masked reader's output begin where a line begins.
///
/// Runners cut a long line into pieces, and `tail` or `since` may select only its last ones. The mask would not know the
/// rest of a value there. So the node reads from an earlier point, and adds the pieces that the first lines lack.
package struct WholeLines {
    /// A line that lacks more pieces is left out.
    package static let mostPieces = 64
    /// Enough for that many pieces in both streams.
    private static let extraLines = UInt64(2 * mostPieces + 2)
    private static let extraNanoseconds: UInt64 = 60_000_000_000

    /// What to ask the runner for.
    package private(set) var query: LogQuery
    /// The lines that the reader has not asked for: so many first ones, and those before that time.
    private var linesToSkip = 0
    private var since = Timestamp.zero
    /// For each stream, the skipped pieces of its unfinished line; `nil`: they were too many.
    private var beginnings: [[LogLine]?] = [[], []]

    /// A reading whose lines must be counted first; `nil`: none is needed.
    package static func probe(for asked: LogQuery) -> LogQuery? {
        guard mayBeginInLine(asked), asked.tail != nil else { return nil }
        var probe = widened(asked)
        probe.follow = false
        return probe
    }

    /// - Parameter counted: the lines of the probe.
    package init(for asked: LogQuery, counted: Int = 0) {
        query = asked
        guard Self.mayBeginInLine(asked) else { return }
        query = Self.widened(asked)
        since = asked.since
        guard let tail = asked.tail, let widerTail = query.tail else { return }
        linesToSkip = max(0, counted - Int(clamping: tail))
        // A short log is read from its start, even if it has grown since the probe.
        if counted < widerTail { query.tail = nil }
    }

    private static func mayBeginInLine(_ query: LogQuery) -> Bool {
        query.isMasked && query.position == nil && query.tail != 0 && (query.tail != nil || query.since != .zero)
    }

    private static func widened(_ asked: LogQuery) -> LogQuery {
        var query = asked
        query.tail = asked.tail.map { min($0, UInt64(Int32.max) - extraLines) + extraLines }
        query.since = Timestamp(rawValue: asked.since.rawValue - min(asked.since.rawValue, extraNanoseconds))
        return query
    }

    /// Takes the runner's next event, and returns those for the reader.
    package mutating func pass(_ event: LogEvent) -> [LogEvent] {
        let isThrough = linesToSkip == 0 && since == .zero && beginnings.allSatisfy { $0?.isEmpty == true }
        guard !isThrough, case .lines(let lines, var missed, let next) = event else { return [event] }
        var events: [LogEvent] = []
        var shown: [LogLine] = []
        for line in lines {
            let goesOn = line.data.count >= LogLine.longestBytes
            let isAsked = linesToSkip == 0 && line.time >= since
            linesToSkip = max(0, linesToSkip - 1)
            guard isAsked, let beginning = beginnings[line.stream] else {
                if isAsked { missed += UInt64(line.data.count) }
                skip(line, goesOn: goesOn)
                continue
            }
            since = .zero
            // An event has room for only one such piece.
            events += beginning.map { .lines([$0], missed: 0) }
            beginnings[line.stream] = []
            shown.append(line)
        }
        let isNews = !shown.isEmpty || missed > 0
        return isNews ? events + [.lines(shown, missed: missed, next: next)] : events
    }

    private mutating func skip(_ line: LogLine, goesOn: Bool) {
        guard goesOn else { return beginnings[line.stream] = [] }
        beginnings[line.stream]?.append(line)
        if beginnings[line.stream]?.count ?? 0 > Self.mostPieces { beginnings[line.stream] = nil }
    }
}
