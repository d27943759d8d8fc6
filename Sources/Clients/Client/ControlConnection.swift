import Bytes
import Cryptography
import Glibc
import Link
import Meanings
import Model
import Platform
import Wire

/// The client's end of a daemon's control socket. It never waits, so many can share one loop, real or simulated.
///
///     dialling ──connected──▶ open ──goodbye, a broken frame, the end of the socket──▶ closed
///         └───────────────────────────refused─────────────────────────────────────────────┘
package final class ControlConnection {
    /// Gets each message of one stream. If the connection closes before the last one, it gets that failure.
    package typealias Receiver = (Result<FramedMessage, Failure>) -> Void

    private enum State {
        case dialling
        case open(any Connection)
        case closed(Failure)
    }

    static let dialTimeout = Duration.seconds(5)
    private static let watchPause = Duration.seconds(2)
    private static let mostUnansweredPings = 3
    package static let lost = Failure(.unavailable, "the connection to the daemon was lost")
    static var parameters: LinkParameters {
        LinkParameters {
            $0.version = 1
            $0.level = FeatureLevel.own
        }
    }
    private static var welcome: Welcome { Welcome { $0.parameters = parameters } }

    private let time: any Time
    private var state = State.dialling
    private var multiplexer: Multiplexer
    private var receivers: [UInt32: Receiver] = [:]
    private var welcomed: ((Welcome) -> Void)?
    /// Makes the failure that replaces a manager's refusal of this connection's key.
    private var explainUnknownKey: (() -> Failure?)?
    package private(set) var oldClusterCheck = OldClusterCheck()
    /// The checks that go on once the daemon has greeted, or the connection has closed.
    private var awaitingGreeting: [() -> Void] = []
    /// Grows while the daemon is alive: answers to pings count too.
    package private(set) var receivedBytes = 0

    /// Dials; frames that are sent before the connection is open wait for it.
    ///
    /// - Parameter host: `unix:///path`, or a path.
    package init(_ world: some Sockets & Time, dialling host: String) {
        time = world
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: world.now)
        guard let address = SocketAddress(host), case .unix = address else {
            let advice = "--host unix:///run/conclave/control.sock"
            state = .closed(Failure(.invalid, "\(host) is not the path of a control socket", try: advice))
            return
        }
        sendFrame(.welcome, stream: 0, Self.welcome.encoded())
        world.connect(address, timeout: Self.dialTimeout) { [self] in dialEnded($0, host) }
    }

    /// Dials a manager's port as the user of a context.
    package init(_ world: some Sockets & Time, as source: ContextSource) {
        time = world
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: world.now)
        multiplexer.sentFrameBytes = Limits.workerFrameBytes
        do throws(Failure) {
            let context = try source.readContext()
            guard let secret = context.secret else { throw .keyUnknown }
            ManagerSearch.findManager(
                for: context, key: AgreementKey(secret: secret), from: source, world
            ) { [self] in
                switch $0 {
                case .failure(let failure): closeConnection(failure)
                case .success(let found):
                    source.noteConnection(to: found.address)
                    welcomed = { source.learn($0.managers, root: found.greeting.root, beside: context) }
                    explainUnknownKey = { source.endedSignIn(of: context) }
                    dialEnded(.success(found.connection), found.address)
                    daemonGreeted(level: found.greeting.level)
                    if context.addresses.count > 1 { watchManager() }
                }
            }
        } catch {
            state = .closed(error)
        }
    }

    /// Speaks over a connection that leads to a control socket in some other way.
    init(_ time: any Time, over connection: any Connection) {
        self.time = time
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: time.now)
        sendFrame(.welcome, stream: 0, Self.welcome.encoded())
        dialEnded(.success(connection), "")
    }

    var isDialling: Bool { if case .dialling = state { true } else { false } }
    /// Why the connection is closed; `nil`: it is not.
    package var failure: Failure? { if case .closed(let failure) = state { failure } else { nil } }
    package var isOpen: Bool { failure == nil }

    /// Closes at once; every open stream gets `failure`.
    package func closeConnection(_ failure: Failure = lost) {
        guard isOpen else { return }
        if case .open(let connection) = state { connection.abort() }
        state = .closed(failure)
        multiplexer.discardBuffers()
        let all = receivers
        receivers = [:]
        for stream in all.keys.sorted() { all[stream]?(.failure(failure)) }
        for resume in exchange(&awaitingGreeting, with: []) { resume() }
    }

    /// Leaves a manager that hangs, or whose packets are lost, so that the next dial finds another. It counts pauses, not
    /// time, since a client's loop does not always run.
    private func watchManager(unanswered: Int = 0) {
        guard case .open(let connection) = state else { return }
        guard unanswered <= Self.mostUnansweredPings else { return closeConnection() }
        // A large request that is still going out is a sign of life too.
        let before = (receivedBytes, connection.pendingBytes)
        if unanswered > 0 { sendFrame(.ping, stream: 0, Ping().encoded()) }
        time.after(Self.watchPause) { [weak self] in
            guard let self else { return }
            let isSilent = !receivers.isEmpty && receivedBytes == before.0 && connection.pendingBytes >= before.1
            watchManager(unanswered: isSilent ? unanswered + 1 : 0)
        }
    }

    private func dialEnded(_ result: Result<any Connection, SystemError>, _ host: String) {
        switch result {
        case .success(let connection) where isDialling:
            state = .open(connection)
            connection.startEvents(self)
            flushFrames()
        case .success(let connection): connection.abort()
        case .failure(let error) where error.code == EACCES || error.code == EPERM:
            closeConnection(
                Failure(
                    .denied, "permission denied while trying to connect to the Conclave daemon at \(host)",
                    why: "that socket is for root, who may do everything",
                    try:
                        "conclave login with an invitation, or sudo; the manual's page Users/Team/AddUser.md has the steps"
                ))
        case .failure(let error): closeConnection(Self.dialFailure(host, why: error.detail))
        }
    }

    static func dialFailure(_ host: String, why: String) -> Failure {
        Failure(
            .unavailable, "Cannot connect to the Conclave daemon at \(host)", why: why,
            try:
                "start conclaved, or give the path of its socket with --host; from a laptop or CI: conclave login, conclave context use, or CONCLAVE_CREDENTIAL"
        )
    }
}

