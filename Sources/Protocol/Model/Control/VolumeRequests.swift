import Wire

/// Names the node on which tasks use a volume from now on. Level 11. `ChangeVolume` in `proto/control.proto`.
@frozen
public struct ChangeVolume: Message {
    public var volume = ""
    /// A name or an ID; empty: any node, which needs `accepts_empty`.
    public var node = ""
    /// The node need not have the volume.
    public var acceptsEmpty = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "volume", &volume)
        try coder.string(2, "node", &node)
        try coder.bool(3, "accepts_empty", &acceptsEmpty)
        try coder.unknown(&unknown)
    }
}

/// A named volume whose data is on the nodes' disks. `ShownVolume` in `proto/control.proto`.
@frozen
public struct ShownVolume: Message {
    public var name = ""
    /// One for each service whose single task has used it.
    public var homes: [VolumeHome] = []
    /// The names of the nodes that report it.
    public var nodes: [String] = []
    /// The services that name it.
    public var services: [String] = []
    /// Why a task could not use it now; empty: one could.
    public var obstacle = ""
    /// For an unnamed volume: what its nodes say about it.
    public var kept: [KeptVolume] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.messages(2, "homes", &homes)
        try coder.strings(3, "nodes", &nodes)
        try coder.strings(4, "services", &services)
        try coder.string(5, "obstacle", &obstacle)
        try coder.messages(6, "kept", &kept)
        try coder.unknown(&unknown)
    }
}

/// Volumes in natural order of their names. `VolumeList` in `proto/control.proto`.
@frozen
public struct VolumeList: Message {
    public var volumes: [ShownVolume] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "volumes", &volumes)
        try coder.unknown(&unknown)
    }
}

/// Ends all waits for some nodes; a request and a command. Level 13. `DeclareLost` in `proto/model.proto`.
@frozen
public struct DeclareLost: Message {
    /// Names or IDs, also of nodes that were removed.
    public var nodes: [String] = []
    /// The tasks whose data is on those nodes start without it.
    public var acceptsEmpty = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "nodes", &nodes)
        try coder.bool(2, "accepts_empty", &acceptsEmpty)
        try coder.unknown(&unknown)
    }
}

// MARK: - The command that a request becomes

/// Gives a volume another home, and stops the tasks that use it elsewhere. Level 11. `MoveVolume` in
/// `proto/command.proto`.
@frozen
public struct MoveVolume: Message {
    public var volume = ""
    /// None: the node of the next task.
    public var nodeID = NodeID.none
    /// The node need not have the volume. Level 13.
    public var acceptsEmpty = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "volume", &volume)
        try coder.bytes(2, "node_id", &nodeID)
        try coder.bool(3, "accepts_empty", &acceptsEmpty)
        try coder.unknown(&unknown)
    }
}
