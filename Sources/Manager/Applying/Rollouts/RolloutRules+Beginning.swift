import Bytes
import Model
import SharedRules
import Store
import Wire

// What happens when a command asks for other versions than tasks have. Not every such request needs a new rollout:
//
// - If the tasks are already on their way to those versions, nothing changes.
// - If the request is for the versions that an active rollout is replacing, that rollout is reversed.
// - If no task or credential is concerned, the versions become the *completed* ones, which new tasks get, at once.
// - Otherwise a rollout begins, and supersedes any that is active for the same secrets and configs.

extension RolloutRules {
    /// Starts the rollout of a version that was just stored or chosen, and completes the command's outcome.
    static func rollOut(_ update: VersionUpdate, _ change: VersionChange?, _ outcome: Outcome, _ tx: inout Transaction)
        -> Outcome
    {
        var outcome = outcome
        outcome.version = update.target.version
        guard update.isAsked else { return outcome }
        var spec = change.map { $0.rollout ?? RolloutSpec() }
        if !tx.earlier.lacksSetRollbacks { spec?.rollback = change?.rollback == true }
        (outcome.rolloutID, outcome.unchanged) = rollOut([update.target] + update.along, spec, &tx)
        // Unchanged content creates no revision, and the next update may expect the revision in this answer.
        if outcome.unchanged, let meta = tx.store.versioned(update.target.source)?.meta {
            outcome.revision = meta.specRevision
        }
        return outcome
    }

    /// Makes `targets` the versions that tasks should get.
    ///
    /// - Parameter spec: `nil`: they are completed at once, as entries from before rollouts mean it.
    /// - Returns: the rollout that leads there, if one is needed; and whether the tasks were heading there anyway.
    static func rollOut(_ targets: [SourceVersion], _ spec: RolloutSpec?, _ tx: inout Transaction)
        -> (rollout: RolloutID, isUnchanged: Bool)
    {
        var objects = targets.compactMap { target in
            tx.store.versioned(target.source).map { (object: $0, to: target.version) }
        }
        guard var spec else {
            for (object, to) in objects where object.standing != nil {
                completeVersion(to, of: object.source, nil, &tx)
            }
            return (.none, false)
        }
        let logins = objects.filter { object, to in
            // A program reads its token for each login, and going back to an older one would mend nothing.
            let needsNoRollout = isPlainLogin(object, tx) || tx.store.traits(of: object).renewal == .inPlace
            return needsNoRollout && !spec.stage && to != object.completed
        }
        for (login, to) in logins {
            completeVersion(to, of: login.source, Rollout { $0.spec = spec }, &tx)
            tx.revise(login.source)
            ExposureRules.recordExposures(to: login.source, &tx)
            objects.removeAll { $0.object.source == login.source }
        }
        let moving = objects.filter { !isHeading($0.object, for: $0.to, spec, tx.store) }
        guard !moving.isEmpty else {
            let active = objects.lazy.compactMap { [store = tx.store] in store.activeRollout($0.object.standing)?.id }
                .first
            return (active ?? .none, logins.isEmpty)
        }
        // A request for the versions that an active rollout is replacing reverses that rollout. Only an explicit
        // rollback does so for a set.
        let mayReverseSet = spec.rollback && !tx.earlier.lacksSetRollbacks
        if var rollout = tx.store.activeRollout(moving[0].object.standing), rollout.state.isForward,
            !rollout.isIrreversible,
            rollout.steps.count == 1 || mayReverseSet,
            DataKeyRules.mayReverse(rollout, for: moving.map(\.object.source), tx.store),
            moving.allSatisfy({ object, to in
                to == object.completed && rollout.steps[object.source].map { $0.to != to } == true
            })
        {
            rollout.storeFault(.askedBack, earlier: tx.earlier)
            LoginTryRules.returnRollout(&rollout, &tx)
            putRollout(rollout, &tx)
            return (rollout.id, false)
        }
        if spec.triesSeeds, !tx.earlier.endsLoginsUnasked {
            // A staged value is not yet meant to work.
            let seeds = spec.stage ? [] : moving.compactMap { $0.object as? Secret }
            spec.triesSeeds = seeds.contains { [store = tx.store] in
                !store.rotatingLogins.secrets(administeredWith: $0).isEmpty
            }
        }
        let awaitsSomebody = spec.stage || spec.triesSeeds && !tx.earlier.endsLoginsUnasked
        guard awaitsSomebody || moving.contains(where: { object, to in isWatched(object, to: to, tx.store) }) else {
            let spec = SigningKeyRules.beginChange(to: moving.map { SourceVersion($0.object.source, $0.to) }, spec, &tx)
            for (object, to) in moving {
                completeVersion(to, of: object.source, Rollout { $0.spec = spec }, isOfSet: moving.count > 1, &tx)
                if tx.store.versioned(object.source)?.meta?.revision != tx.index {
                    tx.revise(object.source)
                }
            }
            return (.none, false)
        }
        return (beginRollout(to: moving.map { SourceVersion($0.object.source, $0.to) }, spec, &tx), false)
    }

