/// A secret or a config, as far as both have versions.
public protocol Versioned: Sendable {
    var source: Source { get }
    var name: String { get }
    var meta: Meta? { get }
    /// Ascending.
    var versions: [StoredVersion] { get set }
    var standing: Standing? { get set }
    /// The versions that the user asked to keep; 0: the default.
    var keep: UInt32 { get }
    /// The name of the hooks; empty: there are none.
    var hook: String { get }
}

extension Secret: Versioned {
    @inlinable public var source: Source { .secret(id) }
    @inlinable public var keep: UInt32 { spec?.keep ?? 0 }
    @inlinable public var hook: String { spec?.hook ?? "" }
}

extension Config: Versioned {
    public var source: Source { .config(id) }
    public var keep: UInt32 { spec?.keep ?? 0 }
    public var hook: String { "" }
}

extension Versioned {
    /// The last version that was made, which may be staged or rolled back.
    public var newest: StoredVersion? { versions.last }

    /// The number of the version that tasks have unless a rollout has reached them.
    @inlinable
    public var completed: UInt64 {
        let number = standing?.completed ?? 0
        return number == 0 ? versions.last?.number ?? 0 : number
    }

    /// The version with this number; setting one that is not kept does nothing.
    @inlinable
    public subscript(version number: UInt64) -> StoredVersion? {
        get { versions.last { $0.number == number } }
        set {
            guard let newValue, let index = versions.lastIndex(where: { $0.number == number }) else { return }
            versions[index] = newValue
        }
    }
}

extension StoredVersion {
    /// When warnings about the version's expiry start: 30 days before it, or for the last third of a shorter life. A
    /// certificate's life begins when it becomes valid, and any other value's when it is stored.
    public var warnsFrom: Timestamp? {
        guard expires != .zero else { return nil }
        if certificateWarning != .zero { return certificateWarning }
        let life = expires.rawValue - min(created, expires).rawValue
        return Timestamp(rawValue: expires.rawValue - min(life / 3, Timestamp(seconds: 30 * 86_400).rawValue))
    }

    package var credential: CredentialState { hook?.state ?? .unspecified }
}
