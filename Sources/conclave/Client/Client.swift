import Bytes
import Glibc
import Link
import Linux
import Model
import Seams
import Wire

/// A connection to a daemon's control socket, used by one thread that waits for each answer.
final class Client: ConnectionEvents {
    let loop = Loop()
    private let timeout: Duration
    private var connection: (any Connection)?
    var multiplexer: Multiplexer
    private(set) var messages: [FramedMessage] = []
    private(set) var isGone = false
    /// How long this end has waited without hearing from the daemon, not counting time spent stopped or blocked.
    private var silence = Duration.zero

    /// Connects.
    ///
    /// - Parameter host: `unix:///path`, or a path.
    /// - Throws: `Failure` with code `unavailable` when no daemon listens, `denied` when this user lacks permission.
    init(host: String, timeout: Duration) throws(Failure) {
        self.timeout = timeout
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: loop.now)
        guard let address = SocketAddress(host), case .unix = address else {
            throw Failure(
                .invalid, "\(host) is not the path of a control socket", try: "--host unix:///run/conclave/control.sock"
            )
        }
        var outcome: Result<any Connection, SystemError>?
        loop.connect(address, timeout: .seconds(5)) { outcome = $0 }
        _ = loop.run(until: { outcome != nil }, limit: .seconds(6))
        switch outcome {
        case .success(let connection)?:
            self.connection = connection
            connection.startEvents(self)
            sendFrame(.welcome, stream: 0, Welcome().encoded())
        case .failure(let error)? where error.code == EACCES || error.code == EPERM:
            throw Failure(
                .denied, "permission denied while trying to connect to the Conclave daemon at \(host)",
                try: "as root, or as a member of the socket's group")
        case .failure(let error)?:
            throw Failure(
                .unavailable, "Cannot connect to the Conclave daemon at \(host)", why: error.detail,
                try: "start conclaved, or give the path of its socket with --host")
        case nil: throw Failure(.unavailable, "Cannot connect to the Conclave daemon at \(host)", why: "no answer")
        }
    }

    // MARK: - The connection

    func received(_ bytes: Bytes) {
        silence = .zero
        do throws(LinkError) {
            messages += try multiplexer.receiveBytes(bytes, at: loop.now)
            flushFrames()
        } catch {
            isGone = true
        }
    }

    func receivedEnd() { isGone = true }
    func drained() { flushFrames() }
    func closed(_ reason: CloseReason) { isGone = true }

    func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags = [], _ body: Bytes) {
        guard body.count <= Limits.messageBytes else {
            // The request is too large to send, so it is refused here as the daemon would refuse it.
            let failure = Failure(
                .invalid, "the request has \(body.count) bytes; at most \(Limits.messageBytes) are allowed",
                try: "put large data into a config")
            if type.isSecret { body.wipe() }
            return messages.append(
                .init(type: .failure, stream: stream, flags: [.end, .error, .response], body: failure.encoded()))
        }
        multiplexer.queueMessage(type, stream: stream, flags: flags, body)
        flushFrames()
    }

    func flushFrames() {
        guard let connection else { return }
        while connection.pendingBytes < 1 << 20 {
            let pieces = multiplexer.takeFrames(256 * 1024)
            if pieces.isEmpty { return }
            for piece in pieces {
                if piece.isSecret { connection.write(wiping: [piece.bytes]) } else { connection.write([piece.bytes]) }
            }
        }
    }

    /// Waits for the next message of a stream; without a deadline, for as long as the daemon answers pings.
    func nextMessage(_ stream: UInt32, until deadline: Moment?) throws(Failure) -> FramedMessage {
        while true {
            if let place = messages.firstIndex(where: { $0.stream == stream }) { return messages.remove(at: place) }
            if let bye = messages.first(where: { $0.type == .goodbye }) {
                let why = (try? Goodbye.decode(bye.body))?.failure
                throw why ?? Failure(.unavailable, "the daemon ended the connection")
            }
            guard !isGone else { throw Failure(.unavailable, "the connection to the daemon was lost") }
            if let deadline, loop.now >= deadline {
                throw Failure(
                    .timedOut, "the daemon did not answer in time", why: "it may still be doing what was asked",
                    try: "conclave status, or a longer --timeout")
            }
            let isWoken = loop.run(
                until: { [self] in
                    isGone || messages.contains { $0.stream == stream || $0.type == .goodbye }
                }, limit: deadline.map { min($0 - loop.now + .milliseconds(1), .seconds(3600)) } ?? Self.pingPause)
            if deadline == nil, !isWoken { try pingDaemon() }
        }
    }

    private static let pingPause = Duration.seconds(2)

    private func pingDaemon() throws(Failure) {
        silence += Self.pingPause
        guard silence <= patience else {
            throw Failure(
                .timedOut, "the daemon has stopped answering", why: "its process is stopped, or waits for its disk",
                try: "a longer --timeout")
        }
        sendFrame(.ping, stream: 0, Ping().encoded())
    }
}

// MARK: - Requests

extension Client {
    /// Sends a request and waits for the reply; the pages of a list are joined.
    ///
    /// - Throws: the failure in the reply, or the connection's.
    func sendRequest(_ operation: Operation, stale: Bool = false) throws(Failure) -> Reply {
        var pages: [Reply] = []
        try replies(to: operation, stale: stale, until: answerIsDue) { reply throws(Failure) in pages.append(reply) }
        return Reply(pages: pages, of: operation)
    }

