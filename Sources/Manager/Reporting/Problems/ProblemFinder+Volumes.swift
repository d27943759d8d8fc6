import Meanings
import Model
import SharedRules
import Store
import Text

// Problems with a service's *places*: the named volumes and writable bind-mounted folders where its tasks keep data.
//
// A place is usually on one node's disk, its *home*. A task that starts elsewhere finds it empty or outdated, and often
// runs without any error. So this file reports where data was left behind, could be, exists twice, or has two writers.

extension ProblemFinder {
    /// All problems with the service's data. A task that waits for its volume is not among them: it is reported as a
    /// service below its replicas, with the volume as the reason.
    func volumeProblems(of service: Service) -> [Problem] {
        let volumes = store.dataPlaces.slotData(of: service).flatMap(\.ownPlaces).filter {
            !store.dataPlaces.isRemote($0)
        }
        let ofPlaces = [
            dataLeftBehind(by: service, volumes), unsharedVolume(of: service),
            secondCopy(of: service, volumes), secondWriter(beside: service),
        ]
        return ofPlaces.compactMap(\.self) + keptVolumeProblems(of: service)
    }

    /// After a restore, the recorded home may be outdated, so this reports another suitable node that has the same
    /// volume. A copy that is younger than the restore is ignored: somebody has made it since, on purpose.
    private func secondCopy(of service: Service, _ volumes: [String]) -> Problem? {
        guard service.waitsForData, let recreated = store.cluster?.recreated, recreated != .zero else { return nil }
        let finder = VolumeFinder(store, for: service)
        for volume in volumes where !service.shares.contains(volume) {
            guard let home = store.volumeHomes[CompositeKey(volume, service.name)], let own = home.place?.nodeName,
                !home.isOpen, home.doubtedAt == .zero, !home.hasOutlastedRestore
            else { continue }
            let known = [own, home.leftBehind?.nodeName ?? ""] + home.refusedCopies
            let other = store.nodes(holding: volume).first { node in
                guard !node.isLost, let facts = node.facts(of: volume), !facts.isFile else { return false }
                return (1..<recreated.rawValue).contains(facts.identity) && !known.contains(node.name)
                    && finder.suits(node)
            }
            guard let other else { continue }
            return Problem(
                .volumeSecondCopy, ProblemObject(service), since: home.since,
                Fault(
                    text:
                        "service \(service.name) uses \(PlaceName(volume)) on node \(own), but node \(other.name) has "
                        + "a copy from before the restore, which may be newer"),
                try: "compare them; to stay: conclave volume move \(volume.shellWord) \(own); to use the other: "
                    + "conclave volume move \(volume.shellWord) \(other.name)")
        }
        return nil
    }

    /// Reports a container of Docker Swarm that writes to the same place as a task. It is most likely the same program,
    /// which an old pipeline has deployed again. Other containers are ignored after a service's first start, since a
    /// backup tool may have a place mounted for years.
    private func secondWriter(beside service: Service) -> Problem? {
        guard !nodesBesideSwarm.isEmpty, service.hasMounts else { return nil }
        for task in store.tasks(of: service.id) where task.isPlaced && nodesBesideSwarm.contains(task.nodeID) {
            let data = store.dataPlaces.data(of: task, service)
            let readOnly = (task.spec?.program?.mounts ?? []).filter(\.readOnly).map(\.source)
            let written = (data.ownPlaces + data.sharedPlaces).filter {
                !readOnly.contains($0) && !store.dataPlaces.isRemote($0)
            }
            guard let node = store.node(task.nodeID),
                let facts = written.compactMap(node.facts).first(where: \.isWriterOfSwarm)
            else { continue }
            let other = facts.writer.prefix { $0 != "." }
            return Problem(
                .volumeSecondWriter, ProblemObject(service),
                Fault(
                    text: "task \(task.name) and Docker Swarm's container \(facts.writer.printable) both write to "
                        + "\(PlaceName(facts.name.printable)) on node \(node.name), which can destroy the data"),
                try: "at a manager of the swarm: docker service rm \(String(other).printable.shellWord); then stop "
                    + "whatever has deployed it, and check the data")
        }
        return nil
    }

    /// Reports a task that lacks the files which a migration wrote to a volume, because the migration ran on another
    /// node.
    private func unsharedVolume(of service: Service) -> Problem? {
        for (migration, volume) in VolumeSpread(of: service, in: store).volumesFromMigrations {
            let filled = Set(
                store.tasks(of: migration.id).filter { $0.state == .complete && migration.isRun(by: $0, nil) }.map(
                    \.nodeID))
            guard !filled.isEmpty,
                let task = store.tasks(of: service.id).first(where: { $0.isPlaced && !filled.contains($0.nodeID) })
            else { continue }
            return Problem(
                .volumeNotShared, ProblemObject(service),
                "task \(task.name) lacks what \(migration.name) wrote to volume \(volume), since that ran on another node",
                try: "keep both services on one node with a constraint, or put the files into the image")
        }
        return nil
    }

    /// Reports a service that has moved to another node without its data, until somebody chooses one of the two nodes.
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
