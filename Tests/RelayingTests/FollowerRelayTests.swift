import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The streams that a follower relays between its clients and the leader.
@Suite struct FollowerRelayTests {
    private let bench = RelayBench.follower()
    private let noLeader = "The swarm does not have a leader"

    @Test(arguments: [StreamOpening.program(in: "unknown"), .usage(of: "unknown"), .web(follow: true, tail: 3)])
    func `a follower passes an opening to the leader unchanged`(_ opening: StreamOpening) throws {
        bench.connectsAtOnce = false
        bench.open(opening)
        #expect(bench.dials.map(\.beside) == [RelayBench.leaderChannel])
        bench.answerDial()
        let leg = try #require(bench.legs.first)
        #expect(bench.messages(on: leg) == [opening.message(stream: leg.stream)])
    }

    @Test func `a stream makes only one hop`() {
        let asker = bench.open(.program(), byClient: false)
        #expect(bench.exit(on: asker)?.failure?.message == noLeader && bench.legs.isEmpty && bench.isCoreEmpty)
    }

    @Test func `merged logs pass a follower, and only the leader's last message ends them`() throws {
        let (asker, leg) = try bench.join(.web())
        bench.receive(.logsSource, LogsSource(), flags: .response, on: leg)
        bench.receiveChunk(of: TaskID(high: 1, low: 1), on: leg)
        bench.receive(.logsEnd, LogsEnd(), flags: .response, on: leg)
        #expect(bench.types(on: asker) == [.logsSource, .logsChunk, .logsEnd] && !bench.hasEnded(asker))
        bench.receive(.logsEnd, LogsEnd(), flags: [.response, .end], on: leg)
        #expect(bench.hasEnded(asker) && bench.isCoreEmpty)
    }

    // MARK: Waiting for a leader

    @Test func `each waiting asker is connected once there is a leader`() {
        bench.followLeader(isKnown: false)
        bench.open(.program())
        bench.pass(.milliseconds(1030))
        bench.open(.web())
        bench.pass(.seconds(1))
        #expect(bench.legs.isEmpty && bench.askers.allSatisfy(bench.relays.carries))
        bench.followLeader()
        bench.pass(.milliseconds(100))
        #expect(Set(bench.legs.flatMap(bench.types)) == [.execStart, .logsStart] && bench.alarm == nil)
    }

    @Test func `a manager that becomes the leader connects its waiting asker to the task`() {
        bench.followLeader(isKnown: false)
        bench.open(.program())
        bench.lead()
        bench.pass(.milliseconds(100))
        let starts: [ExecStart] = bench.bodies(.execStart, on: bench.legs.first)
        #expect(starts.map(\.taskID) == bench.tasks)
    }

    @Test func `an asker that finds no leader in ten seconds is refused, and its input is wiped`() {
        bench.followLeader(isKnown: false)
        let asker = bench.open(.program())
        bench.receive(.execInput, ExecInput(), on: asker)
        bench.pass(.milliseconds(9999))
        #expect(!bench.hasEnded(asker))
        bench.pass(.milliseconds(1))
        #expect(bench.exit(on: asker)?.failure?.message == noLeader && bench.hasEnded(asker))
        #expect(bench.discarded.map(\.type) == [.execInput] && bench.isCoreEmpty)
    }

