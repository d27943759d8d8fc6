import Model
import SharedRules
import Store
import Wire

/// Records on which node each task's data is, so that its successors return there.
///
/// A *place* is a named volume or a writable bind-mounted folder, and its *home* is that record. A task *claims* the
/// home when it gets a node, so that the next task of any service finds it. The claim is confirmed once the task may
/// have written there, and withdrawn if it never could.
///
/// A home also keeps the data's *identity*, a number that the node reports. It tells the real data from something else
/// of the same name, such as the empty mount point of a missing disk.
enum HomeRules {
    /// Makes the task's node the home of its own volumes.
    static func recordHomes(of task: StoredTask, isConfirmed: Bool, _ tx: inout Transaction) {
        guard !tx.earlier.lacksHomes, task.spec?.program?.mounts.isEmpty == false,
            let service = tx.store.services[task.serviceID], let node = tx.store.nodes[task.nodeID]
        else { return }
        for volume in tx.store.dataPlaces.data(of: task, service).ownPlaces {
            let old = tx.store.volumeHomes[CompositeKey(volume, service.name)]
            guard old != nil || tx.store.volumeHomes.count < StoreLimits.volumeHomes else { continue }
            var home =
                old
                ?? VolumeHome {
                    $0.volume = volume
                    $0.service = service.name
                }
            home.stack = service.stack
            if home.place?.nodeID != node.id {
                claim(&home, for: task, on: node, tx)
            } else if home.claimedBy != .none {
                home.claimedBy = task.id
            }
            home.place = DataPlaces.homeNode(of: task, service, on: node)
            // A task that does not wait for its data takes whatever it finds.
            if !isConfirmed, service.volumePolicy(for: volume) != .wait { home.identity = 0 }
            if isConfirmed, !tx.earlier.lacksAwaitedNodes, task.meta?.specRevision ?? .zero < home.doubtedAt {
                home.hasOutlastedRestore = true
            }
            if isConfirmed { confirm(home, &tx) } else { tx.putSilently(home) }
        }
    }

    /// Begins a claim on a new node, and remembers the former one in case it is withdrawn. The identity of the data
    /// outlives such a withdrawal, and its node's removal and return.
    private static func claim(_ home: inout VolumeHome, for task: StoredTask, on node: Node, _ tx: Transaction) {
        let keepsIdentity = !tx.earlier.losesClaimedIdentities
        if home.claimedBy == .none {
            home.before = home.place
            if keepsIdentity { home.before?.identity = home.identity }
        }
        if !keepsIdentity || tx.store.node(at: home)?.id != node.id { home.identity = 0 }
        home.claimedBy = task.id
        home.since = tx.time
        home.isMissing = false
    }

    /// Confirms or withdraws the claims of a task that has ended.
    static func settleHomes(of task: StoredTask, _ tx: inout Transaction) {
        guard !tx.earlier.lacksHomes, task.spec?.program?.mounts.isEmpty == false,
            let service = tx.store.services[task.serviceID], let status = task.status
        else { return }
        let neverRan = [.rejected, .failed].contains(status.state) && status.exitCode == nil && status.started == .zero
        for volume in tx.store.dataPlaces.data(of: task, service).ownPlaces {
            guard var home = tx.store.volumeHomes[CompositeKey(volume, service.name)], home.claimedBy == task.id else {
                continue
            }
            if !neverRan {
                confirm(home, &tx)
            } else if let before = home.before {
                home.place = before
                home.before = nil
                home.claimedBy = .none
                if !tx.earlier.losesClaimedIdentities { home.identity = before.identity }
                home.place?.identity = 0
                tx.putSilently(home)
            } else {
                tx.removeSilently(home)
            }
        }
    }

    /// Makes a claim final. If the task has moved away from its data, the home notes where that was left behind.
    private static func confirm(_ claimed: VolumeHome, _ tx: inout Transaction) {
        var home = claimed
        let policy = tx.store.indexes.services.byName[home.service.folded].flatMap {
            tx.store.services[$0]?.volumePolicy(for: home.volume)
        }
        if home.leftBehind?.nodeName == home.place?.nodeName {
            home.leftBehind = nil
        } else if let before = home.before, before.nodeID != .none, before.nodeName != home.place?.nodeName,
            policy != .move, !tx.store.dataPlaces.isRemote(home.volume)
        {
            home.leftBehind = home.leftBehind ?? before
        }
        home.before = nil
        home.claimedBy = .none
        home.awaitsIdentity = false
        if !tx.store.earlier.lacksPlaceFacts {
            home.isLeft = false
            home.doubtedAt = .zero
            if home.identity == 0 { home.identity = tx.store.node(at: home)?.facts(of: home.volume)?.identity ?? 0 }
        }
        tx.putSilently(home)
        if let unowned = tx.store.volumeHomes[CompositeKey(home.volume, "")] { tx.removeSilently(unowned) }
    }

