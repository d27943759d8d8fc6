import Meanings
import Model
import Store

// Draining a node should not interrupt a service that has asked for start-first updates. So a task of such a service that
// must leave its node is only *displaced* at first: it serves on until its successor runs, fails or finds no node. That
// time is limited, since a drained node is meant to become empty.

extension Orchestrator {
    /// Whether a task that must leave its node may serve on for now.
    func mayAwaitSuccessor(_ task: StoredTask, _ service: Service) -> Bool {
        guard service.kind == .service, service.spec?.startsFirst == true, task.slot > 0, task.isActive,
            view.mayServe(task)
        else { return false }
        return view.store.sharedNode(task.nodeID)?.value.isShuttingDown == false
    }

    /// Stops a position's displaced tasks, unless they are still waiting for a successor.
    mutating func replaceDisplacedTasks(_ occupied: inout Occupied, _ service: Service) {
        let leaving = occupied.active.filter { displaced[$0.id] != nil }
        guard let old = leaving.last else { return }
        awaitsTasks = true
        guard !keepsServing(old, &occupied, service) else { return }
        for task in leaving { stopTask(task, because: displaced[task.id]?.reason) }
        occupied.active.removeAll { displaced[$0.id] != nil }
        occupied.stopping += leaving
    }

    /// Whether a displaced task is still waiting for its successor. Creates that successor if there is none yet.
    private mutating func keepsServing(_ old: StoredTask, _ occupied: inout Occupied, _ service: Service) -> Bool {
        if let successor = occupied.active.last(where: { displaced[$0.id] == nil }) {
            let isRefused = successor.nodeID == .none && successor.status?.error.isEmpty == false
            let needsVolume = view.status(successor).reason == .awaitsVolume
            return !view.runs(successor) && !isRefused && !needsVolume && isWithinBound(since: successor.meta?.created)
        }

        let changed = max(view.store.node(old.nodeID)?.meta?.specRevision ?? .zero, old.meta?.specRevision ?? .zero)
        // The task gets one successor. If that has already ended since the node changed, the task waits no longer.
        guard !occupied.tasks.contains(where: { !$0.isActive && $0.meta?.specRevision ?? .zero > changed }) else {
            return false
        }
        // No update order allows a third task at one position.
        guard occupied.hasRoomBeside else { return isWithinBound(since: occupied.stopping.first?.meta?.updated) }
        if knowsListeners(at: occupied, of: service) { createTask(service, &occupied) }
        return true
    }

    /// Whether a wait that began at `start` may go on. If so, the planner wakes at its end.
    private mutating func isWithinBound(since start: Timestamp?) -> Bool {
        guard let start, !view.isAhead(start) else { return false }
        let end = start.adding(milliseconds: PlanLimits.displacedMilliseconds)
        if view.time < end { plan.wake(at: end) }
        return view.time < end
    }
}
