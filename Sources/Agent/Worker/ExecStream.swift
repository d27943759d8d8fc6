import Bytes
import Meanings
import Model
import Wire

/// One `exec` on a worker: a program inside a task, and the stream to its asker. `proto/README.md` has the frames.
///
///     preparing ──launched──▶ running ──ended or failed──▶ ending ──no output waits──▶ closed
///         └──refused─────────────┼───────────────────────────▲                           ▲
///                                └──started, if detached──▶ unattended ──ended───────────┘
///
/// Input and output may hold secrets. The stream owns the bytes of every event, and each leaves it through
/// `writeInput` or `wipe`. The credit for input is returned only once the program has consumed it, which bounds it.
package struct ExecStream {
    package enum Event {
        /// The first event.
        ///
        /// - Parameter others: the node's other exec programs, including the unattended ones.
        case requested(isTaskRunning: Bool, others: Int)
        /// The answers to `launch`: the runner has the program, or it can't be given the program.
        case launched
        case refused(Failure)
        case input(Bytes, isEnd: Bool)
        case signal(ExecSignal)
        case resize(ExecResize)
        case program(ExecEvent)
        /// The bytes of output that wait for credit or for the channel; the answer to `measureBacklog`.
        case backlog(Int)
        /// The asker sent a frame that can't be decoded.
        case invalidFrame
        case askerLeft
        case sessionLost(Failure)
    }

    package enum Effect: Equatable {
        case launch
        case writeInput(Bytes)
        case signal(Int32)
        case resize(ExecResize)
        case endInput, pauseOutput, resumeOutput, kill
        case sendOutput(ExecOutput)
        case wipe(Bytes)
        case returnCredit(Int)
        case measureBacklog
        /// Like `measureBacklog`, after a pause.
        case pollBacklog
        /// Sends the stream's last message.
        case sendExit(ExecExit)
        /// Closes the stream and forgets it.
        case close
        /// The program begins or ends to count as unattended.
        case countUnattended(Int)
    }

    private enum State {
        /// The program's user is being looked up; meanwhile the effects for the program are kept.
        case preparing(kept: [Effect])
        case running(isPaused: Bool)
        /// The exit message needs no credit, so it would overtake output that still waits.
        case ending(ExecExit)
        case unattended
        case closed
    }

    /// The limit on a node's concurrent exec programs; further ones are refused.
    package static let maxPrograms = 256
    /// One frame's worth of output; a worker's frames are small.
    static let pieceBytes = 32 * 1024
    /// A program is paused when this much of its output is queued, and resumed below half of it.
    static let fullBytes = 256 * 1024
    /// The exit code of a program that Conclave itself could not run, as in Docker.
    private static let ownFailure: Int32 = 125

    /// The program's name, as the asker gave it.
    private let program: String
    private let nodeName: String
    /// Whether the asker waits only until the program has started.
    private let isDetached: Bool
    private var state = State.preparing(kept: [])
    /// Bytes of input that have arrived and that the program has not consumed yet.
    private var owed = 0

    package init(_ start: ExecStart, nodeName: String) {
        program = start.command.first ?? ""
        self.nodeName = nodeName
        isDetached = start.detached
    }

    /// Whether the program is still to be launched.
    package var awaitsLaunch: Bool {
        if case .preparing = state { true } else { false }
    }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event) -> [Effect] {
        switch (state, event) {
        case (.preparing, .requested(let isTaskRunning, let others)):
            if others >= Self.maxPrograms {
                return endStream(Failure(.unavailable, "too many exec sessions are open on this node"))
            }
            if isTaskRunning { return [.launch] }
            return endStream(Failure(.notFound, "the task is not running on node \(nodeName)"))
        case (.preparing(let kept), .launched):
            state = .running(isPaused: false)
            return kept
        case (.preparing, .refused(let failure)): return endStream(failure)
        case (_, .requested), (_, .launched), (_, .refused):
            preconditionFailure("an exec's driver sent an event out of order")
        case (_, .input(let bytes, let isEnd)): return inputReceived(bytes, isEnd: isEnd)
        case (_, .signal(let signal)):
            return (1...64).contains(signal.number) ? passOn(.signal(Int32(signal.number))) : []
        case (_, .resize(let size)): return passOn(.resize(size))
        case (_, .backlog(let bytes)): return backlogMeasured(bytes)
        case (.running, .program(let event)): return programReported(event)
        case (.unattended, .program(.ended)), (.unattended, .program(.failed)), (.unattended, .program(.unreachable)):
            state = .closed
            return [.countUnattended(-1)]
        case (_, .program(.output(let bytes))), (_, .program(.errorOutput(let bytes))): return [.wipe(bytes)]
        case (_, .program), (.unattended, _), (.closed, _): return []
        case (_, .invalidFrame): return [.kill] + endStream(Failure(.invalid, "the client sent an invalid message"))
        case (_, .askerLeft): return leaveState(for: .closed) + [.kill, .close]
        case (_, .sessionLost(let failure)):
            return leaveState(for: .closed) + [.kill, .sendExit(Self.exit(Self.ownFailure, failure))]
        }
    }

    private mutating func inputReceived(_ bytes: Bytes, isEnd: Bool) -> [Effect] {
        let pieces = bytes.isEmpty ? [] : [bytes]
        switch state {
        case .preparing, .running:
            owed += bytes.count
            return pieces.flatMap { passOn(.writeInput($0)) } + (isEnd ? passOn(.endInput) : [])
        case .ending, .unattended, .closed: return pieces.flatMap { [.wipe($0), .returnCredit($0.count)] }
        }
    }

    /// An effect for the program waits for its launch. Only input needs credit, so the others must not pile up.
    private mutating func passOn(_ effect: Effect) -> [Effect] {
        switch state {
        case .running: return [effect]
        case .ending, .unattended, .closed: return []
        case .preparing(var kept):
            // Released, so that the array changes in place.
            state = .closed
            switch effect {
            case .writeInput: break
            case .resize: kept.removeAll { if case .resize = $0 { true } else { false } }
            default: kept.removeAll { $0 == effect }
            }
            kept.append(effect)
            state = .preparing(kept: kept)
            return []
        }
    }

    private mutating func programReported(_ event: ExecEvent) -> [Effect] {
        switch event {
        case .started:
            guard isDetached else { return [] }
            state = .unattended
            return returnOwed() + [.countUnattended(1), .sendExit(Self.exit(0, nil)), .close]
        case .output(let bytes): return sendOutput(bytes, isError: false)
        case .errorOutput(let bytes): return sendOutput(bytes, isError: true)
        case .inputDrained: return returnOwed()
        case .ended(let code): return endStream(nil, code: code)
        case .failed(126, _):
            return endStream(Failure(.notExecutable, "exec: \"\(program)\": permission denied"), code: 126)
        case .failed(127, _):
            let failure = Failure(.programNotFound, "exec: \"\(program)\": executable file not found in $PATH")
            return endStream(failure, code: 127)
        case .failed(let code, let reason): return endStream(Failure(.unavailable, reason), code: code)
        case .unreachable(let fault): return endStream(Failure(.unavailable, fault.text))
        }
    }

    private func sendOutput(_ bytes: Bytes, isError: Bool) -> [Effect] {
        guard !isDetached else { return [.wipe(bytes)] }
        let pieces = stride(from: 0, to: bytes.count, by: Self.pieceBytes).map { offset in
            ExecOutput {
                $0.data = bytes.slice(offset..<min(offset + Self.pieceBytes, bytes.count))
                $0.error = isError
            }
        }
        // The channel gets a copy, and owns it.
        return pieces.map(Effect.sendOutput) + [.wipe(bytes), .measureBacklog]
    }

    private mutating func backlogMeasured(_ bytes: Int) -> [Effect] {
        switch state {
        case .running(isPaused: false) where bytes >= Self.fullBytes:
            state = .running(isPaused: true)
            return [.pauseOutput, .pollBacklog]
        case .running(isPaused: true) where bytes < Self.fullBytes / 2:
            state = .running(isPaused: false)
            return [.resumeOutput]
        case .ending(let exit) where bytes == 0:
            state = .closed
            return [.sendExit(exit), .close]
        case .running(isPaused: true), .ending: return [.pollBacklog]
        case .preparing, .running, .unattended, .closed: return []
        }
    }

    private mutating func endStream(_ failure: Failure?, code: Int32 = ownFailure) -> [Effect] {
        leaveState(for: .ending(Self.exit(code, failure))) + returnOwed() + [.measureBacklog]
    }

    /// Input that was kept for a program that will not run is wiped.
    private mutating func leaveState(for next: State) -> [Effect] {
        defer { state = next }
        guard case .preparing(let kept) = state else { return [] }
        return kept.compactMap { if case .writeInput(let bytes) = $0 { .wipe(bytes) } else { nil } }
    }

    private mutating func returnOwed() -> [Effect] {
        defer { owed = 0 }
        return owed > 0 ? [.returnCredit(owed)] : []
    }

    private static func exit(_ code: Int32, _ failure: Failure?) -> ExecExit {
        ExecExit {
            $0.code = code
            $0.failure = failure?.bounded
        }
    }
}
