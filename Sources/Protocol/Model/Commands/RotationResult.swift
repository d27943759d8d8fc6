import Wire

/// The end of a rotation's run. The entry's `sealed` holds the envelopes of the secret and then of its members, by
/// field. Level 9. `RotationResult` in `proto/command.proto`.
@frozen
public struct RotationResult: Message {
    public var secretID = SecretID.none
    /// As in `RotationStatus` when the run began.
    public var turn = Index.zero
    /// Likewise.
    public var asked = Index.zero
    /// The schedule's next time after a success; only the leader reads schedules.
    public var next = Timestamp.zero
    /// The bytes of each envelope.
    public var sizes: [UInt64] = []
    /// Absent for a generated value.
    @Boxed public var obtained: Obtained?
    public var warning = ""
    /// Empty: the run succeeded.
    public var error = ""
    /// The driver's login was refused.
    public var refused = false
    /// `error` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// How long the source asks not to be run, whether it has succeeded or not.
    public var restSeconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "turn", &turn)
        try coder.uint64(3, "asked", &asked)
        try coder.uint64(4, "next", &next)
        try coder.uint64s(5, "sizes", &sizes)
        try coder.message(6, "obtained", &_obtained)
        try coder.string(7, "warning", &warning)
        try coder.string(8, "error", &error)
        try coder.bool(9, "refused", &refused)
        try coder.message(10, "fault", &_recordedFault)
        try coder.uint64(11, "rest_seconds", &restSeconds)
        try coder.unknown(&unknown)
    }
}
