import Bytes
import Model
import Wire

/// The state that all managers agree on: the objects, and the requests that were executed.
///
/// A value type: equal entries make equal stores (S1). A copy is a snapshot, instant and cheap to keep, since shelves
/// share their unchanged parts. Time, randomness and sealed bytes come from the entries; values are never opened.
///
/// Objects by ID and the request memory are saved; the indexes are derived from them and rebuilt by `StoreLoader`.
@usableFromInline
package struct ReplicatedStore: Sendable {
    /// The index of the last applied entry.
    package internal(set) var index = Index.zero
    package internal(set) var term = Term.zero
    /// The time of the last applied command, by the clock of the manager that proposed it.
    package internal(set) var time = Timestamp.zero
    /// The hash of every entry so far and its outcome; equal at equal indexes on all members.
    package internal(set) var stateHash: UInt64 = 0
    /// The last configuration of consensus that was applied.
    package internal(set) var configuration = Configuration()
    /// `nil` before the cluster's first command.
    package internal(set) var cluster: Cluster?
    package internal(set) var nodes = OrderedMap<NodeID, Node>()
    package internal(set) var secrets = OrderedMap<SecretID, Secret>()
    package internal(set) var configs = OrderedMap<ConfigID, Config>()
    package internal(set) var services = OrderedMap<ServiceID, Service>()
    package internal(set) var tasks = OrderedMap<TaskID, StoredTask>()
    package internal(set) var rollouts = OrderedMap<RolloutID, Rollout>()
    /// Which nodes were ever entitled to which versions.
    var exposures = OrderedMap<CompositeKey<SecretID, NodeID>, Exposure>()
    /// Stacks whose pieces wait to be published.
    var deployments = OrderedMap<DeploymentID, Deployment>()
    var requests: RequestMemory
    var audit = AuditTrail()

    // MARK: Derived

    @usableFromInline var indexes = Indexes()
    /// The changes of the most recent entries, for watchers; not saved.
    var watched = ChangeRing()
    /// The changes made so far by the entry that is being applied.
    var changes: [Change] = []
    /// The approximate bytes that values and configs take; bounded by `StoreLimits.stateBytes`.
    package internal(set) var weight = 0

    /// The cluster's key state, without a copy of the rest of the cluster.
    package var keyState: KeyState? { cluster?.keyState }

    /// The feature level that the cluster works at. The versions before never raised it, whatever they wrote.
    package var level: UInt32 { max(cluster?.level ?? 0, FeatureLevel.lowest) }

    /// Why a node that offers this level can't be a manager; `nil`: it can.
    package func lackOfLevel(_ offered: UInt32) -> String? {
        offered >= level ? nil : "its version has feature level \(offered), and the cluster works at level \(level)"
    }

    package init() { self.init(remembering: StoreLimits.requests) }

    init(remembering capacity: Int) { requests = RequestMemory(capacity: capacity) }
}

// MARK: - Changing objects

/// The context that one entry's commands share.
struct ApplyContext {
    var index: Index
    var time: Timestamp
    var actor: Actor?
    /// The entry's ciphertext. Code that stores it makes a copy, which keeps no frame alive.
    var sealed: Bytes
    /// `nil`: the entry is from a version that had no such bound.
    var footprintBytes: Int?
    /// The entry's `min_level`: the rules by which it is applied.
    var level = FeatureLevel.own
}

extension ReplicatedStore {
    /// Each `put` stores the object with its revision, updates the indexes, and notifies the watchers.
    mutating func put(_ object: Node, _ at: ApplyContext, spec: Bool) {
        var object = object
        let old = nodes[object.id]
        object.meta = Self.meta(old?.meta, at, spec: spec)
        indexes.replace(old, object)
        nodes[object.id] = object
        var look = Self.look(object)
        look.isNewState = old?.status?.state != object.status?.state
        if let known = old?.description, let claims = object.description?.claims(against: known) {
            look.claims = claims.joined(separator: "; ").prefix(bytes: StoreLimits.claimsBytes)
        }
        recordChange(.node(object.id), old == nil ? .created : .updated, at, look)
    }

    mutating func put(_ object: Secret, _ at: ApplyContext, spec: Bool) {
        var object = object
        let old = secrets[object.id]?.meta
        object.meta = Self.meta(old, at, spec: spec)
        shelve(object)
        recordChange(.secret(object.id), old == nil ? .created : .updated, at, ChangeDetails(object.spec?.name))
    }

    mutating func put(_ object: Config, _ at: ApplyContext, spec: Bool) {
        var object = object
        let old = configs[object.id]?.meta
        object.meta = Self.meta(old, at, spec: spec)
        shelve(object)
        recordChange(.config(object.id), old == nil ? .created : .updated, at, ChangeDetails(object.spec?.name))
    }

    mutating func put(_ object: any Versioned, _ at: ApplyContext) {
        if let secret = object as? Secret { put(secret, at, spec: false) }
        if let config = object as? Config { put(config, at, spec: false) }
    }

    mutating func put(_ object: Rollout, _ at: ApplyContext) {
        var object = object
        let old = rollouts[object.id]
        object.meta = Self.meta(old?.meta, at, spec: false)
        indexes.replace(old, object)
        rollouts[object.id] = object
        var look = Self.look(object)
        look.isNewState = old?.state != object.state
        recordChange(.rollout(object.id), old == nil ? .created : .updated, at, look)
    }

