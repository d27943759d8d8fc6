import Bytes
import Link
import Model
import Seams
import Store
import Testing
import Wire

@testable import Drivers

/// The streams that a leader relays between tasks and clients. The nodes may be hostile.
@Suite struct RelaysTests {
    private let bench: ManagerBench

    init() throws { bench = try ManagerBench() }

    /// A client that reads the logs of all tasks, and each worker's stream for it.
    private func read(_ ports: [TestPort], follow: Bool = false) throws -> (client: TestPort, streams: [UInt32]) {
        let client = TestPort()
        var start = LogsStart()
        start.reference = "web"
        start.follow = follow
        bench.manager.relays.start(.logs(start), from: client, stream: 1, bench.manager)
        let streams = try ports.map { try #require($0.sent.last { $0.type == .logsStart }).stream }
        return (client, streams)
    }

    private func chunk(_ task: TaskID, _ text: String = "a line", next: UInt64 = 0) -> LogsChunk {
        var line = LogLine()
        line.data = Bytes(utf8: text)
        var chunk = LogsChunk()
        chunk.taskID = task
        chunk.lines = [line]
        chunk.next = next
        return chunk
    }

    private func begin(_ port: TestPort, _ task: TaskID) -> (client: TestPort, stream: UInt32) {
        let client = TestPort()
        var start = ExecStart()
        start.task = task.description
        bench.manager.relays.start(.exec(start), from: client, stream: 1, bench.manager)
        return (client, port.sent.last { $0.type == .execStart }?.stream ?? 0)
    }

    @Test func `a task on a node without a session is reported as unavailable, not as stopped`() throws {
        let port = try bench.worker()
        let task = try bench.run([port], isRunning: false)[0]
        #expect(begin(port, task).client.last(.execExit, ExecExit.self)?.failure?.code == .conflict)
        bench.manager.closed(port)
        #expect(begin(port, task).client.last(.execExit, ExecExit.self)?.failure?.code == .unavailable)
    }

    @Test func `logs of an ambiguous task prefix are refused as ambiguous`() throws {
        let id = try bench.run([try bench.worker()])[0]
        var twin = try bench.manager.store.findTask(id.description)
        twin.id = TaskID(high: id.high, low: id.low ^ 1)
        (twin.slot, twin.nodeID) = (2, .none)
        var change = TaskChange()
        (change.id, change.create) = (twin.id, twin)
        var command = ChangeTasks()
        command.changes = [change]
        try bench.commit(.changeTasks(command))
        let failure = #expect(throws: Failure.self) { try bench.manager.store.logSources(String(id.short.prefix(4))) }
        #expect(failure?.message.contains("is ambiguous") == true)
    }

    @Test func `a worker's LogsEnd of maximum size is abridged and passed on with its task's ID`() throws {
        let port = try bench.worker()
        let tasks = try bench.run([port])
        let (client, streams) = try read([port])
        var end = LogsEnd()
        end.failure = Failure(.unavailable, String(repeating: "x", count: Limits.messageBytes - 12))
        bench.receive(.logsEnd, stream: streams[0], flags: [.response, .end], from: port, end)
        let passed = try #require(client.last(.logsEnd, LogsEnd.self))
        #expect(passed.taskID == tasks[0] && passed.encodedSize < 2 * Limits.sentenceBytes)
    }

    @Test func `output of several tasks comes in one stream, and ends with the last of them`() throws {
        let ports = [try bench.worker(), try bench.worker()]
        let tasks = try bench.run(ports)
        let (client, streams) = try read(ports)
        #expect(client.count(.logsSource) == 2)
        for (place, port) in ports.enumerated() {
            bench.receive(.logsChunk, stream: streams[place], flags: .response, from: port, chunk(tasks[place]))
        }
        #expect(client.count(.logsChunk) == 2)
        #expect(client.sent.allSatisfy { $0.stream == 1 && !$0.flags.contains(.end) })
        for (place, port) in ports.enumerated() {
            bench.receive(.logsEnd, stream: streams[place], flags: [.response, .end], from: port, LogsEnd())
        }
        bench.turn()
        #expect(client.count(.logsEnd) == 3)
        #expect(client.sent.last?.flags == [.response, .end])
    }

    @Test func `a silent node times out unless it waits for a slow reader or is being followed`() throws {
        let ports = [try bench.worker(), try bench.worker()]
        let tasks = try bench.run(ports)
        bench.manager.relays.logsSilence = .milliseconds(20)
        let (follower, _) = try read(ports, follow: true)
        let (client, streams) = try read(ports)
        client.held[1] = Relays.heldBytes
        bench.receive(.logsChunk, stream: streams[1], flags: .response, from: ports[1], chunk(tasks[1]))
        try #require(bench.wait { client.count(.logsEnd) > 0 })
        let end = try #require(client.last(.logsEnd, LogsEnd.self))
        #expect(end.taskID == tasks[0] && end.failure?.message == "its node does not answer")
        #expect(client.count(.logsEnd) == 1 && ports[0].closed.contains(streams[0]))
        client.held[1] = 0
        #expect(bench.wait { client.sent.last?.flags == [.response, .end] })
        #expect(follower.count(.logsEnd) == 0)
    }

    @Test func `a node that sends another task's output is refused, and its own stream ends`() throws {
        let ports = [try bench.worker(), try bench.worker()]
        let tasks = try bench.run(ports)
        let (client, streams) = try read(ports, follow: true)
        bench.receive(.logsChunk, stream: streams[0], flags: .response, from: ports[0], chunk(tasks[1]))
        #expect(client.count(.logsChunk) == 0)
        let end = try #require(client.last(.logsEnd, LogsEnd.self))
        #expect(end.taskID == tasks[0] && end.failure?.message == "the task's node sent an invalid message")
        // That node's stream has ended; the other node's stream continues.
        #expect(ports[0].sent.last?.type == .logsEnd && ports[0].closed.contains(streams[0]))
        bench.receive(.logsChunk, stream: streams[0], flags: .response, from: ports[0], chunk(tasks[0]))
        #expect(client.count(.logsChunk) == 0)
        bench.receive(.logsChunk, stream: streams[1], flags: .response, from: ports[1], chunk(tasks[1]))
        #expect(client.count(.logsChunk) == 1)
    }

    @Test func `a following client resumes when the task's agent has a new session`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let (client, streams) = try read([port], follow: true)
        var end = LogsEnd()
        end.failure = Failure(.notLeader, "the task's node lost its connection to the leader")
        bench.receive(.logsEnd, stream: streams[0], flags: [.response, .end], from: port, end)
        #expect(client.last(.logsEnd, LogsEnd.self)?.taskID == task)
        try #require(bench.wait { port.count(.logsStart) == 2 })
        let again = try #require(port.sent.last { $0.type == .logsStart }).stream
        bench.receive(.logsChunk, stream: again, flags: .response, from: port, chunk(task))
        #expect(client.count(.logsChunk) == 1)
    }

