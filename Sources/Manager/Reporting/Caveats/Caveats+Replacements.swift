import Model
import SharedRules
import Store

// Warnings about tasks that a command starts although it has not changed their specs.
//
// Nothing in the command's arguments or files explains why a migration runs again or a task is replaced, so these
// warnings do.

extension Caveats {
    /// A line for each migration that runs again, and whose secrets or configs were changed before this command.
    func repeatedMigrationCaveats(of changes: [Change]) -> [String] {
        changes.compactMap { change in
            guard case .service(let id) = change.object, let migration = store.services[id],
                migration.meta?.specRevision == change.index, migration.spec?.runsOnce == true,
                let run = MigrationRun(of: id, in: store), !run.isLatest(of: migration)
            else { return nil }
            let earlier = run.changedSources.filter { source in
                (migration.spec?.task).follows([source]) && !changes.contains { $0.concerns(source) }
            }
            guard !earlier.isEmpty, store.awaitedMigrations.isAwaited(migration) else { return nil }
            let names = earlier.compactMap { source in store.versioned(source).map { "\(source.kind) \($0.name)" } }
            return "\(migration.workload) runs again: its last run had another version of \(Names.list(names))"
        }
    }

    /// A line for each service whose tasks are replaced because a name in their `/etc/hosts` has got another address.
    func stalePinCaveats(of changes: [Change]) -> [String] {
        let stacks = Set(changes.filter { $0.object.kind == .service }.map(\.stack))
        return store.servicesWithPinnedNames(in: stacks).compactMap { id in
            let names = Set(store.tasks(of: id).filter(\.isActive).flatMap(store.namePins.stalePinnedNames)).sorted()
            guard !names.isEmpty, let service = store.services[id] else { return nil }
            return "the tasks of \(service.workload) are replaced: their /etc/hosts has an earlier address for "
                + Names.list(names)
        }
    }
}

extension Change {
    fileprivate func concerns(_ source: Source) -> Bool {
        switch source {
        case .secret(let id): object == .secret(id)
        case .config(let id): object == .config(id)
        }
    }
}
