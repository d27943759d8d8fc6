import Wire

/// The last observed status of a task. `TaskStatus` in `proto/model.proto`.
@frozen
public struct TaskStatus: Message {
    public var state = TaskState.unspecified
    public var since = Timestamp.zero
    /// The latest event in words, such as `started`.
    public var message = ""
    /// Why the task failed; empty: it did not.
    public var error = ""
    /// 128 + n: ended by signal n.
    public var exitCode: Int32?
    /// The process ID on the task's node, in the node's own process namespace.
    public var pid: UInt32 = 0
    /// The engine's ID of the container; empty: no container.
    public var containerID = ""
    /// The running image: `name@sha256:…`, or the engine's own ID for an image from no registry.
    public var imageDigest = ""
    /// For an ended task: when it started to run, as the leader saw it; 0: it never ran.
    public var started = Timestamp.zero
    /// Whether the tag was looked up at the registry and the image fetched for this task; a cached image may be stale.
    public var imageFetched = false
    /// Why the tag was not resolved, so that the task runs the image that its node had; empty: no lookup failed.
    public var imageWarning = ""
    /// For a grant's task; absent: its node does not know the consumers yet.
    @Boxed public var folder: FolderStatus?
    /// `error` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// The code of `message`.
    public var recordedReason = StatusReason.unspecified
    /// The check in force, with the image's settings; of its test only the first word. Absent: it has none.
    @Boxed public var health: HealthCheck?
    /// The `NextImage.revision` whose image the node has fetched, or has failed to.
    public var nextRevision = Index.zero
    /// The digest at which it found that image's tag; empty: it did not look the tag up.
    public var nextDigest = ""
    /// Why that image could not be pulled, or the successor could not start; empty: the proof has passed.
    public var nextError = ""
    /// Why data that the task writes may not reach its successor; given by a slot's first task on a node.
    public var volumeNotice = ""
    /// `nextError` is about a mount, a device, a port, a network or the image's processor, not about the pull.
    public var nextIsNoPull = false
    /// Given once the task's `Handover` asks for them. Level 13.
    @Boxed public var listeners: Listeners?
    /// Never stored with the task. Level 14.
    @Boxed public var loginFindings: LoginFindings?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "state", &state)
        try coder.uint64(2, "since", &since)
        try coder.string(3, "message", &message)
        try coder.string(4, "error", &error)
        try coder.int32(5, "exit_code", &exitCode)
        try coder.uint32(6, "pid", &pid)
        try coder.string(7, "container_id", &containerID)
        try coder.string(8, "image_digest", &imageDigest)
        try coder.uint64(9, "started", &started)
        try coder.bool(10, "image_fetched", &imageFetched)
        try coder.string(11, "image_warning", &imageWarning)
        try coder.message(12, "folder", &_folder)
        try coder.message(13, "fault", &_recordedFault)
        try coder.enumeration(14, "reason", &recordedReason)
        try coder.message(15, "health", &_health)
        try coder.uint64(16, "next_revision", &nextRevision)
        try coder.string(17, "next_digest", &nextDigest)
        try coder.string(18, "next_error", &nextError)
        try coder.string(19, "volume_notice", &volumeNotice)
        try coder.bool(20, "next_is_no_pull", &nextIsNoPull)
        try coder.message(21, "listeners", &_listeners)
        try coder.message(22, "login_findings", &_loginFindings)
        try coder.unknown(&unknown)
    }
}