    /// Each `shelve` stores the object and updates the indexes, without a new revision or news for the watchers.
    mutating func shelve(_ object: Secret) {
        let old = secrets[object.id]
        weight += Self.weight(object) - (old.map(Self.weight) ?? 0)
        indexes.replace(old, object)
        secrets[object.id] = object
    }

    mutating func shelve(_ object: Config) {
        var object = object
        let old = configs[object.id]
        object.data = object[version: object.completed]?.data ?? Bytes()
        weight += Self.weight(object) - (old.map(Self.weight) ?? 0)
        indexes.replace(old, object)
        configs[object.id] = object
    }

    mutating func shelve(_ object: any Versioned) {
        if let secret = object as? Secret { shelve(secret) }
        if let config = object as? Config { shelve(config) }
    }

    mutating func put(_ object: Service, _ at: ApplyContext, spec: Bool) {
        var object = object
        let old = services[object.id]
        object.meta = Self.meta(old?.meta, at, spec: spec)
        indexes.replace(old, object)
        services[object.id] = object
        recordChange(.service(object.id), old == nil ? .created : .updated, at, ChangeDetails(object.spec?.name))
    }

    mutating func put(_ object: StoredTask, _ at: ApplyContext) {
        var object = object
        let old = tasks[object.id]
        object.meta = Self.meta(old?.meta, at, spec: old == nil)
        indexes.replace(old, object)
        tasks[object.id] = object
        var look = Self.look(object)
        look.isNewState = old?.state != object.state
        recordChange(.task(object.id), old == nil ? .created : .updated, at, look)
    }

    mutating func put(_ object: Cluster, _ at: ApplyContext, spec: Bool) {
        var object = object
        let old = cluster
        object.meta = Self.meta(old?.meta, at, spec: spec)
        cluster = object
        recordChange(.cluster, old == nil ? .created : .updated, at, ChangeDetails(object.spec?.name))
    }

    mutating func removeObject(_ object: Change.Object, _ at: ApplyContext) {
        var look: ChangeDetails
        switch object {
        case .cluster:
            preconditionFailure("the cluster is never removed")
        case .node(let id):
            look = nodes[id].map(Self.look) ?? ChangeDetails()
            indexes.replace(nodes[id], nil)
            nodes[id] = nil
        case .secret(let id):
            look = ChangeDetails(secrets[id]?.spec?.name)
            weight -= secrets[id].map(Self.weight) ?? 0
            indexes.replace(secrets[id], nil)
            secrets[id] = nil
        case .config(let id):
            look = ChangeDetails(configs[id]?.spec?.name)
            weight -= configs[id].map(Self.weight) ?? 0
            indexes.replace(configs[id], nil)
            configs[id] = nil
        case .service(let id):
            look = ChangeDetails(services[id]?.spec?.name)
            indexes.replace(services[id], nil)
            services[id] = nil
        case .task(let id):
            look = tasks[id].map(Self.look) ?? ChangeDetails()
            indexes.replace(tasks[id], nil)
            tasks[id] = nil
        case .rollout(let id):
            look = rollouts[id].map(Self.look) ?? ChangeDetails()
            indexes.replace(rollouts[id], nil)
            rollouts[id] = nil
        }
        recordChange(object, .removed, at, look)
    }

    /// The details that a change reports about an object, besides its ID.
    private struct ChangeDetails {
        var name = ""
        var state = ""
        var isNewState = false
        var claims = ""
        var node = NodeID.none
        var service = ServiceID.none

        init(_ name: String? = nil) { self.name = name ?? "" }
    }

    private static func look(_ node: Node) -> ChangeDetails {
        var look = ChangeDetails(node.name)
        look.state = (node.status?.state ?? .unspecified).eventWord
        return look
    }

    private static func look(_ rollout: Rollout) -> ChangeDetails {
        var look = ChangeDetails(rollout.name)
        look.state = rollout.state.word
        return look
    }

    private static func look(_ task: StoredTask) -> ChangeDetails {
        var look = ChangeDetails(task.name)
        look.state = task.state.eventWord
        look.node = task.nodeID
        look.service = task.serviceID
        return look
    }

    private mutating func recordChange(
        _ object: Change.Object, _ action: Change.Action, _ at: ApplyContext, _ look: ChangeDetails
    ) {
        changes.append(
            Change(
                index: at.index, object: object, action: action, node: look.node, service: look.service,
                name: look.name, state: look.state, isNewState: look.isNewState, claims: look.claims,
                time: at.time, actor: at.actor))
    }

    private static func meta(_ old: Meta?, _ at: ApplyContext, spec: Bool) -> Meta {
        var meta = old ?? Meta()
        if old == nil { meta.created = at.time }
        meta.updated = at.time
        meta.revision = at.index
        if spec || old == nil { meta.specRevision = at.index }
        return meta
    }

    static func weight(_ object: some Versioned) -> Int {
        object.versions.reduce(1024) { $0 + $1.sealed.count + $1.data.count + $1.note.utf8.count + 128 }
    }
}

extension WireEnum {
    /// `TASK_STATE_RUNNING` is `running`; empty for an unspecified value or one from a later version.
    fileprivate var eventWord: String {
        guard rawValue != 0, let name = Self.names.first(where: { $0.0 == rawValue })?.1 else { return "" }
        return name.split(separator: "_").dropFirst(2).joined(separator: "_").lowercased()
    }
}
