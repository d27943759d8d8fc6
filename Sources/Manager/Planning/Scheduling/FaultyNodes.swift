import Model
import Store

/// Finds the nodes on which a service is likely to fail again, so that the scheduler tries all others first.
///
/// Without this, a node on which tasks keep failing would look the emptiest, and would get every restart. A node counts
/// as faulty if the service has often failed there recently, or if the service's image was not built for its processor.
/// The answer comes from the ended tasks in the store, so a new leader finds the same.
enum FaultyNodes {
    static func findFaultyNodes(for task: StoredTask, _ view: PlanView) -> Set<NodeID> {
        let failed = view.store.tasks(of: task.serviceID).filter { $0.state == .failed || $0.state == .rejected }
        let ofProcessor = failed.filter(\.hadWrongProcessor)
        let recent = failed.filter { !$0.hadWrongProcessor && isRecent($0, view) }
        return oftenFailingNodes(for: task, after: recent).union(unfitNodes(for: task, after: ofProcessor, view))
    }

    /// One failure of the node itself is enough. Other failures count only for the spec that had them.
    private static func oftenFailingNodes(for task: StoredTask, after failed: [StoredTask]) -> Set<NodeID> {
        var failures: [NodeID: Int] = [:]
        for past in failed {
            let reason = past.status?.nodeFault?.reason
            if reason != nil, reason != .pruned { failures[past.nodeID, default: 0] += PlanLimits.faults }
            if past.serviceRevision == task.serviceRevision { failures[past.nodeID, default: 0] += 1 }
        }
        return Set(failures.filter { $0.value >= PlanLimits.faults }.keys)
    }

    /// An image that one node's processor can't run fails on all nodes with that processor, however much time has passed.
    private static func unfitNodes(for task: StoredTask, after failed: [StoredTask], _ view: PlanView) -> [NodeID] {
        let ofImage = failed.filter { $0.spec?.isOfSameImage(as: task.spec) == true }
        let lacking = Set(ofImage.compactMap { view.store.node($0.nodeID)?.facts.architecture })
        guard !lacking.isEmpty else { return [] }
        return view.store.allNodes.filter { lacking.contains($0.facts.architecture) }.map(\.id)
    }

    private static func isRecent(_ past: StoredTask, _ view: PlanView) -> Bool {
        (past.status?.since ?? .zero).adding(milliseconds: PlanLimits.faultMilliseconds) > view.time
    }
}

extension StoredTask {
    /// Whether the task's node has refused it, because its image was not built for that node's processor.
    var hadWrongProcessor: Bool { status?.fault?.reason == .wrongProcessor }
}
