import DriverContract
import Meanings
import Model

/// A service of the stack that runs a database's usual image.
struct StackDatabase {
    /// The service's key.
    let key: String
    let server: DatabaseServer
    let variables: [String: String]
    /// The names by which tasks reach it.
    let hosts: Set<String>
    /// Whether the image gets scripts for a new database, which may create further users.
    let hasInitScript: Bool

    init?(_ spec: ServiceSpec, key: String) {
        let variables = spec.task?.program?.variables ?? [:]
        // Without such variables, the image only serves as a client.
        guard let kind = DatabaseServer.Kind(repository: ImageName(spec.task?.container?.image ?? "").repository),
            variables.keys.contains(where: { name in
                ["POSTGRES_", "MYSQL_", "MARIADB_"].contains(where: name.hasPrefix)
            })
        else { return nil }
        self.key = key
        self.variables = variables
        server = DatabaseServer(kind, variables: variables)
        hosts = Set([key, spec.name] + spec.aliases + (spec.task?.networks ?? []).flatMap(\.aliases))
        let paths = (spec.task?.program?.mounts ?? []).map(\.target) + spec.task.files.compactMap(\.target?.name)
        hasInitScript = paths.contains { $0.hasPrefix("/docker-entrypoint-initdb.d") }
    }

    /// The image's variable such as `MYSQL_ROOT_HOST` for `ROOT_HOST`, unless it is empty.
    func variable(endingIn ending: String) -> (name: String, value: String)? {
        let names = server.kind.variablePrefixes.map { $0 + ending }
        return names.map { (name: $0, value: variables[$0] ?? "") }.first { !$0.value.isEmpty }
    }

    /// Whether a use logs in here: with the password of one of the server's accounts, or as a user of its own.
    func isLogin(_ use: CredentialUse) -> Bool {
        use.account.map { $0.server == key } ?? (use.user != nil && use.leads(to: hosts))
    }

    /// The account whose password a use is, as the server's own or as a client's.
    func account(of use: CredentialUse) -> CredentialUse.Account? {
        let equal = server.accounts.filter { variables[$0.variable]?.utf8.elementsEqual(use.value.utf8) == true }
        let own = equal.first { use.service == key && use.span.variable == $0.variable }
        return (own ?? equal.first { use.fits($0, isOnly: equal.count == 1, named: hosts) }).map {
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
