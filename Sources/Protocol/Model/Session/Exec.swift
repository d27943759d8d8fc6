import Bytes
import Wire

/// A job that the node does inside a task by itself, so that the image needs no program. `ExecTool` in
/// `proto/session.proto`, which has the arguments of each.
@frozen
public struct ExecTool: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: ExecTool { ExecTool(rawValue: 0) }
    /// Joins input and output to a TCP port of the task.
    public static let connect = ExecTool(rawValue: 1)
    /// Does nothing for as long as `connect` would be allowed.
    public static let hold = ExecTool(rawValue: 2)
    /// Writes a file or a folder as an archive.
    public static let pack = ExecTool(rawValue: 3)
    /// Reads such an archive, and stores what it has.
    public static let unpack = ExecTool(rawValue: 4)
    public static let names: [(Int32, String)] = [
        (0, "EXEC_TOOL_UNSPECIFIED"), (1, "EXEC_TOOL_CONNECT"), (2, "EXEC_TOOL_HOLD"), (3, "EXEC_TOOL_PACK"),
        (4, "EXEC_TOOL_UNPACK"),
    ]
}

/// Runs a program inside a task. Type 48, the first frame of its stream. `ExecStart` in `proto/session.proto`.
@frozen
public struct ExecStart: Message {
    public var taskID = TaskID.none
    public var command: [String] = []
    public var environment: [String] = []
    public var user = ""
    public var directory = ""
    public var terminal = false
    /// Whether input will come.
    public var input = false
    public var rows: UInt32 = 0
    public var columns: UInt32 = 0
    /// The task as the user named it; used until `task_id` is known.
    public var task = ""
    public var actor: Actor?
    /// Whether the program runs without its exit being awaited or its output read.
    public var detached = false
    /// The user for whom a gateway asks; believed only from root and the gateway's account.
    public var caller: Actor?
    /// Instead of running a program, joins the streams of a task that waits for that. The exit code then only says
    /// whether all output has come. Level 12.
    public var attaches = false
    /// Runs instead of `command`, as the task's user and without a terminal. Level 12.
    public var tool = ExecTool.unspecified
    public var toolArguments: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.strings(2, "command", &command)
        try coder.strings(3, "environment", &environment)
        try coder.string(4, "user", &user)
        try coder.string(5, "directory", &directory)
        try coder.bool(6, "terminal", &terminal)
        try coder.bool(7, "input", &input)
        try coder.uint32(8, "rows", &rows)
        try coder.uint32(9, "columns", &columns)
        try coder.string(10, "task", &task)
        try coder.message(11, "actor", &actor)
        try coder.bool(12, "detached", &detached)
        try coder.message(13, "caller", &caller)
        try coder.bool(14, "attaches", &attaches)
        try coder.enumeration(15, "tool", &tool)
        try coder.strings(16, "tool_arguments", &toolArguments)
        try coder.unknown(&unknown)
    }
}

/// Bytes for the program's standard input. Type 49. `ExecInput` in `proto/session.proto`.
@frozen
public struct ExecInput: Message {
    public var data = Bytes()
    public var end = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "data", &data)
        try coder.bool(2, "end", &end)
        try coder.unknown(&unknown)
    }
}

/// Output of the program. Type 50. `ExecOutput` in `proto/session.proto`.
@frozen
public struct ExecOutput: Message {
    public var data = Bytes()
    /// On standard error.
    public var error = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "data", &data)
        try coder.bool(2, "error", &error)
        try coder.unknown(&unknown)
    }
}

/// The terminal has a new size. Type 51. `ExecResize` in `proto/session.proto`.
@frozen
public struct ExecResize: Message {
    public var rows: UInt32 = 0
    public var columns: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "rows", &rows)
        try coder.uint32(2, "columns", &columns)
        try coder.unknown(&unknown)
    }
}

/// A signal for the program. Type 52. `ExecSignal` in `proto/session.proto`.
@frozen
public struct ExecSignal: Message {
    public var number: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "number", &number)
        try coder.unknown(&unknown)
    }
}

/// The program's exit status; the last frame of the stream. Type 53. `ExecExit` in `proto/session.proto`.
@frozen
public struct ExecExit: Message {
    public var code: Int32 = 0
    /// Present when the program could not be run.
    @Boxed public var failure: Failure?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.int32(1, "code", &code)
        try coder.message(2, "failure", &_failure)
        try coder.unknown(&unknown)
    }
}
