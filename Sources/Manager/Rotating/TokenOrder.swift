import DriverContract
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

/// What the leader gives the driver that signs one identity token: the claims, and the issuer's key.
///
/// The driver signs whatever it is given. So the claims come from the store alone, and no option of a user can name
/// another subject.
package struct TokenOrder: Sendable {
    /// Lets a server whose clock is a little behind accept a new token.
    private static let backdatingSeconds: UInt64 = 60

    package let key: DriverOrHookRun.File
    /// The variables for the signing driver, as `NAME=value`.
    package let environment: [String]
    /// The service that the token is for; none if it is for a driver.
    private var serviceID = ServiceID.none
    private let issuedSeconds: UInt64
    private let lifetimeSeconds: UInt64

    /// The order for a service's token; `nil`: the service or the issuer is gone.
    init?(forServiceOf token: Secret, in store: ReplicatedStore, at time: Timestamp) {
        guard let service = store.subject(of: token), let driver = token.spec?.driver,
            let seconds = driver.tokenLifetimeSeconds
        else { return nil }
        let subject = TokenSubject(
            cluster: "\(store.cluster?.id ?? .none)", .service, stack: service.stack, name: service.name,
            id: "\(service.id)")
        self.init(subject, driver, lifetimeSeconds: seconds, of: token.id, in: store, at: time)
        serviceID = service.id
    }

    /// The order for the token that `driver` logs in with; `nil`: it asks for none, or there is no issuer.
    init?(forLoginOf driver: Driver, of secret: Secret, in store: ReplicatedStore, at time: Timestamp) {
        guard driver.loginAudience != nil else { return nil }
        let subject = TokenSubject(
            cluster: "\(store.cluster?.id ?? .none)", .secret, stack: secret.stack, name: secret.name,
            id: "\(secret.id)")
        self.init(
            subject, driver, lifetimeSeconds: IdentityContract.driverLifetimeSeconds, of: secret.id, in: store, at: time
        )
    }

    private init?(
        _ subject: TokenSubject, _ driver: Driver, lifetimeSeconds: UInt64, of secret: SecretID,
        in store: ReplicatedStore, at time: Timestamp
    ) {
        guard let issuer = store.tokenIssuer, let signing = issuer[version: issuer.authority?.issuer ?? 0],
            let audience = driver.tokenAudience
        else { return nil }
        let now = UInt64(time.seconds)
        let claims: JSON = [
            "iss": .string(signing.issuerURL), "aud": .string(audience), "sub": .string(subject.text), "iat": JSON(now),
            "nbf": JSON(now - min(now, Self.backdatingSeconds)), "exp": JSON(now + lifetimeSeconds),
            "jti": .string("\(secret)-\(time.rawValue)"), "cluster": .string(subject.cluster),
            "stack": .string(subject.stack), subject.kind.rawValue: .string(subject.name),
            "\(subject.kind.rawValue)_id": .string(subject.id),
        ]
        key = DriverOrHookRun.File(path: "valid/\(IdentityContract.keyFile)", secret: issuer.id, version: signing)
        environment = [
            "\(IdentityContract.keyID)=\(signing.obtained?.keyID ?? "")", "\(IdentityContract.claims)=\(claims.text)",
        ]
        issuedSeconds = now
        self.lifetimeSeconds = lifetimeSeconds
    }

    /// Records the signed token's subject and times. It is renewed after half its life, which leaves the other half to
    /// mend a renewal that fails.
    func describe(in obtained: inout Obtained) {
        let issued = Timestamp(seconds: issuedSeconds)
        obtained.serviceID = serviceID
        obtained.expires = issued.adding(milliseconds: lifetimeSeconds * 1000)
        obtained.renews = issued.adding(milliseconds: lifetimeSeconds * 500)
    }
}
