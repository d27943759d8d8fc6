/// A database server, as the variables of its usual image describe it.
package struct DatabaseServer {
    package enum Kind: String, Sendable {
        // Each is the name of a driver.
        case postgres, mariadb, mysql

        private static let images: [Substring: Kind] = [
            "postgres": .postgres, "postgis": .postgres, "pgvector": .postgres, "pgvecto-rs": .postgres,
            "timescaledb": .postgres, "pgautoupgrade": .postgres, "mariadb": .mariadb, "mysql": .mysql,
        ]

        /// The official images, and the well-known ones that are built on them.
        package init?(repository: String) {
            let parts = repository.split(separator: "/")
            // These publishers' images have the same names, but other scripts.
            let isOther = parts.contains { $0.hasPrefix("bitnami") || ["linuxserver", "supabase"].contains($0) }
            guard !isOther, let kind = parts.last.flatMap({ Self.images[$0] }) else { return nil }
            self = kind
        }

        /// How the names of the image's variables begin; an earlier one wins.
        package var variablePrefixes: [String] {
            switch self {
            case .postgres: ["POSTGRES_"]
            case .mariadb: ["MARIADB_", "MYSQL_"]
            case .mysql: ["MYSQL_"]
            }
        }
    }

    package struct Account: Equatable {
        package let user: String
        /// The variable that has its password.
        package let variable: String
    }

    package let kind: Kind
    /// `nil`: no variable has its password.
    package let administrator: Account?
    /// The account that the image creates for applications. In PostgreSQL that is the administrator.
    package let application: Account?
    package let database: String?

    /// Each account once, the administrator last.
    package var accounts: [Account] {
        [application == administrator ? nil : application, administrator].compactMap(\.self)
    }

    /// How to make PostgreSQL check passwords. Its image writes the method into the data folder at the first start.
    package static func trustRemedy(for service: String) -> String {
        "replace trust by scram-sha-256 in the last line of $PGDATA/pg_hba.conf, and run conclave service update --force \(service)"
    }

    /// - Parameter variables: those of the server's service.
    package init(_ kind: Kind, variables: [String: String]) {
        func name(_ ending: String) -> String? {
            kind.variablePrefixes.map { $0 + ending }.first { variables[$0]?.isEmpty == false }
        }
        func value(_ ending: String) -> String? { name(ending).flatMap { variables[$0] } }
        let user = value("USER") ?? (kind == .postgres ? "postgres" : nil)
        self.kind = kind
        application = user.flatMap { user in name("PASSWORD").map { Account(user: user, variable: $0) } }
        administrator =
            kind == .postgres ? application : name("ROOT_PASSWORD").map { Account(user: "root", variable: $0) }
        database = kind == .postgres ? value("DB") ?? user : value("DATABASE")
    }
}
