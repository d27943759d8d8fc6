import Bytes
import Cryptography
import Identity
import Link
import Meanings
import Model
import Platform
import Wire

/// The node behind a link, which supplies keys and decides whether a peer is admitted. Called on the loop; answers at
/// once.
package protocol LinkAuthority: AnyObject {
    var localKey: AgreementKey { get }
    /// Whether this end is a worker, which may send only small frames.
    var isWorker: Bool { get }
    /// The roots against which a dialler's chain is checked; `nil`: this end accepts no diallers.
    var anchor: Anchor? { get }
    /// Whether a connection may go on after its hello.
    func admitsHello(of peer: Peer) -> Bool
    /// The pre-shared key that a hello names, and this end's handshake payload; `nil`: refused.
    func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)?
    /// Checks the identity of the dialled peer, and returns this end's handshake payload.
    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    /// Checks whether the dialling peer may be admitted.
    func authorizeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer) throws(LinkError)
    /// Whether this ephemeral key opens a link for the first time; remembers the key.
    func isFreshOpening(_ ephemeral: Bytes) -> Bool
    /// Dials a link's bulk connection, which is this end's job.
    func dialBulk(beside control: Peer)
    /// Recounts the bytes that a channel holds; called once a second.
    func weighChannel(_ peer: Peer)
}

extension LinkAuthority {
    package var anchor: Anchor? { nil }
    package func admitsHello(of peer: Peer) -> Bool { true }
}

