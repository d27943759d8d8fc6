import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// The streams that a leader relays between one task and one asker. The task's node may be hostile.
@Suite struct RelaysTests {
    private let bench = RelayBench()

    @Test func `the leader names the task in the opening that it sends to the task's node`() {
        bench.connectsAtOnce = false
        bench.open(.program())
        #expect(bench.dials.map(\.beside) == Array(bench.manager.sessions.values))
        bench.answerDial()
        let start = ExecStart { ($0.task, $0.taskID) = ("web.1", bench.tasks[0]) }
        #expect(bench.bodies(.execStart, on: bench.legs.first) == [start])
    }

    @Test func `input and output pass unchanged, and the exit ends both streams`() throws {
        let (asker, leg) = try bench.join(.program())
        let (input, output) = (ExecInput { $0.data = [1] }, ExecOutput { $0.data = [2] })
        bench.receive(.execInput, input, on: asker)
        bench.receive(.execOutput, output, flags: .response, on: leg)
        #expect(bench.bodies(.execInput, on: leg) == [input] && bench.bodies(.execOutput, on: asker) == [output])
        #expect(bench.credits == [asker: input.encodedSize, leg: output.encodedSize])
        bench.receive(.execExit, ExecExit { $0.code = 3 }, flags: [.response, .end], on: leg)
        #expect(bench.exit(on: asker)?.code == 3 && bench.hasEnded(asker))
        #expect(bench.closed == [leg] && bench.finished == [asker] && bench.isCoreEmpty)
    }

    @Test func `a question about usage ends with its answer`() throws {
        let (asker, leg) = try bench.join(.usage(of: "web.1"))
        let question = GetUsage { ($0.task, $0.taskID) = ("web.1", bench.tasks[0]) }
        #expect(bench.bodies(.getUsage, on: leg) == [question])
        bench.receive(.taskUsage, TaskUsage(), flags: .response, on: leg)
        #expect(bench.types(on: asker) == [.taskUsage] && bench.hasEnded(asker) && bench.isCoreEmpty)
    }

    @Test func `a check of the paths is refused for a node that is down`() throws {
        let node = try #require(bench.manager.sessions.keys.first)
        bench.setSession(of: bench.tasks[0], isOpen: false)
        let asker = bench.open(.paths(CheckPaths { $0.nodeID = node }))
        let reports: [PathReport] = bench.bodies(.pathReport, on: asker)
        #expect(reports.map(\.failure?.message) == ["it is down"] && bench.hasEnded(asker) && bench.isCoreEmpty)
    }

