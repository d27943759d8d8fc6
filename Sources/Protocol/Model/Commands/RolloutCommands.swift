import Wire

/// The planner's next move in a rollout; ignored if the rollout has changed since. `RolloutProgress` in
/// `proto/command.proto`.
@frozen
public struct RolloutProgress: Message {
    public var id = RolloutID.none
    public var revision = Index.zero
    /// The last batch has settled.
    public var settles = false
    /// The next batch.
    public var batch: [RolloutPosition] = []
    /// The next batch has all remaining positions.
    public var reachesAll = false
    public var state = RolloutState.unspecified
    public var message = ""
    public var troubles: [TaskTrouble] = []
    public var unreachable: [TaskTrouble] = []
    /// With the state `completed`: `Standing.opened` for each step of the rollout. Level 12.
    public var opened: [Timestamp] = []
    /// `message` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// The new logins are to be tried before the rollout goes on. Level 14.
    public var triesLogins = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "revision", &revision)
        try coder.bool(3, "settles", &settles)
        try coder.messages(4, "batch", &batch)
        try coder.bool(5, "reaches_all", &reachesAll)
        try coder.enumeration(6, "state", &state)
        try coder.string(7, "message", &message)
        try coder.messages(8, "troubles", &troubles)
        try coder.messages(9, "unreachable", &unreachable)
        try coder.message(10, "fault", &_recordedFault)
        try coder.uint64s(11, "opened", &opened)
        try coder.bool(12, "tries_logins", &triesLogins)
        try coder.unknown(&unknown)
    }
}

/// No task needs the old versions of a secret or config any more; ignored if the object has changed since. `Release` in
/// `proto/command.proto`.
@frozen
public struct Release: Message {
    /// One of the two IDs is set.
    public var secretID = SecretID.none
    public var configID = ConfigID.none
    public var revision = Index.zero
    /// Its latest rollout.
    public var rolloutID = RolloutID.none
    /// The versions whose credentials stay, since running tasks have opened them last or somebody else holds them. Level 11.
    public var opened: [UInt64] = []
    /// For a rotating login. Level 14.
    @Boxed public var sessions: SessionRule?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.bytes(2, "config_id", &configID)
        try coder.uint64(3, "revision", &revision)
        try coder.bytes(4, "rollout_id", &rolloutID)
        try coder.uint64s(5, "opened", &opened)
        try coder.message(6, "sessions", &_sessions)
        try coder.unknown(&unknown)
    }
}

/// The end of a hook's run; ignored unless that hook is still due. `HookResult` in `proto/command.proto`.
@frozen
public struct HookResult: Message {
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// As in `HookStatus`.
    public var since = Index.zero
    /// Empty: the hook succeeded.
    public var error = ""
    /// The hook's login was refused. Level 9.
    public var refused = false
    /// `error` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// Present: the program was `check`, and `since` is the `asked` that it answers. Level 11.
    @Boxed public var credentialCheck: CredentialCheck?
    /// Present: the outcome of the try that was asked for at `since`. Level 14, like the next field.
    @Boxed public var loginTry: LoginTry?
    /// Present: `retire` was not run.
    @Boxed public var reprieve: LoginReprieve?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "version", &version)
        try coder.uint64(3, "since", &since)
        try coder.string(4, "error", &error)
        try coder.bool(5, "refused", &refused)
        try coder.message(6, "fault", &_recordedFault)
        try coder.message(7, "credential_check", &_credentialCheck)
        try coder.message(8, "login_try", &_loginTry)
        try coder.message(9, "reprieve", &_reprieve)
        try coder.unknown(&unknown)
    }
}
