import Wire

/// The service that a name in a driver's or a hook's options stands for. Level 11. `BoundService` in
/// `proto/model.proto`.
@frozen
public struct BoundService: Message {
    /// As in the options, in small letters.
    public var host = ""
    /// The service's name in the cluster.
    public var service = ""
    /// The service's stack; a service of the same name in another stack is not meant.
    public var stack = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "host", &host)
        try coder.string(2, "service", &service)
        try coder.string(3, "stack", &stack)
        try coder.unknown(&unknown)
    }
}

/// The drivers and hooks that a node can run. `HookSupport` in `proto/model.proto`.
@frozen
public struct HookSupport: Message {
    /// The shipped drivers whose client programs are installed, and the folders of its `--hook-dir`.
    public var names: [String] = []
    /// It has more folders than are named.
    public var isPartial = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "names", &names)
        try coder.bool(2, "is_partial", &isPartial)
        try coder.unknown(&unknown)
    }
}
