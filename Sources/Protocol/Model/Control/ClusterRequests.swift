import Bytes
import Wire

/// Requests the status of this daemon and its cluster. `GetStatus` in `proto/control.proto`.
@frozen
public struct GetStatus: Message {
    /// Reports on this daemon only.
    public var local = false
    /// For an administrator: the leader asks the registries about the services' images now.
    public var checksImages = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bool(1, "local", &local)
        try coder.bool(2, "checks_images", &checksImages)
        try coder.unknown(&unknown)
    }
}

/// Makes a new cluster with this node as its first manager. `InitCluster` in `proto/control.proto`.
@frozen
public struct InitCluster: Message {
    /// `host` or `host:port`; empty: the daemon chooses one of its addresses.
    public var advertise = ""
    public var availability = Availability.unspecified
    /// The node's name; empty: the daemon's default.
    public var name = ""
    /// The certificates' life and the lock; absent: the defaults.
    @Boxed public var settings: ChangeCluster?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "advertise", &advertise)
        try coder.enumeration(2, "availability", &availability)
        try coder.string(3, "name", &name)
        try coder.message(4, "settings", &_settings)
        try coder.unknown(&unknown)
    }
}

/// Joins a cluster by a token. `JoinCluster` in `proto/control.proto`.
@frozen
public struct JoinCluster: Message {
    public var token: SecretBox?
    /// `host:port` each.
    public var managers: [String] = []
    public var advertise = ""
    public var availability = Availability.unspecified
    public var name = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.secret(1, "token", &token)
        try coder.strings(2, "managers", &managers)
        try coder.string(3, "advertise", &advertise)
        try coder.enumeration(4, "availability", &availability)
        try coder.string(5, "name", &name)
        try coder.unknown(&unknown)
    }
}

/// Leaves the cluster and forgets its state. `LeaveCluster` in `proto/control.proto`.
@frozen
public struct LeaveCluster: Message {
    public var force = false
    /// The last manager leaves even if no backup has the values that exist nowhere else.
    public var discards = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bool(1, "force", &force)
        try coder.bool(2, "discards", &discards)
        try coder.unknown(&unknown)
    }
}

/// Shows the standing token of a role. `GetJoinToken` in `proto/control.proto`.
@frozen
public struct GetJoinToken: Message {
    public var role = Role.unspecified
    /// Creates a new token first, which invalidates the old one.
    public var rotate = false
    /// This field and the next two ask for a new limited token, beside the standing one.
    public var expiresMilliseconds: UInt64 = 0
    public var uses: UInt32 = 0
    public var approve = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "role", &role)
        try coder.bool(2, "rotate", &rotate)
        try coder.uint64(3, "expires_ms", &expiresMilliseconds)
        try coder.uint32(4, "uses", &uses)
        try coder.bool(5, "approve", &approve)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// A new standing token for a role; its secret's envelope is the entry's `sealed`. `RotateToken` in
/// `proto/command.proto`.
@frozen
public struct RotateToken: Message {
    public var token: JoinToken?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "token", &token)
        try coder.unknown(&unknown)
    }
}

/// Changes the cluster's settings, or asks for new keys. Both a request and its command. `ChangeCluster` in
/// `proto/command.proto`.
@frozen
public struct ChangeCluster: Message {
    /// From an hour to a year; 0: unchanged.
    public var certificateSeconds: UInt64 = 0
    /// 0: unchanged.
    public var taskHistory: UInt32 = 0
    public var autolock: Bool?
    public var peerUnlock: Bool?
    public var passphrase: BackupRecipient?
    public var removePassphrase = false
    public var rotate: [KeyKind] = []
    /// An operator has been shown the unlock key of this epoch.
    public var seenUnlockEpoch: UInt32 = 0
    /// Records that this manager is unlocked by its peers; refused if the policy or its row forbids that.
    public var unlocked = NodeID.none
    /// Up to 3,660; 0: unchanged. Ignored below level 4.
    public var auditDays: UInt32 = 0
    /// A node, which may have been removed, whose versions are marked as exposed; nothing else changes. Level 6.
    public var compromised = ""
    /// A problem to accept; nothing else changes. Level 11.
    @Boxed public var accept: Acceptance?
    /// An acceptance to withdraw; nothing else changes. Level 11.
    @Boxed public var reopen: Acceptance?
    /// As in `ClusterSpec`; none, 0 and empty: unchanged. Ignored below level 11.
    public var addressPools: [String] = []
    public var subnetPrefix: UInt32 = 0
    public var nodePool = ""
    /// Steers the replacement of the certificate authority's root; the other fields are then ignored.
    public var authority: AuthorityStep?
    /// Has the leader send a test message and a heartbeat; nothing else changes. Level 12.
    public var testsNotifications = false
    /// A move from Docker Swarm that begins or continues; nothing else changes. Level 13.
    @Boxed public var move: MoveRecord?
    /// The stacks whose moves have ended; nothing else changes. Level 13.
    public var endedMoves: [String] = []
    /// The ID of the token issuer's waiting key, which signs from now on; nothing else changes. Level 13.
    public var confirmedKey = ""
    /// A first or another recovery key; nothing else changes. Level 14.
    @Boxed public var recoveryKey: RecoveryKey?
    /// Whether managers lock their disks while they have an opener. Level 14.
    public var defaultLock: Bool?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "certificate_seconds", &certificateSeconds)
        try coder.uint32(2, "task_history", &taskHistory)
        try coder.bool(3, "autolock", &autolock)
        try coder.bool(4, "peer_unlock", &peerUnlock)
        try coder.message(5, "passphrase", &passphrase)
        try coder.bool(6, "remove_passphrase", &removePassphrase)
        try coder.enumerations(7, "rotate", &rotate)
        try coder.uint32(8, "seen_unlock_epoch", &seenUnlockEpoch)
        try coder.bytes(9, "unlocked", &unlocked)
        try coder.uint32(10, "audit_days", &auditDays)
        try coder.string(11, "compromised", &compromised)
        try coder.message(12, "accept", &_accept)
        try coder.message(13, "reopen", &_reopen)
        try coder.strings(14, "address_pools", &addressPools)
        try coder.uint32(15, "subnet_prefix", &subnetPrefix)
        try coder.string(16, "node_pool", &nodePool)
        try coder.message(17, "authority", &authority)
        try coder.bool(18, "tests_notifications", &testsNotifications)
        try coder.message(19, "move", &_move)
        try coder.strings(20, "ended_moves", &endedMoves)
        try coder.string(21, "confirmed_key", &confirmedKey)
        try coder.message(22, "recovery_key", &_recoveryKey)
        try coder.bool(23, "default_lock", &defaultLock)
        try coder.unknown(&unknown)
    }
}
