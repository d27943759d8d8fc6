import Model
import Wire

// Records which stacks have ever had a secret or a *place* (a volume or a host path), so that `who-can` and the rules
// for volumes can look into the past.
//
// Specs say only what a stack has now. A value that it once had may still be in its logs or its volumes, and a volume
// keeps its data when its stack is removed. So each task leaves a row for its secrets and places, when it begins and
// when it ends.

extension ReplicatedStore {
    package func pastUses(of secret: SecretID) -> [PastUse] { pastUses.rows(under: PastUse.key(of: secret)) }

    mutating func recordPastUses(of task: StoredTask) {
        guard !earlier.lacksPastUses, task.nodeID != .none, task.kind != .grant else { return }
        let secrets = task.spec.secretIDs
        let places = task.spec?.sharedPlaces(of: task.serviceName) ?? []
        guard !secrets.isEmpty || !places.isEmpty else { return }
        let owner = services.read(task.serviceID) { $0.owner } ?? task.meta?.stack ?? ""
        guard !owner.isEmpty else { return }
        for id in secrets {
            recordPastUse(
                PastUse {
                    $0.secretID = id
                    $0.owner = owner
                    $0.service = task.serviceName
                })
        }
        for place in places {
            recordPastUse(
                PastUse {
                    $0.place = place
                    $0.owner = owner
                    $0.service = task.serviceName
                })
        }
    }

    /// Records that the stacks whose services a secret's driver calls have had its secrets: the driver sends them its
    /// logins and its values.
    mutating func recordPastServers(of head: Secret) {
        if earlier.lacksPastUses { return }
        let sent = head.secretsSentByDriver(in: self)
        for bound in head.boundServices {
            let owner = bound.stack.isEmpty ? Workload(.service, bound.service).description : bound.stack
            for secret in sent {
                recordPastUse(
                    PastUse {
                        $0.secretID = secret.id
                        $0.owner = owner
                    })
            }
        }
    }

    /// Adds a row, or extends the period of the one that exists. A secret that was removed gets no row.
    private mutating func recordPastUse(_ given: PastUse) {
        var row = given
        let old = pastUses[row.rowKey]
        let newest = secrets.read(row.secretID) { $0.newest?.created ?? .zero }
        guard row.secretID == .none || newest != nil else { return }
        // An earlier leader's clock may have run ahead.
        row.since = old?.since ?? time
        row.until = max(time, old?.until ?? .zero, newest ?? .zero)
        if row.service.isEmpty { row.service = old?.service ?? "" }
        if old == nil, pastUses.count >= StoreLimits.pastUses { makeRoomForPastUses() }
        pastUses[row.rowKey] = row
    }

    /// Removes the oldest rows of the stacks that have the most, so that no stack can push out the rows of another that
    /// has fewer. Many go at once, since finding them takes a while.
    private mutating func makeRoomForPastUses() {
        let rows = pastUses.values
        var counts: [String: Int] = [:]
        for row in rows { counts[row.owner, default: 0] += 1 }
        let ranked = rows.indices.map { (-(counts[rows[$0].owner] ?? 0), rows[$0].until, $0) }.sorted(by: <)
        for (_, _, offset) in ranked.prefix(StoreLimits.pastUses / 64) { removeRow(rows[offset]) }
    }
}

extension TaskSpec {
    /// The volumes and host paths that another stack could have too, as `PastUse.place` writes them.
    package func sharedPlaces(of service: String) -> [String] {
        (program?.mounts ?? []).compactMap { mount in
            // The others need --root, which reaches everything anyway.
            mount.bindPath.flatMap { $0.isOfSystem ? nil : $0.text }
                ?? Wildcard(mount, of: service).flatMap { $0.start.isEmpty ? nil : $0.text }
        }
    }
}
