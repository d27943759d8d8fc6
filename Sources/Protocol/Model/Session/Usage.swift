import Wire

/// Requests a running task's resource usage. Type 58, the requester's only frame. `GetUsage` in `proto/session.proto`.
@frozen
public struct GetUsage: Message {
    public var taskID = TaskID.none
    /// The task as the user named it; used until `taskID` is known.
    public var task = ""
    /// The user who asks; set by the manager that was asked. Level 11.
    public var actor: Actor?
    /// Asks only for `TaskUsage.tagHasMoved`; the task may have ended.
    public var asksTag = false
    /// For that question the leader fills in the image's name, and the task's `TaskStatus.imageDigest`.
    public var tag = ""
    public var imageDigest = ""
    /// Asks only for `TaskUsage.staleMounts`.
    public var asksMounts = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.string(2, "task", &task)
        try coder.message(3, "actor", &actor)
        try coder.bool(4, "asks_tag", &asksTag)
        try coder.string(5, "tag", &tag)
        try coder.string(6, "image_digest", &imageDigest)
        try coder.bool(7, "asks_mounts", &asksMounts)
        try coder.unknown(&unknown)
    }
}

/// A task's resource usage at the time of the request; the last frame of the stream. Type 59. `TaskUsage` in
/// `proto/session.proto`.
///
/// A field is `nil` when the node can't measure it.
@frozen
public struct TaskUsage: Message {
    /// The time of the sample, by the node's monotonic clock.
    public var clockMilliseconds: UInt64 = 0
    /// The total over all processors since the task started.
    public var processorNanoseconds: UInt64?
    /// Excludes the inactive file cache.
    public var memoryBytes: UInt64?
    /// Includes threads.
    public var processes: UInt64?
    /// Present when the usage could not be read.
    @Boxed public var failure: Failure?
    /// On the task's node, its image's tag now names another image.
    public var tagHasMoved = false
    /// The targets of the mounts whose paths on the host now lead to another folder or file than the task sees.
    public var staleMounts: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "clock_ms", &clockMilliseconds)
        try coder.uint64(2, "processor_ns", &processorNanoseconds)
        try coder.uint64(3, "memory_bytes", &memoryBytes)
        try coder.uint64(4, "processes", &processes)
        try coder.message(5, "failure", &_failure)
        try coder.bool(6, "tag_has_moved", &tagHasMoved)
        try coder.strings(7, "stale_mounts", &staleMounts)
        try coder.unknown(&unknown)
    }
}
