import Model

/// The state that all managers agree on: the objects, and the requests that were executed.
///
/// A value type: equal entries make equal stores (S1). A copy is a snapshot, instant and cheap to keep, since its maps
/// share their unchanged parts. Time, randomness and sealed bytes come from the entries; values are never opened.
///
/// Objects by ID and the request memory are saved; the indexes are derived from them and rebuilt by `StoreLoader`.
@usableFromInline
package struct ReplicatedStore: Sendable {
    /// Cores take the store by value many times for each request, so all that holds references is behind one.
    ///
    /// The large parts are lent by `_read`, without a copy, and those accessors must be transparent: after a real call of one,
    /// Swift 6.3.1 may release the lent value through memory that is already freed.
    @usableFromInline
    struct Contents: Sendable {
        var configuration = Configuration()
        @usableFromInline var cluster: Cluster? { didSet { statedLevel = cluster?.level } }
        var statedLevel: UInt32?
        var nodes = OrderedMap<NodeID, Node>()
        var secrets = OrderedMap<SecretID, Secret>()
        var configs = OrderedMap<ConfigID, Config>()
        var services = OrderedMap<ServiceID, Service>()
        var tasks = OrderedMap<TaskID, StoredTask>()
        var rollouts = OrderedMap<RolloutID, Rollout>()
        var networks = OrderedMap<NetworkID, Network>()
        var exposures = OrderedMap<CompositeKey<SecretID, NodeID>, Exposure>()
        var volumeHomes = OrderedMap<CompositeKey<String, String>, VolumeHome>()
        var deployedChanges = OrderedMap<CompositeKey<String, String>, DeployedChange>()
        var users = OrderedMap<UserID, User>()
        var allowances = OrderedMap<String, StackAllowances>()
        var pastUses = OrderedMap<CompositeKey<String, String>, PastUse>()
        var confinedStacks: Set<String> = []
        var deployments = OrderedMap<DeploymentID, Deployment>()
        @usableFromInline var requests: RequestMemory
        @usableFromInline var audit = AuditTrail()
        @usableFromInline var indexes = Indexes()
        var watched = ChangeRing()
    }

    @usableFromInline private(set) var contents: Indirect<Contents>

    /// The index of the last applied entry.
    package internal(set) var index = Index.zero
    package internal(set) var term = Term.zero
    /// The time of the last applied command, by the clock of the manager that proposed it.
    package internal(set) var time = Timestamp.zero
    /// The hash of every entry so far and its outcome; equal at equal indexes on all members.
    package internal(set) var stateHash: UInt64 = 0
    /// The last configuration of consensus that was applied.
    package internal(set) var configuration: Configuration {
        get { contents.shared.value.configuration }
        _modify { yield &contents.owned.value.configuration }
    }
    /// `nil` before the cluster's first command.
    @usableFromInline package internal(set) var cluster: Cluster? {
        @_transparent _read { yield contents.shared.value.cluster }
        _modify { yield &contents.owned.value.cluster }
    }
    package internal(set) var nodes: OrderedMap<NodeID, Node> {
        get { contents.shared.value.nodes }
        _modify { yield &contents.owned.value.nodes }
    }
    package internal(set) var secrets: OrderedMap<SecretID, Secret> {
        get { contents.shared.value.secrets }
        _modify { yield &contents.owned.value.secrets }
    }
    package internal(set) var configs: OrderedMap<ConfigID, Config> {
        get { contents.shared.value.configs }
        _modify { yield &contents.owned.value.configs }
    }
    package internal(set) var services: OrderedMap<ServiceID, Service> {
        get { contents.shared.value.services }
        _modify { yield &contents.owned.value.services }
    }
    package internal(set) var tasks: OrderedMap<TaskID, StoredTask> {
        get { contents.shared.value.tasks }
        _modify { yield &contents.owned.value.tasks }
    }
    package internal(set) var rollouts: OrderedMap<RolloutID, Rollout> {
        get { contents.shared.value.rollouts }
        _modify { yield &contents.owned.value.rollouts }
    }
    package internal(set) var networks: OrderedMap<NetworkID, Network> {
        get { contents.shared.value.networks }
        _modify { yield &contents.owned.value.networks }
    }
    /// Which nodes were ever entitled to which versions.
    package internal(set) var exposures: OrderedMap<CompositeKey<SecretID, NodeID>, Exposure> {
        get { contents.shared.value.exposures }
        _modify { yield &contents.owned.value.exposures }
    }
    /// By the names of the volume and of the service.
    package internal(set) var volumeHomes: OrderedMap<CompositeKey<String, String>, VolumeHome> {
        get { contents.shared.value.volumeHomes }
        _modify { yield &contents.owned.value.volumeHomes }
    }
    /// By the stack's name and the object's ID.
    package internal(set) var deployedChanges: OrderedMap<CompositeKey<String, String>, DeployedChange> {
        get { contents.shared.value.deployedChanges }
        _modify { yield &contents.owned.value.deployedChanges }
    }
    /// Including removed ones that are remembered.
    package internal(set) var users: OrderedMap<UserID, User> {
        get { contents.shared.value.users }
        _modify { yield &contents.owned.value.users }
    }
    /// By the stack's name.
    package internal(set) var allowances: OrderedMap<String, StackAllowances> {
        get { contents.shared.value.allowances }
        _modify { yield &contents.owned.value.allowances }
    }
    /// By the secret or the place, and then by the stack.
    package internal(set) var pastUses: OrderedMap<CompositeKey<String, String>, PastUse> {
        get { contents.shared.value.pastUses }
        _modify { yield &contents.owned.value.pastUses }
    }
    /// Stacks that were found confined, until an entry changes more than a value. It only saves time, and is not saved.
    package internal(set) var confinedStacks: Set<String> {
        get { contents.shared.value.confinedStacks }
        _modify { yield &contents.owned.value.confinedStacks }
    }
    /// Grows with each change of a user or an allowance; not saved.
    package internal(set) var accessChanges = 0
    /// Stacks whose pieces wait to be published.
    package internal(set) var deployments: OrderedMap<DeploymentID, Deployment> {
        get { contents.shared.value.deployments }
        _modify { yield &contents.owned.value.deployments }
    }
    @usableFromInline package internal(set) var requests: RequestMemory {
        @_transparent _read { yield contents.shared.value.requests }
        _modify { yield &contents.owned.value.requests }
    }
    @usableFromInline package internal(set) var audit: AuditTrail {
        @_transparent _read { yield contents.shared.value.audit }
        _modify { yield &contents.owned.value.audit }
    }
    /// Where the search for a new service's user ordinal begins.
    package internal(set) var nextOrdinal: UInt32 = 0

    // MARK: Derived

    @usableFromInline package internal(set) var indexes: Indexes {
        @_transparent _read { yield contents.shared.value.indexes }
        _modify { yield &contents.owned.value.indexes }
    }
    /// The changes of the most recent entries, for watchers; not saved.
    package internal(set) var watched: ChangeRing {
        get { contents.shared.value.watched }
        _modify { yield &contents.owned.value.watched }
    }
    /// The changes made so far by the entry that is being applied.
    package internal(set) var changes: [Change] = []
    /// The approximate bytes that values and configs take; bounded by `StoreLimits.stateBytes`.
    package internal(set) var weight = 0

    /// The cluster's key state, without a copy of the rest of the cluster.
    package var keyState: KeyState? { cluster?.keyState }

    /// `cluster?.level`, without a copy of the cluster.
    package var statedLevel: UInt32? { contents.shared.value.statedLevel }

    /// The feature level that the cluster works at. Earlier releases never raised it, so the stored value may be lower.
    package var level: UInt32 { max(statedLevel ?? 0, FeatureLevel.lowest) }

    /// The old rules that hold at the cluster's level.
    package var earlier: EarlierRules { EarlierRules(level: level) }

    /// Why a node that offers this level can't be a manager; `nil`: it can.
    package func lackOfLevel(_ offered: UInt32) -> String? {
        offered >= level ? nil : "its version has feature level \(offered), and the cluster works at level \(level)"
    }

    package init() { self.init(remembering: StoreLimits.requests) }

    init(remembering capacity: Int) { contents = Indirect(Contents(requests: RequestMemory(capacity: capacity))) }
}
