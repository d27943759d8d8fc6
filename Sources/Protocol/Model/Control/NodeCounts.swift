import Wire

/// A daemon's own figures. Counters begin at 0 when its node starts, or becomes a manager. `NodeCounts` in
/// `proto/control.proto`.
@frozen
public struct NodeCounts: Message {
    public var started = Timestamp.zero
    /// On the file system of the state directory.
    public var diskFreeBytes: UInt64 = 0
    /// Whether the leader has registered this node, and answers it.
    public var hasSession = false
    /// This node's live tasks.
    public var tasks: UInt64 = 0
    /// Whether this manager leads, or hears from a leader.
    public var hearsLeader = false
    public var leaderChanges: UInt64 = 0
    /// Requests of this manager's clients.
    public var requests: UInt64 = 0
    /// The requests that failed for lack of a leader, of time or of room.
    public var requestsUnserved: UInt64 = 0
    /// Tasks of the whole cluster that failed or were rejected.
    public var taskFailures: UInt64 = 0
    /// Nodes of the whole cluster that were marked down.
    public var nodesLost: UInt64 = 0
    public var joinsRefused: UInt64 = 0
    /// Synchronous writes of the Raft log.
    public var logWrites: UInt64 = 0
    /// The time that they took together.
    public var logWriteMilliseconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "started", &started)
        try coder.uint64(2, "disk_free_bytes", &diskFreeBytes)
        try coder.bool(3, "has_session", &hasSession)
        try coder.uint64(4, "tasks", &tasks)
        try coder.bool(5, "hears_leader", &hearsLeader)
        try coder.uint64(6, "leader_changes", &leaderChanges)
        try coder.uint64(7, "requests", &requests)
        try coder.uint64(8, "requests_unserved", &requestsUnserved)
        try coder.uint64(9, "task_failures", &taskFailures)
        try coder.uint64(10, "nodes_lost", &nodesLost)
        try coder.uint64(11, "joins_refused", &joinsRefused)
        try coder.uint64(12, "log_writes", &logWrites)
        try coder.uint64(13, "log_write_ms", &logWriteMilliseconds)
        try coder.unknown(&unknown)
    }
}
