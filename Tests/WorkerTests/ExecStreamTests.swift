import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Worker

@Suite struct ExecStreamTests {
    private let input = Bytes(utf8: "hello")

    private func preparing(isDetached: Bool = false) -> ExecStream {
        var stream = ExecStream(ExecStart { ($0.command, $0.detached) = (["sh"], isDetached) }, nodeName: "w1")
        #expect(stream.step(.requested(isTaskRunning: true, others: ExecStream.maxPrograms - 1)) == [.launch])
        return stream
    }

    private func running(isDetached: Bool = false) -> ExecStream {
        var stream = preparing(isDetached: isDetached)
        #expect(stream.step(.launched) == [])
        return stream
    }

    /// The exit message that is sent once no output waits.
    private func exit(of stream: inout ExecStream) -> ExecExit? {
        let effects = stream.step(.backlog(0))
        guard case .sendExit(let exit)? = effects.first, effects.last == .close else { return nil }
        return exit
    }

    @Test(arguments: [(true, ExecStream.maxPrograms, FailureCode.unavailable), (false, 0, .notFound)])
    func `a full node and a task that does not run are refused`(isRunning: Bool, others: Int, code: FailureCode) {
        var stream = ExecStream(ExecStart(), nodeName: "w1")
        #expect(stream.step(.requested(isTaskRunning: isRunning, others: others)) == [.measureBacklog])
        let exit = exit(of: &stream)
        #expect(exit?.code == 125 && exit?.failure?.code == code)
    }

    @Test func `early input reaches the program in order, and is credited once it is consumed`() {
        var stream = preparing()
        #expect(stream.step(.input(input, isEnd: false)) == [])
        #expect(stream.step(.input([1], isEnd: true)) == [])
        #expect(stream.step(.launched) == [.writeInput(input), .writeInput([1]), .endInput])
        #expect(stream.step(.program(.inputDrained)) == [.returnCredit(6)])
        #expect(stream.step(.program(.inputDrained)) == [])
    }

    @Test func `early signals and the latest terminal size reach the program, each once`() {
        var stream = preparing()
        for number in [15, 2, 15, 0, 65] { _ = stream.step(.signal(ExecSignal { $0.number = .init(number) })) }
        for rows in [24, 30] { _ = stream.step(.resize(ExecResize { $0.rows = .init(rows) })) }
        #expect(stream.step(.launched) == [.signal(2), .signal(15), .resize(ExecResize { $0.rows = 30 })])
    }

    @Test(arguments: 0..<4) func `early input is wiped if the program never runs`(way: Int) {
        let failure = Failure(.invalid, "no such user")
        let ends: [ExecStream.Event] = [.refused(failure), .askerLeft, .invalidFrame, .sessionLost(failure)]
        var stream = preparing()
        _ = stream.step(.input(input, isEnd: false))
        #expect(stream.step(ends[way]).contains(.wipe(input)))
        #expect(!stream.awaitsLaunch)
    }

    @Test func `output is cut into pieces, and wiped after the last one`() {
        var stream = running()
        let output = Bytes([UInt8](repeating: 1, count: ExecStream.pieceBytes + 1))
        let pieces = [output.slice(0..<ExecStream.pieceBytes), [1]].map { piece in
            ExecStream.Effect.sendOutput(ExecOutput { ($0.data, $0.error) = (piece, true) })
        }
        #expect(stream.step(.program(.errorOutput(output))) == pieces + [.wipe(output), .measureBacklog])
    }

    @Test func `a program is paused at the limit of its backlog, and resumed below half of it`() {
        var stream = running()
        #expect(stream.step(.backlog(ExecStream.fullBytes - 1)) == [])
        #expect(stream.step(.backlog(ExecStream.fullBytes)) == [.pauseOutput, .pollBacklog])
        #expect(stream.step(.backlog(ExecStream.fullBytes / 2)) == [.pollBacklog])
        #expect(stream.step(.backlog(ExecStream.fullBytes / 2 - 1)) == [.resumeOutput])
    }

    @Test func `the exit waits for all output, and input after it is wiped and credited`() {
        var stream = running()
        _ = stream.step(.input(input, isEnd: false))
        #expect(stream.step(.program(.ended(code: 3))) == [.returnCredit(5), .measureBacklog])
        #expect(stream.step(.backlog(1)) == [.pollBacklog])
        #expect(stream.step(.input(input, isEnd: true)) == [.wipe(input), .returnCredit(5)])
        #expect(exit(of: &stream) == ExecExit { $0.code = 3 })
        #expect(stream.step(.backlog(0)) == [])
    }

    @Test(arguments: [(Int32(125), FailureCode.unavailable), (126, .notExecutable), (127, .programNotFound)])
    func `a program that can't be run reports why`(code: Int32, reason: FailureCode) {
        var stream = running()
        _ = stream.step(.program(.failed(code: code, reason: "no")))
        let exit = exit(of: &stream)
        #expect(exit?.code == code && exit?.failure?.code == reason)
    }

    @Test func `a program whose asker left is killed, and its late output is wiped`() {
        var stream = running()
        #expect(stream.step(.askerLeft) == [.kill, .close])
        #expect(stream.step(.program(.output(input))) == [.wipe(input)])
        #expect(stream.step(.program(.ended(code: 137))) == [])
    }

    @Test func `a detached program counts until it ends, and is never killed`() {
        var stream = running(isDetached: true)
        #expect(stream.step(.program(.started)) == [.countUnattended(1), .sendExit(ExecExit()), .close])
        #expect(stream.step(.program(.output(input))) == [.wipe(input)])
        #expect(stream.step(.askerLeft) == [])
        #expect(stream.step(.program(.ended(code: 3))) == [.countUnattended(-1)])
    }
}
