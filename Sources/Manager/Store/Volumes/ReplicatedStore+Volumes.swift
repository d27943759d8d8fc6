import Bytes
import Model
import Wire

// A task claims a home for its volumes when it gets a node, so that the next task of any service finds it. The claim is
// confirmed once the task may have written there, and withdrawn if it never could.

extension ReplicatedStore {
    /// Makes the task's node the home of its own volumes.
    mutating func recordHomes(of task: StoredTask, isConfirmed: Bool, _ at: ApplyContext) {
        guard at.level >= FeatureLevel.volumes, task.spec?.program?.mounts.isEmpty == false,
            let service = services[task.serviceID], let node = nodes[task.nodeID]
        else { return }
        for volume in TaskData(of: task, service).ownVolumes {
            let old = volumeHomes[CompositeKey(volume, service.name)]
            guard old != nil || volumeHomes.count < StoreLimits.volumeHomes else { continue }
            var home = old ?? VolumeHome { ($0.volume, $0.service) = (volume, service.name) }
            home.stack = service.stack
            if home.place?.nodeID != node.id {
                if home.claimedBy == .none { home.before = home.place }
                (home.claimedBy, home.since, home.isMissing) = (task.id, at.time, false)
            } else if home.claimedBy != .none {
                home.claimedBy = task.id
            }
            home.place = Self.place(of: task, service, on: node)
            if isConfirmed { confirm(home) } else { putSilently(home) }
        }
    }

    /// Whether the recorded homes of a running task's volumes do not match its node, as after an upgrade or scaling
    /// down.
    ///
    /// - Parameter isUsed: whether another task of the service uses a volume on a node.
    package func lacksHomes(_ task: StoredTask, of service: Service, isUsed: (String, NodeID) -> Bool) -> Bool {
        guard let node = nodes[task.nodeID] else { return false }
        return TaskData(of: task, service).ownVolumes.contains { volume in
            guard let home = volumeHomes[CompositeKey(volume, service.name)] else {
                return volumeHomes.count < StoreLimits.volumeHomes
            }
            guard home.place?.nodeID == node.id else { return !isUsed(volume, home.place?.nodeID ?? .none) }
            return home.claimedBy != .none
                || home.place != Self.place(of: task, service, on: node) && VolumeFinder(self, for: service).suits(node)
        }
    }

    private static func place(of task: StoredTask, _ service: Service, on node: Node) -> VolumePlace {
        let suits = service.spec?.task?.constraints.allSatisfy { $0.matches(node) } == true
        return VolumePlace {
            ($0.nodeID, $0.nodeName) = (node.id, node.name)
            $0.constraints = (suits ? service.spec?.task : task.spec).constraintsHash
        }
    }

    /// Confirms or withdraws the claims of a task that has ended.
    mutating func settleHomes(of task: StoredTask, _ at: ApplyContext) {
        guard at.level >= FeatureLevel.volumes, task.spec?.program?.mounts.isEmpty == false,
            let service = services[task.serviceID], let status = task.status
        else { return }
        let neverRan = [.rejected, .failed].contains(status.state) && status.exitCode == nil && status.started == .zero
        for volume in TaskData(of: task, service).ownVolumes {
            guard var home = volumeHomes[CompositeKey(volume, service.name)], home.claimedBy == task.id else {
                continue
            }
            if !neverRan {
                confirm(home)
            } else if let before = home.before {
                (home.place, home.before, home.claimedBy) = (before, nil, .none)
                putSilently(home)
            } else {
                removeSilently(home)
            }
        }
    }

    private mutating func confirm(_ claimed: VolumeHome) {
        var home = claimed
        let policy = indexes.services.byName[home.service.folded].flatMap { services[$0]?.volumePolicy }
        if home.leftBehind?.nodeName == home.place?.nodeName {
            home.leftBehind = nil
        } else if let before = home.before, before.nodeID != .none, before.nodeName != home.place?.nodeName,
            policy != .move, !isRemote(home.volume)
        {
            home.leftBehind = home.leftBehind ?? before
        }
        (home.before, home.claimedBy) = (nil, .none)
        putSilently(home)
        volumeHomes[CompositeKey(home.volume, "")] = nil
    }

    /// Keeps a node's last report while it gives none, and notes the volumes that have gone from it or come back.
    mutating func noticeVolumes(of node: inout Node, after before: Node) {
        node.earlierVolumes = node.description?.volumes == nil ? before.volumes : nil
        guard let report = node.volumes, report != before.volumes else { return }
        let present = Set(report.local)
        for volume in present.symmetricDifference(before.volumes?.local ?? []).sorted() {
            for var home in volumeHomes.rows(under: volume) where home.place?.nodeID == node.id {
                home.isMissing = !present.contains(volume) && !report.isCut
                let isUnused = indexes.services.byName[home.service.folded] == nil
                if home.isMissing, isUnused { removeSilently(home) } else { putSilently(home) }
            }
        }
    }
}

