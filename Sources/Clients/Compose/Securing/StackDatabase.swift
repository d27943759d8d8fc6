import DriverContract
import Model

/// A service of the stack that runs a database's usual image.
struct StackDatabase {
    /// The service's key.
    let key: String
    let server: DatabaseServer
    let variables: [String: String]
    /// The names by which tasks reach it.
    let hosts: Set<String>

    init?(_ spec: ServiceSpec, key: String) {
        let variables = spec.task?.program?.variables ?? [:]
        // Without such variables, the image only serves as a client.
        guard let kind = DatabaseServer.Kind(repository: ImageName(spec.task?.container?.image ?? "").repository),
            variables.keys.contains(where: { name in
                ["POSTGRES_", "MYSQL_", "MARIADB_"].contains(where: name.hasPrefix)
            })
        else { return nil }
        (self.key, self.variables, server) = (key, variables, DatabaseServer(kind, variables: variables))
        hosts = Set([key, spec.name] + spec.aliases + (spec.task?.networks ?? []).flatMap(\.aliases))
    }

    /// The account whose password a use is, as the server's own or as a client's.
    func account(of use: CredentialUse) -> CredentialUse.Account? {
        let equal = server.accounts.filter { variables[$0.variable]?.utf8.elementsEqual(use.value.utf8) == true }
        let own = equal.first { use.service == key && use.span.variable == $0.variable }
        return (own ?? equal.first { use.fits($0, of: server, named: hosts) }).map {
            CredentialUse.Account(server: key, user: $0.user)
        }
    }

    /// Whether one of a service's variables names this server.
    func isNamed(in variables: [String: String]) -> Bool {
        variables.values.contains { value in
            value.split { !$0.isLetter && !$0.isNumber && !"-_.".contains($0) }.contains { hosts.contains(String($0)) }
        }
    }
}
