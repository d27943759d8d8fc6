import Bytes
import Client
import Meanings
import Model
import Wire

/// One request over a host's control socket, on a connection of its own.
final class SimulatedClient {
    typealias Answer = Result<Reply, Failure>

    /// The total time that a daemon may take, in microseconds.
    static let timeout: UInt64 = 12_000_000
    /// The pages after which a greedy user hangs up: a list that names one large object many times has gigabytes.
    private static let maxPages = 64
    /// The answer when the connection or the host was lost, or the daemon took too long.
    static let unknown = Answer.failure(ControlConnection.lost)

    private let process: SimulatedProcess
    private let connection: ControlConnection
    private var done: ((Answer) -> Void)?

    /// - Parameter done: called once; with a failure of code `unavailable` when the outcome is unknown.
    convenience init(_ process: SimulatedProcess, socket: String, _ request: Request, done: @escaping (Answer) -> Void)
    {
        self.init(process, ControlConnection(process, dialling: socket), done)
        connection.sendRequest(request, done: deliverAnswer)
    }

    /// The same as a user, at a manager's port.
    convenience init(
        _ process: SimulatedProcess, as user: UserContext, _ request: Request, done: @escaping (Answer) -> Void
    ) {
        self.init(process, ControlConnection(process, as: ContextSource(user)), done)
        connection.sendRequest(request, done: deliverAnswer)
    }

    /// Opens any stream. Its answer is the first reply without a next page, since a watch never ends; the last message
    /// of a stream that is not a request counts as an empty reply.
    convenience init(
        _ process: SimulatedProcess, socket: String, opening: (type: FrameType, body: Bytes),
        done: @escaping (Answer) -> Void
    ) {
        self.init(process, ControlConnection(process, dialling: socket), done)
        var pages = 0
        let stream = connection.openStream { [self] result in
            do throws(Failure) {
                let message = try result.get()
                let reply = try Reply(message)
                if reply != nil { pages += 1 }
                guard message.isLast || reply?.nextPage == PageID.none || pages == Self.maxPages else { return }
                deliverAnswer(.success(reply ?? Reply()))
            } catch {
                deliverAnswer(.failure(error))
            }
        }
        connection.sendFrame(opening.type, stream: stream, flags: opening.type == .request ? .end : [], opening.body)
    }

    private init(_ process: SimulatedProcess, _ connection: ControlConnection, _ done: @escaping (Answer) -> Void) {
        self.process = process
        self.done = done
        self.connection = connection
        // The host may lose power, and then its processes are told nothing.
        process.world.plan(after: Self.timeout) { [self] in deliverAnswer(Self.unknown) }
    }

    private func deliverAnswer(_ answer: Answer) {
        guard let done = done.take() else { return }
        if process.isAlive { connection.closeConnection() }
        done(answer)
    }
}
