import Bytes
import Wire

/// The parameters that each end announces in the handshake, or in `Welcome` on a unix socket. `LinkParameters` in
/// `proto/link.proto`.
@frozen
public struct LinkParameters: Message {
    /// The highest framing version that the sender speaks.
    public var version: UInt32 = 0
    public var clusterID = ClusterID.none
    public var nodeID = NodeID.none
    public var member = MemberID.none
    /// The incarnation of the sender's state directory.
    public var incarnation = Incarnation.none
    /// The largest frame body that the sender accepts, in bytes.
    public var maxFrame: UInt32 = 0
    /// Credit that a stream begins with, in bytes.
    public var window: UInt32 = 0
    /// The sender's wall clock; used only to warn of skew.
    public var time = Timestamp.zero
    /// The highest `min_level` that the sender can apply.
    public var level: UInt32 = 0
    /// Name and version, for people.
    public var software = ""
    /// The address at which the sender can be dialled now.
    public var address = ""

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "version", &version)
        try coder.bytes(3, "cluster_id", &clusterID)
        try coder.bytes(4, "node_id", &nodeID)
        try coder.uint64(5, "member", &member)
        try coder.bytes(6, "incarnation", &incarnation)
        try coder.uint32(7, "max_frame", &maxFrame)
        try coder.uint32(8, "window", &window)
        try coder.uint64(9, "time", &time)
        try coder.uint32(10, "level", &level)
        try coder.string(11, "software", &software)
        try coder.string(32, "address", &address)
        coder.dropUnknown()
    }
}

/// The payload of the second handshake message. `ResponderPayload` in `proto/link.proto`.
@frozen
public struct ResponderPayload: Message {
    public var parameters: LinkParameters?
    /// The responder's `Certificate`; empty on an operator's unix socket.
    public var certificate = Bytes()
    /// The `Certificate` of the key that signed `certificate`.
    public var issuer = Bytes()
    /// The lowest certificate epoch that the responder's cluster accepts.
    public var certificateEpoch: UInt32 = 0
    public var rootEpoch: UInt32 = 0
    /// Ed25519 public key of the root, for a joiner, whose token has only its digest; 32 bytes.
    public var rootKey = Bytes()
    /// The roots that lead to the one above `issuer`, for a peer that has missed a rotation.
    public var roots: [RootTransition] = []
    /// For a user: this manager hears no leader, so another one may serve better.
    public var isLeaderless = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "parameters", &parameters)
        try coder.bytes(2, "certificate", &certificate)
        try coder.bytes(3, "issuer", &issuer)
        try coder.uint32(4, "certificate_epoch", &certificateEpoch)
        try coder.uint32(5, "root_epoch", &rootEpoch)
        try coder.bytes(6, "root_key", &rootKey)
        try coder.messages(32, "roots", &roots)
        try coder.bool(33, "is_leaderless", &isLeaderless)
        coder.dropUnknown()
    }
}

/// The payload of the third handshake message. `InitiatorPayload` in `proto/link.proto`.
@frozen
public struct InitiatorPayload: Message {
    public var parameters: LinkParameters?
    /// Empty when the initiator is joining.
    public var certificate = Bytes()
    public var issuer = Bytes()
    /// The node that the initiator wants to reach; none: any manager.
    public var expected = NodeID.none
    /// Present when the initiator joins with a token.
    @Boxed public var enrol: Enrol?
    /// The roots that lead to the one above `issuer`, for a peer that has missed a rotation.
    public var roots: [RootTransition] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "parameters", &parameters)
        try coder.bytes(2, "certificate", &certificate)
        try coder.bytes(3, "issuer", &issuer)
        try coder.bytes(4, "expected", &expected)
        try coder.message(5, "enrol", &_enrol)
        try coder.messages(32, "roots", &roots)
        coder.dropUnknown()
    }
}

