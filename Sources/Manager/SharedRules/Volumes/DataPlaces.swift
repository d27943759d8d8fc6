import Model
import Store
import Wire

/// Tells which places a service uses, and what the nodes have reported about them.
///
/// A *place* is a named volume or a writable bind-mounted folder. Its data is on one node's disk, so the cluster must
/// know a service's places to keep each task with its data. A *share* looks like a place, but is on a network file
/// system. `TaskData` reads one spec; this type adds what only the store knows.
package struct DataPlaces {
    let store: ReplicatedStore

    /// What a home records when the task runs on this node: the node, and a hash of the constraints that led there. The
    /// hash later tells whether the service's owner has changed the constraints, or the node has lost a label.
    package static func homeNode(of task: StoredTask, _ service: Service, on node: Node) -> VolumePlace {
        let suits = service.spec?.task?.allows(node) == true
        return VolumePlace {
            $0.nodeID = node.id
            $0.nodeName = node.name
            $0.constraints = (suits ? service.spec?.task : task.spec).constraintsHash
        }
    }

    /// Whether nodes report the volume as network storage, and none has it on its own disk. The spec of an external
    /// volume does not tell that.
    package func isRemote(_ volume: String) -> Bool {
        store.indexes.nodes.remoteVolumes[volume] != nil && !hasHolder(volume)
    }

    /// Whether any node reports data in the volume on its own disk.
    package func hasHolder(_ volume: String) -> Bool {
        !store.indexes.nodes.byVolume.secondKeys(of: volume, from: NodeID.none).isEmpty
    }

    /// Whether a kept volume (an unnamed one that goes from task to task) is within reach: its node is ready, and still
    /// has it.
    package func isAtHand(_ record: KeptVolume) -> Bool {
        !record.isMissing && store.nodes[record.holder?.nodeID ?? .none].map(ReplicatedStore.isReady) == true
    }

    package func data(of task: StoredTask, _ service: Service) -> TaskData {
        TaskData(task.spec, slot: task.slot, of: service, earlier: store.earlier)
    }

    /// The data of a task that is made from the service's present spec.
    package func data(at slot: UInt64, of service: Service) -> TaskData {
        TaskData(service.spec?.task, slot: slot, of: service, earlier: store.earlier)
    }

    /// The places and other paths that the nodes must examine and report on for this service. They include those of an
    /// earlier spec whose tasks may still run.
    package func watchedPlaces(of service: Service) -> [String] {
        guard !store.earlier.lacksPlaceFacts, service.kind == .service, let mode = service.spec?.replicated else {
            return creationPaths(of: service) + service.shares
        }
        var earlier = service
        earlier.spec = service.isBeingUpdated ? service.previousSpec : nil
        let places = [service, service.whileHeld, earlier].compactMap(\.self).filter(\.hasMounts).flatMap { version in
            let slots = data(at: 1, of: version).hasSlotVolumes ? min(mode.replicas, StoreLimits.watchedSlots) : 1
            return (1...max(1, slots)).flatMap { data(at: $0, of: version).ownPlaces }
        }
        return places + creationPaths(of: service) + service.shares
    }

    /// The data of each slot that a service has, or will get first; once if all slots name the same volumes.
    package func slotData(of service: Service) -> [TaskData] {
        guard service.hasMounts else { return [] }
        let first = data(at: service.spec?.global == nil ? 1 : 0, of: service)
        guard first.hasSlotVolumes else { return [first] }
        let slots = Set(store.sharedTasks(of: service.id).filter { $0.value.desired != .remove }.map(\.value.slot))
        let wanted = min(service.spec?.replicated?.replicas ?? 1, StoreLimits.shownSlots)
        return (slots.isEmpty ? Array(1...max(1, wanted)) : slots.sorted()).map { data(at: $0, of: service) }
    }

    /// The missing bind sources that a service may create because it has never worked yet, followed by the stack's
    /// folder, which a node must have for that.
    package func creationPaths(of service: Service) -> [String] {
        guard let origin = service.origin, !origin.creatableSources.isEmpty, hasNeverWorked(service) else { return [] }
        return origin.creatableSources + [origin.folder]
    }

    /// Those of the creatable sources that no node has, and that no confirmed home of a present service records. A
    /// task's node would have to create them.
    package func missingSources(of service: Service) -> [String] {
        creationPaths(of: service).dropLast().filter { source in
            !store.nodes.contains { $1.hasPlace(source) }
                && store.volumeHomes.rows(under: source).allSatisfy { $0.claimedBy != .none || $0.isLeft || $0.isOpen }
        }
    }

    /// Whether the service is still at its first start: neither of its specs has worked or, for a job, no task has
    /// started.
    func hasNeverWorked(_ service: Service) -> Bool {
        guard service.kind == .job else {
            let hasNoWorkingPrevious = service.previousSpec == nil || service.previousIsUnproven
            return service.isUnproven && hasNoWorkingPrevious
        }
        return store.sharedTasks(of: service.id).allSatisfy { $0.value.status?.started ?? .zero == .zero }
    }
}

extension ReplicatedStore {
    package var dataPlaces: DataPlaces { DataPlaces(store: self) }
}
