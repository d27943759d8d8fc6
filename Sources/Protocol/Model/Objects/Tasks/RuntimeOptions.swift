import Wire

/// Where the engine sends a container's output. `LogDriver` in `proto/model.proto`.
@frozen
public struct LogDriver: Message {
    /// Such as `json-file`; empty: that one.
    public var name = ""
    public var options = StringMap()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "options", &options)
        try coder.unknown(&unknown)
    }
}

/// A task's settings for names that are not the cluster's. `DNSConfig` in `proto/model.proto`.
@frozen
public struct DNSConfig: Message {
    /// Addresses; empty: the host's.
    public var servers: [String] = []
    public var search: [String] = []
    /// Such as `ndots:2`.
    public var options: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "servers", &servers)
        try coder.strings(2, "search", &search)
        try coder.strings(3, "options", &options)
        try coder.unknown(&unknown)
    }
}

/// A device of the host in a task. `Device` in `proto/model.proto`.
@frozen
public struct Device: Message {
    public var source = ""
    /// Empty: the same path.
    public var target = ""
    /// Letters of `rwm`; empty: all.
    public var permissions = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "source", &source)
        try coder.string(2, "target", &target)
        try coder.string(3, "permissions", &permissions)
        try coder.unknown(&unknown)
    }
}
