import Bytes
import Model
import Store
import Wire

extension ReplicatedStore {
    /// Makes the store the beginning of another log, whose only voter is `manager`: `proto/README.md`, "Backup".
    ///
    /// Other managers are removed with their tasks, as by `RemoveNode`; workers, tokens, services and secrets stay. A
    /// manager that already has a row keeps its spec.
    ///
    /// Bug: `canForceNewCluster` does not hold.
    ///
    /// - Parameters:
    ///   - backup: the backup that the store was read from, whose own record names the backup before it.
    ///   - key: the public half of the key that has opened the backup.
    package mutating func forceNewCluster(
        with manager: Node, from backup: BackupHead? = nil, openedBy key: Bytes = Bytes(), at time: Timestamp
    ) {
        let context = ApplyContext(index: nextBootstrapIndex, time: time)
        let through = self.time
        transact(context) { tx in
            RecreationRules.recreate(with: manager, from: backup, &tx)
            if backup != nil { RecreationRules.noteRestoredBackup(through: through, openedBy: key, &tx) }
        }
    }
}

/// Turns a backup, or the store of a manager that has lost its quorum, into the first state of a cluster with one
/// manager.
///
/// Tokens and keys stay, so that the workers can reconnect. But the state may be older than what has happened since, so
/// the rest is doubted: users are suspended, ready nodes count as unheard, and each node must report its data again.
enum RecreationRules {
    /// The backup's recovery key may have been lost or replaced since. So it counts only if it has opened the backup.
    static func noteRestoredBackup(through: Timestamp, openedBy key: Bytes, _ tx: inout Transaction) {
        if tx.store.earlier.lacksRecoveryKey { return }
        tx.cluster?.backups?.through = through
        tx.cluster?.backups?.elsewhereThrough = through
        guard let restored = tx.store.recoveryKey, restored.key != key else { return }
        tx.editCluster { cluster, at in cluster.replaceRecoveryKey(with: nil, at: at.index) }
    }

    static func recreate(with manager: Node, from backup: BackupHead?, _ tx: inout Transaction) {
        let time = tx.time
        let founder = manager.member
        let epoch = tx.store.nextCertificateEpoch
        let last = tx.store.cluster?.lastMember ?? .none
        let isNew = founder > last && !ReplicatedStore.areOfSameBootstrap(founder, last)
        precondition(tx.store.canForceNewCluster && isNew, "S4: member \(founder) begins a cluster")
        tx.setPosition(index: tx.index, term: Term(tx.store.term.rawValue + 1))
        // The removals below are not departures: tokens and keys stay, so that the workers can reconnect.
        guard var cluster = tx.store.cluster else { return }
        AwaitedNodeRules.awaitAllNodes(&tx)
        if let backup { cluster.restore = BackupRules.restoreRecord(of: backup, at: time, tx.store) }
        // No row counts as a member while the old managers are removed, whatever member ID it claims.
        tx.setConfiguration(Configuration())
        for node in tx.store.allNodes where node.id != manager.id && node.member != .none {
            let command = RemoveNode {
                $0.id = node.id
                $0.force = true
            }
            do throws(Failure) { _ = try NodeRules.removeNode(command, &tx) } catch {
                preconditionFailure("S4: node \(node.id) can't be removed: \(error.message)")
            }
        }
        tx.setConfiguration(Configuration(voters: [founder]))
        for var node in tx.store.allNodes where node.id != manager.id {
            node.restored = true
            if node.status?.state == .ready { node.status = .unheard(since: time) }
            tx.putSilently(node)
        }
        AccountRules.suspendUsers(&tx)
        HomeRules.doubtHomes(&tx)
        SavedLoginRules.doubtAllClients(&tx)
        cluster.absentNodes = (tx.store.cluster?.absentNodes ?? []).filter { $0.name.folded != manager.name.folded }
        cluster.recreated = time
        cluster.lastMember = founder
        cluster.managersRevision = tx.store.index
        cluster.certificateEpoch = epoch
        cluster.issuingKeys = []
        cluster.acceptances.removeAll { $0.code == ProblemCode.valueUnknown.rawValue }
        if let backup {
            var record = cluster.backups ?? BackupRecord()
            record.stored = backup.taken
            record.storedIndex = backup.index
            cluster.backups = record
            cluster.acceptances.removeAll { $0.code == ProblemCode.credentialRevived.rawValue }
            RotationRules.warnOfRestoredCredentials(&tx)
        }
        // The old cluster may have gone on to stage keys, which this manager may hold.
        cluster.keyState?.lastEpoch += 1 << 16
        tx.put(cluster)
        var row = manager
        row.awaitReport(after: tx.store.index)
        if let old = tx.store.nodes[manager.id] {
            row.spec = old.spec
            row.spec?.role = .manager
            row.description = old.description
            row.accepted = old.accepted
            row.meta = old.meta
            // Without a status the node would lose its tasks of global services before its agent has registered.
            if old.status?.mayHoldLease == true { row.status = .unheard(since: time) }
            row.networkNumber = old.networkNumber
            row.lockedSince = old.lockedSince
        }
        if row.networkNumber == 0, !tx.store.earlier.lacksNodeNumbers {
            row.networkNumber = ConnectionRules.freeNetworkNumber(for: row.id, tx.store)
        }
        tx.put(row, spec: true)
        AuditRules.append([AuditRecord("cluster.recreate", tx.context, detail: "on \(manager.name)")], &tx)
        var hash = RollingHash(tx.store.stateHash)
        hash.fold(tx.store.index.rawValue)
        tx.setStateHash(hash.value)
        tx.forgetChanges()
    }
}
