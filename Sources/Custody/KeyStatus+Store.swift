import Model
import Store
import Wire

extension KeyStatus {
    /// How far the turns of the cluster's keys have come, by the store.
    package init(_ store: ReplicatedStore) {
        self.init()
        let cluster = store.cluster ?? Cluster()
        let (state, lock) = (cluster.keyState ?? KeyState(), cluster.lock ?? LockPolicy())
        (rootKey, rootEpoch, payloadEpoch, linkEpoch) = (
            cluster.rootKey, cluster.rootEpoch, cluster.payloadEpoch, cluster.linkEpoch
        )
        (turning, oldKeys, purge) = (state.stagedEpoch != 0 || !state.wanted.isEmpty, cluster.oldKeys, state.purge)
        (autolock, peerUnlock, passphrase) = (
            lock.autolock, lock.autolock && !lock.noPeerUnlock, lock.passphrase != nil
        )
        certificateSeconds = cluster.certificateSeconds
        for row in store.allNodes where !row.pending {
            let held = row.confirmedCredential
            let (isOnRoot, isOnLink) = (held.rootEpoch == rootEpoch, held.ticketEpoch == linkEpoch)
            nodes += 1
            if isOnRoot { nodesOnRoot += 1 }
            if isOnLink { nodesOnLink += 1 }
            if isOnRoot, isOnLink { continue }
            if row.status?.state != .ready { nodesAway += 1 }
            if behind.count < 20 { behind.append(store.shownName(row)) }
        }
    }
}
