import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

// Warnings about a service's *places*: the named volumes and writable bind-mounted folders where its tasks keep data.
//
// Conclave copies no data between nodes. So a new constraint, a drain or a node's removal either leaves data behind or
// makes the service wait for it, and the reply says which. It also warns of settings that endanger data or have no
// effect.

extension Caveats {
    func volumeCaveats(_ service: Service) -> [String] {
        let finder = VolumeFinder(store, for: service)
        let slots = store.dataPlaces.slotData(of: service)
        let own = slots.flatMap(\.ownPlaces).filter { !store.dataPlaces.isRemote($0) }
        var lines = own.compactMap { volume in
            finder.excludedHome(of: volume).map {
                "the data of \(PlaceName(volume)) stays behind on node \($0), which the constraints of service "
                    + "\(service.name) exclude; nothing is copied"
                    + (store.allNodes.contains(where: finder.suits)
                        ? "" : ". No node meets them, so \($0) may lack a label")
            }
        }
        for data in slots {
            guard case .blocked(let fault) = finder.demand(of: data.ownPlaces) else { continue }
            lines.append("service \(service.name) can start no new task: \(fault.text)")
        }
        if let volume = own.first, service.spec?.startsFirst == true {
            lines.append(
                "service \(service.name) is start-first, so two of its programs will use \(PlaceName(volume)) at once during "
                    + "an update; a database needs stop-first")
        }
        return lines + optionCaveats(service) + unnamedVolumeCaveats(service)
            + [unsharedCaveat(service)].compactMap(\.self)
    }

    private func unsharedCaveat(_ service: Service) -> String? {
        let spread = VolumeSpread(of: service, in: store)
        guard let (migration, volume) = spread.volumesFromMigrations.first, spread.hasChoiceOfNodes
        else { return nil }
        return
            "\(migration.name) fills volume \(volume) on one node only, so tasks of service \(service.name) on other nodes "
            + "find it empty; keep both on one node with a constraint, or put the files into the image"
    }

    /// Warns of a volume's driver or options that have no effect. An engine creates a volume once, and ignores them
    /// from then on.
    private func optionCaveats(_ service: Service) -> [String] {
        let earlier = service.previousSpec?.task?.program?.mounts ?? []
        let mounts = (service.spec?.task?.program?.mounts ?? []).filter { $0.type == .volume && !$0.source.isEmpty }
        return mounts.compactMap { mount in
            let old = earlier.first { $0.type == .volume && $0.source == mount.source }
            let isChanged = old.map { $0.engineDriver != mount.engineDriver || $0.volumeOptions != mount.volumeOptions }
            let holders = store.nodes(holding: mount.source).map(\.name).sorted()
            let existsAlready = mount.storage != .localVolume && !holders.isEmpty
            guard isChanged == true || existsAlready else { return nil }
            return "the driver and options of volume \(mount.source) have no effect on "
                + (holders.isEmpty ? "nodes that have it already" : "\(Names.list(holders)), where it exists already")
                + "; give it a new name, or remove it there"
        }
    }

    /// Warnings for the services whose data is on a node that has been drained or removed.
    func homeCaveats(ofNode id: NodeID) -> [String] {
        guard store.nodes[id].map({ $0.spec?.availability == .drain }) ?? true else { return [] }
        return placeCaveats(ofNode: id) + unnamedCaveats(ofNode: id)
    }

    /// Whether a service that runs once, such as a migration, has nothing left to stop.
    func hasFinished(_ service: Service) -> Bool {
        (service.spec?.task).isMeantToEnd && store.tasks(of: service.id).allSatisfy(\.hasEnded)
    }

    /// Says for each place on the node whether its service waits for it, or moves and leaves it behind.
    private func placeCaveats(ofNode id: NodeID) -> [String] {
        store.volumeHomes.compactMap { _, home in
            guard home.place?.nodeID == id, !store.dataPlaces.isRemote(home.volume),
                let service = store.service(named: home.service), !hasFinished(service)
            else { return nil }
            let isWanted = store.dataPlaces.slotData(of: service).contains { $0.ownPlaces.contains(home.volume) }
            // While an update is paused, the running task may have a place that the spec has dropped.
            let isInUse = store.tasks(of: service.id).contains {
                !$0.hasEnded && store.dataPlaces.data(of: $0, service).ownPlaces.contains(home.volume)
            }
            guard isWanted || isInUse else { return nil }
            if isWanted, case .blocked(let fault) = VolumeFinder(store, for: service).demand(of: [home.volume]) {
                guard store.nodes[id] == nil else { return "service \(service.name) stops, and waits: \(fault.text)" }
                return
                    "service \(service.name) waits, and its program runs on until that host has left with conclave swarm leave: "
                    + fault.text
            }
            let copies = store.nodes(holding: home.volume).filter { $0.id != id }
            return "service \(service.name) moves, and the data of \(PlaceName(home.volume)) stays behind on node "
                + (home.place?.nodeName ?? "")
                + Self.olderCopies(on: copies)
        }
    }

    static func olderCopies(on nodes: [Node]) -> String {
        nodes.isEmpty ? "" : "; on \(Names.list(Set(nodes.map(\.name)).sorted())) it would find an older copy"
    }
}

extension Mount {
    fileprivate var engineDriver: String { volumeDriver.isEmpty ? "local" : volumeDriver }
}
