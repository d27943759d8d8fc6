extension TaskState {
    /// Whether the task has stopped for good.
    @inlinable public var hasEnded: Bool { self >= .complete }
}

extension TaskState: Comparable {
    @inlinable public static func < (left: TaskState, right: TaskState) -> Bool { left.rawValue < right.rawValue }
}

extension StoredTask {
    /// The stored state; the leader's observations are newer.
    @inlinable public var state: TaskState { status?.state ?? .unspecified }
    @inlinable public var hasEnded: Bool { state.hasEnded }
    /// Whether the task holds, or may come to hold, its secrets and configs: not ended, and not given up before it had
    /// a node.
    @inlinable package var isAlive: Bool { !hasEnded && !(nodeID == .none && desired > .running) }
    /// The task's name, such as `web.1`; for a global service, `web.` and the node's ID.
    public var name: String { kind == .grant ? folderName : "\(serviceName).\(position)" }
    /// The part of the name behind the dot: the slot, or the node of a global service's task.
    package var position: String { slot > 0 ? "\(slot)" : boundNode.description }

    /// Whether the task is meant to run and has not ended.
    @inlinable public var isActive: Bool { !hasEnded && desired <= .running }

    /// Whether the task is meant to run, and has a node.
    package var isPlaced: Bool { isActive && nodeID != .none }
    /// Whether the task's node may be sent the values of its secrets (D1).
    @inlinable package var needsValues: Bool { isActive }

    /// The later of the stored status and `observed`, which the task's agent reported to the leader.
    @inlinable package func status(observed: TaskStatus?) -> TaskStatus {
        guard !hasEnded, let observed, observed.state >= state else { return status ?? TaskStatus() }
        return observed
    }
}
