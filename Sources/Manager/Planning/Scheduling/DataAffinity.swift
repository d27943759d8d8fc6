import Meanings
import Model
import Queries
import SharedRules
import Store

/// Tells the scheduler on which nodes a task would find its data.
///
/// A database that is restarted on another node would start with an empty volume. So a task may be bound to one node
/// (`demand`), may try some nodes first (`preferred`), or may only favour some when all else is equal (`familiar`). A
/// *place* is a named volume or a writable bind-mounted folder, and its *home* is the node on which it was last used.
struct DataAffinity {
    /// The node that the task must get, or the reason why it must wait.
    private(set) var demand = VolumeFinder.Demand.none
    /// The nodes that are tried first, in order, even if that spreads the replicas unevenly.
    private(set) var preferred: [NodeID] = []
    /// The nodes that win among those with equally many of the service's tasks.
    private(set) var familiar: Set<NodeID> = []
    /// The places that belong to this task, whose home becomes the node that it gets.
    private(set) var ownPlaces: [String] = []

    init() {}

    /// Prefers a node, such as one that has proved that it can start the task. The nodes with the task's data still
    /// come first.
    mutating func preferNode(_ node: NodeID) { preferred.append(node) }

    /// Favours the node on which the task's bind mounts are now. The same path may have other files on another node, so
    /// the task moves only if that spreads the replicas better.
    mutating func addMountedFolders(on node: NodeID) {
        if familiar.isEmpty || familiar.contains(node) { familiar = [node] }
    }

    /// Prefers the node on which a single replica last had an unnamed volume, since the next task there takes that
    /// volume over.
    mutating func addUnnamedVolumes(of service: Service, in store: ReplicatedStore) {
        guard service.kind == .service, service.hasOneReplica else { return }
        let latest = store.reportedVolumes(of: service).filter(\.parent.isEmpty).max { $0.lastUse < $1.lastUse }
        if let holder = latest?.holder { preferred.append(holder.nodeID) }
    }

    /// Favours, for a service's first start, the nodes that have the folders which it mounts, or can create them. The
    /// task waits while some nodes have not yet reported whether they have them.
    mutating func addCreatableSources(of service: Service, in store: ReplicatedStore) {
        let paths = store.dataPlaces.creationPaths(of: service)
        guard !paths.isEmpty else { return }
        let owing = store.allNodes.filter { paths.contains(where: $0.owesFacts) }
        guard owing.isEmpty else { return demand = .reports(of: owing, on: "\(PlaceName(paths[0]))") }
        let missing = store.dataPlaces.missingSources(of: service)
        let needed = missing.isEmpty ? paths.dropLast() : paths.filter { !missing.contains($0) }
        familiar.formUnion(store.allNodes.filter { needed.allSatisfy($0.hasPlace) }.map(\.id))
    }

    /// Binds a command of `service run` to the node that the service's own task would need. A backup that ran on
    /// another node would dump an old or empty copy of the data, and nobody would notice.
    private static func demand(ofCommand task: StoredTask, on places: [String], in store: ReplicatedStore)
        -> VolumeFinder.Demand
    {
        for (_, home) in store.volumeHomes where places.contains(home.volume) {
            guard let owner = store.service(named: home.service),
                owner.spec?.task?.placement?.constraints == task.spec?.placement?.constraints
            else { continue }
            let own = store.dataPlaces.slotData(of: owner).flatMap(\.ownPlaces).filter(places.contains)
            if !own.isEmpty { return VolumeFinder(store, for: owner).demand(of: own) }
        }
        return .none
    }

    /// Finds the nodes with a task's named volumes and bind-mounted folders.
    ///
    /// - Parameter claimed: the homes that the plan has given to volumes so far.
    init(
        _ task: StoredTask, _ service: Service, _ slots: ServiceSlots, claimed: [String: Node],
        in store: ReplicatedStore
    ) {
        let data = store.dataPlaces.data(of: task, service)
        let finder = VolumeFinder(store, for: service)
        ownPlaces = data.ownPlaces
        demand = finder.demand(at: task.slot, for: task.spec)
        if service.spec?.job?.isOneOff == true {
            demand = Self.demand(ofCommand: task, on: data.sharedPlaces, in: store)
        }
        // For each folder without a home, the nodes on which a task could mount it.
        var withSource: [Set<NodeID>] = []
        // A job, such as a backup, works on other services' data.
        for volume in ownPlaces + (service.kind == .job ? data.sharedPlaces : []) {
            switch finder.locate(volume) {
            case .on(let node): preferred.append(node.id)
            case .several(let nodes) where PlaceName(volume).isPath: withSource.append(Set(nodes.map(\.id)))
            case .several(let nodes): preferred += nodes.map(\.id)
            case .anywhere:
                if PlaceName(volume).isPath {
                    withSource.append(Set(store.allNodes.filter { $0.hasPlace(volume) }.map(\.id)))
                }
                guard let node = claimed[volume], task.spec?.allows(node) == true else {
                    break
                }
                preferred.append(node.id)
                if case .none = demand, service.waitsForData, service.kind == .service {
                    demand = .node(node, volume: volume)
                }
            case .replaced(let node): preferred.append(node.id)
            case .onRemoved, .missing, .unreported: break
            }
        }
        familiar = Set(data.sharedPlaces.flatMap(store.nodes(holding:)).map(\.id))
        if let first = withSource.first { familiar.formUnion(withSource.reduce(first) { $0.intersection($1) }) }
        guard service.kind == .service, let last = slots.lastPlaced[task.slot]?.value.nodeID else { return }
        let hasLocalVolume = data.sharedPlaces.contains { !store.dataPlaces.isRemote($0) }
        // Another node would give the replica an empty volume, or other files, so balance is no reason to move it.
        let hasLocalData = hasLocalVolume || task.spec?.plainPlaces.contains { !store.dataPlaces.isRemote($0) } == true
        let isOnlyWriter = data.writesToHost && service.hasOneReplica
        if hasLocalData || isOnlyWriter {
            preferred.append(last)
        } else if data.writesToHost {
            familiar = [last]
        }
    }
}
