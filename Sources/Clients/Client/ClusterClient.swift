import Linux
import Meanings
import Model
import Wire

/// A client of a daemon's control socket that waits for each answer. For one thread.
///
/// Each client has an event loop that lasts until the process ends: make one and keep it.
///
/// `README.md` in this folder shows a whole program. To keep many requests in flight, use `ControlConnection`.
public final class ClusterClient {
    package let loop = Loop()
    package private(set) var connection: ControlConnection
    /// How long the daemon may try to answer each request.
    package var timeout: Duration
    private let hosts: [ControlHost]
    /// The index in `hosts` of the daemon that is connected.
    private var hostIndex: Int
    /// Whether a daemon that has just stopped is waited for.
    private let awaitsRestart: Bool
    /// Messages that have come and were not taken yet.
    private var inbox: [FramedMessage] = []
    /// How long this end has waited without hearing from the daemon, not counting time spent stopped or blocked.
    private var silence = Duration.zero

    private static let pingPause = Duration.seconds(2)
    private static let retryPause = Duration.milliseconds(50)
    private static let resumePause = Duration.milliseconds(200)
    private static let unanswered = Failure(
        .timedOut, "the daemon did not answer in time", why: "it may still be doing what was asked",
        try: "conclave status, or a longer --timeout")

    /// Connects to a daemon; waits for up to 15 s for one that is restarting.
    ///
    /// - Parameters:
    ///   - host: `unix:///path`, a path, `ssh://[user@]host[:port]`, or `context://NAME` for a context of `conclave
    ///     login`; `context://` takes the one in `CONCLAVE_CREDENTIAL`. Several managers of one cluster, separated by
    ///     commas, are tried in turn.
    ///   - timeout: how long the daemon may try to answer each request; at most 10 minutes.
    /// - Throws: `Failure` with code `unavailable` when no daemon listens, `denied` when this user lacks permission, and
    ///   `invalid` for a host that has none of those forms.
    public init(
        host: String = "unix:///run/conclave/control.sock", timeout: Duration = .seconds(30), awaitsRestart: Bool = true
    ) throws(Failure) {
        self.timeout = timeout
        self.awaitsRestart = awaitsRestart
        hosts = ControlHost.list(host)
        (hostIndex, connection) = try Self.dial(hosts, from: 0, loop, until: awaitsRestart ? .now + timeout : .now)
    }

    /// Connects as the user of a context that is not saved.
    package init(as context: UserContext, timeout: Duration) throws(Failure) {
        self.timeout = timeout
        awaitsRestart = true
        hosts = [.user(ContextSource(context))]
        (hostIndex, connection) = try Self.dial(hosts, from: 0, loop, until: .now)
    }

    /// A client for a program that outlives the daemon, and starts without it: `reconnectIfLost` dials.
    package init(undialled host: String, timeout: Duration) {
        self.timeout = timeout
        awaitsRestart = false
        hosts = ControlHost.list(host)
        hostIndex = 0
        connection = ControlConnection(loop, dialling: "")
    }

    deinit {
        for message in inbox { message.wipeSecret() }
        connection.closeConnection()
    }

    /// Dials again if the connection was lost, as after a restart of the daemon.
    package func reconnectIfLost() throws(Failure) {
        guard !connection.isOpen else { return }
        try reconnect(until: .now)
    }

    private func reconnect(until deadline: ContinuousClock.Instant) throws(Failure) {
        connection.closeConnection()
        // The new connection numbers its streams from the start.
        for message in inbox { message.wipeSecret() }
        inbox = []
        (hostIndex, connection) = try Self.dial(hosts, from: hostIndex + 1, loop, until: deadline)
    }

    /// Tries each host once, and again until `deadline` while one of them is restarting.
    ///
    /// - Throws: the failure of the host that was tried first.
    private static func dial(
        _ hosts: [ControlHost], from first: Int, _ loop: Loop, until deadline: ContinuousClock.Instant
    ) throws(Failure) -> (Int, ControlConnection) {
        while true {
            var failures: [Failure] = []
            for hostIndex in (first..<first + hosts.count).map({ $0 % hosts.count }) {
                do throws(Failure) { return (hostIndex, try hosts[hostIndex].dial(loop)) } catch {
                    guard error.code == .unavailable else { throw error }
                    failures.append(error)
                }
            }
            guard .now < deadline, hosts.contains(where: { $0.hasStopped(within: ControlHost.restartLimit) }) else {
                throw failures[0]
            }
            _ = loop.run(until: { false }, limit: retryPause)
        }
    }

