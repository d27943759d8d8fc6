import Bytes
import Wire

/// The operator's settings for a node. `NodeSpec` in `proto/model.proto`.
@frozen
public struct NodeSpec: Message {
    public var labels = StringMap()
    public var availability = Availability.unspecified
    /// The desired role.
    public var role = Role.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.map(1, "labels", &labels)
        try coder.enumeration(2, "availability", &availability)
        try coder.enumeration(3, "role", &role)
        try coder.unknown(&unknown)
    }
}

/// A node's description of itself. `NodeDescription` in `proto/model.proto`.
@frozen
public struct NodeDescription: Message {
    public var hostname = ""
    public var os = ""
    public var architecture = ""
    /// Processors, in billionths.
    public var cpuNano: UInt64 = 0
    public var memoryBytes: UInt64 = 0
    /// The version of Conclave.
    public var version = ""
    /// The attribute that holds the socket of the engine that the daemon found; it stays while that engine is down.
    package static let engineAttribute = "engine"
    /// The abilities and limitations of the node's runners.
    public var attributes = StringMap()
    public var protection = Protection.unspecified
    /// The kinds of tasks that the node can run now, `process` and `container`; other kinds are not assigned to it.
    public var runners: [String] = []
    /// What the node's operator should know, a sentence each.
    public var warnings: [String] = []
    /// Whether a verification finds the new files at the paths that the task uses.
    public var showsStaged = false
    /// Absent: its version has no networks between hosts.
    @Boxed public var network: NodeNetwork?
    /// The host is shutting down: the node stops its tasks, and takes no new ones.
    public var isShuttingDown = false
    /// The number of user IDs that the node has for services; 0: one for each ordinal.
    public var userIDs: UInt32 = 0
    /// The feature level of the node's program; 0: below 9.
    public var level: UInt32 = 0
    /// What fails on the node now: its engine, its disk, its networks. From level 11 on.
    public var recordedFaults: [Fault] = []
    /// Absent: its engine has not listed them since the daemon started.
    @Boxed public var volumes: NodeVolumes?
    /// Absent: its version does not say.
    @Boxed public var hooks: HookSupport?
    /// Absent: it is not a manager, or its version does not report this.
    @Boxed public var lock: NodeLock?
    /// Whether the node answers a `NextImage`.
    public var fetchesAhead = false
    /// Absent: its version examines none.
    @Boxed public var places: NodePlaces?
    /// The interval of this manager's scheduled backups; 0: it has no schedule, or its version does not say.
    public var backupSeconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "hostname", &hostname)
        try coder.string(2, "os", &os)
        try coder.string(3, "architecture", &architecture)
        try coder.uint64(4, "cpu_nano", &cpuNano)
        try coder.uint64(5, "memory_bytes", &memoryBytes)
        try coder.string(6, "version", &version)
        try coder.map(7, "attributes", &attributes)
        try coder.enumeration(8, "protection", &protection)
        try coder.strings(9, "runners", &runners)
        try coder.strings(10, "warnings", &warnings)
        try coder.bool(11, "shows_staged", &showsStaged)
        try coder.message(12, "network", &_network)
        try coder.bool(13, "is_shutting_down", &isShuttingDown)
        try coder.uint32(14, "user_ids", &userIDs)
        try coder.uint32(15, "level", &level)
        try coder.messages(16, "faults", &recordedFaults)
        try coder.message(17, "volumes", &_volumes)
        try coder.message(18, "hooks", &_hooks)
        try coder.message(19, "lock", &_lock)
        try coder.bool(20, "fetches_ahead", &fetchesAhead)
        try coder.message(21, "places", &_places)
        try coder.uint64(22, "backup_seconds", &backupSeconds)
        try coder.unknown(&unknown)
    }
}

/// The leader's observation of a node. `NodeStatus` in `proto/model.proto`.
@frozen
public struct NodeStatus: Message {
    public var state = NodeState.unspecified
    public var message = ""
    /// The address that the node's session comes from.
    public var address = ""
    public var since = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "state", &state)
        try coder.string(2, "message", &message)
        try coder.string(3, "address", &address)
        try coder.uint64(4, "since", &since)
        try coder.unknown(&unknown)
    }
}