    /// The daemon times out by itself; this end waits a little longer, to receive that failure.
    private var patience: Duration { timeout + .seconds(5) }
    var answerIsDue: Moment { loop.now + patience }

    func makeRequest(_ operation: Operation, stale: Bool) -> Request {
        var generator = SystemRandomNumberGenerator()
        var request = Request()
        request.id = RequestID(random: &generator)
        request.timeoutMilliseconds = timeout.milliseconds
        request.stale = stale
        request.operation = operation
        return request
    }

    /// Sends a request and passes each of its replies to `body`.
    ///
    /// - Parameter deadline: for the next reply; evaluated again for each.
    /// - Throws: the failure from a reply, the connection or `body`.
    func replies(
        to operation: Operation, stale: Bool = false, until deadline: @autoclosure () -> Moment? = nil,
        _ body: (Reply) throws(Failure) -> Void
    ) throws(Failure) {
        let stream = multiplexer.openStream()
        sendFrame(.request, stream: stream, flags: .end, makeRequest(operation, stale: stale).encodedForWiping())
        while true {
            let message = try nextMessage(stream, until: deadline())
            if message.flags.contains(.error) {
                throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the daemon refused the request")
            }
            guard message.type == .reply, let reply = try? Reply.decode(wiping: message.body, elements: .max) else {
                continue
            }
            if let failure = reply.failure { throw failure }
            try body(reply)
            if message.isLast { return }
        }
    }
}

// MARK: - Task logs

extension Client {
    /// A message in a stream of logs.
    enum LogMessage {
        case source(LogsSource)
        case chunk(LogsChunk)
        /// The end of one task's log.
        case end(LogsEnd)
        /// The stream broke off, and the rest is requested again.
        case interrupted(Failure)
    }

    /// Reads the output of tasks; the next chunk comes once `body` has returned.
    ///
    /// When following, requests the rest again if the leader is lost or can't buffer the unread output.
    ///
    /// - Throws: `Failure` when no output could be read, or from `body`.
    func readLogs(_ start: LogsStart, _ body: (LogMessage) throws(Failure) -> Void) throws(Failure) {
        var start = start
        var places: [TaskID: LogsPosition] = [:]
        while true {
            var isBegun = false
            do throws(Failure) {
                return try readLogStream(start) { message throws(Failure) in
                    isBegun = true
                    if case .chunk(let chunk) = message { places[chunk.taskID] = chunk.position(after: places) }
                    try body(message)
                }
            } catch {
                guard start.follow, isBegun, error.code == .unavailable || error.code == .notLeader else { throw error }
                try body(.interrupted(error))
                // Only the newest positions that fit: older tasks write nothing more.
                start.known = places.values.sorted { $0.time > $1.time }.prefix(4096).sorted { $0.taskID < $1.taskID }
            }
        }
    }

    private func readLogStream(_ start: LogsStart, _ body: (LogMessage) throws(Failure) -> Void) throws(Failure) {
        let stream = multiplexer.openStream()
        sendFrame(.logsStart, stream: stream, start.encoded())
        while true {
            let message = try nextMessage(stream, until: nil)
            switch message.type {
            case .logsSource: if let source = try? LogsSource.decode(message.body) { try body(.source(source)) }
            case .logsChunk:
                if let chunk = try? LogsChunk.decode(message.body) { try body(.chunk(chunk)) }
                multiplexer.returnCredit(message.body.count, of: stream)
                flushFrames()
            case .logsEnd:
                guard let end = try? LogsEnd.decode(message.body) else { throw .unexpected }
                if !message.isLast { try body(.end(end)) } else if let failure = end.failure { throw failure }
                if message.isLast { return }
            case .failure:
                throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the logs can't be read")
            default: break
            }
        }
    }
}

extension LogsChunk {
    fileprivate func position(after places: [TaskID: LogsPosition]) -> LogsPosition {
        var position = LogsPosition()
        position.taskID = taskID
        position.next = next
        position.time = max(time, places[taskID]?.time ?? .zero)
        return position
    }
}

// MARK: - Resource usage

extension Client {
    /// Usage requests in flight at once: a quarter of one client's limit.
    private static let mostUsages = 64

    /// The current resource usage of each of `tasks`, in order, or the reason why it is unknown.
    ///
    /// - Throws: `Failure` from the connection.
    func usage(of tasks: [TaskID]) throws(Failure) -> [TaskUsage] {
        var usages: [TaskUsage] = []
        while usages.count < tasks.count {
            let streams = tasks[usages.count...].prefix(Self.mostUsages).map(requestUsage)
            let deadline = loop.now + timeout
            for stream in streams { usages.append(try awaitUsage(stream, until: deadline)) }
        }
        return usages
    }

    private func requestUsage(of task: TaskID) -> UInt32 {
        var start = GetUsage()
        start.task = task.description
        let stream = multiplexer.openStream()
        sendFrame(.getUsage, stream: stream, start.encoded())
        return stream
    }

    private func awaitUsage(_ stream: UInt32, until deadline: Moment) throws(Failure) -> TaskUsage {
        var usage = TaskUsage()
        do throws(Failure) {
            let message = try nextMessage(stream, until: deadline)
            if message.type == .taskUsage, let told = try? TaskUsage.decode(message.body) { return told }
            usage.failure = (try? Failure.decode(message.body)) ?? .unexpected
        } catch  where error.code == .timedOut {
            usage.failure = error
        }
        return usage
    }
}
