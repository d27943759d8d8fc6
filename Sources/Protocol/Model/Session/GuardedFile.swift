import Wire

/// Marks a version that a task must not lose to a restore: a data key or a login. Level 14. `ValueGuard` in
/// `proto/model.proto`.
@frozen
public struct ValueGuard: Message {
    /// When the version was made. A restored cluster gives its number to another value.
    public var created = Timestamp.zero
    /// `Cluster.recreated` of the cluster that has sent it.
    public var era = Timestamp.zero
    /// A driver or a hook can make another value that works.
    public var isRenewable = false
    public var isDataKey = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "created", &created)
        try coder.uint64(2, "era", &era)
        try coder.bool(3, "is_renewable", &isRenewable)
        try coder.bool(4, "is_data_key", &isDataKey)
        try coder.unknown(&unknown)
    }
}

/// A running task's guarded value from before the cluster was last restored or recovered. Level 14. `GuardedFile` in
/// `proto/session.proto`.
@frozen
public struct GuardedFile: Message {
    public var taskID = TaskID.none
    public var taskName = ""
    public var serviceID = ServiceID.none
    public var slot: UInt64 = 0
    public var secretID = SecretID.none
    /// The secret's name.
    public var name = ""
    public var version: UInt64 = 0
    @Boxed public var guarded: ValueGuard?
    /// Where root finds the value on the node's host.
    public var path = ""

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.string(2, "task_name", &taskName)
        try coder.bytes(3, "service_id", &serviceID)
        try coder.uint64(4, "slot", &slot)
        try coder.bytes(5, "secret_id", &secretID)
        try coder.string(6, "name", &name)
        try coder.uint64(7, "version", &version)
        try coder.message(8, "guarded", &_guarded)
        try coder.string(9, "path", &path)
        coder.dropUnknown()
    }
}
