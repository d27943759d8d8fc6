import Wire

/// Whether an unnamed volume may hold the only copy of some data.
@frozen
public struct VolumeKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }

    /// No task has had it at level 13 or later. It counts as kept.
    @inlinable public static var unspecified: VolumeKind { VolumeKind(rawValue: 0) }
    /// It stays with its slot, and is never deleted once it is written.
    public static let kept = VolumeKind(rawValue: 1)
    public static let disposable = VolumeKind(rawValue: 2)

    public static let names: [(Int32, String)] = [
        (0, "VOLUME_KIND_UNSPECIFIED"),
        (1, "VOLUME_KIND_KEPT"),
        (2, "VOLUME_KIND_DISPOSABLE"),
    ]
}

/// Stands for the regular files below a folder; both numbers are 0 if there are none. `FileDigest` in
/// `proto/model.proto`.
@frozen
public struct FileDigest: Message {
    /// A hash of their paths and sizes.
    public var shape: UInt64 = 0
    /// A hash of their bytes.
    public var content: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "shape", &shape)
        try coder.uint64(2, "content", &content)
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
    public var kind = VolumeKind.unspecified
    /// The files that its image put there; absent: not known.
    public var imageFiles: FileDigest?
    /// Its files differed from `image_files` when they were last examined, or could not be examined.
    public var isWritten = false
    /// The size of its files, roughly.
    public var bytes: UInt64 = 0
    /// The slot's latest container on this node did not get it.
    public var isPassedOver = false
    /// The `NodePlaces.kept_disk` on which it was last seen.
    public var disk: UInt64 = 0
    /// A place of its task that is mounted below it; empty: there is none.
    public var child = ""
    /// When a container last got it.
    public var lastStart = Timestamp.zero
    /// Only on its node: the paths in it at which something else is mounted, so that the engine creates empty files.
    public var mountPoints: [String] = []
    /// Only in a `Service`: the node that has reported it.
    public var holder: VolumePlace?
    /// Only in a `Service`: that node's engine now has another disk, without it.
    public var isMissing = false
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
        try coder.enumeration(9, "kind", &kind)
        try coder.message(10, "image_files", &imageFiles)
        try coder.bool(11, "is_written", &isWritten)
        try coder.uint64(12, "bytes", &bytes)
        try coder.bool(13, "is_passed_over", &isPassedOver)
        try coder.uint64(14, "disk", &disk)
        try coder.string(15, "child", &child)
        try coder.uint64(16, "last_start", &lastStart)
        try coder.strings(17, "mount_points", &mountPoints)
        try coder.message(18, "holder", &holder)
        try coder.bool(19, "is_missing", &isMissing)
        try coder.unknown(&unknown)
    }
}

/// What a node must know about a task's volumes besides its spec. Level 13. `VolumeRules` in `proto/model.proto`.
@frozen
public struct VolumeRules: Message {
    /// The service's volume policy is not `wait`, so all its unnamed volumes are disposable.
    public var keepsNone = false
    /// The paths that the service marks as disposable.
    public var disposable: [String] = []
    /// The kept volumes without which the task must not start, unless somebody has deleted them.
    public var needed: [KeptVolume] = []
    /// The sources that must be network shares.
    public var shares: [String] = []
    /// Names the written volumes that the task leaves behind on other nodes, for its `TaskStatus.volume_notice`.
    public var notice = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bool(1, "keeps_none", &keepsNone)
        try coder.strings(2, "disposable", &disposable)
        try coder.messages(3, "needed", &needed)
        try coder.strings(4, "shares", &shares)
        try coder.string(5, "notice", &notice)
        try coder.unknown(&unknown)
    }
}
