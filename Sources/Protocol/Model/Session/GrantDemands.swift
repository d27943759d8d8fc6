import Wire

/// One folder of a grant on a node.
/// `GrantPosition` in `proto/session.proto`.
@frozen
public struct GrantPosition: Message, Hashable {
    /// The grant's name.
    public var grant = ""
    /// The volume's name; empty: the plain folder, for units and bind mounts.
    public var volume = ""

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "grant", &grant)
        try coder.string(2, "volume", &volume)
        coder.dropUnknown()
    }
}

/// All folders that a node asks for. A node that has never sent this is given none.
/// `GrantDemands` in `proto/session.proto`.
@frozen
public struct GrantDemands: Message {
    /// At most 256 are heeded.
    public var positions: [GrantPosition] = []
    /// Whether the volume plugin is turned on.
    public var hasPlugin = false

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "positions", &positions)
        try coder.bool(2, "has_plugin", &hasPlugin)
        coder.dropUnknown()
    }
}

/// Why a node does not get a folder.
/// `GrantRefusal` in `proto/session.proto`.
@frozen
public struct GrantRefusal: Message {
    public var position: GrantPosition?
    @Boxed public var failure: Failure?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "position", &position)
        try coder.message(2, "failure", &_failure)
        coder.dropUnknown()
    }
}

/// All of a node's demands that are refused now; replaces the session's earlier list.
/// `GrantRefusals` in `proto/session.proto`.
@frozen
public struct GrantRefusals: Message {
    public var refusals: [GrantRefusal] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "refusals", &refusals)
        coder.dropUnknown()
    }
}
