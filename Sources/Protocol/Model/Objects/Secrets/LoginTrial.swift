import Wire

/// A stage in the life of a registry login that its user could not try. `LoginTrial` in `proto/model.proto`.
@frozen
public struct LoginTrial: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: LoginTrial { LoginTrial(rawValue: 0) }
    /// The new value is kept as `Standing.untried`, and the stored login stays.
    public static let untried = LoginTrial(rawValue: 1)
    /// The untried `VersionChange.version` replaces the stored login.
    public static let accepted = LoginTrial(rawValue: 2)
    /// The untried `VersionChange.version` is given up.
    public static let refused = LoginTrial(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "LOGIN_TRIAL_UNSPECIFIED"),
        (1, "LOGIN_TRIAL_UNTRIED"),
        (2, "LOGIN_TRIAL_ACCEPTED"),
        (3, "LOGIN_TRIAL_REFUSED"),
    ]
}
