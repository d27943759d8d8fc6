import Model
import SharedRules
import Store
import Wire

// A node also counts as down if only its daemon is away. Its tasks then become *orphans*, while their programs run on.
// If the node returns before they were replaced, the cluster takes them back, which saves a restart. This is the one
// way in which an ended task comes back. It happens in the entry that marks the node as ready, so no plan can come
// between.

extension TaskRules {
    /// Makes orphaned tasks count again, in place of successors that have found no node.
    static func takeBackTasks(_ kept: [TaskID], from node: Node, _ tx: inout Transaction) {
        if tx.earlier.takesNoTasksBack { return }
        let orphans = Set(kept).sorted().compactMap { tx.store.tasks[$0] }.filter {
            tx.store.isStillWanted($0, on: node)
        }
        let byService = Dictionary(grouping: orphans, by: \.serviceID)
        for service in byService.keys.sorted() {
            var positions = Dictionary(grouping: tx.store.tasks(of: service), by: \.position)
            for var task in byService[service] ?? [] {
                guard let all = positions[task.position], !all.contains(where: { $0.hasReplaced(task) }) else {
                    continue
                }
                positions[task.position] = nil
                for successor in all where successor.nodeID == .none { tx.remove(successor) }
                task.desired = .running
                task.drainMilliseconds = 0
                task.status = TaskStatus {
                    $0.state = .assigned
                    $0.since = tx.time
                    $0.reason = .takenBack
                    if tx.earlier.storesFaultsAsText { $0.recordedReason = .unspecified }
                }
                tx.put(task)
                ExposureRules.recordExposures(of: task, &tx)
            }
        }
    }
}
