import Model
import SharedRules
import Store

/// Holds back the services of a deploy that must wait for a dependency, or for a driver's value.
///
/// A deploy stores all its specs at once, but a web service must not change before its migration has completed. So a
/// service that must wait gets a `Hold`, with the spec that its tasks are made from meanwhile. The planner ends the
/// hold when `DeployOrder` finds no more reason for it.
enum HoldRules {
    /// Holds back the services of a deploy that get new tasks or files, and have something to wait for.
    ///
    /// - Parameters:
    ///   - changed: the secrets and configs that the deploy has given values.
    ///   - secretIDs: all of its secrets.
    static func holdServices(
        _ named: [ServiceID], changing changed: [Source], _ secretIDs: [SecretID], after before: ReplicatedStore,
        _ tx: inout Transaction
    ) throws(Failure) {
        for service in named.compactMap({ tx.store.services[$0] }) where service.isWithdrawn {
            try MigrationRules.runAgain(service, &tx)
        }
        let asked = secretIDs.compactMap { tx.store.secrets[$0] }.filter { $0.rotation?.asked == tx.index }
        let fetched = Set((asked + asked.flatMap(tx.store.members)).map(\.source))
        let moving = fetched.union(
            changed.filter { tx.store.versioned($0).flatMap { tx.store.activeRollout(of: $0) }?.attempt == tx.index })
        if !tx.earlier.repeatsOnlyFailedMigrations {
            // A file that only completed migrations read has its new version at once, without a rollout.
            let renewed = changed.filter { tx.store.currentVersion(of: $0) != before.currentVersion(of: $0) }
            try MigrationRules.repeatMigrations(among: named, moving: moving.union(renewed), after: before, &tx)
        }
        for var service in named.compactMap({ tx.store.services[$0] }) {
            let old = before.services[service.id]
            let sources = Set((service.spec?.task).references(following: moving).map(\.source))
            let obtained = (service.spec?.task).secretIDs.compactMap { tx.store.secrets[$0] }.filter(\.isObtained)
            let lacksValue = obtained.contains {
                !tx.store.rotationState.hasValidValue($0) || fetched.contains($0.source)
            }
            let isChanged = service.replacesTasks(of: old) || !sources.isEmpty
            let awaitsDependencies = isChanged && service.spec?.dependencies.isEmpty == false
            guard service.hold != nil || lacksValue || awaitsDependencies else { continue }
            var hold = service.hold ?? Hold(keeping: old, tx.context)
            if isChanged || lacksValue { hold.isOfStart = false }
            // The tasks that run meanwhile may follow files that the new spec has dropped.
            let all = sources.union((hold.spec?.task).references(following: moving).map(\.source)).union(
                hold.sources.map(\.source))
            hold.sources = all.sorted().map { SourceVersion($0, 0) }
            guard hold != service.hold else { continue }
            service.hold = hold
            try FootprintRules.checkFootprint(of: service, tx)
            tx.put(service)
        }
        if tx.earlier.repeatsOnlyFailedMigrations {
            try MigrationRules.repeatFailedJobs(awaitedBy: named, after: before, &tx)
        }
    }

    /// Lets a deploy go on. New tasks start with the files that were deployed with them.
    static func endHold(of held: Service, _ tx: inout Transaction) {
        guard let hold = held.hold else { return }
        var service = held
        service.hold = nil
        tx.put(service)
        guard service.replacesTasks(of: held.whileHeld) else { return }
        let rollouts = hold.sources.compactMap {
            tx.store.versioned($0.source).flatMap { tx.store.activeRollout(of: $0) }?.id
        }
        for id in Set(rollouts).sorted() { RolloutRules.joinRollout(id, late: service.id, &tx) }
    }

    /// Whether the rollout carries files of a deploy that is held back for any service.
    static func isHeldBack(_ rollout: Rollout, _ store: ReplicatedStore) -> Bool {
        store.heldServices.contains { store.awaitedMigrations.isHeldBack(rollout, by: $0) }
    }
}

extension Hold {
    /// A hold under which the service goes on running what it ran before.
    ///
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
        spec = hasFailed ? old.previousSpec : old.spec
        imageDigest = hasFailed ? old.previousImageDigest : old.imageDigest
    }
}
