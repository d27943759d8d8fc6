// Reads who uses a login, and who else may log in.

extension MariaDBRotator {
    /// The clauses that select the connections which a user has opened.
    ///
    /// While a session runs a routine or a trigger, the server lists it under that program's definer, with the definer's
    /// pattern as its host. It lists a running event like that too. Neither has logged in as the definer.
    static func connections(of name: String) -> String {
        """
        FROM information_schema.processlist
        WHERE user = '\(name)' AND command <> 'Connect' AND locate('%', host) = 0 AND locate('/', host) = 0
        """
    }

    /// The privileges on the whole server, from the rows of `SHOW GRANTS`.
    static func globalPrivileges(in rows: [String]) -> [String] {
        rows.flatMap { row in
            row.firstRange(of: " ON *.* TO ").map {
                row[..<$0.lowerBound].trimmingPrefix("GRANT").split(separator: ",")
            } ?? []
        }.map { String($0.trimmingPrefix(" ")) }
    }

    /// The statement that lets the administrator see other users' sessions; `nil`: it sees them already.
    ///
    /// - Parameter grants: the rows of `SHOW GRANTS`.
    func missingGrantForSessions(in grants: [String]) throws(Failure) -> String? {
        guard Set(Self.globalPrivileges(in: grants)).isDisjoint(with: ["PROCESS", "ALL PRIVILEGES"]) else { return nil }
        let admin = try client.runScript("SELECT lower(hex(current_user()));").joined().hexColumns(separator: "\t")[0]
        let host = admin.lastIndex(of: "@") ?? admin.endIndex
        let parts = [admin[..<host], admin[host...].dropFirst()].map { MariaDBClient.identifier(String($0)) }
        return "GRANT PROCESS ON *.* TO \(parts.joined(separator: "@"))"
    }

    func listSessions(of login: String) throws(Failure) -> LoginSessions {
        let mayLogIn = try listLogins(with: login).contains(login)
        let server = try client.runScript("SELECT version(); SHOW GRANTS;")
        if mayLogIn, let grant = try missingGrantForSessions(in: server) { return .hidden(grant: grant) }
        // MySQL subtracts whole seconds, so the true age may be almost a second more.
        let age = server.first?.contains("MariaDB") == true ? "ceil(time_ms)" : "1000 * (time + 1)"
        let sessions = "SELECT id, greatest(0, \(age)), host \(Self.connections(of: login));"
        let rows = try client.runScript("SELECT connection_id();\n" + (mayLogIn ? sessions : ""))
        guard let counter = rows.first.flatMap({ UInt64($0) }) else { throw LoginSessions.unreadable }
        return .seen(counter: counter, try rows.dropFirst().map(Self.session))
    }

    private static func session(in row: String) throws(Failure) -> LoginSessions.Session {
        let columns = row.split(separator: "\t", omittingEmptySubsequences: false)
        guard columns.count == 3, let id = UInt64(columns[0]), let active = UInt64(columns[1]) else {
            throw LoginSessions.unreadable
        }
        // Only a client of the socket has no port.
        let host = columns[2].lastIndex(of: ":").map { columns[2][..<$0].filter { !$0.isWhitespace } } ?? ""
        return .init(
            id: id, begunMilliseconds: nil, activeMilliseconds: active, address: host.isEmpty ? "socket" : host)
    }

    // MARK: - Other accounts

    /// A name proves nothing, since whoever creates an account chooses it. A driver's user also has privileges on the
    /// database after which it is named, none on the whole server, and only one account.
    func listOtherLogins() throws(Failure) -> [String] {
        let accounts = try readNames("user", "host", from: "\(unlockedAccounts()) AND \(Self.isNotAdministrator)")
        let granted = try readNames("user", "host", "db", from: "mysql.db")
        let mighty = try readNames(
            "grantee", from: "information_schema.user_privileges WHERE privilege_type <> 'USAGE'")
        return accounts.filter { account in
            let name = account[0]
            guard !mighty.contains(["'\(name)'@'\(account[1])'"]) else { return true }
            let hasTwin = accounts.count { $0[0] == name } > 1
            guard !hasTwin || account[1] == run["user-host"].lowercased() else { return true }
            return !granted.contains { grant in
                // A grant escapes the wildcards in a database's name.
                let database = grant[2].replacing("\\_", with: "_").replacing("\\%", with: "%")
                return grant.starts(with: account)
                    && Login.isInvented(name, after: database, setting: "database", of: run)
            }
        }.map { $0[1] == "%" && !$0[0].isEmpty ? $0[0] : "\($0[0])@\($0[1])" }
    }

    private static let isNotAdministrator = "hex(concat(user, '@', host)) <> hex(current_user())"

    /// A table of the accounts that may log in, with a `WHERE` clause that the caller may extend.
    func unlockedAccounts() throws(Failure) -> String {
        let isMariaDB = try client.runScript("SELECT version();").first?.contains("MariaDB") == true
        guard isMariaDB else { return "mysql.user WHERE account_locked = 'N'" }
        let conditions = ["account_locked", "is_role"].map {
            "coalesce(json_value(priv, '$.\($0)'), '0') IN ('0', 'false')"
        }
        return "mysql.global_priv WHERE " + conditions.joined(separator: " AND ")
    }

    private func readNames(_ columns: String..., from table: String) throws(Failure) -> [[String]] {
        let list = columns.map { "lower(hex(\($0)))" }.joined(separator: ", ")
        return try client.runScript("SELECT DISTINCT \(list) FROM \(table);").map { $0.hexColumns(separator: "\t") }
    }
}
