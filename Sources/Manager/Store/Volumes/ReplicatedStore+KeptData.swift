import Model
import Wire

// A node's report ends with its daemon, its disk or its row. What the cluster must not forget with it is copied into the
// services: their kept volumes, and the sources that were network shares.

extension ReplicatedStore {
    package var servicesWithKeptVolumes: [Service] { indexes.services.withKeptVolumes.compactMap { services[$0.key] } }

    mutating func noticeKeptData(of node: Node, after before: Node, _ at: ApplyContext) {
        guard node.reportsKeptData, let places = node.description?.places else { return }
        let earlier = before.description?.places ?? NodePlaces()
        if places.kept != earlier.kept || places.keptDisk != earlier.keptDisk {
            recordKeptVolumes(places, of: node, after: earlier)
        }
        let hasShares = places.rows.contains(where: \.isShare) || node.volumes?.remote.isEmpty == false
        guard hasShares, places.rows != earlier.rows || node.volumes != before.volumes else { return }
        for task in tasks(on: node.id) where task.isPlaced { recordShares(of: task, at) }
    }

    /// Copies what the nodes have reported below level 13.
    mutating func beginKeptData(_ at: ApplyContext) {
        for var node in allNodes {
            // A backup of an earlier release is restored at its own level, and its nodes may have reported since.
            Self.noticeAnswer(of: &node, after: node)
            putSilently(node)
            noticeKeptData(of: node, after: Node(), at)
        }
    }

    // MARK: - Kept volumes

    private mutating func recordKeptVolumes(_ report: NodePlaces, of node: Node, after earlier: NodePlaces) {
        var concerned = Set((report.kept + earlier.kept).map(\.serviceID))
        // Only a node's first whole report, or one from another disk, can lack volumes that its last one lacked too.
        if report.keptDisk != nil, report.keptDisk != earlier.keptDisk {
            concerned.formUnion(indexes.services.withKeptVolumes.map(\.key))
        }
        for var service in concerned.sorted().compactMap({ services[$0] }) {
            let records = keptVolumes(of: service, after: report, of: node)
            guard records != service.keptVolumes else { continue }
            service.keptVolumes = records
            putSilently(service)
        }
    }

    private func keptVolumes(of service: Service, after report: NodePlaces, of node: Node) -> [KeptVolume] {
        var holder = VolumePlace()
        holder.nodeID = node.id
        holder.nodeName = node.name
        let reportedNames = Set(report.kept.map(\.name))
        var records = service.keptVolumes.filter { !reportedNames.contains($0.name) }.compactMap {
            record -> KeptVolume? in
            guard isHolder(node, of: record), let disk = report.keptDisk else { return record }
            // A volume that is missing from the disk that had it was deleted.
            guard disk != record.disk else { return nil }
            var missing = record
            missing.holder = holder
            missing.isMissing = true
            return missing
        }
        for var row in report.kept where row.serviceID == service.id && row.isKept && row.mayBeWritten {
            row.holder = holder
            row.isMissing = false
            let fits = records.count < StoreLimits.keptVolumes && row.encodedSize <= StoreLimits.keptVolumeBytes
            if fits { records.append(row) }
        }
        return records.sorted { $0.name < $1.name }
    }

    /// Whether a node has reported a volume, or is the host of a removed node that has.
    private func isHolder(_ node: Node, of record: KeptVolume) -> Bool {
        guard let holder = record.holder else { return false }
        return holder.nodeID == node.id || nodes[holder.nodeID] == nil && holder.nodeName.folded == node.name.folded
    }

    /// Whether a kept volume's node is ready, and has it.
    func isAtHand(_ record: KeptVolume) -> Bool {
        !record.isMissing && nodes[record.holder?.nodeID ?? .none].map(Self.isReady) == true
    }

    /// Forgets a kept volume that is out of reach, since a person has given it up.
    ///
    /// - Returns: whether a service remembers a volume of that name.
    mutating func giveUpKeptVolume(_ name: String, _ at: ApplyContext) throws(Failure) -> Bool {
        for var service in servicesWithKeptVolumes {
            guard let record = service.keptVolumes.first(where: { $0.name == name }) else { continue }
            guard !isAtHand(record) else {
                throw Failure(
                    .conflict, "node \(record.holder?.nodeName ?? "") has the unnamed volume \(name)",
                    try: "if you don't need its data, run there: docker volume rm \(name)")
            }
            service.keptVolumes.removeAll { $0.name == name }
            put(service, at)
            return true
        }
        return false
    }

    /// A person has confirmed a place. So its task no longer waits for the unnamed volumes that belonged with it, and
    /// are out of reach. They stay a problem, unless the person has accepted an empty start.
    func settleKeptVolumes(of service: inout Service, around place: String, acceptsEmpty: Bool) {
        service.keptVolumes = service.keptVolumes.compactMap { record in
            guard record.anchors.contains(place), !isAtHand(record) else { return record }
            var passed = record
            passed.isPassedOver = true
            return acceptsEmpty ? nil : passed
        }
    }

    // MARK: - Lost nodes

    func services(withDataOn lost: Set<NodeID>) -> [Service] {
        let owners = homes(on: lost).compactMap { service(named: $0.service) }
        let keepers = servicesWithKeptVolumes.filter {
            $0.keptVolumes.contains { lost.contains($0.holder?.nodeID ?? .none) }
        }
        return Set((owners + keepers).map(\.id)).sorted().compactMap { services[$0] }
    }

    private func homes(on lost: Set<NodeID>) -> [VolumeHome] {
        volumeHomes.compactMap { lost.contains(node(at: $1)?.id ?? $1.place?.nodeID ?? .none) ? $1 : nil }
    }

    /// Lets the tasks whose data is on lost nodes start anywhere, without it.
    mutating func giveUpData(on lost: Set<NodeID>, _ at: ApplyContext) {
        for var service in services(withDataOn: lost) {
            service.keptVolumes.removeAll { lost.contains($0.holder?.nodeID ?? .none) }
            put(service, at)
        }
        for old in homes(on: lost) {
            var home = VolumeHome()
            home.volume = old.volume
            home.service = old.service
            home.stack = old.stack
            home.since = at.time
            home.place = VolumePlace()
            putSilently(home)
            cluster?.volumeMoved = at.index
        }
    }

    // MARK: - Shares

    /// Notes the sources that are network shares on a task's node, and that no node has on its own disk.
    mutating func recordShares(of task: StoredTask, _ at: ApplyContext) {
        guard task.spec?.program?.mounts.isEmpty == false, let node = nodes[task.nodeID], node.reportsKeptData,
            var service = services[task.serviceID]
        else { return }
        let mounted = task.spec?.plainPlaces ?? []
        let new = mounted.filter { node.hasShare($0) && isRemote($0) && !service.shares.contains($0) }
        guard !new.isEmpty else { return }
        service.shares = Set(service.shares.filter(mounted.contains) + new).sorted()
        // The dispatcher learns by the service's revision that the nodes must keep reporting on them.
        put(service, at)
    }

    /// A person has said that a source is on a node's own disk now.
    ///
    /// - Returns: whether it was a share for any service.
    mutating func forgetShare(_ source: String, _ at: ApplyContext) -> Bool {
        let users = services.compactMap { $1.shares.contains(source) ? $1 : nil }
        for var service in users {
            service.shares.removeAll { $0 == source }
            put(service, at)
        }
        return !users.isEmpty
    }
}
