import Model
import SharedRules
import Store
import Wire

/// Applies `volume move`, by which a person says which node has a volume's data now, or accepts an empty start.
///
/// A task waits while its data is out of reach, and this command ends the wait. It copies no data. It rewrites the
/// volume's *homes*, the records of the node that has it, and stops the tasks that use it elsewhere. A volume's
/// *owners* are the services of which one task has it to itself.
enum VolumeMoveRules {
    static func moveVolume(_ command: MoveVolume, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let volume = command.volume
        let node = tx.store.nodes[command.nodeID]
        guard node != nil || command.nodeID == .none else { throw SecretRules.notFound("node", command.nodeID) }
        let owners = services(owning: volume, tx.store)
        var homes = tx.store.volumeHomes.rows(under: volume)
        let keepsData = !tx.earlier.lacksKeptData
        if keepsData, try endWait(withoutHome: command, isOwned: !owners.isEmpty, &tx) {
            return Outcome { $0.revision = tx.index }
        }
        if !tx.earlier.movesOnlyRecordedHomes, homes.isEmpty, !keepsData || owners.isEmpty,
            let kept = keptVolume(named: volume, tx.store)
        {
            throw Failure(
                .conflict, "volume \(volume) is unnamed, so it has no home of its own",
                try: "mount a named volume at \(kept.target), and copy the data into it")
        }
        guard !homes.isEmpty || !owners.isEmpty || !tx.store.nodes(holding: volume).isEmpty else {
            throw Failure(.notFound, "volume \(volume.quoted) not found", try: "conclave volume ls").because(
                .noSuchObject)
        }
        if owners.isEmpty, let user = firstService(sharing: volume, tx.store) {
            throw Failure(
                .conflict, "volume \(volume) has no home", why: "it belongs to no single task of service \(user.name)",
                try: "a constraint, to choose that service's nodes")
        }
        let excluded = owners.filter { owner in node.map(VolumeFinder(tx.store, for: owner).suits) == false }
        if let node, let owner = excluded.first, excluded.count == owners.count {
            throw Failure(
                .conflict, "node \(node.name) does not meet the constraints of service \(owner.name)",
                try: "change the constraints, or the node's labels")
        }
        let moved = owners.filter { owner in !excluded.contains { $0.id == owner.id } }
        let elsewhere = moved.flatMap { owner in
            tx.store.tasks(of: owner.id).filter {
                $0.isPlaced && $0.nodeID != command.nodeID
                    && tx.store.dataPlaces.data(of: $0, owner).ownPlaces.contains(volume)
            }
        }
        if node == nil, let task = elsewhere.first {
            throw Failure(
                .conflict,
                "task \(task.name) uses \(PlaceName(volume)) on node \(tx.store.nodes[task.nodeID]?.name ?? "")",
                try: "name the node that it should move to")
        }
        homes.removeAll { home in excluded.contains { $0.name == home.service } }
        if homes.isEmpty {
            homes = [VolumeHome { $0.volume = volume }]
        } else if !tx.earlier.movesOnlyRecordedHomes {
            homes += moved.filter { owner in !homes.contains { $0.service == owner.name } }.map { owner in
                VolumeHome {
                    $0.service = owner.name
                    $0.stack = owner.stack
                }
            }
        }
        if !tx.earlier.movesOnlyRecordedHomes, homes.contains(where: { $0.place?.nodeID != command.nodeID }) {
            tx.editCluster { cluster, at in cluster.volumeMoved = at.index }
        }
        for old in homes {
            var home = VolumeHome {
                $0.volume = volume
                $0.service = old.service
                $0.since = tx.time
            }
            home.stack = old.stack
            home.place = VolumePlace {
                $0.nodeID = command.nodeID
                $0.nodeName = node?.name ?? ""
                $0.constraints = (owners.first { $0.name == old.service }?.spec?.task).constraintsHash
            }
            if keepsData { recordChoice(command, in: &home, after: old, tx.store) }
            if keepsData, old.place?.nodeID == command.nodeID, let facts = node?.facts(of: volume) {
                stopTasks(of: old, unlessOn: facts, &tx)
            }
            tx.putSilently(home)
        }
        if keepsData { _ = KeptDataRules.forgetShare(volume, &tx) }
        if keepsData, var asked = node {
            asked.askedAt = tx.index
            tx.put(asked)
        }
        for var task in elsewhere {
            task.desired = .shutdown
            tx.put(task)
        }
        // The planner and the watchers learn of the new home by the services' revisions.
        for var owner in moved.compactMap({ tx.store.services[$0.id] }) {
            KeptDataRules.settleKeptVolumes(of: &owner, around: volume, acceptsEmpty: command.acceptsEmpty, tx.store)
            tx.put(owner)
        }
        return Outcome { $0.revision = tx.index }
    }

