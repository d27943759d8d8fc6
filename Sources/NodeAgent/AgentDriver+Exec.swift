import Bytes
import Model
import Seams
import Wire
import Worker

// MARK: - Programs inside tasks

extension AgentDriver {
    /// The limit on concurrent exec sessions; further ones are refused.
    private static let mostExecs = 256
    /// One frame's worth of output; a worker's frames are small.
    private static let pieceBytes = 32 * 1024
    /// A program is paused when this much of its output is queued, and resumed below half of it.
    private static let fullBytes = 256 * 1024
    /// How often a stalled stream is polled.
    private static let streamPause = Duration.milliseconds(20)

    package func receiveExecInput(_ frame: FramedMessage) {
        guard let input: ExecInput = decodeClientFrame(frame) else { return }
        // The whole body counts against the credit, not only the bytes that the program gets.
        link.returnCredit(frame.body.count - input.data.count, of: frame.stream)
        guard let relay = execs[frame.stream] else {
            input.data.wipe()
            return link.returnCredit(input.data.count, of: frame.stream)
        }
        returnCredit(relay.passInput(input.data, end: input.end || frame.isLast), relay)
    }

    package func receiveExecResize(_ frame: FramedMessage) {
        guard let size: ExecResize = decodeClientFrame(frame) else { return }
        execs[frame.stream]?.execution?.resize(
            WindowSize(rows: UInt16(clamping: size.rows), columns: UInt16(clamping: size.columns)))
    }

    package func receiveExecSignal(_ frame: FramedMessage) {
        guard let signal: ExecSignal = decodeClientFrame(frame) else { return }
        // After the asker's last message nobody reads the program's output.
        if frame.isLast { return endExec(frame.stream) }
        if (1...64).contains(signal.number) { execs[frame.stream]?.execution?.signal(Int32(signal.number)) }
    }

    /// Managers pass a client's frames on unread, so an invalid one ends only its own program, not the session.
    private func decodeClientFrame<Body: Message>(_ frame: FramedMessage) -> Body? {
        if isLinked, let body = try? Body.decode(frame.body) { return body }
        frame.wipeSecret()
        guard let relay = execs[frame.stream] else { return nil }
        relay.killProgram()
        concludeExec(relay, 125, Failure(.invalid, "the client sent an invalid message"))
        return nil
    }

    /// Resumes the programs and log readers that waited for credit or for the connection. A timer calls this too.
    package func linkDrained() {
        for stream in execs.keys.sorted() {
            if let relay = execs[stream] { resumeExec(relay) }
        }
        for stream in logs.keys.sorted() {
            if let relay = logs[stream] { resumeLogs(relay) }
        }
    }

    /// Kills the program of a stream whose asker is gone.
    func endExec(_ stream: UInt32) {
        guard let relay = execs.removeValue(forKey: stream) else { return }
        relay.killProgram()
        link.closeStream(stream)
    }

    package func receiveExecStart(_ frame: FramedMessage) {
        guard let start: ExecStart = decodeFrame(frame) else { return }
        let stream = frame.stream
        guard execs[stream] == nil else { return endExec(stream) }
        let relay = ExecRelay(stream, start)
        execs[stream] = relay
        guard execs.count + detachedExecs <= Self.mostExecs else {
            return concludeExec(relay, 125, Failure(.unavailable, "too many exec sessions are open on this node"))
        }
        guard agent.task(start.taskID)?.phase == .running else {
            return concludeExec(relay, 125, Failure(.notFound, "the task is not running on node \(nodeName)"))
        }
        // A container has its own users.
        let isContained = launches[start.taskID]?.spec.container != nil
        guard !start.user.isEmpty, !isContained else { return runExec(start, as: nil, relay) }
        let users = plan.options.users
        let files = environment.files
        environment.work.job {
            Result { () throws(SystemError) in
                try users.allowedUser(UserTable.resolveUser(start.user, in: files), in: files)
            }
        } done: { [self] result in
            guard !relay.isKilled else { return }
            switch result {
            case .success(let user): runExec(start, as: user, relay)
            case .failure(let error): concludeExec(relay, 125, Failure(.invalid, "\(error)"))
            }
        }
    }

