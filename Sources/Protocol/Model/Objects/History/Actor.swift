import Wire

/// The kind of requester.
@frozen
public struct ActorKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: ActorKind { ActorKind(rawValue: 0) }
    /// A process on a manager's host, using the control socket.
    public static let local = ActorKind(rawValue: 1)
    /// A certified operator over TCP.
    public static let remote = ActorKind(rawValue: 2)
    /// The cluster itself: its planner, dispatcher or membership.
    public static let cluster = ActorKind(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "ACTOR_KIND_UNSPECIFIED"),
        (1, "ACTOR_KIND_LOCAL"),
        (2, "ACTOR_KIND_REMOTE"),
        (3, "ACTOR_KIND_CLUSTER"),
    ]
}

/// The requester of a change; recorded in the entry. `Actor` in `proto/model.proto`.
@frozen
public struct Actor: Message {
    public var kind = ActorKind.unspecified
    public var uid: UInt32 = 0
    public var gid: UInt32 = 0
    /// The node whose socket received the request.
    public var host = ""
    /// The name of an operator, or of the cluster's component.
    public var name = ""
    /// None: an administrator at a socket, or the cluster. Level 11.
    public var userID = UserID.none
    /// The first 8 bytes of the user's key; 0: a task acts as the user. Level 11.
    public var keyID: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "kind", &kind)
        try coder.uint32(2, "uid", &uid)
        try coder.uint32(3, "gid", &gid)
        try coder.string(4, "host", &host)
        try coder.string(5, "name", &name)
        try coder.bytes(6, "user_id", &userID)
        try coder.fixed64(7, "key_id", &keyID)
        try coder.unknown(&unknown)
    }
}

extension Actor {
    /// `uid:0@m1` for a process on a manager's host. Audit records hold this text, so it must never change.
    package var shown: String {
        switch kind {
        case .local: "uid:\(uid)@\(host)"
        case .cluster, .unspecified: "cluster"
        default: name.isEmpty ? host : "\(name)@\(host)"
        }
    }
}
