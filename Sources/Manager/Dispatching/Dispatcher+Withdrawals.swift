import Meanings
import Model
import Store

// A task that leaves names and ports serves on for a fixed time, so that every node has heard. The leader asks the nodes,
// and tells the task's node as soon as all have dropped it. A lost question or answer only costs the fixed time.

extension Dispatcher {
    /// The tasks that are asked about at once. Each costs a question to every node that sees it.
    private static let maxWithdrawals = 64

    mutating func beginWithdrawals(_ changes: [NetworkDirectory.RowChange], _ store: ReplicatedStore) {
        var hasReadyTask: [ServiceID: Bool] = [:]
        for change in changes {
            guard let old = change.old?.task else { continue }
            if change.new?.task?.state != .unready { withdrawals[old.taskID] = nil }
            guard old.state == .ready, change.new?.task?.state == .unready else { continue }
            if hasReadyTask[old.serviceID] == nil {
                hasReadyTask[old.serviceID] = store.taskIDs(of: old.serviceID).contains {
                    directory.rows[.task($0)].map { $0.task?.state != .unready } == true
                }
            }
            // The task's node must hear of the stop in the same assignment, or before.
            markDirty(old.nodeID)
            let isLast = hasReadyTask[old.serviceID] == false
            // A node that has yet to hold connections would send them to a stopped program, which refuses them.
            let isHeld = directory.rows[.service(old.serviceID)]?.service?.hold != nil
            if isLast, !isHeld {
                sendWithdrawal(old.nodeID, Withdrawal(old.taskID, .last))
            } else if withdrawals.count < Self.maxWithdrawals {
                let asked = viewers.filter { sessions[$0]?.feed?.sees(change.old) == true }
                withdrawals[old.taskID] = (old.nodeID, asked, isLast)
                for node in asked { sendWithdrawal(node, Withdrawal(old.taskID, .asked)) }
            }
        }
    }

    mutating func recordWithdrawals(_ answers: [Withdrawal], of node: NodeID) {
        for task in answers.map(\.taskID) where withdrawals[task]?.asked.remove(node) != nil {
            guard let open = withdrawals[task], open.asked.isEmpty else { continue }
            withdrawals[task] = nil
            sendWithdrawal(open.node, Withdrawal(task, open.isLast ? .last : .done))
        }
    }

    /// A question must follow the row that it is about.
    func takeWithdrawals(_ session: inout WorkerSession) -> [AssignmentPlan.Item] {
        guard session.feed?.isDue != true else { return [] }
        return exchange(&session.withdrawals, with: []).map { .ready(AssignmentChange(.withdrawal($0))) }
    }

    private mutating func sendWithdrawal(_ node: NodeID, _ withdrawal: Withdrawal) {
        guard sessions[node]?.channel != nil else { return }
        sessions[node]?.withdrawals.append(withdrawal)
        unsettled.insert(node)
    }
}