    /// Whether the object is a registry login that needs no rollout. No program sees such a login, so it takes effect
    /// at once, and is not rolled back with a release's files.
    static func isPlainLogin(_ object: any Versioned, _ tx: Transaction) -> Bool {
        guard let secret = object as? Secret, secret.traits(earlier: tx.earlier).isOutsideReleases else { return false }
        // A credential is prepared and retired by a rollout, and a set changes together.
        return secret.hook.isEmpty && secret.head.isEmpty && secret.rotationSpec.members.isEmpty
            && !secret.versions.contains { secret.hasCredential($0.number) }
            && tx.store.activeRollout(secret.standing) == nil
    }

    /// Whether a version needs a rollout: tasks use the object, the version has a credential to prepare, or another
    /// rollout is active.
    static func isWatched(_ object: some Versioned, to version: UInt64, _ store: ReplicatedStore) -> Bool {
        store.hasTasks(using: object.source) || object.hasCredential(version)
            || store.activeRollout(object.standing)?.id != nil
    }

    /// Whether the tasks have `version`, or will get it without this request. A staged or paused rollout does not move
    /// by itself, so it satisfies only a request to stage.
    private static func isHeading(
        _ object: any Versioned, for version: UInt64, _ spec: RolloutSpec, _ store: ReplicatedStore
    ) -> Bool {
        guard let rollout = store.activeRollout(object.standing), rollout.state.isForward else {
            guard version == object.completed else { return false }
            // A first credential that could not be prepared is tried again.
            return !object.hasCredential(version) || object[version: version]?.credential == .prepared
        }
        let isWaiting = rollout.state == .staged || rollout.state == .paused
        let movesAsAsked = (!isWaiting || spec.stage) && !rollout.isReturning
        return rollout.steps[object.source]?.to == version && movesAsAsked
    }

    /// Creates a rollout to `targets`, and starts it unless it is only to be staged.
    static func beginRollout(to targets: [SourceVersion], _ spec: RolloutSpec, _ tx: inout Transaction) -> RolloutID {
        let followsLeak = SigningKeyRules.hasStagedLeak(among: targets, tx.store)
        let (along, deployed) = supersedeRollouts(of: targets, &tx)
        let targets = targets + along
        let spec = SigningKeyRules.beginChange(to: targets, spec, followsLeak: followsLeak, &tx)
        var rollout = Rollout {
            $0.id = rolloutID(tx.context)
            $0.actor = tx.actor
            $0.spec = spec
            $0.attempt = tx.index
        }
        rollout.steps = targets.compactMap { target in
            tx.store.versioned(target.source).map { object in
                RolloutStep {
                    $0.source = object.source
                    $0.name = object.name
                    $0.from = object.completed
                    $0.to = target.version
                    $0.setDeployed(deployed[object.source] ?? [], steps: targets.count)
                }
            }
        }
        rollout.isAnnouncing = !spec.leaked && !tx.store.signingKeys.steps(of: rollout).isEmpty
        if rollout.steps.count > 1 {
            let set = Set(rollout.steps.map(\.source))
            for var task in affectedTasks(of: rollout, tx.store).map(\.value)
            where task.isActive && task.nodeID != .none {
                let count = task.frozen.count
                VersionRules.freezeVersions(of: &task, along: set, tx.store)
                if task.frozen.count > count { tx.put(task) }
            }
        }
        for step in rollout.steps {
            tx.edit(step.source, revising: .nothing) { object, _ in
                var standing = object.standing ?? Standing()
                standing.completed = step.from
                standing.rolloutID = rollout.id
                object.standing = standing
            }
        }
        if spec.stage { rollout.state = .staged } else { startRollout(&rollout, &tx) }
        putRollout(rollout, &tx)
        return rollout.id
    }

