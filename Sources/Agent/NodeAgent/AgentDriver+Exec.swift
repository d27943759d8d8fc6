import Bytes
import Meanings
import Model
import Platform
import Wire
import Worker

/// An `ExecStream` with the runner's program.
final class OpenExec {
    let stream: UInt32
    let start: ExecStart
    var core: ExecStream
    /// `nil` until the program is launched.
    var execution: (any Execution)?

    init(_ stream: UInt32, _ start: ExecStart, nodeName: String) {
        self.stream = stream
        self.start = start
        core = ExecStream(start, nodeName: nodeName)
    }
}

// MARK: - Programs inside tasks

extension AgentDriver {
    package func receiveExecStart(_ frame: FramedMessage) {
        guard let start: ExecStart = decodeFrame(frame) else { return }
        guard execs[frame.stream] == nil else { return endExec(frame.stream) }
        let open = OpenExec(frame.stream, start, nodeName: nodeName)
        let others = execs.count + detachedExecs
        execs[frame.stream] = open
        let held = agent.task(start.taskID)
        let isOpen = start.attaches ? held?.awaitsClient == true : held?.phase == .running
        stepExec(open, .requested(isTaskRunning: isOpen, others: others))
    }

    package func receiveExecInput(_ frame: FramedMessage) {
        guard let input: ExecInput = decodeClientFrame(frame) else { return }
        // The whole body counts against the credit, not only the bytes that the program gets.
        link.returnCredit(frame.body.count - input.data.count, of: frame.stream)
        guard let open = execs[frame.stream] else {
            input.data.wipe()
            return link.returnCredit(input.data.count, of: frame.stream)
        }
        stepExec(open, .input(input.data, isEnd: input.end || frame.isLast))
    }

    package func receiveExecResize(_ frame: FramedMessage) {
        guard let size: ExecResize = decodeClientFrame(frame) else { return }
        if let open = execs[frame.stream] { stepExec(open, .resize(size)) }
    }

    package func receiveExecSignal(_ frame: FramedMessage) {
        guard let signal: ExecSignal = decodeClientFrame(frame) else { return }
        // After the asker's last message nobody reads the program's output.
        if let open = execs[frame.stream] { stepExec(open, frame.isLast ? .askerLeft : .signal(signal)) }
    }

    /// Managers pass a client's frames on unread, so an invalid one ends only its own program, not the session.
    private func decodeClientFrame<Body: Message>(_ frame: FramedMessage) -> Body? {
        if isLinked, let body = try? Body.decode(frame.body) { return body }
        frame.wipeSecret()
        if let open = execs[frame.stream] { stepExec(open, .invalidFrame) }
        return nil
    }

    /// Kills the program of a stream whose asker is gone.
    func endExec(_ stream: UInt32) {
        if let open = execs[stream] { stepExec(open, .askerLeft) }
    }

    func stepExec(_ open: OpenExec, _ event: ExecStream.Event) {
        let stream = open.stream
        for effect in open.core.step(event) {
            switch effect {
            case .launch: if open.start.attaches { attachClient(open) } else { resolveUser(of: open) }
            case .writeInput(let bytes): open.execution?.writeInput(bytes)
            case .signal(let number): open.execution?.signal(number)
            case .resize(let size):
                open.execution?.resize(
                    WindowSize(rows: UInt16(clamping: size.rows), columns: UInt16(clamping: size.columns)))
            case .endInput: open.execution?.endInput()
            case .pauseOutput:
                streamBackoff.reset()
                open.execution?.pauseOutput()
            case .resumeOutput: open.execution?.resumeOutput()
            case .kill: open.execution?.kill()
            case .sendOutput(let output):
                link.sendFrame(.execOutput, stream: stream, flags: .response, output.encoded())
            case .wipe(let bytes): bytes.wipe()
            case .returnCredit(let bytes): link.returnCredit(bytes, of: stream)
            case .measureBacklog: stepExec(open, .backlog(link.heldBytes(of: stream)))
            case .pollBacklog: pollStreamsLater()
            case .sendExit(let exit): sendLastFrame(.execExit, stream: stream, exit)
            case .countUnattended(let change): detachedExecs += change
            case .close:
                execs[stream] = nil
                link.closeStream(stream)
            }
        }
    }

    /// The task's program starts once its streams are joined, so that none of its output is lost.
    private func attachClient(_ open: OpenExec) {
        let id = open.start.taskID
        open.execution = runner(of: id).attach(to: id) { [weak self] event in
            guard let self else { return event.wipe() }
            if case .started = event { stepAgent(.runner(id, .attached)) }
            stepExec(open, .program(event))
        }
        stepExec(open, open.execution == nil ? .refused(Failure(.conflict, "the task's streams are taken")) : .launched)
    }

    private func resolveUser(of open: OpenExec) {
        // A container has its own users.
        let isContained = driven[open.start.taskID]?.launch?.spec.container != nil
        guard !open.start.user.isEmpty, !isContained, open.start.tool == .unspecified else {
            return launchExec(open, as: nil)
        }
        let name = open.start.user
        let users = plan.options.users
        let files = environment.files
        environment.work.diskJob {
            Result { () throws(SystemError) in try users.allowedUser(UserTable.resolveUser(name, in: files), in: files)
            }
        } done: { [self] result in
            guard open.core.awaitsLaunch else { return }
            switch result {
            case .success(let user): launchExec(open, as: user)
            case .failure(let error): stepExec(open, .refused(Failure(.invalid, "\(error)")))
            }
        }
    }

    private func launchExec(_ open: OpenExec, as user: UserTable.User?) {
        let start = open.start
        let events: (ExecEvent) -> Void = { [weak self] event in
            guard let self else { return event.wipe() }
            stepExec(open, .program(event))
        }
        let launch = Self.launch(of: start, as: user)
        // A port may be forwarded for days, during which a visit would hide the task's own opens of its files.
        open.execution =
            start.tool.isForward
            ? runner(of: start.taskID).exec(start.taskID, launch, events: events)
            : visitTask(start.taskID, launch, as: .other, events: events)
        stepExec(open, .launched)
    }

    private static func launch(of start: ExecStart, as user: UserTable.User?) -> ExecLaunch {
        var launch = ExecLaunch()
        launch.wantsInput = start.input && !start.detached
        guard start.tool == .unspecified else {
            launch.isTool = true
            launch.arguments = [start.tool.word] + start.toolArguments
            launch.directory = "/"
            return launch
        }
        launch.arguments = start.command
        launch.environment = start.environment
        launch.user = start.user
        launch.uid = user?.uid
        launch.gid = user?.gid
        launch.directory = start.directory.isEmpty ? nil : start.directory
        if start.terminal {
            launch.terminal = WindowSize(
                rows: UInt16(clamping: start.rows), columns: UInt16(clamping: start.columns))
        }
        return launch
    }
}
