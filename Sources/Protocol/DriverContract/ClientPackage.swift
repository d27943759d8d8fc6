/// The client program that a shipped driver runs, and Debian's package with it.
package struct ClientPackage: Sendable {
    /// The first that is installed is used.
    package let programs: [String]
    package let name: String

    package static let curl = ClientPackage(programs: ["curl"], name: "curl")
    package static let openssl = ClientPackage(programs: ["openssl"], name: "openssl")

    /// By the driver's name.
    package static let ofDrivers: [String: ClientPackage] = [
        CertificateContract.acme: ClientPackage(programs: ["lego"], name: "lego"),
        CertificateContract.authority: openssl,
        CertificateContract.certificate: openssl,
        "mariadb": ClientPackage(programs: ["mariadb", "mysql"], name: "mariadb-client"),
        "mysql": ClientPackage(programs: ["mysql", "mariadb"], name: "mariadb-client"),
        "openbao": curl,
        "postgres": ClientPackage(programs: ["psql"], name: "postgresql-client"),
        "redis": ClientPackage(programs: ["redis-cli", "valkey-cli"], name: "redis-tools"),
        "vault": curl,
    ]

    /// The places at which the program may be, in order, for a value of `PATH`.
    package func paths(in searchPath: String) -> [String] {
        programs.flatMap { program in searchPath.split(separator: ":").map { "\($0)/\(program)" } }
    }
}
