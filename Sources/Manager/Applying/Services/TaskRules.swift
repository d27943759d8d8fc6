import Model
import SharedRules
import Store
import Wire

/// Applies the planner's decisions, and the nodes' reports on tasks: new tasks, their nodes and states, and the
/// progress of updates.
///
/// The leader plans on a store that may have changed by the time its entry is applied. So each change is checked again
/// here, and skipped if it no longer fits. A task gets its node only once, and its state only moves forward.
enum TaskRules {
    /// Carries out a batch in order. Changes that no longer apply are skipped, so a batch that was planned on an older
    /// store does no harm.
    static func changeTasks(_ command: ChangeTasks, _ tx: inout Transaction) -> Outcome {
        for change in command.changes {
            if let task = change.create { createTask(task, change.id, &tx) }
            guard var task = tx.store.tasks[change.id] else { continue }
            if !tx.earlier.lacksLoggedValues {
                LoggedValueRules.recordLoggedValues(change.logged, of: task, &tx)
            }
            let before = task
            assignTask(&task, change.nodeID, &tx)
            if !tx.earlier.lacksDraining, task.desired <= .running, change.desired > .running {
                task.drainMilliseconds = change.drainMilliseconds
            }
            if !tx.earlier.lacksHandovers, let handover = change.handover {
                task.handover = handover.stage == .unspecified ? nil : handover
            }
            if task.desired < change.desired { task.desired = change.desired }
            if task.kind == .grant { task.renewed = max(task.renewed, change.renewed) }
            if change.successorNode != .none { assignSuccessor(of: &task, to: change.successorNode, &tx) }
            if let status = change.status { applyTaskStatus(status, &task, tx) }
            let isNewlyAssigned = task.nodeID != before.nodeID
            if isNewlyAssigned { task.createdSources = MissingSourceRules.createdSources(of: task, tx.store) }
            let confirmsHomes = change.recordsHomes && task.isPlaced
            if isNewlyAssigned || confirmsHomes {
                HomeRules.recordHomes(of: task, isConfirmed: change.recordsHomes, &tx)
            }
            if isNewlyAssigned, !tx.earlier.lacksKeptData {
                KeptDataRules.recordShares(of: task, &tx)
            }
            if task.hasEnded, !before.hasEnded {
                HomeRules.settleHomes(of: task, &tx)
                SavedLoginRules.noticeEnd(of: task, change.status?.loginFindings, &tx)
            } else if let findings = change.loginFindings, task.isActive {
                SavedLoginRules.recordFindings(findings, of: task, &tx)
            }
            // The task of a removed service is forgotten here: no later command would remove it.
            let isUnwanted = task.desired == .remove && tx.store.services[task.serviceID] == nil
            if change.remove || isUnwanted, !task.isAlive {
                tx.remove(task)
            } else if task != before {
                tx.put(task)
                guard isNewlyAssigned else { continue }
                ExposureRules.recordExposures(of: task, &tx)
                tx.recordPastUses(of: task)
            }
        }
        for progress in command.updates { applyUpdateProgress(progress, &tx) }
        for run in command.runs { JobRules.applyJobRun(run, &tx) }
        for pin in command.pins { applyImagePin(pin, &tx) }
        for progress in command.rollouts { RolloutRules.applyRolloutProgress(progress, &tx) }
        for release in command.releases { HookRules.applyRelease(release, &tx) }
        return Outcome { $0.revision = tx.index }
    }

