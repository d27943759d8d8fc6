import Wire

/// The progress of a secret's hooks for one version. Unspecified: nothing.
@frozen
public struct CredentialState: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: CredentialState { CredentialState(rawValue: 0) }
    /// `prepare` is due.
    public static let preparing = CredentialState(rawValue: 1)
    /// The credential exists.
    public static let prepared = CredentialState(rawValue: 2)
    /// `prepare` failed, and may have made a part of the credential.
    public static let doubtful = CredentialState(rawValue: 3)
    /// No task needs the credential, and `retire` is due.
    public static let retiring = CredentialState(rawValue: 4)
    /// The credential was removed.
    public static let retired = CredentialState(rawValue: 5)
    public static let names: [(Int32, String)] = [
        (0, "CREDENTIAL_STATE_UNSPECIFIED"),
        (1, "CREDENTIAL_STATE_PREPARING"),
        (2, "CREDENTIAL_STATE_PREPARED"),
        (3, "CREDENTIAL_STATE_DOUBTFUL"),
        (4, "CREDENTIAL_STATE_RETIRING"),
        (5, "CREDENTIAL_STATE_RETIRED"),
    ]
}

/// The state of the credential that a version stands for, at a database or elsewhere. `HookStatus` in
/// `proto/model.proto`.
@frozen
public struct HookStatus: Message {
    public var state = CredentialState.unspecified
    /// The entry that made a hook due; part of the hook's idempotency key.
    public var since = Index.zero
    /// The end of the overlap, before which `retire` is not called.
    public var retireAfter = Timestamp.zero
    /// Why `retire` last failed; at most 256 bytes.
    public var error = ""
    /// `retire` waits for the tasks that were created before this entry and are not notified of changes; 0: it does
    /// not. Level 6.
    public var keptUntil = Index.zero
    /// `error` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// The latest try of the login, and of a seed's new version. Level 14, like the next fields.
    public var tries: [LoginTry] = []
    public var savedIn: [SavedLogin] = []
    /// The address of a session that showed the login in use after it was replaced; empty: none did.
    public var sessionFrom = ""
    /// For a server that does not say when sessions began: those with a higher ID began after `SessionRule.since`; 0:
    /// not known.
    public var sessionCounter: UInt64 = 0
    /// While `retire` is due. Absent: the server is asked nothing first.
    @Boxed public var ending: LoginEnding?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "state", &state)
        try coder.uint64(2, "since", &since)
        try coder.uint64(3, "retire_after", &retireAfter)
        try coder.string(4, "error", &error)
        try coder.uint64(5, "kept_until", &keptUntil)
        try coder.message(6, "fault", &_recordedFault)
        try coder.messages(7, "tries", &tries)
        try coder.messages(8, "saved_in", &savedIn)
        try coder.string(9, "session_from", &sessionFrom)
        try coder.uint64(10, "session_counter", &sessionCounter)
        try coder.message(11, "ending", &_ending)
        try coder.unknown(&unknown)
    }
}

/// Which versions of a secret or config are in use. `Standing` in `proto/model.proto`.
@frozen
public struct Standing: Message {
    /// The version of every task that no rollout has reached; 0: the newest.
    public var completed: UInt64 = 0
    /// The version that was completed before; 0: none.
    public var previous: UInt64 = 0
    /// Tasks see `previous` too, at least until this time; 0: they do not.
    public var overlapEnd = Timestamp.zero
    /// The latest rollout, which may have ended; none: no task followed the last change.
    public var rolloutID = RolloutID.none
    /// When `completed` replaced `previous`; 0: not known. Level 12, like the next three fields.
    public var replaced = Timestamp.zero
    /// That was the end of a rollout in which no task failed or was unreachable.
    public var isVerified = false
    /// When the last task first opened `completed`; 0: not all were known to have by the end of its rollout.
    public var opened = Timestamp.zero
    /// When the credential of `previous` was removed; 0: not yet, or not known.
    public var retired = Timestamp.zero
    /// For a registry login: the version that replaces `completed` once it has pulled an image; 0: none. Level 13.
    public var untried: UInt64 = 0
    /// For a signing key: the version that was taken back after tasks had signed with it. It has the overlap in place of
    /// `previous`; 0: none. Level 13, like the next field.
    public var withdrawn: UInt64 = 0
    /// For a signing key: the overlap of its latest change.
    public var keyOverlapMilliseconds: UInt64 = 0
    /// For a rotating login: when a task last ended that may have had an old or the completed version. Level 14.
    public var lastClientEnd = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "completed", &completed)
        try coder.uint64(2, "previous", &previous)
        try coder.uint64(3, "overlap_end", &overlapEnd)
        try coder.bytes(4, "rollout_id", &rolloutID)
        try coder.uint64(5, "replaced", &replaced)
        try coder.bool(6, "is_verified", &isVerified)
        try coder.uint64(7, "opened", &opened)
        try coder.uint64(8, "retired", &retired)
        try coder.uint64(9, "untried", &untried)
        try coder.uint64(13, "withdrawn", &withdrawn)
        try coder.uint64(14, "key_overlap_ms", &keyOverlapMilliseconds)
        try coder.uint64(15, "last_client_end", &lastClientEnd)
        try coder.unknown(&unknown)
    }
}

