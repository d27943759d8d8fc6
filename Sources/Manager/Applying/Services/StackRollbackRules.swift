import Bytes
import Model
import SharedRules
import Store
import Wire

/// Records what each deploy of a stack changes, and undoes that for `stack rollback`.
///
/// A program may be unable to read the files of another release, so a deploy's services, secrets and configs go back
/// together. `StackRollback` decides which of the recorded changes can be undone.
enum StackRollbackRules {
    /// Notes what a deploy has changed, in place of the last deploy's changes. While one of those has not worked, they
    /// are kept, so that a rollback returns to the state before both.
    static func recordDeploy(
        of stack: String, _ named: [ServiceID], _ targets: [SourceVersion], pruned: [Service],
        after before: ReplicatedStore, _ tx: inout Transaction
    ) {
        let earlier = tx.store.deployedChanges.rows(under: stack)
        let adopted = earlier.compactMap {
            adoptedDriverChange($0, after: before, tx.store) ?? adoptedSettingsChange($0, tx.store)
        }
        let changes =
            (named.isEmpty ? [] : adopted) + named.compactMap { deployedChange(ofService: $0, after: before, tx.store) }
            + targets.compactMap { deployedChange(of: $0, after: before, tx.store) } + pruned.map(Self.deployedChange)
        for change in earlier where change.settings?.isPending == true && !named.isEmpty { tx.removeSilently(change) }
        guard !changes.isEmpty else { return }
        let isUnfinished = earlier.contains { change in
            let hasNotWorked = change.spec != nil && before.services[change.serviceID]?.isUnproven == true
            return hasNotWorked || hasOnlyFailedSettings(change, before)
        }
        if !isUnfinished {
            for change in earlier where !change.isPending || !named.isEmpty { tx.removeSilently(change) }
        }
        for var change in changes {
            change.stack = stack
            if let first = tx.store.deployedChanges[change.rowKey], first.spec != nil || first.step != nil {
                change.spec = first.spec
                change.imageDigest = first.imageDigest
                change.step?.from = first.step?.from ?? 0
            }
            if let first = tx.store.deployedChanges[change.rowKey]?.settings { change.settings?.before = first.before }
            tx.putSilently(change)
        }
    }

    /// Records the secrets whose drivers got new inputs, and so will give new values. Drivers are deployed in a stage
    /// before the services. Their changes have no target version until `recordDeploy` adopts them, so that a stage
    /// which fails leaves the last deploy's record as it was.
    static func noteChangedDrivers(
        among ids: [SecretID], of stack: String, after before: ReplicatedStore, _ tx: inout Transaction
    ) {
        for id in ids {
            guard let old = before.secrets[id], old.spec?.driver != nil,
                tx.store.secrets[id]?.hasOtherInputs(than: old) == true
            else { continue }
            let step = RolloutStep {
                $0.source = old.source
                $0.name = old.name
                $0.from = old.completed
            }
            tx.putSilently(
                DeployedChange {
                    $0.stack = stack
                    $0.step = step
                })
        }
    }

    private static func adoptedDriverChange(
        _ change: DeployedChange, after before: ReplicatedStore, _ store: ReplicatedStore
    ) -> DeployedChange? {
        guard var step = change.step, step.to == 0, let secret = store.versioned(step.source) as? Secret,
            store.currentVersion(of: secret) != step.from || secret.hasOtherInputs(than: before.secrets[secret.id])
        else { return nil }
        step.to = step.from + 1
        return DeployedChange { $0.step = step }
    }

    /// The record of a changed service, with the spec to return to. If the replaced spec had never worked, that is the
    /// service's previous spec.
    private static func deployedChange(ofService id: ServiceID, after before: ReplicatedStore, _ store: ReplicatedStore)
        -> DeployedChange?
    {
        guard let service = store.services[id], service.spec != before.services[id]?.spec else { return nil }
        var change = DeployedChange { $0.serviceID = id }
        guard let old = before.services[id] else { return change }
        change.spec = old.isUnproven ? service.previousSpec : old.spec
        change.imageDigest = old.isUnproven ? service.previousImageDigest : old.imageDigest
        return change
    }

    private static func deployedChange(ofPruned service: Service) -> DeployedChange {
        var change = DeployedChange { $0.serviceID = service.id }
        let returnsToPrevious = service.isUnproven && service.canRollBack
        change.spec = returnsToPrevious ? service.previousSpec : service.spec
        change.imageDigest = returnsToPrevious ? service.previousImageDigest : service.imageDigest
        return change
    }

