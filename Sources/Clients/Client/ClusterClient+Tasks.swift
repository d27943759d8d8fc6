import Linux
import Meanings
import Model
import Wire

// MARK: - Task logs

extension ClusterClient {
    /// A message in a stream of logs.
    package enum LogMessage {
        case source(LogsSource)
        case chunk(LogsChunk)
        /// The end of one task's log.
        case end(LogsEnd)
        /// The stream broke off, and the rest is requested again.
        case interrupted(Failure)
    }

    /// Reads the output of tasks; the next chunk comes once `body` has returned.
    ///
    /// When following, requests the rest again if the daemon or the leader is lost, or can't buffer the unread output.
    ///
    /// - Throws: `Failure` when no output could be read, or from `body`.
    package func readLogs(_ start: LogsStart, _ body: (LogMessage) throws(Failure) -> Void) throws(Failure) {
        guard start.follow else { return try readLogStream(start, body) }
        var cursor = LogsCursor(start)
        try followStream { heard throws(Failure) in
            do throws(Failure) {
                try readLogStream(cursor.start) { message throws(Failure) in
                    heard()
                    if cursor.advance(over: message) { try body(message) }
                }
            } catch {
                // The service was removed during the outage.
                guard error.code == .notFound, cursor.isResumed else { throw error }
            }
        } interrupted: { failure throws(Failure) in
            cursor.resumeStream()
            try body(.interrupted(failure))
        }
    }

    private func readLogStream(_ start: LogsStart, _ body: (LogMessage) throws(Failure) -> Void) throws(Failure) {
        let stream = openStream()
        connection.sendFrame(.logsStart, stream: stream, start.encoded())
        while true {
            let message = try nextMessage(stream, until: nil)
            if let logMessage = try LogMessage(message) { try body(logMessage) }
            if message.type == .logsChunk { connection.returnCredit(message.body.count, of: stream) }
            if message.isLast { return }
        }
    }
}

extension ClusterClient.LogMessage {
    /// Decodes a frame of a stream of logs; `nil`: it carries no message, as at the stream's clean end.
    package init?(_ message: FramedMessage) throws(Failure) {
        switch message.type {
        case .logsSource:
            guard let source = try? LogsSource.decode(message.body) else { return nil }
            self = .source(source)
        case .logsChunk:
            guard let chunk = try? LogsChunk.decode(message.body) else { return nil }
            self = .chunk(chunk)
        case .logsEnd:
            guard let end = try? LogsEnd.decode(message.body) else { throw .unexpected }
            if message.isLast, let failure = end.failure { throw failure }
            if message.isLast { return nil }
            self = .end(end)
        case .failure: throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the logs can't be read")
        default: return nil
        }
    }
}

// MARK: - Resource usage

extension ClusterClient {
    /// Usage requests in flight at once: a quarter of one client's limit.
    private static let maxUsages = 64

    /// The current resource usage of each of `tasks`, in order, or the reason why it is unknown.
    ///
    /// - Throws: `Failure` from the connection.
    package func usage(of tasks: [TaskID], asking question: GetUsage = GetUsage()) throws(Failure) -> [TaskUsage] {
        var usages: [TaskUsage] = []
        while usages.count < tasks.count {
            let streams = tasks[usages.count...].prefix(Self.maxUsages).map { requestUsage(of: $0, question) }
            let deadline = loop.now + timeout
            for stream in streams { usages.append(try awaitUsage(stream, until: deadline)) }
        }
        return usages
    }

    private func requestUsage(of task: TaskID, _ question: GetUsage) -> UInt32 {
        var start = question
        start.task = task.description
        let stream = openStream()
        connection.sendFrame(.getUsage, stream: stream, start.encoded())
        return stream
    }

    private func awaitUsage(_ stream: UInt32, until deadline: Moment) throws(Failure) -> TaskUsage {
        var usage = TaskUsage()
        do throws(Failure) {
            let message = try nextMessage(stream, until: deadline)
            if message.type == .taskUsage, let reported = try? TaskUsage.decode(message.body) { return reported }
            usage.failure = (try? Failure.decode(message.body)) ?? .unexpected
        } catch  where error.code == .timedOut {
            usage.failure = error
        }
        return usage
    }
}
