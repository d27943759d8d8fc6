import Wire

/// Changes a node's spec. `ChangeNode` in `proto/control.proto`.
@frozen
public struct ChangeNode: Message {
    public var reference = ""
    public var expected = Index.zero
    public var availability = Availability.unspecified
    public var role = Role.unspecified
    public var labelsAdded = StringMap()
    public var labelsRemoved: [String] = []
    /// Accepts the platform and attributes that the node currently claims.
    public var acceptClaims = false
    /// Admits a node that waits for approval.
    public var approve = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.uint64(2, "expected", &expected)
        try coder.enumeration(3, "availability", &availability)
        try coder.enumeration(4, "role", &role)
        try coder.map(5, "labels_added", &labelsAdded)
        try coder.strings(6, "labels_removed", &labelsRemoved)
        try coder.bool(7, "accept_claims", &acceptClaims)
        try coder.bool(8, "approve", &approve)
        try coder.unknown(&unknown)
    }
}

/// Forgets a node. `DeleteNode` in `proto/control.proto`.
@frozen
public struct DeleteNode: Message {
    public var reference = ""
    public var force = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.bool(2, "force", &force)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// Changes to a node's spec or address. `UpdateNode` in `proto/command.proto`.
@frozen
public struct UpdateNode: Message {
    public var id = NodeID.none
    public var expected = Index.zero
    /// Absent: unchanged.
    public var spec: NodeSpec?
    public var address: String?
    /// The role in force from now on; unspecified: unchanged.
    public var role = Role.unspecified
    /// Becomes `Node.accepted`; absent: unchanged.
    @Boxed public var accepted: NodeDescription?
    /// Admits a pending node.
    public var approve = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "expected", &expected)
        try coder.message(3, "spec", &spec)
        try coder.string(4, "address", &address)
        try coder.enumeration(5, "role", &role)
        try coder.message(6, "accepted", &_accepted)
        try coder.bool(7, "approve", &approve)
        try coder.unknown(&unknown)
    }
}

/// Removes a node; refused for a member of consensus, and for a ready node unless forced. `RemoveNode` in
/// `proto/command.proto`.
@frozen
public struct RemoveNode: Message {
    public var id = NodeID.none
    public var force = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.bool(2, "force", &force)
        try coder.unknown(&unknown)
    }
}
