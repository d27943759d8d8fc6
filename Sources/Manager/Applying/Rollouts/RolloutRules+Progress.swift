import Model
import SharedRules
import Store

// How a rollout moves on and ends: by the planner's reports of progress, or by a user's request to pause, resume or
// abort. If it completes, its versions become the *completed* ones, which every task gets from then on. If it is
// reversed, the tasks return to the versions that were completed before.

extension RolloutRules {
    /// Stores the planner's decision, such as the next batch. It is ignored if the rollout has changed since the
    /// planner looked. A rollback to a value that no longer works becomes a pause.
    static func applyRolloutProgress(_ progress: RolloutProgress, _ tx: inout Transaction) {
        guard var rollout = tx.store.rollouts[progress.id], rollout.meta?.revision == progress.revision else { return }
        rollout.troubles = Array((rollout.troubles + progress.troubles).prefix(StoreLimits.rolloutFailures))
        let isUnderWay = rollout.state == .running || rollout.state == .monitoring
        switch progress.state {
        case .running where isUnderWay, .monitoring where isUnderWay, .paused where isUnderWay:
            if progress.settles, !rollout.batches.isEmpty {
                rollout.batches[rollout.batches.count - 1].settled = tx.time
            }
            if progress.reachesAll || !progress.batch.isEmpty {
                addBatch(progress.reachesAll ? nil : progress.batch, to: &rollout, tx)
            }
            rollout.state = progress.state
            rollout.storeFault(of: progress, earlier: tx.earlier)
            if progress.triesLogins {
                for login in tx.store.rotatingLogins.logins(of: rollout) { LoginTryRules.askForTry(of: login, &tx) }
            }
        case .completed where isUnderWay && rollout.isAnnouncing: SigningKeyRules.beginSwitching(&rollout, &tx)
        case .completed where isUnderWay:
            completeRollout(&rollout, &tx)
            recordEvidence(of: rollout, progress, &tx)
        case .rollingBack where isUnderWay:
            if let end = tx.store.rotationState.rollbackObstacle(rollout, at: tx.time) {
                rollout.state = .paused
                rollout.storeFault(of: progress, after: "no way back, since \(end); ", earlier: tx.earlier)
            } else {
                rollout.storeFault(of: progress, earlier: tx.earlier)
                LoginTryRules.returnRollout(&rollout, &tx)
            }
        case .rolledBack where rollout.state == .rollingBack:
            rollout.state = .rolledBack
            // Tasks have signed with the withdrawn keys until now, so their overlap begins again.
            SigningKeyRules.withdrawKeys(of: rollout, &tx)
        default: return
        }
        rollout.unreachable = Array(progress.unreachable.prefix(StoreLimits.rolloutFailures))
        putRollout(rollout, &tx)
    }

    /// Records with each secret whether all tasks accepted its new version, and when they had opened it. Reports need
    /// that long after the cluster has forgotten the rollout and the tasks.
    private static func recordEvidence(of rollout: Rollout, _ progress: RolloutProgress, _ tx: inout Transaction) {
        if tx.earlier.lacksRotationEvidence { return }
        let isVerified = rollout.troubles.isEmpty && progress.unreachable.isEmpty
        for (index, step) in rollout.steps.enumerated() where step.secretID != .none && step.to != step.from {
            let opened = index < progress.opened.count ? progress.opened[index] : Timestamp.zero
            tx.edit(step.source, revising: .nothing) { object, tx in
                object.standing?.isVerified = isVerified
                object.standing?.opened = opened
            }
        }
    }

