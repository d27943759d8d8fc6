import Bytes
import Cryptography
import Link
import Meanings
import Model
import Platform
import Wire

/// One end of a channel that carries frames: over a connection (`Peer`), or inside this process (`LocalChannelEnd`).
package class ChannelEnd {
    /// Unique in this process; never reused.
    package let number: UInt64
    /// The node at the other end; `.none` on the control socket.
    package var node = NodeID.none
    package var role = Role.unspecified
    /// Whether this is a bulk connection, which carries only snapshots and streams to tasks.
    package var isBulk: Bool { false }
    package var onMessage: ((FramedMessage) -> Void)?
    /// Called once, when the channel has closed.
    package var onClosed: (() -> Void)?
    package var isOpen = false

    private static nonisolated(unsafe) var last: UInt64 = 0

    init() {
        // Only the loop's thread creates channels.
        unsafe Self.last += 1
        number = unsafe Self.last
    }

    /// The address of the other end, for people.
    package var address: String { "" }
    /// The address without its TCP port, which changes with each connection.
    package var host: String { address }

    /// The user at the other end of a control socket.
    package var credentials: Credentials? { nil }
    /// The socket through which a client came.
    package var socket = ClientSocket.control
    /// The account of the host's gateway, which may name its callers.
    package var gatewayUser: UInt32?
    /// The caller on a user's connection or a task's socket.
    package var visitor: Origin?
    /// The key that the handshake authenticated.
    package internal(set) var remoteKey: PublicKey?
    /// This end's key in that handshake. The channel keeps both when its nodes renew their certificates.
    package internal(set) var localKey: AgreementKey?
    /// Whether the channel carries everything, or only a renewal.
    package internal(set) var access = PeerAuthorizer.Access.full
    /// The member that the peer named in its handshake.
    package var claimedMember: MemberID? { nil }

    package func openStream() -> UInt32 { preconditionFailure("a channel without streams") }
    package func sendFrame(_ type: FrameType, stream: UInt32 = 0, flags: FrameFlags = [], _ body: Bytes) {}
    /// Returns credit for consumed data of a stream, so that its sender may continue.
    package func returnCredit(_ bytes: Int, of stream: UInt32) {}
    /// Data that waits for credit, in bytes.
    package func heldBytes(of stream: UInt32) -> Int { 0 }
    package var isFull: Bool { false }
    /// Bytes of all streams that the connection has not taken yet.
    package var queuedBytes: Int { 0 }
    /// Whether large messages must wait: many at once would exceed what a peer may leave unread, and end the channel.
    package var isCongested: Bool { queuedBytes >= Multiplexer.maxQueuedBytes / 4 }
    package func closeStream(_ stream: UInt32) {}
    /// Provides the channel for snapshots and streams to tasks: the link's bulk connection, or this channel if it carries
    /// everything. `done` is called once, perhaps at once; `nil`: no channel is available now.
    package func openBulkChannel(_ done: @escaping (ChannelEnd?) -> Void) { done(self) }
    /// Says goodbye and closes.
    package func closeChannel(_ failure: Failure? = nil) {}
}

/// The sockets on which a daemon serves the clients of its host.
package enum ClientSocket: Sendable {
    case control, monitor, plugin, discovery
    /// The socket of one task that acts as a user.
    case task
}

extension ChannelEnd {
    /// The kind of peer, for `FrameType.senders`.
    package var sender: FrameType.Senders { node == .none ? .client : role == .manager ? .managers : .workers }

    /// The caller on this channel.
    package var origin: Origin {
        guard node == .none else { return role == .manager ? .manager(node) : .worker(node) }
        if let visitor { return visitor }
        guard let user = credentials else { return .unidentified }
        return switch socket {
        case .control: .client(uid: user.uid, gid: user.gid)
        case .monitor: .monitor(uid: user.uid, gid: user.gid)
        case .plugin: .plugin(uid: user.uid, gid: user.gid)
        case .discovery: .discovery
        case .task: .unidentified
        }
    }

    package func origin(for caller: Actor?) -> Origin { origin.speaking(for: caller, gateway: gatewayUser) }

    package func streamAddress(_ stream: UInt32) -> StreamAddress { StreamAddress(channel: number, stream: stream) }

    package func sendMessage(_ message: FramedMessage) {
        sendFrame(message.type, stream: message.stream, flags: message.flags, message.body)
    }

    /// Ends a stream with an error.
    package func failStream(_ failure: Failure, stream: UInt32) { sendMessage(FramedMessage(failure, stream: stream)) }

    /// Answers a request. A reply with a token leaves no second copy of it behind.
    package func sendReply(_ reply: Reply, stream: UInt32, isLast: Bool = true) {
        guard isOpen else { return }
        let body =
            switch reply.result {
            case .token?, .joined?: reply.encodedForWiping()
            default: reply.encoded()
            }
        sendFrame(.reply, stream: stream, flags: isLast ? [.end, .response] : .response, body)
    }
}

/// Two ends in one process: a manager's own agent and its own dispatcher.
package final class LocalChannelEnd: ChannelEnd {
    private let environment: any Environment
    private let advertised: String
    private weak var other: LocalChannelEnd?
    private var nextStream: UInt32
    /// The bytes that were sent and that the other end has not consumed yet, by stream.
    private var lent: [UInt32: Int] = [:]

    private init(_ environment: any Environment, isFirst: Bool, node: NodeID, address: String) {
        self.environment = environment
        advertised = address
        nextStream = isFirst ? 1 : 2
        super.init()
        self.node = node
        role = .manager
        isOpen = true
    }

    /// - Parameter address: where other nodes reach this one.
    /// - Parameter key: stands in for both keys of a handshake.
    package static func pair(
        _ environment: any Environment, node: NodeID, address: String, key: AgreementKey? = nil
    ) -> (LocalChannelEnd, LocalChannelEnd) {
        let first = LocalChannelEnd(environment, isFirst: true, node: node, address: address)
        let second = LocalChannelEnd(environment, isFirst: false, node: node, address: address)
        for channelEnd in [first, second] {
            channelEnd.localKey = key
            channelEnd.remoteKey = key?.publicKey
        }
        first.other = second
        second.other = first
        return (first, second)
    }

    package override var address: String { advertised }
    package override var host: String { SocketAddress(advertised)?.host ?? advertised }

    package override func openStream() -> UInt32 {
        defer { nextStream &+= 2 }
        return nextStream
    }

    package override func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes) {
        guard isOpen else { return }
        if type.isStreamed { lent[stream, default: 0] += body.count }
        // Never inside the sender's own step.
        environment.time.atEndOfTurn { [weak other] in
            guard let other, other.isOpen else { return }
            other.onMessage?(FramedMessage(type: type, stream: stream, flags: flags, body: body))
        }
    }

    package override func returnCredit(_ bytes: Int, of stream: UInt32) { other?.lent[stream]? -= bytes }
    package override func heldBytes(of stream: UInt32) -> Int { max(0, (lent[stream] ?? 0) - Limits.initialCredit) }
    package override func closeStream(_ stream: UInt32) { lent[stream] = nil }

    package override func closeChannel(_ failure: Failure?) {
        guard isOpen else { return }
        isOpen = false
        let other = other
        environment.time.atEndOfTurn { [self] in
            onClosed?()
            if let other, other.isOpen {
                other.isOpen = false
                other.onClosed?()
            }
        }
    }
}