/// A channel over a connection: drives the handshake, records and frames.
///
/// Over a unix socket there is no handshake and there are no records; the peer is known by its credentials.
package final class Peer: ChannelEnd, ConnectionEvents {
    let environment: any Environment
    let connection: any Connection
    var multiplexer: Multiplexer
    var records: Records?
    var handshake: LinkHandshake?
    var hello: LinkHello?
    private(set) weak var authority: (any LinkAuthority)?
    /// Nothing is read while a stage of the handshake runs, so that an unauthenticated peer can't fill memory.
    var isComputing = false {
        didSet { if isComputing { connection.pause() } else { connection.resume() } }
    }
    var inbox: [Bytes] = []
    /// How many more bytes the peer may send; `nil`: any number.
    private var inputAllowance: Int?
    /// Closes the channel, with the reason, once the peer has sent more.
    private var onExcess: (() -> Void)?
    private var isFlushing = false
    /// The queued bytes that may wait for another frame, and the timer that ends their wait.
    private var unhurried: (bytes: Int, timer: any Timer)?
    private(set) var isClosed = false
    var keepalive: (any Timer)?
    /// The bytes that the channel held when it was last weighed.
    var weight = 0
    /// The dialler closes a bulk connection that has had no stream for this long.
    var idleLimit = Duration.seconds(30)
    /// After this long without a stream on a bulk connection, the other end asks the dialler before it opens one.
    var staleLimit = Duration.seconds(20)
    /// The bulk connection beside this one.
    var beside = BulkConnection()
    /// Whether this end dialled.
    let isDialler: Bool
    /// Called once, when the handshake is done.
    package var onOpen: (() -> Void)?
    /// Why the channel failed; `nil`: it has not failed, or it ended with a goodbye.
    private(set) var failure: LinkError?
    /// The reason that the other end gave in its goodbye, if any.
    package private(set) var goodbye: Failure?
    /// The certificate that the peer presented, whether admitted or not.
    var certified: CertifiedNode?
    /// The dialler's chain, checked off the loop together with the handshake's last message.
    var checkedChain: PeerAuthorizer.Chain?
    /// Whether the peer has not been compared with its record yet.
    package internal(set) var isProvisional = false
    /// A joiner's enrolment request, from its handshake.
    var enrol: Enrol?
    /// Whether the peer is a joiner, a locked manager or a holder, which gets no link.
    var isGuest: Bool { hello.map { $0.purpose != .node } ?? false }
    /// The credential with which the peer dialled this end.
    package var provenCredential: Credential? {
        guard let certified, let hello, !isDialler else { return nil }
        return Credential {
            $0.key = certified.key.bytes
            $0.serial = certified.serial
            $0.rootEpoch = certified.rootEpoch
            $0.ticket = hello.handle
            $0.ticketEpoch = hello.epoch
        }
    }
    /// The parameters that the peer sent in its handshake.
    package var parameters = LinkParameters()
    package override var credentials: Credentials? { connection.credentials }
    package override var claimedMember: MemberID? { parameters.member }
    /// The address that the peer named in its handshake; `nil`: none that could be dialled.
    package private(set) lazy var claimedAddress: String? = {
        let text = parameters.address
        guard text.utf8.count <= StoreLimits.addressBytes, text.utf8.allSatisfy({ (0x21...0x7e).contains($0) }),
            case .tcp(let host, let port)? = SocketAddress(text), port != 0, !SocketAddress.isWildcard(host)
        else { return nil }
        return text
    }()
    package var remoteAddress: SocketAddress { connection.peer }

    /// The time limits for a whole handshake and for its hello: the first 32 bytes, which need no key.
    static let handshakeLimit = Duration.seconds(10)
    static let helloLimit = Duration.seconds(2)

    /// The accepting end of a TCP link.
    package init(accept connection: any Connection, environment: any Environment, authority: any LinkAuthority) {
        self.environment = environment
        self.connection = connection
        self.authority = authority
        isDialler = false
        multiplexer = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: environment.time.now)
        handshake = LinkHandshake(accept: authority.localKey)
        super.init()
        localKey = authority.localKey
        startHandshakeTimers()
    }

    /// The dialling end of a TCP link.
    package init(
        dial connection: any Connection, hello: LinkHello, key: SecretBox, environment: any Environment,
        authority: any LinkAuthority
    ) {
        self.environment = environment
        self.connection = connection
        self.authority = authority
        self.hello = hello
        isDialler = true
        multiplexer = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: environment.time.now)
        super.init()
        let local = authority.localKey
        localKey = local
        isComputing = true
        let generator = environment.makeGenerator()
        environment.work.job(
            { () -> LinkHandshake? in
                var generator = generator
                return try? LinkHandshake(dial: hello, key: key, local: local, generator: &generator)
            },
            done: { [self] handshake in
                isComputing = false
                self.handshake = handshake
                guard !isClosed else { return }
                guard self.handshake != nil else { return failChannel(.damaged) }
                writeHandshake()
                feedHandshake()
            })
        startHandshakeTimers()
    }

    /// The accepting end of the control socket.
    package init(control connection: any Connection, environment: any Environment, parameters: LinkParameters) {
        self.environment = environment
        self.connection = connection
        isDialler = false
        multiplexer = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: environment.time.now)
        super.init()
        isOpen = true
        connection.startEvents(self)
        var welcome = Welcome()
        welcome.parameters = parameters
        sendFrame(.welcome, welcome.encoded())
    }

    private func startHandshakeTimers() {
        connection.startEvents(self)
        environment.time.after(Self.helloLimit) { [weak self] in
            if let self, hello == nil { failChannel(.silent) }
        }
        environment.time.after(Self.handshakeLimit) { [weak self] in
            if let self, !isOpen { failChannel(.silent) }
        }
    }

    /// Aborts the connection without a goodbye, to make room for another one.
    func evict() { failChannel(.refused) }

    package override var address: String { "\(connection.peer)" }
    package override var host: String { connection.peer.host ?? address }
    var heldBytes: Int { isClosed ? 0 : multiplexer.heldBytes }
    package var openRequests: Int { multiplexer.openRequests }
    package func pauseReading() { connection.pause() }
    package func resumeReading() { if !isClosed { connection.resume() } }
    /// Bounds what a user with an unknown key may still send.
    package func limitInput(to bytes: Int, onExcess: @escaping () -> Void) {
        inputAllowance = bytes
        self.onExcess = onExcess
    }
    package override var isFull: Bool { multiplexer.isFull }
    package override var queuedBytes: Int { multiplexer.queuedBytes }
    package override var isBulk: Bool { hello?.wantsBulk == true }
    package override func openBulkChannel(_ done: @escaping (ChannelEnd?) -> Void) {
        // A control socket has one connection for everything.
        if hello == nil { done(self) } else { wantBulk(done) }
    }
    package override func openStream() -> UInt32 { multiplexer.openStream() }
    package override func heldBytes(of stream: UInt32) -> Int { multiplexer.heldBytes(of: stream) }
    package override func closeStream(_ stream: UInt32) { multiplexer.closeStream(stream) }

    package override func sendFrame(_ type: FrameType, stream: UInt32 = 0, flags: FrameFlags = [], _ body: Bytes) {
        guard isOpen, !isClosed else { return }
        multiplexer.queueMessage(type, stream: stream, flags: flags, body)
        flushSoon()
    }

    /// Sends a frame together with the next one, or after a millisecond. Frames keep their order.
    package func sendFrameUnhurried(_ type: FrameType, _ body: Bytes) {
        guard isOpen, !isClosed, multiplexer.queuedBytes == 0 else { return sendFrame(type, body) }
        multiplexer.queueMessage(type, stream: 0, body)
        let timer = environment.time.after(.milliseconds(1)) { [weak self] in self?.flushFrames() }
        unhurried = (multiplexer.queuedBytes, timer)
    }

    /// Writes the queued frames without waiting for the end of the turn.
    package func flushNow() {
        guard isOpen, multiplexer.queuedBytes > 0 else { return }
        flushFrames()
        connection.flushNow()
    }

    package override func returnCredit(_ bytes: Int, of stream: UInt32) {
        guard isOpen, !isClosed else { return }
        multiplexer.returnCredit(bytes, of: stream)
        flushSoon()
    }

    package override func closeChannel(_ failure: Failure? = nil) {
        guard !isClosed else { return }
        if isOpen {
            sendFrame(.goodbye, Goodbye { $0.failure = failure }.encoded())
            flushFrames()
        }
        connection.close()
        finishClosing()
    }
}

