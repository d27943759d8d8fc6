import Wire

/// How far the replacement of the certificate authority's root has come.
@frozen
public struct AuthorityStage: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// No root is being replaced.
    @inlinable public static var unspecified: AuthorityStage { AuthorityStage(rawValue: 0) }
    /// Tasks get both roots, and certificates of the old one.
    public static let trusting = AuthorityStage(rawValue: 1)
    /// Tasks get both roots, and certificates of the new one.
    public static let issuing = AuthorityStage(rawValue: 2)
    /// Tasks get only the new root.
    public static let dropping = AuthorityStage(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "AUTHORITY_STAGE_UNSPECIFIED"), (1, "AUTHORITY_STAGE_TRUSTING"), (2, "AUTHORITY_STAGE_ISSUING"),
        (3, "AUTHORITY_STAGE_DROPPING"),
    ]
}

/// Which versions of the certificate authority's secret sign, and are trusted. `AuthorityState` in `proto/model.proto`.
///
/// The token issuer's secret has one too. There, `other` is a key that waits to be published, and there are no stages.
@frozen
public struct AuthorityState: Message {
    /// The version that signs; 0: there is none yet.
    public var issuer: UInt64 = 0
    /// A further version whose root is trusted; 0: none.
    public var other: UInt64 = 0
    public var stage = AuthorityStage.unspecified
    /// Counts the stages. A certificate of an earlier one is issued again.
    public var generation: UInt64 = 0
    /// When the stage began.
    public var since = Timestamp.zero
    public var wishes: AuthorityStep?
    /// For the token issuer: the keys that sign no more, oldest first. Level 13.
    public var formerKeys: [FormerKey] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "issuer", &issuer)
        try coder.uint64(2, "other", &other)
        try coder.enumeration(3, "stage", &stage)
        try coder.uint64(4, "generation", &generation)
        try coder.uint64(5, "since", &since)
        try coder.message(6, "wishes", &wishes)
        try coder.messages(7, "former_keys", &formerKeys)
        try coder.unknown(&unknown)
    }
}

/// The public part of a key that the token issuer has erased. `FormerKey` in `proto/model.proto`.
@frozen
public struct FormerKey: Message {
    public var id = ""
    /// A JSON Web Key.
    public var publicKey = ""
    /// When the last token that it has signed expires.
    public var neededUntil = Timestamp.zero
    /// It may have leaked, so nobody should trust it.
    public var isWithdrawn = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "id", &id)
        try coder.string(2, "public_key", &publicKey)
        try coder.uint64(3, "needed_until", &neededUntil)
        try coder.bool(4, "is_withdrawn", &isWithdrawn)
        try coder.unknown(&unknown)
    }
}

/// An administrator's choices for the replacement of a root. `AuthorityStep` in `proto/model.proto`.
@frozen
public struct AuthorityStep: Message {
    /// It waits once all tasks trust both roots.
    public var pauses = false
    /// The services that it does not wait for.
    public var skipped: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bool(1, "pauses", &pauses)
        try coder.strings(2, "skipped", &skipped)
        try coder.unknown(&unknown)
    }
}

/// The certificate authority in a status. `ShownAuthority` in `proto/model.proto`.
@frozen
public struct ShownAuthority: Message {
    /// Absent for a user who is not an administrator.
    public var state: AuthorityState?
    /// The trusted roots, in PEM.
    public var bundle = ""
    /// When the signing chain ends.
    public var expires = Timestamp.zero
    public var certificates: UInt64 = 0
    /// The certificates that hold the stage back.
    public var behind: UInt64 = 0
    /// For up to 20 of those: the service, a colon, and why.
    public var reasons: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "state", &state)
        try coder.string(2, "bundle", &bundle)
        try coder.uint64(3, "expires", &expires)
        try coder.uint64(4, "certificates", &certificates)
        try coder.uint64(5, "behind", &behind)
        try coder.strings(6, "reasons", &reasons)
        try coder.unknown(&unknown)
    }
}
