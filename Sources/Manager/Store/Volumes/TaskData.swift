import Model
import Wire

/// The data that a task keeps on its node's disk.
package struct TaskData {
    /// The local volumes that belong to this one task: its service has one replica, or their names depend on the slot.
    package private(set) var ownVolumes: [String] = []
    /// The local volumes that the service's other tasks name too.
    package private(set) var sharedVolumes: [String] = []
    /// Whether it writes to a path of its host.
    package private(set) var writesToHost = false
    package private(set) var hasSlotVolumes = false

    /// - Parameter spec: the task's own, which may be older than the service's.
    package init(_ spec: TaskSpec?, slot: UInt64, of service: Service) {
        for mount in spec?.program?.mounts ?? [] where mount.storage != .elsewhere {
            guard mount.storage == .localVolume, let name = Self.name(of: mount, slot: slot, service) else {
                writesToHost = writesToHost || !mount.readOnly
                continue
            }
            let isOfSlot = name != Self.name(of: mount, slot: slot &+ 1, service)
            hasSlotVolumes = hasSlotVolumes || isOfSlot
            guard !ownVolumes.contains(name), !sharedVolumes.contains(name) else { continue }
            let isOwn = slot > 0 && service.kind == .service && (isOfSlot || service.hasOneReplica)
            if isOwn { ownVolumes.append(name) } else { sharedVolumes.append(name) }
        }
    }

    package init(of task: StoredTask, _ service: Service) { self.init(task.spec, slot: task.slot, of: service) }

    /// `nil`: the name depends on the node or on the task's ID, so no successor elsewhere has the same.
    private static func name(of mount: Mount, slot: UInt64, _ service: Service) -> String? {
        guard Placeholders.isTemplate(mount.source) else { return mount.source }
        let names = [UInt64(1), 2].map { sample -> String? in
            var task = StoredTask()
            (task.id, task.nodeID) = (TaskID(high: sample, low: sample), NodeID(high: sample, low: sample))
            (task.serviceID, task.serviceName, task.slot) = (service.id, service.name, max(slot, 1))
            var placeholders = Placeholders(task, service, on: Node { $0.name = "node\(sample)" })
            return try? placeholders.fill(mount.source, "")
        }
        return names[0] == names[1] && names[0].map(Names.isVolume) == true ? names[0] : nil
    }
}

extension Service {
    /// Also true while it is scaled to zero.
    package var hasOneReplica: Bool { spec?.replicated.map { $0.replicas <= 1 } ?? false }

    /// Whether the spec has a mount that may tie a task to a node.
    package var hasMounts: Bool { spec?.task?.program?.mounts.isEmpty == false }
}

extension ReplicatedStore {
    /// The data of each slot that a service has, or will get first; once if all slots name the same volumes.
    package func slotData(of service: Service) -> [TaskData] {
        guard service.hasMounts else { return [] }
        let first = TaskData(service.spec?.task, slot: service.spec?.global == nil ? 1 : 0, of: service)
        guard first.hasSlotVolumes else { return [first] }
        let slots = Set(sharedTasks(of: service.id).filter { $0.value.desired != .remove }.map(\.value.slot))
        let wanted = min(service.spec?.replicated?.replicas ?? 1, StoreLimits.shownSlots)
        return (slots.isEmpty ? Array(1...max(1, wanted)) : slots.sorted()).map {
            TaskData(service.spec?.task, slot: $0, of: service)
        }
    }
}
