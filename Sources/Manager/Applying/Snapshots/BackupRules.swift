import Model
import Store
import Wire

/// Records what has become of backups and restores. Backups are stored outside the cluster, so without these records
/// `status` could not warn of one that is old or failing.
enum BackupRules {
    /// Each gets a problem of its own after a restore; further ones are reported with the other secrets.
    private static let mostSigningKeys = 32

    /// Notes which tokens and keys a restore brings back. They may have been replaced since the backup, and now work
    /// again.
    static func restoreRecord(of backup: BackupHead, at time: Timestamp, _ store: ReplicatedStore) -> RestoreRecord {
        RestoreRecord {
            $0.taken = backup.taken
            $0.restored = time
            $0.workerToken = store.cluster?.standingToken(.worker)?.handle ?? .none
            $0.managerToken = store.cluster?.standingToken(.manager)?.handle ?? .none
            $0.authorityID = store.authority?.id ?? .none
            $0.authorityVersion = store.authority?.completed ?? 0
            $0.unlockEpoch = store.cluster?.lock.map { $0.autolock ? $0.epoch : 0 } ?? 0
            // No entry carries this record, so it needs no feature level.
            let keys = store.secrets.compactMap { id, secret in store.traits(of: secret).hasTwoRounds ? id : nil }
            $0.signingKeys = Array(keys.prefix(mostSigningKeys))
            $0.namesValues = true
        }
    }

    /// Outdates the backups so far, since their restore would bring back a value that was just revoked.
    static func noteRevocation(of source: Source, _ tx: inout Transaction) {
        guard tx.store.traits(of: source).outdatesBackups else { return }
        tx.editCluster { cluster, at in cluster.revoked = at.index }
    }

    /// The same if `number` is about to replace a value that has leaked.
    static func noticeReplacement(of source: Source, by number: UInt64, _ tx: inout Transaction) {
        guard !tx.earlier.lacksRecoveryKey, let secret = tx.store.versioned(source) as? Secret,
            secret.completed != number, secret.hasLeakedValue, secret.traits.renewal != .inPlace
        else { return }
        tx.editCluster { cluster, at in cluster.revoked = at.index }
    }

    /// Earlier levels did not record where a backup went. Their manual asked for another machine.
    static func assumeStoredElsewhere(_ tx: inout Transaction) {
        guard let stored = tx.store.cluster?.backups?.stored else { return }
        tx.cluster?.backups?.through = stored
        tx.cluster?.backups?.elsewhereThrough = stored
    }

    /// Records the latest backup outcome of each kind, so that anyone can see how old it is.
    static func recordBackup(_ command: NoteBackup, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster else {
            throw Failure(.unavailable, "This node is not part of a swarm").because(.notInCluster)
        }
        var record = cluster.backups ?? BackupRecord()
        if let report = command.automatic, !tx.earlier.lacksRecoveryKey {
            guard report.encodedSize <= StoreLimits.automaticBackupBytes else {
                throw Failure(.invalid, "the report of an automatic backup is too large")
            }
            record.automatic = tx.store.automaticBackups.filter { $0.member != report.member }
            if tx.store.node(of: report.member) != nil { record.automatic.append(report) }
            // Silently, since a change would call for the next backup.
            tx.cluster?.backups = record
            return tx.success(cluster.id)
        }
        switch command.news {
        case .stored:
            record.stored = tx.time
            record.storedIndex = command.index
            record.failed = .zero
            record.failingSince = .zero
            record.failure = ""
            if !tx.earlier.lacksRecoveryKey {
                // A client of the previous release does not say how far its backup goes.
                record.through = min(command.through.unlessZero ?? tx.time, tx.time)
                if !command.isBesideState { record.elsewhereThrough = max(record.elsewhereThrough, record.through) }
            }
        case .rehearsed:
            record.rehearsed = tx.time
            record.restorable = command.taken == .zero ? tx.time : min(command.taken, tx.time)
            record.rehearsedIndex = command.index
        case .failed:
            record.failed = tx.time
            if !tx.earlier.lacksBackupFailureStart { record.failingSince = record.failingSince.unlessZero ?? tx.time }
            record.failure = command.reason.prefix(bytes: Limits.sentenceBytes)
        default: throw Failure(.invalid, "the backup record is of an unknown kind")
        }
        cluster.backups = record
        tx.put(cluster)
        return tx.success(cluster.id)
    }
}

extension Secret {
    /// Whether a compromised node has held the completed version, or it was found in a log.
    var hasLeakedValue: Bool {
        versions.index(ofVersion: completed).map { versions[$0].exposed || !versions[$0].loggedBy.isEmpty } == true
    }
}
