import Model
import Wire

/// Which nodes a global service should have a task on.
package enum GlobalNodes {
    /// A node counts also while its engine is away: its task goes on, or waits for the engine and says so.
    ///
    /// - Parameter task: the service's task there that is meant to run: a paused node keeps what it has, as it is.
    package static func includes(_ node: Node, _ spec: TaskSpec, _ constraints: [Constraint], task: StoredTask?) -> Bool
    {
        let hadRunner =
            task?.nodeID == node.id && task?.spec?.runner == spec.runner
            || spec.container != nil && node.description?.attributes[NodeDescription.engineAttribute] != nil
        guard node.status?.state == .ready, node.hasRunner(for: spec) || hadRunner else { return false }
        switch node.spec?.availability {
        case .drain: return false
        case .pause where task == nil: return false
        default: return constraints.allSatisfy { $0.matches(node) }
        }
    }
}

extension TaskSpec {
    /// The constraints, read; they were checked when the spec was committed.
    package var constraints: [Constraint] { (placement?.constraints ?? []).compactMap { try? Constraint($0) } }
}

extension Node {
    package func hasRunner(for spec: TaskSpec) -> Bool { description?.runners.contains(spec.runner) ?? false }
}
