import Model
import SharedRules
import Store
import Wire

// What a deploy does about migrations while `repeatsOnlyFailedMigrations` holds.

extension MigrationRules {
    /// Runs a migration again if it has failed for good, and the deploy waits for it.
    static func repeatFailedJobs(
        awaitedBy named: [ServiceID], after before: ReplicatedStore, _ tx: inout Transaction
    ) throws(Failure) {
        let held = named.compactMap { tx.store.services[$0] }.filter { $0.hold != nil }
        let names = Set(held.flatMap(\.awaitedMigrationNames))
        for job in names.sorted().compactMap(tx.store.service(named:)) where named.contains(job.id) && job.hold == nil {
            if !job.replacesTasks(of: before.services[job.id]),
                tx.store.awaitedMigrations.hasFailedForGood(job, at: tx.time)
            {
                try runAgain(job, &tx)
            }
        }
    }
}
