import Bytes
import Wire

/// What a manager has in its folder for automatic backups. Level 14. `AutomaticBackup` in `proto/model.proto`.
@frozen
public struct AutomaticBackup: Message {
    public var member = MemberID.none
    /// The current backup; empty: there is none yet.
    public var path = ""
    public var taken = Timestamp.zero
    /// Its last entry.
    public var index = Index.zero
    /// The recovery key to which it is sealed.
    public var key = Bytes()
    /// Why the last attempt has failed; empty: it has not.
    public var failure = ""
    /// The paths of up to eight backups of other clusters, or from before a restore or a recovery.
    public var others: [String] = []
    /// The manager's host has a file at `RecoveryKey.file`.
    public var hasKeyFile = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "member", &member)
        try coder.string(2, "path", &path)
        try coder.uint64(3, "taken", &taken)
        try coder.uint64(4, "index", &index)
        try coder.bytes(5, "key", &key)
        try coder.string(6, "failure", &failure)
        try coder.strings(7, "others", &others)
        try coder.bool(8, "has_key_file", &hasKeyFile)
        try coder.unknown(&unknown)
    }
}
