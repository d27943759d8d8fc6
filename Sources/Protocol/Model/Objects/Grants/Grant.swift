import Wire

/// When a node of a grant has the grant's plain folder.
@frozen
public struct GrantHold: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// On demand if the node has the volume plugin, else always.
    @inlinable public static var unspecified: GrantHold { GrantHold(rawValue: 0) }
    public static let always = GrantHold(rawValue: 1)
    public static let onDemand = GrantHold(rawValue: 2)
    public static let names: [(Int32, String)] = [
        (0, "GRANT_HOLD_UNSPECIFIED"),
        (1, "GRANT_HOLD_ALWAYS"),
        (2, "GRANT_HOLD_ON_DEMAND"),
    ]
}

/// Makes a global service a grant, whose tasks are folders for programs that others start. Level 9.
/// `GrantSpec` in `proto/model.proto`.
@frozen
public struct GrantSpec: Message {
    public var hold = GrantHold.unspecified
    /// The IDs of the grant's nodes, as text; empty: any. A node must meet the constraints too.
    public var nodes: [String] = []
    /// The owner and mode that a client gives to files that name none.
    public var defaults: FileTarget?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "hold", &hold)
        try coder.strings(2, "nodes", &nodes)
        try coder.message(3, "defaults", &defaults)
        try coder.unknown(&unknown)
    }
}

/// A container or unit that runs with a grant's folder.
/// `Consumer` in `proto/model.proto`.
@frozen
public struct Consumer: Message {
    /// Such as `unit nginx.service`.
    public var name = ""
    /// When its process started, by the node's clock; 0: not known.
    public var started = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.uint64(2, "started", &started)
        try coder.unknown(&unknown)
    }
}

/// What a node knows of a grant's folder.
/// `FolderStatus` in `proto/model.proto`.
@frozen
public struct FolderStatus: Message {
    /// The 8 oldest, oldest first.
    public var consumers: [Consumer] = []
    /// The number of all consumers.
    public var count: UInt64 = 0
    /// The grant's spec revision that the files show.
    public var revision = Index.zero
    /// The last failure of a consumer.
    public var failure = ""
    /// The versions of the last 8 attempts that the files showed at that failure.
    public var failedWith: [SourceVersion] = []
    /// The grant's spec revision at that failure.
    public var failedRevision = Index.zero
    /// `failure` in its parts; absent below level 11.
    @Boxed public var recordedFault: Fault?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "consumers", &consumers)
        try coder.uint64(2, "count", &count)
        try coder.uint64(3, "revision", &revision)
        try coder.string(4, "failure", &failure)
        try coder.messages(5, "failed_with", &failedWith)
        try coder.uint64(6, "failed_revision", &failedRevision)
        try coder.message(7, "fault", &_recordedFault)
        try coder.unknown(&unknown)
    }
}
