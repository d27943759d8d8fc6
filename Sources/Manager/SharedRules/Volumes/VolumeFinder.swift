import Bytes
import Model
import Store
import Wire

/// Finds the node that has the data of a service's *place*: a named volume or a writable bind-mounted folder.
///
/// A task that started on another node would find its place empty. So the finder first reads the place's *home*, the
/// record of the node on which it was last used. Without a home, it goes by the nodes' reports of what they have. Where
/// these are incomplete or contradict each other, it says so instead of guessing.
package struct VolumeFinder {
    package enum Location {
        /// No node that suits the service is known to have data.
        case anywhere
        case on(Node)
        /// The home's node has been removed, and its host has not joined again.
        case onRemoved(String)
        /// The home no longer reports the volume.
        case missing(from: Node)
        /// The home has something else under the name than the data that it had.
        case replaced(on: Node)
        /// No home is recorded, or none that can be trusted, and these nodes have data under the name.
        case several([Node])
        /// The reports of these nodes are needed.
        case unreported([Node])
    }

    package let store: ReplicatedStore
    package let service: Service
    private let constraints: [Constraint]

    package init(_ store: ReplicatedStore, for service: Service) {
        self.store = store
        self.service = service
        constraints = service.spec?.task?.constraints ?? []
    }

    /// Where the data is. The service's own home counts first, then the newest home of another service on a node that
    /// suits this one, then the reports. An *open* home means that a person has accepted an empty start on any node.
    package func locate(_ volume: String) -> Location {
        guard !store.dataPlaces.isRemote(volume), !service.shares.contains(volume) else { return .anywhere }
        let homes = store.volumeHomes.rows(under: volume).filter { !isAbandoned($0) }
        if let own = homes.first(where: { $0.service == service.name }), !own.isOpen {
            if binds(own) { return location(of: own) }
        } else if let shared = homes.filter({ !$0.isOpen && suits($0) }).max(by: { $0.since < $1.since }) {
            return location(of: shared)
        } else if homes.contains(where: \.isOpen) {
            return .anywhere
        }
        if let owing = awaitedReports(on: volume) { return owing }
        let holders = store.nodes(holding: volume).filter(suits)
        guard holders.count > 1 else { return holders.first.map(Location.on) ?? .anywhere }
        return areRivals(holders, for: volume) ? .several(holders) : .anywhere
    }

    /// Whether several nodes have data under one name, so that a person must choose. A single file on several nodes is
    /// most likely a setting that was copied to each, and needs no choice.
    private func areRivals(_ holders: [Node], for place: String) -> Bool {
        holders.count > 1 && !holders.allSatisfy { $0.facts(of: place)?.isFile == true }
    }

    /// Whether the home no longer counts, since its service was removed, and then its folder too.
    private func isAbandoned(_ home: VolumeHome) -> Bool {
        home.isLeft && PlaceName(home.volume).isPath && store.node(at: home)?.facts(of: home.volume)?.exists == false
    }

    /// The reports on a place that are on their way from the nodes that suit the service; `nil`: there are none.
    private func awaitedReports(on place: String, from only: Node? = nil) -> Location? {
        guard service.volumePolicy(for: place) == .wait else { return nil }
        let asked = only.map { [$0] } ?? store.allNodes
        let owing = asked.filter { $0.owesFacts(of: place) || $0.isUnheardSinceRestore }.filter(suits)
        return !owing.isEmpty && store.dataPlaces.watchedPlaces(of: service).contains(place) ? .unreported(owing) : nil
    }

    /// The nodes of a backup that could have run the service's task, and have not reported since the restore.
    package var awaitedNodes: [Node] { store.awaitedNodes.filter { $0.spec == nil || suits($0) } }

    /// Whether the node meets the service's constraints.
    package func suits(_ node: Node) -> Bool { constraints.allSatisfy { $0.matches(node) } }

    /// Whether the home still ties the service to its node. A node that has lost a label still has the data, so only
    /// the service's owner can send the task elsewhere, by changing the constraints.
    ///
    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    package func binds(_ home: VolumeHome) -> Bool {
        let recorded = home.place ?? VolumePlace()
        return recorded.constraints == (service.spec?.task).constraintsHash || suits(home)
    }

    private func suits(_ home: VolumeHome) -> Bool {
        let recorded = home.place ?? VolumePlace()
        return suits(
            store.node(at: home)
                ?? Node {
                    $0.id = recorded.nodeID
                    $0.name = recorded.nodeName
                })
    }

    private func location(of home: VolumeHome) -> Location {
        guard let node = store.node(at: home) else { return .onRemoved(home.place?.nodeName ?? "") }
        if let doubt = doubt(about: home, on: node) { return doubt }
        guard !PlaceName(home.volume).isPath, !node.hasPlace(home.volume) else { return .on(node) }
        // A host that has joined again may have been installed anew.
        let isUnconfirmed =
            node.id != home.place?.nodeID && !node.earlier.listsNoVolumes
            && node.volumes?.isCut != true
        return home.isMissing || isUnconfirmed ? .missing(from: node) : .on(node)
    }

    /// Why the home's node may not have the data, although it may have something of the right name.
    private func doubt(about home: VolumeHome, on node: Node) -> Location? {
        if store.earlier.lacksPlaceFacts { return nil }
        let place = home.volume
        let isRestored = home.doubtedAt != .zero
        if isRestored, case let awaited = awaitedNodes, !awaited.isEmpty { return .unreported(awaited) }
        if let owing = awaitedReports(on: place, from: home.isLeft || isRestored ? nil : node) { return owing }
        if isRestored {
            let others = store.nodes(holding: place).filter { $0.id != node.id && suits($0) }
            if areRivals([node] + others, for: place), node.hasData(in: place) { return .several([node] + others) }
        }
        guard let facts = node.facts(of: place), facts.isOther(than: home.identity) else { return nil }
        return facts.exists ? .replaced(on: node) : .missing(from: node)
    }
}

extension Node {
    /// Whether it may still run the tasks that it had when the cluster was recreated.
    @inline(never)
    fileprivate var isUnheardSinceRestore: Bool { status?.isUnheard == true && !isLost }
}

extension Optional<TaskSpec> {
    /// A hash of the placement constraints, which a home stores to notice that they have changed.
    package var constraintsHash: UInt64 {
        var hash = RollingHash(0)
        for constraint in self?.placement?.constraints ?? [] { hash.fold(Bytes(utf8: constraint)) }
        return hash.value
    }
}
