import Bytes
import Model
import SharedRules
import Store
import Wire

/// Applies a change of the cluster's settings, such as address pools or autolock, and requests for new keys.
///
/// Apply can't make a key, so it only notes which kinds are wanted. The leader then rotates them through `KeyRules`.
/// The same command also records that a manager was unlocked by another, or that a node was compromised.
enum ClusterSettingsRules {
    static func changeCluster(_ command: ChangeCluster, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster, var state = cluster.keyState else {
            throw Failure(.unavailable, "the leader has not listed the cluster's keys yet", try: "again in a second")
        }
        if command.unlocked != .none { return try recordUnlock(of: command.unlocked, &tx) }
        if !command.compromised.isEmpty, !tx.earlier.ignoresCompromisedNodes {
            return try ExposureRules.markExposed(to: command.compromised, &tx)
        }
        var spec = cluster.spec ?? ClusterSpec()
        var command = command
        // A leader of level 3 passes on this field without knowing it, and so does not apply it.
        if tx.store.earlier.lacksAuditTrail { command.auditDays = 0 }
        if tx.store.earlier.lacksAddressPools {
            command.addressPools = []
            command.subnetPrefix = 0
            command.nodePool = ""
        }
        if tx.earlier.lacksDefaultLock { command.defaultLock = nil }
        try spec.applyChange(command)
        if spec.effectiveNodePool != tx.store.nodePool { try PoolRules.checkNodePool(spec.effectiveNodePool, tx.store) }
        if command.concernsPools { try tx.store.addressRules.checkPools(of: spec) }
        let before = cluster.lock ?? LockPolicy()
        var lock = before
        try lock.applyChange(command)
        var wanted = command.rotate.filter([KeyKind.payload, .link, .root, .unlock].contains)
        guard lock.autolock || !wanted.contains(.unlock) else {
            throw Failure(
                .conflict, "cannot rotate because autolock is not turned on",
                try: "conclave swarm update --autolock=true")
        }
        if lock.autolock, lock.epoch == 0, !state.isRotating(.unlock) { wanted.append(.unlock) }
        state.want(wanted)
        // A keyring that an old slot opens may linger on a disk; the log key in it must go too.
        if lock != before || command.rotate.contains(.log) { state.purge = tx.index }
        if lock != before {
            lock.revision = tx.index
            cluster.lock = lock
        }
        cluster.spec = spec
        cluster.keyState = state
        cluster.recommitKeys()
        // Docker's clients read the unlock key between reading the spec and updating it at that revision.
        let receipt = ChangeCluster { $0.seenUnlockEpoch = command.seenUnlockEpoch }
        tx.put(cluster, spec: command != receipt || tx.earlier.revisesSpecOnReceipt)
        return tx.success(cluster.id)
    }

    private static func recordUnlock(of id: NodeID, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard tx.store.cluster?.lock?.noPeerUnlock != true else {
            throw Failure(.denied, "managers of this cluster do not unlock each other")
        }
        guard var node = tx.store.nodes[id], node.role == .manager else {
            throw Failure(.denied, "the node is no longer a manager of this cluster")
        }
        node.unlockedAt = tx.time
        tx.put(node)
        tx.describeLastChange(as: "unlocked")
        return tx.success(id)
    }

}

extension LockPolicy {
    /// Changes how managers lock their keys on disk. Turning autolock off forgets the unlock key and the passphrase.
    ///
    /// - Throws: `Failure` for a passphrase that is malformed or would lock nothing.
    package mutating func applyChange(_ change: ChangeCluster) throws(Failure) {
        autolock = change.autolock ?? autolock
        if let peerUnlock = change.peerUnlock { noPeerUnlock = !peerUnlock }
        if let defaultLock = change.defaultLock { noDefaultLock = !defaultLock }
        if change.removePassphrase { passphrase = nil }
        if let recipient = change.passphrase {
            guard recipient.isValid, !recipient.salt.isEmpty, recipient.encodedSize < 128 else {
                throw Failure(.invalid, "the passphrase's key is malformed")
            }
            guard autolock else {
                throw Failure(.conflict, "a passphrase needs autolock", try: "add --autolock=true")
            }
            passphrase = recipient
        }
        if change.seenUnlockEpoch != 0 {
            // The operator would otherwise keep a key that opens nothing, in place of the one that does.
            guard change.seenUnlockEpoch == epoch else {
                throw Failure(
                    .conflict, "the key above was replaced a moment ago: keep the earlier one for now",
                    try: "conclave swarm unlock-key, once more")
            }
            previousKey = Bytes()
            unseen = false
        }
        if !autolock {
            epoch = 0
            previousKey = Bytes()
            unseen = false
            passphrase = nil
        }
    }
}