    /// Marks the homes of a service that is being removed. A later service of the same name returns to them, but may
    /// well be meant to start afresh there, so the data's identity is forgotten.
    static func leaveHomes(of service: Service, _ tx: inout Transaction) {
        if tx.earlier.lacksLeftHomes { return }
        for place in tx.store.dataPlaces.slotData(of: service).flatMap(\.ownPlaces) {
            guard var home = tx.store.volumeHomes[CompositeKey(place, service.name)] else { continue }
            home.isLeft = true
            home.identity = 0
            tx.putSilently(home)
        }
    }

    /// Marks every home as doubtful when a cluster is recreated, since the data may have moved after the store was
    /// saved.
    static func doubtHomes(_ tx: inout Transaction) {
        for var home in tx.store.volumeHomes.map(\.value) where !home.isOpen {
            home.doubtedAt = tx.store.index
            home.awaitsIdentity = false
            home.hasOutlastedRestore = false
            home.refusedCopies = []
            tx.putSilently(home)
        }
    }

    /// Notes the identity of the data that tasks have begun to use on a node, or that a person has confirmed there.
    static func noticePlaces(of node: Node, after before: Node, _ tx: inout Transaction) {
        if tx.earlier.lacksPlaceFacts { return }
        let rows = node.description?.places?.rows ?? []
        if !tx.store.earlier.losesClaimedIdentities, rows.isEmpty { keepClaimedIdentities(on: before, &tx) }
        let isAnswer = before.askedAt != node.askedAt
        // While the node owes an answer, its rows may be older than what a person has done there.
        let owesAnswer = !tx.store.earlier.lacksAwaitedNodes && node.askedAt != .zero
        guard !owesAnswer, isAnswer || rows != before.description?.places?.rows else { return }
        for facts in rows where facts.identity != 0 {
            for var home in tx.store.volumeHomes.rows(under: facts.name) where home.place?.nodeID == node.id {
                let isFirst = home.identity == 0 && home.claimedBy == .none && !home.isLeft
                let isConfirmed = isAnswer && home.awaitsIdentity
                guard isFirst || isConfirmed else { continue }
                // An empty folder is not the data that the person has confirmed, but a disk that is not mounted.
                if isFirst || node.hasData(in: facts.name) {
                    VolumeMoveRules.stopTasks(of: home, unlessOn: facts, &tx)
                    home.identity = facts.identity
                }
                home.awaitsIdentity = false
                tx.putSilently(home)
            }
        }
    }

    /// Copies identities into the homes that are only claimed, before a node's report is lost by its daemon's restart
    /// or its removal. A task that is not known to have run yet may have written to what the node last reported.
    static func keepClaimedIdentities(on node: Node, _ tx: inout Transaction) {
        for facts in node.description?.places?.rows ?? [] {
            for var home in tx.store.volumeHomes.rows(under: facts.name)
            where home.place?.nodeID == node.id && home.identity == 0 && home.claimedBy != .none {
                home.identity = facts.identity
                tx.putSilently(home)
            }
        }
    }

    /// Keeps a node's last report while it gives none, and notes the volumes that have gone from it or come back.
    static func noticeVolumes(of node: inout Node, after before: Node, _ tx: inout Transaction) {
        if tx.earlier.lacksHomes { return }
        node.earlierVolumes = node.description?.volumes == nil ? before.volumes : nil
        guard let report = node.volumes, report != before.volumes else { return }
        let present = Set(report.local)
        for volume in present.symmetricDifference(before.volumes?.local ?? []).sorted() {
            for var home in tx.store.volumeHomes.rows(under: volume) where home.place?.nodeID == node.id {
                home.isMissing = !present.contains(volume) && !report.isCut
                let isUnused = tx.store.indexes.services.byName[home.service.folded] == nil
                if home.isMissing, isUnused { tx.removeSilently(home) } else { tx.putSilently(home) }
            }
        }
    }
}
