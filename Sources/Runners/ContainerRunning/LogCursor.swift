import Model

/// A reader's position in a container's output, whichever source supplies the lines: the engine, the engine again after
/// a pause, or finally the log file. All sources give the same lines in the same order with the same timestamps, many
/// of which may be equal: Podman reports whole seconds.
///
/// So each line gets a number: its time in nanoseconds, or the previous line's number plus one if that is greater.
/// Lines that are replayed from the start of a second get the same numbers again. These stay below the next second's
/// numbers as long as a second has no more lines than nanoseconds.
struct LogCursor {
    /// The lowest number of a line that has not been delivered; 0: no line has been delivered.
    private(set) var next: UInt64
    /// The lowest number that the current source's next line can have.
    private var lowestNumber: UInt64 = 0

    init(next: UInt64 = 0) { self.next = next }

    /// The time from which lines must be replayed: the start of the last delivered line's second.
    var time: Timestamp {
        let last = max(next, 1) - 1
        return Timestamp(rawValue: last - last % 1_000_000_000)
    }

    /// Switches to a new source, which must begin no later than the first line at `time`.
    mutating func beginReplay() { lowestNumber = 0 }

    /// Whether this line has not been delivered before.
    mutating func isNew(_ line: LogLine) -> Bool {
        let number = max(lowestNumber, line.time.rawValue)
        lowestNumber = number + 1
        guard number >= next else { return false }
        next = lowestNumber
        return true
    }
}
