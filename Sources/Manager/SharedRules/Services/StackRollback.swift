import Model
import Store

/// Decides what `stack rollback` reverts, and what it leaves unchanged.
///
/// Not everything that the last deploy changed can safely go back: a job would run again, or a secret's earlier version
/// may be exposed by now. So each recorded change is either listed for reverting, or explained in `kept`. Apply carries
/// out this list, and the permission checks and warnings read the same one.
package struct StackRollback {
    /// The services that return to their earlier specs.
    package var services: [DeployedChange] = []
    /// The services that the deploy has removed, and that are created again.
    package var pruned: [DeployedChange] = []
    /// The services and jobs that run once and have not completed. They get no new task before the next deploy.
    package var withdrawn: [ServiceID] = []
    /// The deploy's changes of secrets and configs from one version to another, which are rolled back.
    package fileprivate(set) var files: [RolloutStep] = []
    /// The commands that give drivers their earlier settings.
    package internal(set) var settings: [UpdateSecret] = []
    /// A sentence for each changed object that stays as it is.
    package internal(set) var kept: [String] = []

    package init(of stack: String, in store: ReplicatedStore) {
        let changes = store.deployedChanges.rows(under: stack)
        // A driver that has its earlier settings again replaces its value by itself.
        let restored = Set(changes.compactMap(\.settings).filter { $0.areRestored(in: store) }.map(\.secretID))
        for step in changes.compactMap(\.step) where step.to != 0 && !restored.contains(step.secretID) {
            addFile(step, store)
        }
        for change in changes.compactMap(\.settings) { addSettings(change, store) }
        for change in changes where change.isOfService { addService(change, store) }
        kept.sort()
    }

    package var isEmpty: Bool {
        services.isEmpty && pruned.isEmpty && files.isEmpty && withdrawn.isEmpty && settings.isEmpty
    }

    private mutating func addService(_ change: DeployedChange, _ store: ReplicatedStore) {
        guard let service = store.services[change.serviceID] else { return addPrunedService(change, store) }
        // A service that was rolled back alone may be failing on the new files, which says nothing against the old
        // ones.
        let followsFiles = (service.spec?.task).follows(Set(files.map(\.source)))
        guard service.spec != change.spec || followsFiles else { return }
        if service.spec?.job?.isScheduled == true, change.spec?.job?.isScheduled == true {
            services.append(change)
        } else if service.isWithdrawn || store.awaitedMigrations.isOpenMigration(service) {
            if !service.isWithdrawn { withdrawn.append(service.id) }
            kept.append("\(service.workload) keeps its spec, and is not started again before the next deploy")
        } else if service.kind == .job || change.spec?.kind == .job {
            kept.append("job \(service.name) stays as it is, so that it does not run again")
        } else if change.spec == nil {
            kept.append("service \(service.name) stays, since the deploy has created it")
        } else if service.spec?.task.isMeantToEnd == true {
            kept.append("service \(service.name) stays as it is, so that its program does not run again")
        } else {
            services.append(change)
        }
    }

    private mutating func addPrunedService(_ change: DeployedChange, _ store: ReplicatedStore) {
        guard let spec = change.spec, store.service(named: spec.name) == nil else { return }
        if spec.runsOnce {
            kept.append("\(spec.workload) stays removed, so that its program does not run again")
        } else if (try? store.referenceCheck.checkPresent(spec.task, previousOf: spec.name)) == nil {
            kept.append("\(spec.workload) stays removed, since a secret or config that it used is gone")
        } else {
            pruned.append(change)
        }
    }

    private mutating func addFile(_ step: RolloutStep, _ store: ReplicatedStore) {
        guard let object = store.versioned(step.source), case let current = store.currentVersion(of: object),
            current != step.from, !store.traits(of: object).isOutsideReleases
        else { return }
        let why: String? =
            if store.traits(of: object).keepsValue {
                "it is a data key"
            } else if (object as? Secret)?.isObtained == true || object.hasCredential(current) {
                "its credential is made by a driver or a hook"
            } else if Self.hasChanged(object, after: step, store) {
                "it was changed after the deploy"
            } else if current == object.completed, let seed = object as? Secret,
                !store.rotatingLogins.secrets(administeredWith: seed).isEmpty
            {
                "a driver logs in with that value"
            } else if let old = object[version: step.from] {
                old.exposed ? "version \(step.from) is exposed" : nil
            } else {
                "version \(step.from) is no longer kept"
            }
        guard let why else { return files.append(step) }
        kept.append("\(step.source.kind) \(object.name) stays at version \(current), since \(why)")
    }

    /// After several failed deploys, the last one's rollout may have returned to the version of the one before. Nobody has
    /// chosen that version.
    private static func hasChanged(_ object: some Versioned, after step: RolloutStep, _ store: ReplicatedStore) -> Bool
    {
        guard store.currentVersion(of: object) != step.to else { return false }
        let last = store.rollouts[object.standing?.rolloutID ?? .none]
        return store.earlier.mistakesReturnForChange || last?.steps[step.source]?.to != step.to
    }
}
