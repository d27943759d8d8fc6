import Model
import Store

/// Decides which keys a task accepts besides the signing key that it uses.
///
/// An ordinary rollout gives some replicas the new key while others have never seen it, and those refuse what the first ones
/// sign. So the rollout of a signing key has two rounds, and whatever any task signs with, every task accepts (O14):
///
///                   before   first round   second round   overlap   after
///     NAME.next       A           B              B           B        B
///     NAME            A           A              B           B        B
///     NAME.previous   A           A              A           A        B
///
/// The columns of the rounds are for the tasks that the round has reached. Any other task is one column to the left.
package struct SigningKeys {
    let store: ReplicatedStore

    /// Whether a task was given up with its node, and has a signing key.
    package func isOrphanWithKey(_ task: StoredTask) -> Bool {
        task.state == .orphaned && task.spec.secretIDs.contains { store.traits(of: .secret($0)).hasTwoRounds }
    }

    /// The steps of a rollout that replace a signing key.
    package func steps(of rollout: Rollout) -> [RolloutStep] {
        rollout.steps.filter { $0.to != $0.from && store.traits(of: $0.source).hasTwoRounds }
    }

    /// The keys for a task at this task's position.
    ///
    /// - Parameter ordinary: what the position would be due if the secret were not a signing key.
    func dueKeys(_ ordinary: SourceVersion, _ standing: Standing, for task: StoredTask) -> SourceVersion {
        var due = ordinary
        due.previous = 0
        due.accepted = AcceptedKeys(former: standing.formerKey)
        guard let rollout = store.activeRollout(standing), rollout.state.isForward,
            let step = rollout.steps[due.source], step.to != step.from
        else { return due }
        let isReached = rollout.batch(of: RolloutPosition(task)) != nil
        let coming = step.to == standing.formerKey ? 0 : step.to
        due.version = step.from
        switch (rollout.keyRound, isReached) {
        case (.announcing, false), (.afterLeak, false): break
        case (.announcing, true), (.switching, false): due.accepted?.coming = coming
        case (.switching, true):
            due.version = step.to
            due.accepted = AcceptedKeys(former: step.from)
        case (.afterLeak, true):
            due.version = step.to
            due.accepted = AcceptedKeys()
        }
        return due
    }
}

/// What a rollout is doing with its signing keys.
package enum KeyRound {
    /// Tasks get the coming key.
    case announcing
    /// Tasks begin to sign with it.
    case switching
    /// Tasks get a fresh key under all three names.
    case afterLeak
}

extension Rollout {
    package var keyRound: KeyRound {
        if spec?.leaked == true { return .afterLeak }
        return isAnnouncing ? .announcing : .switching
    }

    /// Whether the rollout has begun to replace a leaked key, to which no task may return.
    package var isIrreversible: Bool { keyRound == .afterLeak && state != .staged && !batches.isEmpty }

    /// Whether a reached task takes this source's step now. Other secrets and configs change together with the keys, in the
    /// second round, except in a service whose new program was deployed with them.
    func changes(_ step: RolloutStep, in service: ServiceID) -> Bool {
        !isAnnouncing || step.version(deployedWith: service) == step.to
    }
}

extension Standing {
    /// The version that a signing key's tasks accept as `NAME.previous`; 0: none.
    package var formerKey: UInt64 {
        guard overlapEnd != .zero else { return 0 }
        return withdrawn == 0 ? previous : withdrawn
    }
}

extension ReplicatedStore {
    package var signingKeys: SigningKeys { SigningKeys(store: self) }
}
