import Wire

/// The outcome of a backup.
@frozen
public struct BackupNews: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: BackupNews { BackupNews(rawValue: 0) }
    public static let stored = BackupNews(rawValue: 1)
    /// A test cluster was started from the backup.
    public static let rehearsed = BackupNews(rawValue: 2)
    public static let failed = BackupNews(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "BACKUP_NEWS_UNSPECIFIED"),
        (1, "BACKUP_NEWS_STORED"),
        (2, "BACKUP_NEWS_REHEARSED"),
        (3, "BACKUP_NEWS_FAILED"),
    ]
}

/// Records the outcome of a backup; both a request and the resulting command. `NoteBackup` in `proto/model.proto`.
@frozen
public struct NoteBackup: Message {
    public var news = BackupNews.unspecified
    /// The last entry in the backup.
    public var index = Index.zero
    /// Why and where the backup failed.
    public var reason = ""
    /// For a rehearsal: when the rehearsed backup was taken; zero: now.
    public var taken = Timestamp.zero
    /// For a stored backup: the time of its last entry. Level 14, like the next fields.
    public var through = Timestamp.zero
    /// The stored backup is in the file system of a manager's state directory.
    public var isBesideState = false
    /// A manager's report of its own folder; the other fields are then unset.
    @Boxed public var automatic: AutomaticBackup?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public init(_ news: BackupNews, index: Index = .zero, reason: String = "", taken: Timestamp = .zero) {
        self.news = news
        self.index = index
        self.reason = reason
        self.taken = taken
    }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "news", &news)
        try coder.uint64(2, "index", &index)
        try coder.string(3, "reason", &reason)
        try coder.uint64(4, "taken", &taken)
        try coder.uint64(5, "through", &through)
        try coder.bool(6, "is_beside_state", &isBesideState)
        try coder.message(7, "automatic", &_automatic)
        try coder.unknown(&unknown)
    }
}

/// The last backup, the last rehearsal, and any failure since. `BackupRecord` in `proto/model.proto`.
@frozen
public struct BackupRecord: Message {
    public var stored = Timestamp.zero
    public var storedIndex = Index.zero
    public var rehearsed = Timestamp.zero
    public var rehearsedIndex = Index.zero
    /// Zero: no backup has failed since the last one was stored.
    public var failed = Timestamp.zero
    public var failure = ""
    /// When the latest backup that passed a test restore was taken.
    public var restorable = Timestamp.zero
    /// The first of the failures since the last stored backup; zero: there is none.
    public var failingSince = Timestamp.zero
    /// The time of the last entry in the last stored backup. Level 14, like the next fields.
    public var through = Timestamp.zero
    /// The same for the last backup that is not beside a manager's state; 0: there is none.
    public var elsewhereThrough = Timestamp.zero
    /// The latest report of each manager.
    public var automatic: [AutomaticBackup] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "stored", &stored)
        try coder.uint64(2, "stored_index", &storedIndex)
        try coder.uint64(3, "rehearsed", &rehearsed)
        try coder.uint64(4, "rehearsed_index", &rehearsedIndex)
        try coder.uint64(5, "failed", &failed)
        try coder.string(6, "failure", &failure)
        try coder.uint64(7, "restorable", &restorable)
        try coder.uint64(8, "failing_since", &failingSince)
        try coder.uint64(9, "through", &through)
        try coder.uint64(10, "elsewhere_through", &elsewhereThrough)
        try coder.messages(11, "automatic", &automatic)
        try coder.unknown(&unknown)
    }
}

/// The credentials that came back with the last restore, and may have been revoked after its backup. `RestoreRecord` in
/// `proto/model.proto`.
@frozen
public struct RestoreRecord: Message {
    /// When the backup was created.
    public var taken = Timestamp.zero
    public var restored = Timestamp.zero
    public var workerToken = Handle.none
    public var managerToken = Handle.none
    /// The certificate authority's secret; none: there was no authority.
    public var authorityID = SecretID.none
    public var authorityVersion: UInt64 = 0
    /// 0: the managers were not locked.
    public var unlockEpoch: UInt32 = 0
    /// The signing keys of applications. Level 14.
    public var signingKeys: [SecretID] = []
    /// Whether the other secrets are reported too. Level 14.
    public var namesValues = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "taken", &taken)
        try coder.uint64(2, "restored", &restored)
        try coder.bytes(3, "worker_token", &workerToken)
        try coder.bytes(4, "manager_token", &managerToken)
        try coder.bytes(5, "authority_id", &authorityID)
        try coder.uint64(6, "authority_version", &authorityVersion)
        try coder.uint32(7, "unlock_epoch", &unlockEpoch)
        try coder.bytes(8, "signing_keys", &signingKeys)
        try coder.bool(9, "names_values", &namesValues)
        try coder.unknown(&unknown)
    }
}
