import Model
import Wire

/// Sorts a task's mounts by whether their data ties the task to one node.
///
/// A *place* is a local named volume or the source of a writable bind mount. A place that belongs to
/// one task alone draws that task's successors to its node, as does `db` for a single replica, or `db-{{.Task.Slot}}`
/// for each of several. A place that several tasks name draws none of them.
package struct TaskData {
    /// The places that belong to this one task: its service has one replica, or their names depend on the slot.
    package private(set) var ownPlaces: [String] = []
    /// The local volumes that the service's other tasks name too, and the places of a job.
    package private(set) var sharedPlaces: [String] = []
    /// Whether the task writes to a path of its host.
    package private(set) var writesToHost = false
    /// Whether the name of some place depends on the slot.
    package private(set) var hasSlotVolumes = false

    /// - Parameter spec: the task's own, which may be older than the service's.
    package init(_ spec: TaskSpec?, slot: UInt64, of service: Service, earlier: EarlierRules = .none) {
        for mount in spec?.program?.mounts ?? [] where mount.storage != .elsewhere {
            let isPath = mount.storage == .host
            let canHaveHome = !(isPath && earlier.lacksPathHomes)
            guard canHaveHome, let name = Self.name(of: mount, slot: slot, service) else {
                writesToHost = writesToHost || !mount.readOnly
                continue
            }
            writesToHost = writesToHost || isPath
            let isOfSlot = name != Self.name(of: mount, slot: slot &+ 1, service)
            hasSlotVolumes = hasSlotVolumes || isOfSlot
            guard !ownPlaces.contains(name), !sharedPlaces.contains(name) else { continue }
            if slot > 0, service.kind == .service, isOfSlot || service.hasOneReplica {
                ownPlaces.append(name)
            } else if !isPath || service.kind == .job {
                sharedPlaces.append(name)
            }
        }
    }

    /// The name of the mount's place, with placeholders filled in. `nil`: the mount is no place, or its name depends on
    /// the node or on the task's ID, so that no successor elsewhere has the same. Filling it in for two sample tasks
    /// shows that.
    private static func name(of mount: Mount, slot: UInt64, _ service: Service) -> String? {
        guard Placeholders.isTemplate(mount.source) else { return mount.place }
        let names = [UInt64(1), 2].map { sample -> String? in
            var task = StoredTask()
            task.id = TaskID(high: sample, low: sample)
            task.nodeID = NodeID(high: sample, low: sample)
            task.serviceID = service.id
            task.serviceName = service.name
            task.slot = max(slot, 1)
            var placeholders = Placeholders(task, service, on: Node { $0.name = "node\(sample)" })
            return try? placeholders.fill(mount.source, "")
        }
        guard let name = names[0], name == names[1], mount.type == .bind || Names.isVolume(name) else { return nil }
        var filled = mount
        filled.source = name
        return filled.place
    }
}

extension TaskSpec {
    /// The places of its mounts that have the same name for all tasks.
    package var plainPlaces: [String] {
        (program?.mounts ?? []).filter { !Placeholders.isTemplate($0.source) }.compactMap(\.place)
    }
}

extension Service {
    /// Whether the spec has a mount that may tie a task to a node.
    package var hasMounts: Bool { spec?.task?.program?.mounts.isEmpty == false }
}
