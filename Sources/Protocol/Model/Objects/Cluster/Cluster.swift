import Bytes
import Wire

/// Settings of the whole cluster. `ClusterSpec` in `proto/model.proto`.
@frozen
public struct ClusterSpec: Message {
    public var name = ""
    /// How many ended tasks a slot keeps.
    public var taskHistory: UInt32 = 0
    /// How long a worker may act without contact with the leader.
    public var leaseMilliseconds: UInt64 = 0
    /// The length of one consensus tick.
    public var tickMilliseconds: UInt64 = 0
    public var heartbeatTicks: UInt32 = 0
    public var electionTicks: UInt32 = 0
    /// Validity of a node's certificate.
    public var certificateSeconds: UInt64 = 0
    /// Entries between two snapshots.
    public var snapshotEntries: UInt64 = 0
    /// How long the records of the audit trail are kept; 0: 90 days.
    public var auditDays: UInt32 = 0
    /// The ranges that new networks get their subnets from, in order; none: the usual ones. Level 11.
    public var addressPools: [String] = []
    /// The prefix of those subnets; 0: 19 in the usual pools, and 24 in others. Level 11.
    public var subnetPrefix: UInt32 = 0
    /// The /16 of the nodes' addresses in the tunnel; empty: 198.18.0.0/16. Level 11.
    public var nodePool = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.uint32(2, "task_history", &taskHistory)
        try coder.uint64(3, "lease_ms", &leaseMilliseconds)
        try coder.uint64(4, "tick_ms", &tickMilliseconds)
        try coder.uint32(5, "heartbeat_ticks", &heartbeatTicks)
        try coder.uint32(6, "election_ticks", &electionTicks)
        try coder.uint64(7, "certificate_seconds", &certificateSeconds)
        try coder.uint64(8, "snapshot_entries", &snapshotEntries)
        try coder.uint32(9, "audit_days", &auditDays)
        try coder.strings(10, "address_pools", &addressPools)
        try coder.uint32(11, "subnet_prefix", &subnetPrefix)
        try coder.string(12, "node_pool", &nodePool)
        try coder.unknown(&unknown)
    }
}

/// A standing join token. `JoinToken` in `proto/model.proto`.
@frozen
public struct JoinToken: Message {
    /// The role of a node that joins with this token.
    public var role = Role.unspecified
    /// The handle that the joiner sends in the clear hello.
    public var handle = Handle.none
    /// The public half of the Ed25519 key that signs the enrolment; 32 bytes.
    public var publicKey = Bytes()
    /// The token's secret in a `ValueEnvelope`, so that managers can show it and derive its key.
    public var sealed = Bytes()
    /// Whether the token was made for one occasion; it is shown only once.
    public var limited = false
    /// Zero: never.
    public var expires = Timestamp.zero
    /// How many more nodes may join; absent: any number.
    public var uses: UInt32?
    /// Whether each joiner waits for an operator.
    public var approve = false
    /// The token was replaced, and is kept only so that a joiner who uses it learns why it fails.
    public var rotated = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "role", &role)
        try coder.bytes(2, "handle", &handle)
        try coder.bytes(3, "public_key", &publicKey)
        try coder.bytes(4, "sealed", &sealed)
        try coder.bool(5, "limited", &limited)
        try coder.uint64(6, "expires", &expires)
        try coder.uint32(7, "uses", &uses)
        try coder.bool(8, "approve", &approve)
        try coder.bool(9, "rotated", &rotated)
        try coder.unknown(&unknown)
    }
}

/// A manager's key that signs node certificates. `IssuingKey` in `proto/model.proto`.
@frozen
public struct IssuingKey: Message {
    public var nodeID = NodeID.none
    /// The key's `Certificate`, signed by the root.
    public var certificate = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.bytes(2, "certificate", &certificate)
        try coder.unknown(&unknown)
    }
}

/// A payload key that exists in the managers' keyrings. `KeyEpoch` in `proto/model.proto`.
@frozen
public struct KeyEpoch: Message {
    public var epoch: UInt32 = 0
    /// 32 bytes that only this key yields.
    public var commitment = Bytes()
    public var kind = KeyKind.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "epoch", &epoch)
        try coder.bytes(2, "commitment", &commitment)
        try coder.enumeration(3, "kind", &kind)
        try coder.unknown(&unknown)
    }
}

