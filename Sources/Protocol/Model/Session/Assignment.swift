import Bytes
import Wire

/// How an assignment is to be read.
@frozen
public struct AssignmentKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: AssignmentKind { AssignmentKind(rawValue: 0) }
    /// Everything that the worker should hold; anything else is removed.
    public static let complete = AssignmentKind(rawValue: 1)
    /// Changes to `applies_to`.
    public static let incremental = AssignmentKind(rawValue: 2)
    public static let names: [(Int32, String)] = [
        (0, "ASSIGNMENT_KIND_UNSPECIFIED"),
        (1, "ASSIGNMENT_KIND_COMPLETE"),
        (2, "ASSIGNMENT_KIND_INCREMENTAL"),
    ]
}

/// A secret's value for one task, sealed to the worker. `AssignedValue` in `proto/session.proto`.
@frozen
public struct AssignedValue: Message {
    public var taskID = TaskID.none
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    /// A `SealedDelivery`.
    public var sealed = Bytes()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "secret_id", &secretID)
        try coder.uint64(3, "version", &version)
        try coder.bytes(4, "sealed", &sealed)
        coder.dropUnknown()
    }
}

/// A config's content. `AssignedConfig` in `proto/session.proto`.
@frozen
public struct AssignedConfig: Message {
    public var configID = ConfigID.none
    /// The number of the config's version.
    public var revision = Index.zero
    public var data = Bytes()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "config_id", &configID)
        try coder.uint64(2, "revision", &revision)
        try coder.bytes(3, "data", &data)
        coder.dropUnknown()
    }
}

/// A value that a task no longer needs. `RemovedValue` in `proto/session.proto`.
@frozen
public struct RemovedValue: Message {
    public var taskID = TaskID.none
    public var secretID = SecretID.none

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "secret_id", &secretID)
        coder.dropUnknown()
    }
}

/// One change; values and configs come before the task that needs them. `AssignmentChange` in
/// `proto/session.proto`.
@frozen
public struct AssignmentChange: Message {
    /// The added or removed item.
    public var thing: AssignedThing?

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.oneof("thing", &thing)
        coder.dropUnknown()
    }
}

/// An item that an assignment adds or removes.
public indirect enum AssignedThing: OneOf {
    case task(StoredTask)
    case removedTask(RemovedTask)
    case value(AssignedValue)
    case removedValue(RemovedValue)
    case config(AssignedConfig)
    case removedConfig(RemovedConfig)
    case versions(AssignedVersions)
    case networkRow(NetworkRow)
    case grantRefusals(GrantRefusals)
    case withdrawal(Withdrawal)
    case nextImage(NextImage)
    case watchedPlaces(WatchedPlaces)
    case loginSearch(LoginSearch)

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(1, "task", &value, Self.task) {
            if case .task(let message) = $0 { message } else { nil }
        }
        try coder.message(2, "removed_task", &value, Self.removedTask) {
            if case .removedTask(let message) = $0 { message } else { nil }
        }
        try coder.message(3, "value", &value, Self.value) {
            if case .value(let message) = $0 { message } else { nil }
        }
        try coder.message(4, "removed_value", &value, Self.removedValue) {
            if case .removedValue(let message) = $0 { message } else { nil }
        }
        try coder.message(5, "config", &value, Self.config) {
            if case .config(let message) = $0 { message } else { nil }
        }
        try coder.message(6, "removed_config", &value, Self.removedConfig) {
            if case .removedConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(7, "versions", &value, Self.versions) {
            if case .versions(let message) = $0 { message } else { nil }
        }
        try coder.message(8, "network_row", &value, Self.networkRow) {
            if case .networkRow(let message) = $0 { message } else { nil }
        }
        try coder.message(9, "grant_refusals", &value, Self.grantRefusals) {
            if case .grantRefusals(let message) = $0 { message } else { nil }
        }
        try coder.message(10, "withdrawal", &value, Self.withdrawal) {
            if case .withdrawal(let message) = $0 { message } else { nil }
        }
        try coder.message(11, "next_image", &value, Self.nextImage) {
            if case .nextImage(let message) = $0 { message } else { nil }
        }
        try coder.message(12, "watched_places", &value, Self.watchedPlaces) {
            if case .watchedPlaces(let message) = $0 { message } else { nil }
        }
        try coder.message(13, "login_search", &value, Self.loginSearch) {
            if case .loginSearch(let message) = $0 { message } else { nil }
        }
    }
}