/// The action inside a task when one of its files changes. At most one of `signal`, `command` and `restart` is set.
/// `Reaction` in `proto/model.proto`.
@frozen
public struct Reaction: Message {
    /// A program with its arguments, which must accept the new files before the task sees them.
    public var verify: [String] = []
    /// Sent to the task's program after the change, such as `HUP`.
    public var signal = ""
    /// A program with its arguments, run after the change.
    public var command: [String] = []
    /// The task keeps its version and is replaced, as its service's update policy says.
    public var restart = false
    /// How long `verify` and `command` may each take; 0: 30 s.
    public var timeoutMilliseconds: UInt64 = 0
    /// The file has no on-change, even if its service has one.
    public var silent = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "verify", &verify)
        try coder.string(2, "signal", &signal)
        try coder.strings(3, "command", &command)
        try coder.bool(4, "restart", &restart)
        try coder.uint64(5, "timeout_ms", &timeoutMilliseconds)
        try coder.bool(6, "silent", &silent)
        try coder.unknown(&unknown)
    }
}

/// The version of one secret or config that a task should have. `SourceVersion` in `proto/model.proto`.
@frozen
public struct SourceVersion: Message {
    /// One of the two IDs is set.
    public var secretID = SecretID.none
    public var configID = ConfigID.none
    public var version: UInt64 = 0
    /// Shown as `NAME.previous`; 0: none.
    public var previous: UInt64 = 0
    /// `Rollout.attempt` of the rollout that asks for the version; 0: none does. The files of one attempt change
    /// together or not at all, and a higher attempt repeats what has failed.
    public var attempt = Index.zero
    /// A rollback asks for the version, which is not verified.
    public var returning = false
    /// The version's rollout is under way, so a task that starts with the version verifies it once its program runs.
    public var trial = false
    /// The version for which the task will be replaced once it has verified it; never shown. 0: none.
    public var next: UInt64 = 0
    /// Which of these versions are templates. Only in assignments, like the next field.
    public var templates: [UInt64] = []
    /// The references that share this template's reactions, counted as in `VariableTemplate`.
    public var named: [UInt32] = []
    /// Present for a signing key, whose `previous` is 0. Level 13.
    @Boxed public var accepted: AcceptedKeys?
    /// Only in assignments. Level 14.
    @Boxed public var guarded: ValueGuard?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.bytes(2, "config_id", &configID)
        try coder.uint64(3, "version", &version)
        try coder.uint64(4, "previous", &previous)
        try coder.uint64(5, "attempt", &attempt)
        try coder.bool(6, "returning", &returning)
        try coder.bool(7, "trial", &trial)
        try coder.uint64(8, "next", &next)
        try coder.uint64s(12, "templates", &templates)
        try coder.uint32s(13, "named", &named)
        try coder.message(17, "accepted", &_accepted)
        try coder.message(18, "guarded", &_guarded)
        try coder.unknown(&unknown)
    }
}

/// Consecutive versions. `VersionRange` in `proto/model.proto`.
@frozen
public struct VersionRange: Message {
    public var first: UInt64 = 0
    public var last: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "first", &first)
        try coder.uint64(2, "last", &last)
        try coder.unknown(&unknown)
    }
}

/// The versions of one secret that a node was ever entitled to. `Exposure` in `proto/model.proto`.
@frozen
public struct Exposure: Message {
    public var secretID = SecretID.none
    public var nodeID = NodeID.none
    /// Outlives the node's row.
    public var nodeName = ""
    /// Ascending; beyond 16 ranges the oldest two are joined.
    public var versions: [VersionRange] = []
    /// Without a secret: when the node stopped being a manager. From level 11 on.
    public var managerUntil = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.bytes(2, "node_id", &nodeID)
        try coder.string(3, "node_name", &nodeName)
        try coder.messages(4, "versions", &versions)
        try coder.uint64(5, "manager_until", &managerUntil)
        try coder.unknown(&unknown)
    }
}
