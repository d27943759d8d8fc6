import Model
import Store

extension ProblemFinder {
    /// A task that waits for its volume is not among these: its service is below its replicas, for that reason.
    func volumeProblems(of service: Service) -> [Problem] {
        guard store.level >= FeatureLevel.volumes else { return [] }
        let volumes = store.slotData(of: service).flatMap(\.ownPlaces).filter { !store.isRemote($0) }
        return [unsetPolicy(of: service, volumes), dataLeftBehind(by: service, volumes), unsharedVolume(of: service)]
            .compactMap(\.self)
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
        guard let volume = volumes.first(where: { service.volumePolicy(for: $0) == nil }), let spec = service.spec?.task
        else { return nil }
        let finder = VolumeFinder(store, for: service)
        guard store.nodes.count(where: { $1.hasRunner(for: spec) && finder.suits($1) }) > 1 else { return nil }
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
        return Problem(
            .volumeLeftBehind, ProblemObject(service), since: home.since,
            "service \(service.name) has moved to node \(new), and the data of \(PlaceName(home.volume)) has stayed on node \(old)\(others)",
            try:
                "to move back: conclave volume move \(home.volume) \(old); to stay: conclave volume move \(home.volume) \(new)"
        )
    }
}
