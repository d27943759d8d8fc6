import Bytes
import Containers
import HTTP
import Meanings
import Model
import Platform
import Supervision
import Text

/// An additional program in a container, with its input and output on a connection that the engine hands over.
///
///     create ──▶ start ──handed over──▶ running ──output ends──▶ asked for its code ──▶ over
package final class ContainerExec: Execution {
    private let launch: ExecLaunch
    private let host: any Host
    private var events: ((ExecEvent) -> Void)?
    private var engine: Engine?
    /// Gets the engine's ID of the program.
    var created: ((String) -> Void)?
    private var id: String?
    private var call: EngineCall?
    private var isHandedOver = false
    private var parts: OutputDemultiplexer?
    /// Input that arrived before the connection was handed over; the client stops sending at about 64 KiB.
    private var early: [Bytes] = []
    private var endsEarly = false
    private var size: WindowSize?
    /// Two requests could overtake each other, and leave the older size.
    private var isResizing = false
    private var isKilled = false

    /// The delay between retries: the engine learns a program's PID, terminal and exit code a moment late.
    private static let pause = Duration.milliseconds(20)
    private static let maxTries = 100

    package init(_ launch: ExecLaunch, host: any Host, events: @escaping (ExecEvent) -> Void) {
        self.launch = launch
        self.host = host
        self.events = events
        size = launch.terminal
    }

    package func createExec(in container: String?, _ engine: Engine?) {
        guard let container else {
            host.time.atEndOfTurn { self.fail("the task is not running") }
            return
        }
        guard let engine else {
            host.time.atEndOfTurn {
                self.finishExec(.unreachable(reason: .engineNotFound))
            }
            return
        }
        self.engine = engine
        engine.createExec(in: container, body) { result in
            switch result {
            case .success(let id): self.startExec(id, engine)
            case .failure(let error): self.fail(error)
            }
        }
    }

    private var body: JSON {
        var environment = launch.environment
        if launch.terminal != nil, !environment.contains(where: { $0.hasPrefix("TERM=") }) {
            environment.append("TERM=xterm")
        }
        var body: JSONObject = [
            "AttachStdin": JSON(launch.wantsInput), "AttachStdout": true, "AttachStderr": true,
            "Tty": JSON(launch.terminal != nil), "Cmd": .array(launch.arguments.map { JSON($0) }),
            "Env": .array(environment.map { JSON($0) }),
        ]
        if !launch.user.isEmpty { body["User"] = JSON(launch.user) }
        if let directory = launch.directory { body["WorkingDir"] = JSON(directory) }
        return .object(body)
    }

    private func startExec(_ id: String, _ engine: Engine) {
        guard events != nil else { return }
        self.id = id
        created?(id)
        if launch.terminal == nil { parts = OutputDemultiplexer() }
        call = engine.startExec(id, terminal: launch.terminal != nil) { [weak self] event in
            self?.handleCallEvent(event)
        }
    }

    private func handleCallEvent(_ event: EngineCall.Event) {
        switch event {
        case .head(let head): handedOver(head)
        case .body(let bytes): forwardOutput(bytes)
        // The first `writesDrained` may be for the request itself.
        case .drained: if isHandedOver { events?(.inputDrained) }
        case .ended: if let reason = parts?.engineError { fail(reason) } else { pollExitCode(tries: Self.maxTries) }
        case .failed(let error): fail(error)
        }
    }

    private func handedOver(_ head: HTTPHead) {
        guard head.status == 101 || head.status == 200 else {
            call?.cancel()
            return fail("the container engine refused the program with status \(head.status)")
        }
        isHandedOver = true
        events?(.started)
        for bytes in early { call?.write(bytes) }
        early = []
        if endsEarly { call?.endInput() }
        if let size { resizeTerminal(size, tries: Self.maxTries) }
        if isKilled { killProgram() }
    }

    private func forwardOutput(_ bytes: Bytes) {
        guard parts != nil else { return deliverEvent(.output(bytes)) }
        do {
            for piece in try parts?.demultiplex(bytes) ?? [] {
                deliverEvent(piece.isError ? .errorOutput(piece.bytes) : .output(piece.bytes))
            }
        } catch {
            call?.cancel()
            fail(error.reason)
        }
    }

    private func deliverEvent(_ event: ExecEvent) {
        if let events { events(event) } else { event.wipe() }
    }

    // MARK: - Execution

    package func writeInput(_ bytes: Bytes) {
        if isHandedOver { call?.write(bytes) } else { early.append(bytes) }
    }

    package func endInput() {
        if isHandedOver { call?.endInput() } else { endsEarly = true }
    }

    package func resize(_ size: WindowSize) {
        guard isHandedOver else { return self.size = size }
        resizeTerminal(size, tries: Self.maxTries)
    }

    private func resizeTerminal(_ size: WindowSize, tries: Int) {
        self.size = size
        guard !isResizing, tries > 0, events != nil, let id, let engine else { return }
        isResizing = true
        engine.resizeExec(id, size) { result in
            self.isResizing = false
            if let newer = self.size, newer != size { return self.resizeTerminal(newer, tries: Self.maxTries) }
            // The engine refuses until the program has started.
            guard case .failure(.refused) = result else { return }
            self.host.time.after(Self.pause) { if self.size == size { self.resizeTerminal(size, tries: tries - 1) } }
        }
    }

    package func signal(_ number: Int32) { withProcess { _ = try? $0.signal(number) } }

    /// Engines make the program the leader of a group, which has the commands that a script is waiting for.
    private func killProgram() { withProcess { $0.killWithGroup() } }

    /// Finds the program by its PID, because the engine has no request to signal it.
    private func withProcess(tries: Int = maxTries, _ body: @escaping (any ProcessHandle) -> Void) {
        guard tries > 0, let id, let engine else { return }
        engine.inspectExec(id) { result in
            guard case .success(let found) = result, found["Running"]?.bool == true else { return }
            if let pid = found["Pid"]?.integer.flatMap({ Int32(exactly: $0) }), pid > 0 {
                (try? self.host.processes.adoptProcess(pid: pid, startTime: nil)).map(body)
            } else {
                self.host.time.after(Self.pause) { self.withProcess(tries: tries - 1, body) }
            }
        }
    }

    package func pauseOutput() { call?.pause() }
    package func resumeOutput() { call?.resume() }

    package func kill() {
        isKilled = true
        if isHandedOver { killProgram() }
        call?.resume()
    }

    // MARK: - End

    private func pollExitCode(tries: Int) {
        guard let id, let engine else { return }
        engine.inspectExec(id) { result in
            switch result {
            case .success(let found) where found["Running"]?.bool == true && tries > 0:
                self.host.time.after(Self.pause) { self.pollExitCode(tries: tries - 1) }
            case .success(let found): self.finishExec(.ended(code: Int32(clamping: found["ExitCode"]?.integer ?? 125)))
            case .failure(let error): self.fail(error)
            }
        }
    }

    private func fail(_ error: EngineError) {
        // The engine refuses with 409 if the container is paused.
        let isAway = error.isUnreachable || error.status == 409
        let fault = Fault(error.isUnreachable ? .engineFailed : .hostFailed, text: "\(error)")
        finishExec(isAway ? .unreachable(reason: fault) : .failed(code: 125, reason: "\(error)"))
    }

    private func fail(_ reason: String) { finishExec(.failed(code: 125, reason: reason)) }

    private func finishExec(_ event: ExecEvent) {
        guard let events else { return }
        self.events = nil
        for bytes in early { bytes.wipe() }
        early = []
        events(event)
    }
}
