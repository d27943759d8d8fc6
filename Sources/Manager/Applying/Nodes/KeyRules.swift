import Bytes
import Model
import SharedRules
import Store
import Wire

/// Replaces the cluster's keys while it runs.
///
/// A new key can't be used before the managers have it, and an old one can't go while something needs it. So the leader
/// proposes a rotation in stages: new keys are *staged*, then *activated*; stored values are *rewrapped* with the new
/// payload key; and the old keys are *retired*. A command that does not fit the present stage is refused.
///
/// The store never holds a key. It names each by its number (*epoch*) and a hash (*commitment*). Setting `purge` makes
/// every manager erase from its disk what the entry has made obsolete. `Contributors/Identity.md` has the whole life
/// cycle.
enum KeyRules {
    /// Applies one stage of a rotation. The cluster's first such command only lists the keys that exist.
    static func turnKeys(_ command: TurnKeys, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster else { throw Self.staleRotation }
        let outcome = tx.success(cluster.id)
        guard var state = cluster.keyState else {
            guard !command.listed.isEmpty, command.listed.count <= StoreLimits.keys else { throw Self.staleRotation }
            cluster.keyState = KeyState {
                $0.keys = command.listed
                $0.lastEpoch = 1
            }
            cluster.recommitKeys()
            tx.put(cluster)
            return outcome
        }
        if !command.rewraps.isEmpty {
            guard command.rewraps.allSatisfy({ $0.epoch == cluster.payloadEpoch }) else { throw Self.staleRotation }
            for rewrap in command.rewraps { replaceWrap(rewrap, &tx) }
            return outcome
        }
        if !command.staged.isEmpty {
            try stageKeys(command.staged, in: &state)
        } else if command.activated != 0 {
            try activateKeys(command, in: &cluster, &state, tx.context)
        } else {
            guard !command.retired.isEmpty,
                command.retired.allSatisfy({ cluster.oldKeys.contains($0) && !tx.store.isNamed($0, at: tx.time) })
            else { throw Self.staleRotation }
            StackRules.dropExpiredDeployments(&tx)
            state.keys.removeAll(where: command.retired.contains)
            state.purge = tx.index
        }
        cluster.keyState = state
        cluster.recommitKeys()
        tx.put(cluster)
        return outcome
    }

    static let staleRotation = Failure(.conflict, "the cluster's keys have changed meanwhile")

    private static func stageKeys(_ staged: [KeyEpoch], in state: inout KeyState) throws(Failure) {
        guard state.lastEpoch < .max,
            staged.allSatisfy({ $0.epoch == state.lastEpoch + 1 && $0.commitment.count == 32 })
        else { throw staleRotation }
        state.keys = state.keys.filter { $0.epoch != state.stagedEpoch } + staged
        guard state.keys.count <= StoreLimits.keys else {
            throw Failure(.conflict, "too many old keys are still in use", try: "remove the nodes that are lost")
        }
        state.lastEpoch += 1
        state.stagedEpoch = state.lastEpoch
        state.wanted.removeAll { kind in staged.contains { $0.kind == kind } }
    }

    private static func activateKeys(
        _ command: TurnKeys, in cluster: inout Cluster, _ state: inout KeyState, _ at: ApplyContext
    ) throws(Failure) {
        let epoch = command.activated
        guard epoch == state.stagedEpoch else { throw staleRotation }
        for key in state.stagedKeys {
            switch key.kind {
            case .payload: cluster.payloadEpoch = epoch
            case .link: cluster.linkEpoch = epoch
            case .root:
                guard let root = command.root, root.epoch == epoch, root.key.count == 32 else { throw staleRotation }
                if cluster.roots.isEmpty {
                    cluster.roots = [
                        RootTransition {
                            $0.epoch = cluster.rootEpoch
                            $0.key = cluster.rootKey
                        }
                    ]
                }
                cluster.roots = (cluster.roots + [root]).suffix(StoreLimits.roots)
                cluster.rootKey = root.key
                cluster.rootEpoch = epoch
                cluster.rotateTokens { _ in true }
            case .unlock:
                guard var lock = cluster.lock, lock.autolock else { continue }
                // The operator's key keeps working: a key that no operator has seen would lock everybody out.
                if lock.epoch == 0 { lock.unseen = true }
                if !lock.unseen, lock.previousKey.isEmpty { lock.previousKey = command.unlockKey }
                lock.epoch = epoch
                lock.revision = at.index
                cluster.lock = lock
            default: break
            }
        }
        if !at.earlier.lacksKeyTurnIndex, state.stagedKeys.contains(where: { $0.kind == .link || $0.kind == .root }) {
            state.turned = at.index
        }
        state.stagedEpoch = 0
        state.purge = at.index
    }

    /// Replaces one value's wrap. No object counts as changed: its value and its version stay the same.
    private static func replaceWrap(_ rewrap: Rewrap, _ tx: inout Transaction) {
        if let old = tx.store.secrets[rewrap.secretID] {
            for (offset, version) in old.versions.enumerated() {
                guard let sealed = ValueEnvelope.applying(rewrap, to: version.sealed) else { continue }
                var secret = old
                secret.versions[offset].sealed = sealed
                return tx.putSilently(secret)
            }
        }
        for (offset, token) in (tx.store.cluster?.tokens ?? []).enumerated() where token.secretID == rewrap.secretID {
            if let sealed = ValueEnvelope.applying(rewrap, to: token.sealed) {
                tx.cluster?.tokens[offset].sealed = sealed
            }
        }
    }

    /// Records that the set of managers has changed. One that has left knows the keys and all join tokens.
    ///
    /// Entries of earlier versions come here too and must report the same changes as then (S1), so none is reported.
    static func noteManagersChanged(hasOneLeft: Bool, _ tx: inout Transaction) {
        tx.editCluster { cluster, at in cluster.managersRevision = at.index }
        guard hasOneLeft, var cluster = tx.store.cluster, cluster.keyState != nil else { return }
        let isLocked = cluster.lock?.autolock == true
        cluster.keyState?.want([.payload, .link] + (isLocked ? [.unlock] : []))
        cluster.rotateTokens { $0.role == .manager || !tx.earlier.keepsWorkerTokens }
        tx.cluster = cluster
    }
}

extension KeyState {
    /// Asks the leader to rotate keys of these kinds.
    mutating func want(_ kinds: [KeyKind]) {
        for kind in kinds where !wanted.contains(kind) { wanted.append(kind) }
    }
}