    @Test func `a service's name means its task only while it has one`() throws {
        let (_, leg) = try bench.join(.program(in: "web"))
        #expect((bench.bodies(.execStart, on: leg) as [ExecStart]).map(\.taskID) == bench.tasks)
        bench.addTask()
        #expect(
            bench.exit(on: bench.open(.program(in: "web")))?.failure?.why == "service web has 2 tasks: web.1, web.2")
    }

    @Test func `a task on a node without a session is reported as unavailable, not as stopped`() {
        bench.report(bench.tasks[0], .assigned)
        #expect(bench.exit(on: bench.open(.program()))?.failure?.code == .conflict)
        bench.setSession(of: bench.tasks[0], isOpen: false)
        #expect(bench.exit(on: bench.open(.program()))?.failure?.code == .unavailable)
        #expect(bench.legs.isEmpty && bench.isCoreEmpty)
    }

    @Test func `an opening that leaves no room for the managers' fields is refused`() {
        let asker = bench.open(.program(in: String(repeating: "x", count: Relays.maxOpeningBytes)))
        #expect(bench.exit(on: asker)?.failure?.message == "the command is too long" && bench.isCoreEmpty)
    }

    @Test func `the leader gives up at once when it can't connect to the task's node`() {
        bench.connectsAtOnce = false
        let asker = bench.open(.program())
        bench.answerDial(isConnected: false)
        #expect(bench.exit(on: asker)?.failure?.message == "no connection to the task could be opened")
        #expect(bench.hasEnded(asker) && bench.isCoreEmpty)
    }

    @Test func `a stream number that is used again kills the earlier program`() throws {
        let (asker, leg) = try bench.join(.program())
        bench.step(.opened(.program(), on: asker, byClient: true))
        #expect(bench.isKilled(leg) && bench.legs.count == 2)
        bench.receive(.execOutput, ExecOutput(), flags: .response, on: leg)
        #expect(bench.types(on: asker) == [])
    }

    // MARK: Hostile peers

    @Test(arguments: FrameType.relayed.filter { $0 != .execOutput && $0 != .execExit })
    func `a node's frame is relayed only if its type belongs on a program's stream`(_ type: FrameType) throws {
        let (asker, leg) = try bench.join(.program())
        bench.receive(type, LogsSource(), flags: .response, on: leg)
        #expect(bench.types(on: asker) == [.execExit] && bench.exit(on: asker)?.code == 125 && bench.hasEnded(asker))
        #expect(bench.isKilled(leg) && bench.discarded.map(\.type) == [type] && bench.isCoreEmpty)
    }

    @Test func `an asker's frame is relayed only if it is input`() throws {
        let (asker, leg) = try bench.join(.program())
        for type in FrameType.relayed { bench.receive(type, ExecInput(), on: asker) }
        #expect(bench.types(on: leg) == [.execStart, .execInput, .execResize, .execSignal])
        #expect(bench.discarded.count == FrameType.relayed.count - 3)
    }

    @Test(arguments: [FrameType.execExit, .failure])
    func `a program's final frame ends its stream, whatever flags the node sets`(_ type: FrameType) throws {
        let (asker, leg) = try bench.join(.program())
        for _ in 0..<3 { bench.receive(type, ExecExit(), flags: .response, on: leg) }
        #expect(bench.types(on: asker) == [type] && bench.messages(on: asker).first?.flags == [.response, .end])
    }

    @Test func `an output frame can't end a stream`() throws {
        let (asker, leg) = try bench.join(.program())
        bench.receive(.execOutput, ExecOutput(), flags: [.response, .end], on: leg)
        #expect(bench.types(on: asker) == [.execExit] && bench.isKilled(leg))
    }

    // MARK: Credit and ends

    @Test func `an asker gets credit only when the task has room for its input`() throws {
        let (asker, leg) = try bench.join(.program())
        let input = ExecInput { $0.data = [1, 2, 3] }
        bench.manager.held[leg] = Relays.heldBytes
        for _ in 0..<2 { bench.receive(.execInput, input, on: asker) }
        bench.pass(.seconds(1))
        #expect(bench.credits.isEmpty)
        bench.manager.held[leg] = Relays.heldBytes - 1
        bench.pass(.milliseconds(10))
        #expect(bench.credits == [asker: 2 * input.encodedSize] && bench.alarm == nil)
    }

    @Test func `a cancellation does not wait behind input that the task has not taken`() throws {
        let (asker, leg) = try bench.join(.program())
        var relays = bench.relays
        var signal = FramedMessage(type: .execSignal, stream: asker.stream, flags: .end, body: Bytes())
        let effects = relays.step(.received(signal, from: asker.channel), bench.manager)
        signal.stream = leg.stream
        #expect(
            effects == [.closeStream(leg), .send(signal, to: leg.channel), .closeStream(asker), .finishStream(leg)])
        #expect(!relays.carries(asker) && !relays.carries(leg))
    }

    @Test func `a program is killed when its asker's channel closes, and other programs run on`() throws {
        let (asker, leg) = try bench.join(.program())
        let other = bench.open(.program(), on: 5)
        bench.closeChannel(asker.channel)
        #expect(bench.isKilled(leg) && !bench.relays.carries(asker) && !bench.relays.carries(leg))
        #expect(bench.relays.carries(other) && bench.legs.count(where: bench.isKilled) == 1)
    }

    @Test func `an asker is told when the channel to its task closes`() throws {
        let (asker, leg) = try bench.join(.program())
        bench.closeChannel(leg.channel)
        #expect(bench.exit(on: asker)?.failure?.message == "the connection to the task was lost")
        #expect(bench.hasEnded(asker) && bench.isCoreEmpty)
    }
}