/// The first frame of each end on a unix socket, in place of a handshake. Type 1. `Welcome` in
/// `proto/link.proto`.
@frozen
public struct Welcome: Message {
    public var parameters: LinkParameters?
    /// For a user: the managers' addresses.
    public var managers: [String] = []
    /// For a user: the largest message, in bytes.
    public var maxMessage: UInt32 = 0
    /// For a user: the largest value of a secret, in bytes.
    public var maxValue: UInt32 = 0
    /// For a user: how many requests and streams may be under way at this manager, on all connections together.
    public var maxRequests: UInt32 = 0
    /// For a user: how many connections this manager keeps.
    public var maxConnections: UInt32 = 0

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "parameters", &parameters)
        try coder.strings(2, "managers", &managers)
        try coder.uint32(3, "max_message", &maxMessage)
        try coder.uint32(4, "max_value", &maxValue)
        try coder.uint32(5, "max_requests", &maxRequests)
        try coder.uint32(6, "max_connections", &maxConnections)
        coder.dropUnknown()
    }
}

/// An authenticated close, with its reason. A channel that ends without one has failed. Type 2. `Goodbye` in
/// `proto/link.proto`.
@frozen
public struct Goodbye: Message {
    /// Absent: nothing is wrong.
    @Boxed public var failure: Failure?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "failure", &_failure)
        coder.dropUnknown()
    }
}

/// Type 3; answered by `Pong`. `Ping` in `proto/link.proto`.
@frozen
public struct Ping: Message {
    public var number: UInt64 = 0

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "number", &number)
        coder.dropUnknown()
    }
}

/// Type 4. `Pong` in `proto/link.proto`.
@frozen
public struct Pong: Message {
    public var number: UInt64 = 0

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "number", &number)
        coder.dropUnknown()
    }
}

/// Asks the end that dialled a link to open the bulk connection; sent on that connection, confirms that it stays open.
/// Type 10. `DialBulk` in `proto/link.proto`.
@frozen
public struct DialBulk: Message {
    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) { coder.dropUnknown() }
}

/// The number of bytes that a stream's receiver has consumed. Type 5. `Credit` in `proto/link.proto`.
@frozen
public struct Credit: Message {
    public var bytes: UInt32 = 0

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "bytes", &bytes)
        coder.dropUnknown()
    }
}

/// A joiner's description of itself. The handshake and `token_signature` prove that it holds the token. `Enrol` in
/// `proto/link.proto`.
@frozen
public struct Enrol: Message {
    /// The joiner's X25519 public key; the handshake proves that it holds the private key; 32 bytes.
    public var key = Bytes()
    public var name = ""
    /// The address at which other nodes reach the joiner; empty for a worker that accepts no links.
    public var address = ""
    public var availability = Availability.unspecified
    public var incarnation = Incarnation.none
    /// Set only by earlier versions, whose managers each kept an issuing key.
    public var issuingKey = Bytes()
    /// An Ed25519 signature over the key, made with the token's signing key; 64 bytes.
    public var tokenSignature = Bytes()
    @Boxed public var description: NodeDescription?
    public var level: UInt32 = 0
    /// The row that waits for approval, when the joiner asks again.
    public var awaited = NodeID.none

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "key", &key)
        try coder.string(2, "name", &name)
        try coder.string(3, "address", &address)
        try coder.enumeration(4, "availability", &availability)
        try coder.bytes(5, "incarnation", &incarnation)
        try coder.bytes(6, "issuing_key", &issuingKey)
        try coder.bytes(7, "token_signature", &tokenSignature)
        try coder.message(8, "description", &_description)
        try coder.uint32(9, "level", &level)
        try coder.bytes(32, "awaited", &awaited)
        coder.dropUnknown()
    }
}

