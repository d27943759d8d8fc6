import Bytes
import Client
import DockerAPI
import HTTPServing
import Linux
import Meanings
import Model
import Wire

/// One client's events: the cluster's, and in a task also those of its engine.
///
/// Some clients exit when their stream ends, so it goes on through a change of leader and the daemon's restart.
final class EventFeed {
    private let exchange: HTTPExchange
    private let link: DaemonLink
    private let format: EventFormat
    private let clusterChanged: () -> Void
    private let stream = HTTPStream()
    private var cursor: EventsCursor
    private var connection: ControlConnection?
    private var query: EngineQuery?
    private var isAnswered = false
    /// How many of the two event sources, cluster and engine, are still open.
    private var openSources = 0
    private var backoff = Backoff(from: DaemonLink.retryPause, upTo: .seconds(2))

    /// A client that leaves more than this unread loses its stream.
    private static let backlogBytes = 2 << 20

    init(
        _ exchange: HTTPExchange, _ link: DaemonLink, _ watch: WatchEvents, _ format: EventFormat,
        clusterChanged: @escaping () -> Void
    ) {
        self.exchange = exchange
        self.link = link
        self.format = format
        self.clusterChanged = clusterChanged
        var watch = watch
        // A task's client is answered before the leader is found, and must miss nothing meanwhile.
        if link.task != .none, watch.since == .zero { watch.since = link.loop.wallClock }
        cursor = EventsCursor(watch)
    }

    func startFeed(engine: String?) {
        stream.onClosed = { [self] in stopSources() }
        let engine = format.concernsEngine || !format.concernsCluster ? engine : nil
        openSources = (format.concernsCluster ? 1 : 0) + (engine == nil ? 0 : 1)
        if let engine { return followEngine(engine) }
        if link.task != .none { beginAnswer() }
        followCluster()
    }

    private func beginAnswer() {
        if !isAnswered { exchange.respond(type: HTTPExchange.jsonType, stream: stream) }
        isAnswered = true
    }

    private func followCluster() {
        guard openSources > 0 else { return }
        let connection = link.openConnection()
        self.connection = connection
        let number = connection.openStream { [self] result in
            guard self.connection === connection else { return }
            do throws(Failure) { try passOn(result.get()) } catch { clusterFailed(error) }
        }
        connection.sendFrame(
            .request, stream: number, flags: .end, link.makeRequest(.watchEvents(cursor.watch)).encoded())
    }

    private func passOn(_ message: FramedMessage) throws(Failure) {
        guard let reply = try Reply(message), case .events(let list)? = reply.result else { return }
        beginAnswer()
        backoff.reset()
        for line in cursor.advance(over: list, at: reply.index).events.compactMap(format.line) {
            clusterChanged()
            writeLine(line)
        }
        if message.isLast { sourceEnded() }
    }

    private func clusterFailed(_ failure: Failure) {
        connection.take()?.closeConnection()
        guard isAnswered else { return refuse(APIError(failure)) }
        let until = cursor.watch.until
        guard failure.isPassing || link.task != .none, until == .zero || link.loop.wallClock < until else {
            return sourceEnded()
        }
        cursor.resumeStream()
        link.loop.after(backoff.takePause()) { self.followCluster() }
    }

    private func followEngine(_ path: String) {
        var status: UInt32 = 0
        var rest: [UInt8] = []
        query = EngineQuery(exchange, to: path, link.loop) { [self] event in
            switch event {
            case .status(let code):
                status = code
                guard code == 200 else { return }
                beginAnswer()
                if format.concernsCluster { followCluster() }
            case .body(let bytes):
                rest += bytes
                while isAnswered, let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                    let line = Array(rest[...end])
                    rest.removeSubrange(...end)
                    writeLine(line)
                }
            case .ended(nil) where !isAnswered && format.concernsCluster && format.namesSwarm:
                sourceEnded()
                beginAnswer()
                followCluster()
            case .ended(nil) where !isAnswered:
                exchange.respond(status, type: HTTPExchange.jsonType, rest)
                stopSources()
            case .ended(let failure?) where !isAnswered: refuse(APIError(failure))
            // The engine's clients learn of its restart by the end of their stream.
            case .ended: if cursor.watch.until == .zero { stopSources() } else { sourceEnded() }
            }
        }
    }

    private func writeLine(_ line: [UInt8]) {
        stream.write(line)
        if stream.pendingBytes > Self.backlogBytes { stream.markClosed() }
    }

    private func refuse(_ error: APIError) {
        exchange.refuse(error)
        stopSources()
    }

    private func sourceEnded() {
        openSources -= 1
        if openSources == 0 { stopSources() }
    }

    private func stopSources() {
        openSources = 0
        stream.onClosed = nil
        stream.end()
        connection.take()?.closeConnection()
        query.take()?.endQuery(nil)
    }
}
