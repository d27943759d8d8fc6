import Bytes
import Wire

/// This node's identity: the file `identity` in its state directory. `NodeIdentity` in `proto/storage.proto`.
///
/// Public: it holds no private keys. It is the last file written when a node is created, so a directory without it
/// holds no node.
@frozen
public struct NodeIdentity: Message {
    public var version: UInt32 = 0
    public var clusterID = ClusterID.none
    public var nodeID = NodeID.none
    /// None for a worker.
    public var member = MemberID.none
    public var incarnation = Incarnation.none
    public var name = ""
    public var rootKey = Bytes()
    public var certificate = Bytes()
    public var issuer = Bytes()
    /// Set only by earlier versions, whose managers each kept an issuing key.
    public var ownIssuer = Bytes()
    public var managers: [ManagerAddress] = []
    public var address = ""
    public var ticketEpoch: UInt32 = 0
    public var founder = false
    /// When `managers` last changed, by this node's clock.
    public var managersKnownAt = Timestamp.zero
    /// Whether the state directory has had a log.
    public var hasLog = false
    /// CRC32C of the encoding without this field, or 1 for 0; version 1 had none.
    public var sum: UInt32 = 0
    /// The roots that this node trusts, oldest first; empty: `rootKey` is the first root.
    public var roots: [RootTransition] = []
    /// Whether `address` was one of this host's own when it was chosen, so that its loss means a move.
    public var ownsAddress = false
    /// Whether a manager has said that this node was removed, and no leader has served it since.
    public var removed = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "version", &version)
        try coder.bytes(2, "cluster_id", &clusterID)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.uint64(4, "member", &member)
        try coder.bytes(5, "incarnation", &incarnation)
        try coder.string(6, "name", &name)
        try coder.bytes(7, "root_key", &rootKey)
        try coder.bytes(8, "certificate", &certificate)
        try coder.bytes(9, "issuer", &issuer)
        try coder.bytes(10, "own_issuer", &ownIssuer)
        try coder.messages(11, "managers", &managers)
        try coder.string(12, "address", &address)
        try coder.uint32(13, "ticket_epoch", &ticketEpoch)
        try coder.bool(14, "founder", &founder)
        try coder.uint64(15, "managers_known_at", &managersKnownAt)
        try coder.bool(16, "has_log", &hasLog)
        try coder.fixed32(17, "sum", &sum)
        try coder.messages(18, "roots", &roots)
        try coder.bool(19, "owns_address", &ownsAddress)
        try coder.bool(20, "removed", &removed)
        try coder.unknown(&unknown)
    }
}
