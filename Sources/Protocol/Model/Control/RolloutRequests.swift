import Wire

/// Pauses, resumes or aborts a rollout. `ChangeRollout` in `proto/control.proto`.
@frozen
public struct ChangeRollout: Message {
    /// A rollout, or a secret or config that stands for its latest one.
    public var reference = ""
    public var action = RolloutAction.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.enumeration(2, "action", &action)
        try coder.unknown(&unknown)
    }
}

/// Asks what one change would do, without making it. Exactly one field is set. `PreviewChange` in
/// `proto/control.proto`.
@frozen
public struct PreviewChange: Message {
    @Boxed public var secret: ReplaceSecret?
    @Boxed public var config: ReplaceConfig?
    @Boxed public var service: ReplaceService?
    /// Its pieces stay staged.
    @Boxed public var stack: DeployStack?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "secret", &_secret)
        try coder.message(2, "config", &_config)
        try coder.message(3, "service", &_service)
        try coder.message(4, "stack", &_stack)
        try coder.unknown(&unknown)
    }
}

/// A rollout with the leader's count of its tasks, which are 0 once it has ended. `ShownRollout` in
/// `proto/control.proto`.
@frozen
public struct ShownRollout: Message {
    /// Without `batches` and `reached`.
    @Boxed public var rollout: Rollout?
    /// The batches begun so far.
    public var batches: UInt64 = 0
    /// The tasks that follow its secrets and configs.
    public var tasks: UInt64 = 0
    public var reached: UInt64 = 0
    public var confirmed: UInt64 = 0
    public var failed: UInt64 = 0
    /// The first 4 tasks that the rollout waits for.
    public var waiting: [TaskTrouble] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "rollout", &_rollout)
        try coder.uint64(2, "batches", &batches)
        try coder.uint64(3, "tasks", &tasks)
        try coder.uint64(4, "reached", &reached)
        try coder.uint64(5, "confirmed", &confirmed)
        try coder.uint64(6, "failed", &failed)
        try coder.messages(7, "waiting", &waiting)
        try coder.unknown(&unknown)
    }
}

/// Rollouts, newest first. `RolloutList` in `proto/control.proto`.
@frozen
public struct RolloutList: Message {
    public var rollouts: [ShownRollout] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "rollouts", &rollouts)
        try coder.unknown(&unknown)
    }
}

/// What a change would do to one object. `PlannedObject` in `proto/control.proto`.
@frozen
public struct PlannedObject: Message {
    /// `secret`, `config` or `service`.
    public var kind = ""
    public var name = ""
    /// In words, such as `v3 → v4`.
    public var action = ""
    /// What a deploy waits for before it reaches the object, such as `shop_db is healthy`.
    public var after: [String] = []
    /// A secret or config gets other settings, but no new version.
    public var keepsValue = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "kind", &kind)
        try coder.string(2, "name", &name)
        try coder.string(3, "action", &action)
        try coder.strings(4, "after", &after)
        try coder.bool(5, "keeps_value", &keepsValue)
        try coder.unknown(&unknown)
    }
}

/// What a change would do to one task. `PlannedTask` in `proto/control.proto`.
@frozen
public struct PlannedTask: Message {
    public var service = ""
    public var task = ""
    /// Empty: the scheduler has yet to choose.
    public var node = ""
    /// In words.
    public var action = ""
    /// From 1, within its rollout or update; 0: at once.
    public var batch: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "service", &service)
        try coder.string(2, "task", &task)
        try coder.string(3, "node", &node)
        try coder.string(4, "action", &action)
        try coder.uint64(5, "batch", &batch)
        try coder.unknown(&unknown)
    }
}

/// What a change would do; empty: nothing. `ChangePreview` in `proto/control.proto`.
@frozen
public struct ChangePreview: Message {
    /// At most 2,048.
    public var objects: [PlannedObject] = []
    /// At most 2,048.
    public var tasks: [PlannedTask] = []
    /// Including those that are not listed.
    public var taskCount: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "objects", &objects)
        try coder.messages(2, "tasks", &tasks)
        try coder.uint64(3, "task_count", &taskCount)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// An operator's order to a rollout.
@frozen
public struct RolloutAction: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: RolloutAction { RolloutAction(rawValue: 0) }
    /// Reach no further task.
    public static let pause = RolloutAction(rawValue: 1)
    /// Begin or go on, and try the failed tasks again.
    public static let resume = RolloutAction(rawValue: 2)
    /// Roll back.
    public static let abort = RolloutAction(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "ROLLOUT_ACTION_UNSPECIFIED"),
        (1, "ROLLOUT_ACTION_PAUSE"),
        (2, "ROLLOUT_ACTION_RESUME"),
        (3, "ROLLOUT_ACTION_ABORT"),
    ]
}

/// Pauses, resumes or aborts a rollout. `SteerRollout` in `proto/command.proto`.
@frozen
public struct SteerRollout: Message {
    public var id = RolloutID.none
    public var action = RolloutAction.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.enumeration(2, "action", &action)
        try coder.unknown(&unknown)
    }
}
