import Model
import Store

/// Rotates the cluster's keys when a manager has locked its disk, since earlier copies of that disk hold the present ones.
///
/// The root stays, because replacing it changes the join tokens. `status` advises that instead.
enum LockRules {
    static func noticeLock(of node: inout Node, _ tx: inout Transaction) {
        guard !tx.earlier.lacksDefaultLock, node.role == .manager, let lock = node.description?.lock, lock.isLocked,
            lock.since != .zero, lock.since != node.lockedSince, var cluster = tx.store.cluster
        else { return }
        node.lockedSince = lock.since
        // A manager that joins a locked cluster has the root for the seconds until it finds an opener.
        let id = node.id
        let isFirst = !tx.store.memberRows.contains { $0.id != id && isLocked($0) }
        let root = cluster.rootEpoch
        if isFirst, !tx.store.secrets.isEmpty { cluster.keyState?.unlockedRoot = root }
        // With another link key, the workers could not return to a second restore, if the first took the wrong backup.
        let wasJustRestored = cluster.recreated != .zero && tx.time < cluster.recreated.adding(milliseconds: 600_000)
        cluster.keyState?.want(wasJustRestored ? [.payload] : [.payload, .link])
        cluster.keyState?.purge = tx.index
        tx.put(cluster)
    }

    private static func isLocked(_ node: Node) -> Bool { node.description?.lock?.isLocked == true }
}
