import Model
import SharedRules
import Store
import Wire

/// Remembers facts about a service's data that would otherwise be lost with the node that reported them.
///
/// A node's report ends when its daemon restarts, its disk fails or it is removed, and a task might then start without
/// its data. So two things are copied into each service: its *kept volumes*, the unnamed volumes that go from a task to
/// its successor, and its *shares*, the mount sources that were on a network file system.
enum KeptDataRules {
    /// Copies the changes in a node's report into the services that they concern.
    static func noticeKeptData(of node: Node, after before: Node, _ tx: inout Transaction) {
        guard node.reportsKeptData, let places = node.description?.places else { return }
        let earlier = before.description?.places ?? NodePlaces()
        if places.kept != earlier.kept || places.keptDisk != earlier.keptDisk {
            recordKeptVolumes(places, of: node, after: earlier, &tx)
        }
        let hasShares = places.rows.contains(where: \.isShare) || node.volumes?.remote.isEmpty == false
        guard hasShares, places.rows != earlier.rows || node.volumes != before.volumes else { return }
        for task in tx.store.tasks(on: node.id) where task.isPlaced { recordShares(of: task, &tx) }
    }

    // MARK: - Kept volumes

    private static func recordKeptVolumes(
        _ report: NodePlaces, of node: Node, after earlier: NodePlaces, _ tx: inout Transaction
    ) {
        var concerned = Set((report.kept + earlier.kept).map(\.serviceID))
        // Only a node's first whole report, or one from another disk, can lack volumes that its last one lacked too.
        if report.keptDisk != nil, report.keptDisk != earlier.keptDisk {
            concerned.formUnion(tx.store.indexes.services.withKeptVolumes.map(\.key))
        }
        for var service in concerned.sorted().compactMap({ tx.store.services[$0] }) {
            let records = keptVolumes(of: service, after: report, of: node, tx.store)
            guard records != service.keptVolumes else { continue }
            service.keptVolumes = records
            tx.putSilently(service)
        }
    }

    /// The service's records after a node's report. A volume that the node no longer lists was deleted if the node
    /// still has the same disk; with another disk it is marked as missing.
    private static func keptVolumes(
        of service: Service, after report: NodePlaces, of node: Node, _ store: ReplicatedStore
    ) -> [KeptVolume] {
        var holder = VolumePlace()
        holder.nodeID = node.id
        holder.nodeName = node.name
        let reportedNames = Set(report.kept.map(\.name))
        var records = service.keptVolumes.filter { !reportedNames.contains($0.name) }.compactMap {
            record -> KeptVolume? in
            guard isHolder(node, of: record, store), let disk = report.keptDisk else { return record }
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
    private static func isHolder(_ node: Node, of record: KeptVolume, _ store: ReplicatedStore) -> Bool {
        guard let holder = record.holder else { return false }
        if holder.nodeID == node.id { return true }
        return store.nodes[holder.nodeID] == nil && holder.nodeName.folded == node.name.folded
    }

    /// Forgets a kept volume that is out of reach, since a person has given it up.
    ///
    /// - Returns: whether a service remembers a volume of that name.
    static func giveUpKeptVolume(_ name: String, _ tx: inout Transaction) throws(Failure) -> Bool {
        for var service in tx.store.servicesWithKeptVolumes {
            guard let record = service.keptVolumes.first(where: { $0.name == name }) else { continue }
            guard !tx.store.dataPlaces.isAtHand(record) else {
                throw Failure(
                    .conflict, "node \(record.holder?.nodeName ?? "") has the unnamed volume \(name)",
                    try: "if you don't need its data, run there: docker volume rm \(name)")
            }
            service.keptVolumes.removeAll { $0.name == name }
            tx.put(service)
            return true
        }
        return false
    }

    /// A person has confirmed a place. So its task no longer waits for the unnamed volumes that belonged with it, and
    /// are out of reach. They stay a problem, unless the person has accepted an empty start.
    static func settleKeptVolumes(
        of service: inout Service, around place: String, acceptsEmpty: Bool, _ store: ReplicatedStore
    ) {
        service.keptVolumes = service.keptVolumes.compactMap { record in
            guard record.anchors.contains(place), !store.dataPlaces.isAtHand(record) else { return record }
            var passed = record
            passed.isPassedOver = true
            return acceptsEmpty ? nil : passed
        }
    }

    /// Lets the tasks whose data is on lost nodes start anywhere, without it.
    static func giveUpData(on lost: Set<NodeID>, _ tx: inout Transaction) {
        for var service in tx.store.services(withDataOn: lost) {
            service.keptVolumes.removeAll { lost.contains($0.holder?.nodeID ?? .none) }
            tx.put(service)
        }
        for old in tx.store.homes(on: lost) {
            var home = VolumeHome()
            home.volume = old.volume
            home.service = old.service
            home.stack = old.stack
            home.since = tx.time
            home.place = VolumePlace()
            tx.putSilently(home)
            tx.editCluster { cluster, at in cluster.volumeMoved = at.index }
        }
    }

    // MARK: - Shares

    /// Notes the sources that are network shares on a task's node, and that no node has on its own disk.
    static func recordShares(of task: StoredTask, _ tx: inout Transaction) {
        guard task.spec?.program?.mounts.isEmpty == false, let node = tx.store.nodes[task.nodeID], node.reportsKeptData,
            var service = tx.store.services[task.serviceID]
        else { return }
        let mounted = task.spec?.plainPlaces ?? []
        let new = mounted.filter {
            node.hasShare($0) && tx.store.dataPlaces.isRemote($0) && !service.shares.contains($0)
        }
        guard !new.isEmpty else { return }
        service.shares = Set(service.shares.filter(mounted.contains) + new).sorted()
        // The dispatcher learns by the service's revision that the nodes must keep reporting on them.
        tx.put(service)
    }

    /// Stops treating a source as a share, since a person has said that it is on a node's own disk now.
    ///
    /// - Returns: whether it was a share for any service.
    static func forgetShare(_ source: String, _ tx: inout Transaction) -> Bool {
        let users = tx.store.services.compactMap { $1.shares.contains(source) ? $1 : nil }
        for var service in users {
            service.shares.removeAll { $0 == source }
            tx.put(service)
        }
        return !users.isEmpty
    }
}
