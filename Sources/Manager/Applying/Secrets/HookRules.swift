import Model
import SharedRules
import Store
import Wire

/// Decides when a version's *credential*, its login on a server, is created and removed. A task must never get a
/// password that the server does not know yet, and an old password must not stay valid for ever.
///
/// Apply runs no programs. It marks a credential as `preparing` or `retiring`, which makes the hook `prepare` or
/// `retire` *due*. The leader runs that hook, and proposes its result. A rollout reaches no task until its credentials
/// are prepared, and is reversed if that fails.
enum HookRules {
    /// Makes `retire` due for every credential of a secret that nothing uses, so that the secret can be removed.
    static func retireCredentials(of id: SecretID, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let head = tx.store.secrets[id] else { throw SecretRules.notFound("secret", id) }
        guard head.head.isEmpty else {
            throw Failure(.invalid, "the credential of \(head.name) belongs to \(head.head)", try: "that secret's name")
        }
        let set = try SecretRules.unusedSet(of: head, tx)
        guard !head.versions.contains(where: { $0.credential == .preparing }) else {
            throw Failure(.conflict, "the prepare hook of \(head.name) has not ended", try: "again in a moment")
        }
        for var secret in set {
            RolloutRules.leaveRollout(secret, &tx)
            secret.standing?.rolloutID = .none
            // A retire that has failed is tried again at once.
            for version in secret.versions where version.mayHaveCredential || version.isRetiredInDoubt {
                secret.releaseCredential(of: version.number, tx.context)
            }
            secret.rotation?.cancelRun(tx.context)
            tx.put(secret)
        }
        return tx.success(id)
    }

    /// Makes `retire` due for the old credentials of a driver's set, at a user's request. It waits neither for the
    /// overlap nor for anybody who may still use them. Only pinned versions are spared, and logins without a working successor.
    static func retireOldCredentials(of id: SecretID, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let head = tx.store.secrets[id].map(tx.store.head(of:)) else { throw SecretRules.notFound("secret", id) }
        if var key = tx.store.secrets[id], tx.store.traits(of: key).hasTwoRounds,
            tx.store.activeRollout(of: key)?.isAnnouncing == true
        {
            SigningKeyRules.expireOverlap(of: &key, at: tx.time)
            tx.put(key)
            return tx.success(id)
        }
        if let rollout = tx.store.activeRollout(of: head) {
            throw Failure(
                .conflict, "the old credentials of \(head.name) can't be retired now",
                why: "its rollout is \(rollout.state.word)",
                try: "conclave secret rollout inspect --wait \(head.name)")
        }
        let set = tx.store.members(of: head) + [head]
        let pinned = set.reduce(into: Set<UInt64>()) { $0.formUnion(tx.store.pinnedVersions(of: $1.source)) }
        for var secret in set {
            if tx.store.traits(of: secret).hasTwoRounds {
                SigningKeyRules.expireOverlap(of: &secret, at: tx.time)
            } else {
                secret.standing?.overlapEnd = .zero
            }
            for version in secret.versions where version.number != secret.completed && !pinned.contains(version.number)
            {
                if version.mayHaveCredential || version.isRetiredInDoubt {
                    secret.releaseCredential(of: version.number, after: LoginEnding(), tx.context)
                }
            }
            tx.put(secret)
        }
        return tx.success(head.id)
    }

    /// Carries out the planner's proposal to end an overlap, and to retire the old credentials whose time is over. It
    /// does nothing if the secret or config has changed since the planner looked.
    static func applyRelease(_ release: Release, _ tx: inout Transaction) {
        guard let object = tx.store.versioned(release.source), object.meta?.revision == release.revision,
            object.standing?.rolloutID == release.rolloutID,
            tx.store.credentialNeeds.nextRelease(of: object, sparing: release.opened).map({ $0 <= tx.time }) == true
        else { return }
        let unneeded = tx.store.credentialNeeds.unneededCredentials(of: object, sparing: release.opened)
        tx.edit(release.source, revising: .object) { object, tx in
            if object.overlapEnd.map({ $0 <= tx.time }) == true { object.standing?.overlapEnd = .zero }
            for version in unneeded where version.hook?.retireAfter ?? .zero <= tx.time {
                var ending = LoginEnding()
                ending.sessions = version.exposed ? nil : release.sessions
                object.releaseCredential(of: version.number, after: ending, tx.context)
            }
            VersionRules.pruneVersions(&object, tx.store)
        }
    }

