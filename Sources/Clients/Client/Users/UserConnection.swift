import Bytes
import Cryptography
import Identity
import Link
import Model
import Platform
import Wire

/// A user's connection to a manager: the handshake, and then the sealed records that carry a control socket's frames.
final class UserConnection {
    /// The facts that the handshake established.
    struct Greeting {
        var isLeaderless: Bool
        /// The digest of the root above the manager's certificate.
        var root: Bytes
        /// The feature level that the manager offers.
        var level: UInt32
    }

    private let wire: any Connection
    private let context: UserContext
    private let time: any Time
    private var handshake: LinkHandshake?
    private var records: Records?
    private var opened: ((Result<Greeting, Failure>) -> Void)?
    private weak var events: (any ConnectionEvents)?
    /// The bytes that arrived between the end of the handshake and `startEvents`.
    private var early: [Bytes] = []
    private var end: CloseReason?

    static let turnedAway = Failure(
        .unavailable, "it closed the connection: it is locked, is not a manager of this cluster, or has no users")

    /// - Parameter opened: called once, never inside this call.
    init(
        over wire: any Connection, _ context: UserContext, key: AgreementKey, _ time: any Time,
        opened: @escaping (Result<Greeting, Failure>) -> Void
    ) {
        self.wire = wire
        self.context = context
        self.time = time
        self.opened = opened
        var generator = SecureGenerator()
        handshake = try? LinkHandshake(
            dial: UserLink.hello, key: UserLink.sharedKey(of: context.clusterID), local: key, generator: &generator)
        wire.startEvents(self)
        wire.write(handshake?.takeOutput() ?? [])
    }

    private func continueHandshake(_ bytes: Bytes) throws(LinkError) {
        guard case .responder(let payload, let key)? = try handshake?.receiveHandshakeBytes(bytes) else { return }
        let root: Bytes
        do throws(IdentityError) {
            root = try UserLink.checkManager(payload, key: key, for: context, at: time.wallClock)
        } catch {
            throw .unauthorised("it is not trusted: \(error)")
        }
        let established = try handshake?.acceptResponder(
            InitiatorPayload { $0.parameters = ControlConnection.parameters })
        wire.write(handshake?.takeOutput() ?? [])
        handshake = nil
        records = established?.records
        if let rest = established?.rest, !rest.isEmpty { bytesReceived(rest) }
        let level = payload.parameters?.level ?? 0
        opened.take()?(.success(Greeting(isLeaderless: payload.isLeaderless, root: root, level: level)))
    }

    private func fail(_ why: String) {
        opened.take()?(.failure(Failure(.unavailable, why)))
        wire.abort()
    }
}

extension UserConnection: ConnectionEvents {
    func bytesReceived(_ bytes: Bytes) {
        do throws(LinkError) {
            guard let plain = try records?.open(bytes) else { return try continueHandshake(bytes) }
            if let events { events.bytesReceived(plain) } else { early.append(plain) }
        } catch {
            fail("\(error)")
        }
    }

    func receivedEnd() { wire.abort() }
    func writesDrained() { events?.writesDrained() }

    func connectionClosed(_ reason: CloseReason) {
        opened.take()?(.failure(Self.turnedAway))
        end = reason
        events?.connectionClosed(reason)
    }
}

extension UserConnection: Connection {
    var peer: SocketAddress { wire.peer }
    var credentials: Credentials? { nil }
    var pendingBytes: Int { wire.pendingBytes }
    var unreadBytes: Int { wire.unreadBytes }

    func startEvents(_ events: any ConnectionEvents) {
        self.events = events
        for bytes in exchange(&early, with: []) { events.bytesReceived(bytes) }
        if let end { events.connectionClosed(end) }
    }

    func write(_ pieces: [Bytes]) {
        guard let sealed = try? records?.seal(pieces) else { return wire.abort() }
        wire.write([sealed])
    }

    func write(wiping pieces: [Bytes]) {
        write(pieces)
        for piece in pieces { piece.wipe() }
    }

    func pause() { wire.pause() }
    func resume() { wire.resume() }
    func flushNow() { wire.flushNow() }
    func endWriting() { wire.endWriting() }
    func close() { wire.close() }
    func abort() { wire.abort() }
}
