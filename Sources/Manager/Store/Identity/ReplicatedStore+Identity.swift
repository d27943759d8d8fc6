import DriverContract
import Model
import Wire

// Lookups for identity tokens, with which services and drivers prove who they are to outside servers. Like the
// certificate authority, they have no table of their own: the *issuer* is a secret whose versions are signing keys, and
// a service's token is a secret with the signing driver. A driver's token is made for each run, and never stored.

extension ReplicatedStore {
    /// The secret with the issuer's keys; `nil`: there is none, or it has no key to sign with yet.
    package var tokenIssuer: Secret? {
        secret(named: IdentityContract.issuer).flatMap { $0.role == .issuerKey && $0.authority?.issuer != 0 ? $0 : nil }
    }

    /// The secrets that hold services' tokens.
    package var identityTokens: [Secret] { secretIDs(with: .tokenSigner)?.compactMap { secrets[$0.key] } ?? [] }

    /// The secrets whose drivers log in with a token.
    package var secretsWithTokenLogin: [Secret] { secretsWithPrograms.filter { $0.spec?.driver?.loginAudience != nil } }

    /// The service that a token is for; `nil`: it does not exist. A namesake in another stack does not count.
    package func subject(of token: Secret) -> Service? {
        service(named: token.tokenService).flatMap { $0.stack == token.stack ? $0 : nil }
    }
}

extension Secret {
    /// For a service's token: the name of that service.
    package var tokenService: String { spec?.driver?.options["service"] ?? "" }
}

extension Driver {
    /// The audience of the token that this driver logs in with; `nil`: it asks for none.
    package var loginAudience: String? { options[IdentityContract.audienceOption] }

    /// The audience of the tokens that this driver makes for a service, or logs in with; `nil`: it does neither.
    package var tokenAudience: String? {
        name == IdentityContract.token ? options["audience"] ?? "" : loginAudience
    }
}

extension [StoredVersion] {
    /// For versions of a token: when the last of them stops working; 0: the issuer has withdrawn their keys.
    package var endOfTokens: Timestamp {
        compactMap(\.obtained).filter { !$0.revoked }.map(\.expires).max() ?? .zero
    }

    /// For versions of a token: the audiences of those that still work. They differ if the audience was changed.
    package func workingAudiences(at time: Timestamp) -> [String] {
        Set(filter { [$0].endOfTokens > time }.compactMap(\.obtained?.driver?.tokenAudience)).sorted()
    }
}
