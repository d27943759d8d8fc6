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

    /// A whole message of the link's other end; types that are none of an agent's are ignored.
    package func received(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes) {
        guard isLinked else { return }
        do throws(WireError) {
            switch type {
            case .registered: stepAgent(.registered(try Registered.decode(body)))
            case .redirect: stepAgent(.redirected(try Redirect.decode(body)))
            case .heartbeatAnswer: stepAgent(.heartbeatAnswered(try HeartbeatAnswer.decode(body)))
            case .unregistered: stepAgent(.unregistered(try Unregistered.decode(body)))
            case .assignment:
                // Of any number of elements: each task may have as many as one message from elsewhere.
                let assignment = try Assignment.decode(body, elements: .max)
                // Who leaves takes nothing more.
                if !isLeaving { stepAgent(.assigned(assignment)) }
            case .reportTasksAnswer: stepAgent(.reported(try ReportTasksAnswer.decode(body)))
            case .execStart, .execInput, .execResize, .execSignal:
                try receivedExec(type, stream: stream, flags: flags, body)
            case .logsStart: beginLogs(try LogsStart.decode(body), stream)
            case .logsEnd: endLogs(stream)
            case .getUsage: beginUsage(try GetUsage.decode(body), stream)
            case .failure:
                endExec(stream)
                endLogs(stream)
                endUsage(stream)
            default: break
            }
        } catch {
            notice("the leader sent an invalid message of type \(type.rawValue): \(error)")
            // Whoever asked for something is told before there is no way to them.
            unlink()
            link.hangUp()
            stepAgent(.lost)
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
            var end = LogsEnd()
            end.failure = failure
            self.endStream(stream, .logsEnd, end)
        }
        logs = [:]
        for stream in usages.keys.sorted() {
            var usage = TaskUsage()
            usage.failure = failure
            endStream(stream, .taskUsage, usage)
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