/// A task that the worker must end and forget. `RemovedTask` in `proto/session.proto`.
@frozen
public struct RemovedTask: Message {
    public var taskID = TaskID.none

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        coder.dropUnknown()
    }
}

/// A config that no task of the worker needs any more. `RemovedConfig` in `proto/session.proto`.
@frozen
public struct RemovedConfig: Message {
    public var configID = ConfigID.none
    /// As in `AssignedConfig`.
    public var revision = Index.zero

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "config_id", &configID)
        try coder.uint64(2, "revision", &revision)
        coder.dropUnknown()
    }
}

/// Everything that one worker should hold now, or the changes to that. Type 38. A large assignment comes in parts,
/// which are applied together. `Assignment` in `proto/session.proto`.
@frozen
public struct Assignment: Message {
    public var session = SessionID.none
    public var kind = AssignmentKind.unspecified
    /// The number of the assignment that an incremental one changes.
    public var appliesTo: UInt64 = 0
    /// Counts up from 1 within a session.
    public var number: UInt64 = 0
    public var changes: [AssignmentChange] = []
    /// Another part of the same number follows.
    public var more = false

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.enumeration(2, "kind", &kind)
        try coder.uint64(3, "applies_to", &appliesTo)
        try coder.uint64(4, "number", &number)
        try coder.messages(5, "changes", &changes)
        try coder.bool(6, "more", &more)
        coder.dropUnknown()
    }
}

/// A line of the ledger: how far a task has come with a secret or config. `HeldVersion` in `proto/session.proto`.
@frozen
public struct HeldVersion: Message {
    public var taskID = TaskID.none
    public var secretID = SecretID.none
    public var version: UInt64 = 0
    public var stage = DeliveryStage.unspecified
    public var error = ""
    /// The protection of the memory that holds the task's files; unspecified: there are no files yet.
    public var protection = Protection.unspecified
    /// Set instead of `secretID`.
    public var configID = ConfigID.none
    /// The version in the task's file, which is not `version` before that is swapped; 0: none.
    public var shown: UInt64 = 0
    /// As in the last `SourceVersion` that the agent has acted on.
    public var attempt = Index.zero
    /// Nothing is left to do for `version`: it is swapped, the task was notified if it asks for that, and a health
    /// check has passed since if it has one.
    public var confirmed = false
    /// The task's program started with `version`.
    public var atStart = false
    /// The end of the last command's output, without values.
    public var commandOutput = ProgramOutput()
    /// This time and the next three are by the node's clock; 0: not reached.
    public var delivered = Timestamp.zero
    public var verified = Timestamp.zero
    public var swapped = Timestamp.zero
    public var notified = Timestamp.zero
    /// The file shows `version` filled in.
    public var isTemplate = false
    /// `error` in its parts. Beside a stage other than failed: why the node can't go on for now.
    @Boxed public var recordedFault: Fault?
    /// The version that the task's own processes are known to have opened last; 0: none.
    public var opened: UInt64 = 0
    /// When they first opened it, by the node's clock.
    public var openedAt = Timestamp.zero
    /// The node would know if they had opened `shown`.
    public var isWatched = false
    /// As in the `SourceVersion` that the line is about. Level 13.
    @Boxed public var accepted: AcceptedKeys?
    /// As in the `SourceVersion` that the file shows. Only in a task's record.
    @Boxed public var guarded: ValueGuard?

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.bytes(2, "secret_id", &secretID)
        try coder.uint64(3, "version", &version)
        try coder.enumeration(4, "stage", &stage)
        try coder.string(5, "error", &error)
        try coder.enumeration(6, "protection", &protection)
        try coder.bytes(7, "config_id", &configID)
        try coder.uint64(8, "shown", &shown)
        try coder.uint64(9, "attempt", &attempt)
        try coder.bool(10, "confirmed", &confirmed)
        try coder.bool(11, "at_start", &atStart)
        try coder.string(12, "output", &commandOutput.text)
        try coder.uint64(13, "delivered", &delivered)
        try coder.uint64(14, "verified", &verified)
        try coder.uint64(15, "swapped", &swapped)
        try coder.uint64(16, "notified", &notified)
        try coder.bool(20, "is_template", &isTemplate)
        try coder.message(21, "fault", &_recordedFault)
        try coder.uint64(22, "opened", &opened)
        try coder.uint64(23, "opened_at", &openedAt)
        try coder.bool(24, "is_watched", &isWatched)
        try coder.message(28, "accepted", &_accepted)
        try coder.message(29, "guarded", &_guarded)
        coder.dropUnknown()
    }
}

