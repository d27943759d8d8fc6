import Bytes
import Client
import DockerAPI
import HTTPServing
import Linux
import Meanings
import Model
import Platform
import Wire

/// One client's logs, read no faster than the client takes them. A followed stream goes on after an outage.
final class LogFeed {
    private let exchange: HTTPExchange
    private let link: DaemonLink
    private let stream = HTTPStream()
    private var format: LogFormat
    private var cursor: LogsCursor
    private var connection: ControlConnection?
    private var number: UInt32 = 0
    /// The credit that the daemon gets once the client has read.
    private var owedBytes = 0
    private var timer: (any Timer)?
    private var hasBegun = false
    private var isOver = false

    init(_ exchange: HTTPExchange, _ link: DaemonLink, _ start: LogsStart, _ format: LogFormat) {
        self.exchange = exchange
        self.link = link
        self.format = format
        cursor = LogsCursor(start)
    }

    func startFeed() {
        stream.onOpen = { [self] in openLogs() }
        stream.onDrained = { [self] in returnCredit() }
        stream.onClosed = { [self] in endFeed() }
        let now = link.loop.wallClock
        if format.until > now {
            timer = link.loop.after(.nanoseconds(format.until.rawValue - now.rawValue)) { self.endFeed() }
        }
        exchange.respond(type: OutputChannel.contentType, stream: stream)
    }

    private func openLogs() {
        guard !isOver else { return }
        let connection = link.openConnection()
        self.connection = connection
        owedBytes = 0
        number = connection.openStream { [self] result in
            guard self.connection === connection else { return }
            do throws(Failure) { try passOn(result.get()) } catch { logsFailed(error) }
        }
        connection.sendFrame(.logsStart, stream: number, cursor.start.encoded())
    }

    private func passOn(_ message: FramedMessage) throws(Failure) {
        if let logMessage = try ClusterClient.LogMessage(message), cursor.advance(over: logMessage) {
            hasBegun = true
            switch logMessage {
            case .source(let source): format.addSource(source)
            case .chunk(let chunk): format.pieces(of: chunk).forEach(stream.write)
            case .end(let end): format.pieces(ending: end, at: link.loop.wallClock).forEach(stream.write)
            case .interrupted: break
            }
        }
        if message.type == .logsChunk { owedBytes += message.body.count }
        if message.isLast { endFeed() } else if stream.pendingBytes == 0 { returnCredit() }
    }

    private func returnCredit() {
        if owedBytes > 0 { connection?.returnCredit(owedBytes, of: number) }
        owedBytes = 0
    }

    private func logsFailed(_ failure: Failure) {
        connection.take()?.closeConnection()
        guard cursor.start.follow, failure.isPassing else {
            // A service that was removed during an outage has simply ended.
            if failure.code != .notFound || !cursor.isResumed { stream.write(format.piece(of: failure)) }
            return endFeed()
        }
        if hasBegun { cursor.resumeStream() }
        link.loop.after(DaemonLink.retryPause) { self.openLogs() }
    }

    private func endFeed() {
        isOver = true
        timer.take()?.cancel()
        connection.take()?.closeConnection()
        stream.end()
    }
}
