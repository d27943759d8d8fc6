import Model
import Store

/// Tells the scheduler on which nodes a service's slots are now, and where each of them ran last.
///
/// The scheduler needs the first to spread the replicas, and the second to send a replica back to its data. Both are
/// collected in one pass over the service's tasks, so that placing many tasks does not repeat the search.
struct ServiceSlots {
    /// How many tasks stay on each node. A task that is stopping, or whose successor exists, does not count.
    private(set) var staying: [NodeID: Int] = [:]
    /// The latest task of each slot that got a node, and was not refused there.
    private(set) var lastPlaced: [UInt64: Shared<StoredTask>] = [:]

    /// The tasks of each slot that were given up with their nodes.
    private(set) var orphans: [UInt64: [Shared<StoredTask>]] = [:]

    /// - Parameter renewed: the slots for which the plan creates a task.
    init(of service: ServiceID, renewed: Set<UInt64>, in store: ReplicatedStore) {
        var newest: [UInt64: Shared<StoredTask>] = [:]
        func keep(_ row: Shared<StoredTask>, in latest: inout [UInt64: Shared<StoredTask>]) {
            // A task that still runs is later than a successor that has failed beside it.
            func rank(_ task: borrowing StoredTask) -> (Int, Revision) {
                (task.isActive ? 1 : 0, task.meta?.specRevision ?? .zero)
            }
            if latest[row.value.slot].map({ rank($0.value) < rank(row.value) }) ?? true { latest[row.value.slot] = row }
        }
        for row in store.sharedTasks(of: service) {
            if row.value.isActive, !renewed.contains(row.value.slot) { keep(row, in: &newest) }
            if row.value.nodeID != .none, row.value.state != .rejected, !row.value.neverBegan {
                keep(row, in: &lastPlaced)
            }
            if row.value.state == .orphaned { orphans[row.value.slot, default: []].append(row) }
        }
        for row in newest.values where row.value.nodeID != .none { staying[row.value.nodeID, default: 0] += 1 }
    }

    mutating func countTask(on node: NodeID, _ change: Int) {
        let count = (staying[node] ?? 0) + change
        staying[node] = count > 0 ? count : nil
    }
}
