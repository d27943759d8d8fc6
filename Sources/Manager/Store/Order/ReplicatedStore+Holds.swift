import Model
import Wire

// A deploy stores everything at once. A service that must wait gets a `Hold`, with the spec that its tasks are made from
// meanwhile; the planner ends the hold when `DeployOrder` finds no reason for it.

extension ReplicatedStore {
    /// The services whose deploys are held back.
    package var heldServices: [ServiceID] { indexes.services.held.map(\.key) }

    package var hasHeldServices: Bool { !indexes.services.held.isEmpty }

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
        if at.level >= FeatureLevel.steps {
            // A file that only completed steps read has its new version at once, without a rollout.
            let renewed = changed.filter { currentVersion(of: $0) != before.currentVersion(of: $0) }
            try repeatSteps(among: named, moving: moving.union(renewed), after: before, at)
        }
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
            if isChanged || lacksValue { hold.isOfStart = false }
            // The tasks that run meanwhile may follow files that the new spec has dropped.
            let all = sources.union((hold.spec?.task).references(following: moving).map(\.source)).union(
                hold.sources.map(\.source))
            hold.sources = all.sorted().map { SourceVersion($0, 0) }
            guard hold != service.hold else { continue }
            service.hold = hold
            try checkFootprint(of: service, at)
            put(service, at)
        }
        if at.level < FeatureLevel.steps { try repeatFailedJobs(awaitedBy: named, after: before, at) }
    }

    private func currentVersion(of source: Source) -> UInt64? { versioned(source).map { currentVersion(of: $0) } }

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
    init(keeping old: Service?, _ at: ApplyContext) {
        self.init()
        since = at.time
        guard let old else { return }
        revision = old.meta?.specRevision ?? .zero
        // A stopped service has no old version to keep serving.
        guard !old.isStopped else { return }
        // An update that has paused has left the service on its previous spec.
        let hasFailed = old.updateStatus?.state == .paused && old.canRollBack
        (spec, imageDigest) = hasFailed ? (old.previousSpec, old.previousImageDigest) : (old.spec, old.imageDigest)
    }
}
