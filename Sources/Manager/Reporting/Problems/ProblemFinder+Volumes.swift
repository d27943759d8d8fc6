import Model
import Store
import Text

extension ProblemFinder {
    /// A task that waits for its volume is not among these: its service is below its replicas, for that reason.
    func volumeProblems(of service: Service) -> [Problem] {
        guard store.level >= FeatureLevel.volumes else { return [] }
        let volumes = store.slotData(of: service).flatMap(\.ownPlaces).filter { !store.isRemote($0) }
        let left = dataLeftBehind(by: service, volumes) ?? unnamedDataLeftBehind(by: service)
        return [unsetPolicy(of: service, volumes), left, unsharedVolume(of: service)].compactMap(\.self)
    }

    /// It ends with the old volume, which its node removes by itself if it has no file.
    private func unnamedDataLeftBehind(by service: Service) -> Problem? {
        guard service.hasOneReplica, service.firstLevel >= FeatureLevel.places, service.volumePolicy(for: "") == .wait,
            nodesWithUnnamedVolumes[service.id]?.count ?? 0 > 1,
            let present = store.tasks(of: service.id).last(where: \.isPlaced).flatMap({ store.node($0.nodeID) }),
            let (old, kept) = store.unnamedVolumes(of: service).first(where: { $0.node.id != present.id })
        else { return nil }
        // The constraint would otherwise stop the service.
        let first = old.takesTasks ? "" : "make node \(old.name) active and ready, then "
        return Problem(
            .volumeLeftBehind, ProblemObject(service), since: kept.until,
            Fault(
                text:
                    "service \(service.name) has moved to node \(present.name), and the data of its unnamed volume at "
                    + "\(kept.target.printable) has stayed on node \(old.name), in volume \(kept.name.printable)"),
            try:
                "to move back: \(first)conclave service update --constraint-add node.hostname==\(old.name) \(service.name); "
                + "to stay: docker volume rm there; if it needs no data: conclave service update --volume-policy move \(service.name)"
        )
    }

    private func unsharedVolume(of service: Service) -> Problem? {
        for (step, volume) in store.volumesFromSteps(of: service) {
            let filled = Set(
                store.tasks(of: step.id).filter { $0.state == .complete && step.isRun(by: $0, nil) }.map(\.nodeID))
            guard !filled.isEmpty,
                let task = store.tasks(of: service.id).first(where: { $0.isPlaced && !filled.contains($0.nodeID) })
            else { continue }
            return Problem(
                .volumeNotShared, ProblemObject(service),
                "task \(task.name) lacks what \(step.name) wrote to volume \(volume), since that ran on another node",
                try: "keep both services on one node with a constraint, or put the files into the image")
        }
        return nil
    }

    private func unsetPolicy(of service: Service, _ volumes: [String]) -> Problem? {
        guard let volume = volumes.first(where: { service.volumePolicy(for: $0) == nil }),
            store.hasChoiceOfNodes(service)
        else { return nil }
        return Problem(
            .volumePolicyUnset, ProblemObject(service),
            "service \(service.name) would start on another node, without the data of \(PlaceName(volume)), if its node failed",
            try:
                "choose wait or move, which restarts nothing: conclave service update --volume-policy wait \(service.name)"
        )
    }

    private func dataLeftBehind(by service: Service, _ volumes: [String]) -> Problem? {
        let homes = volumes.compactMap { store.volumeHomes[CompositeKey($0, service.name)] }.filter {
            $0.leftBehind != nil
        }
        let others =
            homes.count < 2
            ? "" : "; conclave volume ls shows the same for \(Names.list(homes.dropFirst().map(\.volume)))"
        guard let home = homes.first, let old = home.leftBehind?.nodeName,
            let new = home.place?.nodeName
        else { return nil }
        if let node = home.leftBehind.flatMap({ store.node($0.nodeID) }), node.status?.state == .ready,
            !node.owesFacts(of: home.volume), node.volumes?.isCut == false, !node.hasData(in: home.volume)
        {
            return Problem(
                .volumeLeftBehind, ProblemObject(service), since: home.since,
                "service \(service.name) has moved to node \(new) without the data of \(PlaceName(home.volume)), which node \(old) no longer has",
                try: "restore it on \(new) if you need it; then: conclave volume move --empty \(home.volume) \(new)")
        }
        return Problem(
            .volumeLeftBehind, ProblemObject(service), since: home.since,
            "service \(service.name) has moved to node \(new), and the data of \(PlaceName(home.volume)) has stayed on node \(old)\(others)",
            try:
                "to move back: conclave volume move \(home.volume) \(old); to stay: conclave volume move \(home.volume) \(new)"
        )
    }
}
