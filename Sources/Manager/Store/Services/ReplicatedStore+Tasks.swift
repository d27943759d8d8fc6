import Model
import Wire

extension ReplicatedStore {
    /// Carries out a batch in order. Changes that no longer apply are skipped, so a batch that was planned on an older
    /// store does no harm.
    mutating func changeTasks(_ command: ChangeTasks, _ at: ApplyContext) -> Outcome {
        for change in command.changes {
            if let task = change.create { createTask(task, change.id, at) }
            guard var task = tasks[change.id] else { continue }
            if at.level >= FeatureLevel.maskedOutput { recordLoggedValues(change.logged, of: task) }
            let before = task
            assignTask(&task, change.nodeID, at)
            if at.level >= FeatureLevel.gateway, task.desired <= .running, change.desired > .running {
                task.drainMilliseconds = change.drainMilliseconds
            }
            if at.level >= FeatureLevel.handovers, let handover = change.handover {
                task.handover = handover.stage == .unspecified ? nil : handover
            }
            if task.desired < change.desired { task.desired = change.desired }
            if task.kind == .grant { task.renewed = max(task.renewed, change.renewed) }
            if change.successorNode != .none { assignSuccessor(of: &task, to: change.successorNode, at) }
            if let status = change.status { applyTaskStatus(status, &task, at) }
            if task.nodeID != before.nodeID { task.createdSources = createdSources(of: task) }
            if task.nodeID != before.nodeID || change.recordsHomes && task.isPlaced {
                recordHomes(of: task, isConfirmed: change.recordsHomes, at)
            }
            if task.nodeID != before.nodeID, at.level >= FeatureLevel.keptData { recordShares(of: task, at) }
            if task.hasEnded, !before.hasEnded { settleHomes(of: task, at) }
            // The task of a removed service is forgotten here: no later command would remove it.
            let isUnwanted = task.desired == .remove && services[task.serviceID] == nil
            if change.remove || isUnwanted, !task.isAlive {
                removeObject(task, at)
            } else if task != before {
                put(task, at)
                guard task.nodeID != before.nodeID else { continue }
                recordExposures(of: task)
                recordPastUses(of: task)
            }
        }
        for progress in command.updates { applyUpdateProgress(progress, at) }
        for run in command.runs { applyJobRun(run, at) }
        for pin in command.pins { applyImagePin(pin, at) }
        for progress in command.rollouts { rolloutRules.applyRolloutProgress(progress, at) }
        for release in command.releases { applyRelease(release, at) }
        return Outcome { $0.revision = at.index }
    }

    private mutating func createTask(_ task: StoredTask, _ id: TaskID, _ at: ApplyContext) {
        var task = task
        guard id != .none, tasks[id] == nil, let service = services[task.serviceID], !service.isStopped else { return }
        guard (task.slot > 0) != (task.boundNode != .none) else { return }
        guard at.level < FeatureLevel.networks || task.jobIteration == service.jobStatus?.iteration ?? 0 else { return }
        if task.spec == nil {
            // The common case keeps a copy of the spec out of the log; the service's spec must still be the planned
            // one.
            let running = service.hold == nil ? service : service.whileHeld
            guard task.serviceRevision == running?.meta?.specRevision else { return }
            task.spec = running?.spec?.task
        }
        // A late batch must not bring a removed secret back into use.
        for secret in task.spec.secretIDs where secrets[secret] == nil { return }
        for config in task.spec.configIDs where configs[config] == nil { return }
        task.id = id
        task.meta = nil
        task.serviceName = service.name
        task.userBase = service.userBase
        task.firstLevel = service.firstLevel
        task.userOrdinal = service.userOrdinal
        task.nodeID = .none
        task.frozen = []
        task.networks = []
        task.pinnedNames = []
        task.ports = []
        if task.desired == .unspecified { task.desired = .running }
        if task.status == nil {
            task.status = TaskStatus {
                $0.state = .pending
                $0.since = at.time
                $0.message = "pending task scheduling"
            }
        }
        put(task, at)
    }

    private mutating func assignTask(_ task: inout StoredTask, _ node: NodeID, _ at: ApplyContext) {
        guard node != .none, task.nodeID == .none, task.isAlive, nodes[node] != nil else { return }
        guard task.boundNode == .none || task.boundNode == node, isWithinGrant(task, on: node) else { return }
        guard at.level < FeatureLevel.networks || connectTask(&task, on: node) else { return }
        task.nodeID = node
        recordPinnedNames(of: &task, at)
        freezeVersions(of: &task)
        if let service = services[task.serviceID].map({ $0.whileHeld ?? $0 }),
            task.spec?.isOfSameImage(as: service.spec?.task) == true
        {
            task.imageDigest = service.imageDigest
        }
        var status = TaskStatus()
        status.state = .assigned
        status.since = at.time
        status.message =
            task.boundNode == .none
            ? "scheduler assigned task to node" : "scheduler confirmed task can run on preassigned node"
        task.status = status
    }

    private func applyTaskStatus(_ status: TaskStatus, _ task: inout StoredTask, _ at: ApplyContext) {
        // A status in the same state explains why the task waits, or why it is asked to stop.
        let isExplanation = status.state == task.state && !task.hasEnded
        guard status.state > task.state || isExplanation else { return }
        var status = status
        status.message = status.message.prefix(bytes: Limits.sentenceBytes)
        status.error = status.error.prefix(bytes: Limits.sentenceBytes)
        if isExplanation {
            guard status.message != task.status?.message || status.error != task.status?.error else { return }
        } else if status.state == .shutdown, status.error.isEmpty {
            // The reason for stopping the task is kept after it has stopped.
            status.storeFault(of: task.status ?? TaskStatus(), level: at.level)
        }
        task.status = status
        // An ended task is not started again: its successor is a separate task.
        if task.hasEnded, task.desired < .shutdown { task.desired = .shutdown }
    }

    /// Stores the planner's report on an update; ignored once the spec has changed.
    private mutating func applyUpdateProgress(_ progress: UpdateProgress, _ at: ApplyContext) {
        guard var service = services[progress.serviceID], service.meta?.specRevision == progress.specRevision else {
            return
        }
        if progress.endsHold { return endHold(of: service, at) }
        if progress.removes, service.spec?.job?.isOneOff == true {
            _ = try? removeService(RemoveService { $0.id = service.id }, at)
            return
        }
        if progress.isProven, service.isUnproven {
            service.isUnproven = false
            putSilently(service)
        }
        guard var status = progress.status else { return }
        status.message = status.message.prefix(bytes: Limits.sentenceBytes)
        service.updateStatus = status
        if progress.rollback {
            guard service.canRollBack else { return }
            if service.kind == .grant { return rollBackGrant(service, at) }
            service.swapSpecs()
            updateJobStatus(of: &service, isRollback: true, at)
            // The spec that has just failed is not kept as a rollback target.
            if !at.isOfFirstLevel {
                service.previousSpec = nil
                service.previousImageDigest = ""
                service.previousIsUnproven = false
            }
        }
        if progress.rollback { putRolledBack(service, at) } else { put(service, at) }
    }

    /// Stores the image digest that a node found: the first report holds for the whole service.
    private mutating func applyImagePin(_ pin: ImagePin, _ at: ApplyContext) {
        guard var service = services[pin.serviceID], service.awaitsDigest,
            service.meta?.specRevision == pin.specRevision, ImageName.isDigest(pin.digest)
        else { return }
        service.imageDigest = pin.digest
        put(service, at)
    }
}
