import Meanings
import Model
import Wire

/// One task's output on its way from a worker to a reader. Reading pauses while any of it waits for credit.
///
///     reading ⇄ paused ──ended or failed──▶ ending ──no output waits──▶ closed
package struct LogStream {
    package enum Event {
        /// The first event.
        ///
        /// - Parameter others: the node's other readers.
        case requested(others: Int)
        /// The task's runner, which has this name, keeps no output.
        case unsupported(runner: String)
        case output(LogEvent)
        /// The bytes of output that wait for credit or for the channel; the answer to `measureBacklog`.
        case backlog(Int)
        case readerLeft
        case sessionLost(Failure)
    }

    package enum Effect: Equatable {
        case startReading, pauseReading, resumeReading, stopReading
        case sendChunk(LogsChunk)
        case measureBacklog
        /// Like `measureBacklog`, after a pause.
        case pollBacklog
        /// Sends the stream's last message.
        case sendEnd(LogsEnd)
        /// Closes the stream and forgets it.
        case close
    }

    private enum State {
        case reading, paused
        /// The last message needs no credit, so it would overtake output that still waits.
        case ending(LogsEnd)
        case closed
    }

    /// The limit on a node's concurrent readers; further ones are refused.
    package static let maxReaders = 1024

    private let task: TaskID
    private var state = State.reading

    package init(of task: TaskID) { self.task = task }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event) -> [Effect] {
        switch (state, event) {
        case (.closed, _), (.ending, .output): return []
        case (_, .requested(let others)):
            if others < Self.maxReaders { return [.startReading] }
            return endStream(Failure(.unavailable, "too many readers of this node's logs"))
        case (_, .unsupported(let runner)):
            return endStream(Failure(.unimplemented, "runner \(runner) keeps no output"))
        case (_, .output(.lines(let lines, let missed, let next))):
            let chunk = LogsChunk {
                $0.taskID = task
                $0.lines = lines
                $0.missed = missed
                $0.next = next
                $0.time = lines.last?.time ?? .zero
            }
            return [.sendChunk(chunk), .measureBacklog]
        case (_, .output(.ended)): return endStream(nil)
        case (_, .output(.failed(let reason))): return endStream(Failure(.unavailable, reason))
        case (.reading, .backlog(0)): return []
        case (.reading, .backlog):
            state = .paused
            return [.pauseReading, .pollBacklog]
        case (.paused, .backlog(0)):
            state = .reading
            return [.resumeReading]
        case (.ending(let end), .backlog(0)):
            state = .closed
            return [.sendEnd(end), .close]
        case (.paused, .backlog), (.ending, .backlog): return [.pollBacklog]
        case (_, .readerLeft):
            state = .closed
            return [.stopReading, .close]
        case (_, .sessionLost(let failure)):
            state = .closed
            return [.stopReading, .sendEnd(LogsEnd { $0.failure = failure })]
        }
    }

    private mutating func endStream(_ failure: Failure?) -> [Effect] {
        state = .ending(
            LogsEnd {
                $0.taskID = task
                $0.failure = failure?.bounded
            })
        return [.measureBacklog]
    }
}
