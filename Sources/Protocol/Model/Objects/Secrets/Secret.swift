import Bytes
import Wire

/// An outside provider or template engine, by name. `Driver` in `proto/model.proto`.
@frozen
public struct Driver: Message {
    public var name = ""
    public var options = StringMap()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "options", &options)
        try coder.unknown(&unknown)
    }
}

/// The user's settings for a secret; never its value. `SecretSpec` in `proto/model.proto`.
@frozen
public struct SecretSpec: Message {
    /// At most 64 bytes.
    public var name = ""
    /// At most 64 KiB in all.
    public var labels = StringMap()
    @Boxed public var driver: Driver?
    @Boxed public var templating: Driver?
    /// Versions kept; 0: ten.
    public var keep: UInt32 = 0
    /// The name of a folder on the managers with the programs `prepare` and `retire`; empty: no hooks.
    public var hook = ""
    @Boxed public var rotation: RotationSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.map(2, "labels", &labels)
        try coder.message(3, "driver", &_driver)
        try coder.message(4, "templating", &_templating)
        try coder.uint32(5, "keep", &keep)
        try coder.string(6, "hook", &hook)
        try coder.message(7, "rotation", &_rotation)
        try coder.unknown(&unknown)
    }
}

/// A named object with numbered values. `Secret` in `proto/model.proto`.
@frozen
public struct Secret: Message {
    public var id = SecretID.none
    public var meta: Meta?
    @Boxed public var spec: SecretSpec?
    /// Ascending; empty until a driver has given the first value.
    public var versions: [StoredVersion] = []
    @Boxed public var standing: Standing?
    @inlinable public var rotation: RotationStatus? {
        get { if case .detailed(let details) = rare { details.rotation } else { nil } }
        set { if newValue != rotation { rare.details.rotation = newValue } }
    }
    /// The name of the secret whose driver gives this one its values; empty: none does. Level 9.
    @inlinable public var head: String {
        get { if case .detailed(let details) = rare { details.head } else { "" } }
        set { if newValue != head { rare.details.head = newValue } }
    }
    /// For a seed: the last version with which a driver or a hook has succeeded, which is never pruned. Level 11.
    @inlinable public var workingSeedVersion: UInt64 {
        get { if case .detailed(let details) = rare { details.workingSeedVersion } else { 0 } }
        set { if newValue != workingSeedVersion { rare.details.workingSeedVersion = newValue } }
    }
    /// The names in its options, present and past, that are services. Level 11.
    @inlinable public var boundServices: [BoundService] {
        get { if case .detailed(let details) = rare { details.boundServices } else { [] } }
        set { if newValue != boundServices { rare.details.boundServices = newValue } }
    }
    /// Absent: no check has found anything wrong, and none was asked for. Level 11.
    @inlinable public var lastCheck: CredentialCheck? {
        get { if case .detailed(let details) = rare { details.lastCheck } else { nil } }
        set { if newValue != lastCheck { rare.details.lastCheck = newValue } }
    }
    /// Set for the keys of the certificate authority and the token issuer, which no task and no other program gets.
    @inlinable public var authority: AuthorityState? {
        get { if case .detailed(let details) = rare { details.authority } else { nil } }
        set { if newValue != authority { rare.details.authority = newValue } }
    }
    /// It holds a URL for notifications, and is given to nothing else. Level 12.
    @inlinable public var isOfNotifications: Bool {
        get { if case .detailed(let details) = rare { details.isOfNotifications } else { false } }
        set { if newValue != isOfNotifications { rare.details.isOfNotifications = newValue } }
    }
    /// The users who have chosen its driver's or hook's settings since an administrator last accepted them. Level 12.
    @inlinable public var authors: [DriverAuthor] {
        get { if case .detailed(let details) = rare { details.authors } else { [] } }
        set { if newValue != authors { rare.details.authors = newValue } }
    }
    /// The lasting digests of exposed versions that were pruned, oldest first. Level 14.
    @inlinable public var leakedDigests: [Bytes] {
        get { if case .detailed(let details) = rare { details.leakedDigests } else { [] } }
        set { if newValue != leakedDigests { rare.details.leakedDigests = newValue } }
    }
    public var unknown = UnknownFields()

    @frozen @usableFromInline
    struct Details: FieldGroup {
        @usableFromInline @Boxed var rotation: RotationStatus?
        @usableFromInline var head = ""
        @usableFromInline var workingSeedVersion: UInt64 = 0
        @usableFromInline var boundServices: [BoundService] = []
        @usableFromInline @Boxed var lastCheck: CredentialCheck?
        @usableFromInline @Boxed var authority: AuthorityState?
        @usableFromInline var isOfNotifications = false
        @usableFromInline var authors: [DriverAuthor] = []
        @usableFromInline var leakedDigests: [Bytes] = []

        @usableFromInline
        init() {}

        @usableFromInline
        mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
            try coder.message(6, "rotation", &_rotation)
            try coder.string(7, "head", &head)
            try coder.uint64(8, "working_seed_version", &workingSeedVersion)
            try coder.messages(9, "bound_services", &boundServices)
            try coder.message(10, "last_check", &_lastCheck)
            try coder.message(11, "authority", &_authority)
            try coder.bool(12, "is_of_notifications", &isOfNotifications)
            try coder.messages(13, "authors", &authors)
            try coder.bytes(14, "leaked_digests", &leakedDigests)
        }
    }

    @usableFromInline var rare = RareFields<Details>.usual

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.message(3, "spec", &_spec)
        try coder.messages(4, "versions", &versions)
        try coder.message(5, "standing", &_standing)
        try rare.fields(&coder)
        try coder.unknown(&unknown)
    }
}

/// A user who has chosen a secret's driver or hook, its options or its seeds. `DriverAuthor` in `proto/model.proto`.
@frozen
public struct DriverAuthor: Message {
    public var userID = UserID.none
    /// Outlives the user's row.
    public var name = ""
    /// The user has changed the settings at level 13 or later, so a deployer's driver can't reach the leader's loopback.
    public var avoidsLoopback = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "user_id", &userID)
        try coder.string(2, "name", &name)
        try coder.bool(3, "avoids_loopback", &avoidsLoopback)
        try coder.unknown(&unknown)
    }
}
