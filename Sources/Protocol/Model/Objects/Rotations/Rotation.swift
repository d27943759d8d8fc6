import Wire

/// When the cluster gives a secret a new value, and what the secret's hooks or driver need for that. Level 9.
/// `RotationSpec` in `proto/model.proto`.
@frozen
public struct RotationSpec: Message {
    /// `30d` or cron's syntax; `expiry`: only at two thirds of a life; `never`. Empty: `expiry` with a driver, else
    /// `never`.
    public var schedule = ""
    /// How the versions that a rotation makes are rolled out.
    @Boxed public var rollout: RolloutSpec?
    /// The names of the secrets that the programs get, by the names of their files.
    public var seeds = StringMap()
    public var hookOptions = StringMap()
    /// The names of the set's other secrets, by the driver's fields.
    public var members = StringMap()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "schedule", &schedule)
        try coder.message(2, "rollout", &_rollout)
        try coder.map(3, "seeds", &seeds)
        try coder.map(4, "hook_options", &hookOptions)
        try coder.map(5, "members", &members)
        try coder.unknown(&unknown)
    }
}

/// How far a secret's rotations have come. Level 9. `RotationStatus` in `proto/model.proto`.
@frozen
public struct RotationStatus: Message {
    /// The entry that last recorded a run or changed the settings; the result of an earlier run is refused.
    public var turn = Index.zero
    /// The schedule's next time; 0: none.
    public var next = Timestamp.zero
    /// When a rotation last completed, or found the same content.
    public var last = Timestamp.zero
    /// When the rotation became due that has been asked for or begun, and has not ended; 0: there is none.
    public var owed = Timestamp.zero
    /// The entry of a request that no run has answered yet; 0: there is none.
    public var asked = Index.zero
    /// The options of the request that is owed.
    @Boxed public var request: VersionChange?
    /// The rotation's rollout, while it is under way.
    public var rolloutID = RolloutID.none
    /// Failed runs in a row.
    public var failures: UInt32 = 0
    /// A failed run, or a renewal that brought nothing, is not repeated before this time.
    public var retry = Timestamp.zero
    /// Why the last run failed; at most 1,024 bytes.
    public var error = ""
    /// The driver's remark, or why the last rotation's version is not in use; at most 1,024 bytes.
    public var warning = ""
    /// How values are generated without a driver.
    public var recipe = ""
    /// `error` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// `warning` in its parts; absent below level 11.
    @Boxed public var recordedWarning: Fault?
    /// The source has asked not to be run before this time.
    public var restsUntil = Timestamp.zero
    /// The leader's time when it last computed the times above. Level 12.
    public var recorded = Timestamp.zero
    /// When the stopped stack of the driver's server was last started; 0: never. Level 13.
    public var serverStarted = Timestamp.zero
    /// Only in a reply: the driver's server is stopped, so runs wait for its start.
    public var isServerStopped = false
    /// The fields of the members that the stack's last deploy did not have. Level 13.
    public var leftFields: [String] = []
    /// For an identity token: its service does not exist, so nothing runs. Level 13.
    public var awaitsService = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "turn", &turn)
        try coder.uint64(2, "next", &next)
        try coder.uint64(3, "last", &last)
        try coder.uint64(4, "owed", &owed)
        try coder.uint64(5, "asked", &asked)
        try coder.message(6, "request", &_request)
        try coder.bytes(7, "rollout_id", &rolloutID)
        try coder.uint32(8, "failures", &failures)
        try coder.uint64(9, "retry", &retry)
        try coder.string(10, "error", &error)
        try coder.string(11, "warning", &warning)
        try coder.string(12, "recipe", &recipe)
        try coder.message(13, "fault", &_recordedFault)
        try coder.message(14, "warning_fault", &_recordedWarning)
        try coder.uint64(15, "rests_until", &restsUntil)
        try coder.uint64(16, "recorded", &recorded)
        try coder.uint64(17, "server_started", &serverStarted)
        try coder.bool(18, "is_server_stopped", &isServerStopped)
        try coder.strings(19, "left_fields", &leftFields)
        try coder.bool(20, "awaits_service", &awaitsService)
        try coder.unknown(&unknown)
    }
}

/// A driver's metadata for a version. Level 9. `Obtained` in `proto/model.proto`.
@frozen
public struct Obtained: Message {
    /// The driver and its options at that time; absent in a set's members.
    public var driver: Driver?
    /// Names the credential for `prepare` and `retire`; at most 512 bytes. Empty: neither runs.
    public var handle = ""
    /// `prepare` makes the credential. Otherwise a handle names a lease, which exists already.
    public var prepares = false
    /// All earlier values stopped working when this one was made.
    public var sole = false
    /// A later version is `sole`.
    public var revoked = false
    /// When the value stops working; 0: never.
    public var expires = Timestamp.zero
    /// When the driver is asked again; 0: only as the schedule says.
    public var renews = Timestamp.zero
    /// The seeds that a lease was taken with, and may expire with.
    public var seeds: [SourceVersion] = []
    /// `RotationSpec.seeds` at that time; absent in a set's members.
    public var seedNames = StringMap()
    /// For a version of the certificate authority: its root, in PEM. For a key of the token issuer: its public JWK.
    public var roots = ""
    /// For a certificate of the authority: `AuthorityState.generation` at that time.
    public var generation: UInt64 = 0
    /// For a key of the token issuer: its ID. Level 13.
    public var keyID = ""
    /// For an identity token: the service that is its subject. Level 13.
    public var serviceID = ServiceID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "driver", &driver)
        try coder.string(2, "handle", &handle)
        try coder.bool(3, "prepares", &prepares)
        try coder.bool(4, "sole", &sole)
        try coder.bool(5, "revoked", &revoked)
        try coder.uint64(6, "expires", &expires)
        try coder.uint64(7, "renews", &renews)
        try coder.messages(8, "seeds", &seeds)
        try coder.map(9, "seed_names", &seedNames)
        try coder.string(10, "roots", &roots)
        try coder.uint64(11, "generation", &generation)
        try coder.string(12, "key_id", &keyID)
        try coder.bytes(13, "service_id", &serviceID)
        try coder.unknown(&unknown)
    }
}
