import DriverContract
import Wire

/// What a secret is for. `RoleTraits` has the table of what each role allows.
///
/// A role is not stored, but follows from the stored fields. The cluster's own secrets have theirs from a reserved name or
/// a shipped driver, and an owner gives the others theirs with a label, the *mark*.
package enum SecretRole: CaseIterable, Sendable {
    case ordinary
    /// An application's key that encrypts stored data.
    case dataKey
    /// An application's key that signs what other replicas must accept.
    case signingKey
    /// The login with which nodes pull images.
    case registryLogin
    case notificationURL
    /// The keys with which the cluster's certificate authority signs.
    case authorityKey
    /// An intermediate of another authority, which an administrator has given for the cluster's to use.
    case importedKey
    /// A service's TLS key, whose certificate the cluster's authority signs.
    case certificate
    /// A TLS key whose certificate is ordered from a public authority.
    case publicCertificate
    /// The keys that sign identity tokens.
    case issuerKey
    case identityToken
}

extension SecretSpec {
    /// The roles that the labels ask for.
    package func marks(earlier: EarlierRules = .none) -> [SecretRole] {
        guard !labels.isEmpty else { return [] }
        var marks: [SecretRole] = []
        switch applicationKey {
        case .data: if !earlier.lacksDataKeys { marks.append(.dataKey) }
        case .signing: if !earlier.lacksSigningKeys { marks.append(.signingKey) }
        case nil: break
        }
        if labels[Self.registryLabel] != nil, !earlier.rollsOutRegistryLogins { marks.append(.registryLogin) }
        return marks
    }

    /// The role that the driver gives; `nil`: it gives none.
    package var driverRole: SecretRole? {
        guard let driver else { return nil }
        let traits = DriverTraits.of(driver.name)
        switch traits.authorityRole {
        case .root: return .authorityKey
        case .issuer: return .certificate
        case .tokenKeys: return .issuerKey
        case .tokenSigner: return .identityToken
        case nil: return traits.placesOrders ? .publicCertificate : nil
        }
    }

    /// The role that a new secret gets from its name. An earlier release may have stored an ordinary secret of that name.
    package var reservedRole: SecretRole? {
        if name == CertificateContract.imported { return .importedKey }
        return NotifyContract.secrets.contains(name) ? .notificationURL : nil
    }
}

extension Secret {
    package var role: SecretRole { unmarkedRole ?? spec?.marks().first ?? .ordinary }

    /// The role that the secret has whatever its labels say; `nil`: they decide.
    package var unmarkedRole: SecretRole? {
        if let role = spec?.driverRole { return role }
        if isOfNotifications { return .notificationURL }
        return authority == nil ? nil : .importedKey
    }

    package var traits: RoleTraits { traits(earlier: .none) }

    /// The leader refuses a second role, but earlier releases have stored some. Such a mark goes on protecting a secret
    /// that an application may have used. On the cluster's own secrets it could only block their replacement.
    package func traits(earlier: EarlierRules) -> RoleTraits {
        let marks = spec?.marks(earlier: earlier) ?? []
        var traits = (unmarkedRole ?? marks.first ?? .ordinary).traits
        guard traits.owner == nil || earlier.heedsMarksOfOwnSecrets else { return traits }
        for mark in marks { traits.addVersioning(of: mark.traits) }
        return traits
    }
}
