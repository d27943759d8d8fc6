import Wire

/// Switches on the features of a level that every manager has. The entry's `min_level` is that level. `RaiseLevel` in
/// `proto/command.proto`.
@frozen
public struct RaiseLevel: Message {
    public var level: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "level", &level)
        try coder.unknown(&unknown)
    }
}

/// Records in the audit trail that a program is run in a task. Level 4. `RecordExec` in `proto/command.proto`.
@frozen
public struct RecordExec: Message {
    public var taskID = TaskID.none
    /// Without its arguments, which may be secret.
    public var program = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.string(2, "program", &program)
        try coder.unknown(&unknown)
    }
}
