import Meanings
import Model
import SharedRules
import Store
import Wire

/// Decides on which nodes a global service should have a task.
///
/// That is every ready node that meets the constraints, can run this kind of task, and is neither drained nor shutting
/// down. A node with a passing trouble keeps the task that it has, so that the trouble does not stop a working program.
package enum GlobalNodes {
    /// A node counts even while its engine is down: its task keeps running, or waits for the engine and says so.
    ///
    /// - Parameter task: the service's active task on the node, if any: a node that is paused, or unheard since a
    ///   restore, keeps it, but gets no new one.
    package static func includes(_ node: Node, _ spec: TaskSpec, _ constraints: [Constraint], task: StoredTask?) -> Bool
    {
        let hasSuchTask = task?.nodeID == node.id && task?.spec?.runner == spec.runner
        let hasEngine = spec.container != nil && node.description?.attributes[NodeDescription.engineAttribute] != nil
        let hadRunner = hasSuchTask || hasEngine
        let mayStillRunTask = node.status?.isUnheard == true && task != nil
        let isThere = node.status?.state == .ready || mayStillRunTask
        guard isThere, !node.isShuttingDown, node.hasRunner(for: spec) || hadRunner else { return false }
        switch node.spec?.availability {
        case .drain: return false
        case .pause where task == nil: return false
        default: return constraints.allSatisfy { $0.matches(node) }
        }
    }
}
