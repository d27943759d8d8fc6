import Wire

/// A new service. References to secrets and configs may give only names. `PutService` in `proto/control.proto`.
@frozen
public struct PutService: Message {
    @Boxed public var spec: ServiceSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "spec", &_spec)
        try coder.unknown(&unknown)
    }
}

/// A new spec for a service. `ReplaceService` in `proto/control.proto`.
@frozen
public struct ReplaceService: Message {
    public var reference = ""
    public var expected = Index.zero
    /// The whole new spec.
    @Boxed public var spec: ServiceSpec?
    /// Changes only the number of tasks; `spec` is then absent.
    public var replicas: UInt64?
    /// Rolls back to the previous spec; `spec` and `replicas` are then absent.
    public var rollback = false
    /// Replaces the tasks, which keep their image; `spec` is then absent. Level 11.
    public var restart = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.uint64(2, "expected", &expected)
        try coder.message(3, "spec", &_spec)
        try coder.uint64(4, "replicas", &replicas)
        try coder.bool(5, "rollback", &rollback)
        try coder.bool(6, "restart", &restart)
        try coder.unknown(&unknown)
    }
}

/// Tasks, by service, node or reference. `ListTasks` in `proto/control.proto`.
@frozen
public struct ListTasks: Message {
    /// References to services; empty: all services.
    public var services: [String] = []
    public var nodes: [String] = []
    public var references: [String] = []
    public var filters: [Filter] = []
    /// A reference to a secret: only the live tasks that use it.
    public var secret = ""
    /// Likewise.
    public var config = ""
    /// References to grants, whose folders are otherwise listed only by `secret` or `config`.
    public var grants: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "services", &services)
        try coder.strings(2, "nodes", &nodes)
        try coder.strings(3, "references", &references)
        try coder.messages(4, "filters", &filters)
        try coder.string(5, "secret", &secret)
        try coder.string(6, "config", &config)
        try coder.strings(7, "grants", &grants)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// A new service. `CreateService` in `proto/command.proto`.
@frozen
public struct CreateService: Message {
    public var id = ServiceID.none
    @Boxed public var spec: ServiceSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &_spec)
        try coder.unknown(&unknown)
    }
}

/// A new spec for a service. `UpdateService` in `proto/command.proto`.
@frozen
public struct UpdateService: Message {
    public var id = ServiceID.none
    /// The spec revision that the user read; 0: any revision.
    public var expected = Index.zero
    /// Absent for a rollback.
    @Boxed public var spec: ServiceSpec?
    /// Swaps the spec with the previous one.
    public var rollback = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "expected", &expected)
        try coder.message(3, "spec", &_spec)
        try coder.bool(4, "rollback", &rollback)
        try coder.unknown(&unknown)
    }
}

/// Removes a service; its tasks are stopped and forgotten. `RemoveService` in `proto/command.proto`.
@frozen
public struct RemoveService: Message {
    public var id = ServiceID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.unknown(&unknown)
    }
}
