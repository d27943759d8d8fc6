import Bytes
import Meanings
import Model
import Platform
import Testing
import Wire
import Worker

@testable import NodeAgent

/// A node's search for its tasks' values in their logs.
@Suite struct LogSearchTests {
    private let bench = AgentBench()
    private let task = AgentBench.task(1)

    init() throws {
        try #require(bench.register())
        bench.assign(1, task, value: (1, "correct-horse-1"))
        try #require(bench.wait { bench.state(task.id) == .running })
    }

    private func lines(_ texts: String...) -> LogEvent {
        .lines(texts.map { text in LogLine { $0.data = Bytes(utf8: text) } }, missed: 0)
    }

    private var reported: [UInt64] {
        let reports = bench.link.sent.filter { $0.type == .reportTasks }.compactMap { try? ReportTasks.decode($0.body) }
        // The next report waits for the answer to the last.
        bench.receive(.reportTasksAnswer, ReportTasksAnswer { $0.number = reports.last?.number ?? 0 })
        return reports.flatMap(\.logged).map(\.version)
    }

    @Test func `a value in two reads is reported, and no more than the budget is read`() throws {
        try #require(bench.wait { !bench.fake.readings.isEmpty })
        let reading = bench.fake.readings[0]
        reading.events(lines("connecting with correct-"))
        reading.events(lines("horse-1"))
        #expect(reading.log.isEmpty)
        reading.events(lines(String(repeating: "x", count: LogSearch.budgetBytes)))
        #expect(reading.log == ["stop"])
        let isReported = bench.wait { reported == [1] }
        #expect(isReported)
    }

    @Test func `the last lines of a program that crashes at once are searched too`() throws {
        bench.fake.events[task.id]?(.ended(code: 1, reason: ""))
        for reading in bench.fake.readings {
            reading.events(lines("refused: correct-horse-1"))
            reading.events(.ended)
        }
        let isReported = bench.wait { reported == [1] }
        #expect(isReported)
    }
}
