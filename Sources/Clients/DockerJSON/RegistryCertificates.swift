/// The paths of the files that Docker and Podman keep for one registry in their folders `certs.d`.
package struct RegistryCertificates: Equatable, Sendable {
    package struct Client: Equatable, Sendable {
        package let certificate: String
        package let key: String
    }

    /// The files `*.crt`, which count beside the system's authorities.
    package private(set) var authorities: [String] = []
    /// The files `*.cert` that have a `*.key` of the same name.
    package private(set) var clients: [Client] = []

    /// A request is repeated with each of them until one fits.
    private static let most = (authorities: 16, clients: 4)

    package init() {}

    /// - Parameter list: gives the names in a folder; none if it can't be read.
    package init(in folders: [String], list: (String) -> [String]) {
        for folder in folders {
            let paths = list(folder).sorted().map { "\(folder)/\($0)" }
            authorities += paths.filter { $0.hasSuffix(".crt") }
            clients += paths.filter { $0.hasSuffix(".cert") }
                .map { Client(certificate: $0, key: $0.dropLast("cert".count) + "key") }
                .filter { paths.contains($0.key) }
        }
        authorities = Array(authorities.prefix(Self.most.authorities))
        clients = Array(clients.prefix(Self.most.clients))
    }

    /// Looks where the system's engines do, and where a user's own Docker, Docker Desktop and Podman do.
    package init(of registry: String, home: String?, list: (String) -> [String]) {
        let own = home.map { home in [".config/docker", ".docker", ".config/containers"].map { "\(home)/\($0)" } }
        let isName = !registry.isEmpty && !registry.hasPrefix(".") && !registry.contains("/")
        let parents = isName ? ["/etc/docker", "/etc/containers"] + (own ?? []) : []
        self.init(in: parents.map { "\($0)/certs.d/\(registry)" }, list: list)
    }
}