    private static func createTask(_ task: StoredTask, _ id: TaskID, _ tx: inout Transaction) {
        var task = task
        guard id != .none, tx.store.tasks[id] == nil, let service = tx.store.services[task.serviceID],
            !service.isStopped
        else { return }
        guard (task.slot > 0) != (task.boundNode != .none) else { return }
        guard tx.earlier.lacksJobs || task.jobIteration == service.jobStatus?.iteration ?? 0 else { return }
        if task.spec == nil {
            // The common case keeps a copy of the spec out of the log; the service's spec must still be the planned
            // one.
            let running = service.hold == nil ? service : service.whileHeld
            guard task.serviceRevision == running?.meta?.specRevision else { return }
            task.spec = running?.spec?.task
        }
        // A late batch must not bring a removed secret back into use.
        for secret in task.spec.secretIDs where tx.store.secrets[secret] == nil { return }
        for config in task.spec.configIDs where tx.store.configs[config] == nil { return }
        task.id = id
        task.meta = nil
        task.serviceName = service.name
        task.userBase = service.userBase
        task.firstLevel = service.seesEngineSwarm ? EarlierRules.lastLevelThatSeesEngineSwarm : service.firstLevel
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
                $0.since = tx.time
                $0.message = "pending task scheduling"
            }
        }
        tx.put(task)
    }

    /// Gives a task its node, and with it its addresses, its image's digest and the versions that it keeps for life.
    private static func assignTask(_ task: inout StoredTask, _ node: NodeID, _ tx: inout Transaction) {
        guard node != .none, task.nodeID == .none, task.isAlive, tx.store.nodes[node] != nil else { return }
        guard task.boundNode == .none || task.boundNode == node, GrantRules.isWithinGrant(task, on: node, tx.store)
        else { return }
        guard tx.earlier.lacksNetworks || ConnectionRules.connectTask(&task, on: node, &tx) else { return }
        task.nodeID = node
        ConnectionRules.recordPinnedNames(of: &task, tx)
        VersionRules.freezeVersions(of: &task, tx.store)
        if let service = tx.store.services[task.serviceID].map({ $0.whileHeld ?? $0 }),
            task.spec?.isOfSameImage(as: service.spec?.task) == true
        {
            task.imageDigest = service.imageDigest
        }
        var status = TaskStatus()
        status.state = .assigned
        status.since = tx.time
        status.message =
            task.boundNode == .none
            ? "scheduler assigned task to node" : "scheduler confirmed task can run on preassigned node"
        task.status = status
    }

    private static func applyTaskStatus(_ status: TaskStatus, _ task: inout StoredTask, _ tx: Transaction) {
        // A status in the same state explains why the task waits, or why it is asked to stop.
        let isExplanation = status.state == task.state && !task.hasEnded
        guard status.state > task.state || isExplanation else { return }
        var status = status
        status.message = status.message.prefix(bytes: Limits.sentenceBytes)
        status.error = status.error.prefix(bytes: Limits.sentenceBytes)
        if !tx.earlier.endsLoginsUnasked { status.loginFindings = nil }
        if isExplanation {
            guard status.message != task.status?.message || status.error != task.status?.error else { return }
        } else if status.state == .shutdown, status.error.isEmpty {
            // The reason for stopping the task is kept after it has stopped.
            status.storeFault(of: task.status ?? TaskStatus(), earlier: tx.earlier)
        }
        task.status = status
        // An ended task is not started again: its successor is a separate task.
        if task.hasEnded, task.desired < .shutdown { task.desired = .shutdown }
    }

    /// Stores the planner's report on an update; ignored once the spec has changed.
    private static func applyUpdateProgress(_ progress: UpdateProgress, _ tx: inout Transaction) {
        guard var service = tx.store.services[progress.serviceID], service.meta?.specRevision == progress.specRevision
        else {
            return
        }
        if progress.endsHold { return HoldRules.endHold(of: service, &tx) }
        if progress.removes, service.spec?.job?.isOneOff == true {
            _ = try? ServiceRules.removeService(RemoveService { $0.id = service.id }, &tx)
            return
        }
        if progress.isProven, service.isUnproven {
            service.isUnproven = false
            tx.putSilently(service)
        }
        guard var status = progress.status else { return }
        status.message = status.message.prefix(bytes: Limits.sentenceBytes)
        service.updateStatus = status
        if progress.rollback {
            guard service.canRollBack else { return }
            if service.kind == .grant { return GrantRules.rollBackGrant(service, &tx) }
            service.swapSpecs()
            JobRules.updateJobStatus(of: &service, isRollback: true, tx)
            // The spec that has just failed is not kept as a rollback target.
            if !tx.earlier.keepsFailedSpecs {
                service.previousSpec = nil
                service.previousImageDigest = ""
                service.previousIsUnproven = false
            }
        }
        if progress.rollback { ConnectionRules.putRolledBack(service, &tx) } else { tx.put(service) }
    }

    /// Stores the image digest that a node found: the first report holds for the whole service.
    private static func applyImagePin(_ pin: ImagePin, _ tx: inout Transaction) {
        guard var service = tx.store.services[pin.serviceID], service.awaitsDigest,
            service.meta?.specRevision == pin.specRevision, ImageName.isDigest(pin.digest)
        else { return }
        service.imageDigest = pin.digest
        tx.put(service)
    }
}
