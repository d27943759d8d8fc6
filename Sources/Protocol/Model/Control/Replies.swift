import Bytes
import Wire

/// The answer to a request. Type 65. A long list comes in several replies, the last of which ends the stream. `Reply`
/// in `proto/control.proto`.
@frozen
public struct Reply: Message {
    /// Absent on success.
    @Boxed public var failure: Failure?
    /// The index at which the store was read, or that of the entry that made the change.
    public var index = Index.zero
    /// The ID of the created or changed object; 16 bytes.
    public var id = Bytes()
    /// The version of a secret.
    public var version: UInt64 = 0
    /// The start of the next page, for `Request.page`; 16 bytes. Absent: this is the last page.
    public var nextPage = PageID.none
    /// A warning for a person: the request was carried out, but something is missing or doubtful.
    public var warning = ""
    /// The requested data.
    public var result: Answer?
    /// The rollout that leads to `version`; none: no task needs one.
    public var rolloutID = RolloutID.none
    /// The content was in use already.
    public var unchanged = false
    /// The rollout first tries the new value at the servers where drivers log in with it.
    public var triesSeed = false
    /// For a backup: the time of its last entry.
    public var through = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "failure", &_failure)
        try coder.uint64(2, "index", &index)
        try coder.bytes(3, "id", &id)
        try coder.uint64(4, "version", &version)
        try coder.bytes(5, "next_page", &nextPage)
        try coder.string(6, "warning", &warning)
        try coder.bytes(7, "rollout_id", &rolloutID)
        try coder.bool(8, "unchanged", &unchanged)
        try coder.bool(9, "tries_seed", &triesSeed)
        try coder.uint64(10, "through", &through)
        try coder.oneof("result", &result)
        try coder.unknown(&unknown)
    }
}

/// The data that a reply carries.
public indirect enum Answer: OneOf {
    case status(ClusterStatus)
    case nodes(NodeList)
    case secrets(SecretList)
    case configs(ConfigList)
    case services(ServiceList)
    case tasks(TaskList)
    case token(ShownToken)
    case joined(Joined)
    case folder(ClaimedFolder)
    case events(EventList)
    case rollouts(RolloutList)
    case preview(ChangePreview)
    case audit(AuditPage)
    case networks(NetworkList)
    case volumes(VolumeList)
    case users(UserList)
    case stacks(StackList)
    case readers(ReaderList)
    case report(SecretReport)

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(16, "status", &value, Self.status) {
            if case .status(let message) = $0 { message } else { nil }
        }
        try coder.message(17, "nodes", &value, Self.nodes) {
            if case .nodes(let message) = $0 { message } else { nil }
        }
        try coder.message(18, "secrets", &value, Self.secrets) {
            if case .secrets(let message) = $0 { message } else { nil }
        }
        try coder.message(19, "configs", &value, Self.configs) {
            if case .configs(let message) = $0 { message } else { nil }
        }
        try coder.message(20, "services", &value, Self.services) {
            if case .services(let message) = $0 { message } else { nil }
        }
        try coder.message(21, "tasks", &value, Self.tasks) {
            if case .tasks(let message) = $0 { message } else { nil }
        }
        try coder.message(22, "token", &value, Self.token) {
            if case .token(let message) = $0 { message } else { nil }
        }
        try coder.message(23, "joined", &value, Self.joined) {
            if case .joined(let message) = $0 { message } else { nil }
        }
        try coder.message(24, "events", &value, Self.events) {
            if case .events(let message) = $0 { message } else { nil }
        }
        try coder.message(25, "rollouts", &value, Self.rollouts) {
            if case .rollouts(let message) = $0 { message } else { nil }
        }
        try coder.message(26, "preview", &value, Self.preview) {
            if case .preview(let message) = $0 { message } else { nil }
        }
        try coder.message(27, "audit", &value, Self.audit) {
            if case .audit(let message) = $0 { message } else { nil }
        }
        try coder.message(32, "networks", &value, Self.networks) {
            if case .networks(let message) = $0 { message } else { nil }
        }
        try coder.message(40, "folder", &value, Self.folder) {
            if case .folder(let message) = $0 { message } else { nil }
        }
        try coder.message(41, "volumes", &value, Self.volumes) {
            if case .volumes(let message) = $0 { message } else { nil }
        }
        try coder.message(42, "users", &value, Self.users) {
            if case .users(let message) = $0 { message } else { nil }
        }
        try coder.message(43, "stacks", &value, Self.stacks) {
            if case .stacks(let message) = $0 { message } else { nil }
        }
        try coder.message(44, "readers", &value, Self.readers) {
            if case .readers(let message) = $0 { message } else { nil }
        }
        try coder.message(45, "report", &value, Self.report) {
            if case .report(let message) = $0 { message } else { nil }
        }
    }
}