    /// Lets a client follow the service's tasks from their last line on.
    private func followLastLine(_ client: TestPort) {
        var start = LogsStart()
        start.reference = "web"
        start.follow = true
        start.tail = 1
        bench.manager.relays.start(.logs(start), from: client, stream: 1, bench.manager)
    }

    @Test func `a task that has not started yet is read from its first line`() throws {
        let port = try bench.worker()
        let task = try bench.run([port], isRunning: false)[0]
        let client = TestPort()
        followLastLine(client)
        #expect(port.count(.logsStart) == 0)
        bench.report(port, task, .running)
        #expect(bench.wait { port.count(.logsStart) == 1 })
        #expect(port.last(.logsStart, LogsStart.self)?.tail == nil)
    }

    @Test func `a task whose health is not known yet is read like any other`() throws {
        let port = try bench.worker()
        let task = try bench.run([port], isRunning: false)[0]
        bench.report(port, task, .starting, pid: 7)
        let client = TestPort()
        followLastLine(client)
        #expect(bench.wait { port.count(.logsStart) == 1 })
        #expect(port.last(.logsStart, LogsStart.self)?.tail == 1)
    }

    @Test func `a node's frame is relayed only if its type belongs on the stream`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let all: [FrameType] = [
            .execInput, .execOutput, .execResize, .execSignal, .execExit, .logsSource, .logsChunk, .logsEnd, .taskUsage,
        ]
        for type in all where type != .logsEnd {
            let (client, streams) = try read([port])
            let before = client.sent.count
            // A chunk without a task ID does not belong to this task either.
            bench.receive(type, stream: streams[0], flags: .response, from: port, LogsSource())
            #expect(client.sent[before...].map(\.type) == [.logsEnd], "\(type)")
        }
        for type in all where type != .execOutput && type != .execExit {
            let (client, stream) = begin(port, task)
            bench.receive(type, stream: stream, flags: .response, from: port, LogsSource())
            #expect(client.sent.map(\.type) == [.execExit], "\(type)")
            #expect(client.last(.execExit, ExecExit.self)?.code == 125)
            #expect(client.sent.last?.flags.contains(.end) == true)
            // The program is killed.
            #expect(port.last(.execSignal, ExecSignal.self)?.number == 9)
        }
    }

    @Test func `a task's final frame ends its stream, whatever flags the node sets`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let (reader, streams) = try read([port])
        for _ in 0..<3 { bench.receive(.logsEnd, stream: streams[0], flags: .response, from: port, LogsEnd()) }
        bench.turn()
        #expect(reader.count(.logsEnd) == 2)
        #expect(reader.sent.last?.flags == [.response, .end])
        let (client, stream) = begin(port, task)
        for _ in 0..<3 { bench.receive(.execExit, stream: stream, flags: .response, from: port, ExecExit()) }
        #expect(client.sent.map(\.type) == [.execExit])
        #expect(client.sent[0].flags == [.response, .end])
        // An output frame can't end the stream.
        let (other, third) = begin(port, task)
        bench.receive(.execOutput, stream: third, flags: [.response, .end], from: port, ExecOutput())
        #expect(other.sent.map(\.type) == [.execExit])
    }

    @Test func `unrequested output is dropped`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let (client, streams) = try read([port])
        let before = (client.sent.count, port.sent.count)
        for stream in [streams[0] + 2, 1, 77] {
            bench.receive(.logsChunk, stream: stream, flags: .response, from: port, chunk(task))
            bench.receive(.logsEnd, stream: stream, flags: [.response, .end], from: port, LogsEnd())
        }
        #expect((client.sent.count, port.sent.count) == before)
    }

    @Test func `a node gets credit once there is room, and a slow reader delays no other reader`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let (slow, first) = try read([port])
        let (quick, second) = try read([port])
        slow.held[1] = Relays.heldBytes
        let body = chunk(task).encoded().count
        bench.receive(.logsChunk, stream: first[0], flags: .response, from: port, chunk(task))
        bench.receive(.logsChunk, stream: second[0], flags: .response, from: port, chunk(task))
        #expect(port.credits == [second[0]: body])
        #expect(quick.count(.logsChunk) == 1)
        slow.held[1] = 0
        let isGiven = bench.wait { port.credits[first[0]] == body }
        #expect(isGiven)
    }

    @Test func `when too much is queued, only the reader with the longest queue must ask again`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let (slow, first) = try read([port], follow: true)
        let (slower, second) = try read([port], follow: true)
        slow.held[1] = Relays.mostHeldBytes / 2 - 1
        slower.held[1] = Relays.mostHeldBytes / 2 + 1
        bench.receive(.logsChunk, stream: first[0], flags: .response, from: port, chunk(task))
        #expect(slower.count(.logsEnd) == 0)
        slow.held[1] = Relays.mostHeldBytes / 2
        bench.receive(.logsChunk, stream: first[0], flags: .response, from: port, chunk(task))
        // The slower reader's queue is dropped, and the reader is told to ask again.
        let end = try #require(slower.last(.logsEnd, LogsEnd.self))
        #expect(end.failure?.code == .unavailable && slower.sent.last?.flags.contains(.end) == true)
        #expect(slower.held[1] == nil)
        #expect(port.sent.last?.type == .logsEnd && port.sent.last?.stream == second[0])
        bench.receive(.logsChunk, stream: first[0], flags: .response, from: port, chunk(task))
        #expect(slow.count(.logsChunk) == 3 && slow.count(.logsEnd) == 0)
    }

    @Test func `the tail limit applies only to tasks that already existed, even after their node returns`() throws {
        let port = try bench.worker()
        let task = try bench.run([port])[0]
        let client = TestPort()
        bench.manager.closed(port)
        var start = LogsStart()
        start.reference = "web"
        start.follow = true
        start.tail = 3
        bench.manager.relays.start(.logs(start), from: client, stream: 1, bench.manager)
        #expect(client.last(.logsEnd, LogsEnd.self)?.failure?.message == "its node can't be reached")
        let back = TestPort(port.node)
        bench.register(back)
        bench.report(back, task, .running)
        let isAsked = bench.wait { back.count(.logsStart) == 1 }
        #expect(isAsked)
        #expect(back.last(.logsStart, LogsStart.self)?.tail == 3)
        // A resuming reader gets the whole output of tasks that it did not know.
        let later = TestPort()
        start.known = [LogsPosition()]
        start.known[0].taskID = TaskID(high: 1, low: 1)
        bench.manager.relays.start(.logs(start), from: later, stream: 1, bench.manager)
        #expect(back.count(.logsStart) == 2 && back.last(.logsStart, LogsStart.self)?.tail == nil)
    }
}

/// The limits on a worker's registration.
@Suite struct HostileWorkerTests {
    @Test func `a worker that registers too often is disconnected with the reason`() throws {
        let bench = try ManagerBench()
        let port = try bench.worker()
        for _ in 0..<100 where port.isOpen { bench.register(port) }
        #expect(!port.isOpen)
        #expect(port.farewell?.message == "the node registers too often")
        // Other workers are unaffected.
        let other = try bench.worker()
        #expect(other.isOpen && other.count(.registered) == 1)
    }

    @Test func `a worker with an oversized description gets no session, and nothing is stored`() throws {
        let bench = try ManagerBench()
        let port = try bench.worker()
        bench.register(port) { $0.description?.hostname = String(repeating: "x", count: 100_000) }
        #expect(!port.isOpen && port.count(.registered) == 1)
        bench.turn()
        #expect(bench.manager.store.node(port.node)?.description?.hostname == "")
    }
}
