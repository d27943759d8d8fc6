import Bytes
import Link
import Model
import Seams
import Wire

/// One request over the control socket of one host, from dialling to the answer, if any.
final class SimulatedClient: ConnectionEvents {
    typealias Answer = Result<Reply, Failure>

    private let process: SimulatedProcess
    private let opening: (type: FrameType, body: Bytes)
    /// The request's operation, which determines how the pages of a list are ordered.
    private var operation: Operation?
    private var connection: (any Connection)?
    private var pages: [Reply] = []
    private var multiplexer: Multiplexer
    private var done: ((Answer) -> Void)?
    /// Keeps the client alive until it is answered.
    private var itself: SimulatedClient?

    /// The total time that a daemon may take to answer.
    static let patience: UInt64 = 12_000_000

    /// - Parameter done: called once; with a failure of code `unavailable` when the outcome is unknown.
    convenience init(_ process: SimulatedProcess, socket: String, _ request: Request, done: @escaping (Answer) -> Void)
    {
        self.init(process, socket: socket, opening: (.request, request.encodedForWiping()), done: done)
        operation = request.operation
    }

    /// Opens any stream; the end of a stream that is not a request counts as an empty reply.
    init(
        _ process: SimulatedProcess, socket: String, opening: (type: FrameType, body: Bytes),
        done: @escaping (Answer) -> Void
    ) {
        self.process = process
        self.opening = opening
        self.done = done
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: process.now)
        itself = self
        // The host may lose power, and then the process receives no more events.
        process.world.plan(after: Self.patience) { [weak self] in self?.deliverAnswer(Self.unknown) }
        _ = process.connect(.unix(path: socket), timeout: .seconds(2)) { [weak self] result in self?.dialled(result) }
    }

    static let unknown = Answer.failure(Failure(.unavailable, "the connection was lost"))

    private func dialled(_ result: Result<any Connection, SystemError>) {
        guard case .success(let connection) = result else { return deliverAnswer(Self.unknown) }
        self.connection = connection
        connection.startEvents(self)
        multiplexer.queueMessage(.welcome, stream: 0, Welcome().encoded())
        multiplexer.queueMessage(
            opening.type, stream: multiplexer.openStream(), flags: opening.type == .request ? .end : [], opening.body)
        flush()
    }

    private func flush() {
        while true {
            let pieces = multiplexer.takeFrames(256 * 1024)
            if pieces.isEmpty { return }
            connection?.write(pieces.map(\.bytes))
        }
    }

    private func deliverAnswer(_ answer: Answer) {
        guard let done else { return }
        self.done = nil
        if process.isAlive { connection?.abort() }
        connection = nil
        itself = nil
        done(answer)
    }

    // MARK: - Events

    func received(_ bytes: Bytes) {

        guard let messages = try? multiplexer.receiveBytes(bytes, at: process.now) else {
            return deliverAnswer(Self.unknown)
        }
        for message in messages where message.stream != 0 { handleMessage(message) }
        flush()
    }

    private func handleMessage(_ message: FramedMessage) {
        if message.flags.contains(.error) {
            return deliverAnswer(.failure((try? Failure.decode(message.body)) ?? Failure(.unspecified, "refused")))
        }
        if opening.type != .request, message.isLast { return deliverAnswer(.success(Reply())) }
        guard message.type == .reply, let reply = try? Reply.decode(wiping: message.body, elements: .max) else {
            return
        }
        if let failure = reply.failure { return deliverAnswer(.failure(failure)) }
        pages.append(reply)
        if reply.nextPage == .none { deliverAnswer(.success(Reply(pages: pages, of: operation))) }
    }

    func receivedEnd() { deliverAnswer(Self.unknown) }
    func drained() { flush() }
    func closed(_ reason: CloseReason) { deliverAnswer(Self.unknown) }
}