// MARK: - Requests

extension ControlConnection {
    /// Sends a request, which may have been sent before with the same ID. The pages of a list are joined.
    ///
    /// - Parameter done: called once, also when the connection is lost.
    package func sendRequest(_ request: Request, done: @escaping (Result<Reply, Failure>) -> Void) {
        refuseOldCluster(before: request) { [self] refusal in
            if let refusal { done(.failure(refusal)) } else { sendCheckedRequest(request, done: done) }
        }
    }

    private func sendCheckedRequest(_ request: Request, done: @escaping (Result<Reply, Failure>) -> Void) {
        let operation = request.operation
        var pages: [Reply] = []
        var isDone = false
        let stream = openStream { result in
            guard !isDone else { return }
            do throws(Failure) {
                let message = try result.get()
                if let reply = try Reply(message) { pages.append(reply) }
                guard message.isLast else { return }
                guard !pages.isEmpty else { throw .unexpected }
                isDone = true
                done(.success(Reply(pages: pages, of: operation)))
            } catch {
                isDone = true
                done(.failure(error))
            }
        }
        sendFrame(.request, stream: stream, flags: .end, request.encodedForWiping())
    }
}

extension Request {
    /// A request with a fresh ID.
    package init(_ operation: Operation, timeout: Duration) {
        var generator = SystemRandomNumberGenerator()
        self.init()
        id = RequestID(random: &generator)
        timeoutMilliseconds = timeout.milliseconds
        self.operation = operation
    }
}

extension Reply {
    /// The reply in a message of a request's stream; `nil`: the message is of another type.
    ///
    /// - Throws: the failure that the message or the reply carries.
    package init?(_ message: FramedMessage) throws(Failure) {
        if message.flags.contains(.error) {
            throw (try? Failure.decode(message.body)) ?? Failure(.unspecified, "the daemon refused the request")
        }
        guard message.type == .reply else { return nil }
        guard let reply = try? Reply.decode(wiping: message.body, elements: .max) else { throw .unexpected }
        if let failure = reply.failure { throw failure }
        self = reply
    }
}

// MARK: - Old clusters

extension ControlConnection {
    /// Carries out the `OldClusterCheck` for a request.
    ///
    /// - Parameter done: called once, perhaps inside this call; `nil`: the request may be sent.
    func refuseOldCluster(before request: Request, done: @escaping (Failure?) -> Void) {
        guard OldClusterCheck.applies(to: request) else { return done(nil) }
        continueCheck(oldClusterCheck.firstStep, before: request, done)
    }

