import Bytes
import Model
import Store
import Wire

/// Decides which version of a secret or config a task gets. During a rollout, tasks of one service have different
/// versions, and the dispatcher, the planner and the record of exposures must all agree on them.
///
/// The answer is not stored for each task. It follows from the task's *position* (its slot, or its node in a global
/// service): the new version is *due* once one of the rollout's batches includes that position, and the completed
/// version is due otherwise. A pin overrides that. So does a *frozen* version, which a task keeps until it is replaced.
package struct VersionChoice {
    let store: ReplicatedStore

    /// The version that a task has, or is on its way to; `nil`: the secret or config is gone.
    ///
    /// That is the pinned version; else the one that the task keeps for life; else the one that is due at its position.
    package func version(of reference: SourceReference, for task: StoredTask) -> SourceVersion? {
        version(of: reference.source, pin: reference.pin, for: task)
    }

    package func version(of source: Source, pin: UInt64, for task: StoredTask) -> SourceVersion? {
        guard pin == 0 else {
            var pinned = SourceVersion(source, pin)
            if store.traits(of: source).hasTwoRounds { pinned.accepted = AcceptedKeys() }
            return pinned
        }
        guard var due = dueVersion(of: source, for: task) else { return nil }
        if let frozen = task.frozen[source], frozen.edition != due.edition {
            if frozen.version != due.version, store.rolloutPace.mustVerify(due, beforeRestartOf: task) {
                due.next = due.version
            }
            due.version = frozen.version
            due.accepted = frozen.accepted ?? due.accepted.map { _ in AcceptedKeys() }
            due.previous = 0
            due.trial = false
            due.returning = false
        }
        return due
    }

    /// Whether a task must be replaced because something that it got at its start is out of date: a frozen version is
    /// no longer due at its position, or a host name that was pinned for it now has another address.
    package func isOutdated(_ task: StoredTask) -> Bool {
        let keepsOldVersion = task.frozen.contains { frozen in
            dueVersion(of: frozen.source, for: task).map { $0.edition != frozen.edition } ?? false
        }
        return keepsOldVersion || !store.namePins.stalePinnedNames(of: task).isEmpty
    }

    /// The version that a new task at this task's position would get now; `nil`: the secret or config is gone.
    package func dueVersion(of source: Source, for task: StoredTask) -> SourceVersion? {
        guard let (completed, standing) = store.standing(of: source) else { return nil }
        let due = advance(SourceVersion(source, completed), by: standing, for: task)
        guard store.traits(of: source).hasTwoRounds else { return due }
        return store.signingKeys.dueKeys(due, standing ?? Standing(), for: task)
    }

    @inline(__always)
    private func advance(_ completed: SourceVersion, by standing: Standing?, for task: StoredTask) -> SourceVersion {
        var due = completed
        guard let standing else { return due }
        if standing.overlapEnd != .zero { due.previous = standing.previous }
        guard let rollout = store.rollouts.shared(standing.rolloutID) else { return due }
        return advance(due, by: rollout.value, for: task)
    }

    /// Adjusts the completed version for what the source's latest rollout means to this task.
    @inline(__always)
    private func advance(_ completed: SourceVersion, by rollout: Rollout, for task: StoredTask) -> SourceVersion {
        var due = completed
        let source = due.source
        if !rollout.state.isForward {
            due.attempt = rollout.attempt
            due.returning = rollout.state != .completed
        } else if rollout.batch(of: RolloutPosition(task)) != nil, let step = rollout.steps[source],
            rollout.changes(step, in: task.serviceID) || store.traits(of: source).hasTwoRounds
        {
            due.version = step.to
            due.attempt = rollout.attempt
            guard step.to != step.from else { return due }
            due.previous = rollout.spec?.overlapMilliseconds ?? 0 > 0 ? step.from : 0
            guard task.mayVerify else { return due }
            due.trial = store.templateUse.reactingFiles(of: task.spec).contains {
                let verifiesThisFile = $0.source == source && $0.reaction?.verify.isEmpty == false
                return verifiesThisFile || $0.reaction?.verify == [Reaction.certificateCheck]
            }
        } else if let deployed = rollout.steps[source]?.version(deployedWith: task.serviceID) {
            due.version = deployed
        }
        return due
    }
}

extension StoredTask {
    /// `false`: none of the task's files has a `verify`. Much cheaper than a list of the files.
    fileprivate var mayVerify: Bool {
        if spec?.program?.reaction?.verify.isEmpty == false { return true }
        let secrets = spec?.program?.secrets ?? []
        let configs = spec?.program?.configs ?? []
        return secrets.indices.contains { secrets[$0].reaction?.verify.isEmpty == false }
            || configs.indices.contains { configs[$0].reaction?.verify.isEmpty == false }
    }
}

extension StoredVersion {
    /// Whether two versions have the same content. Secrets are compared by their keyed digests, and never decrypted.
    ///
    /// - Parameter ownDigest: the digest in this version's envelope, if the caller has decoded that already.
    package func hasSameContent(as other: StoredVersion, ownDigest: Bytes? = nil) -> Bool {
        guard !sealed.isEmpty else { return data == other.data }
        guard let digest = ownDigest ?? (try? ValueEnvelope.decode(sealed).digest), !digest.isEmpty else {
            return false
        }
        return digest == (try? ValueEnvelope.decode(other.sealed).digest)
    }
}

extension ReplicatedStore {
    package var versionChoice: VersionChoice { VersionChoice(store: self) }
}
