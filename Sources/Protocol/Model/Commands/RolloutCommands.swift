import Bytes
import Wire

/// A new version of a config, new settings, or both. `UpdateConfigData` in `proto/command.proto`.
@frozen
public struct UpdateConfigData: Message {
    public var id = ConfigID.none
    /// The spec revision that the user read; 0: any revision.
    public var expected = Index.zero
    /// Absent: unchanged.
    public var spec: ConfigSpec?
    /// Empty: no new version.
    public var data = Bytes()
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "expected", &expected)
        try coder.message(3, "spec", &spec)
        try coder.bytes(4, "data", &data)
        try coder.message(5, "change", &change)
        try coder.unknown(&unknown)
    }
}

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

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.enumeration(2, "action", &action)
        try coder.unknown(&unknown)
    }
}

/// The planner's next step in a rollout; ignored if the rollout has changed since. `RolloutProgress` in
/// `proto/command.proto`.
@frozen
public struct RolloutProgress: Message {
    public var id = RolloutID.none
    public var revision = Index.zero
    /// The last batch has settled.
    public var settles = false
    /// The next batch.
    public var batch: [RolloutPosition] = []
    /// The next batch has all remaining positions.
    public var reachesAll = false
    public var state = RolloutState.unspecified
    public var message = ""
    public var troubles: [TaskTrouble] = []
    public var unreachable: [TaskTrouble] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "revision", &revision)
        try coder.bool(3, "settles", &settles)
        try coder.messages(4, "batch", &batch)
        try coder.bool(5, "reaches_all", &reachesAll)
        try coder.enumeration(6, "state", &state)
        try coder.string(7, "message", &message)
        try coder.messages(8, "troubles", &troubles)
        try coder.messages(9, "unreachable", &unreachable)
        try coder.unknown(&unknown)
    }
}

/// No task needs the old versions of a secret or config any more; ignored if the object has changed since. `Release` in
/// `proto/command.proto`.
@frozen
public struct Release: Message {
    /// One of the two IDs is set.
    public var secretID = SecretID.none
    public var configID = ConfigID.none
    public var revision = Index.zero
    /// Its latest rollout.
    public var rolloutID = RolloutID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.bytes(2, "config_id", &configID)
        try coder.uint64(3, "revision", &revision)
        try coder.bytes(4, "rollout_id", &rolloutID)
        try coder.unknown(&unknown)
    }
}

/// The end of a hook's run; ignored unless that hook is still due. `HookResult` in `proto/command.proto`.
@frozen
public struct HookResult: Message {
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// As in `HookStatus`.
    public var since = Index.zero
    /// Empty: the hook succeeded.
    public var error = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.uint64(2, "version", &version)
        try coder.uint64(3, "since", &since)
        try coder.string(4, "error", &error)
        try coder.unknown(&unknown)
    }
}
