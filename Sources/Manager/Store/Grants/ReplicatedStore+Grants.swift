import Model
import Wire

// A grant is kept as a global service, and each of its folders as a task: `Manual/Contributors/Grants.md`.

// MARK: - Reading

extension ReplicatedStore {
    package var grantIDs: [ServiceID] { indexes.services.grants.map(\.key) }
    /// The number of services, not counting grants.
    package var serviceCount: Int { services.count - indexes.services.grants.count }

    /// The grant with exactly this name: it is a part of paths, so its case matters.
    package func grant(named name: String) -> Service? {
        let found = indexes.services.byName[Workload(.grant, name.folded).storedName].flatMap { services[$0] }
        return found?.spec?.name == name ? found : nil
    }

    package func findGrant(_ reference: String) throws(Failure) -> Service {
        if let id = ServiceID(reference), let found = services[id], found.kind == .grant { return found }
        let name = Workload(.grant, Workload(storedName: reference).name.folded).storedName
        if let id = indexes.services.byName[name], let found = services[id] { return found }
        return try findByPrefix("grant", reference, services, where: { $0.kind == .grant })
    }

    /// Whether a task may be given to a node, as far as grants decide that: a plan may be older than a revocation.
    func isWithinGrant(_ task: StoredTask, on node: NodeID) -> Bool {
        guard task.kind == .grant else { return true }
        guard let grant = services[task.serviceID], let row = nodes[node] else { return false }
        return GrantNodes(grant).includes(row)
    }
}

// MARK: - Changing

extension ReplicatedStore {
    /// Changes a grant and its folders in one entry. The planner completes the update, or rolls it back.
    mutating func updateGrant(_ old: Service, to spec: ServiceSpec, _ at: ApplyContext) throws(Failure) -> Outcome {
        var outcome = Self.successOutcome(old.id, at)
        guard spec != old.spec else {
            outcome.revision = old.meta?.revision ?? .zero
            outcome.unchanged = true
            return outcome
        }
        var grant = old
        // A spec that the folders have not confirmed is not kept as a rollback target.
        if old.updateStatus?.state != .updating || old.previousSpec == nil {
            grant.previousSpec = old.spec
            grant.previousUnusable = false
        }
        grant.spec = spec
        grant.updateStatus = UpdateStatus(beginningAt: at)
        try checkFootprint(of: grant, at)
        let growth = spec.encodedSize - (old.spec?.encodedSize ?? 0)
        try checkFootprint(adding: growth * tasks(of: old.id).count, for: old.workload.description, at)
        putGrant(grant, at)
        return outcome
    }

    /// Rolls back a grant's files. Its nodes stay as they are, so that no consumer can undo a revocation.
    mutating func rollBackGrant(_ failed: Service, _ at: ApplyContext) {
        var grant = failed
        grant.spec?.task?.program = failed.previousSpec?.task?.program
        grant.spec?.task?.grant?.defaults = failed.previousSpec?.task?.grant?.defaults
        grant.previousSpec = nil
        putGrant(grant, at)
    }

    /// Folders are changed in place, since their consumers run on. A node that leaves the grant gets nothing new (G1).
    private mutating func putGrant(_ grant: Service, _ at: ApplyContext) {
        put(grant, at, spec: true)
        let boundary = GrantNodes(grant)
        for var task in tasks(of: grant.id) where task.isActive {
            if nodes[task.boundNode].map(boundary.includes) == true {
                task.spec = grant.spec?.task
                task.serviceRevision = at.index
            } else {
                task.desired = .remove
            }
            put(task, at)
            recordExposures(of: task)
        }
    }

    /// Puts compromised nodes outside every grant.
    mutating func revokeGrants(of ids: Set<NodeID>, _ at: ApplyContext) {
        for var node in ids.sorted().compactMap({ nodes[$0] }) where !node.isCompromised {
            node.isCompromised = true
            put(node, at)
            revokeFolders(on: node.id, at)
        }
    }

    /// Stops the folders of the grants that a node has just left, before any later entry can bring them a value (G1).
    mutating func revokeFolders(on node: NodeID, _ at: ApplyContext) {
        for var task in tasks(on: node) where task.isActive && !isWithinGrant(task, on: node) {
            task.desired = .remove
            put(task, at)
        }
    }
}

extension UpdateStatus {
    /// The status of a new or changed grant, until its folders have the files.
    init(beginningAt at: ApplyContext) {
        self.init()
        state = .updating
        started = at.time
        message = "update in progress"
    }
}

// MARK: - Words

extension ReplicatedStore {
    /// A grant's nodes, for the audit trail.
    func nodesText(of grant: Service) -> String {
        let named = (grant.spec?.task?.grant?.nodes ?? []).map { NodeID($0).flatMap { nodes[$0]?.name } ?? $0 }
        let parts = named + (grant.spec?.task?.placement?.constraints ?? [])
        return "on " + (parts.isEmpty ? "all nodes" : parts.joined(separator: ","))
    }
}

extension ReplicatedStore {
    /// How many folders a grant should have. One that has failed counts, since it is made again after a delay.
    package func folderCount(of grant: ServiceID) -> Int {
        Set(tasks(of: grant).filter { $0.isActive || $0.state == .failed || $0.state == .rejected }.map(\.name)).count
    }
}
