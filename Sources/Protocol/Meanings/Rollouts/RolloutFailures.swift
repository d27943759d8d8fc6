import Model

extension Rollout {
    /// Whether a task failed to return to the completed version.
    package var hasFailedBack: Bool { troubles.contains { $0.fault?.reason == .rollbackFailed } }

    /// Describes the outcome of a rollout that was rolled back.
    package var failureText: String {
        guard spec?.rollback == true else { return "\(name) was rolled back" }
        let kept = steps.prefix(3).map { steps.count == 1 ? "v\($0.from)" : "\($0.name) v\($0.from)" }
        return "the rollback of \(name) failed; \(kept.joined(separator: ", ")) stay\(steps.count == 1 ? "s" : "")"
    }
}

extension TaskTrouble {
    /// Such as `web.1 on w1`; only the task if it has no node.
    package var taskAndNode: String { node.isEmpty ? task : "\(task) on \(node)" }
}