/// A process with an identity; a row of the node table, which lists the nodes that may connect. `Node` in
/// `proto/model.proto`.
@frozen
public struct Node: Message {
    public var id = NodeID.none
    public var meta: Meta?
    public var name = ""
    public var spec: NodeSpec?
    /// The role in force.
    public var role = Role.unspecified
    @Boxed public var description: NodeDescription?
    public var status: NodeStatus?
    /// None for a worker.
    public var member = MemberID.none
    /// The incarnation of the node's state directory.
    public var incarnation = Incarnation.none
    /// Where other nodes reach it: `host:port`.
    public var address = ""
    /// Its X25519 public key; 32 bytes.
    public var key = Bytes()
    /// The serial of the node's certificate.
    public var serial = Serial.none
    public var certificateEnd = Timestamp.zero
    /// The handle of the node's link ticket; no other ticket opens its links.
    public var ticket = Handle.none
    public var ticketEpoch: UInt32 = 0
    public var memberState = MemberState.unspecified
    /// The commitment of the cluster keys that the node acknowledged; 32 bytes.
    public var keyringCommitment = Bytes()
    public var engineVersion = ""
    /// The node's description when it joined, or as an operator accepted it since; the source of its platform and
    /// attributes. Absent: `description` is used.
    @Boxed public var accepted: NodeDescription?
    /// Accepted too, until the node has confirmed that it stored its new certificate.
    public var previous: Credential?
    /// When the certificate was issued; zero: by an earlier version.
    public var certificateStart = Timestamp.zero
    /// The entry that issued the certificate.
    public var certifiedAt = Index.zero
    /// The epoch of the root above the certificate; 0 means 1.
    public var rootEpoch: UInt32 = 0
    /// The entry that last changed `role`; older certificates open a link for renewal alone.
    public var roleSince = Index.zero
    /// The node waits for an operator's approval, and has no certificate.
    public var pending = false
    /// The row is from a backup or a recovered log, so the node may hold a newer certificate.
    public var restored = false
    /// Whether `address` has changed since the node joined.
    public var moved = false
    /// Why the last promotion was given up.
    public var refusedPromotion = ""
    /// When the other managers last unlocked this one.
    public var unlockedAt = Timestamp.zero
    /// Selects the node's address in the tunnel; 0 below level 7.
    public var networkNumber: UInt32 = 0
    /// Reported as compromised, and drained ever since: it is outside every grant. Level 9.
    public var isCompromised = false
    /// The last volumes that it reported, while its description has none. Level 11.
    @Boxed public var earlierVolumes: NodeVolumes?
    /// The entry after which it must examine its places again; 0: it has done so. Level 13.
    public var askedAt = Index.zero
    /// It has not reported its data since the cluster was restored or recovered. Level 13.
    public var isAwaited = false
    /// A person has declared it lost, so nothing waits for it. Level 13.
    public var isLost = false
    /// The last `NodeLock.since` for which the keys were rotated. Level 14.
    public var lockedSince = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.string(3, "name", &name)
        try coder.message(4, "spec", &spec)
        try coder.enumeration(5, "role", &role)
        try coder.message(6, "description", &_description)
        try coder.message(7, "status", &status)
        try coder.uint64(8, "member", &member)
        try coder.bytes(9, "incarnation", &incarnation)
        try coder.string(10, "address", &address)
        try coder.bytes(11, "key", &key)
        try coder.bytes(12, "serial", &serial)
        try coder.uint64(15, "certificate_end", &certificateEnd)
        try coder.bytes(16, "ticket", &ticket)
        try coder.uint32(17, "ticket_epoch", &ticketEpoch)
        try coder.enumeration(18, "member_state", &memberState)
        try coder.bytes(19, "keyring_commitment", &keyringCommitment)
        try coder.string(20, "engine_version", &engineVersion)
        try coder.message(21, "accepted", &_accepted)
        try coder.message(22, "previous", &previous)
        try coder.uint64(23, "certificate_start", &certificateStart)
        try coder.uint64(24, "certified_at", &certifiedAt)
        try coder.uint32(25, "root_epoch", &rootEpoch)
        try coder.uint64(26, "role_since", &roleSince)
        try coder.bool(27, "pending", &pending)
        try coder.bool(28, "restored", &restored)
        try coder.bool(29, "moved", &moved)
        try coder.string(30, "refused_promotion", &refusedPromotion)
        try coder.uint64(31, "unlocked_at", &unlockedAt)
        try coder.uint32(32, "network_number", &networkNumber)
        try coder.bool(33, "is_compromised", &isCompromised)
        try coder.message(34, "earlier_volumes", &_earlierVolumes)
        try coder.uint64(35, "asked_at", &askedAt)
        try coder.bool(36, "is_awaited", &isAwaited)
        try coder.bool(37, "is_lost", &isLost)
        try coder.uint64(38, "locked_since", &lockedSince)
        try coder.unknown(&unknown)
    }
}

/// A manager's address. `ManagerAddress` in `proto/model.proto`.
@frozen
public struct ManagerAddress: Message {
    public var nodeID = NodeID.none
    public var address = ""
    /// The serial of the manager's certificate.
    public var serial = Serial.none
    public var name = ""
    /// The key in the manager's row; a node that knows it accepts the manager past its certificate's end, for renewal.
    public var key = Bytes()
    /// The epoch of the oldest root that the manager may still present.
    public var rootEpoch: UInt32 = 0
    /// `Cluster.managers_revision` when the list was made.
    public var listed = Index.zero
    /// The nodes that the manager wants as its holders. Level 14.
    public var holders: [NodeID] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.string(2, "address", &address)
        try coder.bytes(3, "serial", &serial)
        try coder.string(4, "name", &name)
        try coder.bytes(5, "key", &key)
        try coder.uint32(6, "root_epoch", &rootEpoch)
        try coder.uint64(7, "listed", &listed)
        try coder.bytes(8, "holders", &holders)
        try coder.unknown(&unknown)
    }
}

/// The values by which the node table recognises a node in a handshake. `Credential` in `proto/model.proto`.
@frozen
public struct Credential: Message {
    /// X25519; 32 bytes.
    public var key = Bytes()
    public var serial = Serial.none
    public var ticket = Handle.none
    public var ticketEpoch: UInt32 = 0
    /// The epoch of the root above the certificate.
    public var rootEpoch: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "key", &key)
        try coder.bytes(2, "serial", &serial)
        try coder.bytes(3, "ticket", &ticket)
        try coder.uint32(4, "ticket_epoch", &ticketEpoch)
        try coder.uint32(5, "root_epoch", &rootEpoch)
        try coder.unknown(&unknown)
    }
}
