import Bytes
import Wire

/// One record of the audit trail. Its hash is BLAKE2b-256 of its encoding, personal `cncl-audit`. `AuditRecord` in
/// `proto/model.proto`.
@frozen
public struct AuditRecord: Message {
    /// From 1, without gaps.
    public var sequence: UInt64 = 0
    /// The entry of the log that made the record.
    public var index = Index.zero
    /// The leader's clock when it proposed that entry.
    public var time = Timestamp.zero
    /// `uid:0@m1` for a client of the control socket of node m1; `cluster`; or `join from ADDRESS`.
    public var actor = ""
    /// Such as `secret.update`.
    public var action = ""
    /// The object's name at that time.
    public var name = ""
    /// The object's ID; 16 bytes, or none.
    public var id = Bytes()
    /// Such as `version 4`; never a value.
    public var detail = ""
    /// The exit code of the refusal; 0: the command was carried out.
    public var refusal: UInt32 = 0
    /// The hash of the record before; empty for the first record.
    public var previous = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "sequence", &sequence)
        try coder.uint64(2, "index", &index)
        try coder.uint64(3, "time", &time)
        try coder.string(4, "actor", &actor)
        try coder.string(5, "action", &action)
        try coder.string(6, "name", &name)
        try coder.bytes(7, "id", &id)
        try coder.string(8, "detail", &detail)
        try coder.uint32(9, "refusal", &refusal)
        try coder.bytes(10, "previous", &previous)
        try coder.unknown(&unknown)
    }
}

/// The two ends of the audit trail that a manager holds. `AuditHead` in `proto/model.proto`.
@frozen
public struct AuditHead: Message {
    /// The sequence number of the oldest record that is kept; 0: there is none.
    public var first: UInt64 = 0
    public var last: UInt64 = 0
    /// The hash of the last record; 32 bytes.
    public var hash = Bytes()
    /// The time of the first record.
    public var oldest = Timestamp.zero
    /// The size of all records.
    public var bytes: UInt64 = 0
    /// How long records are kept.
    public var days: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "first", &first)
        try coder.uint64(2, "last", &last)
        try coder.bytes(3, "hash", &hash)
        try coder.uint64(4, "oldest", &oldest)
        try coder.uint64(5, "bytes", &bytes)
        try coder.uint32(6, "days", &days)
        try coder.unknown(&unknown)
    }
}
