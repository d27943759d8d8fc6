import Model
import SharedRules
import Store

// A *home* records which node has a volume's data. It is only claimed when a task gets its node, and it may be missing
// or out of date, as after an upgrade. The leader asks here whether a running task's homes must be recorded again.

extension ReplicatedStore {
    /// Whether the recorded homes of a running task's volumes do not match its node, as after an upgrade or scaling
    /// down.
    ///
    /// - Parameter isUsed: whether another task of the service uses a volume on a node.
    package func lacksHomes(_ task: StoredTask, of service: Service, isUsed: (String, NodeID) -> Bool) -> Bool {
        guard let node = nodes[task.nodeID] else { return false }
        return dataPlaces.data(of: task, service).ownPlaces.contains { volume in
            guard let home = volumeHomes[CompositeKey(volume, service.name)] else {
                return volumeHomes.count < StoreLimits.volumeHomes
            }
            guard home.place?.nodeID == node.id else { return !isUsed(volume, home.place?.nodeID ?? .none) }
            let needsConfirming = home.isLeft || home.doubtedAt != .zero
            if home.claimedBy != .none || needsConfirming { return true }
            return home.place != DataPlaces.homeNode(of: task, service, on: node)
                && VolumeFinder(self, for: service).suits(node)
        }
    }
}
