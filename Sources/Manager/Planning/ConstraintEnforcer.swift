import Model
import Store

/// Finds tasks that may no longer run on their node: a label was removed, the role changed, or the node has less memory
/// than before.
///
/// Constraints are enforced only if they are the ones that the task was made with: changed ones are left to the update,
/// which proceeds step by step. A paused node keeps its tasks; the orchestrator handles those of a global service.
enum ConstraintEnforcer {
    static let reason = "assigned node no longer meets constraints"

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
