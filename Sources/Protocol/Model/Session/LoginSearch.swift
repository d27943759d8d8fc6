import Bytes
import Wire

/// A password that a node looks for without knowing it. Level 14. `SoughtLogin` in `proto/session.proto`.
@frozen
public struct SoughtLogin: Message {
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// 36 bytes from which the password can be recognised, but not derived; `proto/README.md` has their form. Empty: it
    /// can't be found.
    public var mark = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "version", &version)
        try coder.bytes(3, "mark", &mark)
        try coder.unknown(&unknown)
    }
}

/// A file that has a login's password. Level 14. `FoundLogin` in `proto/model.proto`.
@frozen
public struct FoundLogin: Message {
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// As the task sees it.
    public var path = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "version", &version)
        try coder.string(3, "path", &path)
        try coder.unknown(&unknown)
    }
}

/// Asks a node to search a task's writable mounts for saved logins: when the task ends, and while it runs if `round`
/// says so. Level 14. `LoginSearch` in `proto/session.proto`.
@frozen
public struct LoginSearch: Message {
    public var taskID = TaskID.none
    public var logins: [SoughtLogin] = []
    /// Earlier findings, whose files are always read again.
    public var remembered: [FoundLogin] = []
    /// Changes with each rollout of these logins; 0: no old login waits for an answer.
    public var round: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.messages(2, "logins", &logins)
        try coder.messages(3, "remembered", &remembered)
        try coder.uint64(4, "round", &round)
        try coder.unknown(&unknown)
    }
}

/// A node's answer to a `LoginSearch`. Level 14. `LoginFindings` in `proto/model.proto`.
@frozen
public struct LoginFindings: Message {
    public var round: UInt64 = 0
    public var searched: [SourceVersion] = []
    public var found: [FoundLogin] = []
    /// The remembered files that were read again, or are known to be gone.
    public var reread: [String] = []
    /// The search came after the program's end.
    public var isFinal = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "round", &round)
        try coder.messages(2, "searched", &searched)
        try coder.messages(3, "found", &found)
        try coder.strings(4, "reread", &reread)
        try coder.bool(5, "is_final", &isFinal)
        try coder.unknown(&unknown)
    }
}
