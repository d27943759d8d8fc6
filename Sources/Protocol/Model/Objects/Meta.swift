import Wire

/// The metadata of every object. `Meta` in `proto/model.proto`.
@frozen
public struct Meta: Message {
    /// Index of the entry that last changed the object in any way.
    public var revision = Index.zero
    /// Index of the entry that last changed the object's spec; an update compares this one.
    public var specRevision = Index.zero
    public var created = Timestamp.zero
    public var updated = Timestamp.zero
    /// The stack that the object belongs to; no label changes it. Level 7.
    public var stack = ""
    /// When a deploy last gave the whole spec, or an administrator accepted it. Recorded only while a removed permit is
    /// not settled. Level 12.
    public var reviewed = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "revision", &revision)
        try coder.uint64(2, "spec_revision", &specRevision)
        try coder.uint64(3, "created", &created)
        try coder.uint64(4, "updated", &updated)
        try coder.string(5, "stack", &stack)
        try coder.uint64(6, "reviewed", &reviewed)
        try coder.unknown(&unknown)
    }
}
