import Meanings
import Model
import Platform

/// One reader of a task's log. It reads a piece at a time, off the loop, and only after the last piece was consumed.
package final class LogReader: LogReading {
    private let environment: any Environment
    private let file: LogFile
    private let query: LogQuery
    private let isOver: () -> Bool
    private let events: (LogEvent) -> Void
    private var position: UInt64 = 0
    /// The position at which the reader stops: the log's end when it began, unless it follows.
    private var end = UInt64.max
    private var isPaused = false
    private var isBusy = true
    private var isStopped = false

    /// The polling interval while waiting for more output.
    private static let pause = Duration.milliseconds(100)

    /// - Parameter isOver: whether the task has stopped writing.
    package init(
        _ environment: any Environment, _ file: LogFile, _ query: LogQuery, isOver: @escaping () -> Bool,
        events: @escaping (LogEvent) -> Void
    ) {
        self.environment = environment
        self.file = file
        self.query = query
        self.isOver = isOver
        self.events = events
    }

    package func startReading() {
        environment.work.diskJob { [file, query] in
            file.range(query)
        } done: { [self] range in
            position = range.start
            end = query.follow ? .max : range.end
            isBusy = false
            guard !isStopped else { return }
            // Gives the reader a position to resume from.
            events(.lines([], missed: 0, next: position))
            readNextPiece()
        }
    }

    package func pause() { isPaused = true }

    package func resume() {
        isPaused = false
        readNextPiece()
    }

    package func stopReading() { isStopped = true }

    private func readNextPiece() {
        guard !isBusy, !isPaused, !isStopped else { return }
        isBusy = true
        // Checked before the read, so that output written in between gets one more read.
        let isLast = !query.follow || isOver()
        environment.work.diskJob { [file, position, end] in
            file.read(from: position, before: end, isOver: isLast)
        } done: { [self] piece in
            isBusy = false
            if !isStopped { deliverPiece(piece, isLast: isLast) }
        }
    }

    private func deliverPiece(_ piece: LogFile.Piece, isLast: Bool) {
        position = piece.next
        let isSome = !piece.lines.isEmpty || piece.missed > 0
        if isSome { events(.lines(piece.lines, missed: piece.missed, next: piece.next)) }
        if isSome, position < end {
            readNextPiece()
        } else if isLast {
            isStopped = true
            events(.ended)
        } else {
            isBusy = true
            environment.time.after(Self.pause) { [weak self] in
                self?.isBusy = false
                self?.readNextPiece()
            }
        }
    }
}
