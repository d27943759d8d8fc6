import Wire

/// The record of a task that an agent keeps for its successor: the file `tasks/<id>/task` in a state directory. It
/// holds versions, never values. `TaskNote` in `proto/storage.proto`.
@frozen
public struct TaskNote: Message {
    @Boxed public var task: StoredTask?
    /// The versions that the task's files show.
    public var shown: [HeldVersion] = []
    /// Whether the task has ended; its status says how.
    public var isOver = false
    /// The user that the task runs as, even if the name or range that it came from changes.
    public var uid: UInt32 = 0
    public var gid: UInt32 = 0
    /// Whether the task was found healthy.
    public var isHealthy = false
    /// The files of whose change the task may not have been notified.
    public var unnotified: [SourceVersion] = []
    /// The ID of the host's boot in which the task was begun; empty: not known.
    public var boot = ""
    /// Whether one of its values was found in the task's log.
    public var hasLoggedValue = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "task", &_task)
        try coder.messages(2, "shown", &shown)
        try coder.bool(3, "is_over", &isOver)
        try coder.uint32(4, "uid", &uid)
        try coder.uint32(5, "gid", &gid)
        try coder.bool(6, "is_healthy", &isHealthy)
        try coder.messages(7, "unnotified", &unnotified)
        try coder.string(8, "boot", &boot)
        try coder.bool(9, "has_logged_value", &hasLoggedValue)
        try coder.unknown(&unknown)
    }
}
