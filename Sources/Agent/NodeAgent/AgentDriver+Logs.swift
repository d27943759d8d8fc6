import Meanings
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
        let asked = LogQuery(open.start)
        guard let probe = WholeLines.probe(for: asked) else { return passOutput(to: open, WholeLines(for: asked)) }
        var count = 0
        askRunner(for: open, probe) { [weak self] event in
            if case .lines(let lines, _, _) = event { return count += lines.count }
            // If the probe has failed, the reading itself fails too, or waits for the engine.
            self?.environment.time.atEndOfTurn { [weak self] in
                guard let self, logs[open.stream] === open else { return }
                open.reading?.stopReading()
                passOutput(to: open, WholeLines(for: asked, counted: count))
            }
        }
    }

    private func passOutput(to open: OpenLogs, _ lines: WholeLines) {
        var lines = lines
        askRunner(for: open, lines.query) { [weak self] event in
            for event in lines.pass(event) { self?.stepLogs(open, .output(event)) }
        }
    }

    private func askRunner(for open: OpenLogs, _ query: LogQuery, events: @escaping (LogEvent) -> Void) {
        let task = open.start.taskID
        let runner = runner(of: open.start.taskID)
        open.reading = runner.logs(driven[task]?.launch ?? plan.endedLaunch(task), query, events: events)
        if open.reading == nil { stepLogs(open, .unsupported(runner: runner.name)) }
    }
}

// MARK: - The node's own reads

extension AgentDriver {
    /// An engine that hangs must not make the node keep a task's values.
    private static let logPatience = Duration.seconds(5)

    /// Reads a part of a task's log.
    ///
    /// - Parameters:
    ///   - take: returns whether to read on.
    ///   - done: called once, with the reason why the reading has failed.
    func readLog(
        of id: TaskID, _ query: LogQuery, take: @escaping ([LogLine]) -> Bool, done: @escaping (String?) -> Void
    ) {
        // The runner may keep its reader for a while, and these closures have values.
        var open: (take: ([LogLine]) -> Bool, done: (String?) -> Void)? = (take, done)
        var entry = driven[id]
        var reading: (any LogReading)?
        var timer: (any Platform.Timer)?
        func finish(_ failure: String?) {
            reading.take()?.stopReading()
            timer.take()?.cancel()
            guard let done = open.take()?.done else { return }
            done(failure)
            guard let entry = entry.take() else { return }
            entry.logReads -= 1
            if entry.logReads == 0 { withExtendedLifetime(entry) { entry.afterLogReads.take()?() } }
        }
        entry?.logReads += 1
        guard let launch = entry?.launch else { return finish("its node no longer has the task") }
        let begun = runner(of: id).logs(launch, query) { event in
            switch event {
            case .lines(let lines, _, _): if open?.take(lines) == false { finish(nil) }
            case .ended: finish(nil)
            case .failed(let reason): finish(reason)
            }
        }
        guard begun != nil else { return finish("its runner keeps no output") }
        guard open != nil else { return }
        reading = begun
        timer = environment.time.after(Self.logPatience) { finish("its log was not read in time") }
    }
}
