import Model
import Store

/// The nodes to which a task's data draws it.
struct DataAffinity {
    private(set) var demand = VolumeFinder.Demand.none
    /// Tried first, in order, whatever the spread says.
    private(set) var preferred: [NodeID] = []
    /// Come first among the nodes that the spread leaves equal.
    private(set) var familiar: Set<NodeID> = []
    private(set) var ownVolumes: [String] = []

    init() {}

    /// Notes the node that has fetched the task's image ahead. A node with the task's data takes precedence.
    mutating func addImage(on node: NodeID) { if familiar.isEmpty { familiar = [node] } }

    /// - Parameter claimed: the homes that the plan has given to volumes so far.
    init(
        _ task: StoredTask, _ service: Service, _ slots: ServiceSlots, claimed: [String: Node],
        in store: ReplicatedStore
    ) {
        let (data, finder) = (TaskData(of: task, service), VolumeFinder(store, for: service))
        ownVolumes = data.ownVolumes
        demand = finder.demand(of: ownVolumes)
        // A job, such as a backup, works on other services' data.
        for volume in ownVolumes + (service.kind == .job ? data.sharedVolumes : []) {
            switch finder.locate(volume) {
            case .on(let node): preferred.append(node.id)
            case .several(let nodes): preferred += nodes.map(\.id)
            case .anywhere:
                guard let node = claimed[volume], task.spec?.constraints.allSatisfy({ $0.matches(node) }) == true else {
                    break
                }
                preferred.append(node.id)
                if case .none = demand, service.volumePolicy == .wait, service.kind == .service {
                    demand = .node(node, volume: volume)
                }
            case .onRemoved, .missing: break
            }
        }
        familiar = Set(data.sharedVolumes.flatMap(store.nodes(withVolume:)).map(\.id))
        guard service.kind == .service, let last = slots.lastPlaced[task.slot]?.value.nodeID else { return }
        let hasLocalVolume = data.sharedVolumes.contains { !store.isRemote($0) }
        if hasLocalVolume && slots.staying[last] == nil || data.writesToHost && service.hasOneReplica {
            preferred.append(last)
        } else if data.writesToHost {
            familiar = [last]
        }
    }
}
