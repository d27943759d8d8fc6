import Bytes
import Wire

/// One row of a node's view of the networks, with at most one of the first four fields. Without any, the rows sent in
/// this session are the whole view, and all earlier ones are dropped. `NetworkRow` in `proto/session.proto`.
@frozen
public struct NetworkRow: Message {
    @Boxed public var peer: NetworkPeer?
    @Boxed public var network: Network?
    public var service: ServiceEndpoint?
    public var task: TaskEndpoint?
    /// The row with this ID leaves the view.
    public var isRemoved = false

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "peer", &_peer)
        try coder.message(2, "network", &_network)
        try coder.message(3, "service", &service)
        try coder.message(4, "task", &task)
        try coder.bool(5, "removed", &isRemoved)
        coder.dropUnknown()
    }
}

/// A node as an end of the tunnel. `NetworkPeer` in `proto/session.proto`.
@frozen
public struct NetworkPeer: Message {
    public var nodeID = NodeID.none
    public var number: UInt32 = 0
    /// Empty: it has no tunnel.
    public var publicKey = Bytes()
    /// `host:port`; empty: not known.
    public var endpoint = ""
    /// As in `NodeNetwork`.
    public var addresses: [String] = []
    public var name = ""
    /// Whether it answers probes while it has tasks of a network, or published ports. From level 11 on.
    public var answersProbes = false
    /// The first address of `ClusterSpec.nodePool`, as a number; 0: the usual one.
    public var poolBase: UInt32 = 0

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.uint32(2, "number", &number)
        try coder.bytes(3, "public_key", &publicKey)
        try coder.string(4, "endpoint", &endpoint)
        try coder.strings(5, "addresses", &addresses)
        try coder.string(6, "name", &name)
        try coder.bool(7, "answers_probes", &answersProbes)
        try coder.uint32(8, "pool_base", &poolBase)
        coder.dropUnknown()
    }
}

/// How a service is reached. `ServiceEndpoint` in `proto/session.proto`.
@frozen
public struct ServiceEndpoint: Message {
    public var serviceID = ServiceID.none
    public var name = ""
    public var networks: [ServiceNames] = []
    /// The ports that every node answers.
    public var ports: [PortConfig] = []
    /// Only for a manager: its drivers must reach the service's tasks.
    public var isReached = false
    /// As in `ServiceSpec`.
    public var links: [String] = []
    /// Empty: none.
    public var stack = ""
    /// The host name of the service's tasks, unless that is a template.
    public var hostname = ""
    /// Those of its names that only tasks of its stack resolve, in small letters.
    public var privateNames: [String] = []
    /// Absent: no task of the service is being replaced on purpose.
    @Boxed public var hold: ConnectionHold?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.string(2, "name", &name)
        try coder.messages(3, "networks", &networks)
        try coder.messages(4, "ports", &ports)
        try coder.bool(5, "is_reached", &isReached)
        try coder.strings(6, "links", &links)
        try coder.string(7, "stack", &stack)
        try coder.string(8, "hostname", &hostname)
        try coder.strings(9, "private_names", &privateNames)
        try coder.message(10, "hold", &_hold)
        coder.dropUnknown()
    }
}

/// While no task of a service takes traffic, new TCP connections to it are neither refused nor accepted.
/// `ConnectionHold` in `proto/session.proto`.
@frozen
public struct ConnectionHold: Message {
    /// The end, by the clock of the node that keeps the row. Not sent, since clocks differ.
    public var until = Timestamp.zero
    /// The time that was left when the row was sent.
    public var milliseconds: UInt64 = 0
    /// Whether the service has a health check, which may pass only once other tasks can reach the new one.
    public var hasHealthCheck = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "until", &until)
        try coder.uint64(2, "left_ms", &milliseconds)
        try coder.bool(3, "has_health_check", &hasHealthCheck)
        coder.dropUnknown()
    }
}

/// A service's names in one network. `ServiceNames` in `proto/session.proto`.
@frozen
public struct ServiceNames: Message {
    public var networkID = NetworkID.none
    /// 0: the names answer with the tasks' addresses.
    public var virtualAddress: UInt32 = 0
    public var names: [String] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "network_id", &networkID)
        try coder.uint32(2, "virtual_address", &virtualAddress)
        try coder.strings(3, "names", &names)
        coder.dropUnknown()
    }
}

/// How a task is reached. `TaskEndpoint` in `proto/session.proto`.
@frozen
public struct TaskEndpoint: Message {
    public var taskID = TaskID.none
    public var serviceID = ServiceID.none
    public var nodeID = NodeID.none
    public var addresses: [NetworkAddress] = []
    /// The ports that every node answers; they lead to the first address.
    public var ports: [PortConfig] = []
    public var state = EndpointState.unspecified
    /// The task's own names.
    public var names: [String] = []
    /// As in `ServiceEndpoint`.
    public var privateNames: [String] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "service_id", &serviceID)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.messages(4, "addresses", &addresses)
        try coder.messages(5, "ports", &ports)
        try coder.enumeration(6, "state", &state)
        try coder.strings(7, "names", &names)
        try coder.strings(8, "private_names", &privateNames)
        coder.dropUnknown()
    }
}

/// Whether a task takes traffic.
@frozen
public struct EndpointState: WireEnum {
    public var rawValue: Int32

    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }

    /// The leader has not heard from its node yet: the last known state stays.
    @inlinable public static var unspecified: EndpointState { EndpointState(rawValue: 0) }
    /// It takes traffic.
    public static let ready = EndpointState(rawValue: 1)
    /// It is starting or leaving.
    public static let unready = EndpointState(rawValue: 2)
    /// Its node is down, but it may still run. If it was ready, it takes traffic while no other task does.
    public static let lost = EndpointState(rawValue: 3)

    public static let names: [(Int32, String)] = [
        (0, "ENDPOINT_STATE_UNSPECIFIED"),
        (1, "ENDPOINT_STATE_READY"),
        (2, "ENDPOINT_STATE_UNREADY"),
        (3, "ENDPOINT_STATE_LOST"),
    ]
}