    private static func deployedChange(
        of target: SourceVersion, after before: ReplicatedStore, _ store: ReplicatedStore
    ) -> DeployedChange? {
        guard let old = before.versioned(target.source), before.currentVersion(of: old) != target.version,
            !store.traits(of: old).isOutsideReleases
        else { return nil }
        var step = RolloutStep { $0.source = target.source }
        step.name = old.name
        step.from = old.completed
        step.to = target.version
        return DeployedChange { $0.step = step }
    }

    /// Forgets the services that a deploy has pruned once their stack has no service left, so that no rollback brings a
    /// removed stack back.
    static func forgetPrunedServices(ofEmpty stack: String, _ tx: inout Transaction) {
        let pruned = tx.store.deployedChanges.rows(under: stack).filter {
            $0.isOfService && tx.store.services[$0.serviceID] == nil
        }
        guard !pruned.isEmpty, !tx.store.services.contains(where: { $1.stack == stack }) else { return }
        for change in pruned { tx.removeSilently(change) }
    }

    /// Forgets what the last deploy did to an object that is being removed.
    static func forgetDeployedChange(of id: String, in meta: Meta?, _ tx: inout Transaction) {
        for key in [id] + [false, true].map({ DeployedChange.settingsKey(of: id, isPending: $0) }) {
            if let change = tx.store.deployedChanges[CompositeKey(meta?.stack ?? "", key)] { tx.removeSilently(change) }
        }
    }

    /// Rolls back a stack's last deploy. Like a deploy, it works on a draft, so that either all of it takes effect or
    /// nothing.
    static func undoDeploy(_ command: UndoDeploy, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let rollback = StackRollback(of: command.stack, in: tx.store)
        guard !rollback.isEmpty else {
            throw Failure(
                .notFound, "stack \(command.stack.quoted) has no deploy to roll back",
                why: (["nothing is left that could be rolled back"] + rollback.kept.prefix(3)).joined(separator: "; "),
                try: "deploy the files that it should have")
        }
        var draft = tx
        for update in rollback.settings { try restoreSettings(update, times: command.times, &draft) }
        draft.context.defersCrossChecks = true
        var outcome = Outcome { $0.revision = tx.index }
        var pace = command.rollout ?? RolloutSpec()
        pace.rollback = true
        let targets = rollback.files.map { SourceVersion($0.source, $0.from) }
        outcome.rolloutID = RolloutRules.rollOut(targets, pace, &draft).rollout
        for change in rollback.services { try returnService(to: change, &draft) }
        for var service in rollback.withdrawn.compactMap({ tx.store.services[$0] }) {
            service.isWithdrawn = true
            service.hold = nil
            draft.put(service)
        }
        var returned = rollback.services.map(\.serviceID)
        for change in rollback.pruned { returned.append(try restoreService(change, &draft)) }
        RolloutRules.joinRollout(outcome.rolloutID, to: returned, after: tx.store, areReturning: true, &draft)
        for service in returned.compactMap({ draft.store.services[$0] }) {
            try draft.store.addressRules.checkPortsAreFree(service)
        }
        for target in targets {
            let template = draft.store.versioned(target.source)?[version: target.version]?.template
            try TemplateReferenceRules.checkFollowingServices(of: target.source, taking: template, draft.store)
        }
        tx.adopt(draft)
        return outcome
    }

    /// Creates a pruned service again. It gets a new ID, since tasks with the old one may still be stopping.
    private static func restoreService(_ change: DeployedChange, _ tx: inout Transaction) throws(Failure) -> ServiceID {
        var hash = RollingHash(change.serviceID.high)
        hash.fold(tx.index.rawValue)
        let id = ServiceID(high: hash.value | 1, low: change.serviceID.low)
        _ = try ServiceRules.createService(
            CreateService {
                $0.id = id
                $0.spec = change.spec
            }, &tx)
        tx.removeSilently(change)
        guard var service = tx.store.services[id] else { return id }
        service.imageDigest = change.imageDigest
        service.isStopped = tx.store.services(in: change.stack).contains(where: \.isStopped)
        tx.putSilently(service)
        return id
    }

    private static func returnService(to change: DeployedChange, _ tx: inout Transaction) throws(Failure) {
        guard var service = tx.store.services[change.serviceID] else { return }
        try tx.store.referenceCheck.checkPresent(change.spec?.task, previousOf: service.name)
        if service.spec != change.spec { service.swapSpecs() }
        service.spec = change.spec
        service.imageDigest = change.imageDigest
        service.isUnproven = false
        try ServiceRules.putReturned(service, &tx)
    }
}
