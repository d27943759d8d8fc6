import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Returning to the spec that a position ran
//
// Some mistakes in a spec, such as a command that the image lacks, show only after the old task has stopped and the new one
// is to start. The position would then stay without a program. If the new program never began, it has touched no data, so
// the position can safely run its earlier spec again (M11). A program that did begin may have changed its data, so the
// update's failure action decides about it.

extension Orchestrator {
    /// Whether an update is running or paused, and no program of its spec has begun at any position.
    func isUntried(_ supervisor: UpdateSupervisor, _ positions: some Sequence<Occupied>) -> Bool {
        guard supervisor.isPaused || supervisor.state == .updating else { return false }
        return !positions.contains { $0.tasks.contains { $0.spec == supervisor.spec && $0.mayHaveBegun } }
    }

    /// Gives a vacant position its earlier spec again, if the new spec could not start there, or should not be tried
    /// there yet.
    ///
    /// - Returns: whether the position needs nothing more; `false`: the caller gives it the service's spec.
    mutating func returnToEarlierSpec(_ occupied: inout Occupied, _ supervisor: UpdateSupervisor) -> Bool {
        guard let earlier = earlierTask(at: occupied, supervisor), let last = occupied.tasks.last else { return false }
        let hasFailed = supervisor.failedStart(at: occupied) != nil
        // A paused update has shown that its spec can't start, and a running one may be far from having its image.
        let mayNotStart = supervisor.isPaused || wasLostDuringPull(last, supervisor)
        let isTooEarly = isSpecUntried && earlier.spec?.placement == supervisor.spec.placement && mayNotStart
        // Stopping and starting a stack must not bring a paused update's spec to the positions that it has not reached.
        let wasSpared = supervisor.isPaused && last.isBygone && last.serviceRevision == earlier.serviceRevision
        guard hasFailed || isTooEarly || wasSpared, isUsable(earlier.spec) else { return false }
        guard last.serviceRevision == earlier.serviceRevision else {
            createTask(supervisor.service, &occupied, like: earlier)
            return true
        }
        switch RestartSupervisor.successor(after: last, last.restartPolicy, at: view.time) {
        case .create(let start, let failures):
            createTask(supervisor.service, &occupied, failures, after: start, like: earlier)
            return true
        case .never: return hasFailed
        }
    }

    /// Whether a task that had served has crashed, or was lost with its host, while the update was still fetching the
    /// new image.
    private func wasLostDuringPull(_ task: StoredTask, _ supervisor: UpdateSupervisor) -> Bool {
        guard view.store.node(task.nodeID) != nil, !supervisor.startsFirst,
            !supervisor.spec.isOfSameImage(as: task.spec), PositionHistory.hasServed(task)
        else { return false }
        return RestartSupervisor.endedByItself(task) || task.state == .orphaned || task.status?.reason == .hostShutDown
    }

    /// Rejects a successor that can't get a node, so that its position returns to the earlier spec.
    ///
    /// The node that had proved the successor may fail while the old task stops. The successor is rejected if it then
    /// finds no other node for a while, and the old task's node could still run the earlier spec.
    mutating func giveUpStrandedSuccessor(_ occupied: Occupied, _ supervisor: UpdateSupervisor) {
        guard occupied.isRefused, let task = occupied.active.first, supervisor.isCurrent(task),
            var status = task.status,
            status.fault?.reason != .volumeAway, let earlier = earlierTask(at: occupied, supervisor),
            earlier.successorNode != .none, let spec = earlier.spec, spec.placement != supervisor.spec.placement
        else { return }
        awaitsTasks = true
        let end = min(task.meta?.created ?? view.time, view.time).adding(milliseconds: PlanLimits.pendingMilliseconds)
        guard end <= view.time else { return plan.wake(at: end) }
        guard isUsable(spec), let node = view.store.node(earlier.nodeID), node.takesTasks, spec.allows(node),
            node.fault(hindering: spec) == nil
        else { return }
        status.state = .rejected
        status.since = view.time
        status.fault = Fault(text: status.error)
        plan.editChange(task.id) { $0.status = status }
    }

    /// The ended tasks that `returnToEarlierSpec` reads. They must be kept, however short the cluster's task history
    /// is.
    func tasksForReturn(_ occupied: Occupied, _ supervisor: UpdateSupervisor) -> [TaskID] {
        guard occupied.tasks.count - occupied.active.count > history,
            !occupied.active.contains(where: { supervisor.isCurrent($0) && view.runs($0) }),
            let earlier = earlierTask(at: occupied, supervisor)
        else { return [] }
        return [earlier.id] + [supervisor.failedStart(at: occupied)?.id].compactMap(\.self)
    }

    /// The task whose spec a position could return to. Its spec is the last one whose program began there; `nil`: that
    /// is the service's present spec, or it has never worked.
    private func earlierTask(at occupied: Occupied, _ supervisor: UpdateSupervisor) -> StoredTask? {
        let service = supervisor.service
        guard ![.completed, .rollbackCompleted].contains(service.updateStatus?.state),
            let begun = occupied.tasks.last(where: { !$0.isActive && $0.mayHaveBegun }),
            !begun.isStep, begun.state != .complete
        else { return nil }
        guard !service.isRun(by: begun, begun.status) || begun.spec?.placement != supervisor.spec.placement else {
            return nil
        }
        if begun.spec == service.previousSpec?.task, !service.previousIsUnproven { return begun }
        return occupied.tasks.last { $0.serviceRevision == begun.serviceRevision && PositionHistory.hasServed($0) }
    }

    /// Whether all secrets and configs of an earlier spec still exist. A user may have removed them, since only the
    /// previous spec of a running update protects them.
    private func isUsable(_ spec: TaskSpec?) -> Bool {
        spec.references.allSatisfy { view.store.versioned($0.source) != nil }
            && spec.secretIDs.allSatisfy { view.store.versioned(.secret($0)) != nil }
    }

    /// Gives a new task the spec and the image of an earlier one.
    func copySpec(of model: StoredTask, to task: inout StoredTask, _ service: Service) {
        var earlier = service
        earlier.spec?.task = model.spec
        let isPrevious = model.spec == service.previousSpec?.task && !service.previousImageDigest.isEmpty
        earlier.imageDigest = isPrevious ? service.previousImageDigest : model.imageDigest
        task.spec = model.spec
        task.serviceRevision = model.serviceRevision
        task.imageDigest = earlier.imageDigest
        task.earlierImage = earlier.lacksDigest ? earlier.earlierImage(after: model, view.status(model)) : nil
    }
}

extension StoredTask {
    /// Whether the task has ended by a failure that came before its program's start.
    var neverBegan: Bool { RestartSupervisor.endedByItself(self) && !mayHaveBegun }

    /// Whether the task's program may have started, and so may have changed data. If that is unknown, the answer is
    /// yes.
    var mayHaveBegun: Bool {
        guard nodeID != .none else { return false }
        guard let status else { return true }
        let wasStoppedBefore = status.state == .shutdown && status.started == .zero && status.exitCode == nil
        return !status.neverBegan && !wasStoppedBefore
    }
}
