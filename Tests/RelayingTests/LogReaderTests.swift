import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The logs of several tasks, which the leader merges into one stream. The nodes may be hostile.
@Suite struct LogReaderTests {
    private let one = RelayBench()
    private let two = RelayBench(tasks: 2)

    @Test func `logs of an ambiguous task prefix are refused as ambiguous`() {
        let asker = two.open(.logs(LogsStart { $0.reference = String(two.tasks[0].short.prefix(4)) }))
        #expect(two.logsEnds(on: asker).last?.failure?.message.contains("is ambiguous") == true && two.hasEnded(asker))
    }

    @Test func `logs of an unknown name are refused as neither a task nor a service`() {
        let asker = one.open(.logs(LogsStart { $0.reference = "db" }))
        #expect(one.logsEnds(on: asker).last?.failure?.message == "no such task or service: db" && one.isCoreEmpty)
    }

    @Test func `output of several tasks comes in one stream, and ends with the last of them`() throws {
        let (asker, legs) = try two.readLogs()
        let sources: [LogsSource] = two.bodies(.logsSource, on: asker)
        #expect(sources.map(\.taskID) == two.tasks && sources.map(\.node) == ["w2", "w3"])
        for (task, leg) in zip(two.tasks, legs) { two.receiveChunk(of: task, on: leg) }
        #expect(two.bodies(.logsChunk, on: asker) == two.tasks.map(LogsChunk.line))
        for leg in legs {
            #expect(!two.hasEnded(asker))
            two.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: leg)
        }
        #expect(two.logsEnds(on: asker).map(\.taskID) == two.tasks + [.none])
        #expect(two.messages(on: asker).last?.flags == [.response, .end] && two.isCoreEmpty)
    }

    @Test func `only so many tasks are read at once, and more than that can't be followed`() throws {
        let bench = RelayBench(tasks: UInt8(Relays.maxTasksRead + 1))
        #expect(bench.logsEnds(on: bench.open(.web(follow: true))).last?.failure?.code == .invalid)
        bench.open(.web())
        try #require(bench.legs.count == Relays.maxTasksRead)
        bench.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: bench.legs[0])
        #expect(bench.legs.count == Relays.maxTasksRead + 1)
    }

    @Test(arguments: [true, false])
    func `all legs are cancelled when their reader gives up or is gone`(isGone: Bool) throws {
        let (asker, legs) = try two.readLogs(follow: true)
        if isGone { two.closeChannel(asker.channel) } else { two.receive(.logsEnd, LogsEnd(), flags: .end, on: asker) }
        for leg in legs { #expect(two.types(on: leg) == [.logsStart, .logsEnd] && two.hasEnded(leg)) }
        #expect(two.closed.isSuperset(of: legs) && two.isCoreEmpty)
    }

    @Test func `a reader that does not follow is told of each task that it can't read, and ends`() {
        two.connectsAtOnce = false
        let asker = two.open(.web())
        two.answerDial(isConnected: false)
        two.answerDial()
        for leg in two.legs { two.closeChannel(leg.channel) }
        let reasons = ["no connection to its node could be opened", "the connection to the task was lost", nil]
        #expect(two.logsEnds(on: asker).map(\.failure?.message) == reasons && two.hasEnded(asker) && two.isCoreEmpty)
    }

    // MARK: Hostile nodes

    @Test func `a worker's LogsEnd of maximum size is abridged and passed on with its task's ID`() throws {
        let (asker, legs) = try one.readLogs()
        let failure = Failure(.unavailable, String(repeating: "x", count: Limits.messageBytes - 12))
        one.receive(.logsEnd, LogsEnd { $0.failure = failure }, flags: [.response, .end], on: legs[0])
        let passed = try #require(one.logsEnds(on: asker).first)
        #expect(passed.taskID == one.tasks[0] && passed.failure?.code == .unavailable)
        #expect(passed.encodedSize < 2 * Limits.sentenceBytes)
    }

    @Test func `a silent node times out unless it waits for a slow reader or is being followed`() throws {
        let follower = try two.readLogs(follow: true).asker
        let (asker, legs) = try two.readLogs()
        two.manager.held[asker] = Relays.heldBytes
        two.receiveChunk(of: two.tasks[1], on: legs[1])
        two.pass(Relays.silenceLimit)
        #expect(two.logsEnds(on: asker).isEmpty)
        two.pass(Relays.silenceLimit)
        #expect(two.logsEnds(on: asker).map(\.taskID) == [two.tasks[0]] && two.closed == [legs[0]])
        #expect(two.logsEnds(on: asker).first?.failure?.message == "its node does not answer")
        // The other node gets a whole period once it has credit.
        two.manager.held[asker] = 0
        two.pass(Relays.silenceLimit)
        #expect(!two.hasEnded(asker))
        two.pass(Relays.silenceLimit)
        #expect(two.hasEnded(asker) && two.logsEnds(on: follower).isEmpty)
    }

    @Test func `a node that sends another task's output is refused, and its own stream ends`() throws {
        let (asker, legs) = try two.readLogs(follow: true)
        two.receiveChunk(of: two.tasks[1], on: legs[0])
        let end = try #require(two.logsEnds(on: asker).last)
        #expect(end.taskID == two.tasks[0] && end.failure?.message == "the task's node sent an invalid message")
        #expect(two.types(on: legs[0]).last == .logsEnd && two.closed == [legs[0]])
        two.receiveChunk(of: two.tasks[0], on: legs[0])
        #expect(two.count(.logsChunk, on: asker) == 0)
        two.receiveChunk(of: two.tasks[1], on: legs[1])
        #expect(two.count(.logsChunk, on: asker) == 1)
    }

    @Test(arguments: FrameType.relayed.filter { $0 != .logsEnd })
    func `a node's frame is relayed only if its type belongs on a stream of logs`(_ type: FrameType) throws {
        let (asker, legs) = try one.readLogs()
        // A chunk without a task ID does not belong to this task either.
        one.receive(type, LogsSource(), flags: .response, on: legs[0])
        #expect(one.types(on: asker) == [.logsSource, .logsEnd, .logsEnd])
        #expect(one.logsEnds(on: asker).first?.failure?.message == "the task's node sent an invalid message")
    }

    @Test func `a task's LogsEnd ends its stream, whatever flags the node sets`() throws {
        let (asker, legs) = try one.readLogs()
        for _ in 0..<3 { one.receive(.logsEnd, LogsEnd(), flags: .response, on: legs[0]) }
        #expect(one.count(.logsEnd, on: asker) == 2 && one.messages(on: asker).last?.flags == [.response, .end])
    }

    @Test func `unrequested output is dropped`() throws {
        let (asker, legs) = try one.readLogs()
        for number in [legs[0].stream + 2, asker.stream, 77] {
            let stream = StreamAddress(channel: legs[0].channel, stream: number)
            #expect(!one.relays.carries(stream))
            one.receiveChunk(of: one.tasks[0], on: stream)
            one.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: stream)
        }
        #expect(one.types(on: asker) == [.logsSource] && one.types(on: legs[0]) == [.logsStart])
        #expect(one.discarded.count == 6)
    }

    // MARK: Slow readers

    @Test func `a node gets credit once there is room, and a slow reader delays no other reader`() throws {
        let (slow, quick) = (try one.join(.web()), try one.join(.web()))
        one.manager.held[slow.asker] = Relays.heldBytes
        let bytes = LogsChunk.line(of: one.tasks[0]).encodedSize
        for leg in [slow.leg, quick.leg] { one.receiveChunk(of: one.tasks[0], on: leg) }
        #expect(one.credits == [quick.leg: bytes] && one.count(.logsChunk, on: quick.asker) == 1)
        one.manager.held[slow.asker] = 0
        one.pass(.milliseconds(10))
        #expect(one.credits == [quick.leg: bytes, slow.leg: bytes])
    }

    @Test func `when too much is queued, only the reader with the longest queue must ask again`() throws {
        let (slow, slower) = (try one.join(.web(follow: true)), try one.join(.web(follow: true)))
        one.manager.held = [slow.asker: Relays.maxHeldBytes / 2 - 1, slower.asker: Relays.maxHeldBytes / 2 + 1]
        one.receiveChunk(of: one.tasks[0], on: slow.leg)
        #expect(!one.hasEnded(slower.asker))
        one.manager.held[slow.asker] = Relays.maxHeldBytes / 2
        one.receiveChunk(of: one.tasks[0], on: slow.leg)
        #expect(one.logsEnds(on: slower.asker).last?.failure?.code == .unavailable && one.hasEnded(slower.asker))
        #expect(one.closed == [slower.asker, slower.leg] && one.types(on: slower.leg).last == .logsEnd)
        one.receiveChunk(of: one.tasks[0], on: slow.leg)
        #expect(one.count(.logsChunk, on: slow.asker) == 3 && one.count(.logsEnd, on: slow.asker) == 0)
    }

    // MARK: Following

    @Test func `a following client resumes where it was when the task's agent has a new session`() throws {
        let (asker, leg) = try one.join(.web(follow: true))
        one.receiveChunk(of: one.tasks[0], on: leg)
        one.receive(.logsEnd, LogsEnd { $0.failure = .notLeader }, flags: [.response, .end], on: leg)
        #expect(one.logsEnds(on: asker).map(\.taskID) == one.tasks)
        one.pass(Relays.followPause)
        try #require(one.legs.count == 2)
        #expect(one.logsStart(on: one.legs[1])?.known == [LogsPosition { ($0.taskID, $0.next) = (one.tasks[0], 5) }])
        one.receiveChunk(of: one.tasks[0], on: one.legs[1])
        #expect(one.count(.logsChunk, on: asker) == 2)
    }

    @Test func `a task that has not started yet is read from its first line`() throws {
        one.report(one.tasks[0], .assigned)
        one.open(.web(follow: true, tail: 1))
        one.pass(Relays.followPause)
        #expect(one.legs.isEmpty)
        one.report(one.tasks[0], .running)
        one.pass(Relays.followPause)
        #expect(try #require(one.logsStart(on: one.legs.first)).tail == nil)
    }

    @Test func `a task whose health is not known yet is read like any other`() {
        one.report(one.tasks[0], .starting, pid: 7)
        one.open(.web(follow: true, tail: 1))
        #expect(one.logsStart(on: one.legs.first)?.tail == 1)
    }

    @Test func `the tail limit applies only to tasks that already existed, even after their node returns`() {
        one.setSession(of: one.tasks[0], isOpen: false)
        let asker = one.open(.web(follow: true, tail: 3))
        #expect(one.logsEnds(on: asker).last?.failure?.message == "its node can't be reached")
        one.setSession(of: one.tasks[0], isOpen: true)
        one.addTask()
        one.pass(Relays.followPause)
        let starts = one.legs.compactMap { one.logsStart(on: $0) }
        #expect(starts.map(\.taskID) == one.tasks && starts.map(\.tail) == [3, nil])
    }

    @Test func `a resuming reader gets the whole output of tasks that it did not know`() throws {
        let known = LogsPosition { $0.taskID = TaskID(high: 1, low: 1) }
        let start = LogsStart { ($0.reference, $0.follow, $0.tail, $0.known) = ("web", true, 3, [known]) }
        let leg = try one.join(.logs(start)).leg
        #expect(one.logsStart(on: leg) == LogsStart { ($0.taskID, $0.follow) = (one.tasks[0], true) })
    }

    @Test func `a followed service's stream outlasts its tasks, and ends with the service`() throws {
        let (asker, leg) = try one.join(.web(follow: true))
        one.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: leg)
        one.pass(Relays.followPause)
        #expect(!one.hasEnded(asker) && one.legs == [leg])
        one.manager.commit(.removeService(RemoveService { $0.id = RelayBench.service }))
        one.pass(Relays.followPause)
        #expect(one.logsEnds(on: asker).last == LogsEnd() && one.hasEnded(asker) && one.isCoreEmpty)
    }

    @Test func `a following client must ask again when the manager no longer leads`() throws {
        let (asker, leg) = try one.join(.web(follow: true))
        one.followLeader()
        one.pass(Relays.followPause)
        #expect(one.logsEnds(on: asker).last?.failure?.message == "the leader has changed")
        #expect(one.hasEnded(asker) && one.hasEnded(leg) && one.isCoreEmpty)
    }
}
