import Model
import Store

/// Finds the tasks that must leave their node because the node has changed since they were placed.
///
/// For example, a task needs the label `disk=ssd`, and an operator removes that label. The node's role may also change,
/// or it may have less memory than before. A paused node keeps its tasks, and the orchestrator itself handles those of
/// a global service.
enum ConstraintEnforcer {
    static let reason = "assigned node no longer meets constraints"

    /// Whether a node no longer meets a task's constraints. If the service's constraints have changed since the task
    /// was made, the answer is no: the service's update replaces such tasks, a few at a time.
    static func violates(_ task: StoredTask, _ constraints: [Constraint], of spec: TaskSpec, on node: Node) -> Bool {
        guard task.boundNode == .none, node.spec?.availability == .active, node.status?.state == .ready,
            task.spec?.placement?.constraints ?? [] == spec.placement?.constraints ?? []
        else { return false }
        return !constraints.allSatisfy { $0.matches(node) }
    }

    /// The tasks whose reservations the node can no longer honour: the youngest ones.
    static func crowdedOutTasks(on node: Node, _ tasks: [StoredTask]) -> [TaskID] {
        guard node.spec?.availability == .active, node.status?.state == .ready else { return [] }
        let held = tasks.filter { !$0.hasEnded && $0.desired <= .running && $0.spec?.reservations != nil }
            .sorted { ($0.meta?.specRevision ?? .zero, $0.id) < ($1.meta?.specRevision ?? .zero, $1.id) }
        var load = NodeLoads.Load()
        return held.compactMap { task in
            guard load.leavesRoom(for: task, on: node) else { return task.id }
            load.addTask(task)
            return nil
        }
    }
}
