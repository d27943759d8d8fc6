import Wire

/// What a stack's last deploy knew about its files. Level 12. `StackOrigin` in `proto/model.proto`.
@frozen
public struct StackOrigin: Message {
    /// The folder on the nodes from which relative mounts start.
    public var folder = ""
    /// A user has named that folder, so it holds until another is named.
    public var isFolderGiven = false
    /// A hash of the notes about the files.
    public var notes: UInt64 = 0
    /// The sources of bind mounts that a service's first start creates if no node has them.
    public var creatableSources: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "folder", &folder)
        try coder.bool(2, "is_folder_given", &isFolderGiven)
        try coder.uint64(3, "notes", &notes)
        try coder.strings(4, "creatable_sources", &creatableSources)
        try coder.unknown(&unknown)
    }
}
