import Bytes
import Wire

/// The user's description of a network. `NetworkSpec` in `proto/model.proto`.
@frozen
public struct NetworkSpec: Message {
    public var name = ""
    public var labels = StringMap()
    /// `overlay`: it spans the nodes. `bridge`: each node has its own. Empty: it spans the nodes if they all can.
    public var driver = ""
    /// Its tasks reach nothing outside it.
    public var isInternal = false
    /// Containers that are not tasks may join it, on a node that runs one of its tasks.
    public var isAttachable = false
    /// Such as `10.9.0.0/24`; empty: the cluster chooses one.
    public var subnet = ""
    /// The driver's options, kept as given.
    public var options = StringMap()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "labels", &labels)
        try coder.string(3, "driver", &driver)
        try coder.bool(4, "internal", &isInternal)
        try coder.bool(5, "attachable", &isAttachable)
        try coder.string(6, "subnet", &subnet)
        try coder.map(7, "options", &options)
        try coder.unknown(&unknown)
    }
}

/// A network that services name. A name without such an object is a bridge of each node. Level 7. `Network` in
/// `proto/model.proto`.
@frozen
public struct Network: Message {
    public var id = NetworkID.none
    public var meta: Meta?
    public var spec: NetworkSpec?
    /// Each node has a bridge of its own, and its engine chooses the addresses.
    public var isLocal = false
    /// The subnet's first IPv4 address, as a number.
    public var base: UInt32 = 0
    /// The length of the subnet's prefix; 0: it has no subnet.
    public var prefix: UInt32 = 0
    /// Its name in the container engines.
    public var engineName = ""
    /// The address that was given out last. The next follows it, so that a freed one stays unused for long.
    public var lastAddress: UInt32 = 0
    /// It was made because a service named it.
    public var isImplicit = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "spec", &spec)
        try coder.bool(4, "local", &isLocal)
        try coder.uint32(5, "base", &base)
        try coder.uint32(6, "prefix", &prefix)
        try coder.string(7, "engine_name", &engineName)
        try coder.uint32(8, "last_address", &lastAddress)
        try coder.bool(9, "implicit", &isImplicit)
        try coder.unknown(&unknown)
    }
}

/// An address in a network. `NetworkAddress` in `proto/model.proto`.
@frozen
public struct NetworkAddress: Message {
    public var networkID = NetworkID.none
    /// IPv4, as a number.
    public var address: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "network_id", &networkID)
        try coder.uint32(2, "address", &address)
        try coder.unknown(&unknown)
    }
}

/// A network of a task, with all that its node needs to join it. `TaskNetwork` in `proto/model.proto`.
@frozen
public struct TaskNetwork: Message {
    /// As it was when the task was assigned, without `meta`, labels and options.
    @Boxed public var network: Network?
    /// 0 in a local network.
    public var address: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "network", &_network)
        try coder.uint32(2, "address", &address)
        try coder.unknown(&unknown)
    }
}

/// A node's description of its networking. `NodeNetwork` in `proto/model.proto`.
@frozen
public struct NodeNetwork: Message {
    /// Why the node can have neither the cluster's networks nor published ports; empty: it can.
    public var unavailable = ""
    /// Why the node's networks can't reach other nodes; empty: they can.
    public var tunnelUnavailable = ""
    /// WireGuard's; 32 bytes.
    public var publicKey = Bytes()
    /// WireGuard's UDP port.
    public var port: UInt32 = 0
    /// The host's own IPv4 routes, such as `10.0.0.0/24 eth0`.
    public var routes: [String] = []
    /// The names of the engine's networks that no daemon made.
    public var engineNetworks: [String] = []
    /// What fails now, such as a published port that a host program holds; a sentence each.
    public var problems: [String] = []
    /// The host's own IPv4 addresses, without those of its engine.
    public var addresses: [String] = []
    /// Those of `engineNetworks` that belong to a Docker Swarm.
    public var swarmNetworks: [String] = []
    /// Those of `swarmNetworks` that any container may join.
    public var attachableNetworks: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "unavailable", &unavailable)
        try coder.string(2, "tunnel_unavailable", &tunnelUnavailable)
        try coder.bytes(3, "public_key", &publicKey)
        try coder.uint32(4, "port", &port)
        try coder.strings(5, "routes", &routes)
        try coder.strings(6, "engine_networks", &engineNetworks)
        try coder.strings(7, "problems", &problems)
        try coder.strings(8, "addresses", &addresses)
        try coder.strings(9, "swarm_networks", &swarmNetworks)
        try coder.strings(10, "attachable_networks", &attachableNetworks)
        try coder.unknown(&unknown)
    }
}