/// The result of `swarm init` or `swarm join`. `Joined` in `proto/control.proto`.
@frozen
public struct Joined: Message {
    public var nodeID = NodeID.none
    public var role = Role.unspecified
    public var workerToken: ShownToken?
    /// The node waits for approval; its daemon keeps asking.
    public var pending = false
    /// With autolock.
    public var unlockKey: ShownToken?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.enumeration(2, "role", &role)
        try coder.message(3, "worker_token", &workerToken)
        try coder.bool(4, "pending", &pending)
        try coder.message(5, "unlock_key", &unlockKey)
        try coder.unknown(&unknown)
    }
}

/// A join token, to be shown to the operator. `ShownToken` in `proto/control.proto`.
@frozen
public struct ShownToken: Message {
    public var token: SecretBox?
    /// Where to join: `host:port`.
    public var address = ""
    public var role = Role.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.secret(1, "token", &token)
        try coder.string(2, "address", &address)
        try coder.enumeration(3, "role", &role)
        try coder.unknown(&unknown)
    }
}

/// One manager as the leader sees it. `MemberStatus` in `proto/control.proto`.
@frozen
public struct MemberStatus: Message {
    public var member = MemberID.none
    public var nodeID = NodeID.none
    public var name = ""
    public var address = ""
    public var voter = false
    public var leader = false
    public var reachable = false
    /// The last entry that the member is known to hold.
    public var match = Index.zero
    /// Whether the member's disk has no room for entries.
    public var full = false
    /// Whether the member has lost part of its log and is being sent it again.
    public var recovering = false
    /// Nothing that was removed through this entry can be opened on the member's disk; 0 also if not known.
    public var purged = Index.zero
    /// Whether the member has stored the cluster's current keys and lock policy.
    public var hasKeys = false
    /// Without a leader: why the member can't be reached, and what would help.
    public var need = ""
    /// The highest feature level that the member offers; 0: not known.
    public var level: UInt32 = 0
    /// The version that the member's node last reported.
    public var version = ""
    /// As its node last reported.
    public var lock: NodeLock?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "member", &member)
        try coder.bytes(2, "node_id", &nodeID)
        try coder.string(3, "name", &name)
        try coder.string(4, "address", &address)
        try coder.bool(5, "voter", &voter)
        try coder.bool(6, "leader", &leader)
        try coder.bool(7, "reachable", &reachable)
        try coder.uint64(8, "match", &match)
        try coder.bool(9, "full", &full)
        try coder.bool(10, "recovering", &recovering)
        try coder.uint64(11, "purged", &purged)
        try coder.bool(12, "has_keys", &hasKeys)
        try coder.string(13, "need", &need)
        try coder.uint32(14, "level", &level)
        try coder.string(15, "version", &version)
        try coder.message(16, "lock", &lock)
        try coder.unknown(&unknown)
    }
}