    private func runExec(_ start: ExecStart, as user: UserTable.User?, _ relay: ExecRelay) {
        var launch = ExecLaunch()
        launch.arguments = start.command
        launch.environment = start.environment
        launch.user = start.user
        launch.uid = user?.uid
        launch.gid = user?.gid
        launch.directory = start.directory.isEmpty ? nil : start.directory
        launch.wantsInput = start.input && !start.detached
        if start.terminal {
            launch.terminal = WindowSize(
                rows: UInt16(clamping: start.rows), columns: UInt16(clamping: start.columns))
        }
        let execution = runner(of: start.taskID).exec(start.taskID, launch) { [weak self] event in
            if relay.isDetached {
                self?.handleExecEvent(detached: relay, event)
            } else {
                self?.handleExecEvent(relay, event)
            }
        }
        relay.attachExecution(execution)
    }

    /// The asker is answered once the program runs or has failed to start. From then on the program runs unattended.
    private func handleExecEvent(detached relay: ExecRelay, _ event: ExecEvent) {
        switch event {
        case .started:
            guard execs[relay.stream] === relay else { return }
            concludeExec(relay, 0, nil)
            detachedExecs += 1
            relay.isAlone = true
        case .ended, .failed, .unreachable:
            if relay.isAlone { detachedExecs -= 1 } else { handleExecEvent(relay, event) }
        case .output, .errorOutput, .inputDrained: break
        }
    }

    private func handleExecEvent(_ relay: ExecRelay, _ event: ExecEvent) {
        guard !relay.isKilled, isLinked else { return event.wipe() }
        switch event {
        case .started: break
        case .output(let bytes): sendExecOutput(bytes, isError: false, relay)
        case .errorOutput(let bytes): sendExecOutput(bytes, isError: true, relay)
        case .inputDrained: returnCredit(relay.takeOwed(), relay)
        case .ended(let code): concludeExec(relay, code, nil)
        case .failed(let code, let reason):
            let failure =
                switch code {
                case 126: Failure(.notExecutable, "exec: \"\(relay.program)\": permission denied")
                case 127: Failure(.programNotFound, "exec: \"\(relay.program)\": executable file not found in $PATH")
                default: Failure(.unavailable, reason)
                }
            concludeExec(relay, code, failure)
        case .unreachable(let reason): concludeExec(relay, 125, Failure(.unavailable, reason))
        }
    }

    private func sendExecOutput(_ bytes: Bytes, isError: Bool, _ relay: ExecRelay) {
        // The channel gets a copy, and owns it.
        defer { bytes.wipe() }
        var offset = 0
        while offset < bytes.count {
            let end = min(offset + Self.pieceBytes, bytes.count)
            let output = ExecOutput {
                $0.data = bytes.slice(offset..<end)
                $0.error = isError
            }
            link.sendFrame(.execOutput, stream: relay.stream, flags: .response, output.encoded())
            offset = end
        }
        if !relay.isPaused, link.heldBytes(of: relay.stream) >= Self.fullBytes {
            relay.isPaused = true
            relay.execution?.pauseOutput()
            pollStreamsLater()
        }
    }

    private func returnCredit(_ bytes: Int, _ relay: ExecRelay) {
        if bytes > 0 { link.returnCredit(bytes, of: relay.stream) }
    }

    private func concludeExec(_ relay: ExecRelay, _ code: Int32, _ failure: Failure?) {
        relay.exit = ExecExit {
            $0.code = code
            $0.failure = failure?.bounded
        }
        returnCredit(relay.takeOwed(), relay)
        resumeExec(relay)
    }

    /// Resumes a program whose output has drained, and sends the exit message after the last output: that message needs
    /// no credit, and would overtake output that waits for credit.
    private func resumeExec(_ relay: ExecRelay) {
        let held = link.heldBytes(of: relay.stream)
        if relay.isPaused, held < Self.fullBytes / 2 {
            relay.isPaused = false
            relay.execution?.resumeOutput()
        }
        guard let exit = relay.exit, held == 0 else {
            if relay.isPaused || relay.exit != nil { pollStreamsLater() }
            return
        }
        execs[relay.stream] = nil
        link.sendFrame(.execExit, stream: relay.stream, flags: [.response, .end], exit.encoded())
        link.closeStream(relay.stream)
    }

    func pollStreamsLater() {
        guard streamTimer == nil else { return }
        streamTimer = environment.time.after(Self.streamPause) { [weak self] in
            self?.streamTimer = nil
            self?.linkDrained()
        }
    }
}
