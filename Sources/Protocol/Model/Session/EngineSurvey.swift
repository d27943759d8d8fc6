import Wire

/// Asks a node what its container engine runs. Type 66, the requester's only frame. `SurveyEngine` in
/// `proto/session.proto`.
@frozen
public struct SurveyEngine: Message {
    public var nodeID = NodeID.none
    /// The IDs of the containers whose images and unnamed volumes are examined too.
    public var examined: [String] = []
    /// Set by the leader.
    public var isRouted = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.strings(2, "examined", &examined)
        try coder.bool(3, "is_routed", &isRouted)
        try coder.unknown(&unknown)
    }
}

/// A running container, whoever has started it. `SurveyedContainer` in `proto/session.proto`.
@frozen
public struct SurveyedContainer: Message {
    public var id = ""
    public var name = ""
    /// The ID of its service, in a Docker Swarm or in the cluster; empty: it is no task.
    public var serviceID = ""
    /// Whether it is a task of the cluster.
    public var isOurs = false
    public var networks: [String] = []
    /// The volumes and host paths that it has mounted writable.
    public var writable: [String] = []
    /// The host's ports that the engine has published for it, such as `80/tcp`.
    public var ports: [String] = []
    /// If it was examined: its image's name no longer leads to the image that it runs.
    public var lacksImage = false
    /// If it was examined: the unnamed volumes that it has written to, or may have.
    public var writtenVolumes: [KeptVolume] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "id", &id)
        try coder.string(2, "name", &name)
        try coder.string(3, "service_id", &serviceID)
        try coder.bool(4, "is_ours", &isOurs)
        try coder.strings(5, "networks", &networks)
        try coder.strings(6, "writable", &writable)
        try coder.strings(7, "ports", &ports)
        try coder.bool(8, "lacks_image", &lacksImage)
        try coder.messages(9, "written_volumes", &writtenVolumes)
        try coder.unknown(&unknown)
    }
}

/// The answer to `SurveyEngine`, and the last frame of the stream. Type 67. `EngineSurvey` in `proto/session.proto`.
@frozen
public struct EngineSurvey: Message {
    /// The engine's ID as a node of a Docker Swarm; empty: it is in none.
    public var swarmNodeID = ""
    public var containers: [SurveyedContainer] = []
    /// The names of the engine's networks.
    public var networks: [String] = []
    /// The ports on which programs other than the engine listen, such as `80/tcp`.
    public var takenPorts: [String] = []
    /// Present when the engine could not be surveyed.
    @Boxed public var failure: Failure?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "swarm_node_id", &swarmNodeID)
        try coder.messages(2, "containers", &containers)
        try coder.strings(3, "networks", &networks)
        try coder.strings(4, "taken_ports", &takenPorts)
        try coder.message(5, "failure", &_failure)
        try coder.unknown(&unknown)
    }
}

extension EngineSurvey {
    package init(failure: Failure) {
        self.init()
        self.failure = failure.bounded
    }
}