/// The status of a daemon and its cluster. `ClusterStatus` in `proto/control.proto`.
@frozen
public struct ClusterStatus: Message {
    public var nodeID = NodeID.none
    public var clusterID = ClusterID.none
    public var name = ""
    /// Unspecified: not part of a cluster.
    public var role = Role.unspecified
    public var term = Term.zero
    public var commit = Index.zero
    public var applied = Index.zero
    public var last = Index.zero
    public var snapshot = Index.zero
    public var leader = MemberID.none
    public var members: [MemberStatus] = []
    /// The size of the log on this manager's disk.
    public var logBytes: UInt64 = 0
    public var nodes: UInt64 = 0
    public var nodesReady: UInt64 = 0
    public var services: UInt64 = 0
    public var tasksRunning: UInt64 = 0
    public var secrets: UInt64 = 0
    public var certificateEnd = Timestamp.zero
    public var version = ""
    /// The state of a worker's session, in words.
    public var state = ""
    public var address = ""
    /// Whether secrets in this daemon's memory are locked.
    public var memoryLocked = false
    /// The index that this manager's log had reached before it lost a part; 0: nothing is lost.
    public var recoveringThrough = Index.zero
    /// This manager's disk has no room for entries.
    public var full = false
    @Boxed public var backups: BackupRecord?
    /// The work items that the leader and this daemon skip after repeated crashes; one sentence each.
    public var careful: [String] = []
    /// From the leader.
    @Boxed public var keys: KeyStatus?
    /// Overdue certificates, wrong clocks and keys that wait for an operator; one sentence each.
    public var warnings: [String] = []
    /// This manager waits to be unlocked.
    public var locked = false
    /// Secrets and configs in use that have expired, or will soon.
    public var expiring: UInt64 = 0
    /// The feature level that the cluster works at; 0: not known.
    public var level: UInt32 = 0
    /// Absent below level 4.
    public var audit: AuditHead?
    /// Only in the answer to a local request.
    public var counts: NodeCounts?
    /// The cluster's settings; only from a manager.
    @Boxed public var settings: ClusterSpec?
    /// The cluster's metadata; only from a manager.
    public var meta: Meta?
    /// All that is wrong, the most urgent first; at most 32 of one code.
    public var recordedProblems: [Problem] = []
    /// False: the sender is older than level 11, and has only `warnings` and `careful`.
    public var listsProblems = false
    /// How many problems the list has no room for.
    public var omittedProblems: UInt64 = 0
    /// From the leader; also those whose problem is absent now.
    public var acceptances: [Acceptance] = []
    /// The user who has asked, with only a name and permits; absent: an administrator at a socket. Level 11.
    @Boxed public var asker: User?
    /// Absent: the cluster has no certificate authority.
    @Boxed public var authority: ShownAuthority?
    /// From the leader; absent: there has been none.
    @Boxed public var notificationTest: NotificationTest?
    /// From the leader; at most 64, and those with a fault first.
    public var unreachedImages: [UnreachedImage] = []
    /// From the leader: how many checks of images are due or under way.
    public var dueImageChecks: UInt64 = 0
    /// The names and address ranges that this manager's engine knows as insecure registries.
    public var insecureRegistries: [String] = []
    /// As the answering manager knows it; absent: there is none.
    @Boxed public var recoveryKey: RecoveryKey?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.bytes(2, "cluster_id", &clusterID)
        try coder.string(3, "name", &name)
        try coder.enumeration(4, "role", &role)
        try coder.uint64(5, "term", &term)
        try coder.uint64(6, "commit", &commit)
        try coder.uint64(7, "applied", &applied)
        try coder.uint64(8, "last", &last)
        try coder.uint64(9, "snapshot", &snapshot)
        try coder.uint64(10, "leader", &leader)
        try coder.messages(11, "members", &members)
        try coder.uint64(12, "log_bytes", &logBytes)
        try coder.uint64(13, "nodes", &nodes)
        try coder.uint64(14, "nodes_ready", &nodesReady)
        try coder.uint64(15, "services", &services)
        try coder.uint64(16, "tasks_running", &tasksRunning)
        try coder.uint64(17, "secrets", &secrets)
        try coder.uint64(18, "certificate_end", &certificateEnd)
        try coder.string(19, "version", &version)
        try coder.string(20, "state", &state)
        try coder.string(21, "address", &address)
        try coder.bool(22, "memory_locked", &memoryLocked)
        try coder.message(23, "backups", &_backups)
        try coder.uint64(24, "recovering_through", &recoveringThrough)
        try coder.bool(25, "full", &full)
        try coder.strings(26, "careful", &careful)
        try coder.message(27, "keys", &_keys)
        try coder.strings(28, "warnings", &warnings)
        try coder.bool(29, "locked", &locked)
        try coder.uint64(30, "expiring", &expiring)
        try coder.uint32(31, "level", &level)
        try coder.message(32, "audit", &audit)
        try coder.message(33, "counts", &counts)
        try coder.message(34, "settings", &_settings)
        try coder.message(35, "meta", &meta)
        try coder.messages(36, "problems", &recordedProblems)
        try coder.bool(37, "lists_problems", &listsProblems)
        try coder.uint64(38, "omitted_problems", &omittedProblems)
        try coder.messages(39, "acceptances", &acceptances)
        try coder.message(40, "asker", &_asker)
        try coder.message(41, "authority", &_authority)
        try coder.message(42, "notification_test", &_notificationTest)
        try coder.messages(43, "unreached_images", &unreachedImages)
        try coder.uint64(44, "due_image_checks", &dueImageChecks)
        try coder.strings(45, "insecure_registries", &insecureRegistries)
        try coder.message(46, "recovery_key", &_recoveryKey)
        try coder.unknown(&unknown)
    }
}