/// The cluster itself; there is one. `Cluster` in `proto/model.proto`.
@frozen
public struct Cluster: Message {
    public var id = ClusterID.none
    public var meta: Meta?
    @Boxed public var spec: ClusterSpec?
    /// Ed25519 public key of the root; 32 bytes.
    public var rootKey = Bytes()
    public var rootEpoch: UInt32 = 0
    /// The epoch of issued certificates; incremented whenever the cluster is recreated from its earlier state.
    public var certificateEpoch: UInt32 = 0
    /// Set only by earlier versions, whose managers each kept an issuing key.
    public var issuingKeys: [IssuingKey] = []
    public var tokens: [JoinToken] = []
    /// Set only by earlier versions; `keyState` lists the keys now.
    public var payloadKeys: [KeyEpoch] = []
    /// The epoch of the payload key used for new values.
    public var payloadEpoch: UInt32 = 0
    /// Epoch of the key that link tickets derive from.
    public var linkEpoch: UInt32 = 0
    /// The highest member ID ever given.
    public var lastMember = MemberID.none
    /// The feature level that the cluster works at; it never falls.
    public var level: UInt32 = 0
    /// Stands for the keys in `keyState` and for `lock`; a new manager must acknowledge it; 32 bytes.
    public var keyringCommitment = Bytes()
    @Boxed public var backups: BackupRecord?
    /// Absent until a leader has listed the keys of a cluster that an earlier version bootstrapped.
    @Boxed public var keyState: KeyState?
    /// The latest roots, oldest first; empty until the root is first rotated.
    public var roots: [RootTransition] = []
    @Boxed public var lock: LockPolicy?
    /// The entry that last added or removed a manager.
    public var managersRevision = Index.zero
    /// The problems that operators have accepted, oldest first. Level 11.
    public var acceptances: [Acceptance] = []
    /// The entry that last gave a volume another home on request. Level 12.
    public var volumeMoved = Index.zero
    /// Level 12.
    @Boxed public var notifications: NotificationRecord?
    /// The entry that last replaced a join token or a leaked key that signs, or began to replace the authority's root. Level 12.
    public var revoked = Index.zero
    /// Absent: the cluster was never restored from a backup.
    @Boxed public var restore: RestoreRecord?
    /// The nodes that were removed while they were awaited, each with what constraints can test. Level 13.
    public var absentNodes: [Node] = []
    /// When it was last restored or recovered; 0: never, or below level 13.
    public var recreated = Timestamp.zero
    /// The moves from Docker Swarm, or back, that have not ended. Level 13.
    public var moves: [MoveRecord] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "spec", &_spec)
        try coder.bytes(4, "root_key", &rootKey)
        try coder.uint32(5, "root_epoch", &rootEpoch)
        try coder.uint32(6, "certificate_epoch", &certificateEpoch)
        try coder.messages(7, "issuing_keys", &issuingKeys)
        try coder.messages(8, "tokens", &tokens)
        try coder.messages(9, "payload_keys", &payloadKeys)
        try coder.uint32(10, "payload_epoch", &payloadEpoch)
        try coder.uint32(11, "link_epoch", &linkEpoch)
        try coder.uint64(12, "last_member", &lastMember)
        try coder.uint32(13, "level", &level)
        try coder.bytes(14, "keyring_commitment", &keyringCommitment)
        try coder.message(15, "backups", &_backups)
        try coder.message(16, "key_state", &_keyState)
        try coder.messages(17, "roots", &roots)
        try coder.message(18, "lock", &_lock)
        try coder.uint64(19, "managers_revision", &managersRevision)
        try coder.messages(20, "acceptances", &acceptances)
        try coder.uint64(21, "volume_moved", &volumeMoved)
        try coder.message(22, "notifications", &_notifications)
        try coder.uint64(23, "revoked", &revoked)
        try coder.message(24, "restore", &_restore)
        try coder.messages(25, "absent_nodes", &absentNodes)
        try coder.uint64(26, "recreated", &recreated)
        try coder.messages(27, "moves", &moves)
        try coder.unknown(&unknown)
    }
}
