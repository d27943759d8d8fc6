import Model
import SharedRules
import Store

/// What the rollout of a signing key records beyond an ordinary one. `SigningKeys` shows the two rounds.
///
/// A key that any task has signed with must stay accepted for the overlap, whether its rollout completes, is rolled back or is
/// superseded. A leaked key is the opposite: it must never come back, under any of the three names.
enum SigningKeyRules {
    /// Stores the overlap of each signing key that is about to change.
    ///
    /// - Parameter followsLeak: whether the change supersedes a staged one that was to replace a leaked key.
    /// - Returns: the settings that the change has. Only a change of a signing key can follow a leak.
    static func beginChange(
        to targets: [SourceVersion], _ asked: RolloutSpec, followsLeak: Bool = false, _ tx: inout Transaction
    ) -> RolloutSpec {
        if tx.earlier.lacksSigningKeys { return asked }
        let keys = targets.compactMap { target in
            tx.store.secrets[target.secretID].flatMap {
                tx.store.traits(of: $0).hasTwoRounds && $0.completed != target.version ? $0 : nil
            }
        }
        let isExposed = !asked.rollback && keys.contains { $0[version: $0.completed]?.exposed == true }
        var spec = asked
        spec.leaked = !keys.isEmpty && (asked.leaked || followsLeak || isExposed)
        if spec.leaked {
            var pace = spec.pace ?? UpdateConfig()
            pace.failureAction = .pause
            spec.pace = pace
        }
        for key in keys {
            let overlap = overlapMilliseconds(of: key, spec)
            tx.edit(key.source, revising: .nothing) { object, _ in object.standing?.keyOverlapMilliseconds = overlap }
        }
        return spec
    }

    /// A change that names no overlap would otherwise log everybody out, although the key's owner has chosen one before.
    private static func overlapMilliseconds(of key: Secret, _ spec: RolloutSpec) -> UInt64 {
        let isNamed = spec.overlapMilliseconds > 0 || spec.retiresUntold
        if isNamed { return spec.overlapMilliseconds }
        let scheduled = key.rotationSpec.rollout?.overlapMilliseconds ?? 0
        return spec.rollback ? max(scheduled, key.standing?.keyOverlapMilliseconds ?? 0) : scheduled
    }

    /// Refuses to replace a leaked key with a value that it has or had, since that has leaked too.
    static func checkFresh(
        _ added: StoredVersion?, of key: some Versioned, _ change: VersionChange?, _ store: ReplicatedStore
    )
        throws(Failure)
    {
        guard change?.rollout?.leaked == true, store.traits(of: key).hasTwoRounds else { return }
        if let added, !key.versions.contains(where: { added.hasSameContent(as: $0) }) { return }
        throw Failure(
            .conflict, "the leaked key \(key.name) was not replaced", why: "it has had this value before",
            try: "the same command with a fresh value, such as --generate hex:32")
    }

    /// Whether one of these sources has a staged rollout that replaces a leaked key.
    static func hasStagedLeak(among targets: [SourceVersion], _ store: ReplicatedStore) -> Bool {
        targets.contains { target in
            let rollout = store.activeRollout(store.standing(of: target.source)?.standing)
            return rollout?.keyRound == .afterLeak && rollout?.state == .staged
        }
    }

    /// Ends the first round. The second goes through the same positions, with batches of its own.
    static func beginSwitching(_ rollout: inout Rollout, _ tx: inout Transaction) {
        rollout.isAnnouncing = false
        rollout.attempt = tx.index
        rollout.batches = []
        rollout.reached = []
        rollout.reachesAll = false
        rollout.fault = nil
        // Every task has the coming key, so these failures are over.
        rollout.troubles = []
        RolloutRules.startRollout(&rollout, &tx)
    }

    /// Keeps accepting the keys that tasks may have signed with, when their rollout is given up.
    static func withdrawKeys(of rollout: Rollout, _ tx: inout Transaction) {
        guard rollout.keyRound == .switching, !rollout.batches.isEmpty else { return }
        for step in tx.store.signingKeys.steps(of: rollout) {
            tx.edit(step.source, revising: .nothing) { object, tx in
                let overlap = object.standing?.keyOverlapMilliseconds ?? 0
                object.standing?.withdrawn = step.to
                object.standing?.overlapEnd = tx.time.adding(milliseconds: overlap)
            }
        }
    }

    /// Begins the overlap of the key that was just replaced.
    ///
    /// - Parameter hadTasks: then even an overlap of 0 is recorded, since it ends only when no task signs with the old key.
    static func beginOverlap(_ standing: inout Standing, _ spec: RolloutSpec?, hadTasks: Bool, at time: Timestamp) {
        let overlap = standing.keyOverlapMilliseconds
        let isNeeded = spec?.leaked != true && (hadTasks || overlap > 0)
        standing.withdrawn = 0
        standing.overlapEnd = isNeeded ? time.adding(milliseconds: overlap) : .zero
    }

    /// Lets a key's overlap expire now. The planner still waits until no task signs with the former key.
    static func expireOverlap(of key: inout Secret, at time: Timestamp) {
        if let end = key.overlapEnd { key.standing?.overlapEnd = min(end, time) }
    }

    /// Marks a leaked key's other versions as exposed, so that only a forced command returns to one.
    static func exposeOthers(than number: UInt64, in key: inout some Versioned) {
        for index in key.versions.indices where key.versions[index].number != number {
            key.versions[index].exposed = true
        }
    }

    static func exposeLeakedKeys(of rollout: Rollout, _ tx: inout Transaction) {
        guard rollout.keyRound == .afterLeak else { return }
        for step in tx.store.signingKeys.steps(of: rollout) {
            tx.edit(step.source, revising: .nothing) { object, _ in exposeOthers(than: step.to, in: &object) }
        }
    }

    static func noWayBack(from rollout: Rollout) -> Failure {
        Failure(
            .conflict, "the rollout of \(rollout.name) can't be aborted", why: "it replaces a key that has leaked",
            try: "conclave secret rollout resume \(rollout.id.short); or another new key")
    }
}