/// A node and the leader's view of it. `ShownNode` in `proto/control.proto`.
@frozen
public struct ShownNode: Message {
    @Boxed public var node: Node?
    public var leader = false
    /// Applies to managers only.
    public var reachable = false
    /// Why the node's certificate is overdue, or that its clock is wrong; empty: all is well.
    public var problem = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "node", &_node)
        try coder.bool(2, "leader", &leader)
        try coder.bool(3, "reachable", &reachable)
        try coder.string(4, "problem", &problem)
        try coder.unknown(&unknown)
    }
}

/// Nodes in the order of their names. `NodeList` in `proto/control.proto`.
@frozen
public struct NodeList: Message {
    public var nodes: [ShownNode] = []
    /// The node whose socket received the request.
    public var asked = NodeID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "nodes", &nodes)
        try coder.bytes(2, "asked", &asked)
        try coder.unknown(&unknown)
    }
}

/// A secret without any value. `ShownSecret` in `proto/control.proto`.
@frozen
public struct ShownSecret: Message {
    /// The secret; its versions have no `sealed`.
    @Boxed public var secret: Secret?
    public var current: UInt64 = 0
    /// Running tasks that have taken the current version.
    public var holding: UInt64 = 0
    /// Running tasks that use the secret.
    public var using: UInt64 = 0
    /// The services that use the secret; after 1000 names, a last item says how many more there are.
    public var services: [String] = []
    /// Only for a secret that was asked for by name; as many as fit in 512 KiB.
    public var exposures: [Exposure] = []
    /// Including those that are not listed.
    public var exposedNodes: UInt64 = 0
    /// The state of the latest rollout.
    public var rollout = RolloutState.unspecified
    /// The steps that would roll back the set that it was last changed with, itself included; empty in a list of all.
    public var set: [RolloutStep] = []
    /// The secrets whose hooks or drivers get this one; shortened like `services`.
    public var seedOf: [String] = []
    /// Only for a secret that was asked for by name, like the next field.
    public var loginHolders: [LoginHolder] = []
    /// An old login is about to be retired, or to be kept.
    public var awaitsVerdict = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "secret", &_secret)
        try coder.uint64(2, "current", &current)
        try coder.uint64(3, "holding", &holding)
        try coder.uint64(4, "using", &using)
        try coder.strings(5, "services", &services)
        try coder.messages(6, "exposures", &exposures)
        try coder.uint64(7, "exposed_nodes", &exposedNodes)
        try coder.enumeration(8, "rollout", &rollout)
        try coder.messages(9, "set", &set)
        try coder.strings(10, "seed_of", &seedOf)
        try coder.messages(11, "login_holders", &loginHolders)
        try coder.bool(12, "awaits_verdict", &awaitsVerdict)
        try coder.unknown(&unknown)
    }
}

