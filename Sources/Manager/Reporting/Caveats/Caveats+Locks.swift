import Meanings
import Model
import Queries
import SharedRules
import Store

extension Caveats {
    /// Names the managers whose last opener was this node, which a command has removed or reported as compromised.
    func lockCaveats(ofNode id: NodeID) -> [String] {
        func isDismissed(_ node: NodeID) -> Bool { store.node(node)?.isCompromised != false }
        guard isDismissed(id) else { return [] }
        return store.memberRows.compactMap { manager in
            guard let lock = manager.description?.lock, lock.isLocked, !lock.tpm,
                case let holders = lock.pairedHolders.map(\.nodeID), holders.contains(id),
                holders.allSatisfy(isDismissed)
            else { return nil }
            let name = store.shownName(manager)
            return ReplicatedStore.isReady(manager)
                ? NodeLock.lossOfLastOpener(of: name)
                : "\(name) is down and has no other opener, so it may need the recovery key when it starts"
        }
    }
}
