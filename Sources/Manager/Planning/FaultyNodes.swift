import Model
import Store

/// The nodes that are a service's last choice: those on which it has often failed recently, and those with a processor
/// that its image lacks. Derived from the ended tasks in the store, so that a new leader knows them too.
enum FaultyNodes {
    static func findFaultyNodes(for task: StoredTask, _ view: PlanView) -> Set<NodeID> {
        var failures: [NodeID: Int] = [:]
        var lacking: Set<String> = []
        for past in view.store.tasks(of: task.serviceID) where past.state == .failed || past.state == .rejected {
            let reason = past.status?.nodeFault?.reason
            if reason == .wrongProcessor {
                if past.spec?.isOfSameImage(as: task.spec) == true, let node = view.store.node(past.nodeID) {
                    lacking.insert(node.facts.architecture)
                }
            } else if isRecent(past, view) {
                // A node's own failure counts fully, for any spec. Otherwise another spec may do better.
                if reason != nil, reason != .pruned { failures[past.nodeID, default: 0] += PlanLimits.faults }
                if past.serviceRevision == task.serviceRevision { failures[past.nodeID, default: 0] += 1 }
            }
        }
        let unfit = lacking.isEmpty ? [] : view.store.allNodes.filter { lacking.contains($0.facts.architecture) }
        return Set(failures.filter { $0.value >= PlanLimits.faults }.keys).union(unfit.map(\.id))
    }

    private static func isRecent(_ past: StoredTask, _ view: PlanView) -> Bool {
        (past.status?.since ?? .zero).adding(milliseconds: PlanLimits.faultMilliseconds) > view.time
    }
}