    /// Sends a request and waits for the reply; the pages of a list are joined. `proto/README.md` §4.
    ///
    /// If the daemon stops meanwhile, the request goes to the next host, or to the restarted daemon. It keeps its ID, so
    /// a change is made once.
    ///
    /// - Parameter stale: the daemon may answer a read from its own copy, without asking the leader.
    /// - Throws: the failure in the reply, or the connection's. After `unknownOutcome` or `timedOut`, a change may have
    ///   been made.
    @discardableResult
    public func sendRequest(_ operation: Operation, stale: Bool = false) throws(Failure) -> Reply {
        let request = try makeRequest(operation, stale: stale)
        let deadline = ContinuousClock.now + timeout
        var mayBeDone = false
        while true {
            var isSent = false
            do throws(Failure) {
                try refuseOldCluster(before: request)
                isSent = true
                var pages: [Reply] = []
                try replies(on: openRequestStream(request, flags: .end), until: answerIsDue) { pages.append($0) }
                return Reply(pages: pages, of: operation)
            } catch {
                let isLost = !connection.isOpen
                if isLost, isSent, request.isChange, !request.actsOnDaemon { mayBeDone = true }
                if !request.actsOnDaemon, .now < deadline, isLost && error.code != .denied || isLockedBriefly(error) {
                    _ = loop.run(until: { false }, limit: Self.retryPause)
                    if (try? reconnect(until: awaitsRestart ? deadline : .now)) != nil { continue }
                }
                // These failures are not the store's verdict on the earlier attempt.
                guard mayBeDone, isLost || [.unavailable, .locked, .denied].contains(error.code) else { throw error }
                throw .unknownOutcome(why: ControlConnection.lost.message)
            }
        }
    }

    /// Whether the failure comes from a manager that has just restarted, and that its peers are about to unlock.
    private func isLockedBriefly(_ failure: Failure) -> Bool {
        awaitsRestart && failure.reason == .askingPeers
    }

    /// Throws if the cluster is too old for this client. Every request does this by itself; a command that opens a stream
    /// which an old cluster would misread calls it first.
    package func refuseOldCluster() throws(Failure) {
        try refuseOldCluster(before: Request { [timeout] in $0.timeoutMilliseconds = timeout.milliseconds })
    }

    private func refuseOldCluster(before request: Request) throws(Failure) {
        var isDone = false
        var refusal: Failure?
        connection.refuseOldCluster(before: request) {
            refusal = $0
            isDone = true
        }
        guard isDone || loop.run(until: { isDone }, limit: answerTimeout) else { throw Self.unanswered }
        if let refusal { throw refusal }
    }

    func makeRequest(_ operation: Operation, stale: Bool) throws(Failure) -> Request {
        var request = Request(operation, timeout: timeout)
        request.stale = stale
        guard hosts.count == 1 || !request.actsOnDaemon else {
            throw Failure(
                .invalid, "this command acts on one node, but several hosts are given",
                try: "--host with that node alone")
        }
        return request
    }

    /// What the daemon knows without asking the leader.
    package func localStatus() throws(Failure) -> ClusterStatus {
        guard case .status(let status)? = try sendRequest(.getStatus(GetStatus { $0.local = true })).result else {
            throw .unexpected
        }
        return status
    }

    /// Sends a request and passes each of its replies to `body`, such as the events of `watchEvents`.
    ///
    /// - Parameter deadline: for the next reply, evaluated again for each; `nil`: for as long as the daemon answers pings.
    /// - Throws: the failure from a reply, the connection or `body`.
    package func replies(
        to operation: Operation, stale: Bool = false, until deadline: @autoclosure () -> Moment? = nil,
        _ body: (Reply) throws(Failure) -> Void
    ) throws(Failure) {
        let request = try makeRequest(operation, stale: stale)
        try refuseOldCluster(before: request)
        try replies(on: openRequestStream(request, flags: .end), until: deadline(), body)
    }

    private func replies(
        on stream: UInt32, until deadline: @autoclosure () -> Moment?, _ body: (Reply) throws(Failure) -> Void
    ) throws(Failure) {
        while true {
            let message = try nextMessage(stream, until: deadline())
            if let reply = try Reply(message) { try body(reply) }
            if message.isLast { return }
        }
    }

    /// The daemon times out by itself; this end waits a little longer, to receive that failure.
    private var answerTimeout: Duration { timeout + .seconds(5) }
    var answerIsDue: Moment { loop.now + answerTimeout }
}

// MARK: - Streams

extension ClusterClient {
    /// Opens a stream whose messages `nextMessage` returns.
    package func openStream() -> UInt32 {
        // The connection's own failure is read from `connection.failure`, after the messages that came before it.
        connection.openStream { [weak self] in if case .success(let message) = $0 { self?.inbox.append(message) } }
    }

