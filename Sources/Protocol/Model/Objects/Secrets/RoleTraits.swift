/// What a role allows: a row of the table in `SecretRole.traits`.
///
/// No column has a default, so a new role does not compile until it has answered every question. `SecretRoleTests` tries
/// each role with each action.
package struct RoleTraits: Sendable {
    /// Who may be given the value: as a task's file, as a driver's seed, or as a member of a driver's set.
    package enum Reach: Equatable, Sendable {
        case anyone
        /// Only the service that the secret names.
        case ownService
        /// Nobody, since this part of the cluster keeps it. The advice is for whoever asks for it.
        case cluster(owner: String, advice: String)
    }

    package enum Renewal: Sendable {
        /// By a rollout, when a person, a schedule or a driver asks.
        case onRequest
        /// By a rollout, before the value expires. Nothing revokes the old one.
        case beforeExpiry
        /// Every few hours, without a rollout or an audit record. Each old value works until it expires.
        case inPlace
        /// In stages that have their own rules and problems, and that erase the old version.
        case inStages
    }

    /// The changes that a request may ask for. The leader refuses the others.
    package struct Takes: Sendable {
        /// A value from the user.
        package let value: Bool
        /// A random value, now or by a schedule. `false`: only somebody else can make one that works.
        package let recipe: Bool
        /// A label that gives the secret, or a member of its set, a role.
        package let mark: Bool
        package let schedule: Bool
        package let staging: Bool
        package let rollback: Bool
        /// `--leaked`, which cuts the old value off at once.
        package let leak: Bool
        package let stack: Bool
    }

    /// What ends a value that a leaver, a compromised node or the reader of a log may know.
    package enum Remedy: Sendable {
        case newValue
        /// A new value with `--leaked`.
        case newKey
        /// The application's own tool, since a new value alone would make its data unreadable.
        case reencryption
        /// Only the registry can make a login that works.
        case newLogin
        case newURL
        case newRoot
        /// Withdrawing the issuer's key.
        case withdrawal
        /// The value's expiry, or a withdrawal.
        case expiry
    }

    // MARK: Apply reads these, so a released role's answers change only with a new feature level

    package let reach: Reach
    package let renewal: Renewal
    /// Only `--force` changes the current version or removes the secret, and no version is pruned (`DataKeyRules`).
    package private(set) var keepsValue: Bool
    /// Tasks first accept a new value, and then use it (`SigningKeys`).
    package private(set) var hasTwoRounds: Bool
    /// No program sees the value. So a new one needs no rollout, and a stack's rollback does not bring back the old one.
    package private(set) var isOutsideReleases: Bool
    /// A manager without a leader needs the value, so every change makes the managers take a snapshot.
    package let isReadWithoutLeader: Bool
    /// The public half is published at a URL. A check reads it there instead of trying a login, and a handle names a key.
    package let isPublished: Bool
    /// Once a value has been revoked, the backups that would bring it back are outdated.
    package let outdatesBackups: Bool

    // MARK: Any release may change these

    package let takes: Takes
    package let remedy: Remedy
    /// Whether the value's expiry is a problem. `false`: it is routine, or another secret's problem reports it.
    package let reportsExpiry: Bool
    /// What the secret holds, for messages.
    package let noun: String

    /// The part of the cluster that keeps the secret for itself; `nil`: none does.
    package var owner: String? {
        if case .cluster(let owner, _) = reach { owner } else { nil }
    }

    /// Takes over how a second role treats versions.
    mutating func addVersioning(of mark: RoleTraits) {
        keepsValue = keepsValue || mark.keepsValue
        hasTwoRounds = hasTwoRounds || mark.hasTwoRounds
        isOutsideReleases = isOutsideReleases || mark.isOutsideReleases
    }
}

extension SecretRole {
    package var traits: RoleTraits {
        switch self {
        case .ordinary:
            RoleTraits(
                reach: .anyone,
                renewal: .onRequest, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: true, recipe: true, mark: true, schedule: true, staging: true, rollback: true, leak: false,
                    stack: true),
                remedy: .newValue, reportsExpiry: true, noun: "a value")
        case .dataKey:
            RoleTraits(
                reach: .anyone,
                renewal: .onRequest, keepsValue: true, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: true, recipe: true, mark: true, schedule: true, staging: true, rollback: true, leak: false,
                    stack: true),
                remedy: .reencryption, reportsExpiry: true, noun: "a data key")
        case .signingKey:
            RoleTraits(
                reach: .anyone,
                renewal: .onRequest, keepsValue: false, hasTwoRounds: true, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: true,
                takes: .init(
                    value: true, recipe: true, mark: true, schedule: true, staging: true, rollback: true, leak: true,
                    stack: true),
                remedy: .newKey, reportsExpiry: true, noun: "a signing key")
        case .registryLogin:
            RoleTraits(
                reach: .anyone,
                renewal: .onRequest, keepsValue: false, hasTwoRounds: false, isOutsideReleases: true,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: true, recipe: false, mark: true, schedule: true, staging: true, rollback: true, leak: false,
                    stack: true),
                remedy: .newLogin, reportsExpiry: true, noun: "a registry login")
        case .notificationURL:
            RoleTraits(
                reach: .cluster(owner: "notifications", advice: "a secret of its own for that URL"),
                renewal: .onRequest, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: true, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: true, recipe: false, mark: false, schedule: false, staging: false, rollback: false,
                    leak: false,
                    stack: false),
                remedy: .newURL, reportsExpiry: true, noun: "a URL for notifications")
        case .authorityKey:
            RoleTraits(
                reach: Self.keptByAuthority,
                renewal: .inStages, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: true,
                takes: .init(
                    value: false, recipe: false, mark: false, schedule: false, staging: false, rollback: false,
                    leak: false,
                    stack: false),
                remedy: .newRoot, reportsExpiry: true, noun: "the certificate authority's key")
        case .importedKey:
            RoleTraits(
                reach: Self.keptByAuthority,
                renewal: .onRequest, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: true, recipe: false, mark: false, schedule: false, staging: false, rollback: false,
                    leak: false,
                    stack: false),
                remedy: .newRoot, reportsExpiry: false, noun: "the certificate authority's key")
        case .certificate, .publicCertificate:
            RoleTraits(
                reach: .anyone,
                renewal: .beforeExpiry, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: false, recipe: false, mark: false, schedule: true, staging: true, rollback: true,
                    leak: false, stack: true),
                remedy: .newValue, reportsExpiry: true, noun: "a certificate or its key")
        case .issuerKey:
            RoleTraits(
                reach: .cluster(
                    owner: "token issuer",
                    advice: "x-identity in the service; conclave issuer documents prints the public keys"),
                renewal: .inStages, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: true, outdatesBackups: true,
                takes: .init(
                    value: false, recipe: false, mark: false, schedule: false, staging: false, rollback: false,
                    leak: true,
                    stack: false),
                remedy: .withdrawal, reportsExpiry: true, noun: "the key that signs identity tokens")
        case .identityToken:
            RoleTraits(
                reach: .ownService,
                renewal: .inPlace, keepsValue: false, hasTwoRounds: false, isOutsideReleases: false,
                isReadWithoutLeader: false, isPublished: false, outdatesBackups: false,
                takes: .init(
                    value: false, recipe: false, mark: false, schedule: false, staging: false, rollback: false,
                    leak: false,
                    stack: true),
                remedy: .expiry, reportsExpiry: false, noun: "an identity token")
        }
    }

    private static var keptByAuthority: RoleTraits.Reach {
        .cluster(
            owner: "certificate authority",
            advice: "x-certificate in the service; conclave authority bundle prints the roots")
    }
}