    /// The unnamed volume of this name, as a node reports it or else as a service remembers it.
    private static func keptVolume(named name: String, _ store: ReplicatedStore) -> KeptVolume? {
        guard !store.dataPlaces.isRemote(name) else { return nil }
        for (_, node) in store.nodes {
            if let reported = node.description?.places?.kept.first(where: { $0.name == name }) { return reported }
        }
        return store.servicesWithKeptVolumes.flatMap(\.keptVolumes).first { $0.name == name }
    }

    /// The first service that mounts a local named volume without giving it to one task alone.
    private static func firstService(sharing volume: String, _ store: ReplicatedStore) -> Service? {
        guard !PlaceName(volume).isPath, !store.dataPlaces.isRemote(volume) else { return nil }
        return store.services.values.first { service in
            store.dataPlaces.slotData(of: service).contains { $0.sharedPlaces.contains(volume) }
        }
    }

    /// Handles the volumes that have no home, but for which tasks wait: a kept volume, and a share of several tasks.
    ///
    /// - Returns: whether the volume is one of these.
    private static func endWait(withoutHome command: MoveVolume, isOwned: Bool, _ tx: inout Transaction) throws(Failure)
        -> Bool
    {
        guard !isOwned else { return false }
        if command.acceptsEmpty, try KeptDataRules.giveUpKeptVolume(command.volume, &tx) { return true }
        return KeptDataRules.forgetShare(command.volume, &tx)
    }

    /// A task keeps the folder that it started with, even one that a disk now hides. So it is replaced when a person
    /// confirms another.
    static func stopTasks(of home: VolumeHome, unlessOn confirmed: PlaceFacts, _ tx: inout Transaction) {
        guard home.identity != 0, confirmed.identity != 0, confirmed.identity != home.identity,
            let owner = tx.store.service(named: home.service)
        else { return }
        for var task in tx.store.tasks(of: owner.id)
        where task.isPlaced && task.nodeID == home.place?.nodeID
            && tx.store.dataPlaces.data(of: task, owner).ownPlaces.contains(home.volume)
        {
            task.desired = .shutdown
            tx.put(task)
        }
    }

    /// Records the data that a person has confirmed, and the copies that the person has passed over.
    private static func recordChoice(
        _ command: MoveVolume, in home: inout VolumeHome, after old: VolumeHome, _ store: ReplicatedStore
    ) {
        let node = store.nodes[command.nodeID]
        home.identity = command.acceptsEmpty ? 0 : node?.facts(of: home.volume)?.identity ?? 0
        home.awaitsIdentity = node != nil
        home.hasOutlastedRestore = old.hasOutlastedRestore
        guard store.wasRecreated else { return }
        let holders = store.nodes(holding: home.volume).map(\.name)
        let earlier = old.refusedCopies.filter { !holders.contains($0) }
        home.refusedCopies = Array((earlier + holders).suffix(StoreLimits.refusedCopies))
    }

    /// The services of which one task has the volume to itself.
    static func services(owning volume: String, _ store: ReplicatedStore) -> [Service] {
        store.services.compactMap { _, service in
            store.dataPlaces.slotData(of: service).contains { $0.ownPlaces.contains(volume) } ? service : nil
        }
    }
}