// MARK: - Bytes

extension Peer {
    package func bytesReceived(_ bytes: Bytes) {
        guard !isClosed else { return }
        guard isOpen else {
            let waiting = inbox.reduce(bytes.count) { $0 + $1.count }
            guard waiting <= handshake?.maxBytes ?? 0 else { return failChannel(.tooLarge) }
            inbox.append(bytes)
            return feedHandshake()
        }
        inputAllowance? -= bytes.count
        if let onExcess, inputAllowance ?? 0 < 0 { return onExcess() }
        do throws(LinkError) {
            var plain = bytes
            if let opened = try records?.open(bytes) { plain = opened }
            guard !plain.isEmpty else { return }
            for message in try multiplexer.receiveBytes(plain, at: environment.time.now) {
                switch message.type {
                case _ where isClosed: message.wipeSecret()
                case .goodbye:
                    goodbye = (try? Goodbye.decode(message.body))?.failure
                    connection.close()
                    finishClosing()
                case .welcome: checkClient(welcome: message.body)
                case .dialBulk: receivedDialBulk()
                default: onMessage?(message)
                }
            }
            // A pong or a credit may have been queued.
            if multiplexer.queuedBytes > unhurried?.bytes ?? 0 { flushSoon() }
        } catch {
            failChannel(error)
        }
    }

    /// A task's gateway keeps its version for as long as the task runs, so only the control socket refuses old clients.
    private func checkClient(welcome: Bytes) {
        guard socket == .control, let refusal = (try? Welcome.decode(welcome))?.parameters?.refusalOfClient else {
            return
        }
        closeChannel(refusal)
    }

    package func receivedEnd() { failChannel(.cut) }

    package func writesDrained() { flushFrames() }

    package func connectionClosed(_ reason: CloseReason) {
        if failure == nil, !isClosed { failure = .cut }
        finishClosing()
    }

    func flushSoon() {
        guard !isFlushing else { return }
        isFlushing = true
        environment.time.atEndOfTurn { [weak self] in
            self?.isFlushing = false
            self?.flushFrames()
        }
    }

    private func flushFrames() {
        unhurried.take()?.timer.cancel()
        guard !isClosed else { return }
        do throws(LinkError) {
            if let failure = multiplexer.failure { throw failure }
            // Consensus frames can overtake what is queued here, but not what the connection already has.
            while connection.pendingBytes < Multiplexer.aheadBytes {
                let pieces = multiplexer.takeFrames(Multiplexer.aheadBytes - connection.pendingBytes)
                guard !pieces.isEmpty else { return }
                if let sealed = try records?.seal(pieces) {
                    connection.write([sealed])
                } else {
                    for piece in pieces { writePiece(piece) }
                }
            }
        } catch {
            failChannel(error)
        }
    }

    private func writePiece(_ piece: Multiplexer.Piece) {
        if piece.isSecret { connection.write(wiping: [piece.bytes]) } else { connection.write([piece.bytes]) }
    }

    func failChannel(_ error: LinkError) {
        guard !isClosed else { return }
        failure = error
        // An unauthenticated peer learns nothing; an admitted one may be notified that it broke the framing.
        if isOpen {
            switch error {
            case .malformed(let what):
                return closeChannel(Failure(.invalid, "an invalid frame was received", why: what))
            case .exceeded(let limit): return closeChannel(Failure(.invalid, "\(limit)"))
            default: break
            }
        }
        connection.abort()
        finishClosing()
    }

    private func finishClosing() {
        guard !isClosed else { return }
        isClosed = true
        isOpen = false
        keepalive?.cancel()
        handshake = nil
        multiplexer.discardBuffers()
        closeBulk()
        let closed = onClosed
        onClosed = nil
        onMessage = nil
        onOpen = nil
        // The handler never runs inside the call that noticed the end. The peer stays alive until then, even if its
        // owner has released it.
        environment.time.atEndOfTurn { [self] in withExtendedLifetime(self) { closed?() } }
    }
}

/// The authority of an end that only dials, for one answer: a joiner or a locked manager.
package protocol GuestAuthority: LinkAuthority {}

extension GuestAuthority {
    package var isWorker: Bool { false }
    package func answerHello(_ hello: LinkHello) -> (SecretBox, ResponderPayload)? { nil }
    package func isFreshOpening(_ ephemeral: Bytes) -> Bool { false }
    package func dialBulk(beside control: Peer) {}
    package func weighChannel(_ peer: Peer) {}

    package func authorizeInitiator(_ payload: InitiatorPayload, key: PublicKey, hello: LinkHello, peer: Peer)
        throws(LinkError)
    {
        throw .refused
    }
}