// MARK: - An operator's choice

extension ReplicatedStore {
    mutating func moveVolume(_ command: MoveVolume, _ at: ApplyContext) throws(Failure) -> Outcome {
        let (volume, node) = (command.volume, nodes[command.nodeID])
        guard node != nil || command.nodeID == .none else { throw Self.notFound("node", command.nodeID) }
        let owners = services(owning: volume)
        var homes = volumeHomes.rows(under: volume)
        guard !homes.isEmpty || !owners.isEmpty || !nodes(withVolume: volume).isEmpty else {
            throw Failure(.notFound, "volume \(volume.quoted) not found", try: "conclave volume ls")
        }
        if owners.isEmpty, let user = shownVolumes.first(where: { $0.name == volume })?.services.first {
            throw Failure(
                .conflict, "volume \(volume) has no home", why: "it belongs to no single task of service \(user)",
                try: "a constraint, to choose that service's nodes")
        }
        let excluded = owners.filter { owner in node.map(VolumeFinder(self, for: owner).suits) == false }
        if let node, let owner = excluded.first, excluded.count == owners.count {
            throw Failure(
                .conflict, "node \(node.name) does not meet the constraints of service \(owner.name)",
                try: "change the constraints, or the node's labels")
        }
        let moved = owners.filter { owner in !excluded.contains { $0.id == owner.id } }
        let elsewhere = moved.flatMap { owner in
            tasks(of: owner.id).filter {
                $0.isPlaced && $0.nodeID != command.nodeID && TaskData(of: $0, owner).ownVolumes.contains(volume)
            }
        }
        if node == nil, let task = elsewhere.first {
            throw Failure(
                .conflict, "task \(task.name) uses volume \(volume) on node \(nodes[task.nodeID]?.name ?? "")",
                try: "name the node that it should move to")
        }
        homes.removeAll { home in excluded.contains { $0.name == home.service } }
        if homes.isEmpty { homes = [VolumeHome { $0.volume = volume }] }
        for old in homes {
            var home = VolumeHome { ($0.volume, $0.service, $0.since) = (volume, old.service, at.time) }
            home.stack = old.stack
            home.place = VolumePlace {
                ($0.nodeID, $0.nodeName) = (command.nodeID, node?.name ?? "")
                $0.constraints = (owners.first { $0.name == old.service }?.spec?.task).constraintsHash
            }
            putSilently(home)
        }
        for var task in elsewhere {
            task.desired = .shutdown
            put(task, at)
        }
        // The planner and the watchers learn of the new home by the services' revisions.
        for owner in moved { put(owner, at) }
        return Outcome { $0.revision = at.index }
    }

    /// The services of which one task has the volume to itself.
    func services(owning volume: String) -> [Service] {
        services.compactMap { _, service in
            slotData(of: service).contains { $0.ownVolumes.contains(volume) } ? service : nil
        }
    }

    /// Every local volume that a node reports, a service names, or that has a home; by name.
    package var shownVolumes: [ShownVolume] {
        var shown: [String: ShownVolume] = [:]
        for (key, _) in indexes.nodes.byVolume {
            shown[key.first, default: ShownVolume()].nodes.append(nodes[key.second]?.name ?? "")
        }
        for (key, home) in volumeHomes { shown[key.first, default: ShownVolume()].homes.append(home) }
        for (_, service) in services where service.hasMounts {
            let finder = VolumeFinder(self, for: service)
            for data in slotData(of: service) {
                for volume in data.ownVolumes + data.sharedVolumes
                where shown[volume]?.services.last != service.name {
                    shown[volume, default: ShownVolume()].services.append(service.name)
                }
                for volume in data.ownVolumes {
                    guard let fault = finder.obstacle(to: volume, at: finder.locate(volume)) else { continue }
                    shown[volume]?.obstacle = fault.text
                }
            }
        }
        return shown.keys.sorted().filter { !isRemote($0) }.map { name in
            var volume = shown[name] ?? ShownVolume()
            volume.name = name
            return volume
        }
    }

    /// A number that stands for a volume's name in the pages of a list.
    package static func pageID(ofName name: String) -> PageID {
        let halves = [UInt64(1), 2].map { seed in
            var hash = RollingHash(seed)
            hash.fold(Bytes(utf8: name))
            return hash.value
        }
        return PageID(high: halves[0], low: halves[1])
    }
}
