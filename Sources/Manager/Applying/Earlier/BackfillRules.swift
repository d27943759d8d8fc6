import Bytes
import Model
import SharedRules
import Store
import Wire

/// Fills in the records that earlier levels did not keep, for a cluster that leaves those levels.
///
/// `LevelRules` says when each function runs. Logs hold the entries that ran them, so their results must never change
/// (S1).
enum BackfillRules {
    // MARK: - Levels 6 to 11

    /// Earlier levels did not record which entry rotated a key, but each rotation asked for a purge.
    static func dateKeyTurn(of cluster: inout Cluster) {
        guard max(cluster.linkEpoch, cluster.rootEpoch) > 1, let purge = cluster.keyState?.purge else { return }
        cluster.keyState?.turned = purge
    }

    /// Gives the objects of earlier levels their field and Docker's label. No revision changes, so no task is replaced.
    static func fillStackFields(_ tx: inout Transaction) {
        for var service in tx.store.services.values {
            let stack = service.labelledStack
            service.meta?.stack = stack
            service.spec?.labels.setStack(stack)
            service.previousSpec?.labels.setStack(stack)
            tx.putSilently(service)
        }
        for var secret in tx.store.secrets.values {
            let stack = secret.labelledStack
            secret.meta?.stack = stack
            secret.spec?.labels.setStack(stack)
            tx.putSilently(secret)
        }
        for var config in tx.store.configs.values {
            let stack = config.labelledStack
            config.meta?.stack = stack
            config.spec?.labels.setStack(stack)
            tx.putSilently(config)
        }
    }

    /// Moves the next ordinal past those that earlier levels may have given out. They always gave the lowest free one,
    /// and at most one in each entry, so the entry's index is a bound.
    static func skipEarlierOrdinals(_ tx: inout Transaction) {
        tx.setNextOrdinal(UInt32(min(tx.index.rawValue, UInt64(StoreLimits.userOrdinals / 2))))
    }

    /// Gives each former manager a time at which its access ended. Earlier levels did not record it, so all that is
    /// known is that it was before this entry.
    static func dateFormerManagers(_ tx: inout Transaction) {
        let end = AccountRules.endOfAccess(tx)
        for var exposure in tx.store.exposures(of: .none) {
            exposure.managerUntil = end
            tx.putSilently(exposure)
        }
        for node in tx.store.nodes.values where node.wasManager && node.role != .manager {
            ExposureRules.recordFormerManager(node, until: end, &tx)
        }
    }

    // MARK: - Level 12

    /// Records what the stored tasks have used, the oldest task first.
    static func recordUsesOfTasks(_ tx: inout Transaction) {
        for task in tx.store.tasks.values.sorted(by: { $0.meta?.created ?? .zero < $1.meta?.created ?? .zero }) {
            tx.recordPastUses(of: task)
        }
    }

    /// Fills in the drivers' authors. Earlier levels recorded them only in the audit trail,
    /// which does not tell settings from other updates, so every user who created or updated the secret counts.
    static func findAuthorsInAudit(_ tx: inout Transaction) {
        guard !tx.store.users.isEmpty, !tx.store.programNames.isEmpty else { return }
        let byName = Dictionary(grouping: tx.store.users.values, by: \.name)
        var read = ReadAudit()
        while let records = tx.store.audit.records(read), let last = records.last {
            for record in records
            where record.refusal == 0 && ["secret.create", "secret.update"].contains(record.action) {
                let named = byName[String(record.actor.prefix { $0 != "@" })] ?? []
                guard let user = named.filter({ $0.created <= record.time }).max(by: { $0.created < $1.created }),
                    var secret = tx.store.secret(named: record.name), secret.id.bytes == record.id,
                    secret.hasChosenSettings
                else { continue }
                secret.addAuthor(user)
                tx.putSilently(secret)
            }
            read.after = last.sequence
        }
    }

    /// Begins the removals of the users that were removed below level 12, which did not follow what they had left.
    static func beginEarlierRemovals(_ tx: inout Transaction) {
        for var user in tx.store.users.values where user.removed != .zero {
            user.markRemoved(at: user.removed, endingAt: user.removed, by: tx.index)
            tx.putSilently(user)
        }
    }

    // MARK: - Level 13

    /// Copies into the services what the nodes have reported about their data.
    static func beginKeptData(_ tx: inout Transaction) {
        for var node in tx.store.allNodes {
            // A backup of an earlier release is restored at its own level, and its nodes may have reported since.
            AwaitedNodeRules.noticeAnswer(of: &node, after: node)
            tx.putSilently(node)
            KeptDataRules.noticeKeptData(of: node, after: Node(), &tx)
        }
    }

    /// Ends the permits that expired before level 13. They begin no `Removal`, so the upgrade leaves the operator no
    /// new work.
    static func endEarlierPermits(_ tx: inout Transaction) {
        for var user in tx.store.users.values where user.permits.contains(where: { $0.expires.hasPassed(at: tx.time) })
        {
            user.endExpiredPermits(at: tx.time, by: .zero)
            tx.putSilently(user)
        }
    }
}
