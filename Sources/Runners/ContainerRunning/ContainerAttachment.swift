import Bytes
import HTTP
import Meanings
import Model
import Platform
import Supervision

/// A client's connection to the standard streams of a container's own program, from before its start.
final class ContainerAttachment: Execution {
    private weak var task: ContainerTask?
    private let time: any Time
    private var events: ((ExecEvent) -> Void)?
    private var call: EngineCall?
    private var parts = OutputDemultiplexer()
    private var isHandedOver = false
    /// Input that came before the connection was handed over.
    private var early: [Bytes] = []
    private var hasEndedInput = false
    private var hasProgramEnded = false

    /// How long a program may outlive its output before that counts as cut off.
    private static let exitTime = Duration.seconds(2)

    init(to container: String, of task: ContainerTask, _ engine: Engine, events: @escaping (ExecEvent) -> Void) {
        self.task = task
        self.events = events
        time = task.runner.host.time
        call = engine.attach(to: container, withInput: task.launch.spec.program?.openInput == true) { [weak self] in
            self?.handleCallEvent($0)
        }
    }

    private func handleCallEvent(_ event: EngineCall.Event) {
        switch event {
        case .head(let head):
            guard head.status == 101 || head.status == 200 else {
                return fail("the container engine refused the streams with status \(head.status)")
            }
            isHandedOver = true
            events?(.started)
            for bytes in exchange(&early, with: []) { call?.write(bytes) }
            if hasEndedInput { call?.endInput() }
        case .body(let bytes):
            do {
                for piece in try parts.demultiplex(bytes) {
                    let output: ExecEvent = piece.isError ? .errorOutput(piece.bytes) : .output(piece.bytes)
                    if let events { events(output) } else { output.wipe() }
                }
            } catch {
                fail(error.reason)
            }
        case .drained: if isHandedOver { events?(.inputDrained) }
        case .ended: outputEnded()
        case .failed(let error): fail("\(error)")
        }
    }

    private func outputEnded(isLate: Bool = false) {
        if let reason = parts.engineError { return fail(reason) }
        guard !parts.isWithinFrame, task?.liveProgram == nil else {
            guard !isLate else { return fail("the container engine has cut the output off") }
            time.after(Self.exitTime) { [weak self] in self?.outputEnded(isLate: true) }
            return
        }
        finish(.ended(code: 0))
    }

    /// Docker drops the output that nobody has read two seconds after the program's end. Little is left by then, so it is
    /// read whether or not the client keeps up.
    func programEnded() {
        hasProgramEnded = true
        call?.resume()
    }

    /// An engine does not close the streams of a program that never ran.
    func taskEnded() {
        guard !hasProgramEnded else { return }
        call?.cancel()
        finish(.ended(code: 0))
    }

    private func fail(_ reason: String) {
        finish(.failed(code: 125, reason: reason))
        kill()
    }

    private func finish(_ event: ExecEvent) {
        for bytes in exchange(&early, with: []) { bytes.wipe() }
        events.take()?(event)
    }

    // MARK: - Execution

    func writeInput(_ bytes: Bytes) { if isHandedOver { call?.write(bytes) } else { early.append(bytes) } }

    func endInput() {
        hasEndedInput = true
        if isHandedOver { call?.endInput() }
    }

    func resize(_ size: WindowSize) {}
    func signal(_ number: Int32) { _ = task?.signal(number) }
    func pauseOutput() { if !hasProgramEnded { call?.pause() } }
    func resumeOutput() { call?.resume() }

    /// A program finishes without its client, unless it would take that loss for the end of its input.
    func kill() {
        if task?.launch.spec.program?.openInput == true, !hasEndedInput { task?.kill() }
        call?.resume()
        events = nil
    }
}
