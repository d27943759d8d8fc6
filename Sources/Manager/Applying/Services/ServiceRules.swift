import Model
import SharedRules
import Store
import Wire

/// Applies the commands that create, update, roll back and remove a service.
///
/// They store what is wanted, and start no task: the planner compares the stored spec with the tasks, and proposes the
/// changes. A stack's deploy uses these same functions for each of its services.
enum ServiceRules {
    static func createService(_ command: CreateService, _ tx: inout Transaction) throws(Failure) -> Outcome {
        var spec = command.spec ?? ServiceSpec()
        spec.labels.followStack(of: nil, tx.context)
        try Names.checkService(spec.name)
        try checkAndNormaliseSpec(&spec, tx)
        if let other = tx.store.indexes.services.byName[spec.workload.storedName.folded] {
            let name = tx.store.services[other]?.name ?? spec.name
            throw Failure(
                .conflict, "name conflicts with an existing object: \(Workload(storedName: name)) already exists"
            ).because(.nameTaken)
        }
        guard command.id != .none, tx.store.services[command.id] == nil, !tx.store.hasTasks(command.id) else {
            throw SecretRules.idTaken(command.id)
        }
        var service = Service()
        service.id = command.id
        service.spec = spec
        if spec.kind == .grant { service.updateStatus = UpdateStatus(beginningAt: tx.context) }
        service.userOrdinal = try OrdinalRules.freeOrdinal(tx)
        if !tx.earlier.lacksFirstLevel, spec.kind != .grant {
            service.firstLevel = tx.level
            service.isUnproven = spec.kind == .service
        }
        JobRules.updateJobStatus(of: &service, tx)
        try FootprintRules.checkFootprint(of: service, tx)
        ConnectionRules.putConnected(try ConnectionRules.connecting(service, tx), &tx)
        if !tx.earlier.reusesOrdinals { tx.setNextOrdinal(service.userOrdinal + 1) }
        return tx.success(service.id)
    }

    /// Replaces a service's spec, or rolls it back. The same spec again changes nothing, except that it retries a
    /// paused update.
    static func updateService(_ command: UpdateService, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var service = tx.store.services[command.id] else { throw SecretRules.notFound("service", command.id) }
        try SecretRules.checkRevision(
            command.expected, service.meta?.specRevision ?? .zero, service.workload.noun,
            service.spec?.name ?? "")
        if command.rollback, service.kind != .grant { return try rollBack(service, &tx) }
        let outer = tx.context
        defer { tx.context = outer }
        if service.hold != nil { tx.context.awaitsValues = true }
        var spec = command.spec ?? ServiceSpec()
        spec.labels.followStack(of: service.meta, tx.context)
        // Swift may treat strings with different bytes as equal; the index compares bytes.
        try Names.checkService(spec.name)
        guard spec.workload.storedName == service.name,
            tx.store.indexes.services.byName[spec.workload.storedName.folded] == service.id
        else {
            throw Failure(.invalid, "renaming services is not supported")
        }
        guard spec.keepsMode(of: service.spec) else {
            throw Failure(.unimplemented, "service mode change is not allowed")
        }
        try checkAndNormaliseSpec(&spec, tx)
        if service.kind == .grant { return try GrantRules.updateGrant(service, to: spec, &tx) }
        switch service.updateStatus?.state {
        case _ where spec != service.spec:
            let isHalfway = !tx.earlier.resumesPausedUpdates && isPausedHalfway(service, tx.store)
            // Scaling down removes the failed tasks first, so a resumed update would stop a sound one.
            let staysPaused = isHalfway && service.isOnlyScaledDown(by: spec)
            if !tx.earlier.lacksProvenSpecs, service.kind == .service, spec.kind == .service {
                service.replaceSpec(
                    by: spec, hasSoundTask: hasUnfailingTask(of: service, tx.store), isHalfway: isHalfway, tx.context)
            } else {
                service.replaceSpec(by: spec, keepsPrevious: isHalfway && service.canRollBack, tx.context)
                service.isUnproven = false
                service.previousIsUnproven = false
            }
            if !staysPaused { service.updateStatus = nil }
            if spec.task != tx.store.services[service.id]?.spec?.task {
                service.isWithdrawn = false
                service.hold?.since = tx.time
            }
            // Outside a deploy, a change of the replicas means the tasks that run now.
            if !tx.context.defersCrossChecks, spec.replicated != tx.store.services[service.id]?.spec?.replicated {
                service.hold?.spec?.replicated = spec.replicated
            }
            JobRules.updateJobStatus(of: &service, tx)
        // Sending the same spec again retries a paused update.
        case .paused, .rollbackPaused: service.updateStatus = nil
        // The answer to a request for the current spec does not report an earlier rollback.
        case .rollbackCompleted where !tx.earlier.keepsRollbackState: service.updateStatus?.state = .completed
        default:
            var outcome = tx.success(service.id)
            outcome.revision = service.meta?.revision ?? .zero
            return outcome
        }
        try FootprintRules.checkFootprint(of: service, tx)
        let isForced =
            !tx.context.defersCrossChecks
            && spec.task?.forceUpdate != tx.store.services[service.id]?.spec?.task?.forceUpdate
        ConnectionRules.putConnected(try ConnectionRules.connecting(service, tx), &tx)
        if isForced { MigrationRules.stopBegunMigrations(of: service.id, &tx) }
        return tx.success(service.id)
    }