    /// Releases the expired credentials (*leases*) of a set that has many versions. Nothing else is released while one
    /// task stays behind, so expired leases would use up the room for the other tasks' next versions.
    static func releaseEndedLeases(of head: Secret, _ tx: inout Transaction) {
        guard head.versions.count >= StoreLimits.rotatedVersions / 2 else { return }
        for var secret in tx.store.members(of: head) + [head] {
            for version in secret.oldCredentials where version.isEndedLease(at: tx.time) {
                secret.releaseCredential(of: version.number, tx.context)
            }
            tx.putSilently(secret)
        }
    }

    /// Makes `prepare` due for a rollout's new versions that lack a credential, and returns whether all are ready. Only
    /// the secret with the driver or hook runs it; the other members of its set count as prepared at once.
    static func prepareCredentials(of rollout: Rollout, _ tx: inout Transaction) -> Bool {
        var isReady = true
        for step in rollout.steps {
            guard let secret = tx.store.secrets[step.secretID], secret.hasCredential(step.to) else { continue }
            let state = secret[version: step.to]?.credential
            if state != .prepared, secret.head.isEmpty { isReady = false }
            // A credential that is being removed is made again only afterwards.
            guard state == .unspecified || state == .retired || state == .doubtful else { continue }
            tx.edit(step.source, revising: .nothing) { object, tx in
                object[version: step.to]?.hook = HookStatus {
                    $0.state = secret.head.isEmpty ? .preparing : .prepared
                    $0.since = tx.index
                }
            }
        }
        return isReady
    }

    /// Stores the result of a `prepare`, `retire` or `check`, unless it answers an outdated call. A rollout that was
    /// waiting for the credential then starts, or is reversed if `prepare` has failed.
    static func recordHookResult(_ result: HookResult, _ tx: inout Transaction) -> Outcome {
        let outcome = tx.success(result.secretID)
        if result.credentialCheck != nil {
            RotationRules.recordCheck(result, &tx)
            return outcome
        }
        if result.loginTry != nil {
            LoginTryRules.recordTry(result, &tx)
            return outcome
        }
        guard var secret = tx.store.secrets[result.secretID], let version = secret[version: result.version],
            version.hasDueHook,
            var status = version.hook, status.since == result.since
        else { return outcome }
        // An expired lease is gone, whether or not its source can be notified.
        let isDone = result.error.isEmpty || version.isEndedLease(at: tx.time)
        status.state = status.state == .preparing ? (isDone ? .prepared : .doubtful) : (isDone ? .retired : .retiring)
        status.storeFault(of: result, earlier: tx.earlier)
        status.error = result.error.prefix(bytes: StoreLimits.noteBytes)
        if version.isRotatingLogin, !tx.earlier.endsLoginsUnasked { status.followLogin(after: result, at: tx.time) }
        secret[version: result.version]?.hook = status
        if !tx.earlier.lacksRotationEvidence, status.state == .retired, result.version == secret.standing?.previous {
            secret.standing?.retired = tx.time
        }
        VersionRules.pruneVersions(&secret, tx.store)
        tx.put(secret)
        if let check = result.reprieve?.successor {
            RotationRules.recordCheck(
                HookResult {
                    $0.secretID = secret.id
                    $0.credentialCheck = check
                }, &tx)
        } else if result.error.isEmpty {
            RotationRules.noteWorkingSeeds(of: secret, begun: result.since, &tx)
        }
        guard var rollout = tx.store.activeRollout(of: secret), rollout.state == .preparing else { return outcome }
        if status.state == .doubtful, rollout.steps[secret.source]?.to == result.version {
            RotationRules.noticeFailedPrepare(result, in: rollout, &tx)
            rollout.storeFault(of: result, after: "the prepare hook of \(secret.name) failed ", earlier: tx.earlier)
            RolloutRules.reverseRollout(&rollout, &tx)
        } else {
            RolloutRules.startRollout(&rollout, &tx)
        }
        if rollout.state != .preparing { RolloutRules.putRollout(rollout, &tx) }
        return outcome
    }

