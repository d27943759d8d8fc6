import Wire

/// The named volumes of a node's container engine. `NodeVolumes` in `proto/model.proto`.
@frozen
public struct NodeVolumes: Message {
    /// The volumes whose data is on the node's disk, sorted.
    public var local: [String] = []
    /// The volumes of other drivers, and those whose options lead elsewhere, sorted.
    public var remote: [String] = []
    /// The engine has more than fit into the lists.
    public var isCut = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "local", &local)
        try coder.strings(2, "remote", &remote)
        try coder.bool(3, "is_cut", &isCut)
        try coder.unknown(&unknown)
    }
}

/// A node that holds a volume's data. `VolumePlace` in `proto/model.proto`.
@frozen
public struct VolumePlace: Message {
    /// None: an empty volume on any node has been accepted.
    public var nodeID = NodeID.none
    /// Recognises the host if it joins again after its node was removed.
    public var nodeName = ""
    /// A hash of the service's constraints when they last suited the node.
    public var constraints: UInt64 = 0
    /// Only in `VolumeHome.before`: the identity that the home had. Level 13.
    public var identity: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.string(2, "node_name", &nodeName)
        try coder.uint64(3, "constraints", &constraints)
        try coder.uint64(4, "identity", &identity)
        try coder.unknown(&unknown)
    }
}

/// Where a service's task has last used a local volume. It outlives the service and the node. Level 11.
/// `VolumeHome` in `proto/model.proto`.
@frozen
public struct VolumeHome: Message {
    public var volume = ""
    /// The service's name; empty: an operator has named the home before any task ran.
    public var service = ""
    public var place: VolumePlace?
    public var since = Timestamp.zero
    /// The task that was assigned to `place`, and is not known to have run there yet.
    public var claimedBy = TaskID.none
    /// The home to restore if that task never runs; absent: there was none.
    public var before: VolumePlace?
    /// Where the data stayed when the task moved without its owner's choice.
    public var leftBehind: VolumePlace?
    /// The node has reported the volume, and no longer does.
    public var isMissing = false
    /// The service's stack.
    public var stack = ""
    /// The `PlaceFacts.identity` of the data; 0: not known yet. Level 12.
    public var identity: UInt64 = 0
    /// Its service was removed, and no later one has run there. Level 12.
    public var isLeft = false
    /// The entry that recreated the cluster, after which no task has run there; 0: there is none. Level 12.
    public var doubtedAt = Index.zero
    /// A person has named the home, and its node's next report may still correct `identity`. Level 13.
    public var awaitsIdentity = false
    /// Its task has run since before the cluster was last recreated, so no other copy can be newer. Level 13.
    public var hasOutlastedRestore = false
    /// The names of the nodes whose copies a person has passed over since the cluster was recreated. Level 13.
    public var refusedCopies: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "volume", &volume)
        try coder.string(2, "service", &service)
        try coder.message(3, "place", &place)
        try coder.uint64(4, "since", &since)
        try coder.bytes(5, "claimed_by", &claimedBy)
        try coder.message(6, "before", &before)
        try coder.message(7, "left_behind", &leftBehind)
        try coder.bool(8, "is_missing", &isMissing)
        try coder.string(9, "stack", &stack)
        try coder.uint64(10, "identity", &identity)
        try coder.bool(11, "is_left", &isLeft)
        try coder.uint64(12, "doubted_at", &doubtedAt)
        try coder.bool(13, "awaits_identity", &awaitsIdentity)
        try coder.bool(14, "has_outlasted_restore", &hasOutlastedRestore)
        try coder.strings(15, "refused_copies", &refusedCopies)
        try coder.unknown(&unknown)
    }
}

extension VolumeHome {
    /// Whether an empty volume on any node has been accepted.
    package var isOpen: Bool { (place ?? VolumePlace()).nodeID == .none }
}
