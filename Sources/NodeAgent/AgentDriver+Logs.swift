import Model
import Seams
import Wire

// MARK: - Task logs

extension AgentDriver {
    /// The limit on concurrent log readers; further ones are refused.
    private static let mostLogs = 1024

    package func receiveLogsStart(_ frame: FramedMessage) {
        guard let start: LogsStart = decodeFrame(frame) else { return }
        let stream = frame.stream
        guard logs[stream] == nil else { return endLogs(stream) }
        let relay = LogRelay(stream, start.taskID)
        logs[stream] = relay
        guard logs.count <= Self.mostLogs else {
            return concludeLogs(relay, Failure(.unavailable, "too many readers of this node's logs"))
        }
        var query = LogQuery()
        query.follow = start.follow
        query.tail = start.tail
        query.since = start.since
        if let known = start.known.first {
            query.position = known.next
            if known.time > .zero {
                query.since = Timestamp(rawValue: known.time.rawValue &+ 1)
                query.tail = nil
            }
        }
        let runner = runner(of: start.taskID)
        relay.reading = runner.logs(launches[start.taskID] ?? plan.endedLaunch(start.taskID), query) {
            [weak self] event in
            self?.handleLogEvent(relay, event)
        }
        if relay.reading == nil {
            concludeLogs(relay, Failure(.unimplemented, "runner \(runner.name) keeps no output"))
        }
    }

    /// Ends the stream of a reader that is gone.
    package func endLogs(_ stream: UInt32) {
        guard let relay = logs.removeValue(forKey: stream) else { return }
        relay.reading?.stopReading()
        link.closeStream(stream)
    }

    private func handleLogEvent(_ relay: LogRelay, _ event: LogEvent) {
        guard isLinked, logs[relay.stream] === relay else { return }
        switch event {
        case .lines(let lines, let missed, let next):
            let chunk = LogsChunk {
                $0.taskID = relay.task
                $0.lines = lines
                $0.missed = missed
                $0.next = next
                $0.time = lines.last?.time ?? .zero
            }
            link.sendFrame(.logsChunk, stream: relay.stream, flags: .response, chunk.encoded())
            if !relay.isPaused, link.heldBytes(of: relay.stream) > 0 {
                relay.isPaused = true
                relay.reading?.pause()
                pollStreamsLater()
            }
        case .ended: concludeLogs(relay, nil)
        case .failed(let reason): concludeLogs(relay, Failure(.unavailable, reason))
        }
    }

    private func concludeLogs(_ relay: LogRelay, _ failure: Failure?) {
        relay.end = LogsEnd {
            $0.taskID = relay.task
            $0.failure = failure?.bounded
        }
        resumeLogs(relay)
    }

    /// Resumes reading once no output waits for credit; only then is the final message sent.
    func resumeLogs(_ relay: LogRelay) {
        guard relay.isPaused || relay.end != nil else { return }
        guard link.heldBytes(of: relay.stream) == 0 else { return pollStreamsLater() }
        if relay.isPaused {
            relay.isPaused = false
            relay.reading?.resume()
        }
        guard let end = relay.end else { return }
        logs[relay.stream] = nil
        link.sendFrame(.logsEnd, stream: relay.stream, flags: [.response, .end], end.encoded())
        link.closeStream(relay.stream)
    }
}
