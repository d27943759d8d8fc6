import Wire

/// A secret, a volume or a host path that a stack's tasks have had. Level 12. `PastUse` in `proto/access.proto`.
@frozen
public struct PastUse: Message {
    /// None: the row is about `place`.
    public var secretID = SecretID.none
    /// A volume's name, the start of names and `*`, or a host path with `:ro` if that applies.
    public var place = ""
    /// A stack; or `service NAME` for a service outside stacks.
    public var owner = ""
    public var since = Timestamp.zero
    /// When its last task ended, or began if that still runs.
    public var until = Timestamp.zero
    /// The last service whose tasks had it; empty: only a driver has sent the secret to a service of the stack.
    public var service = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.string(2, "place", &place)
        try coder.string(3, "owner", &owner)
        try coder.uint64(4, "since", &since)
        try coder.uint64(5, "until", &until)
        try coder.string(6, "service", &service)
        try coder.unknown(&unknown)
    }
}
