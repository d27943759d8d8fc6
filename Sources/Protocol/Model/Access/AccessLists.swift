import Wire

/// A user, with the name of its service. `ShownUser` in `proto/access.proto`.
@frozen
public struct ShownUser: Message {
    /// Without `spent_tokens` and `ended_permits`.
    @Boxed public var user: User?
    public var service = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "user", &_user)
        try coder.string(2, "service", &service)
        try coder.unknown(&unknown)
    }
}

/// Users in natural order of their names. `UserList` in `proto/access.proto`.
@frozen
public struct UserList: Message {
    public var users: [ShownUser] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "users", &users)
        try coder.unknown(&unknown)
    }
}

/// A stack's allowances, and what it lacks to be confined. `ShownStack` in `proto/access.proto`.
@frozen
public struct ShownStack: Message {
    public var name = ""
    public var allowances: [Allowance] = []
    public var missing: [Allowance] = []
    /// Why the stack is not confined; empty: it is.
    public var obstacle = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.messages(2, "allowances", &allowances)
        try coder.messages(3, "missing", &missing)
        try coder.string(4, "obstacle", &obstacle)
        try coder.unknown(&unknown)
    }
}

/// Stacks in natural order of their names. `StackList` in `proto/access.proto`.
@frozen
public struct StackList: Message {
    public var stacks: [ShownStack] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "stacks", &stacks)
        try coder.unknown(&unknown)
    }
}

/// Asks who can read a secret, or what a user can read. One field is set. `ListReaders` in `proto/access.proto`.
@frozen
public struct ListReaders: Message {
    public var secret = ""
    public var user = ""
    /// Asks for `ReaderList.leftovers` of a user that was removed, or has lost a permit. Level 12.
    public var leaver = ""
    /// Asks who can get an identity token for this audience. Level 13.
    public var audience = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "secret", &secret)
        try coder.string(2, "user", &user)
        try coder.string(3, "leaver", &leaver)
        try coder.string(4, "audience", &audience)
        try coder.unknown(&unknown)
    }
}

/// One way in which somebody can read a secret, or once could. `ValueReader` in `proto/access.proto`.
@frozen
public struct ValueReader: Message {
    /// `user` or `node`.
    public var kind = ""
    public var name = ""
    public var secret = ""
    /// In words, such as `deploy on shop`.
    public var path = ""
    /// The way is closed now.
    public var isPast = false
    /// For a path that no longer gives access: the kept versions that were readable, such as `v1–v3`.
    public var versions = ""
    /// Whether one of those versions is still in use.
    public var isInUse = false
    /// The way leads only to logs, which show a value if a program prints it.
    public var isByLogs = false
    /// The way opens once the stack is confined, without a new permit.
    public var awaitsConfinement = false
    /// The way opens once the user is resumed, without a new permit.
    public var awaitsResumption = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "kind", &kind)
        try coder.string(2, "name", &name)
        try coder.string(3, "secret", &secret)
        try coder.string(4, "path", &path)
        try coder.bool(5, "is_past", &isPast)
        try coder.string(6, "versions", &versions)
        try coder.bool(7, "is_in_use", &isInUse)
        try coder.bool(8, "is_by_logs", &isByLogs)
        try coder.bool(9, "awaits_confinement", &awaitsConfinement)
        try coder.bool(10, "awaits_resumption", &awaitsResumption)
        try coder.unknown(&unknown)
    }
}

/// Present readers first, then by their names and secrets. `ReaderList` in `proto/access.proto`.
@frozen
public struct ReaderList: Message {
    /// At most 8,192.
    public var readers: [ValueReader] = []
    /// How many more there are.
    public var omitted: UInt64 = 0
    /// At most 8,192, in the order in which they must be dealt with.
    public var leftovers: [Leftover] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "readers", &readers)
        try coder.uint64(2, "omitted", &omitted)
        try coder.messages(3, "leftovers", &leftovers)
        try coder.unknown(&unknown)
    }
}

/// Something that a user could know or change by a removed permit, and that is neither replaced nor accepted.
/// `Leftover` in `proto/access.proto`.
@frozen
public struct Leftover: Message {
    /// `service`, `config`, `driver`, `task`, `key` or `secret`.
    public var kind = ""
    public var name = ""
    /// In words, such as the address of a driver.
    public var detail = ""
    /// For a task: its service. Empty: that is a job, which a restart would run again.
    public var service = ""
    /// For a driver: the user has set it, so it does not run.
    public var isHeld = false
    /// For a secret: it has a newer version that the user can't know.
    public var isStaged = false
    /// For an identity token: when the last one that the user could know expires. Level 13.
    public var validUntil = Timestamp.zero

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "kind", &kind)
        try coder.string(2, "name", &name)
        try coder.string(3, "detail", &detail)
        try coder.string(4, "service", &service)
        try coder.bool(5, "is_held", &isHeld)
        try coder.bool(6, "is_staged", &isStaged)
        try coder.uint64(7, "valid_until", &validUntil)
        coder.dropUnknown()
    }
}
