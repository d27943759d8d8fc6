import Model

// Each kind of row has its own overloads: a generic function would not be specialised for a caller in another module.

// MARK: - Changes that watchers hear of

extension Transaction {
    /// Stores the object with a new revision, updates the indexes, and notifies the watchers.
    ///
    /// - Parameter spec: whether the spec's revision changes too; that of a new object always does.
    package mutating func put(_ row: Node, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: Secret, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: Config, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: Service, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: StoredTask, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: Rollout, spec: Bool = false) { putObject(row, spec: spec) }
    package mutating func put(_ row: Network, spec: Bool = false) { putObject(row, spec: spec) }

    package mutating func put(_ cluster: Cluster, spec: Bool = false) {
        var cluster = cluster
        cluster.meta = revisedMeta(store.cluster?.meta, spec: spec)
        store.changes.append(
            change(.cluster, store.cluster == nil ? .created : .updated, name: cluster.spec?.name ?? ""))
        store.cluster = cluster
    }

    /// Removes the stored object with the key of `row`, updates the indexes, and notifies the watchers.
    package mutating func remove(_ row: Node) { removeObject(row) }
    package mutating func remove(_ row: Secret) { removeObject(row) }
    package mutating func remove(_ row: Config) { removeObject(row) }
    package mutating func remove(_ row: Service) { removeObject(row) }
    package mutating func remove(_ row: StoredTask) { removeObject(row) }
    package mutating func remove(_ row: Rollout) { removeObject(row) }
    package mutating func remove(_ row: Network) { removeObject(row) }

    /// Tells the watchers what the last change meant, where the object's state does not show it.
    package mutating func describeLastChange(as state: String) { store.changes[store.changes.count - 1].state = state }

    private mutating func putObject<Object: StoredObject>(_ object: consuming Object, spec: Bool) {
        var object = object
        let old = Object.rows(in: store).shared(object.rowKey)
        var meta = revisedMeta(old?.value.meta, spec: spec)
        if old == nil, !earlier.lacksStackField { meta.stack = object.labelledStack }
        object.meta = meta
        var change = change(object.watchedAs, old == nil ? .created : .updated, name: object.name)
        change.stack = meta.stack
        object.describe(in: &change)
        object.compare(with: old?.value, in: &change)
        store.changes.append(change)
        Object.replace(old?.value, with: object, at: object.rowKey, in: &store)
    }

    private mutating func removeObject<Object: StoredObject>(_ object: Object) {
        // The caller may have changed its copy, and the indexes hold the stored one.
        let old = Object.rows(in: store)[object.rowKey]
        Object.replace(old, with: nil, at: object.rowKey, in: &store)
        var change = change(object.watchedAs, .removed, name: old?.name ?? "")
        change.stack = old?.meta?.stack ?? ""
        old?.describe(in: &change)
        store.changes.append(change)
    }

    func revisedMeta(_ old: Meta?, spec: Bool) -> Meta {
        var meta = old ?? Meta()
        if old == nil { meta.created = time }
        meta.updated = time
        meta.revision = index
        if spec || old == nil { meta.specRevision = index }
        return meta
    }

    func change(_ object: Change.Object, _ action: Change.Action, name: String) -> Change {
        Change(index: index, object: object, action: action, name: name, time: time, actor: actor)
    }
}

// MARK: - Silent changes

extension Transaction {
    /// Stores the row and updates the indexes, without a new revision or a change for the watchers.
    package mutating func putSilently(_ row: Node) { store.putRow(row) }
    package mutating func putSilently(_ row: Secret) { store.putRow(row) }
    package mutating func putSilently(_ row: Config) { store.putRow(row) }
    package mutating func putSilently(_ row: Service) { store.putRow(row) }
    package mutating func putSilently(_ row: StoredTask) { store.putRow(row) }
    package mutating func putSilently(_ row: Rollout) { store.putRow(row) }
    package mutating func putSilently(_ row: Network) { store.putRow(row) }
    package mutating func putSilently(_ row: Exposure) { store.putRow(row) }
    package mutating func putSilently(_ row: VolumeHome) { store.putRow(row) }
    package mutating func putSilently(_ row: DeployedChange) { store.putRow(row) }
    package mutating func putSilently(_ row: User) { store.putRow(row) }
    package mutating func putSilently(_ row: StackAllowances) { store.putRow(row) }

    package mutating func removeSilently(_ row: Exposure) { store.removeRow(row) }
    package mutating func removeSilently(_ row: VolumeHome) { store.removeRow(row) }
    package mutating func removeSilently(_ row: DeployedChange) { store.removeRow(row) }
    package mutating func removeSilently(_ row: PastUse) { store.removeRow(row) }
    package mutating func removeSilently(_ row: User) { store.removeRow(row) }
    package mutating func removeSilently(_ row: StackAllowances) { store.removeRow(row) }

    /// The cluster's own row. Setting it is a silent change.
    package var cluster: Cluster? {
        get { store.cluster }
        _modify { yield &store.cluster }
    }

    /// Changes the cluster's row silently, if there is one, by the facts of the entry.
    package mutating func editCluster(_ body: (inout Cluster, ApplyContext) -> Void) {
        guard var cluster = exchange(&store.cluster, with: nil) else { return }
        body(&cluster, context)
        store.cluster = cluster
    }

    package mutating func removeAllExposures() { store.exposures = OrderedMap() }

    /// Remembers which secrets and places a task's stack has had.
    package mutating func recordPastUses(of task: StoredTask) { store.recordPastUses(of: task) }

    /// Stores a stack's deployment with one more piece.
    package mutating func addPiece(_ piece: Deployment.Piece, to deployment: inout Deployment, id: DeploymentID) {
        // Taken out first, or each piece would copy all earlier ones.
        store.deployments[id] = nil
        deployment.addPiece(piece)
        store.weight += piece.weight
        store.deployments[id] = deployment
    }

    package mutating func removeDeployment(_ id: DeploymentID) {
        store.weight -= store.deployments[id]?.weight ?? 0
        store.deployments[id] = nil
    }

    package mutating func setNextOrdinal(_ ordinal: UInt32) { store.nextOrdinal = ordinal }

    /// See `ReplicatedStore.confinedStacks`.
    package var confinedStacks: Set<String> {
        get { store.confinedStacks }
        _modify { yield &store.confinedStacks }
    }
}

extension ReplicatedStore {
    mutating func putRow<Row: StoredKind>(_ row: Row) {
        let old = Row.rows(in: self).shared(row.rowKey)
        Row.replace(old?.value, with: row, at: row.rowKey, in: &self)
    }

    mutating func removeRow<Row: StoredKind>(_ row: Row) {
        Row.replace(Row.rows(in: self)[row.rowKey], with: nil, at: row.rowKey, in: &self)
    }
}
