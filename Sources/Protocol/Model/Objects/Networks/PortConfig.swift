import Wire

/// A published port. `PortConfig` in `proto/model.proto`.
@frozen
public struct PortConfig: Message {
    /// The task's port.
    public var target: UInt32 = 0
    /// The nodes' port; 0 in a spec: the cluster chooses one.
    public var published: UInt32 = 0
    /// Otherwise TCP.
    public var isUDP = false
    /// Only the task's own node answers; otherwise every node does.
    public var isHostMode = false
    /// The one address of a node at which the port is open, IPv4 or IPv6; empty: all.
    public var address = ""
    /// For people.
    public var name = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "target", &target)
        try coder.uint32(2, "published", &published)
        try coder.bool(3, "udp", &isUDP)
        try coder.bool(4, "host_mode", &isHostMode)
        try coder.string(5, "address", &address)
        try coder.string(6, "name", &name)
        try coder.unknown(&unknown)
    }
}
