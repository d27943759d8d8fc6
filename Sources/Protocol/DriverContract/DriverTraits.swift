/// How the managers and the command line treat a driver. A driver that is not shipped has the defaults.
///
/// Apply reads these, so a released driver's traits change only with a new feature level.
package struct DriverTraits: Sendable {
    /// A part in the cluster's certificate authority or its token issuer, with the name of the one driver that has it.
    package enum AuthorityRole: String, Sendable {
        /// Makes the authority's keys.
        case root = "conclave-authority"
        /// Has the authority sign a service's certificate.
        case issuer = "conclave-certificate"
        /// Makes the token issuer's keys, and reads which of them are published. Level 13.
        case tokenKeys = "conclave-issuer"
        /// Signs an identity token. Level 13.
        case tokenSigner = "conclave-identity"
    }

    /// When the shipped program checks a credential.
    package enum Checking: Sendable { case never, onRequest, regularly }

    /// The program that a shipped driver runs; `nil`: it needs none.
    package var client: ClientPackage?
    package var authorityRole: AuthorityRole?
    /// It orders from a public authority, which takes minutes and limits the orders. So no order is repeated needlessly.
    package var placesOrders = false
    /// No allowance lets a deployer choose its settings.
    package var isForAdministrators = false
    /// All its passwords belong to one user, so a service may log in with a fixed name.
    package var keepsUserName = false
    /// It makes a login for each version at a server, which is asked before tasks get that login and before it ends. Level 14.
    package var rotatesLogins = false
    package var checks = Checking.regularly
    /// It asks a store that may have a daily quota, so a failed run is repeated slowly from the start. Level 12.
    package var readsStore = false
    /// It sends a request of the user's making, so a deployer's must not reach loopback, link-local addresses or a node.
    package var avoidsHosts = false

    /// Whether it gets a signing key. It runs as a user of its own, and no folder of hooks replaces it.
    package var holdsKey: Bool { authorityRole != nil }

    /// By the driver's name.
    package static let shipped: [String: DriverTraits] = [
        CertificateContract.acme: DriverTraits(
            client: ClientPackage(programs: ["lego"], name: "lego"), placesOrders: true,
            isForAdministrators: true, checks: .never),
        CertificateContract.authority: DriverTraits(
            client: .openssl, authorityRole: .root, isForAdministrators: true, checks: .never),
        CertificateContract.certificate: DriverTraits(
            client: .openssl, authorityRole: .issuer, checks: .never),
        IdentityContract.issuer: DriverTraits(client: .openssl, authorityRole: .tokenKeys, isForAdministrators: true),
        IdentityContract.token: DriverTraits(client: .openssl, authorityRole: .tokenSigner, checks: .never),
        // Each poll tries the login, so regular checks would only double the requests.
        "aws": DriverTraits(checks: .onRequest, readsStore: true, avoidsHosts: true),
        "http": DriverTraits(checks: .onRequest, readsStore: true, avoidsHosts: true),
        "mariadb": DriverTraits(
            client: ClientPackage(programs: ["mariadb", "mysql"], name: "mariadb-client"), rotatesLogins: true),
        "mysql": DriverTraits(
            client: ClientPackage(programs: ["mysql", "mariadb"], name: "mariadb-client"), rotatesLogins: true),
        "openbao": DriverTraits(readsStore: true),
        "postgres": DriverTraits(
            client: ClientPackage(programs: ["psql"], name: "postgresql-client"), rotatesLogins: true),
        "redis": DriverTraits(
            client: ClientPackage(programs: ["redis-cli", "valkey-cli"], name: "redis-tools"), keepsUserName: true,
            rotatesLogins: true),
        "vault": DriverTraits(readsStore: true),
    ]

    /// - Parameter driver: `nil`: the secret has none.
    package static func of(_ driver: String?) -> DriverTraits { driver.flatMap { shipped[$0] } ?? DriverTraits() }
}

extension DriverTraits {
    /// Whether `conclave-driver` has this program for the leader's own use. No secret can name it as its driver.
    package static func isBuiltIn(_ name: String, program: String) -> Bool {
        [
            (TokenContract.name, "verify"), (NotifyContract.name, NotifyContract.message),
            (NotifyContract.name, NotifyContract.heartbeat), (ImageContract.name, ImageContract.program),
        ].contains { $0 == (name, program) }
    }
}
