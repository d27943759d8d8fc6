import Wire

/// Tells a node that a consumer of a grant is about to start, or has stopped. `ClaimFolder` in `proto/control.proto`.
@frozen
public struct ClaimFolder: Message {
    /// The grant's name.
    public var grant = ""
    /// The name of an engine's volume; empty: the folder of units and bind mounts.
    public var volume = ""
    /// A consumer may have gone. The node looks for itself, so the request may be lost or repeated.
    public var release = false
    /// How long the answer may wait for the values; at most a minute.
    public var waitMilliseconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "grant", &grant)
        try coder.string(2, "volume", &volume)
        try coder.bool(3, "release", &release)
        try coder.uint64(4, "wait_ms", &waitMilliseconds)
        try coder.unknown(&unknown)
    }
}

/// A folder that has a grant's files. `ClaimedFolder` in `proto/control.proto`.
@frozen
public struct ClaimedFolder: Message {
    public var path = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "path", &path)
        try coder.unknown(&unknown)
    }
}
