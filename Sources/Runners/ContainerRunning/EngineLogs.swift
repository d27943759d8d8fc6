import Bytes
import Containers
import HTTP
import Meanings
import Model
import Platform
import Supervision

/// Streams a container's log lines from the engine in batches, each only after the previous one was consumed. At most
/// one read from the connection is buffered here.
final class EngineLogs: LogReading {
    enum Event {
        /// At most `LogFile.pieceBytes` when encoded.
        case lines([LogLine])
        /// The final event.
        case ended
        case failed(EngineError)
    }

    private let events: (Event) -> Void
    private var call: EngineCall?
    private var output: ContainerOutput
    private var head = HTTPHead()
    /// The response body of a refusal.
    private var refusal: [UInt8] = []
    private var waiting: ArraySlice<LogLine> = []
    private var last: Event?
    private var isPaused = false

    private static let refusalBytes = 4096

    /// - Parameter query: selects only existing lines, unless it follows.
    init(_ engine: Engine, _ container: String, _ query: LogQuery, terminal: Bool, events: @escaping (Event) -> Void) {
        self.events = events
        output = ContainerOutput(terminal: terminal)
        call = engine.logs(of: container, follow: query.follow, since: query.since, tail: query.tail) {
            [weak self] event in self?.handleCallEvent(event)
        }
    }

    func pause() {
        isPaused = true
        call?.pause()
    }

    func resume() {
        isPaused = false
        deliverLines()
    }

    func stopReading() {
        call?.cancel()
        call = nil
        waiting = []
        last = nil
        isPaused = true
    }

    private func handleCallEvent(_ event: EngineCall.Event) {
        switch event {
        case .head(let received): head = received
        case .body(let bytes) where !head.isGood: refusal += bytes.slice(0..<min(bytes.count, room))
        case .body(let bytes):
            do {
                waiting += try output.parseOutput(bytes)
            } catch {
                call?.cancel()
                last = .failed(.garbled(error.reason))
            }
        case .drained: break
        case .ended:
            waiting += output.flushLines()
            last = output.engineError.map { .failed(.refused(status: head.status, $0)) } ?? .ended
            if !head.isGood, case .failure(let error) = Engine.decodeResponse(head, refusal) { last = .failed(error) }
        case .failed(let error): last = .failed(error)
        }
        deliverLines()
    }

    private var room: Int { Self.refusalBytes - refusal.count }

    private func deliverLines() {
        while !isPaused, !waiting.isEmpty { events(.lines(nextBatch())) }
        guard !isPaused else { return call?.pause() ?? () }
        guard let last else { return call?.resume() ?? () }
        stopReading()
        events(last)
    }

    private func nextBatch() -> [LogLine] {
        var cost = 0
        let count = waiting.prefix {
            cost += $0.data.count + LogFile.lineCost
            return cost <= LogFile.pieceBytes
        }.count
        defer { waiting = waiting.dropFirst(count) }
        return Array(waiting.prefix(count))
    }
}
