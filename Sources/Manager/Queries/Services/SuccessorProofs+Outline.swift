import Meanings
import Model
import SharedRules
import Store
import Wire

// Before a running task is stopped, a node must prove that it could start the successor. That task does not exist yet,
// and the node may never get it, so the node must not learn its variables or secrets. It gets an *outline* instead: a
// task with only the parts to check, which are the image, host paths, devices, ports, networks and data.

extension SuccessorProofs {
    /// As much of a successor as its node must prove.
    func outline(ofSuccessor task: StoredTask, _ status: TaskStatus?, _ service: Service, on node: Node)
        -> StoredTask
    {
        var successor = StoredTask {
            $0.serviceID = service.id
            $0.serviceName = service.name
            $0.slot = task.slot
        }
        successor.id = task.id
        successor.nodeID = node.id
        successor.imageDigest = service.imageDigest
        successor.earlierImage = service.earlierImage(after: task, status) ?? service.fallbackImage
        let spec = service.spec?.task ?? TaskSpec()
        var placeholders = Placeholders(successor, service, on: node)
        let mounts = (spec.program?.mounts ?? []).compactMap { $0.outline(filledBy: &placeholders) }
        successor.spec = TaskSpec { $0.program = ProgramSpec { $0.mounts = mounts } }
        successor.spec?.program?.devices = (spec.program?.devices ?? []).filter { PlaceName($0.source).isPath }
        successor.ports = spec.hostPorts(besides: node.id == task.nodeID ? task.ports : [])
        // Without the guard, a deployer could plant a link and learn from the proof whether its target exists.
        successor.bindGuard = store.bindGuards.bindGuard(of: successor)
        addData(to: &successor, of: service, on: node)
        guard let container = spec.container else { return successor }
        successor.spec?.container = ContainerSpec {
            $0.image = container.image
            $0.lookup = container.lookup
        }
        successor.spec?.container?.neverPulls = container.neverPulls
        successor.mayPassOn = mayPassOnSuccessor(of: task, service)
        let joined = node.id == task.nodeID ? task.networks.compactMap(\.network?.id) : []
        successor.networks = store.networkReach.networks(of: spec).filter { !joined.contains($0.id) }.map { network in
            TaskNetwork { $0.network = network.forNodes }
        }
        return successor
    }

    /// Adds the data that the node checks before a start, since its last report may be seconds old (M1).
    private func addData(to successor: inout StoredTask, of service: Service, on node: Node) {
        guard service.hasMounts else { return }
        var whole = successor
        whole.spec = service.spec?.task
        whole.desired = .running
        successor.places = store.taskPlaces.expectedPlaces(of: whole).filter { place in
            let home = store.volumeHomes[CompositeKey(place.name, service.name)].flatMap(store.node(at:))
            return place.identity != 0 && home?.id == node.id && service.waitsForData
        }
        let rules = store.taskPlaces.volumeRules(of: whole, TaskPlaces.VolumeTraits())
        if rules?.shares.isEmpty == false || rules?.needed.isEmpty == false { successor.volumeRules = rules }
    }

    /// Whether a node with the wrong processor for the image may leave the successor to another node. One that must
    /// stay with its data can't be passed on, so such an image fails its proof.
    private func mayPassOnSuccessor(of task: StoredTask, _ service: Service) -> Bool {
        guard task.slot > 0, store.dataPlaces.data(at: task.slot, of: service).ownPlaces.isEmpty,
            store.suitsSeveralProcessors(service)
        else {
            return false
        }
        return VolumeFinder(store, for: service).demand(at: task.slot, for: service.spec?.task).node == nil
    }
}

extension StoredTask {
    /// For a successor's outline: whether its node has anything to prove besides the image.
    var hasNeedsToProve: Bool {
        let program = spec?.program ?? ProgramSpec()
        let hasData = !places.isEmpty || volumeRules != nil
        return hasData || !program.mounts.isEmpty || !program.devices.isEmpty || !ports.isEmpty || !networks.isEmpty
    }
}

extension TaskSpec {
    /// The ports that a task needs on its own node. A number that the cluster chooses is not known before the start.
    ///
    /// - Parameter held: the ports that the node holds for the predecessor.
    fileprivate func hostPorts(besides held: [PortConfig]) -> [PortConfig] {
        guard publishesPorts else { return [] }
        return ports.filter { $0.isHostMode && $0.published != 0 && !held.contains(where: $0.collides) }
    }
}

extension Mount {
    /// As much of the mount as names a path of the host; `nil`: it has none that can be checked beforehand.
    fileprivate func outline(filledBy placeholders: inout Placeholders) -> Mount? {
        guard storage == .host, let name = Self.fillEarly(source, &placeholders) else { return nil }
        var outline = Mount()
        outline.type = type
        outline.source = name
        outline.readOnly = readOnly
        guard type == .volume else { return outline }
        guard let device = Self.fillEarly(volumeOptions["device"] ?? "", &placeholders) else { return nil }
        outline.volumeOptions["device"] = device
        // The other options may hold a password.
        outline.volumeOptions["o"] = "bind"
        return outline
    }

    /// A socket may be replaced by a gateway, and a text with the task's ID is not known yet.
    private static func fillEarly(_ text: String, _ placeholders: inout Placeholders) -> String? {
        guard !text.hasSuffix(".sock"), !text.contains(".Task.ID"), !text.contains(".Task.Name") else { return nil }
        return try? placeholders.fill(text, "")
    }
}