    @Test func `a failed dial to the leader is repeated after a pause, and early input is kept`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        bench.receive(.execInput, ExecInput(), on: asker)
        bench.answerDial(isConnected: false)
        #expect(bench.dials.isEmpty && bench.types(on: asker) == [])
        bench.pass(.milliseconds(100))
        bench.answerDial()
        #expect(bench.legs.map(bench.types) == [[.execStart, .execInput]])
    }

    @Test func `failed dials do not extend the wait for a leader`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        for _ in 0..<2 {
            bench.pass(.seconds(5))
            bench.answerDial(isConnected: false)
            bench.pass(.milliseconds(100))
        }
        #expect(bench.exit(on: asker)?.failure?.message == noLeader && bench.isCoreEmpty)
    }

    // MARK: Early messages

    @Test func `early messages follow the opening in order, and earn credit only then`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        let input = ExecInput { $0.data = [1] }
        bench.receive(.execResize, ExecResize(), on: asker)
        bench.receive(.execOutput, ExecOutput(), on: asker)
        bench.receive(.execInput, input, on: asker)
        #expect(bench.credits.isEmpty)
        bench.answerDial()
        #expect(bench.legs.map(bench.types) == [[.execStart, .execResize, .execInput]])
        #expect(bench.credits == [asker: input.encodedSize] && bench.discarded.map(\.type) == [.execOutput])
    }

    @Test func `an early cancellation ends the stream as soon as it is connected`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        bench.receive(.execSignal, ExecSignal { $0.number = 9 }, flags: .end, on: asker)
        bench.receive(.execInput, ExecInput(), on: asker)
        bench.answerDial()
        #expect(bench.legs.map(bench.isKilled) == [true] && bench.isCoreEmpty)
        #expect(bench.discarded.map(\.type) == [.execInput])
    }

    @Test func `a reader of logs that cancels while it waits for a leader is forgotten`() {
        bench.followLeader(isKnown: false)
        let asker = bench.open(.web(follow: true))
        bench.receive(.logsEnd, LogsEnd(), flags: .end, on: asker)
        bench.lead()
        bench.pass(.seconds(1))
        #expect(bench.legs.isEmpty && bench.isCoreEmpty)
    }

    @Test func `one early message more than the bound ends the stream, and all of them are wiped`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        for _ in 0..<Relays.maxEarly { bench.receive(.execInput, ExecInput(), on: asker) }
        #expect(!bench.hasEnded(asker))
        bench.receive(.execInput, ExecInput(), on: asker)
        #expect(bench.types(on: asker) == [.failure] && bench.hasEnded(asker))
        #expect(bench.discarded.count == Relays.maxEarly + 1)
        bench.answerDial()
        #expect(bench.legs.map(bench.types) == [[]] && bench.isCoreEmpty)
    }

    // MARK: Closed channels

    @Test func `a leg that opens after its asker has gone is closed unused`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        bench.receive(.execInput, ExecInput(), on: asker)
        bench.closeChannel(asker.channel)
        bench.answerDial()
        #expect(bench.legs.map(bench.types) == [[]] && bench.closed == Set(bench.legs))
        #expect(bench.discarded.map(\.type) == [.execInput] && bench.isCoreEmpty)
    }

    @Test func `an asker that has gone no longer waits for a leader`() {
        bench.followLeader(isKnown: false)
        bench.closeChannel(bench.open(.program()).channel)
        bench.followLeader()
        bench.pass(.seconds(1))
        #expect(bench.legs.isEmpty && bench.isCoreEmpty)
    }

    @Test func `the leader is told to end each stream of a client that has gone`() throws {
        let (program, logs) = (try bench.join(.program()), try bench.join(.web()))
        let usage = try bench.join(.usage(of: "web.1"))
        bench.closeChannel(program.asker.channel)
        #expect(bench.isKilled(program.leg) && bench.types(on: logs.leg) == [.logsStart, .logsEnd])
        // A question about usage ends by itself.
        #expect(bench.types(on: usage.leg) == [.getUsage] && bench.closed == Set(bench.legs) && bench.isCoreEmpty)
    }

    @Test func `each asker is told when the channel to the leader closes, and nothing is replayed`() throws {
        let (program, logs) = (try bench.join(.program()), try bench.join(.web(follow: true)))
        let usage = try bench.join(.usage(of: "web.1"))
        bench.closeChannel(program.leg.channel)
        bench.pass(.seconds(1))
        let failure = Failure(.unavailable, "the connection to the leader was lost")
        #expect(bench.exit(on: program.asker) == ExecExit { ($0.code, $0.failure) = (125, failure) })
        #expect(bench.logsEnds(on: logs.asker) == [LogsEnd { $0.failure = failure }])
        #expect(bench.bodies(.taskUsage, on: usage.asker) == [TaskUsage { $0.failure = failure }])
        #expect(bench.askers.allSatisfy(bench.hasEnded) && bench.legs.count == 3 && bench.isCoreEmpty)
    }
}
