import Bytes
import Wire

/// A new config. `PutConfig` in `proto/control.proto`.
@frozen
public struct PutConfig: Message {
    public var spec: ConfigSpec?
    public var data = Bytes()
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "spec", &spec)
        try coder.bytes(2, "data", &data)
        try coder.message(3, "change", &change)
        try coder.unknown(&unknown)
    }
}

/// A new version of a config, or new settings. `ReplaceConfig` in `proto/control.proto`.
@frozen
public struct ReplaceConfig: Message {
    public var reference = ""
    /// The spec revision that was read; 0: any revision.
    public var expected = Index.zero
    /// Empty: no new version.
    public var data = Bytes()
    public var change: VersionChange?
    /// Absent: unchanged.
    public var keep: UInt32?
    public var labelsAdded = StringMap()
    public var labelsRemoved: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "reference", &reference)
        try coder.uint64(2, "expected", &expected)
        try coder.bytes(3, "data", &data)
        try coder.message(4, "change", &change)
        try coder.uint32(5, "keep", &keep)
        try coder.map(6, "labels_added", &labelsAdded)
        try coder.strings(7, "labels_removed", &labelsRemoved)
        try coder.unknown(&unknown)
    }
}

// MARK: - The commands that these requests become

/// A new config. `CreateConfig` in `proto/command.proto`.
@frozen
public struct CreateConfig: Message {
    public var id = ConfigID.none
    public var spec: ConfigSpec?
    public var data = Bytes()
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &spec)
        try coder.bytes(3, "data", &data)
        try coder.message(4, "change", &change)
        try coder.unknown(&unknown)
    }
}

/// A new version of a config, new settings, or both. `UpdateConfigData` in `proto/command.proto`.
@frozen
public struct UpdateConfigData: Message {
    public var id = ConfigID.none
    /// The spec revision that the user read; 0: any revision.
    public var expected = Index.zero
    /// Absent: unchanged.
    public var spec: ConfigSpec?
    /// Empty: no new version.
    public var data = Bytes()
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.uint64(2, "expected", &expected)
        try coder.message(3, "spec", &spec)
        try coder.bytes(4, "data", &data)
        try coder.message(5, "change", &change)
        try coder.unknown(&unknown)
    }
}

/// Removes a config; refused while it is in use. `RemoveConfig` in `proto/command.proto`.
@frozen
public struct RemoveConfig: Message {
    public var id = ConfigID.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.unknown(&unknown)
    }
}
