import Model

/// The part of a task's output that a reader wants.
package struct LogQuery: Hashable, Sendable {
    /// Whether to keep reading until the task has ended.
    package var follow = false
    /// The number of lines from the end; `nil`: all that are kept.
    package var tail: UInt64?
    /// Only output written from this time on.
    package var since = Timestamp.zero
    /// Resumes at a position that an earlier reader was given. `tail` and `since` are then ignored, unless the position
    /// came from another keeper of the task's output.
    package var position: UInt64?
    /// The reader gets the lines masked, so none may lack its beginning.
    package var isMasked = false
    package init() {}

    /// The query of a reader's request. A reader that has read the task before continues after its last line.
    package init(_ start: LogsStart) {
        follow = start.follow
        tail = start.tail
        since = start.since
        isMasked = start.isMasked
        guard let known = start.known.first else { return }
        position = known.next
        if known.time > .zero {
            since = Timestamp(rawValue: known.time.rawValue &+ 1)
            tail = nil
        }
    }
}

/// A piece of a task's output; `ended` or `failed` comes last.
package enum LogEvent: Sendable {
    /// Lines of at most 32 KiB when encoded, how much was cut off before them, and the position after them; `nil`: the
    /// runner resumes by time.
    case lines([LogLine], missed: UInt64, next: UInt64? = nil)
    case ended
    case failed(reason: String)
}
