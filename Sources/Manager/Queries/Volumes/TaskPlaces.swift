import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// Works out what a node is told about a task's data.
///
/// The leader chooses a node by reports that may be seconds old, and a disk can vanish in that time. So the node checks
/// again just before the start: that each *place* (a named volume or a writable folder) holds the expected data, and
/// that the network shares and unnamed volumes are there. It also learns which unnamed volumes to keep.
package struct TaskPlaces {
    let store: ReplicatedStore

    /// A task's own places, each with the *identity* that its node must find: a number that tells the data from
    /// anything else of that name; 0: any will do.
    package func expectedPlaces(of task: StoredTask) -> [PlaceFacts] {
        guard let service = serviceWithMounts(of: task) else { return [] }
        return store.dataPlaces.data(of: task, service).ownPlaces.map { place in
            let home =
                store.dataPlaces.isRemote(place) || service.shares.contains(place)
                ? nil : store.volumeHomes[CompositeKey(place, service.name)]
            return PlaceFacts {
                $0.name = place
                $0.identity = home?.identity ?? 0
            }
        }
    }

    /// Whether a task got its node before the cluster was restored from a backup or recovered, and needs a place whose node
    /// has not been confirmed since. The data may have moved after the backup was taken, so the task must not start there.
    package func predatesDoubt(_ task: StoredTask) -> Bool {
        guard store.wasRecreated, let service = serviceWithMounts(of: task), service.waitsForData else { return false }
        return store.dataPlaces.data(of: task, service).ownPlaces.contains { place in
            task.meta?.revision ?? .zero < store.volumeHomes[CompositeKey(place, service.name)]?.doubtedAt
                ?? .zero
        }
    }

    /// The facts about a task's service that decide which of its unnamed volumes are kept, and that may change while it
    /// runs.
    package struct VolumeTraits: Equatable, Sendable {
        /// Whether it is a container, and one of several replicas.
        package var hasPeers = false
        /// `nil`: the task is no replica's container.
        package var rules: VolumeRules?
        package init() {}
    }

    package func volumeTraits(of task: StoredTask) -> VolumeTraits {
        var traits = VolumeTraits()
        guard task.slot > 0, task.spec?.container != nil, let service = store.services.shared(task.serviceID) else {
            return traits
        }
        traits.hasPeers = !service.value.hasOneReplica || hasOtherPlacedSlot(task)
        traits.rules = service.value.volumeRules
        return traits
    }

    /// Only a service's single replica gets unnamed volumes that are kept. Just after scaling down to one, several tasks
    /// still have nodes, and none of them may count as that replica until the planner has stopped the others.
    private func hasOtherPlacedSlot(_ task: StoredTask) -> Bool {
        var isFound = false
        store.indexes.tasks.byService.scan(from: CompositeKey(task.serviceID, TaskID.none)) { key, _ in
            guard key.first == task.serviceID else { return false }
            isFound = store.tasks.shared(key.second).map { $0.value.isPlaced && $0.value.slot != task.slot } == true
            return !isFound
        }
        return isFound
    }

    /// The rules for a task's node: those of its traits, and what the node checks before the start.
    package func volumeRules(of task: StoredTask, _ traits: VolumeTraits) -> VolumeRules? {
        let hasMounts = task.spec?.program?.mounts.isEmpty == false
        guard task.isActive, hasMounts || store.indexes.services.withKeptVolumes[task.serviceID] != nil,
            let service = store.services[task.serviceID]
        else { return traits.rules }
        var rules = traits.rules ?? service.volumeRules
        let kept = KeptVolumes(of: service, in: store)
        rules.shares = VolumeFinder(store, for: service).requiredShares(of: task.spec)
        rules.needed = kept.needed(
            at: task.slot, on: task.nodeID, around: store.dataPlaces.data(of: task, service).ownPlaces)
        rules.notice = kept.left(at: task.slot, forNode: task.nodeID).prefix(2).map(\.leftNotice.printable)
            .joined(separator: "; ")
        return rules
    }

    private func serviceWithMounts(of task: StoredTask) -> Service? {
        task.spec?.program?.mounts.isEmpty == false ? store.services[task.serviceID] : nil
    }
}

extension ReplicatedStore {
    package var taskPlaces: TaskPlaces { TaskPlaces(store: self) }
}
