import Wire

/// A try of one version's login at its server, for which a rollout waits. Level 14. `LoginTry` in `proto/model.proto`.
@frozen
public struct LoginTry: Message {
    /// The entry that asked for it.
    public var asked = Index.zero
    /// A login that the server has lost is made again first.
    public var remakes = false
    /// Present: the try is of this version of the driver's own password.
    @Boxed public var seed: SourceVersion?
    /// 0: the try is due.
    public var answered = Timestamp.zero
    /// That of the latest run, also if the run has decided nothing.
    public var outcome = CheckOutcome.unspecified
    @Boxed public var fault: Fault?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "asked", &asked)
        try coder.bool(2, "remakes", &remakes)
        try coder.message(3, "seed", &_seed)
        try coder.uint64(4, "answered", &answered)
        try coder.enumeration(5, "outcome", &outcome)
        try coder.message(6, "fault", &_fault)
        try coder.unknown(&unknown)
    }
}

/// A file in which a service's task has saved a login. Level 14. `SavedLogin` in `proto/model.proto`.
@frozen
public struct SavedLogin: Message {
    /// The name, so that the record outlives the service.
    public var service = ""
    public var slot: UInt64 = 0
    public var nodeID = NodeID.none
    /// As the task sees it. Empty: the task has ended without a search, so any of its files may have the login.
    public var path = ""
    public var since = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "service", &service)
        try coder.uint64(2, "slot", &slot)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.string(4, "path", &path)
        try coder.uint64(5, "since", &since)
        try coder.unknown(&unknown)
    }
}

/// Which sessions at the server show that an old login is in use. All times are by the leader's clock. Level 14.
/// `SessionRule` in `proto/model.proto`.
@frozen
public struct SessionRule: Message {
    /// A session counts if it has begun since. Without `noticed`, so does one that has run a statement since.
    public var since = Timestamp.zero
    /// From when running tasks were told of the new login; 0: all tasks that had the old one have ended.
    public var noticed = Timestamp.zero
    /// With `noticed`: the addresses of tasks that began with the new login. Their sessions are judged as without it,
    /// by `ended`.
    public var restarted: [String] = []
    /// When the last task ended that had an old login.
    public var ended = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "since", &since)
        try coder.uint64(2, "noticed", &noticed)
        try coder.strings(3, "restarted", &restarted)
        try coder.uint64(4, "ended", &ended)
        try coder.unknown(&unknown)
    }
}

/// What the server is asked before a login is retired: whether its successor works, and whether it is still in use.
/// Level 14. `LoginEnding` in `proto/model.proto`.
@frozen
public struct LoginEnding: Message {
    /// Absent: sessions do not count.
    @Boxed public var sessions: SessionRule?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "sessions", &_sessions)
        try coder.unknown(&unknown)
    }
}

/// Why a login that was to be retired stays valid. One of the first three fields is set. Level 14. `LoginReprieve` in
/// `proto/command.proto`.
@frozen
public struct LoginReprieve: Message {
    /// The server has refused the completed version.
    @Boxed public var successor: CredentialCheck?
    /// The address of a session that counts.
    public var sessionFrom = ""
    /// The sessions allow no verdict before this time.
    public var again = Timestamp.zero
    /// As in `HookStatus`.
    public var sessionCounter: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "successor", &_successor)
        try coder.string(2, "session_from", &sessionFrom)
        try coder.uint64(3, "again", &again)
        try coder.uint64(4, "session_counter", &sessionCounter)
        try coder.unknown(&unknown)
    }
}
