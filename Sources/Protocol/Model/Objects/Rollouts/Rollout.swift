import Wire

/// The stage of a rollout.
@frozen
public struct RolloutState: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: RolloutState { RolloutState(rawValue: 0) }
    /// Waits to be resumed; no task has the new versions.
    public static let staged = RolloutState(rawValue: 1)
    /// Waits for `prepare` hooks.
    public static let preparing = RolloutState(rawValue: 2)
    /// Batches of tasks take the new versions.
    public static let running = RolloutState(rawValue: 3)
    /// Every task has them, and the last batches are still watched.
    public static let monitoring = RolloutState(rawValue: 4)
    /// Reaches no further task.
    public static let paused = RolloutState(rawValue: 5)
    /// Tasks return to the completed versions.
    public static let rollingBack = RolloutState(rawValue: 6)
    /// The new versions are the completed ones.
    public static let completed = RolloutState(rawValue: 7)
    /// Every task that can be reached has the completed versions again.
    public static let rolledBack = RolloutState(rawValue: 8)
    /// A newer rollout took over.
    public static let superseded = RolloutState(rawValue: 9)
    public static let names: [(Int32, String)] = [
        (0, "ROLLOUT_STATE_UNSPECIFIED"),
        (1, "ROLLOUT_STATE_STAGED"),
        (2, "ROLLOUT_STATE_PREPARING"),
        (3, "ROLLOUT_STATE_RUNNING"),
        (4, "ROLLOUT_STATE_MONITORING"),
        (5, "ROLLOUT_STATE_PAUSED"),
        (6, "ROLLOUT_STATE_ROLLING_BACK"),
        (7, "ROLLOUT_STATE_COMPLETED"),
        (8, "ROLLOUT_STATE_ROLLED_BACK"),
        (9, "ROLLOUT_STATE_SUPERSEDED"),
    ]
}

/// How a new version walks through the tasks. `RolloutSpec` in `proto/model.proto`.
@frozen
public struct RolloutSpec: Message {
    /// Without `parallelism`: 1 if a reference has a reaction, else all at once. Without `failureAction`: roll back.
    /// `order` is unused.
    @Boxed public var pace: UpdateConfig?
    /// Tasks in a first batch that is monitored to its end before the next one begins; 0: no such batch.
    public var canary: UInt32 = 0
    /// How long tasks still see the old version after the rollout; 0: not at all.
    public var overlapMilliseconds: UInt64 = 0
    /// The rollout waits until it is resumed.
    public var stage = false
    /// An old credential is retired even if a program that is not notified of changes may have read it; an overlap
    /// implies that. Ignored below level 6.
    public var retiresUntold = false
    /// Set by apply: a user asked for earlier versions. Level 6.
    public var rollback = false
    /// The signing keys that are replaced have leaked: no task goes on accepting them, and nothing is rolled back. Level 13.
    public var leaked = false
    /// A new value is first tried at the servers where drivers log in with it. Level 14.
    public var triesSeeds = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "pace", &_pace)
        try coder.uint32(2, "canary", &canary)
        try coder.uint64(3, "overlap_ms", &overlapMilliseconds)
        try coder.bool(4, "stage", &stage)
        try coder.bool(5, "retires_untold", &retiresUntold)
        try coder.bool(6, "rollback", &rollback)
        try coder.bool(10, "leaked", &leaked)
        try coder.bool(11, "tries_seeds", &triesSeeds)
        try coder.unknown(&unknown)
    }
}

/// What comes with a new version besides its content. `VersionChange` in `proto/model.proto`.
@frozen
public struct VersionChange: Message {
    /// At most 256 bytes.
    public var note = ""
    /// 0: never, or when the value's certificate does.
    public var expires = Timestamp.zero
    /// A manager generates the value: `password[:LENGTH[:SET]]`, `hex:BYTES`, `ed25519` or `x25519`; from level 13 on
    /// also `base64:BYTES` or `base64url:BYTES`.
    public var recipe = ""
    /// Returns to a kept version instead of making one.
    public var rollback = false
    /// For `rollback`; 0: the version that was completed before the one in use.
    public var version: UInt64 = 0
    @Boxed public var rollout: RolloutSpec?
    /// For `rollback`: other secrets and configs that are rolled back in the same rollout. Level 6.
    public var along: [SourceVersion] = []
    /// Allows a version that a compromised node held, an expired certificate in place of a valid one, or a change of a
    /// data key.
    public var force = false
    /// Retires every credential of a secret that nothing uses, before it is removed. Level 6.
    public var retire = false
    /// The leader generates or obtains a value as soon as it can. Level 9.
    public var rotate = false
    /// Set by the leader: the first time of the schedule that comes with the change. Level 9.
    public var nextRotation = Timestamp.zero
    /// The leader tries the present credential as soon as it can. Level 11.
    public var checks = false
    /// Retires the old credentials now, whatever tasks have opened. Level 11.
    public var retiresOld = false
    /// For a registry login. Level 13.
    public var trial = LoginTrial.unspecified
    /// A stack's `file:` gives the value. Level 14.
    public var isFromFile = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "note", &note)
        try coder.uint64(2, "expires", &expires)
        try coder.string(3, "recipe", &recipe)
        try coder.bool(4, "rollback", &rollback)
        try coder.uint64(5, "version", &version)
        try coder.message(6, "rollout", &_rollout)
        try coder.messages(7, "along", &along)
        try coder.bool(8, "force", &force)
        try coder.bool(9, "retire", &retire)
        try coder.bool(10, "rotate", &rotate)
        try coder.uint64(11, "next_rotation", &nextRotation)
        try coder.bool(12, "checks", &checks)
        try coder.bool(13, "retires_old", &retiresOld)
        try coder.enumeration(14, "trial", &trial)
        try coder.bool(15, "is_from_file", &isFromFile)
        try coder.unknown(&unknown)
    }
}

