import Model
import Store

/// Nodes on which a service recently failed so often that they are its last choice. Derived from the ended tasks in the
/// store, so that a new leader knows them too.
enum FaultyNodes {
    static func findFaultyNodes(for task: StoredTask, _ view: PlanView) -> Set<NodeID> {
        var failures: [NodeID: Int] = [:]
        for past in view.store.tasks(of: task.serviceID) where isRecentFailure(past, view) {
            // A node's own failure counts fully, for any spec. Otherwise another spec may do better.
            if let fault = past.status?.nodeFault, fault.reason != .pruned {
                failures[past.nodeID, default: 0] += PlanLimits.faults
            }
            if past.serviceRevision == task.serviceRevision { failures[past.nodeID, default: 0] += 1 }
        }
        return Set(failures.filter { $0.value >= PlanLimits.faults }.keys)
    }

    private static func isRecentFailure(_ past: StoredTask, _ view: PlanView) -> Bool {
        guard past.state == .failed || past.state == .rejected else { return false }
        return (past.status?.since ?? .zero).adding(milliseconds: PlanLimits.faultMilliseconds) > view.time
    }
}
