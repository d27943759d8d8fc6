import Model
import Store

extension KeyStatus {
    /// How far the rotations of the cluster's keys have come, by the store.
    package init(_ store: ReplicatedStore) {
        self.init()
        let cluster = store.cluster ?? Cluster()
        let state = cluster.keyState ?? KeyState()
        let lock = cluster.lock ?? LockPolicy()
        rootKey = cluster.rootKey
        rootEpoch = cluster.rootEpoch
        payloadEpoch = cluster.payloadEpoch
        linkEpoch = cluster.linkEpoch
        turning = state.stagedEpoch != 0 || !state.wanted.isEmpty
        oldKeys = cluster.oldKeys
        purge = state.purge
        autolock = lock.autolock
        peerUnlock = lock.autolock && !lock.noPeerUnlock
        noDefaultLock = lock.noDefaultLock
        rootWasUnlocked = state.unlockedRoot != 0 && state.unlockedRoot == rootEpoch
        passphrase = lock.passphrase != nil
        certificateSeconds = cluster.certificateSeconds
        let root = rootEpoch
        let link = linkEpoch
        func isBehind(_ node: NodeCategory) -> Bool {
            !node.isPending && (node.rootEpoch != root || node.linkEpoch != link)
        }
        nodes = store.countNodes { !$0.isPending }
        nodesOnRoot = store.countNodes { !$0.isPending && $0.rootEpoch == root }
        nodesOnLink = store.countNodes { !$0.isPending && $0.linkEpoch == link }
        nodesAway = store.countNodes { isBehind($0) && !$0.isReady }
        let named = Int(min(20, store.countNodes(where: isBehind)))
        store.nodes.scan(from: .none) { _, row in
            if isBehind(NodeCategory(row)) { behind.append(store.shownName(row)) }
            return behind.count < named
        }
    }
}
