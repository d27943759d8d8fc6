import Wire

/// What a node has under the name of a place, which is a named volume or the source of a writable bind mount.
/// `PlaceFacts` in `proto/model.proto`.
@frozen
public struct PlaceFacts: Message {
    /// A volume's name, or an absolute path.
    public var name = ""
    public var exists = false
    /// It is a regular file, or a folder that is not empty.
    public var hasContent = false
    public var isFile = false
    /// It holds no data of this node: it is on a network file system, or is a socket, a device or a file in /etc.
    public var isElsewhere = false
    /// Changes when the folder is made anew; 0: not known.
    public var identity: UInt64 = 0
    /// A running container that Conclave did not start, and that has it mounted writable.
    public var writer = ""
    /// It is on a network or cluster file system.
    public var isShare = false
    /// `writer` is a task of Docker Swarm.
    public var isWriterOfSwarm = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.bool(2, "exists", &exists)
        try coder.bool(3, "has_content", &hasContent)
        try coder.bool(4, "is_file", &isFile)
        try coder.bool(5, "is_elsewhere", &isElsewhere)
        try coder.uint64(6, "identity", &identity)
        try coder.string(7, "writer", &writer)
        try coder.bool(8, "is_share", &isShare)
        try coder.bool(9, "is_writer_of_swarm", &isWriterOfSwarm)
        try coder.unknown(&unknown)
    }
}

/// A node's answer to `WatchedPlaces`. `NodePlaces` in `proto/model.proto`.
@frozen
public struct NodePlaces: Message {
    /// One for each path, and for each volume that the node has; sorted.
    public var rows: [PlaceFacts] = []
    /// Rows are missing, and will not come soon.
    public var isCut = false
    public var kept: [KeptVolume] = []
    public var links: [KeptLink] = []
    /// The latest `WatchedPlaces.asked` after which the rows were examined.
    public var answered = Index.zero
    /// The identity of the folder in which the engine keeps the volumes of `kept`; 0: it can't be seen. Absent: `kept`
    /// may lack volumes that the engine has.
    public var keptDisk: UInt64?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "rows", &rows)
        try coder.bool(2, "is_cut", &isCut)
        try coder.messages(3, "kept", &kept)
        try coder.messages(4, "links", &links)
        try coder.uint64(5, "answered", &answered)
        try coder.uint64(6, "kept_disk", &keptDisk)
        try coder.unknown(&unknown)
    }
}

/// The bind mounts of a task whose stack has deployers, and in whose sources the node follows only root's links.
/// `BindGuard` in `proto/model.proto`.
@frozen
public struct BindGuard: Message {
    public var sources: [String] = []
    /// The folders that tasks may write, and in which no link is followed.
    public var writable: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "sources", &sources)
        try coder.strings(2, "writable", &writable)
        try coder.unknown(&unknown)
    }
}

/// Where the source of a running task's bind mount led through a link, before that mount was guarded. `KeptLink` in
/// `proto/model.proto`.
@frozen
public struct KeptLink: Message {
    public var serviceID = ServiceID.none
    public var source = ""
    /// Without links.
    public var target = ""
    /// A guarded mount would not follow the link.
    public var isRefused = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "service_id", &serviceID)
        try coder.string(2, "source", &source)
        try coder.string(3, "target", &target)
        try coder.bool(4, "is_refused", &isRefused)
        try coder.unknown(&unknown)
    }
}
