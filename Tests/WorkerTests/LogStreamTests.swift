import Meanings
import Model
import Testing
import Wire
import Worker

@Suite struct LogStreamTests {
    private let task = TaskID(high: 1, low: 1)

    @Test func `a reader beyond the node's limit is refused`() {
        var (last, surplus) = (LogStream(of: task), LogStream(of: task))
        #expect(last.step(.requested(others: LogStream.maxReaders - 1)) == [.startReading])
        #expect(surplus.step(.requested(others: LogStream.maxReaders)) == [.measureBacklog])
        let failure = Failure(.unavailable, "too many readers of this node's logs")
        #expect(surplus.step(.backlog(0)) == [.sendEnd(LogsEnd { ($0.taskID, $0.failure) = (task, failure) }), .close])
    }

    @Test func `reading pauses once while output waits, and resumes when none does`() {
        var stream = LogStream(of: task)
        let chunk = LogsChunk { ($0.taskID, $0.missed, $0.next) = (task, 2, 9) }
        #expect(stream.step(.output(.lines([], missed: 2, next: 9))) == [.sendChunk(chunk), .measureBacklog])
        #expect(stream.step(.backlog(1)) == [.pauseReading, .pollBacklog])
        #expect(stream.step(.backlog(1)) == [.pollBacklog])
        #expect(stream.step(.backlog(0)) == [.resumeReading])
        #expect(stream.step(.backlog(0)) == [])
    }

    @Test func `the last message waits for all output`() {
        var stream = LogStream(of: task)
        #expect(stream.step(.output(.ended)) == [.measureBacklog])
        #expect(stream.step(.backlog(1)) == [.pollBacklog])
        #expect(stream.step(.backlog(0)) == [.sendEnd(LogsEnd { $0.taskID = task }), .close])
    }

    @Test func `nothing is sent to a reader that left`() {
        var stream = LogStream(of: task)
        #expect(stream.step(.readerLeft) == [.stopReading, .close])
        #expect(stream.step(.output(.lines([], missed: 0))) == [])
        #expect(stream.step(.output(.ended)) == [])
    }
}