/// The stage of a version's delivery to a task.
@frozen
public struct DeliveryStage: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: DeliveryStage { DeliveryStage(rawValue: 0) }
    /// The agent holds the version.
    public static let delivered = DeliveryStage(rawValue: 1)
    public static let verified = DeliveryStage(rawValue: 2)
    /// The task's files show the version.
    public static let swapped = DeliveryStage(rawValue: 3)
    public static let notified = DeliveryStage(rawValue: 4)
    public static let failed = DeliveryStage(rawValue: 5)
    public static let names: [(Int32, String)] = [
        (0, "DELIVERY_STAGE_UNSPECIFIED"),
        (1, "DELIVERY_STAGE_DELIVERED"),
        (2, "DELIVERY_STAGE_VERIFIED"),
        (3, "DELIVERY_STAGE_SWAPPED"),
        (4, "DELIVERY_STAGE_NOTIFIED"),
        (5, "DELIVERY_STAGE_FAILED"),
    ]
}

/// The acknowledgement of an assignment. Type 39. `AssignmentApplied` in `proto/session.proto`.
@frozen
public struct AssignmentApplied: Message {
    public var session = SessionID.none
    public var number: UInt64 = 0
    /// The held versions that changed.
    public var held: [HeldVersion] = []

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "number", &number)
        try coder.messages(3, "held", &held)
        coder.dropUnknown()
    }
}

/// The agent's observation of a task. `TaskReport` in `proto/session.proto`.
@frozen
public struct TaskReport: Message {
    public var taskID = TaskID.none
    @Boxed public var status: TaskStatus?

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.message(2, "status", &_status)
        coder.dropUnknown()
    }
}

/// A batch of observations, in order. Type 40. `ReportTasks` in `proto/session.proto`.
@frozen
public struct ReportTasks: Message {
    public var session = SessionID.none
    /// Acknowledged by `ReportTasksAnswer`.
    public var number: UInt64 = 0
    public var tasks: [TaskReport] = []
    public var held: [HeldVersion] = []
    /// Absent: unchanged.
    public var demands: GrantDemands?
    /// The answers to the withdrawals that the leader asked about.
    public var withdrawals: [Withdrawal] = []
    /// Level 13.
    public var logged: [LoggedValue] = []

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "number", &number)
        try coder.messages(3, "tasks", &tasks)
        try coder.messages(4, "held", &held)
        try coder.message(5, "demands", &demands)
        try coder.messages(6, "withdrawals", &withdrawals)
        try coder.messages(7, "logged", &logged)
        coder.dropUnknown()
    }
}

/// Confirms that a report is safe: its terminal states are committed. Type 41. `ReportTasksAnswer` in
/// `proto/session.proto`.
@frozen
public struct ReportTasksAnswer: Message {
    public var session = SessionID.none
    public var number: UInt64 = 0

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "session", &session)
        try coder.uint64(2, "number", &number)
        coder.dropUnknown()
    }
}

/// The versions that a task's files should show. Values and configs that it does not name are dropped. `AssignedVersions` in `proto/session.proto`.
@frozen
public struct AssignedVersions: Message {
    public var taskID = TaskID.none
    public var versions: [SourceVersion] = []
    /// For a task with templates: `.Service`, `.Node` and `.Task`, as JSON.
    public var templateContext = ""

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.messages(2, "versions", &versions)
        try coder.string(6, "template_context", &templateContext)
        coder.dropUnknown()
    }
}