    /// Pauses, resumes or aborts a rollout at a user's request. Asking for the state that it already has succeeds.
    static func steerRollout(_ command: SteerRollout, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var rollout = tx.store.rollouts[command.id] else { throw SecretRules.notFound("rollout", command.id) }
        var outcome = tx.success(rollout.id)
        outcome.rolloutID = rollout.id
        try RotationRules.checkDestination(of: command, rollout, tx)
        switch (command.action, rollout.state) {
        case (.pause, .preparing), (.pause, .running), (.pause, .monitoring):
            rollout.state = .paused
            rollout.isReturning = false
            rollout.storeFault("paused by request", earlier: tx.earlier)
        case (.resume, .staged), (.resume, .paused):
            rollout.attempt = tx.index
            rollout.fault = nil
            rollout.troubles = []
            if !rollout.batches.isEmpty { rollout.batches[rollout.batches.count - 1].settled = .zero }
            startRollout(&rollout, &tx)
        case (.abort, let state) where state.isForward && rollout.isIrreversible:
            throw SigningKeyRules.noWayBack(from: rollout)
        case (.abort, let state) where state.isForward:
            rollout.storeFault("aborted by request", earlier: tx.earlier)
            LoginTryRules.returnRollout(&rollout, &tx)
        case (.pause, let state) where state.isForward, (.resume, let state) where state.isForward: return outcome
        case (.abort, .rollingBack): return outcome
        case (.pause, _), (.resume, _), (.abort, _):
            throw Failure(
                .conflict, "the rollout of \(rollout.name) is \(rollout.state.word)",
                try: "a new one, by conclave secret update or conclave secret rollback")
        default: throw Failure(.invalid, "a rollout can be paused, resumed or aborted")
        }
        putRollout(rollout, &tx)
        return outcome
    }

    /// Sends the tasks back to the old versions. This is a new `attempt`, so their earlier reports no longer count.
    static func reverseRollout(_ rollout: inout Rollout, _ tx: inout Transaction) {
        rollout.state = .rollingBack
        rollout.isReturning = false
        rollout.attempt = tx.index
        unfreezeVersions(of: rollout, &tx)
        abandonVersions(of: rollout, &tx)
    }

    /// Marks a rollout's new versions as rolled back. Their credentials stay valid for the overlap, since tasks may
    /// have used them.
    static func abandonVersions(of rollout: Rollout, _ tx: inout Transaction) {
        SigningKeyRules.withdrawKeys(of: rollout, &tx)
        let end = tx.time.adding(milliseconds: rollout.batches.isEmpty ? 0 : rollout.spec?.overlapMilliseconds ?? 0)
        for step in rollout.steps {
            tx.edit(step.source, revising: .nothing) { object, tx in
                let after = max(end, object[version: step.to]?.hook?.retireAfter ?? .zero)
                object[version: step.to]?.hook?.retireAfter = after
                guard !tx.earlier.lacksKeptCredentials, step.to != step.from else { return }
                if rollout.state == .rollingBack { object[version: step.to]?.rolledBack = true }
                if !rollout.batches.isEmpty { object.keepCredential(of: step.to, rollout.spec, tx.context) }
            }
        }
    }

    static func completeRollout(_ rollout: inout Rollout, _ tx: inout Transaction) {
        rollout.state = .completed
        let isOfSet = rollout.steps.count { $0.to != $0.from } > 1
        for step in rollout.steps { completeVersion(step.to, of: step.source, rollout, isOfSet: isOfSet, &tx) }
    }

    /// Completes a version of a stored secret or config, and tells the secrets whose programs log in with it.
    static func completeVersion(
        _ number: UInt64, of source: Source, _ rollout: Rollout?, isOfSet: Bool = false, _ tx: inout Transaction
    ) {
        guard tx.store.standing(of: source) != nil else { return }
        BackupRules.noticeReplacement(of: source, by: number, &tx)
        if rollout?.spec?.triesSeeds == true { LoginTryRules.noteAcceptedSeed(SourceVersion(source, number), &tx) }
        tx.edit(source, revising: .nothing) { object, tx in
            completeVersion(
                number, in: &object, rollout?.spec, by: rollout?.id ?? .none, isOfSet: isOfSet,
                wasRefused: rollout?.troubles.isEmpty == false, tx)
        }
        if rollout?.spec?.leaked == true, !tx.earlier.keepsBackupsAfterLeak {
            BackupRules.noteRevocation(of: source, &tx)
        }
        RotationRules.noticeNewSeed(source, &tx)
    }

