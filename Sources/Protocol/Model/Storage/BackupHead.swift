import Wire

/// A backup's metadata, sealed like the rest of it. `BackupHead` in `proto/storage.proto`.
@frozen
public struct BackupHead: Message {
    public var clusterID = ClusterID.none
    /// When the backup was taken, by the clock of the manager that took it.
    public var taken = Timestamp.zero
    /// The last entry in the backup.
    public var index = Index.zero
    /// The version of the program that made the backup.
    public var version = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "cluster_id", &clusterID)
        try coder.uint64(2, "taken", &taken)
        try coder.uint64(3, "index", &index)
        try coder.string(4, "version", &version)
        try coder.unknown(&unknown)
    }
}
