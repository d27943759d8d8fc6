import Model
import SharedRules
import Store
import Wire

// A job's tasks are meant to end, so a position whose task has succeeded stays empty until the next run. This file carries
// out what the `JobSupervisor` decides: it creates the tasks that a run still needs, no more at once than the job allows,
// and removes old ones.

extension Orchestrator {
    /// Plans one job; false: the batch is full, and the job must be planned again.
    mutating func planJob(_ supervisor: JobSupervisor) -> Bool {
        let service = supervisor.service
        guard let positions = occupiedPositions(service, supervisor.spec, stopping: supervisor.mustStop) else {
            return false
        }
        let wanted = supervisor.wantedPositions(positions)
        guard clearPositions(positions, wanted: Set(wanted), of: service) else { return false }
        let busy = positions.values.filter { !$0.isVacant }
        let needs = wanted.lazy.filter { positions[$0]?.isVacant != false }
            .map { (position: $0, next: supervisor.nextTask(at: positions[$0])) }.filter { $0.next != .never }
        if supervisor.job.isOneOff, busy.isEmpty, needs.isEmpty { removeWhenForgotten(service, positions) }
        let decision = supervisor.decideSchedule(
            isBusy: !busy.isEmpty || !needs.isEmpty,
            hasSucceeded: wanted.allSatisfy {
                positions[$0]?.tasks.last(where: service.isOfLatestRun)?.state == .complete
            })
        if let wake = decision.wakeAt { plan.wake(at: wake) }
        if let run = decision.run { plan.runs.append(run) }
        // The tasks of a new run follow in the next plan, once the store has numbered it.
        guard !decision.beginsRun else { return true }
        let most = supervisor.job.maxConcurrent == 0 ? .max : Int(clamping: supervisor.job.maxConcurrent)
        let waiting = busy.count { $0.active.first?.nodeID == NodeID.none }
        let room = max(0, min(most - busy.count, PlanLimits.waitingTasks - waiting))
        for case (let position, .create(let start, let failures)) in needs.prefix(room) {
            guard !plan.isFull else { return false }
            var occupied = positions[position] ?? Occupied(position)
            precondition(
                !occupied.tasks.contains { $0.state == .complete && service.isOfLatestRun($0) },
                "J1: \(service.name) repeats a task that has succeeded")
            createTask(service, &occupied, failures, after: start)
        }
        return true
    }

    /// Removes the job of a `service run` some time after its end, if its client has not done so. The job is pinned to
    /// versions of secrets, whose credentials could otherwise never be retired.
    private mutating func removeWhenForgotten(_ job: Service, _ positions: [Position: Occupied]) {
        let ended = positions.values.flatMap(\.tasks).compactMap(\.status?.since).max() ?? job.meta?.updated ?? .zero
        let due = min(ended, view.time).adding(milliseconds: PlanLimits.oneOffMilliseconds)
        guard due <= view.time else { return plan.wake(at: due) }
        plan.updates.append(
            UpdateProgress {
                $0.serviceID = job.id
                $0.specRevision = job.meta?.specRevision ?? .zero
                $0.removes = true
            })
    }

    /// Prunes the history, and stops the tasks on nodes that no longer suit a global job.
    ///
    /// A position's last task of the latest run is the only record that the position has finished. It stays even if its
    /// slot is scaled away, and goes only with a global job's node.
    private mutating func clearPositions(_ positions: [Position: Occupied], wanted: Set<Position>, of service: Service)
        -> Bool
    {
        for occupied in positions.values.sorted(by: { $0.position < $1.position }) {
            let position = occupied.position
            let isGone =
                position.slot == 0
                ? view.store.node(position.node) == nil
                : !wanted.contains(position) && !occupied.tasks.contains(where: service.isOfLatestRun)
            let removed =
                isGone
                ? occupied.tasks.filter { !$0.isAlive }
                : TaskReaper.tasksToRemove(occupied, keeping: history, isCurrent: service.isOfLatestRun)
            for task in removed where !keepsRecord(of: task) {
                guard !plan.isFull else { return false }
                plan.editChange(task.id) { $0.remove = true }
            }
            guard position.slot == 0, !wanted.contains(position) else { continue }
            guard !plan.isFull else { return false }
            for task in occupied.active { stopTask(task) }
        }
        return true
    }
}
