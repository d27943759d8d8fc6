import Bytes
import Meanings
import Model
import Platform
import Supervision

/// A client's pipes to the standard streams of a host program, from before its start.
final class SandboxAttachment: Execution {
    /// The program's ends, in the order of its descriptors; closed once it has them.
    private(set) var ends: [OwnedDescriptor] = []
    weak var task: SandboxedTask?
    private var events: ((ExecEvent) -> Void)?
    private var input: (any Connection)?
    private var outputs: [any Connection] = []
    private var openOutputs = 2
    private var hasEndedInput: Bool

    init(withInput: Bool, on host: any Host, events: @escaping (ExecEvent) -> Void) throws(SystemError) {
        self.events = events
        hasEndedInput = !withInput
        for number in 0..<3 {
            let pipe = try host.processes.openPipe()
            ends.append(number == 0 ? pipe.read : pipe.write)
            let stream = try PipeStream.open(number == 0 ? pipe.write : pipe.read, host.processes) { [weak self] in
                self?.handle($0, of: number)
            }
            if number == 0 { input = stream } else { outputs.append(stream) }
        }
        if hasEndedInput { input?.close() }
        host.time.atEndOfTurn { self.events?(.started) }
    }

    func closeEnds() { for end in exchange(&ends, with: []) { end.close() } }

    private func handle(_ event: PipeStream.Event, of number: Int) {
        switch event {
        case .bytes(let bytes):
            let output: ExecEvent = number == 2 ? .errorOutput(bytes) : .output(bytes)
            if let events { events(output) } else { output.wipe() }
        case .drained: events?(.inputDrained)
        case .closed where number == 0: break
        case .closed:
            openOutputs -= 1
            guard openOutputs == 0 else { return }
            input?.abort()
            events.take()?(.ended(code: 0))
        }
    }

    // MARK: - Execution

    func writeInput(_ bytes: Bytes) {
        if let input, !hasEndedInput { input.write(wiping: [bytes]) } else { bytes.wipe() }
    }

    func endInput() {
        hasEndedInput = true
        input?.close()
    }

    func resize(_ size: WindowSize) {}
    func signal(_ number: Int32) { _ = task?.signal(number) }
    func pauseOutput() { for output in outputs { output.pause() } }
    func resumeOutput() { for output in outputs { output.resume() } }

    /// A program finishes without its client, unless it would take that loss for the end of its input.
    func kill() {
        if !hasEndedInput { task?.kill() }
        events = nil
        resumeOutput()
    }
}