/// One run of a service on one node, never moved. `StoredTask` in `proto/model.proto`.
@frozen
public struct StoredTask: Message {
    public var id = TaskID.none
    public var meta: Meta?
    public var serviceID = ServiceID.none
    public var serviceName = ""
    /// Counted from 1; 0 for a global service.
    public var slot: UInt64 = 0
    /// None: not yet assigned.
    public var nodeID = NodeID.none
    /// Copied from the service; only that of a grant's task ever changes.
    @Boxed public var spec: TaskSpec?
    /// Spec revision of the service that the task was made from.
    public var serviceRevision = Index.zero
    public var desired = TaskState.unspecified
    /// Copied from the service.
    public var userBase: UInt32 = 0
    /// Committed when the task ends or fails to start; the states in between are only observed by the leader.
    @Boxed public var status: TaskStatus?
    public var userOrdinal: UInt32 = 0
    /// The number of consecutive task ends in this slot before this task; determines its restart delay.
    public var failures: UInt32 = 0
    /// The earliest time to assign the task; 0: at once.
    public var startAfter = Timestamp.zero
    /// For a global service: the only node that the task may be assigned to.
    public var boundNode = NodeID.none
    /// The service's digest when the task was assigned, used to fetch the image. Empty: the tag is used.
    public var imageDigest = ""
    /// The versions that the task keeps for life, because a change of them restarts it.
    public var frozen: [SourceVersion] = []
    /// The job's run that the task belongs to.
    public var jobIteration: UInt64 = 0
    /// Given with its node. Published ports lead to the first address.
    public var networks: [TaskNetwork] = []
    /// The spec's ports with their numbers, given with its node.
    public var ports: [PortConfig] = []
    /// For a grant's task: as in `GrantPosition`.
    public var volume = ""
    /// For a grant's task: no consumer is left that saw a version which was replaced up to this entry.
    public var renewed = Index.zero
    /// How long the task goes on serving once it is asked to stop, for proxies that poll. Level 9.
    public var drainMilliseconds: UInt64 = 0
    /// The level with whose defaults its node starts it: the service's, or 11 if that `seesEngineSwarm`.
    public var firstLevel: UInt32 = 0
    /// Other services await its completion, as for a migration. Level 12.
    public var isStep = false
    /// It had left its position when its stopped stack was started. Level 13.
    public var precedesStart = false
    /// Only in an assignment: its service has other replicas.
    public var hasPeers = false
    /// Nodes with another processor suit it too, so its node refuses an image that is not for its own. Level 12.
    public var mayPassOn = false
    /// Level 12.
    @Boxed public var earlierImage: EarlierImage?
    /// The node that proves the task's successor, and gets the successor's registry login for that. None: its own node
    /// does, with its own login. Level 12.
    public var successorNode = NodeID.none
    /// Only in an assignment: its own places, each with the identity that it must have.
    public var places: [PlaceFacts] = []
    /// The lines that Conclave adds to its `/etc/hosts`, as `address name`; kept only for a task that is meant to run on.
    /// Level 13.
    public var pinnedNames: [String] = []
    /// The sources of its bind mounts that its node creates. Level 12.
    public var createdSources: [String] = []
    /// Only in an assignment: those of its `ServiceSpec`.
    public var aliases: [String] = []
    /// Only in an assignment: those of its `ServiceSpec`.
    public var links: [String] = []
    /// For a grant's folder: since when its predecessors have failed. Level 12.
    public var failingSince = Timestamp.zero
    /// Only in an assignment.
    @Boxed public var bindGuard: BindGuard?
    /// Only in an assignment. Level 13.
    @Boxed public var volumeRules: VolumeRules?
    /// The entry that put the question about the successor to another node. Earlier answers don't count. Level 13.
    public var successorAsked = Index.zero
    /// Level 13.
    @Boxed public var handover: Handover?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.bytes(3, "service_id", &serviceID)
        try coder.string(4, "service_name", &serviceName)
        try coder.uint64(5, "slot", &slot)
        try coder.bytes(6, "node_id", &nodeID)
        try coder.message(7, "spec", &_spec)
        try coder.uint64(8, "service_revision", &serviceRevision)
        try coder.enumeration(9, "desired", &desired)
        try coder.message(10, "status", &_status)
        try coder.uint32(11, "user_ordinal", &userOrdinal)
        try coder.uint32(12, "failures", &failures)
        try coder.uint64(13, "start_after", &startAfter)
        try coder.bytes(14, "bound_node", &boundNode)
        try coder.string(15, "image_digest", &imageDigest)
        try coder.messages(16, "frozen", &frozen)
        try coder.uint32(17, "user_base", &userBase)
        try coder.uint64(18, "job_iteration", &jobIteration)
        try coder.messages(19, "networks", &networks)
        try coder.messages(20, "ports", &ports)
        try coder.string(21, "volume", &volume)
        try coder.uint64(22, "renewed", &renewed)
        try coder.uint64(23, "drain_ms", &drainMilliseconds)
        try coder.uint32(24, "first_level", &firstLevel)
        try coder.bool(25, "is_step", &isStep)
        try coder.message(26, "earlier_image", &_earlierImage)
        try coder.bytes(27, "successor_node", &successorNode)
        try coder.bool(28, "has_peers", &hasPeers)
        try coder.messages(29, "places", &places)
        try coder.strings(30, "created_sources", &createdSources)
        try coder.strings(31, "aliases", &aliases)
        try coder.strings(32, "links", &links)
        try coder.uint64(33, "failing_since", &failingSince)
        try coder.message(34, "bind_guard", &_bindGuard)
        try coder.bool(35, "may_pass_on", &mayPassOn)
        try coder.message(36, "volume_rules", &_volumeRules)
        try coder.uint64(37, "successor_asked", &successorAsked)
        try coder.strings(39, "pinned_names", &pinnedNames)
        try coder.message(40, "handover", &_handover)
        try coder.bool(42, "precedes_start", &precedesStart)
        try coder.unknown(&unknown)
    }
}

extension StoredTask {
    /// The time that the task has between the stop signal and the kill.
    package var graceMilliseconds: UInt64 { (spec?.program ?? ProgramSpec()).graceMilliseconds }
}
