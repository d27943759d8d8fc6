import Bytes
import Model
import Wire

/// The state that all managers agree on: the objects, and the requests that were executed.
///
/// A value type: equal entries make equal stores (S1). A copy is a snapshot, instant and cheap to keep, since its maps
/// share their unchanged parts. Time, randomness and sealed bytes come from the entries; values are never opened.
///
/// Objects by ID and the request memory are saved; the indexes are derived from them and rebuilt by `StoreLoader`.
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
    package internal(set) var cluster: Cluster? {
        _read { yield storedCluster.value }
        _modify { yield &storedCluster.value }
    }
    private var storedCluster = Indirect<Cluster?>(nil)
    package internal(set) var nodes = OrderedMap<NodeID, Node>()
    package internal(set) var secrets = OrderedMap<SecretID, Secret>()
    package internal(set) var configs = OrderedMap<ConfigID, Config>()
    package internal(set) var services = OrderedMap<ServiceID, Service>()
    package internal(set) var tasks = OrderedMap<TaskID, StoredTask>()
    package internal(set) var rollouts = OrderedMap<RolloutID, Rollout>()
    package internal(set) var networks = OrderedMap<NetworkID, Network>()
    /// Which nodes were ever entitled to which versions.
    var exposures = OrderedMap<CompositeKey<SecretID, NodeID>, Exposure>()
    /// Stacks whose pieces wait to be published.
    var deployments = OrderedMap<DeploymentID, Deployment>()
    var requests: RequestMemory
    var audit: AuditTrail {
        _read { yield storedAudit.value }
        _modify { yield &storedAudit.value }
    }
    private var storedAudit = Indirect(AuditTrail())
    /// Where the search for a new service's user ordinal begins.
    var nextOrdinal: UInt32 = 0

    // MARK: Derived

    var indexes: Indexes {
        _read { yield storedIndexes.value }
        _modify { yield &storedIndexes.value }
    }
    private var storedIndexes = Indirect(Indexes())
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
