import Wire

/// A fixed number of tasks, on any nodes. `ReplicatedMode` in `proto/model.proto`.
@frozen
public struct ReplicatedMode: Message {
    public var replicas: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "replicas", &replicas)
        try coder.unknown(&unknown)
    }
}

/// One task on every node that can take it. `GlobalMode` in `proto/model.proto`.
@frozen
public struct GlobalMode: Message {
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.unknown(&unknown)
    }
}

/// How tasks are replaced when a service changes. `UpdateConfig` in `proto/model.proto`.
@frozen
public struct UpdateConfig: Message {
    /// Tasks at a time; absent: 1; 0: all at once.
    public var parallelism: UInt64?
    /// The delay between two batches.
    public var delayMilliseconds: UInt64 = 0
    public var failureAction = FailureAction.unspecified
    /// How long a new task is watched; absent: 5 s.
    public var monitorMilliseconds: UInt64?
    /// Share of tasks that may fail, 0 … 1.
    public var maxFailureRatio: Double = 0
    public var order = UpdateOrder.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "parallelism", &parallelism)
        try coder.uint64(2, "delay_ms", &delayMilliseconds)
        try coder.enumeration(3, "failure_action", &failureAction)
        try coder.uint64(4, "monitor_ms", &monitorMilliseconds)
        try coder.double(5, "max_failure_ratio", &maxFailureRatio)
        try coder.enumeration(6, "order", &order)
        try coder.unknown(&unknown)
    }

    public func check() throws(WireError) {
        // NaN is not equal to itself, so a spec with a NaN would never compare as unchanged.
        guard maxFailureRatio >= 0, maxFailureRatio <= 1 else {
            throw .invalid(field: 5, "a share of tasks is between 0 and 1")
        }
    }
}

/// The user's description of a service. Exactly one of `replicated` and `global` is set. `ServiceSpec` in
/// `proto/model.proto`.
@frozen
public struct ServiceSpec: Message {
    /// At most 63 bytes, a DNS label.
    public var name = ""
    public var labels = StringMap()
    public var replicated: ReplicatedMode?
    public var global: GlobalMode?
    @Boxed public var task: TaskSpec?
    @Boxed public var update: UpdateConfig?
    @Boxed public var rollback: UpdateConfig?
    /// Absent: the tasks are kept running.
    @Boxed public var job: JobSpec?
    /// Its names answer with its tasks' addresses, and it has no virtual address. Level 7.
    public var usesDNSRoundRobin = false
    /// They order a deploy, and are not part of the tasks. Level 11.
    public var dependencies: [Dependency] = []
    /// Further names on each of its networks, which are no part of the tasks. Level 12.
    public var aliases: [String] = []
    /// `NAME:ALIAS`: its own tasks resolve the alias like the name. They are no part of the tasks. Level 12.
    public var links: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "labels", &labels)
        try coder.message(3, "replicated", &replicated)
        try coder.message(4, "global", &global)
        try coder.message(7, "task", &_task)
        try coder.message(8, "update", &_update)
        try coder.message(9, "rollback", &_rollback)
        try coder.message(10, "job", &_job)
        try coder.bool(11, "dns_round_robin", &usesDNSRoundRobin)
        try coder.messages(12, "dependencies", &dependencies)
        try coder.strings(13, "aliases", &aliases)
        try coder.strings(14, "links", &links)
        try coder.unknown(&unknown)
    }
}

/// The status of a service's last update or rollback. `UpdateStatus` in `proto/model.proto`.
@frozen
public struct UpdateStatus: Message {
    public var state = UpdateState.unspecified
    public var started = Timestamp.zero
    /// 0: not yet.
    public var completed = Timestamp.zero
    public var message = ""
    /// `message` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "state", &state)
        try coder.uint64(2, "started", &started)
        try coder.uint64(3, "completed", &completed)
        try coder.string(4, "message", &message)
        try coder.message(5, "fault", &_recordedFault)
        try coder.unknown(&unknown)
    }
}

