import Model
import Queries
import SharedRules
import Store

// An orphan counts as ended, but its program runs on until its node has returned and stopped it. No report tells the
// leader of that end, so it allows the task's grace period.

extension PlanView {
    /// Until when an orphan may still be stopping; `nil`: its node is away, or has been back for long enough.
    func stopEnd(ofOrphan orphan: StoredTask) -> Timestamp? {
        presumedEnd(ofOrphan: orphan).flatMap { time < $0 ? $0 : nil }
    }

    private func presumedEnd(ofOrphan orphan: StoredTask) -> Timestamp? {
        guard let status = store.sharedNode(orphan.nodeID)?.value.status, status.state == .ready,
            !isAhead(status.since)
        else { return nil }
        return status.since.adding(milliseconds: orphan.graceMilliseconds).adding(
            milliseconds: PlanLimits.orphanMilliseconds)
    }

    /// Until when the orphans of returned nodes may have run with a secret; 0: there are none.
    func lastOrphanEnd(using source: Source) -> Timestamp {
        let tasks = store.serviceIDs(using: source).flatMap(store.sharedTasks(of:))
        return tasks.filter { $0.value.state == .orphaned }.compactMap { presumedEnd(ofOrphan: $0.value) }.max()
            ?? .zero
    }

    /// The wait for an orphan that may still be stopping with a secret's old files; `nil`: there is none.
    func stoppingOrphan(using key: Source) -> KeyProgress.Obstacle? {
        for service in store.serviceIDs(using: key) {
            for row in store.sharedTasks(of: service) where row.value.state == .orphaned {
                if let end = stopEnd(ofOrphan: row.value) { return .stopping(row.value, end: end) }
            }
        }
        return nil
    }
}

extension Orchestrator {
    /// Whether an ended task must stay in the store, as the only record that its program may still run: the successors
    /// of a migration and of an unseen writer wait for that, and so do old credentials and the next keys of a signing key.
    mutating func keepsRecord(of task: StoredTask) -> Bool {
        if task.isStep, view.store.silentNode(of: task) != nil { return true }
        if view.store.unseenWriter(task) != nil { return true }
        if view.store.loginHolds.mayHoldCredential(task) { return true }
        guard view.store.signingKeys.isOrphanWithKey(task) else { return false }
        guard let end = view.stopEnd(ofOrphan: task) else { return view.store.mayRunUnseen(task) }
        plan.wake(at: end)
        return true
    }
}
