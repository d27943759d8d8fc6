import Wire

/// When a stage of a rotation happened, or why there is no such time. `Milestone` in `proto/control.proto`.
@frozen
public struct Milestone: Message {
    public var time = Timestamp.zero
    /// Without a time: `none`, `pending` or `unknown`.
    public var absence = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "time", &time)
        try coder.string(2, "absence", &absence)
        try coder.unknown(&unknown)
    }
}

/// What an auditor is told of one secret. `ReportedSecret` in `proto/control.proto`.
///
/// After 1000 names, the last item of a list says how many more there are.
@frozen
public struct ReportedSecret: Message {
    public var id = SecretID.none
    public var name = ""
    public var labels = StringMap()
    /// The completed version; 0: it has none yet.
    public var version: UInt64 = 0
    /// When the value of that version was first stored; 0: not known.
    public var since = Timestamp.zero
    /// `given`, `generated`, `certificate authority`, or `driver` and its name; then the hook, if it has one.
    public var source = ""
    /// As in `RotationSpec`, but never empty.
    public var schedule = ""
    public var rotated: Milestone?
    public var verified: Milestone?
    public var opened: Milestone?
    public var retired: Milestone?
    /// Such as `service web` or `seed of db`.
    public var uses: [String] = []
    /// The live tasks that have it.
    public var tasks: [String] = []
    /// The nodes of those tasks.
    public var nodes: [String] = []
    /// The running tasks that have opened none of its versions.
    public var unopenedBy: [String] = []
    /// Such as `never-rotated`.
    public var findings: [String] = []
    /// The users who can read it, and root on which nodes. Only for an administrator, like the next field.
    public var readers: [String] = []
    /// The users who no longer can, and could read a value that is still in use.
    public var leavers: [String] = []
    /// `data` or `signing` for an application's own key; empty: the secret is not marked.
    public var kind = ""
    /// Those of `readers` who are in the report's `idleUsers`.
    public var idleReaders: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.string(2, "name", &name)
        try coder.map(3, "labels", &labels)
        try coder.uint64(4, "version", &version)
        try coder.uint64(5, "since", &since)
        try coder.string(6, "source", &source)
        try coder.string(7, "schedule", &schedule)
        try coder.message(8, "rotated", &rotated)
        try coder.message(9, "verified", &verified)
        try coder.message(10, "opened", &opened)
        try coder.message(11, "retired", &retired)
        try coder.strings(12, "uses", &uses)
        try coder.strings(13, "tasks", &tasks)
        try coder.strings(14, "nodes", &nodes)
        try coder.strings(15, "unopened_by", &unopenedBy)
        try coder.strings(16, "findings", &findings)
        try coder.strings(17, "readers", &readers)
        try coder.strings(18, "leavers", &leavers)
        try coder.string(19, "kind", &kind)
        try coder.strings(20, "idle_readers", &idleReaders)
        try coder.unknown(&unknown)
    }
}

/// The answer to `report_secrets`, in natural order of the names. Level 12. `SecretReport` in `proto/control.proto`.
@frozen
public struct SecretReport: Message {
    public var secrets: [ReportedSecret] = []
    /// The leader's time.
    public var time = Timestamp.zero
    /// Only for an administrator.
    public var audit: AuditHead?
    /// The users with single sign-on who have not signed in for 30 days. Only for an administrator.
    public var idleUsers: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "secrets", &secrets)
        try coder.uint64(2, "time", &time)
        try coder.message(3, "audit", &audit)
        try coder.strings(4, "idle_users", &idleUsers)
        try coder.unknown(&unknown)
    }
}