/// The joiner's identity. Type 7, the only frame after a join handshake. `EnrolAnswer` in `proto/link.proto`.
@frozen
public struct EnrolAnswer: Message {
    /// Present when the joiner is refused.
    @Boxed public var failure: Failure?
    public var nodeID = NodeID.none
    public var member = MemberID.none
    public var clusterID = ClusterID.none
    /// The root's public key, whose digest is in the token.
    public var rootKey = Bytes()
    public var certificate = Bytes()
    public var issuer = Bytes()
    /// Set only by earlier versions, whose managers each kept an issuing key.
    public var ownIssuer = Bytes()
    public var ticket = Handle.none
    /// The pre-shared key of the ticket; 32 bytes.
    public var ticketKey: SecretBox?
    public var managers: [ManagerAddress] = []
    public var role = Role.unspecified
    /// The leader to ask instead: `host:port`.
    public var leader = ""
    /// Epoch of the key that the ticket derives from, for the hello.
    public var ticketEpoch: UInt32 = 0
    public var roots: [RootTransition] = []
    /// The row waits for approval: only `nodeID` is set, and the joiner asks again.
    public var pending = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "failure", &_failure)
        try coder.bytes(2, "node_id", &nodeID)
        try coder.uint64(3, "member", &member)
        try coder.bytes(4, "cluster_id", &clusterID)
        try coder.bytes(5, "root_key", &rootKey)
        try coder.bytes(6, "certificate", &certificate)
        try coder.bytes(7, "issuer", &issuer)
        try coder.bytes(8, "own_issuer", &ownIssuer)
        try coder.bytes(9, "ticket", &ticket)
        try coder.secret(10, "ticket_key", &ticketKey)
        try coder.messages(11, "managers", &managers)
        try coder.enumeration(12, "role", &role)
        try coder.string(13, "leader", &leader)
        try coder.uint32(14, "ticket_epoch", &ticketEpoch)
        try coder.messages(15, "roots", &roots)
        try coder.bool(16, "pending", &pending)
        coder.dropUnknown()
    }
}

/// The keys that every manager holds, sealed to one new member. Type 8, from the leader. `ClusterKeys` in
/// `proto/link.proto`.
@frozen
public struct ClusterKeys: Message {
    public var nodeID = NodeID.none
    public var sealed = Bytes()
    /// The value that the member returns once the keys are on its disk; 32 bytes.
    public var commitment = Bytes()
    /// Stored together with the keys, so that they never rest under a weaker lock.
    @Boxed public var lock: LockPolicy?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.bytes(2, "sealed", &sealed)
        try coder.bytes(3, "commitment", &commitment)
        try coder.message(4, "lock", &_lock)
        coder.dropUnknown()
    }
}

/// The keys are on the member's disk. Type 9. `ClusterKeysStored` in `proto/link.proto`.
@frozen
public struct ClusterKeysStored: Message {
    public var nodeID = NodeID.none
    public var commitment = Bytes()
    /// Nothing that was removed through this entry can be opened on the sender's disk.
    public var purged = Index.zero
    /// The sender's wall clock.
    public var time = Timestamp.zero
    /// Whether the sender's disk lacks the space for its keyring, or for the rotation of its log key.
    public var full = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.bytes(2, "commitment", &commitment)
        try coder.uint64(3, "purged", &purged)
        try coder.uint64(4, "time", &time)
        try coder.bool(5, "full", &full)
        coder.dropUnknown()
    }
}

/// Asks a manager for its `ClusterKeys`. Type 11, from a leader that was elected without some of them.
/// `ClusterKeysWanted` in `proto/link.proto`.
@frozen
public struct ClusterKeysWanted: Message {

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        coder.dropUnknown()
    }
}

/// The answer to a locked manager. Type 12, the only frame after an unlock handshake. `UnlockAnswer` in
/// `proto/link.proto`.
@frozen
public struct UnlockAnswer: Message {
    /// Present when the manager stays locked.
    @Boxed public var failure: Failure?
    /// The private key of the manager's peer slot; 32 bytes.
    public var part: SecretBox?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "failure", &_failure)
        try coder.secret(2, "part", &part)
        coder.dropUnknown()
    }
}
