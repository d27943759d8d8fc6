import Bytes
import Model
import Store
import Wire

/// Stores the public half of the recovery key, which a client has made.
///
/// It is part of the lock policy, so each manager gets it with the cluster's keys, and seals its keyring anew.
enum RecoveryKeyRules {
    static func setRecoveryKey(_ given: RecoveryKey, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster, cluster.keyState != nil else {
            throw Failure(.unavailable, "the leader has not listed the cluster's keys yet", try: "again in a second")
        }
        guard given.key.count == 32, given.file.utf8.count <= Limits.sentenceBytes else {
            throw Failure(.invalid, "the recovery key is malformed, or the path of its file is too long")
        }
        let old = tx.store.recoveryKey
        guard old?.key != given.key else { return tx.success(cluster.id) }
        var new = RecoveryKey()
        new.key = given.key.copied()
        new.file = given.file
        new.since = tx.time
        new.isReplacement = old != nil
        // Whoever finds the old key can open the backups so far, and their restore would bring that key back.
        if new.isReplacement { cluster.revoked = tx.index }
        cluster.replaceRecoveryKey(with: new, at: tx.index)
        tx.put(cluster)
        return tx.success(cluster.id)
    }
}

extension Cluster {
    mutating func replaceRecoveryKey(with key: RecoveryKey?, at index: Index) {
        var policy = lock ?? LockPolicy()
        policy.recoveryKey = key
        policy.revision = index
        lock = policy
        // A keyring that the old key opens may linger on a disk; the log key in it must go too.
        keyState?.purge = index
        recommitKeys()
    }
}
