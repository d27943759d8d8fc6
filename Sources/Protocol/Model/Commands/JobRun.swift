import Wire

/// Follows a job's schedule up to a time; ignored unless `after` is still the job's `scheduled`. `JobRun` in
/// `proto/command.proto`.
@frozen
public struct JobRun: Message {
    public var serviceID = ServiceID.none
    public var after = Timestamp.zero
    public var scheduled = Timestamp.zero
    /// No run begins.
    public var isSkipped = false
    /// The run with this number has ended; 0: none.
    public var endedIteration: UInt64 = 0
    /// Absent: it stays as it is. Level 12.
    @Boxed public var record: JobRecord?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.uint64(2, "after", &after)
        try coder.uint64(3, "scheduled", &scheduled)
        try coder.bool(4, "skipped", &isSkipped)
        try coder.uint64(5, "ended_iteration", &endedIteration)
        try coder.message(6, "record", &_record)
        try coder.unknown(&unknown)
    }
}