    /// Resumes a rollout that was waiting for hooks which the secret no longer has.
    static func noticeHookChange(of secret: SecretID, _ tx: inout Transaction) {
        guard var rollout = tx.store.secrets[secret].flatMap({ tx.store.activeRollout(of: $0) }),
            rollout.state == .preparing
        else {
            return
        }
        RolloutRules.startRollout(&rollout, &tx)
        if rollout.state != .preparing { RolloutRules.putRollout(rollout, &tx) }
    }
}

extension Secret {
    /// Sets the spec, and adjusts the credentials if hooks are added or removed. With its first hooks, the version in
    /// use counts as prepared. Without hooks, nothing is left to prepare or retire.
    mutating func replaceSpec(by new: SecretSpec) {
        if hook.isEmpty, !new.hook.isEmpty { self[version: completed]?.hook = HookStatus { $0.state = .prepared } }
        if !hook.isEmpty, new.hook.isEmpty { for index in versions.indices { versions[index].hook = nil } }
        spec = new
    }
}

extension StoredVersion {
    var hasFailedRetire: Bool { credential == .retiring && hook?.error.isEmpty == false }

    /// Whether `retire` is due but may not happen: it has failed, or the server's sessions may prevent it.
    fileprivate var isRetiredInDoubt: Bool { hasFailedRetire || hook?.ending?.sessions != nil }

    fileprivate func isEndedLease(at time: Timestamp) -> Bool {
        obtained.map { $0.isLease && $0.expires != .zero && $0.expires <= time } == true
    }
}

extension Versioned {
    /// Keeps the credential of a version that this entry replaces valid for programs that are not notified of changes
    /// (see `CredentialNeeds`). A rollout that does not keep credentials also releases those that were kept earlier.
    mutating func keepCredential(of number: UInt64, _ spec: RolloutSpec?, _ at: ApplyContext) {
        guard spec?.keepsForUnnotified == false else {
            self[version: number]?.hook?.keptUntil = at.index
            return
        }
        guard self[version: number]?.rolledBack == false else { return }
        for index in versions.indices { versions[index].hook?.keptUntil = .zero }
    }

    /// Makes `retire` due. A credential that belongs to the set's head, or to another version too, must stay on the
    /// server, so this version only counts as retired.
    ///
    /// - Parameter ending: what the server of a rotating login is asked first.
    fileprivate mutating func releaseCredential(of number: UInt64, after ending: LoginEnding? = nil, _ at: ApplyContext)
    {
        let isShared = self[version: number]?.obtained.map { own in
            own.driver == nil
                || versions.contains {
                    $0.number != number && $0.mayHaveCredential && $0.obtained?.handle == own.handle
                }
        }
        var status = HookStatus()
        // A login that could not be prepared has reached no task. One that may get a reprieve keeps its record.
        if let ending, let version = self[version: number], version.isValidLogin || version.hook?.ending != nil,
            isShared != true, !at.earlier.endsLoginsUnasked
        {
            status = version.hook ?? status
            status.ending = ending
            status.tries = []
            status.fault = nil
        }
        status.state = isShared == true ? .retired : .retiring
        status.since = at.index
        self[version: number]?.hook = status
    }
}

extension HookStatus {
    /// Completes the status of a rotating login, whose `state` is that after `result`.
    fileprivate mutating func followLogin(after result: HookResult, at time: Timestamp) {
        if let reprieve = result.reprieve {
            state = .prepared
            ending = nil
            retireAfter = max(retireAfter, reprieve.again)
            sessionCounter = reprieve.sessionCounter
            if !reprieve.sessionFrom.isEmpty { sessionFrom = reprieve.sessionFrom }
        } else if state == .prepared {
            // `prepare` ends with a try.
            ownTry = LoginTry {
                $0.asked = since
                $0.answered = time
            }
        } else if state == .retired {
            ending = nil
            // `savedIn` stays, so that the command which has ended the login can say who has lost it.
            sessionFrom = ""
        }
    }
}
