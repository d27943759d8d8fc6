import Bytes
import Meanings
import Model
import Platform
import Testing
import Wire

@testable import NodeAgent

/// Tasks' output on its way from the runner to the reader's stream.
@Suite struct AgentLogsTests {
    private func read(
        _ bench: AgentBench, _ task: StoredTask, _ stream: UInt32, _ change: (inout LogsStart) -> Void = { _ in }
    ) throws -> FakeReading {
        var start = LogsStart()
        start.taskID = task.id
        change(&start)
        let before = bench.fake.readings.count
        bench.receive(.logsStart, stream: stream, start)
        try #require(bench.fake.readings.count == before + 1)
        return bench.fake.readings[before]
    }

    private var lines: LogEvent {
        var line = LogLine()
        line.time = Timestamp(seconds: 9)
        line.data = Bytes(utf8: "a line")
        return .lines([line], missed: 3, next: 7)
    }

    @Test func `a crashed task's last lines are read at its end, and kept with its values hidden`() throws {
        let (bench, task) = try AgentBench.running()
        bench.fake.events[task.id]?(.ended(code: 1, reason: ""))
        let reading = try #require(bench.fake.readings.last)
        bench.receive(.getLastOutput, stream: 2, GetLastOutput { $0.taskID = task.id })
        reading.events(
            .lines(["one", "wrong password first"].map { text in LogLine { $0.data = Bytes(utf8: text) } }, missed: 0))
        reading.events(.ended)
        bench.receive(.getLastOutput, stream: 4, GetLastOutput { $0.taskID = task.id })
        let answers = try bench.link.sent.filter { $0.type == .lastOutput }.map { try LastOutput.decode($0.body).lines }
        #expect(
            answers == ["one\nwrong password ***\n", "one\nwrong password ***\n"] && bench.fake.readings.count == 1)
    }

    @Test func `a log is not quoted when the node lacks the values to hide in it`() throws {
        let (bench, _) = try AgentBench.running()
        bench.receive(.getLastOutput, stream: 2, GetLastOutput { $0.taskID = AgentBench.task(2).id })
        #expect(
            bench.link.last(.lastOutput, LastOutput.self)?.failure?.code == .notFound && bench.fake.readings.isEmpty)
    }

    @Test func `a chunk carries its task, its position and the amount of missed output`() throws {
        let (bench, task) = try AgentBench.running()
        let reading = try read(bench, task, 2)
        reading.events(lines)
        let chunk = try #require(bench.link.last(.logsChunk, LogsChunk.self))
        #expect(chunk.taskID == task.id && chunk.missed == 3 && chunk.next == 7 && chunk.time == Timestamp(seconds: 9))
        reading.events(.ended)
        #expect(bench.link.sent.last?.type == .logsEnd && bench.link.sent.last?.flags == [.response, .end])
        #expect(bench.link.closed == [2])
    }

    @Test func `a stalled reader pauses only its own stream, which ends after all output`() throws {
        let (bench, task) = try AgentBench.running()
        let (slow, quick) = (try read(bench, task, 2), try read(bench, task, 4))
        bench.link.held[2] = 1
        slow.events(lines)
        slow.events(lines)
        quick.events(lines)
        #expect(slow.log == ["pause"] && quick.log.isEmpty)
        bench.link.held[2] = 0
        let isResumed = bench.wait { slow.log == ["pause", "resume"] }
        #expect(isResumed)

        bench.link.held[2] = 1
        slow.events(lines)
        slow.events(.ended)
        quick.events(.ended)
        #expect(bench.link.sent.filter { $0.type == .logsEnd }.map(\.stream) == [4])
        bench.link.held[2] = 0
        let isTold = bench.wait { bench.link.count(.logsEnd) == 2 }
        #expect(isTold && slow.log == ["pause", "resume", "pause"])
    }

    @Test func `a reader that already knows a task resumes by position or by time`() throws {
        let (bench, task) = try AgentBench.running()
        var position = LogsPosition()
        position.taskID = task.id
        position.next = 40
        #expect(try read(bench, task, 2) { $0.known = [position] }.query.position == 40)
        position.next = nil
        position.time = Timestamp(rawValue: 99)
        let query = try read(bench, task, 4) {
            $0.known = [position]
            $0.tail = 5
        }.query
        #expect(query.position == nil && query.since == Timestamp(rawValue: 100) && query.tail == nil)
    }

    @Test func `the runner stops reading when the reader leaves or the link is lost`() throws {
        let (bench, task) = try AgentBench.running()
        let (given, lost) = (try read(bench, task, 2), try read(bench, task, 4))
        bench.receive(.logsEnd, stream: 2, flags: .end, LogsEnd())
        #expect(given.log == ["stop"] && lost.log.isEmpty)
        bench.driver.linkLost()
        #expect(lost.log == ["stop"])
        let count = bench.link.sent.count
        for reading in [given, lost] { reading.events(lines) }
        #expect(bench.link.sent.count == count)
    }

    @Test func `a node serves at most 1024 readers`() throws {
        let (bench, task) = try AgentBench.running()
        for number in 1...1024 as ClosedRange<UInt32> { _ = try read(bench, task, number * 2) }
        var start = LogsStart()
        start.taskID = task.id
        bench.receive(.logsStart, stream: 5000, start)
        #expect(bench.fake.readings.count == 1024)
        #expect(bench.link.last(.logsEnd, LogsEnd.self)?.failure?.code == .unavailable)
        // A reader that ends makes room for another.
        bench.receive(.logsEnd, stream: 2, flags: .end, LogsEnd())
        _ = try read(bench, task, 5002)
    }
}