    private func continueCheck(
        _ step: OldClusterCheck.Step, before request: Request, _ done: @escaping (Failure?) -> Void
    ) {
        switch step {
        case .pass: done(nil)
        case .refuse(let refusal): done(refusal)
        case .awaitGreeting:
            guard isOpen else { return done(failure) }
            awaitingGreeting.append { [self] in continueCheck(oldClusterCheck.firstStep, before: request, done) }
        case .ask(let question):
            var asking = Request()
            asking.id = RequestID(high: time.random(), low: time.random())
            asking.timeoutMilliseconds = request.timeoutMilliseconds
            asking.caller = request.caller
            asking.operation = .getStatus(question)
            sendCheckedRequest(asking) { [self] result in
                do throws(Failure) {
                    guard case .status(let status)? = try result.get().result else { throw .unexpected }
                    continueCheck(oldClusterCheck.nextStep(after: question, answeredBy: status), before: request, done)
                } catch {
                    done(error)
                }
            }
        }
    }

    private func daemonGreeted(level: UInt32) {
        oldClusterCheck.daemonGreeted(level: level)
        for resume in exchange(&awaitingGreeting, with: []) { resume() }
    }
}

// MARK: - Streams

extension ControlConnection {
    /// Opens a stream; its first frame says what it is for. On a closed connection `receiver` is called at once.
    package func openStream(_ receiver: @escaping Receiver) -> UInt32 {
        let stream = multiplexer.openStream()
        if let failure { receiver(.failure(failure)) } else { receivers[stream] = receiver }
        return stream
    }

    /// Queues a message. The body of a secret type belongs to the connection from now on, which wipes it.
    package func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags = [], _ body: Bytes) {
        guard isOpen, body.count <= Limits.messageBytes else {
            if type.isSecret { body.wipe() }
            // Answered here as a daemon would answer, if so large a request could be sent.
            let failure = Failure(
                .invalid, "the request has \(body.count) bytes; at most \(Limits.messageBytes) are allowed",
                try: "put large data into a config")
            multiplexer.closeStream(stream)
            return deliverMessage(FramedMessage(failure, stream: stream))
        }
        multiplexer.queueMessage(type, stream: stream, flags: flags, body)
        flushFrames()
    }

    /// Lets the daemon send `bytes` more of a stream's data.
    package func returnCredit(_ bytes: Int, of stream: UInt32) {
        multiplexer.returnCredit(bytes, of: stream)
        flushFrames()
    }

    /// Bytes of a stream that wait for the daemon's credit.
    package func heldBytes(of stream: UInt32) -> Int { multiplexer.heldBytes(of: stream) }

    package func closeStream(_ stream: UInt32) {
        multiplexer.closeStream(stream)
        receivers[stream] = nil
    }

    private func deliverMessage(_ message: FramedMessage) {
        if message.type == .welcome, let welcome = try? Welcome.decode(message.body) {
            welcomed.take()?(welcome)
            daemonGreeted(level: welcome.parameters?.level ?? 0)
        }
        if message.type == .goodbye {
            let reason = (try? Goodbye.decode(message.body))?.failure
            let explained = reason?.code == .denied ? explainUnknownKey?() : nil
            return closeConnection(explained ?? reason ?? Failure(.unavailable, "the daemon ended the connection"))
        }
        guard let receiver = receivers[message.stream] else { return message.wipeSecret() }
        if message.isLast { receivers[message.stream] = nil }
        // A manager welcomes every key that it knows, so an answer before the welcome refuses the key.
        if welcomed != nil, let failure = explainUnknownKey?() {
            return receiver(.success(FramedMessage(failure, stream: message.stream)))
        }
        receiver(.success(message))
    }

    private func flushFrames() {
        guard case .open(let connection) = state else { return }
        while connection.pendingBytes < 1 << 20 {
            let pieces = multiplexer.takeFrames(256 * 1024)
            if pieces.isEmpty { return }
            for piece in pieces {
                if piece.isSecret { connection.write(wiping: [piece.bytes]) } else { connection.write([piece.bytes]) }
            }
        }
    }
}

extension ControlConnection: ConnectionEvents {
    package func bytesReceived(_ bytes: Bytes) {
        receivedBytes &+= bytes.count
        guard let messages = try? multiplexer.receiveBytes(bytes, at: time.now) else { return closeConnection() }
        for message in messages { deliverMessage(message) }
        flushFrames()
    }

    package func receivedEnd() { closeConnection() }
    package func writesDrained() { flushFrames() }
    package func connectionClosed(_ reason: CloseReason) { closeConnection() }
}
