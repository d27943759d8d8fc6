import Bytes
import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - The link

extension AgentDriver {
    /// Reports that the link requested by `dialManager` is open.
    ///
    /// - Parameter stream: the stream for the session's frames; by default the first that a dialler opens.
    package func linkConnected(stream: UInt32 = 1) {
        guard isLinked else { return }
        sessionStream = stream
        stepAgent(.connected)
    }

    /// Reports that the link has closed, or never opened.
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
        // The number of elements is not bounded: each task may have as many as any other whole message.
        guard let assignment: Assignment = decodeFrame(frame, elements: .max), !isLeaving else { return }
        reportOpens()
        stepAgent(.assigned(assignment))
    }

    /// The asker has ended a stream with an error.
    package func receiveStreamFailure(_ frame: FramedMessage) {
        endExec(frame.stream)
        endLogs(frame.stream)
        endUsage(frame.stream)
        endQuestion(frame.stream)
    }

    /// The frame's message; `nil`: the link is gone, or is dropped now because the message is invalid.
    func decodeFrame<Body: Message>(_ frame: FramedMessage, elements: Int = Limits.elements) -> Body? {
        guard isLinked else { return nil }
        do throws(WireError) { return try Body.decode(frame.body, elements: elements) } catch {
            notice("the leader sent an invalid message of type \(frame.type.rawValue): \(error)")
            // The askers are notified while the link can still reach them.
            unlink()
            link.hangUp()
            stepAgent(.lost)
            return nil
        }
    }

    /// Forgets the link, and ends its streams.
    func unlink() {
        isLinked = false
        lostStreams()
    }

    /// Ends all streams, whose askers are lost. The askers are notified if only the session is over and the connection
    /// to its manager is still open.
    package func lostStreams() {
        let failure = Failure(.notLeader, "the task's node lost its connection to the leader")
        for stream in execs.keys.sorted() {
            if let open = execs.removeValue(forKey: stream) { stepExec(open, .sessionLost(failure)) }
        }
        for stream in logs.keys.sorted() {
            if let open = logs.removeValue(forKey: stream) { stepLogs(open, .sessionLost(failure)) }
        }
        for stream in usages.keys.sorted() {
            sendLastFrame(.taskUsage, stream: stream, TaskUsage { $0.failure = failure })
        }
        usages = [:]
        refuseQuestions(failure)
        streamTimer?.cancel()
        streamTimer = nil
    }

    /// Measures the backlog of every exec and log stream, which resumes those that waited for it to shrink.
    package func linkDrained() {
        for stream in execs.keys.sorted() {
            if let open = execs[stream] { stepExec(open, .backlog(link.heldBytes(of: stream))) }
        }
        for stream in logs.keys.sorted() {
            if let open = logs[stream] { stepLogs(open, .backlog(link.heldBytes(of: stream))) }
        }
    }

    func pollStreamsLater() {
        guard streamTimer == nil else { return }
        streamTimer = environment.time.after(streamBackoff.takePause()) { [weak self] in
            self?.streamTimer = nil
            self?.linkDrained()
        }
    }

    func sendLastFrame(_ type: FrameType, stream: UInt32, _ message: some Message) {
        link.sendFrame(type, stream: stream, flags: [.end, .response], message.encoded())
    }

    func sendSessionMessage(_ type: FrameType, _ message: some Message) {
        guard isLinked else { return }
        link.sendFrame(type, stream: sessionStream, flags: [], message.encoded())
    }
}
