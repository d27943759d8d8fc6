import Wire

/// Corrects the times of a secret that a leader has computed while its clock was ahead. Level 12. `ResetTimes` in
/// `proto/command.proto`.
@frozen
public struct ResetTimes: Message {
    public var secretID = SecretID.none
    /// The schedule's next time, counted from now.
    public var next = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "next", &next)
        try coder.unknown(&unknown)
    }
}
