import Bytes
import Model
import Seams
import Wire
import Worker

// MARK: - The link

extension AgentDriver {
    /// The link that `dial` asked for is open.
    ///
    /// - Parameter stream: a number of the link's for the session's frames: the first that a dialler opens.
    package func linkConnected(stream: UInt32 = 1) {
        guard isLinked else { return }
        sessionStream = stream
        stepAgent(.connected)
    }

    /// It is gone, or never opened.
    package func linkLost() {
        guard isLinked else { return }
        unlink()
        stepAgent(.lost)
    }

    /// Passes a message of the session to the core.
    package func receiveSession<Body: Message>(_ frame: FramedMessage, as event: (Body) -> Agent.Event) {
        if let body: Body = decodeFrame(frame) { stepAgent(event(body)) }
    }

    package func receiveAssignment(_ frame: FramedMessage) {
        // The elements are not bounded: each task may have as many as a whole message from elsewhere.
        guard let assignment: Assignment = decodeFrame(frame, elements: .max), !isLeaving else { return }
        stepAgent(.assigned(assignment))
    }

    /// The asker has ended a stream with an error.
    package func receiveStreamFailure(_ frame: FramedMessage) {
        endExec(frame.stream)
        endLogs(frame.stream)
        endUsage(frame.stream)
    }

    /// The frame's message; `nil`: the link is gone, or is dropped now because the message is invalid.
    func decodeFrame<Body: Message>(_ frame: FramedMessage, elements: Int = Limits.elements) -> Body? {
        guard isLinked else { return nil }
        do throws(WireError) { return try Body.decode(frame.body, elements: elements) } catch {
            notice("the leader sent an invalid message of type \(frame.type.rawValue): \(error)")
            // The askers are told while there is still a way to them.
            unlink()
            link.hangUp()
            stepAgent(.lost)
            return nil
        }
    }

    /// Forgets the link, and ends what was run over it.
    func unlink() {
        isLinked = false
        lostStreams()
    }

    /// The programs that run inside tasks have lost their asker, and logs and usage their reader: they end. Where only the
    /// session is over, and the connection to its manager is not, they are told.
    package func lostStreams() {
        let failure = Failure(.notLeader, "the task's node lost its connection to the leader")
        for stream in execs.keys.sorted() {
            execs[stream]?.killProgram()
            var exit = ExecExit()
            (exit.code, exit.failure) = (125, failure)
            endStream(stream, .execExit, exit)
        }
        execs = [:]
        for stream in logs.keys.sorted() {
            logs[stream]?.reading?.stopReading()
            self.endStream(stream, .logsEnd, LogsEnd { $0.failure = failure })
        }
        logs = [:]
        for stream in usages.keys.sorted() {
            endStream(stream, .taskUsage, TaskUsage { $0.failure = failure })
        }
        usages = [:]
        streamTimer?.cancel()
        streamTimer = nil
    }

    private func endStream(_ stream: UInt32, _ type: FrameType, _ message: some Message) {
        link.sendFrame(type, stream: stream, flags: [.end, .response], message.encoded())
    }

    func sendSessionMessage(_ type: FrameType, _ message: some Message) {
        guard isLinked else { return }
        link.sendFrame(type, stream: sessionStream, flags: [], message.encoded())
    }
}
