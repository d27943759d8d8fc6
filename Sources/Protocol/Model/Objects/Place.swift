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
        try coder.unknown(&unknown)
    }
}

/// An unnamed volume that outlives its container. `KeptVolume` in `proto/model.proto`.
@frozen
public struct KeptVolume: Message {
    /// The engine's name for it.
    public var name = ""
    /// Such as `db.1`.
    public var task = ""
    /// Its path in the container.
    public var target = ""
    /// The place below whose mount it lies; empty: there is none.
    public var parent = ""
    public var serviceID = ServiceID.none
    /// The engine's ID of the image that last used it.
    public var image = ""
    /// When its first container was created.
    public var since = Timestamp.zero
    /// When its last container was removed; 0: that container still exists.
    public var until = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.string(2, "task", &task)
        try coder.string(3, "target", &target)
        try coder.string(4, "parent", &parent)
        try coder.bytes(5, "service_id", &serviceID)
        try coder.string(6, "image", &image)
        try coder.uint64(7, "since", &since)
        try coder.uint64(8, "until", &until)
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
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "rows", &rows)
        try coder.bool(2, "is_cut", &isCut)
        try coder.messages(3, "kept", &kept)
        try coder.messages(4, "links", &links)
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
