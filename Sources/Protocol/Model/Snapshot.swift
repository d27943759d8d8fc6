import Bytes
import Wire

/// Announces a snapshot on this stream. `SnapshotOffer` in `proto/raft.proto`. Type 17.
@frozen
public struct SnapshotOffer: Message {
    public var mark: SnapshotMark?
    /// The leader's term.
    public var term = Term.zero

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "mark", &mark)
        try coder.uint64(2, "term", &term)
        coder.dropUnknown()
    }

    public func check() throws(WireError) {
        guard term.rawValue < LogPosition.bound else { throw .invalid(field: 2, "no term is so large") }
    }
}

/// A portion of a snapshot's canonical stream. `SnapshotChunk` in `proto/raft.proto`. Type 18.
@frozen
public struct SnapshotChunk: Message {
    public var offset: UInt64 = 0
    public var data = Bytes()
    public var last = false

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "offset", &offset)
        try coder.bytes(2, "data", &data)
        try coder.bool(3, "last", &last)
        coder.dropUnknown()
    }
}

/// How a transfer ended. `SnapshotOutcome` in `proto/raft.proto`.
@frozen
public struct SnapshotOutcome: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// The transfer has not ended: the sender continues.
    public static let unspecified = Self(rawValue: 0)
    public static let settled = Self(rawValue: 1)
    public static let refused = Self(rawValue: 2)
    public static let names: [(Int32, String)] = [
        (0, "SNAPSHOT_OUTCOME_UNSPECIFIED"), (1, "SNAPSHOT_OUTCOME_SETTLED"), (2, "SNAPSHOT_OUTCOME_REFUSED"),
    ]
}

/// The receiver's answer at the start and end of a transfer. `SnapshotAnswer` in `proto/raft.proto`. Type 19.
@frozen
public struct SnapshotAnswer: Message {
    /// The offset in the canonical stream at which the sender should start.
    public var offset: UInt64 = 0
    public var outcome = SnapshotOutcome.unspecified

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "offset", &offset)
        try coder.enumeration(2, "outcome", &outcome)
        coder.dropUnknown()
    }
}
