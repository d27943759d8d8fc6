import Wire

/// The image that a program runs from, in a container. `ContainerSpec` in `proto/model.proto`.
@frozen
public struct ContainerSpec: Message {
    /// As the user named it; with `@sha256:…` it is pinned.
    public var image = ""
    /// The container's labels.
    public var labels = StringMap()
    /// Credentials for the image's registry: a secret whose value is the engine's `X-Registry-Auth`. Absent: none.
    @Boxed public var registry: SecretReference?
    /// Incremented to have the tag looked up again: a node then fetches the image even if it has one of that name.
    public var lookup: UInt64 = 0
    /// The tag is not pinned to a digest: each node runs the image that it has under that name.
    public var unpinned = false
    /// Only a node that has the image can run it. Level 12.
    public var neverPulls = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "image", &image)
        try coder.map(2, "labels", &labels)
        try coder.message(3, "registry", &_registry)
        try coder.uint64(4, "lookup", &lookup)
        try coder.bool(5, "unpinned", &unpinned)
        try coder.bool(6, "never_pulls", &neverPulls)
        try coder.unknown(&unknown)
    }
}

/// A network of a container. `NetworkAttachment` in `proto/model.proto`.
@frozen
public struct NetworkAttachment: Message {
    /// `none`, `host`, `bridge`, or the name of a bridge network that is made on each node as it is needed.
    public var network = ""
    /// Additional names of the task in the network.
    public var aliases: [String] = []
    /// `NAME:ALIAS`, for Docker's resolver in a local network. A node sets them from its task's.
    public var links: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "network", &network)
        try coder.strings(2, "aliases", &aliases)
        try coder.strings(3, "links", &links)
        try coder.unknown(&unknown)
    }
}

/// An amount of a node's resources. `Resources` in `proto/model.proto`.
@frozen
public struct Resources: Message {
    public var cpuNano: UInt64 = 0
    public var memoryBytes: UInt64 = 0
    public var pids: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "cpu_nano", &cpuNano)
        try coder.uint64(2, "memory_bytes", &memoryBytes)
        try coder.uint64(3, "pids", &pids)
        try coder.unknown(&unknown)
    }
}

/// The policy for replacing an ended task. `RestartPolicy` in `proto/model.proto`.
@frozen
public struct RestartPolicy: Message {
    public var condition = RestartCondition.unspecified
    /// The first delay; it doubles up to 5 min. Absent: 5 s.
    public var delayMilliseconds: UInt64?
    /// 0: no limit.
    public var maxAttempts: UInt32 = 0
    /// How long a task must run to count as healthy; 0: the default of 5 s.
    public var windowMilliseconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "condition", &condition)
        try coder.uint64(2, "delay_ms", &delayMilliseconds)
        try coder.uint32(3, "max_attempts", &maxAttempts)
        try coder.uint64(4, "window_ms", &windowMilliseconds)
        try coder.unknown(&unknown)
    }
}

/// Where tasks may run. `Placement` in `proto/model.proto`.
@frozen
public struct Placement: Message {
    /// `node.labels.zone==a` and the like.
    public var constraints: [String] = []
    /// Labels to spread over, most important first: `node.labels.zone`.
    public var spread: [String] = []
    /// The maximum number of tasks of the service on one node; 0: no limit.
    public var maxReplicas: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "constraints", &constraints)
        try coder.strings(2, "spread", &spread)
        try coder.uint64(3, "max_replicas", &maxReplicas)
        try coder.unknown(&unknown)
    }
}

/// The spec of one task of a service. `TaskSpec` in `proto/model.proto`.
@frozen
public struct TaskSpec: Message {
    @Boxed public var program: ProgramSpec?
    /// Absent: a host program, run in a sandbox.
    @Boxed public var container: ContainerSpec?
    /// The container's networks; empty: the engine's default bridge.
    public var networks: [NetworkAttachment] = []
    public var limits: Resources?
    public var reservations: Resources?
    @Boxed public var restart: RestartPolicy?
    @Boxed public var placement: Placement?
    /// Any change restarts the tasks.
    public var forceUpdate: UInt64 = 0
    public var onPartition = OnPartition.unspecified
    public var memory = MemoryDemand.unspecified
    /// Level 7.
    public var ports: [PortConfig] = []
    /// Level 7.
    @Boxed public var logging: LogDriver?
    /// The task is a folder; `program` has only its files and their reaction.
    @Boxed public var grant: GrantSpec?
    /// Level 9.
    public var dockerAPI = DockerAPILevel.unspecified
    /// For a one-off job: the program starts once a client has attached to its streams. Level 12.
    public var isAttached = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "program", &_program)
        try coder.message(2, "container", &_container)
        try coder.messages(4, "networks", &networks)
        try coder.message(5, "limits", &limits)
        try coder.message(6, "reservations", &reservations)
        try coder.message(7, "restart", &_restart)
        try coder.message(8, "placement", &_placement)
        try coder.uint64(9, "force_update", &forceUpdate)
        try coder.enumeration(10, "on_partition", &onPartition)
        try coder.enumeration(11, "memory", &memory)
        try coder.messages(12, "ports", &ports)
        try coder.message(13, "logging", &_logging)
        try coder.message(14, "grant", &_grant)
        try coder.enumeration(15, "docker_api", &dockerAPI)
        try coder.bool(16, "is_attached", &isAttached)
        try coder.unknown(&unknown)
    }
}

extension TaskSpec {
    /// All secrets that a task is given: its secret files, then the credentials for its image's registry.
    public var secrets: [SecretReference] {
        (program?.secrets ?? []) + (container?.registry.map { [$0] } ?? [])
    }
}
