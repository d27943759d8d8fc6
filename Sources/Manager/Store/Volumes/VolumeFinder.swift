import Bytes
import Model
import Wire

/// Finds the node that has the data of a service's volume: by the recorded homes and, without one, by the nodes'
/// reports.
package struct VolumeFinder {
    package enum Location {
        /// No node that suits the service is known to have data.
        case anywhere
        case on(Node)
        /// The home's node has been removed, and its host has not joined again.
        case onRemoved(String)
        /// The home no longer reports the volume.
        case missing(from: Node)
        /// No home is recorded, and these nodes have a volume of the name.
        case several([Node])
    }

    private let store: ReplicatedStore
    private let service: Service
    private let constraints: [Constraint]

    package init(_ store: ReplicatedStore, for service: Service) {
        self.store = store
        self.service = service
        constraints = service.spec?.task?.constraints ?? []
    }

    package func locate(_ volume: String) -> Location {
        guard !store.isRemote(volume) else { return .anywhere }
        let homes = store.volumeHomes.rows(under: volume)
        if let own = homes.first(where: { $0.service == service.name }), !own.isOpen {
            if binds(own) { return location(of: own) }
        } else if let shared = homes.filter({ !$0.isOpen && suits($0) }).max(by: { $0.since < $1.since }) {
            return location(of: shared)
        } else if homes.contains(where: \.isOpen) {
            return .anywhere
        }
        let holders = store.nodes(withVolume: volume).filter(suits)
        return holders.count > 1 ? .several(holders) : holders.first.map(Location.on) ?? .anywhere
    }

    /// The node with data of the volume that the service's constraints keep it from; `nil`: there is none.
    package func excludedHome(of volume: String) -> String? {
        guard !store.isRemote(volume) else { return nil }
        let homes = store.volumeHomes.rows(under: volume)
        if let own = homes.first(where: { $0.service == service.name }) {
            return own.isOpen || binds(own) ? nil : own.place?.nodeName
        }
        guard case .anywhere = locate(volume), !homes.contains(where: \.isOpen) else { return nil }
        return homes.first?.place?.nodeName ?? store.nodes(withVolume: volume).first?.name
    }

    package func suits(_ node: Node) -> Bool { constraints.allSatisfy { $0.matches(node) } }

    /// A node that has lost a label still has the data. Only the service's owner can send the task elsewhere.
    ///
    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    private func binds(_ home: VolumeHome) -> Bool {
        let place = home.place ?? VolumePlace()
        return place.constraints == (service.spec?.task).constraintsHash || suits(home)
    }

    private func suits(_ home: VolumeHome) -> Bool {
        let place = home.place ?? VolumePlace()
        return suits(store.node(at: home) ?? Node { ($0.id, $0.name) = (place.nodeID, place.nodeName) })
    }

    private func location(of home: VolumeHome) -> Location {
        guard let node = store.node(at: home) else { return .onRemoved(home.place?.nodeName ?? "") }
        guard !node.hasVolume(home.volume) else { return .on(node) }
        // A host that has joined again may have been installed anew.
        let isUnconfirmed =
            node.id != home.place?.nodeID && node.description?.level ?? 0 >= FeatureLevel.volumes
            && node.volumes?.isCut != true
        return home.isMissing || isUnconfirmed ? .missing(from: node) : .on(node)
    }
}

// MARK: - Tasks that must wait

extension VolumeFinder {
    /// Where a task must run for its own volumes.
    package enum Demand {
        case none
        case node(Node, volume: String)
        /// It can run nowhere for now.
        case blocked(Fault)
    }

    package func demand(of volumes: [String]) -> Demand {
        guard service.volumePolicy == .wait else { return .none }
        var demand = Demand.none
        for volume in volumes {
            let location = locate(volume)
            if let fault = obstacle(to: volume, at: location) { return .blocked(fault) }
            guard case .on(let node) = location else { continue }
            if case .node(let other, let first) = demand, other.id != node.id {
                return .blocked(
                    Fault(
                        .volumeAway,
                        text: "volume \(first) is on node \(other.name), but volume \(volume) is on node \(node.name); "
                            + "copy one of them, then: conclave volume move \(volume) \(other.name)"))
            }
            demand = .node(node, volume: volume)
        }
        return demand
    }

    /// Names the volume, the node and the possible fixes; `nil`: a task can use the volume.
    package func obstacle(to volume: String, at location: Location) -> Fault? {
        let waysOut = Self.waysOut(volume)
        let text: String
        switch location {
        case .anywhere: return nil
        case .on(let node):
            guard let (state, remedy) = absence(of: node) else { return nil }
            text = "volume \(volume) is on node \(node.name), which \(state); \(remedy), or \(waysOut)"
        case .onRemoved(let name):
            text = "volume \(volume) is on node \(name), which was removed; let that host join again, or \(waysOut)"
        case .missing(let node):
            text = "volume \(volume) is no longer on node \(node.name); restore it there, or \(waysOut)"
        case .several(let nodes):
            text =
                "volume \(volume) is on several nodes (\(Names.list(nodes.map(\.name).sorted()))); "
                + "name the one with the data: conclave volume move \(volume) NODE"
        }
        return Fault(.volumeAway, text: text)
    }

    /// Why a task waits although its volume's node takes tasks.
    package static func refusal(by node: Node, of volume: String, _ reason: FaultReason, _ why: String) -> Fault {
        Fault(
            reason,
            text:
                "volume \(volume) is on node \(node.name), which can't take the task (\(why)); fix that, or \(waysOut(volume))"
        )
    }

    private static func waysOut(_ volume: String) -> String {
        "copy the data and run conclave volume move \(volume) NODE, "
            + "or start without it: conclave volume move --empty \(volume)"
    }

    private func absence(of node: Node) -> (state: String, remedy: String)? {
        if node.spec?.availability != .active {
            return (node.spec?.availability == .drain ? "is drained" : "is paused", "make it active")
        }
        guard node.takesTasks else { return ("is down", "bring it back") }
        return suits(node) ? nil : ("no longer meets the constraints", "give it its labels back")
    }
}

extension Optional<TaskSpec> {
    var constraintsHash: UInt64 {
        var hash = RollingHash(0)
        for constraint in self?.placement?.constraints ?? [] { hash.fold(Bytes(utf8: constraint)) }
        return hash.value
    }
}

extension ReplicatedStore {
    package func nodes(withVolume volume: String) -> [Node] {
        nodes.values(of: indexes.nodes.byVolume.secondKeys(of: volume, from: NodeID.none))
    }

    /// Whether the engines say that a volume leads elsewhere, which the spec of an external volume does not tell.
    package func isRemote(_ volume: String) -> Bool {
        indexes.nodes.remoteVolumes[volume] != nil
            && indexes.nodes.byVolume.secondKeys(of: volume, from: NodeID.none).isEmpty
    }

    /// The home's node or, if that was removed, the node under which its host has joined again.
    func node(at home: VolumeHome) -> Node? {
        guard let place = home.place, !home.isOpen else { return nil }
        if let node = nodes[place.nodeID] { return node }
        let named = nodes.values(of: indexes.nodes.byName.secondKeys(of: place.nodeName.folded, from: NodeID.none))
        return named.first { $0.hasVolume(home.volume) } ?? named.first
    }
}