    /// Makes `number` the completed version, starts the overlap with the previous one, and drops unneeded versions.
    ///
    /// It writes to a version only if that changes it, since the first write copies all versions.
    static func completeVersion(
        _ number: UInt64, in object: inout some Versioned, _ spec: RolloutSpec?, by rollout: RolloutID = .none,
        isOfSet: Bool = false, wasRefused: Bool = false, _ tx: Transaction
    ) {
        let hasHooks = object.versions.haveHooks
        var standing = object.standing ?? Standing()
        if number != object.completed {
            let overlap = spec?.overlapMilliseconds ?? 0
            standing.previous = object.completed
            standing.completed = number
            if !tx.earlier.lacksRotationEvidence {
                standing.replaced = tx.time
                standing.isVerified = false
                standing.opened = .zero
                standing.retired = .zero
            }
            standing.overlapEnd = overlap == 0 ? .zero : tx.time.adding(milliseconds: overlap)
            if (object as? Secret)?.traits(earlier: tx.earlier).hasTwoRounds == true {
                SigningKeyRules.beginOverlap(&standing, spec, hadTasks: rollout != .none, at: tx.time)
                if spec?.leaked == true { SigningKeyRules.exposeOthers(than: number, in: &object) }
            }
            if hasHooks {
                object[version: standing.previous]?.hook?.retireAfter = standing.overlapEnd
                object[version: standing.previous]?.hook?.sessionCounter = 0
            }
            if !tx.earlier.lacksKeptCredentials {
                if let index = object.versions.index(ofVersion: number), object.versions[index].rolledBack {
                    object.versions[index].rolledBack = false
                }
                if isOfSet { object[version: number]?.joinSet(replacing: standing.previous, tx.context) }
                if hasHooks { object.keepCredential(of: standing.previous, spec, tx.context) }
            }
        }
        standing.rolloutID = rollout
        object.standing = standing
        // Tasks that refused the new version still use the old one, so it is kept.
        VersionRules.pruneVersions(&object, sparing: wasRefused ? standing.previous : 0, tx.store)
    }

    /// Stores a rollout, and records which nodes may now hold its versions.
    static func putRollout(_ rollout: Rollout, _ tx: inout Transaction) {
        var rollout = rollout
        let old = tx.store.rollouts[rollout.id]
        if rollout.state.hasEnded { rollout.forgetBatches() }
        tx.put(rollout)
        if rollout.state.hasEnded { RotationRules.noticeEnd(of: rollout, &tx) }
        let isSameRound = old?.isAnnouncing == rollout.isAnnouncing
        let hadReachedAll =
            rollout.reachesAll && old?.reachesAll == true && isSameRound && rollout.state != .rollingBack
        let reachesNoNewTask = rollout.state == .monitoring || hadReachedAll
        if !reachesNoNewTask { for step in rollout.steps { ExposureRules.recordExposures(to: step.source, &tx) } }
        while tx.store.indexes.rollouts.ended.count > StoreLimits.endedRollouts,
            let oldest = tx.store.indexes.rollouts.ended.first(from: CompositeKey(.zero, .none)),
            let ended = tx.store.rollouts[oldest.key.second]
        {
            tx.remove(ended)
        }
    }

    /// Takes a secret or config that is being removed out of its rollout.
    static func leaveRollout(_ object: some Versioned, _ tx: inout Transaction) {
        guard var rollout = tx.store.activeRollout(object.standing) else { return }
        rollout.steps[object.source] = nil
        guard !rollout.steps.isEmpty else { return tx.remove(rollout) }
        if rollout.state == .preparing { startRollout(&rollout, &tx) }
        putRollout(rollout, &tx)
    }
}