    /// Whether an update has paused, and the service still lives on tasks of the previous spec.
    private static func isPausedHalfway(_ service: Service, _ store: ReplicatedStore) -> Bool {
        service.updateStatus?.state == .paused && service.isBeingUpdated
            && store.tasks(of: service.id).contains { $0.isActive && $0.spec == service.previousSpec?.task }
    }

    /// Whether a task of the current spec has a node, and does not replace a failed task.
    private static func hasUnfailingTask(of service: Service, _ store: ReplicatedStore) -> Bool {
        store.tasks(of: service.id).contains { $0.isPlaced && $0.failures == 0 && $0.spec == service.spec?.task }
    }

    /// Refuses to stop tasks for a spec that has never worked, unless the last update has completed.
    private static func checkWorthReturning(_ service: Service, _ store: ReplicatedStore) throws(Failure) {
        guard service.previousIsUnproven, service.updateStatus?.completed == .zero,
            hasUnfailingTask(of: service, store)
        else { return }
        throw Failure(
            .conflict, "service \(service.name) can't be rolled back now",
            why: "its previous spec has never worked, and tasks of the current one run",
            try: "wait for the update to end, or change the service with conclave service update")
    }

    /// Swaps the spec with the previous one, so that a second rollback undoes the first.
    private static func rollBack(_ service: Service, _ tx: inout Transaction) throws(Failure) -> Outcome {
        var service = service
        guard let previous = service.previousSpec else {
            throw Failure(.conflict, "service \(service.name) does not have a previous spec")
        }
        try tx.store.referenceCheck.checkPresent(previous.task, previousOf: service.name)
        try checkWorthReturning(service, tx.store)
        service.swapSpecs()
        try putReturned(service, &tx)
        return tx.success(service.id)
    }

    /// Stores a service that a user has rolled back to an earlier spec.
    static func putReturned(_ returned: Service, _ tx: inout Transaction) throws(Failure) {
        var service = returned
        service.previousUnusable = false
        service.isWithdrawn = false
        // A rollback waits for no dependency; only new files may stay held back.
        if service.hold?.spec != nil {
            service.hold?.spec = returned.spec
            service.hold?.imageDigest = returned.imageDigest
        } else if service.hold?.revision != .zero {
            // The deploy that is taken back was to start the service, which now starts as it was.
            service.hold?.isOfStart = true
        }
        service.updateStatus = UpdateStatus {
            $0.state = .rollbackStarted
            $0.started = tx.time
            $0.message = "manually requested rollback"
        }
        JobRules.updateJobStatus(of: &service, isRollback: true, tx)
        try FootprintRules.checkFootprint(of: service, tx)
        ConnectionRules.putConnected(try ConnectionRules.connecting(service, tx), &tx)
    }

    /// Removes a service. Its tasks are asked to stop, and forgotten once they have: see `changeTasks`.
    static func removeService(_ command: RemoveService, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let service = tx.store.services[command.id] else { throw SecretRules.notFound("service", command.id) }
        HomeRules.leaveHomes(of: service, &tx)
        // Its tasks get no new values from now on, and may not know their stack when they end.
        for task in tx.store.tasks(of: service.id) where !task.hasEnded { tx.recordPastUses(of: task) }
        IdentityTokenRules.releaseTokens(of: service, &tx)
        tx.remove(service)
        StackRollbackRules.forgetDeployedChange(of: service.id.description, in: service.meta, &tx)
        StackRollbackRules.forgetPrunedServices(ofEmpty: service.stack, &tx)
        for var task in tx.store.tasks(of: service.id) {
            if task.hasEnded || task.nodeID == .none {
                tx.remove(task)
            } else if task.desired != .remove {
                task.desired = .remove
                task.drainMilliseconds = 0
                tx.put(task)
            }
            // The stack's users go on seeing the task, and can wait for its end.
            guard tx.store.hasUsers, var ending = tx.store.task(task.id) else { continue }
            ending.meta?.stack = service.stack
            tx.putSilently(ending)
        }
        return tx.success(service.id)
    }
}
