import Client
import Linux
import Meanings
import Model
import Platform

/// The connection to the daemon, which may restart at any time.
final class DaemonLink {
    let loop: Loop
    /// A host's gateway has no task.
    let task: TaskID
    private let host: ControlHost
    /// For all requests that have one answer.
    private var shared: ControlConnection?
    private var requests = 0
    private var networks: (reply: Reply, expiry: Moment)?

    static let retryPause = Duration.milliseconds(250)
    /// Swarm's own limit. Docker's clients wait longer.
    private static let timeout = Duration.seconds(20)
    /// Creating, opening or erasing a node takes dozens of durable writes.
    private static let slowLimit = Duration.seconds(600)
    /// Half of the streams that one connection can number.
    private static let connectionRequests = 1 << 30

    init(_ loop: Loop, host: String, task: TaskID) {
        self.loop = loop
        self.task = task
        self.host = ControlHost(host)
    }

    var isOnNode: Bool { if case .socket = host { true } else { false } }

    /// A connection for one stream, which ends when it is closed.
    func openConnection() -> ControlConnection { host.beginDial(loop) }

    func makeRequest(_ operation: Operation, caller: Actor? = nil) -> Request {
        var request = Request(operation, timeout: Self.timeout)
        request.caller = caller
        request.task = task
        return request
    }

    func askDaemon(_ operation: Operation, caller: Actor? = nil, done: @escaping (Result<Reply, Failure>) -> Void) {
        send(makeRequest(operation, caller: caller), until: loop.now + Self.timeout, mayBeDone: false, done)
    }

    /// Each answer about services or tasks needs all networks, which change only with the store's index.
    func listNetworks(at index: Index?, done: @escaping (Result<Reply, Failure>) -> Void) {
        if let (reply, expiry) = networks, reply.index == index, loop.now < expiry { return done(.success(reply)) }
        askDaemon(.listNetworks(ListObjects())) { [self] result in
            // The daemon may enter another cluster, whose indexes start again.
            networks = (try? result.get()).map { ($0, loop.now + .seconds(1)) }
            done(result)
        }
    }

    /// A request that meets a restart is sent again under its ID, so a change is made once.
    private func send(
        _ request: Request, until deadline: Moment, mayBeDone: Bool, _ done: @escaping (Result<Reply, Failure>) -> Void
    ) {
        requests += 1
        if requests % Self.connectionRequests == 0, let used = shared.take() {
            loop.after(Self.slowLimit) { used.closeConnection() }
        }
        // A manager that leaves or is demoted closes the connections that it has served.
        let connection = shared.flatMap { $0.isOpen && !request.actsOnDaemon ? $0 : nil } ?? openConnection()
        if !request.actsOnDaemon { shared = connection }
        let timer = loop.after(request.actsOnDaemon ? Self.slowLimit : Self.timeout + .seconds(10)) {
            connection.closeConnection(Failure(.timedOut, "conclaved does not answer", try: "conclave status"))
        }
        connection.sendRequest(request) { [self] result in
            timer.cancel()
            defer { if request.actsOnDaemon { connection.closeConnection() } }
            guard case .failure(let failure) = result else { return done(result) }
            let isLost = !connection.isOpen || failure == .managerStops
            let mayBeDone = mayBeDone || request.isChange && isLost && connection.receivedBytes > 0
            let restarts = isLost && failure.code != .denied && host.hasStopped(within: ControlHost.restartLimit)
            guard restarts || failure.reason == .askingPeers, !request.actsOnDaemon, loop.now < deadline else {
                let isVerdict = !failure.isPassing && failure.code != .denied
                return done(mayBeDone && !isVerdict ? .failure(.unknownOutcome(why: failure.message)) : result)
            }
            loop.after(Self.retryPause) { self.send(request, until: deadline, mayBeDone: mayBeDone, done) }
        }
    }
}

extension Failure {
    /// Whether a restart of the daemon or a change of leader may be the cause.
    var isPassing: Bool { [.unavailable, .notLeader, .locked, .timedOut].contains(code) }
}
