import Wire

/// Somebody who would be locked out if a version's login ended now. Level 14. `LoginHolder` in `proto/control.proto`.
@frozen
public struct LoginHolder: Message {
    public var version: UInt64 = 0
    /// A clause, such as `service web has saved it in /data/app.ini on node m1`.
    public var reason = ""
    public var advice = ""
    /// A file or a session shows the login in use.
    public var isEvidence = false
    /// The reason holds also once all tasks are gone.
    public var outlivesTasks = false
    /// The holder is no program: the login stays because the completed version does not work.
    public var isOfSuccessor = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "version", &version)
        try coder.string(2, "reason", &reason)
        try coder.string(3, "advice", &advice)
        try coder.bool(4, "is_evidence", &isEvidence)
        try coder.bool(5, "outlives_tasks", &outlivesTasks)
        try coder.bool(6, "is_of_successor", &isOfSuccessor)
        try coder.unknown(&unknown)
    }
}
