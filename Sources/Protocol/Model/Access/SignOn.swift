import Wire

/// The firm's OpenID provider, and the cluster's registration there. Level 13. `SignOnProvider` in
/// `proto/access.proto`.
@frozen
public struct SignOnProvider: Message {
    /// The claim `iss`, below which the provider's addresses and keys are found.
    public var issuer = ""
    /// The claim `aud`. No other cluster or program may have this ID, or its tokens would be accepted too.
    public var clientID = ""
    /// For a provider that demands one even of a program on a laptop. Every user gets it, so it protects nothing.
    public var clientSecret = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "issuer", &issuer)
        try coder.string(2, "client_id", &clientID)
        try coder.string(3, "client_secret", &clientSecret)
        try coder.unknown(&unknown)
    }
}

/// The demand that a user gets keys only by signing in at a provider. Level 13. `SignOn` in `proto/access.proto`.
@frozen
public struct SignOn: Message {
    public var provider: SignOnProvider?
    /// A group that the claim `groups` must list; empty: none.
    public var group = ""
    /// The claim `sub` of the account that has redeemed the user's invitation; empty: none has yet. Set by apply, like
    /// the next three.
    public var subject = ""
    /// The entry that made this demand.
    public var revision = Index.zero
    /// When single sign-on was first demanded of the user.
    public var since = Timestamp.zero
    /// 0: never.
    public var lastLogin = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "provider", &provider)
        try coder.string(2, "group", &group)
        try coder.string(3, "subject", &subject)
        try coder.uint64(4, "revision", &revision)
        try coder.uint64(5, "since", &since)
        try coder.uint64(6, "last_login", &lastLogin)
        try coder.unknown(&unknown)
    }
}

extension SignOn {
    /// How long the key of a sign-in is valid.
    package static let keyHours: UInt64 = 12

    package var issuer: String { provider?.issuer ?? "" }
}

extension SignOnProvider {
    /// - Throws: `invalid`, for settings that are not safe to use or to show.
    package func checkSettings() throws(Failure) {
        guard issuer.isIssuerURL, issuer.utf8.count <= Self.settingBytes else {
            throw Failure(
                .invalid, "the provider's issuer is not valid", why: "it must be a URL with https, or one on loopback",
                try: "the claim iss of its tokens, such as https://accounts.google.com")
        }
        guard !clientID.isEmpty, Self.isWord(clientID), Self.isWord(clientSecret) else {
            throw Failure(
                .invalid, "the client ID or the client secret is not valid",
                why: "each must be one word of at most \(Self.settingBytes) ASCII characters",
                try: "the values that the provider shows for this cluster's client")
        }
    }

    private static let settingBytes = 512

    private static func isWord(_ text: String) -> Bool {
        text.utf8.count <= settingBytes && text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
    }
}
