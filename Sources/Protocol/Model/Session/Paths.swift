import Wire

/// Asks a node to try its network paths now. Type 61, the requester's only frame. `CheckPaths` in `proto/session.proto`.
@frozen
public struct CheckPaths: Message {
    /// The node that is asked; none: the daemon that gets this frame tries the paths that it uses.
    public var nodeID = NodeID.none
    /// The nodes that are checked together, with `nodeID`. The client gives their IDs, and the leader the rest.
    public var peers: [NetworkPeer] = []
    /// Set by the leader.
    public var isRouted = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.messages(2, "peers", &peers)
        try coder.bool(3, "is_routed", &isRouted)
        try coder.unknown(&unknown)
    }
}

/// One path that a node has tried. `TriedPath` in `proto/session.proto`.
@frozen
public struct TriedPath: Message {
    /// The other node, or the node itself for the checks on its own host.
    public var nodeID = NodeID.none
    public var name = ""
    /// The first check that has failed, such as `tunnel`; empty: none.
    public var brokenStep = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.string(2, "name", &name)
        try coder.string(3, "broken_step", &brokenStep)
        try coder.unknown(&unknown)
    }
}

/// The answer to `CheckPaths`, and the last frame of the stream. Type 62. `PathReport` in `proto/session.proto`.
@frozen
public struct PathReport: Message {
    /// Without the nodes that could not be tried.
    public var paths: [TriedPath] = []
    /// The causes of the broken ones, and whatever else is wrong with the node's networks.
    public var faults: [Fault] = []
    /// Present when nothing could be tried.
    @Boxed public var failure: Failure?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "paths", &paths)
        try coder.messages(2, "faults", &faults)
        try coder.message(3, "failure", &_failure)
        try coder.unknown(&unknown)
    }
}

extension PathReport {
    package init(failure: Failure) {
        self.init()
        self.failure = failure.bounded
    }
}
