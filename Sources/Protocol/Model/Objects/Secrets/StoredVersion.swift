import Bytes
import Wire

/// One version of a secret or config, whose content never changes. `StoredVersion` in `proto/model.proto`.
@frozen
public struct StoredVersion: Message {
    /// From 1, without gaps in the order of updates.
    public var number: UInt64 = 0
    public var created = Timestamp.zero
    /// The value in its `ValueEnvelope`; opaque to the store, and never compressed.
    public var sealed = Bytes()
    public var actor: Actor?
    /// A config's content; empty for a secret.
    @inlinable public var data: Bytes {
        get { if case .detailed(let details) = rare { details.data } else { Bytes() } }
        set { if newValue != data { rare.details.data = newValue } }
    }
    /// At most 256 bytes.
    @inlinable public var note: String {
        get { if case .detailed(let details) = rare { details.note } else { "" } }
        set { if newValue != note { rare.details.note = newValue } }
    }
    /// As the user gave it, or the expiry of the certificate in the value; 0: never.
    @inlinable public var expires: Timestamp {
        get { if case .detailed(let details) = rare { details.expires } else { .zero } }
        set { if newValue != expires { rare.details.expires = newValue } }
    }
    /// How a manager generated the value, such as `password:32`; empty: a user gave it.
    @inlinable public var recipe: String {
        get { if case .detailed(let details) = rare { details.recipe } else { "" } }
        set { if newValue != recipe { rare.details.recipe = newValue } }
    }
    /// The public half of a generated key pair; 32 bytes.
    @inlinable public var publicKey: Bytes {
        get { if case .detailed(let details) = rare { details.publicKey } else { Bytes() } }
        set { if newValue != publicKey { rare.details.publicKey = newValue } }
    }
    /// Absent without hooks.
    @inlinable public var hook: HookStatus? {
        get { if case .detailed(let details) = rare { details.hook } else { nil } }
        set { if newValue != hook { rare.details.hook = newValue } }
    }
    /// Its last rollout was rolled back. Level 6.
    @inlinable public var rolledBack: Bool {
        get { if case .detailed(let details) = rare { details.rolledBack } else { false } }
        set { if newValue != rolledBack { rare.details.rolledBack = newValue } }
    }
    /// A compromised node may have held it. Level 6.
    @inlinable public var exposed: Bool {
        get { if case .detailed(let details) = rare { details.exposed } else { false } }
        set { if newValue != exposed { rare.details.exposed = newValue } }
    }
    /// The entry that last completed it together with versions of other secrets or configs; 0: none did. Level 6.
    @inlinable public var set: Index {
        get { if case .detailed(let details) = rare { details.set } else { .zero } }
        set { if newValue != set { rare.details.set = newValue } }
    }
    /// The version that it replaced in that entry.
    @inlinable public var replaced: UInt64 {
        get { if case .detailed(let details) = rare { details.replaced } else { 0 } }
        set { if newValue != replaced { rare.details.replaced = newValue } }
    }
    /// Present if the content is a template. Level 9.
    @inlinable public var template: TemplateNames? {
        get { if case .detailed(let details) = rare { details.template } else { nil } }
        set { if newValue != template { rare.details.template = newValue } }
    }
    /// Absent unless a driver gave the value.
    @inlinable public var obtained: Obtained? {
        get { if case .detailed(let details) = rare { details.obtained } else { nil } }
        set { if newValue != obtained { rare.details.obtained = newValue } }
    }
    /// When warnings about the expiry of the version's certificates start, based on their own lifetimes; 0: not known.
    /// Level 11.
    @inlinable public var certificateWarning: Timestamp {
        get { if case .detailed(let details) = rare { details.certificateWarning } else { .zero } }
        set { if newValue != certificateWarning { rare.details.certificateWarning = newValue } }
    }
    /// The first services in whose logs it was found. Level 13.
    @inlinable public var loggedBy: [String] {
        get { if case .detailed(let details) = rare { details.loggedBy } else { [] } }
        set { if newValue != loggedBy { rare.details.loggedBy = newValue } }
    }
    /// A deploy has found this value in a stack's `file:`. Level 14.
    @inlinable public var isFromFile: Bool {
        get { if case .detailed(let details) = rare { details.isFromFile } else { false } }
        set { if newValue != isFromFile { rare.details.isFromFile = newValue } }
    }
    public var unknown = UnknownFields()

    /// Most versions have none of these. Behind one pointer, they halve the room of a version and the cost of its copy.
    @frozen @usableFromInline
    struct Details: FieldGroup {
        @usableFromInline var data = Bytes()
        @usableFromInline var note = ""
        @usableFromInline var expires = Timestamp.zero
        @usableFromInline var recipe = ""
        @usableFromInline var publicKey = Bytes()
        @usableFromInline @Boxed var hook: HookStatus?
        @usableFromInline var rolledBack = false
        @usableFromInline var exposed = false
        @usableFromInline var set = Index.zero
        @usableFromInline var replaced: UInt64 = 0
        @usableFromInline @Boxed var template: TemplateNames?
        @usableFromInline @Boxed var obtained: Obtained?
        @usableFromInline var certificateWarning = Timestamp.zero
        @usableFromInline var loggedBy: [String] = []
        @usableFromInline var isFromFile = false

        @usableFromInline
        init() {}

        @usableFromInline
        mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
            try coder.bytes(5, "data", &data)
            try coder.string(6, "note", &note)
            try coder.uint64(7, "expires", &expires)
            try coder.string(8, "recipe", &recipe)
            try coder.bytes(9, "public_key", &publicKey)
            try coder.message(10, "hook", &_hook)
            try coder.bool(11, "rolled_back", &rolledBack)
            try coder.bool(12, "exposed", &exposed)
            try coder.uint64(13, "set", &set)
            try coder.uint64(14, "replaced", &replaced)
            try coder.message(15, "obtained", &_obtained)
            try coder.message(20, "template", &_template)
            try coder.uint64(21, "certificate_warning", &certificateWarning)
            try coder.strings(22, "logged_by", &loggedBy)
            try coder.bool(23, "is_from_file", &isFromFile)
        }
    }

    @usableFromInline var rare = RareFields<Details>.usual

    @inlinable
    public init() {}

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "number", &number)
        try coder.uint64(2, "created", &created)
        try coder.bytes(3, "sealed", &sealed)
        try coder.message(4, "actor", &actor)
        try rare.fields(&coder)
        try coder.unknown(&unknown)
    }
}
