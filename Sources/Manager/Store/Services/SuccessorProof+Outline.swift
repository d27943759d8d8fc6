import Model
import Wire

extension ReplicatedStore {
    /// As much of a successor as its node must prove.
    func outline(ofSuccessor task: StoredTask, _ status: TaskStatus?, _ service: Service, on node: Node)
        -> StoredTask
    {
        var successor = StoredTask { ($0.serviceID, $0.serviceName, $0.slot) = (service.id, service.name, task.slot) }
        (successor.id, successor.nodeID, successor.imageDigest) = (task.id, node.id, service.imageDigest)
        successor.earlierImage = service.earlierImage(after: task, status) ?? service.fallbackImage
        let spec = service.spec?.task ?? TaskSpec()
        var placeholders = Placeholders(successor, service, on: node)
        // A socket's source may be replaced by a gateway, and a path with the task's ID is not known yet.
        let binds = (spec.program?.mounts ?? []).filter {
            $0.type == .bind && !$0.source.hasSuffix(".sock") && !$0.source.contains(".Task.ID")
                && !$0.source.contains(".Task.Name")
        }
        let mounts = binds.compactMap { try? placeholders.fill($0.source, "") }.map { source in
            Mount { ($0.type, $0.source) = (.bind, source) }
        }
        successor.spec = TaskSpec { $0.program = ProgramSpec { $0.mounts = mounts } }
        guard let container = spec.container else { return successor }
        successor.spec?.container = ContainerSpec { ($0.image, $0.lookup) = (container.image, container.lookup) }
        successor.spec?.container?.neverPulls = container.neverPulls
        // A successor that must stay with its data can't be passed on, so a pull that lacks its platform fails the proof.
        if task.mayPassOn, data(at: task.slot, of: service).ownPlaces.isEmpty {
            successor.mayPassOn = suitsSeveralProcessors(spec)
        }
        let joined = node.id == task.nodeID ? task.networks.compactMap(\.network?.id) : []
        successor.networks = networks(of: spec).filter { !joined.contains($0.id) }.map { network in
            TaskNetwork { $0.network = network.forNodes }
        }
        return successor
    }
}
