import Meanings
import Model
import Queries
import SharedRules
import Store

// MARK: - The nodes' views of the networks

extension Dispatcher {
    /// Whether the store has changed in a way that concerns the networks, and that no `Change` tells of.
    package func lagsSilently(behind store: ReplicatedStore) -> Bool {
        directory.bindings != store.boundServices || directory.sharingState != store.sharingState
    }

    mutating func noticeObjects(_ objects: [Change.Object], _ store: ReplicatedStore) {
        let reached = directory.reached
        directory.noticeChanges(objects, store)
        guard reached != directory.reached else { return }
        for node in order where store.sharedNode(node)?.value.role == .manager { markDirty(node) }
    }

    /// Brings the directory up to date, and notes which nodes are owed its changes.
    mutating func refreshDirectory(_ store: ReplicatedStore) {
        let hadPublishers = directory.publishers > 0
        let changes = directory.refreshRows(store) { [observed, awaited] task in
            Self.endpointState(of: task, observed[task.id], isAwaited: awaited[task.nodeID] != nil, store)
        }
        guard !changes.isEmpty else { return }
        for node in viewers {
            for change in changes { sessions[node]?.feed?.noticeRow(change.key, change.old, change.new) }
        }
        unsettled.formUnion(viewers)
        beginWithdrawals(changes, store)
        guard hadPublishers != (directory.publishers > 0) else { return }
        for node in order where sessions[node]?.feed != nil { markDirty(node) }
    }

    mutating func takeNetworkRows(_ session: inout WorkerSession, of node: NodeID, at time: Timestamp)
        -> [AssignmentPlan.Item]
    {
        if session.feed?.isViewing == true { viewers.insert(node) } else { viewers.remove(node) }
        return (session.feed?.takeRows(from: directory, at: time) ?? []).map {
            .ready(AssignmentChange(.networkRow($0)))
        }
    }

    /// Whether a task takes traffic; `nil`: it is gone for sure.
    private static func endpointState(
        of task: StoredTask, _ observed: TaskStatus?, isAwaited: Bool, _ store: ReplicatedStore
    ) -> EndpointState? {
        if store.mayRunOnDownNode(task) { return .lost }
        guard !task.hasEnded else { return nil }
        guard task.desired <= .running else { return .unready }
        guard let observed else { return isAwaited ? .unspecified : task.isTakenBack ? .lost : .unready }
        return observed.state == .running && observed.reason != .leaving ? .ready : .unready
    }
}
