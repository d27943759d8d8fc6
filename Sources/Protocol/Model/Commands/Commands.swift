import Bytes
import Wire

/// The first command: the cluster and its first manager. `Bootstrap` in `proto/command.proto`.
@frozen
public struct Bootstrap: Message {
    @Boxed public var cluster: Cluster?
    @Boxed public var node: Node?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "cluster", &_cluster)
        try coder.message(2, "node", &_node)
        try coder.unknown(&unknown)
    }
}

/// A row for a node that enrolled. `AddNode` in `proto/command.proto`.
@frozen
public struct AddNode: Message {
    /// `member` is filled in by apply, for a manager.
    @Boxed public var node: Node?
    /// Set only by earlier versions, whose managers each kept an issuing key.
    public var issuingKey: IssuingKey?
    /// The token that the node joins with; apply checks its limits and counts the use.
    public var token = Handle.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "node", &_node)
        try coder.message(2, "issuing_key", &issuingKey)
        try coder.bytes(3, "token", &token)
        try coder.unknown(&unknown)
    }
}

/// The leader's observation of one node. `NodeObservation` in `proto/command.proto`.
@frozen
public struct NodeObservation: Message {
    public var id = NodeID.none
    public var status: NodeStatus?
    /// Absent: unchanged.
    @Boxed public var description: NodeDescription?
    /// Becomes `Node.accepted` if the row has none yet.
    @Boxed public var accepted: NodeDescription?
    /// The tasks that a node which was down has kept. Those that were not replaced are taken back. Level 8.
    public var keptTasks: [TaskID] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "status", &status)
        try coder.message(3, "description", &_description)
        try coder.message(4, "accepted", &_accepted)
        try coder.bytes(5, "kept_tasks", &keptTasks)
        try coder.unknown(&unknown)
    }
}

/// A batch of observations. `ObserveNodes` in `proto/command.proto`.
@frozen
public struct ObserveNodes: Message {
    public var nodes: [NodeObservation] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "nodes", &nodes)
        try coder.unknown(&unknown)
    }
}

/// A learner acknowledged the cluster keys and may become a voter. Refused unless the commitment is the
/// cluster's. `ApproveMember` in `proto/command.proto`.
@frozen
public struct ApproveMember: Message {
    public var id = NodeID.none
    /// 32 bytes.
    public var commitment = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.bytes(2, "commitment", &commitment)
        try coder.unknown(&unknown)
    }
}

/// One change of one task. `TaskChange` in `proto/command.proto`.
@frozen
public struct TaskChange: Message {
    public var id = TaskID.none
    /// The task to create. Without a `spec` it gets the service's current one, if `serviceRevision` is still the spec
    /// revision. Apply fills in name, user and status.
    @Boxed public var create: StoredTask?
    /// Assigns the task to this node; ignored if the task is already assigned.
    public var nodeID = NodeID.none
    /// Raises the desired state; unspecified: unchanged.
    public var desired = TaskState.unspecified
    /// Stored if its state is higher than the stored one, or is equal and explains why the task waits or must stop.
    @Boxed public var status: TaskStatus?
    /// Removes the task; ignored while the task is alive.
    public var remove = false
    /// Raises `StoredTask.renewed`.
    public var renewed = Index.zero
    /// The task's drain time, if this change asks it to stop. Level 9.
    public var drainMilliseconds: UInt64 = 0
    /// The task's node is the home of its volumes. Level 11.
    public var recordsHomes = false
    /// Sets `StoredTask.successorNode`. Level 12.
    public var successorNode = NodeID.none
    /// Sets `StoredTask.handover`; one without a stage removes it. Level 13.
    @Boxed public var handover: Handover?
    /// The versions of secrets that were found in the task's log. Level 13.
    public var logged: [SourceVersion] = []
    /// What the search of a running task has found. Level 14.
    @Boxed public var loginFindings: LoginFindings?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "create", &_create)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.enumeration(4, "desired", &desired)
        try coder.message(5, "status", &_status)
        try coder.bool(6, "remove", &remove)
        try coder.uint64(7, "renewed", &renewed)
        try coder.uint64(8, "drain_ms", &drainMilliseconds)
        try coder.bool(9, "records_homes", &recordsHomes)
        try coder.bytes(10, "successor_node", &successorNode)
        try coder.message(11, "handover", &_handover)
        try coder.messages(12, "logged", &logged)
        try coder.message(13, "login_findings", &_loginFindings)
        try coder.unknown(&unknown)
    }
}

/// The progress of one service's update; ignored unless the service's spec revision matches. `UpdateProgress` in
/// `proto/command.proto`.
@frozen
public struct UpdateProgress: Message {
    public var serviceID = ServiceID.none
    public var specRevision = Index.zero
    @Boxed public var status: UpdateStatus?
    /// Swaps the spec with the previous one: the update failed.
    public var rollback = false
    /// The spec has converged; `status` may then be absent. Level 11.
    public var isProven = false
    /// The deploy that is held back may go on. Level 11.
    public var endsHold = false
    /// The service is a one-off job whose time is over. Level 11.
    public var removes = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.uint64(2, "spec_revision", &specRevision)
        try coder.message(3, "status", &_status)
        try coder.bool(4, "rollback", &rollback)
        try coder.bool(5, "is_proven", &isProven)
        try coder.bool(6, "ends_hold", &endsHold)
        try coder.bool(7, "removes", &removes)
        try coder.unknown(&unknown)
    }
}

/// Pins a service's image tag to a digest for all tasks from now on; ignored if the spec revision differs or the
/// service already has a digest. `ImagePin` in `proto/command.proto`.
@frozen
public struct ImagePin: Message {
    public var serviceID = ServiceID.none
    public var specRevision = Index.zero
    /// `sha256:…`, at most 256 bytes.
    public var digest = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.uint64(2, "spec_revision", &specRevision)
        try coder.string(3, "digest", &digest)
        try coder.unknown(&unknown)
    }
}

/// A batch of the planner's or the dispatcher's changes; changes that no longer apply are skipped. `ChangeTasks` in
/// `proto/command.proto`.
@frozen
public struct ChangeTasks: Message {
    public var changes: [TaskChange] = []
    public var updates: [UpdateProgress] = []
    public var pins: [ImagePin] = []
    public var rollouts: [RolloutProgress] = []
    public var releases: [Release] = []
    public var runs: [JobRun] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "changes", &changes)
        try coder.messages(2, "updates", &updates)
        try coder.messages(3, "pins", &pins)
        try coder.messages(4, "rollouts", &rollouts)
        try coder.messages(5, "releases", &releases)
        try coder.messages(6, "runs", &runs)
        try coder.unknown(&unknown)
    }
}

/// The verdict of apply: the answer to a request, remembered by its ID. `Outcome` in `proto/command.proto`.
@frozen
public struct Outcome: Message {
    /// Absent on success.
    @Boxed public var failure: Failure?
    /// The object's ID; 16 bytes.
    public var id = Bytes()
    public var revision = Index.zero
    /// The version of a secret.
    public var version: UInt64 = 0
    /// The member ID of a new manager.
    public var member = MemberID.none
    /// The rollout that leads to the version; none: no task needs one.
    public var rolloutID = RolloutID.none
    /// The content was in use already.
    public var unchanged = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "failure", &_failure)
        try coder.bytes(2, "id", &id)
        try coder.uint64(3, "revision", &revision)
        try coder.uint64(4, "version", &version)
        try coder.uint64(5, "member", &member)
        try coder.bytes(6, "rollout_id", &rolloutID)
        try coder.bool(7, "unchanged", &unchanged)
        try coder.unknown(&unknown)
    }
}