/// One secret or config of a rollout. `RolloutStep` in `proto/model.proto`.
@frozen
public struct RolloutStep: Message {
    /// One of the two IDs is set.
    public var secretID = SecretID.none
    public var configID = ConfigID.none
    public var name = ""
    /// The completed version.
    public var from: UInt64 = 0
    public var to: UInt64 = 0
    /// Empty once the rollout has ended.
    public var deployed: [DeployedVersion] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.bytes(2, "config_id", &configID)
        try coder.string(3, "name", &name)
        try coder.uint64(4, "from", &from)
        try coder.uint64(5, "to", &to)
        try coder.messages(6, "deployed", &deployed)
        try coder.unknown(&unknown)
    }
}

/// The version that was deployed together with a service's spec, by this rollout or by one that it superseded.
/// `DeployedVersion` in `proto/model.proto`.
@frozen
public struct DeployedVersion: Message {
    public var serviceID = ServiceID.none
    public var version: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.uint64(2, "version", &version)
        try coder.unknown(&unknown)
    }
}

/// A position of a service that a rollout has reached. `RolloutPosition` in `proto/model.proto`.
///
/// One with neither slot nor node stands for all positions of its service.
@frozen
public struct RolloutPosition: Message {
    public var serviceID = ServiceID.none
    /// 0 for a global service.
    public var slot: UInt64 = 0
    /// For a global service.
    public var nodeID = NodeID.none
    /// The index in `Rollout.batches`.
    public var batch: UInt32 = 0
    /// For a grant.
    public var volume = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.uint64(2, "slot", &slot)
        try coder.bytes(3, "node_id", &nodeID)
        try coder.uint32(4, "batch", &batch)
        try coder.string(5, "volume", &volume)
        try coder.unknown(&unknown)
    }
}

/// Positions that a rollout reached together. `RolloutBatch` in `proto/model.proto`.
@frozen
public struct RolloutBatch: Message {
    /// The entry that began the batch.
    public var index = Index.zero
    public var begun = Timestamp.zero
    /// When all its tasks had taken the versions, or had failed to; 0: not yet.
    public var settled = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "index", &index)
        try coder.uint64(2, "begun", &begun)
        try coder.uint64(3, "settled", &settled)
        try coder.unknown(&unknown)
    }
}

/// Why a task did not take a version. `TaskTrouble` in `proto/model.proto`.
@frozen
public struct TaskTrouble: Message {
    public var task = ""
    public var node = ""
    /// At most 1,024 bytes.
    public var reason = ""
    /// `reason` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "task", &task)
        try coder.string(2, "node", &node)
        try coder.string(3, "reason", &reason)
        try coder.message(4, "fault", &_recordedFault)
        try coder.unknown(&unknown)
    }
}

/// The walk of new versions through the tasks that follow their secrets and configs. `Rollout` in `proto/model.proto`.
@frozen
public struct Rollout: Message {
    public var id = RolloutID.none
    public var meta: Meta?
    public var actor: Actor?
    /// `parallelism` is filled in when the first batch is due.
    @Boxed public var spec: RolloutSpec?
    public var steps: [RolloutStep] = []
    public var state = RolloutState.unspecified
    /// Why the rollout paused or rolled back.
    public var message = ""
    /// The entry that last began, resumed or reversed the rollout.
    public var attempt = Index.zero
    /// Empty once the rollout has ended.
    public var batches: [RolloutBatch] = []
    /// Ordered by service, slot and node; empty once the rollout has ended.
    public var reached: [RolloutPosition] = []
    /// The last batch has every position that `reached` lacks.
    public var reachesAll = false
    /// The first 16 failures.
    public var troubles: [TaskTrouble] = []
    /// The first 16 tasks that were lost with their nodes, and may still run with either version.
    public var unreachable: [TaskTrouble] = []
    /// `message` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    /// The first of two rounds, in which tasks get the coming signing keys, and still sign with the completed ones. Level 13.
    public var isAnnouncing = false
    /// With the state `preparing`: it is reversed once the old logins have been tried. Level 14.
    public var isReturning = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "actor", &actor)
        try coder.message(4, "spec", &_spec)
        try coder.messages(5, "steps", &steps)
        try coder.enumeration(6, "state", &state)
        try coder.string(7, "message", &message)
        try coder.uint64(8, "attempt", &attempt)
        try coder.messages(9, "batches", &batches)
        try coder.messages(10, "reached", &reached)
        try coder.bool(11, "reaches_all", &reachesAll)
        try coder.messages(12, "troubles", &troubles)
        try coder.messages(13, "unreachable", &unreachable)
        try coder.message(14, "fault", &_recordedFault)
        try coder.bool(18, "is_announcing", &isAnnouncing)
        try coder.bool(19, "is_returning", &isReturning)
        try coder.unknown(&unknown)
    }
}
