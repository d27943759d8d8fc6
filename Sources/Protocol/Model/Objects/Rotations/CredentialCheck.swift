import Wire

/// The outcome of a credential's check. Unspecified: it works.
@frozen
public struct CheckOutcome: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: CheckOutcome { CheckOutcome(rawValue: 0) }
    /// The server has refused the login.
    public static let refused = CheckOutcome(rawValue: 1)
    /// The server does not have the credential.
    public static let gone = CheckOutcome(rawValue: 2)
    /// The server has refused the driver's own login.
    public static let seedRefused = CheckOutcome(rawValue: 3)
    /// The server does not answer.
    public static let away = CheckOutcome(rawValue: 4)
    /// The check has failed for another reason.
    public static let failed = CheckOutcome(rawValue: 5)
    public static let names: [(Int32, String)] = [
        (0, "CHECK_OUTCOME_UNSPECIFIED"),
        (1, "CHECK_OUTCOME_REFUSED"),
        (2, "CHECK_OUTCOME_GONE"),
        (3, "CHECK_OUTCOME_SEED_REFUSED"),
        (4, "CHECK_OUTCOME_AWAY"),
        (5, "CHECK_OUTCOME_FAILED"),
    ]
}

/// The last result of trying a secret's credential again. Level 11. `CredentialCheck` in `proto/model.proto`.
@frozen
public struct CredentialCheck: Message {
    /// The version that was tried.
    public var version: UInt64 = 0
    /// Why it has not passed.
    @Boxed public var fault: Fault?
    /// When the outcome last changed.
    public var since = Timestamp.zero
    /// Refused logins in a row.
    public var refusals: UInt32 = 0
    /// At most 20 credentials that the driver has made, and that belong to no version.
    public var strangers: [String] = []
    /// The entry of a request that no check has answered yet; 0: there is none.
    public var asked = Index.zero
    /// The driver's remark.
    public var warning = ""
    /// In a command: the driver asks for a rotation.
    public var renews = false
    /// Unspecified: the credential works.
    public var outcome = CheckOutcome.unspecified
    /// For the token issuer: the IDs of the keys that its URL listed when it last answered. Level 13.
    public var listedKeys: [String] = []
    /// After a check that a user has asked for: at most 20 of the server's accounts that no driver has made. Level 14.
    public var otherLogins: [String] = []
    /// The server lets its administrator in without a password, so no password of that account has ended. Level 14.
    public var asksNoPassword = false
    /// The other valid versions whose logins the server no longer has. Level 14.
    public var lostVersions: [UInt64] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "version", &version)
        try coder.message(2, "fault", &_fault)
        try coder.uint64(3, "since", &since)
        try coder.uint32(4, "refusals", &refusals)
        try coder.strings(5, "strangers", &strangers)
        try coder.uint64(6, "asked", &asked)
        try coder.string(7, "warning", &warning)
        try coder.bool(8, "renews", &renews)
        try coder.enumeration(9, "outcome", &outcome)
        try coder.strings(10, "listed_keys", &listedKeys)
        try coder.strings(11, "other_logins", &otherLogins)
        try coder.bool(12, "asks_no_password", &asksNoPassword)
        try coder.uint64s(13, "lost_versions", &lostVersions)
        try coder.unknown(&unknown)
    }
}