/// Secrets in natural order of their names. `SecretList` in `proto/control.proto`.
@frozen
public struct SecretList: Message {
    public var secrets: [ShownSecret] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "secrets", &secrets)
        try coder.unknown(&unknown)
    }
}

/// A config. `ShownConfig` in `proto/control.proto`.
@frozen
public struct ShownConfig: Message {
    @Boxed public var config: Config?
    /// The services that use the config; after 1000 names, a last item says how many more there are.
    public var services: [String] = []
    public var current: UInt64 = 0
    /// As in `ShownSecret`.
    public var holding: UInt64 = 0
    public var using: UInt64 = 0
    public var rollout = RolloutState.unspecified
    /// The steps that would roll back the set that it was last changed with, itself included; empty in a list of all.
    public var set: [RolloutStep] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "config", &_config)
        try coder.strings(2, "services", &services)
        try coder.uint64(3, "current", &current)
        try coder.uint64(4, "holding", &holding)
        try coder.uint64(5, "using", &using)
        try coder.enumeration(6, "rollout", &rollout)
        try coder.messages(7, "set", &set)
        try coder.unknown(&unknown)
    }
}

/// Configs in natural order of their names; a config's data is included only if it was requested by name. `ConfigList`
/// in `proto/control.proto`.
@frozen
public struct ConfigList: Message {
    public var configs: [ShownConfig] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "configs", &configs)
        try coder.unknown(&unknown)
    }
}

/// A service with its running and desired task counts. `ShownService` in `proto/control.proto`.
@frozen
public struct ShownService: Message {
    @Boxed public var service: Service?
    public var running: UInt64 = 0
    public var desired: UInt64 = 0
    /// The tasks of a job's latest run that have succeeded.
    public var completed: UInt64 = 0
    /// Zero: the service has no schedule.
    public var nextRun = Timestamp.zero
    /// The consumers of a grant's folders.
    public var consumers: UInt64 = 0
    /// The number of a grant's nodes.
    public var nodes: UInt64 = 0
    /// Absent: no deploy is held back, or it is about to go on.
    public var holdReason: HoldReason?
    /// The asker may see only a part of the spec, and must not send that back. Level 11.
    public var isCut = false
    /// Why a running task could not be replaced now. Only in a list of services that were asked for by name or ID.
    @Boxed public var restartProblem: Problem?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "service", &_service)
        try coder.uint64(2, "running", &running)
        try coder.uint64(3, "desired", &desired)
        try coder.uint64(4, "completed", &completed)
        try coder.uint64(5, "next_run", &nextRun)
        try coder.uint64(6, "consumers", &consumers)
        try coder.uint64(7, "nodes", &nodes)
        try coder.message(8, "hold_reason", &holdReason)
        try coder.bool(9, "is_cut", &isCut)
        try coder.message(10, "restart_problem", &_restartProblem)
        try coder.unknown(&unknown)
    }
}

/// Services in natural order of their names. `ServiceList` in `proto/control.proto`.
@frozen
public struct ServiceList: Message {
    public var services: [ShownService] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "services", &services)
        try coder.unknown(&unknown)
    }
}

/// A task with its last observed status. `ShownTask` in `proto/control.proto`.
@frozen
public struct ShownTask: Message {
    @Boxed public var task: StoredTask?
    public var nodeName = ""
    public var held: [HeldVersion] = []
    /// The versions that a live task should have.
    public var due: [SourceVersion] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "task", &_task)
        try coder.string(2, "node_name", &nodeName)
        try coder.messages(3, "held", &held)
        try coder.messages(4, "due", &due)
        try coder.unknown(&unknown)
    }
}

/// Tasks by service, slot, and newest first. `TaskList` in `proto/control.proto`.
@frozen
public struct TaskList: Message {
    public var tasks: [ShownTask] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "tasks", &tasks)
        try coder.unknown(&unknown)
    }
}
