import Model
import Queries
import Store

/// Saves the planner from examining all tasks of a large rollout after every report.
///
/// Thousands of tasks confirm a version one by one, but only the last confirmation or a failure changes what the
/// rollout does next. So when the `RolloutSupervisor` has nothing to decide, this records which tasks it waits for.
/// Later plans look only at the tasks that have changed, and ask the supervisor again when the wait is over.
struct RolloutWait: Sendable {
    let sources: Set<Source>
    let services: Set<ServiceID>
    /// The tasks that have not confirmed the new versions, and so keep the rollout waiting.
    var behind: Set<TaskID>
    let wakeAt: Timestamp?
    /// Whether the decision may change although no task does: a silent node returns, or the clock catches up with a time
    /// that was ahead of it.
    let isUnsteady: Bool
    /// Whether a plan has relied on this wait instead of asking the supervisor.
    var isReused = false

    /// Whether the supervisor would still have nothing to decide, given that the rollout's part of the store is
    /// unchanged.
    mutating func lasts(after changedTasks: Set<TaskID>, _ view: PlanView) -> Bool {
        if let wakeAt, wakeAt <= view.time { return false }
        if isUnsteady { return false }
        var isAffected = false
        for id in changedTasks {
            guard let task = view.store.sharedTask(id), services.contains(task.value.serviceID) else { continue }
            isAffected = true
            switch view.deliveryStatus(of: sources, by: task.value) {
            case .failed, .obstructed: return false
            case .confirmed: behind.remove(id)
            case .behind: break
            }
        }
        return !isAffected || !behind.isEmpty
    }
}

extension [RolloutID: RolloutWait] {
    /// Drops the waits that changes of the store may have ended.
    mutating func dropConcerned(by changes: some Sequence<Change>) {
        guard !isEmpty else { return }
        var services = Set<ServiceID>()
        var sources = Set<Source>()
        for change in changes {
            switch change.object {
            case .task: services.insert(change.service)
            case .secret(let id): sources.insert(.secret(id))
            case .config(let id): sources.insert(.config(id))
            case .rollout(let id): self[id] = nil
            case .cluster: break
            default: return removeAll()
            }
        }
        self = filter { $1.services.isDisjoint(with: services) && $1.sources.isDisjoint(with: sources) }
    }
}
