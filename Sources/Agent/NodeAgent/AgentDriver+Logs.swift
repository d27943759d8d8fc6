import Model
import Platform
import Wire
import Worker

/// A `LogStream` with the runner's reader.
final class OpenLogs {
    let stream: UInt32
    let start: LogsStart
    var core: LogStream
    var reading: (any LogReading)?

    init(_ stream: UInt32, _ start: LogsStart) {
        self.stream = stream
        self.start = start
        core = LogStream(of: start.taskID)
    }
}

// MARK: - Task logs

extension AgentDriver {
    package func receiveLogsStart(_ frame: FramedMessage) {
        guard let start: LogsStart = decodeFrame(frame) else { return }
        guard logs[frame.stream] == nil else { return endLogs(frame.stream) }
        let open = OpenLogs(frame.stream, start)
        logs[frame.stream] = open
        stepLogs(open, .requested(others: logs.count - 1))
    }

    /// Ends the stream of a reader that is gone.
    package func endLogs(_ stream: UInt32) {
        if let open = logs[stream] { stepLogs(open, .readerLeft) }
    }

    func stepLogs(_ open: OpenLogs, _ event: LogStream.Event) {
        let stream = open.stream
        for effect in open.core.step(event) {
            switch effect {
            case .startReading: startReading(open)
            case .pauseReading: open.reading?.pause()
            case .resumeReading: open.reading?.resume()
            case .stopReading: open.reading?.stopReading()
            case .sendChunk(let chunk): link.sendFrame(.logsChunk, stream: stream, flags: .response, chunk.encoded())
            case .measureBacklog: stepLogs(open, .backlog(link.heldBytes(of: stream)))
            case .pollBacklog: pollStreamsLater()
            case .sendEnd(let end): sendLastFrame(.logsEnd, stream: stream, end)
            case .close:
                logs[stream] = nil
                link.closeStream(stream)
            }
        }
    }

    private func startReading(_ open: OpenLogs) {
        let (task, runner) = (open.start.taskID, runner(of: open.start.taskID))
        open.reading = runner.logs(launches[task] ?? plan.endedLaunch(task), LogQuery(open.start)) {
            [weak self] in self?.stepLogs(open, .output($0))
        }
        if open.reading == nil { stepLogs(open, .unsupported(runner: runner.name)) }
    }
}
