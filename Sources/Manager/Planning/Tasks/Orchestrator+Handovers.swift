import Meanings
import Model
import Queries
import Store
import Wire

// When a task is replaced on purpose, as when a database restarts for a new password, its successor is there in a moment.
// Its clients should wait for that instead of being refused. So the planner marks the task with a `Handover`, and passes
// the mark on to the successor. While the mark lasts, the nodes *hold* new connections to the service.
//
// The hold should end when the successor is ready. Without a health check, the only sign of that is that it listens on
// the ports on which its predecessor listened. So the handover carries those ports, if the spec is unchanged.

extension Orchestrator {
    /// Opens a handover for each task that the changes from `firstChange` on ask to stop, and that gets a successor.
    mutating func handOverStoppedTasks(of service: Service, from firstChange: Int) {
        let stopped = plan.changes[firstChange...].filter { $0.desired == .shutdown }.map(\.id)
        guard !stopped.isEmpty, let time = holdMilliseconds(of: service) else { return }
        let isStopped = Set(stopped)
        let staying = view.store.tasks(of: service.id).filter { $0.isActive && !isStopped.contains($0.id) }
        let successors = Dictionary(staying.map { (Position($0), $0) }) { _, later in later }
        for task in stopped.compactMap(view.store.task) where getsSuccessor(task) {
            guard let until = endOfHold(for: task, lasting: time) else { continue }
            guard let successor = successors[Position(task)] else {
                var handover = Handover(.leaving, until: until)
                // A task that never got ready has no ports of its own to report, so it passes on its predecessor's.
                if !view.mayServe(task) { handover.ports = task.handover?.ports ?? [] }
                plan.editChange(task.id) { $0.handover = handover }
                continue
            }
            guard !view.runs(successor) else { continue }
            var handover = successor.handover ?? Handover()
            handover.stage = .arriving
            handover.until = until
            plan.editChange(successor.id) { $0.handover = handover }
        }
    }

    /// Gives a new task the handover of its position, if there is one.
    mutating func passHandover(to task: inout StoredTask, of service: Service, at occupied: Occupied) {
        let spec = task.spec ?? service.spec?.task
        if let beside = occupied.active.first {
            let ports = expectedPorts(after: beside, for: spec)
            guard !ports.isEmpty, let time = holdMilliseconds(of: service) else { return }
            task.handover = Handover(.arriving, until: .zero)
            task.handover?.ports = ports
            task.handover?.listenMilliseconds = time
            return
        }
        guard let last = occupied.tasks.last(where: { $0.heldUntil ?? .zero > view.time }), let until = last.heldUntil
        else { return }
        task.handover = Handover(.arriving, until: until)
        task.handover?.ports = expectedPorts(after: last, for: spec)
        task.handover?.listenMilliseconds = view.time.milliseconds(until: until)
        plan.editChange(last.id) { $0.handover = Handover() }
    }

    /// Lets the nodes refuse connections at once, since no successor will come. `false`: the batch is full.
    mutating func endHandovers(of service: Service) -> Bool {
        for task in view.store.sharedTasks(of: service.id) where task.value.heldUntil != nil {
            guard !plan.isFull else { return false }
            plan.editChange(task.value.id) { $0.handover = Handover() }
        }
        return true
    }

    /// Whether a service's only task must not be replaced yet, because the clients that waited for it have not
    /// connected yet.
    ///
    /// A client doubles the pause between its tries, so after a hold of 10 s its next try may be 10 s away. If another
    /// hold had begun by then, a series of rotations would keep it waiting until it gave up. A rollback does not wait
    /// for such clients.
    mutating func awaitsHeldClients(at occupied: Occupied, of service: Service) -> Bool {
        guard let task = occupied.active.first, let until = task.heldUntil, view.runs(task),
            service.updateStatus?.state != .rollbackStarted, let longest = holdMilliseconds(of: service)
        else { return false }
        let ready = view.status(task).since
        let held = longest - min(longest, ready.milliseconds(until: until))
        let end = ready.adding(milliseconds: held + PlanLimits.retryMilliseconds)
        // A later start was stamped by a clock that ran ahead.
        guard held > PlanLimits.retryMilliseconds, ready <= view.time, view.time < end else { return false }
        awaitsTasks = true
        plan.wake(at: end)
        return true
    }

    /// Whether a successor may be created beside a position's task. If the successor needs to know that task's ports,
    /// this asks the task's node for them, and returns `false` until the node has answered or a short time has passed.
    mutating func knowsListeners(at occupied: Occupied, of service: Service) -> Bool {
        guard let task = occupied.active.first, holdMilliseconds(of: service) != nil,
            canReportListeners(task), isUnchanged(service.spec?.task, since: task)
        else { return true }
        guard view.status(task).listeners == nil else { return true }
        var until = view.time.adding(milliseconds: PlanLimits.listenersMilliseconds)
        if let asked = task.handover, asked.stage == .asked {
            // A later end was set by a clock that ran ahead.
            guard view.time < asked.until, asked.until <= until else { return true }
            until = asked.until
        } else {
            plan.editChange(task.id) { $0.handover = Handover(.asked, until: until) }
        }
        awaitsTasks = true
        plan.wake(at: until)
        return false
    }

    /// For how long the service's connections may be held; `nil`: they never are.
    private func holdMilliseconds(of service: Service) -> UInt64? {
        guard let time = service.spec?.holdMilliseconds, time > 0 else { return nil }
        return time
    }

    /// Whether a task that is stopped now will be replaced. A global service's task is not, if its node takes no tasks.
    private func getsSuccessor(_ task: StoredTask) -> Bool {
        let keepsPosition = task.slot > 0 || view.store.sharedNode(task.boundNode)?.value.takesTasks == true
        return task.isActive && keepsPosition
    }

    /// Until when connections are held if a task is stopped now; `nil`: they are not. Only a task that serves begins a
    /// hold. One that is stopped while it starts keeps the hold that it has, without making it longer.
    private func endOfHold(for task: StoredTask, lasting milliseconds: UInt64) -> Timestamp? {
        guard view.mayServe(task) else { return task.heldUntil.flatMap { view.time < $0 ? $0 : nil } }
        return task.addresses.isEmpty || task.isStep ? nil : view.time.adding(milliseconds: milliseconds)
    }

    private func canReportListeners(_ task: StoredTask) -> Bool {
        !task.addresses.isEmpty && view.runs(task) && view.status(task).health == nil && !view.isSilent(task.nodeID)
    }

    /// The ports on which a task's successor will listen; empty if they are unknown, or if the spec has changed.
    private func expectedPorts(after task: StoredTask, for spec: TaskSpec?) -> [UInt32] {
        guard isUnchanged(spec, since: task) else { return [] }
        let reported = view.status(task).listeners?.ports ?? []
        return reported.isEmpty && !task.isActive ? task.handover?.ports ?? [] : reported
    }

    private func isUnchanged(_ spec: TaskSpec?, since task: StoredTask) -> Bool {
        var spec = spec
        spec?.keepOneOffRequests(of: task.spec)
        return spec == task.spec
    }
}
