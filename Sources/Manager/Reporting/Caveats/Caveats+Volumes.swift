import Model
import Store

extension Caveats {
    func volumeCaveats(_ service: Service) -> [String] {
        guard store.level >= FeatureLevel.volumes else { return [] }
        let (finder, slots) = (VolumeFinder(store, for: service), store.slotData(of: service))
        let own = slots.flatMap(\.ownPlaces).filter { !store.isRemote($0) }
        var lines = own.compactMap { volume in
            finder.excludedHome(of: volume).map {
                "the data of \(PlaceName(volume)) stays behind on node \($0), which the constraints of service "
                    + "\(service.name) exclude; nothing is copied"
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
        return lines + optionCaveats(service) + [unsharedCaveat(service, finder)].compactMap(\.self)
    }

    private func unsharedCaveat(_ service: Service, _ finder: VolumeFinder) -> String? {
        guard let (step, volume) = store.volumesFromSteps(of: service).first, let spec = service.spec?.task,
            store.nodes.count(where: { $1.hasRunner(for: spec) && finder.suits($1) }) > 1
        else { return nil }
        return
            "\(step.name) fills volume \(volume) on one node only, so tasks of service \(service.name) on other nodes "
            + "find it empty; keep both on one node with a constraint, or put the files into the image"
    }

    /// An engine creates a volume once, and ignores the driver and the options from then on.
    private func optionCaveats(_ service: Service) -> [String] {
        let earlier = service.previousSpec?.task?.program?.mounts ?? []
        let mounts = (service.spec?.task?.program?.mounts ?? []).filter { $0.type == .volume && !$0.source.isEmpty }
        return mounts.compactMap { mount in
            let old = earlier.first { $0.type == .volume && $0.source == mount.source }
            let isChanged = old.map { $0.engineDriver != mount.engineDriver || $0.volumeOptions != mount.volumeOptions }
            let holders = store.nodes(holding: mount.source).map(\.name).sorted()
            guard isChanged == true || mount.storage != .localVolume && !holders.isEmpty else { return nil }
            return "the driver and options of volume \(mount.source) have no effect on "
                + (holders.isEmpty ? "nodes that have it already" : "\(Names.list(holders)), where it exists already")
                + "; give it a new name, or remove it there"
        }
    }

    /// Warnings for the services whose data is on a node that has been drained or removed.
    func homeCaveats(ofNode id: NodeID) -> [String] {
        guard store.nodes[id].map({ $0.spec?.availability == .drain }) ?? true else { return [] }
        return store.volumeHomes.compactMap { _, home in
            guard home.place?.nodeID == id, !store.isRemote(home.volume),
                let service = store.service(named: home.service),
                store.slotData(of: service).contains(where: { $0.ownPlaces.contains(home.volume) })
            else { return nil }
            if case .blocked(let fault) = VolumeFinder(store, for: service).demand(of: [home.volume]) {
                guard store.nodes[id] == nil else { return "service \(service.name) stops, and waits: \(fault.text)" }
                return
                    "service \(service.name) waits, and its program runs on until that host has left with conclave swarm leave: "
                    + fault.text
            }
            let copies = store.nodes(holding: home.volume).filter { $0.id != id }.map(\.name).sorted()
            return "service \(service.name) moves, and the data of \(PlaceName(home.volume)) stays behind on node "
                + (home.place?.nodeName ?? "")
                + (copies.isEmpty ? "" : "; on \(Names.list(copies)) it would find an older copy")
        }
    }
}

extension Mount {
    fileprivate var engineDriver: String { volumeDriver.isEmpty ? "local" : volumeDriver }
}

extension ReplicatedStore {
    /// The local volumes that several tasks of a service mount, and that a step which it awaits writes to.
    func volumesFromSteps(of service: Service) -> [(step: Service, volume: String)] {
        let steps = service.awaitedSteps.compactMap(self.service(named:)).filter { $0.spec?.global == nil }
        guard !steps.isEmpty else { return [] }
        let shared = Set(slotData(of: service).flatMap(\.sharedPlaces).filter { !isRemote($0) })
        return steps.flatMap { step in
            (step.spec?.task?.program?.mounts ?? []).filter { !$0.readOnly && shared.contains($0.source) }.map {
                (step, $0.source)
            }
        }
    }
}
