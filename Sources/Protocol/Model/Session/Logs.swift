import Bytes
import Wire

/// Requests the output of tasks. Type 54, the first frame of its stream; sent by a client, or by the leader to an
/// agent. `LogsStart` in `proto/session.proto`.
@frozen
public struct LogsStart: Message {
    /// A service or a task, as the user named it; set by a client.
    public var reference = ""
    /// Set by the leader.
    public var taskID = TaskID.none
    /// Keeps streaming new output.
    public var follow = false
    /// The last lines of each task; `nil`: all that are kept.
    public var tail: UInt64?
    /// Output from before this time is skipped.
    public var since = Timestamp.zero
    /// Tasks that were read before: each resumes at its position, and all output of other tasks is new. The leader
    /// sends only the position of its one task.
    public var known: [LogsPosition] = []
    /// `reference` names a stack, whose present services are read. Level 11.
    public var isOfStack = false
    /// The user who asks; set by the manager that was asked. Level 11.
    public var actor: Actor?
    /// The leader masks the output, so no line may lack its beginning; set by the leader. Level 13.
    public var isMasked = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.bytes(2, "task_id", &taskID)
        try coder.bool(3, "follow", &follow)
        try coder.uint64(4, "tail", &tail)
        try coder.uint64(5, "since", &since)
        try coder.messages(6, "known", &known)
        try coder.bool(7, "is_of_stack", &isOfStack)
        try coder.message(8, "actor", &actor)
        try coder.bool(9, "is_masked", &isMasked)
        try coder.unknown(&unknown)
    }
}

/// How far a task's output was read. `LogsPosition` in `proto/session.proto`.
///
/// The fields are those with which a `LogsChunk` gives its own position.
@frozen
public struct LogsPosition: Message {
    public var taskID = TaskID.none
    /// The position at which the task's runner resumes; `nil`: it resumes after `time`.
    public var next: UInt64?
    /// The time of the last line; zero: there was none.
    public var time = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.uint64(4, "next", &next)
        try coder.uint64(5, "time", &time)
        try coder.unknown(&unknown)
    }
}

/// Announces a task before its first output in this stream. Type 55. `LogsSource` in `proto/session.proto`.
@frozen
public struct LogsSource: Message {
    public var taskID = TaskID.none
    public var serviceID = ServiceID.none
    public var service = ""
    public var slot: UInt64 = 0
    public var nodeID = NodeID.none
    public var node = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "service_id", &serviceID)
        try coder.string(3, "service", &service)
        try coder.uint64(4, "slot", &slot)
        try coder.bytes(5, "node_id", &nodeID)
        try coder.string(6, "node", &node)
        try coder.unknown(&unknown)
    }
}

/// Output of one task, in the order in which it was written. Type 56. `LogsChunk` in `proto/session.proto`.
@frozen
public struct LogsChunk: Message {
    public var taskID = TaskID.none
    public var lines: [LogLine] = []
    /// Bytes that were discarded before the reader reached them, between the previous chunk and this one.
    public var missed: UInt64 = 0
    /// The position at which the task's runner resumes; `nil`: it resumes by time.
    public var next: UInt64?
    /// The time of the last line; zero: there is none.
    public var time = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.messages(2, "lines", &lines)
        try coder.uint64(3, "missed", &missed)
        try coder.uint64(4, "next", &next)
        try coder.uint64(5, "time", &time)
        try coder.unknown(&unknown)
    }
}

/// A line of output. `LogLine` in `proto/session.proto`.
@frozen
public struct LogLine: Message {
    /// When the line was written.
    public var time = Timestamp.zero
    /// Without its newline; any bytes.
    public var data = Bytes()
    /// On standard error, where the runner can tell.
    public var error = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "time", &time)
        try coder.bytes(2, "data", &data)
        try coder.bool(3, "error", &error)
        try coder.unknown(&unknown)
    }
}

/// A version of a secret that a node has found in its task's log. Level 13. `LoggedValue` in `proto/session.proto`.
@frozen
public struct LoggedValue: Message {
    public var taskID = TaskID.none
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// `false`: the log has a password or a key from inside the value.
    public var isWhole = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "secret_id", &secretID)
        try coder.uint64(3, "version", &version)
        try coder.bool(4, "is_whole", &isWhole)
        coder.dropUnknown()
    }
}

/// Ends the output of one task or, with END, of all tasks. Sent with END by the requester, it cancels the stream. Type
/// 57. `LogsEnd` in `proto/session.proto`.
@frozen
public struct LogsEnd: Message {
    public var taskID = TaskID.none
    /// Why the output is incomplete.
    @Boxed public var failure: Failure?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.message(2, "failure", &_failure)
        try coder.unknown(&unknown)
    }
}
