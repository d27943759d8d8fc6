import Bytes
import Model
import Testing
import Transport
import Wire

@testable import Managing
@testable import Relaying

/// Streams between clients and tasks, through the router and a real manager.
@Suite struct RelayedStreamsTests {
    private let bench: ManagerBench
    private let client = TestChannelEnd()

    init() throws { bench = try ManagerBench() }

    /// Lets the client run a program on stream 1, and returns the worker and its end of the stream.
    private func exec() throws -> (worker: TestChannelEnd, stream: UInt32) {
        let worker = try bench.worker()
        let task = try bench.run([worker])[0]
        bench.receive(.execStart, stream: 1, from: client, ExecStart { $0.task = task.description })
        #expect(worker.last(.execStart, ExecStart.self)?.taskID == task)
        return (worker, try #require(worker.sent.last { $0.type == .execStart }).stream)
    }

    @Test func `a program's input and output pass through, and a sender gets credit once its receiver has room`() throws
    {
        let (worker, stream) = try exec()
        let input = ExecInput { $0.data = Bytes(utf8: "question") }
        let output = ExecOutput { $0.data = Bytes(utf8: "answer") }
        client.held[1] = Relays.heldBytes
        bench.receive(.execInput, stream: 1, from: client, input)
        bench.receive(.execOutput, stream: stream, flags: .response, from: worker, output)
        #expect(worker.sent.last?.stream == stream && worker.last(.execInput) == input)
        #expect(client.sent.last?.stream == 1 && client.last(.execOutput) == output)
        try #require(bench.wait { client.credits == [1: input.encodedSize] })
        #expect(worker.credits.isEmpty)
        client.held[1] = 0
        #expect(bench.wait { worker.credits == [stream: output.encodedSize] })

        bench.receive(.execExit, stream: stream, flags: [.response, .end], from: worker, ExecExit { $0.code = 3 })
        #expect(client.last(.execExit, ExecExit.self)?.code == 3 && client.sent.last?.flags == [.response, .end])
        #expect(client.closed == [1] && worker.closed == [stream])
    }

    @Test func `a program is killed when its client's channel closes`() throws {
        let (worker, stream) = try exec()
        client.closeChannel(nil)
        bench.manager.channelEndClosed(client)
        #expect(worker.last(.execSignal, ExecSignal.self)?.number == 9)
        #expect(worker.sent.last?.stream == stream && worker.sent.last?.flags == .end)
    }

    @Test func `output of several tasks comes in one stream, and ends with the last of them`() throws {
        let workers = [try bench.worker(), try bench.worker()]
        let tasks = try bench.run(workers)
        bench.receive(.logsStart, stream: 1, from: client, LogsStart { $0.reference = "web" })
        let streams = try workers.map { try #require($0.sent.last { $0.type == .logsStart }).stream }
        #expect(client.count(.logsSource) == 2)
        for (place, worker) in workers.enumerated() {
            let chunk = LogsChunk { ($0.taskID, $0.lines) = (tasks[place], [LogLine { $0.data = [65] }]) }
            bench.receive(.logsChunk, stream: streams[place], flags: .response, from: worker, chunk)
            #expect(client.last(.logsChunk) == chunk)
        }
        #expect(client.sent.allSatisfy { $0.stream == 1 && !$0.flags.contains(.end) })
        for (worker, stream) in zip(workers, streams) {
            bench.receive(.logsEnd, stream: stream, flags: [.response, .end], from: worker, LogsEnd())
        }
        #expect(client.count(.logsEnd) == 3)
        #expect(client.sent.last?.flags == [.response, .end])
    }
}
