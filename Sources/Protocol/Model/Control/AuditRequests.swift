import Wire

/// Reads the next records of the audit trail. `ReadAudit` in `proto/control.proto`.
@frozen
public struct ReadAudit: Message {
    /// Only records with a higher sequence number.
    public var after: UInt64 = 0
    /// Begins with the first record of this time or later.
    public var since = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "after", &after)
        try coder.uint64(2, "since", &since)
        try coder.unknown(&unknown)
    }
}

/// Consecutive records of the audit trail; none: there are no more yet. `AuditPage` in `proto/control.proto`.
@frozen
public struct AuditPage: Message {
    public var records: [AuditRecord] = []
    public var head: AuditHead?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "records", &records)
        try coder.message(2, "head", &head)
        try coder.unknown(&unknown)
    }
}