    func openRequestStream(_ request: Request, flags: FrameFlags) -> UInt32 {
        let stream = openStream()
        connection.sendFrame(.request, stream: stream, flags: flags, request.encodedForWiping())
        return stream
    }

    /// Reads a stream, and reads it again whenever it breaks off: at the next host, or at the daemon once that is back.
    ///
    /// - Parameters:
    ///   - read: calls its argument for each message, and skips what an earlier call has read.
    ///   - interrupted: called once for each outage.
    /// - Throws: the last failure, once an outage has lasted for `timeout`.
    func followStream(
        _ read: (_ heard: () -> Void) throws(Failure) -> Void, interrupted: (Failure) throws(Failure) -> Void
    ) throws(Failure) {
        var deadline: ContinuousClock.Instant?
        while true {
            var isHeard = false
            var wasOpen = false
            do throws(Failure) {
                try reconnectIfLost()
                wasOpen = true
                return try read { isHeard = true }
            } catch {
                guard [.unavailable, .notLeader, .locked].contains(error.code) else { throw error }
                // A stream that delivered no message also counts as started, if it stayed open until its daemon went
                // away.
                if isHeard || wasOpen && !connection.isOpen && connection.receivedBytes > 0 {
                    deadline = .now + timeout
                    try interrupted(error)
                }
                guard let deadline, .now < deadline else { throw error }
                if !isHeard, hosts.count > 1 { connection.closeConnection() }
                _ = loop.run(until: { false }, limit: Self.resumePause)
            }
        }
    }

    /// Whether `nextMessage` would not wait.
    func hasMessage(on stream: UInt32) -> Bool { connection.failure != nil || inbox.contains { $0.stream == stream } }

    /// Waits for the next message of a stream; without a deadline, for as long as the daemon answers pings.
    package func nextMessage(_ stream: UInt32, until deadline: Moment?) throws(Failure) -> FramedMessage {
        while true {
            if let hostIndex = inbox.firstIndex(where: { $0.stream == stream }) {
                silence = .zero
                return inbox.remove(at: hostIndex)
            }
            if let failure = connection.failure { throw failure }
            if let deadline, loop.now >= deadline { throw Self.unanswered }
            let received = connection.receivedBytes
            let limit = deadline.map { min($0 - loop.now + .milliseconds(1), .seconds(3600)) } ?? Self.pingPause
            let isWoken = loop.run(until: { [self] in hasMessage(on: stream) }, limit: limit)
            if connection.receivedBytes != received { silence = .zero }
            if deadline == nil, !isWoken { try pingDaemon() }
        }
    }

    /// Like `nextMessage` without a deadline; `nil`: `isInterrupted`, which is asked ten times a second, has become true.
    package func nextMessage(_ stream: UInt32, unless isInterrupted: () -> Bool) throws(Failure) -> FramedMessage? {
        var received = connection.receivedBytes
        var quiet = Duration.zero
        while !isInterrupted() {
            let pause = Duration.milliseconds(100)
            if hasMessage(on: stream) || loop.run(until: { [self] in hasMessage(on: stream) }, limit: pause) {
                return try nextMessage(stream, until: nil)
            }
            if exchange(&received, with: connection.receivedBytes) != received { silence = .zero }
            quiet += pause
            if quiet >= Self.pingPause {
                quiet = .zero
                try pingDaemon()
            }
        }
        return nil
    }

    /// Gives a stream up, and wipes its messages that were not taken.
    package func closeStream(_ stream: UInt32) {
        connection.closeStream(stream)
        for message in inbox where message.stream == stream { message.wipeSecret() }
        inbox.removeAll { $0.stream == stream }
    }

    private func pingDaemon() throws(Failure) {
        silence += Self.pingPause
        guard silence <= answerTimeout else {
            throw Failure(
                .timedOut, "the daemon has stopped answering", why: "its process is stopped, or waits for its disk",
                try: "a longer --timeout")
        }
        connection.sendFrame(.ping, stream: 0, Ping().encoded())
    }
}

extension ControlConnection {
    /// Dials, and runs `loop` until the connection is open.
    ///
    /// - Throws: the connection's `failure`.
    package convenience init(_ loop: Loop, socket: String) throws(Failure) {
        self.init(loop, dialling: socket)
        _ = loop.run(until: { !isDialling }, limit: Self.dialTimeout + .seconds(1))
        if isDialling { closeConnection(Self.dialFailure(socket, why: "no answer")) }
        if let failure { throw failure }
    }
}
