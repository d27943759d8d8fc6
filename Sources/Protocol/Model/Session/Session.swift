import Bytes
import Wire

/// Opens a session, or a new one in place of `previous`. Type 32. `Register` in `proto/session.proto`.
@frozen
public struct Register: Message {
    public var previous = SessionID.none
    @Boxed public var description: NodeDescription?
    /// X25519 public key that values are sealed to; drawn at each start of the agent; 32 bytes.
    public var sealKey = Bytes()
    /// Every task that the agent knows.
    public var tasks: [TaskReport] = []
    /// Every value that the agent holds.
    public var held: [HeldVersion] = []
    /// Absent: the node holds no folders, or does not know its demands yet.
    public var demands: GrantDemands?
    /// Counts the agent's registrations, from 1.
    public var number: UInt64 = 0
    /// The guarded values of another era than the last `Registered` has named, the newest first.
    public var guarded: [GuardedFile] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "previous", &previous)
        try coder.message(2, "description", &_description)
        try coder.bytes(3, "seal_key", &sealKey)
        try coder.messages(4, "tasks", &tasks)
        try coder.messages(5, "held", &held)
        try coder.message(6, "demands", &demands)
        try coder.uint64(7, "number", &number)
        try coder.messages(8, "guarded", &guarded)
        coder.dropUnknown()
    }
}

/// The session and its lease, which runs from when `Register` was sent. Type 33. `Registered` in
/// `proto/session.proto`.
@frozen
public struct Registered: Message {
    public var session = SessionID.none
    public var leaseMilliseconds: UInt64 = 0
    public var managers: [ManagerAddress] = []
    public var clusterID = ClusterID.none
    /// That of the `Register` that is answered; 0: the leader or the agent is older than 0.10.0.
    public var number: UInt64 = 0
    /// `Cluster.recreated`.
    public var era = Timestamp.zero
    /// The tasks with a guarded value that the cluster does not know. The node ignores what assignments say about them.
    public var heldBack: [TaskID] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "lease_ms", &leaseMilliseconds)
        try coder.messages(3, "managers", &managers)
        try coder.bytes(4, "cluster_id", &clusterID)
        try coder.uint64(5, "number", &number)
        try coder.uint64(6, "era", &era)
        try coder.bytes(7, "held_back", &heldBack)
        coder.dropUnknown()
    }
}

/// Says that the manager that was asked is not the leader. Type 34. `Redirect` in `proto/session.proto`.
@frozen
public struct Redirect: Message {
    /// Absent: not known.
    public var leader: ManagerAddress?
    public var managers: [ManagerAddress] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "leader", &leader)
        try coder.messages(2, "managers", &managers)
        coder.dropUnknown()
    }
}

/// A worker's sign of life, sent every third of a lease. Type 35. `Heartbeat` in `proto/session.proto`.
@frozen
public struct Heartbeat: Message {
    public var session = SessionID.none
    /// The last assignment applied.
    public var applied: UInt64 = 0

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "applied", &applied)
        coder.dropUnknown()
    }
}

/// Renews the lease, which runs from when the heartbeat was sent. Type 36. `HeartbeatAnswer` in `proto/session.proto`.
@frozen
public struct HeartbeatAnswer: Message {
    public var session = SessionID.none
    public var leaseMilliseconds: UInt64 = 0
    /// Empty: unchanged.
    public var managers: [ManagerAddress] = []
    /// Those of `Registered.held_back` whose values are still unknown. If one is missing, the node registers again.
    public var heldBack: [TaskID] = []

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "lease_ms", &leaseMilliseconds)
        try coder.messages(3, "managers", &managers)
        try coder.bytes(4, "held_back", &heldBack)
        coder.dropUnknown()
    }
}

/// The session is unknown: the worker must register again. Type 37. `Unregistered` in `proto/session.proto`.
@frozen
public struct Unregistered: Message {
    public var session = SessionID.none

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        coder.dropUnknown()
    }
}