    /// Derives an ID from the log entry, so that all managers choose the same. An entry begins one rollout at most, and
    /// no index is ever used twice (B1).
    private static func rolloutID(_ at: ApplyContext) -> RolloutID {
        var hash = RollingHash(at.index.rawValue)
        hash.fold(at.time.rawValue)
        return RolloutID(high: hash.value | 1, low: at.index.rawValue)
    }

    /// Ends the rollouts that `targets` supersede. A rollout that every task has accepted counts as completed.
    ///
    /// - Returns: the other members of their sets, which go along, so that no set is taken apart; and the versions
    ///   that services keep until the new rollout reaches them.
    private static func supersedeRollouts(of targets: [SourceVersion], _ tx: inout Transaction)
        -> (along: [SourceVersion], deployed: [Source: [DeployedVersion]])
    {
        var taken = Set(targets.map(\.source))
        var along: [SourceVersion] = []
        var deployed: [Source: [DeployedVersion]] = [:]
        for target in targets {
            guard var old = tx.store.versioned(target.source).flatMap({ tx.store.activeRollout($0.standing) }) else {
                continue
            }
            let isTakenByAll = old.state == .monitoring && !old.isAnnouncing
            if isTakenByAll || old.isIrreversible {
                completeRollout(&old, &tx)
            } else {
                for step in old.steps where taken.count < StoreLimits.pieces && taken.insert(step.source).inserted {
                    along.append(
                        SourceVersion(step.source, old.state.isForward && !old.isReturning ? step.to : step.from))
                }
                let lasting = lastingDeploys(of: old, tx.store)
                deployed.merge(lasting) { $1 }
                old.state = .superseded
                old.isReturning = false
                old.storeFault("rollout \(rolloutID(tx.context)) took over", earlier: tx.earlier)
                unfreezeVersions(of: old, except: Set(lasting.values.joined().map(\.serviceID)), &tx)
                abandonVersions(of: old, &tx)
            }
            putRollout(old, &tx)
        }
        return (along, deployed)
    }

    /// Sets a rollout running, or leaves it `preparing` until the new versions' credentials have been created and tried.
    static func startRollout(_ rollout: inout Rollout, _ tx: inout Transaction) {
        guard !rollout.isReturning else { return LoginTryRules.continueReturn(&rollout, &tx) }
        guard HookRules.prepareCredentials(of: rollout, &tx) else { return rollout.state = .preparing }
        guard LoginTryRules.admits(&rollout, &tx) else { return }
        rollout.state = .running
        SigningKeyRules.exposeLeakedKeys(of: rollout, &tx)
        var pace = rollout.pace
        pace.parallelism = tx.store.rolloutPace.parallelism(of: rollout)
        rollout.spec?.pace = pace
        // A parallelism of 0 means all tasks at once. That single batch begins with this entry, since waiting for the
        // planner would double the time until the tasks have the version.
        if pace.parallelism == 0, rollout.spec?.canary == 0, rollout.batches.isEmpty,
            !HoldRules.isHeldBack(rollout, tx.store)
        {
            addBatch(nil, to: &rollout, tx)
        }
    }

    /// Starts the next batch: the tasks at these positions now get the new versions. If the rollout would list too many
    /// positions, the batch reaches all remaining tasks instead.
    ///
    /// - Parameter positions: `nil`: all that are left.
    static func addBatch(_ positions: [RolloutPosition]?, to rollout: inout Rollout, _ tx: Transaction) {
        guard !rollout.reachesAll else { return }
        rollout.reachesAll = positions.map { rollout.reached.count + $0.count > StoreLimits.rolloutPositions } ?? true
        for var position in positions ?? [] where !rollout.reachesAll && rollout.batch(of: position) == nil {
            position.batch = UInt32(rollout.batches.count)
            rollout.reached.insert(position, at: rollout.insertionIndex(of: position))
        }
        rollout.batches.append(
            RolloutBatch {
                $0.index = tx.index
                $0.begun = tx.time
            })
    }
}
