import Wire

/// A new network. `PutNetwork` in `proto/control.proto`.
@frozen
public struct PutNetwork: Message {
    public var spec: NetworkSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "spec", &spec)
        try coder.unknown(&unknown)
    }
}

/// Makes a local network span the nodes, and replaces the tasks of all its services. `ConvertNetwork` in
/// `proto/control.proto`.
@frozen
public struct ConvertNetwork: Message {
    public var reference = ""
    /// The tasks leave a container engine's own network of this name, which would otherwise prevent the move. Level 13.
    public var leavesEngineNetwork = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.bool(2, "leaves_engine_network", &leavesEngineNetwork)
        try coder.unknown(&unknown)
    }
}

/// A network with its users. A name that services use without an object has no ID. `ShownNetwork` in
/// `proto/control.proto`.
@frozen
public struct ShownNetwork: Message {
    @Boxed public var network: Network?
    public var services: [String] = []
    /// The tasks that have an address in it.
    public var tasks: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "network", &_network)
        try coder.strings(2, "services", &services)
        try coder.uint64(3, "tasks", &tasks)
        try coder.unknown(&unknown)
    }
}

/// Networks in natural order of their names. `NetworkList` in `proto/control.proto`.
@frozen
public struct NetworkList: Message {
    public var networks: [ShownNetwork] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "networks", &networks)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// A new network; as a piece of a stack, also the new spec of an existing one. `CreateNetwork` in
/// `proto/command.proto`.
@frozen
public struct CreateNetwork: Message {
    public var id = NetworkID.none
    public var spec: NetworkSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &spec)
        try coder.unknown(&unknown)
    }
}

/// Makes a local network span the nodes. `MoveNetwork` in `proto/command.proto`.
@frozen
public struct MoveNetwork: Message {
    /// Used if the name has no object yet.
    public var id = NetworkID.none
    public var name = ""
    /// As in `ConvertNetwork`. Ignored below level 13.
    public var leavesEngineNetwork = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.string(2, "name", &name)
        try coder.bool(3, "leaves_engine_network", &leavesEngineNetwork)
        try coder.unknown(&unknown)
    }
}

/// Removes a network that nothing uses. `RemoveNetwork` in `proto/command.proto`.
@frozen
public struct RemoveNetwork: Message {
    public var id = NetworkID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.unknown(&unknown)
    }
}