/// A workload that a user wants kept running. `Service` in `proto/model.proto`.
@frozen
public struct Service: Message {
    public var id = ServiceID.none
    public var meta: Meta?
    @Boxed public var spec: ServiceSpec?
    @Boxed public var previousSpec: ServiceSpec?
    /// Selects the service's own user from a node's range of user IDs.
    public var userOrdinal: UInt32 = 0
    /// The previous spec names a secret that was removed since.
    public var previousUnusable = false
    /// Absent: it was never updated.
    @Boxed public var updateStatus: UpdateStatus?
    /// The digest (`sha256:…`) that the spec's image tag resolved to when a node first fetched it; empty: no node has
    /// yet. Cleared when the image or its `lookup` changes.
    public var imageDigest = ""
    /// The previous spec's digest: a rollback returns to the image that ran before, even if the tag has moved.
    public var previousImageDigest = ""
    /// The first user ID of the default range when the service was created; 0: today's.
    public var userBase: UInt32 = 0
    /// The spec's ports, with the numbers that the cluster chose for ingress.
    public var ports: [PortConfig] = []
    public var virtualAddresses: [NetworkAddress] = []
    @Boxed public var jobStatus: JobStatus?
    /// The level whose defaults it has: that of its creation, or 14 if it was older than 13; 0: below 11.
    public var firstLevel: UInt32 = 0
    /// No start or update has converged on `spec` yet. Level 11.
    public var isUnproven = false
    /// `previous_spec` never worked. Level 11.
    public var previousIsUnproven = false
    /// Absent: no deploy is held back. Level 11.
    @Boxed public var hold: Hold?
    /// Its deploy was rolled back before its program had completed, so it gets no new task until its spec changes.
    /// Level 11.
    public var isWithdrawn = false
    /// With only its own sources. Absent: no stack file has deployed it at level 12 or later.
    @Boxed public var origin: StackOrigin?
    /// The aliases and host names that a deployer has added, and that other stacks resolve only with an allowance.
    /// Level 12.
    public var deployersNames: [String] = []
    /// Its kept volumes as the nodes have reported them, also if those nodes or their disks are gone. Level 13.
    public var keptVolumes: [KeptVolume] = []
    /// The sources that its tasks have used as network shares. Level 13.
    public var shares: [String] = []
    /// Its stack was stopped, so it gets no task until a start or a deploy. Level 13.
    public var isStopped = false
    /// Where the engine is in a swarm, its tasks get the engine's own socket by default, as before level 12. Level 14.
    public var seesEngineSwarm = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "spec", &_spec)
        try coder.message(4, "previous_spec", &_previousSpec)
        try coder.uint32(5, "user_ordinal", &userOrdinal)
        try coder.bool(6, "previous_unusable", &previousUnusable)
        try coder.message(7, "update_status", &_updateStatus)
        try coder.string(8, "image_digest", &imageDigest)
        try coder.string(9, "previous_image_digest", &previousImageDigest)
        try coder.uint32(10, "user_base", &userBase)
        try coder.messages(11, "ports", &ports)
        try coder.messages(12, "virtual_addresses", &virtualAddresses)
        try coder.message(13, "job_status", &_jobStatus)
        try coder.uint32(14, "first_level", &firstLevel)
        try coder.bool(15, "is_unproven", &isUnproven)
        try coder.bool(16, "previous_is_unproven", &previousIsUnproven)
        try coder.message(17, "hold", &_hold)
        try coder.bool(18, "is_withdrawn", &isWithdrawn)
        try coder.message(19, "origin", &_origin)
        try coder.strings(20, "deployers_names", &deployersNames)
        try coder.messages(21, "kept_volumes", &keptVolumes)
        try coder.strings(22, "shares", &shares)
        try coder.bool(23, "is_stopped", &isStopped)
        try coder.bool(24, "sees_engine_swarm", &seesEngineSwarm)
        try coder.unknown(&unknown)
    }
}
