import Model
import SharedRules
import Store
import Wire

/// Decides which migrations a deploy runs again.
///
/// A *migration* is a service or job that runs once, and whose completion another service awaits. Once it has
/// completed, it would never run again unless its own spec changed. But a new release of the application, or a new
/// secret, may need its work again.
enum MigrationRules {
    /// Runs a deploy's migration again if its last run has failed, if its files have changed now or since that run, or
    /// if a changed service awaits it. A migration that runs again counts as changed too, for those that it awaits
    /// itself.
    ///
    /// - Parameter moving: the secrets and configs that the deploy changes.
    static func repeatMigrations(
        among named: [ServiceID], moving: Set<Source>, after before: ReplicatedStore, _ tx: inout Transaction
    ) throws(Failure) {
        let deployed = named.compactMap { tx.store.services[$0] }
        let awaited = Set(deployed.flatMap(\.awaitedMigrationNames))
        let outdated = outdatedRuns(of: deployed.filter { awaited.contains($0.name) }, tx)
        var changed = deployed.filter { service in
            let isChanged =
                service.replacesTasks(of: before.services[service.id])
                || outdated[service.id]?.isLatest(of: service) == true
                || (service.spec?.task).follows(moving)
            if isChanged { return true }
            return awaited.contains(service.name) && tx.store.awaitedMigrations.hasFailedForGood(service, at: tx.time)
        }
        var seen = Set(changed.map(\.id))
        let indicesByName = Dictionary(grouping: deployed.indices) { deployed[$0].name }
        while let service = changed.popLast() {
            if awaited.contains(service.name), !service.replacesTasks(of: before.services[service.id]) {
                try runAgain(service, &tx)
            }
            let migrations = service.awaitedMigrationNames.flatMap { indicesByName[$0] ?? [] }.sorted().map {
                deployed[$0]
            }
            changed += migrations.filter { seen.insert($0.id).inserted }
        }
        for migration in deployed where seen.contains(migration.id) {
            for rollout in outdated[migration.id]?.rolloutsToJoin ?? [] {
                joinEarlierRollout(rollout, with: migration, &tx)
            }
        }
    }

    /// Lets a migration's next run get the versions of a rollout that began before this deploy. The deploy's own
    /// rollout is left out: a migration joins that one when it is no longer held back.
    private static func joinEarlierRollout(_ id: RolloutID, with migration: Service, _ tx: inout Transaction) {
        guard let rollout = tx.store.rollouts[id], rollout.attempt != tx.index,
            (migration.spec?.task).follows(Set(rollout.steps.map(\.source)))
        else { return }
        RolloutRules.joinRollout(id, late: migration.id, &tx)
    }

    /// The last runs of those migrations whose secrets or configs have changed since.
    private static func outdatedRuns(of migrations: [Service], _ tx: Transaction) -> [ServiceID: MigrationRun] {
        if tx.earlier.ignoresOutdatedMigrations { return [:] }
        var runs: [ServiceID: MigrationRun] = [:]
        for migration in migrations {
            guard let run = MigrationRun(of: migration.id, in: tx.store), !run.changedSources.isEmpty else { continue }
            runs[migration.id] = run
        }
        return runs
    }

    /// Stops a migration's runs that have begun. Only a forced update does that; the planner lets them finish.
    static func stopBegunMigrations(of service: ServiceID, _ tx: inout Transaction) {
        for var task in tx.store.tasks(of: service) where task.isBegunMigration && task.isActive {
            task.desired = .shutdown
            tx.put(task)
        }
    }

    /// Replaces the service's tasks, as `service update --force` does.
    static func runAgain(_ job: Service, _ tx: inout Transaction) throws(Failure) {
        var spec = job.spec
        spec?.task?.forceUpdate &+= 1
        _ = try ServiceRules.updateService(
            UpdateService {
                $0.id = job.id
                $0.spec = spec
            }, &tx)
    }
}
