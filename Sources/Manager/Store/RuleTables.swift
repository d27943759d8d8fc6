import Model

// The rules for rollouts and rotations write rows, so the store is lent to them while they run: only its own `put` keeps
// indexes and watchers in step. It is private to this file, and the rules see no more of it than is listed here.

/// How apply moves a rollout through its states; `Manual/Contributors/Rollouts.md` has the drawing.
///
/// Reads rollouts, secrets, configs, services and tasks, and writes all but services.
package struct RolloutRules: Borrower {
    fileprivate var store: ReplicatedStore

    var rollouts: OrderedMap<RolloutID, Rollout> { store.rollouts }
    var endedRollouts: OrderedMap<CompositeKey<Index, RolloutID>, Present> { store.indexes.rollouts.ended }
    func activeRollout(_ standing: Standing?) -> Rollout? { store.activeRollout(standing) }
    mutating func put(_ rollout: Rollout, _ at: ApplyContext) { store.put(rollout, at) }
    mutating func remove(_ rollout: Rollout, _ at: ApplyContext) { store.removeObject(rollout, at) }

    var secrets: OrderedMap<SecretID, Secret> { store.secrets }
    var configs: OrderedMap<ConfigID, Config> { store.configs }
    var sets: OrderedMap<CompositeKey<Index, Source>, Present> { store.indexes.sources.sets }
    func versioned(_ source: Source) -> (any Versioned)? { store.versioned(source) }
    func pruneVersions(_ object: inout some Versioned, sparing kept: UInt64) {
        store.pruneVersions(&object, sparing: kept)
    }
    mutating func putSilently(_ object: some Versioned & StoredKind) { store.putSilently(object) }
    mutating func amend(_ source: Source, _ at: ApplyContext? = nil, _ edit: (inout any Versioned) -> Void) {
        store.amend(source, at, edit)
    }
    mutating func recordExposures(to source: Source) { store.recordExposures(to: source) }
    mutating func prepareCredentials(of rollout: Rollout, _ at: ApplyContext) -> Bool {
        store.prepareCredentials(of: rollout, at)
    }

    var services: OrderedMap<ServiceID, Service> { store.services }
    func serviceIDs(using source: Source) -> [ServiceID] { store.serviceIDs(using: source) }
    func isHeldBack(_ rollout: Rollout) -> Bool { store.isHeldBack(rollout) }
    func restartsForTemplate(_ spec: TaskSpec?) -> Bool { store.restartsForTemplate(spec) }
    func reactingFiles(of spec: TaskSpec?, following sources: Set<Source>) -> [SourceReference] {
        store.reactingFiles(of: spec, following: sources)
    }

    var tasks: OrderedMap<TaskID, StoredTask> { store.tasks }
    func tasks(of service: ServiceID) -> [StoredTask] { store.tasks(of: service) }
    func hasTasks(using source: Source) -> Bool { store.hasTasks(using: source) }
    func affectedTasks(of rollout: Rollout) -> [StoredTask] { store.affectedTasks(of: rollout).map(\.value) }
    func version(of file: SourceReference, for task: StoredTask) -> SourceVersion? {
        store.version(of: file, for: task)
    }
    func dueVersion(of source: Source, for task: StoredTask) -> SourceVersion? {
        store.dueVersion(of: source, for: task)
    }
    func freezeVersions(of task: inout StoredTask, along set: Set<Source>) {
        store.freezeVersions(of: &task, along: set)
    }
    mutating func put(_ task: StoredTask, _ at: ApplyContext) { store.put(task, at) }

    var rotationRules: RotationRules {
        get { store.rotationRules }
        _modify { yield &store.rotationRules }
    }
}

/// When a secret is rotated, what a run's result changes, and how long its leases and seeds are kept.
///
/// Reads and writes secrets. Of services it knows the names, and of rollouts the active ones.
package struct RotationRules: Borrower {
    fileprivate var store: ReplicatedStore

    var level: UInt32 { store.level }
    var secrets: OrderedMap<SecretID, Secret> { store.secrets }
    var index: SecretIndexes { _read { yield store.indexes.secrets } }
    var releasable: OrderedMap<Source, Present> { store.indexes.sources.releasable }
    var authority: Secret? { store.authority }
    func secret(named name: String) -> Secret? { store.secret(named: name) }
    func head(of member: Secret) -> Secret { store.head(of: member) }
    func members(of head: Secret) -> [Secret] { store.members(of: head) }
    func hasValidValue(_ secret: Secret) -> Bool { store.hasValidValue(secret) }
    func checkRoom(_ bytes: Int) throws(Failure) { try store.checkRoom(bytes) }
    func checkMembers(of head: Secret, after old: Secret?) throws(Failure) {
        try store.checkMembers(of: head, after: old)
    }
    func pruneVersions(_ secret: inout Secret, sparing kept: UInt64) { store.pruneVersions(&secret, sparing: kept) }
    mutating func put(_ secret: Secret, _ at: ApplyContext, spec: Bool = false) { store.put(secret, at, spec: spec) }
    mutating func putSilently(_ secret: Secret) { store.putSilently(secret) }
    mutating func releaseEndedLeases(of head: Secret, _ at: ApplyContext) { store.releaseEndedLeases(of: head, at) }

    func service(named name: String) -> Service? { store.service(named: name) }
    func users(of source: Source) -> [String] { store.users(of: source) }

    func activeRollout(of secret: Secret) -> Rollout? { store.activeRollout(secret.standing) }
    func currentVersion(of secret: Secret) -> UInt64 { store.currentVersion(of: secret) }
    mutating func rollOut(_ targets: [SourceVersion], _ spec: RolloutSpec, _ at: ApplyContext) -> RolloutID {
        store.rolloutRules.rollOut(targets, spec, at).rollout
    }
}

private protocol Borrower {
    var store: ReplicatedStore { get }
    init(store: ReplicatedStore)
}

extension ReplicatedStore {
    package var rolloutRules: RolloutRules {
        get { RolloutRules(store: self) }
        _modify { yield &self[lentTo: RolloutRules.self] }
    }

    package var rotationRules: RotationRules {
        get { RotationRules(store: self) }
        _modify { yield &self[lentTo: RotationRules.self] }
    }

    /// Moves the store out, and back. With a copy, the rules' first write would copy the tables.
    private subscript<Rules: Borrower>(lentTo _: Rules.Type) -> Rules {
        get { Rules(store: self) }
        _modify {
            var rules = Rules(store: exchange(&self, with: Self.vacant))
            defer { self = rules.store }
            yield &rules
        }
    }

    private static let vacant = ReplicatedStore(remembering: 1)
}
