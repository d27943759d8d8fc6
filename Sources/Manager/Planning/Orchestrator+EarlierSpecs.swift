import Model
import Store
import Wire

// MARK: - Returning to the spec that a position ran
//
// Some faults of a spec show only when a task starts. A program that never began has touched no data, so the spec that
// served before can run again (M11). One that began may have changed its data, and is left to the failure action.

extension Orchestrator {
    /// Such an update has shown that its spec can't start, so a task that is lost meanwhile need not try it.
    func hasPausedUntried(_ supervisor: UpdateSupervisor, _ positions: some Sequence<Occupied>) -> Bool {
        guard view.store.level >= FeatureLevel.successors, supervisor.isPaused else { return false }
        return !positions.contains { $0.tasks.contains { $0.spec == supervisor.spec && $0.mayHaveBegun } }
    }

    /// Gives a vacant position its earlier spec again, if that is due.
    ///
    /// - Returns: whether the position is settled by that; `false`: it gets the service's spec.
    mutating func returnToEarlierSpec(_ occupied: inout Occupied, _ supervisor: UpdateSupervisor) -> Bool {
        guard let earlier = earlierTask(at: occupied, supervisor), let last = occupied.tasks.last else { return false }
        let hasFailed = supervisor.failedStart(at: occupied) != nil
        let isUntried = isPausedUntried && earlier.spec?.placement == supervisor.spec.placement
        guard hasFailed || isUntried, isUsable(earlier.spec) else { return false }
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

    /// The ended tasks by which `returnToEarlierSpec` decides, however short the history is.
    func tasksForReturn(_ occupied: Occupied, _ supervisor: UpdateSupervisor) -> [TaskID] {
        guard let earlier = earlierTask(at: occupied, supervisor),
            !occupied.active.contains(where: { supervisor.isCurrent($0) && view.runs($0) })
        else { return [] }
        return [earlier.id] + [supervisor.failedStart(at: occupied)?.id].compactMap(\.self)
    }

    /// A task of the spec whose program began last at a position, if that is an earlier spec, and has worked.
    private func earlierTask(at occupied: Occupied, _ supervisor: UpdateSupervisor) -> StoredTask? {
        let service = supervisor.service
        guard ![.completed, .rollbackCompleted].contains(service.updateStatus?.state),
            let begun = occupied.tasks.last(where: { !$0.isActive && $0.mayHaveBegun }),
            !service.isRun(by: begun, begun.status), !begun.isStep, begun.state != .complete
        else { return nil }
        if begun.spec == service.previousSpec?.task, !service.previousIsUnproven { return begun }
        return occupied.tasks.last { $0.serviceRevision == begun.serviceRevision && PositionHistory.hasServed($0) }
    }

    /// Only the previous spec of a running update keeps its secrets and configs from being removed.
    private func isUsable(_ spec: TaskSpec?) -> Bool {
        spec.references.allSatisfy { view.store.versioned($0.source) != nil }
            && spec.secretIDs.allSatisfy { view.store.versioned(.secret($0)) != nil }
    }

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

    var mayHaveBegun: Bool {
        guard nodeID != .none else { return false }
        guard let status else { return true }
        let wasStoppedBefore = status.state == .shutdown && status.started == .zero && status.exitCode == nil
        return !status.neverBegan && !wasStoppedBefore
    }
}
