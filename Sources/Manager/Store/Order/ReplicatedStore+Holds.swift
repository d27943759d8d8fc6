import Model
import Wire

// A deploy stores everything at once. A service that must wait gets a `Hold`, with the spec that its tasks are made from
// meanwhile; the planner ends the hold when `DeployOrder` finds no reason for it.

extension ReplicatedStore {
    /// The services whose deploys are held back.
    package var heldServices: [ServiceID] { indexes.services.held.map(\.key) }

    package var hasHeldServices: Bool { !indexes.services.held.isEmpty }

    /// Whether another service's deploys wait for this one to complete, as for a migration.
    package func isAwaited(_ service: Service) -> Bool {
        services.contains { _, other in
            other.spec?.dependencies.contains { $0.awaitsCompletion && $0.service == service.name } == true
        }
    }

    /// Whether a service or job runs once as a step of a deploy, and has yet to complete.
    func isOpenStep(_ service: Service) -> Bool {
        guard service.spec?.job.map({ !$0.isScheduled }) ?? (service.spec?.task).isMeantToEnd else { return false }
        return service.hold != nil
            || isAwaited(service) && !DeployOrder(self, Observations(), at: .zero).hasCompleted(service)
    }

    /// Holds back the services of a deploy that get new tasks or files, and have something to wait for.
    ///
    /// - Parameters:
    ///   - changed: the secrets and configs that the deploy has given values.
    ///   - secretIDs: all of its secrets.
    mutating func holdServices(
        _ named: [ServiceID], changing changed: [Source], _ secretIDs: [SecretID], after before: ReplicatedStore,
        _ at: ApplyContext
    ) throws(Failure) {
        for service in named.compactMap({ services[$0] }) where service.isWithdrawn { try runAgain(service, at) }
        let asked = secretIDs.compactMap { secrets[$0] }.filter { $0.rotation?.asked == at.index }
        let fetched = Set((asked + asked.flatMap(members)).map(\.source))
        let moving = fetched.union(
            changed.filter { versioned($0).flatMap { activeRollout(of: $0) }?.attempt == at.index })
        for var service in named.compactMap({ services[$0] }) {
            let old = before.services[service.id]
            let sources = Set((service.spec?.task).references(following: moving).map(\.source))
            let lacksValue = (service.spec?.task).secretIDs.compactMap { secrets[$0] }.contains {
                $0.isObtained && (!hasValidValue($0) || fetched.contains($0.source))
            }
            let isChanged = service.replacesTasks(of: old) || !sources.isEmpty
            guard service.hold != nil || lacksValue || isChanged && service.spec?.dependencies.isEmpty == false else {
                continue
            }
            var hold = service.hold ?? Hold(keeping: old, at)
            // The tasks that run meanwhile may follow files that the new spec has dropped.
            let all = sources.union((hold.spec?.task).references(following: moving).map(\.source)).union(
                hold.sources.map(\.source))
            hold.sources = all.sorted().map { SourceVersion($0, 0) }
            guard hold != service.hold else { continue }
            service.hold = hold
            try checkFootprint(of: service, at)
            put(service, at)
        }
        try repeatFailedJobs(awaitedBy: named, after: before, at)
    }

    /// A migration that has failed for good runs again with each deploy that waits for it: the cause may have been
    /// fixed.
    private mutating func repeatFailedJobs(
        awaitedBy named: [ServiceID], after before: ReplicatedStore, _ at: ApplyContext
    ) throws(Failure) {
        let held = named.compactMap { services[$0] }.filter { $0.hold != nil }
        let names = Set(held.flatMap { $0.spec?.dependencies ?? [] }.filter(\.awaitsCompletion).map(\.service))
        for job in names.sorted().compactMap(service(named:)) where named.contains(job.id) && job.hold == nil {
            if !job.replacesTasks(of: before.services[job.id]), hasFailedForGood(job, at: at.time) {
                try runAgain(job, at)
            }
        }
    }

    package func hasFailedForGood(_ job: Service, at time: Timestamp) -> Bool {
        DeployOrder(self, Observations(), at: time).hasGivenUp(job)
    }

    private mutating func runAgain(_ job: Service, _ at: ApplyContext) throws(Failure) {
        var spec = job.spec
        spec?.task?.forceUpdate &+= 1
        _ = try updateService(UpdateService { ($0.id, $0.spec) = (job.id, spec) }, at)
    }

    /// Lets a deploy go on. New tasks start with the files that were deployed with them.
    mutating func endHold(of held: Service, _ at: ApplyContext) {
        guard let hold = held.hold else { return }
        var service = held
        service.hold = nil
        put(service, at)
        guard service.replacesTasks(of: held.whileHeld) else { return }
        let rollouts = hold.sources.compactMap { versioned($0.source).flatMap { activeRollout(of: $0) }?.id }
        for id in Set(rollouts).sorted() { rolloutRules.joinRollout(id, late: service.id, at) }
    }

    /// Whether a rollout must pass by the tasks of a service for now.
    package func isHeldBack(_ rollout: Rollout, by id: ServiceID) -> Bool {
        indexes.services.held[id] != nil && services[id]?.holdsBack(rollout) == true
    }

    func isHeldBack(_ rollout: Rollout) -> Bool { heldServices.contains { isHeldBack(rollout, by: $0) } }
}

extension Hold {
    /// - Parameter old: the service before the deploy; `nil`: it is new.
    fileprivate init(keeping old: Service?, _ at: ApplyContext) {
        self.init()
        since = at.time
        guard let old else { return }
        revision = old.meta?.specRevision ?? .zero
        // An update that has paused has left the service on its previous spec.
        let hasFailed = old.updateStatus?.state == .paused && old.canRollBack
        (spec, imageDigest) = hasFailed ? (old.previousSpec, old.previousImageDigest) : (old.spec, old.imageDigest)
    }
}
