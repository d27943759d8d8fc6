import Bytes
import Cryptography

/// A user of MariaDB or MySQL for each version, with privileges on one database.
///
/// MySQL's second password would not do: a repeated `prepare` would push out the password that is in use.
struct MariaDBRotator: Driver {
    static let settings =
        [
            Setting("database", "the application's database"),
            Setting("privileges", "what each user may do there, separated by commas", standard: "ALL"),
            Setting("user-host", "the hosts from which each user may log in", standard: "%"),
        ] + DatabaseAccess.settings(port: "3306", admin: "root") + DatabaseAccess.userSettings

    /// Those that can be granted on a database. A privilege is a keyword, which can't be quoted.
    private static let knownPrivileges = [
        "ALL", "ALL PRIVILEGES", "ALTER", "ALTER ROUTINE", "CREATE", "CREATE ROUTINE", "CREATE TEMPORARY TABLES",
        "CREATE VIEW", "DELETE", "DELETE HISTORY", "DROP", "EVENT", "EXECUTE", "INDEX", "INSERT", "LOCK TABLES",
        "REFERENCES", "SELECT", "SHOW CREATE ROUTINE", "SHOW VIEW", "TRIGGER", "UPDATE",
    ]
    private static let unknownThreadError = 1094
    /// MySQL's answer to `CREATE USER IF NOT EXISTS` for a user that exists, and has made a view.
    private static let definerError = 4006

    private let run: DriverRun
    private let client: MariaDBClient
    private let privileges: String

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        let listed = run["privileges"].uppercased().split(separator: ",", omittingEmptySubsequences: false)
            .map { $0.split(separator: " ").joined(separator: " ") }
        if let unknown = listed.first(where: { !Self.knownPrivileges.contains($0) }) {
            throw Failure("\"\(unknown)\" is no privilege on a database", try: "--driver-opt privileges=SELECT,INSERT")
        }
        privileges = listed.joined(separator: ", ")
        client = try MariaDBClient(DatabaseAccess(run), prefersMySQL: run.driver == "mysql")
    }

    func obtain() throws(Failure) -> String {
        try run.checkFields(offered: ["username"], needed: "username")
        try checkRights()
        let login = Login(name: Login.newName(after: run["database"]), password: Login.randomText(32))
        return try login.offer(to: run, handle: login.name)
    }

    /// Without PROCESS, `retire` would see no connection to end, and report success.
    private func checkRights() throws(Failure) {
        let rows = try client.runScript(
            """
            SELECT version();
            SELECT 'found' FROM information_schema.schemata WHERE hex(schema_name) = upper('\(Hex.text(run["database"].utf8))');
            SHOW GRANTS;
            """)
        let held = rows.flatMap { row in
            row.firstRange(of: " ON *.* TO ").map {
                row[..<$0.lowerBound].trimmingPrefix("GRANT").split(separator: ",")
            } ?? []
        }.map { String($0.trimmingPrefix(" ")) }
        let kill = rows.first?.contains("MariaDB") == true ? "CONNECTION ADMIN" : "CONNECTION_ADMIN"
        let missing = (["CREATE USER"] + (run.isOn("end-connections") ? ["PROCESS", kill] : []))
            .filter { !held.contains($0) && !held.contains("ALL PRIVILEGES") }.joined(separator: ", ")
        guard missing.isEmpty else {
            throw Failure(
                "the administrator may not make users and end their connections",
                try: "GRANT \(missing) ON *.* TO \(MariaDBClient.identifier(run["admin"]))")
        }
        guard rows.contains("found") else {
            throw Failure("the administrator sees no database \(run["database"])", try: "create it, or \(grantAdvice)")
        }
    }

    private var grantAdvice: String {
        let (database, admin) = (MariaDBClient.identifier(run["database"]), MariaDBClient.identifier(run["admin"]))
        return "GRANT ALL ON \(database).* TO \(admin) WITH GRANT OPTION"
    }

    func prepare() throws(Failure) {
        let login = Login(name: try Login.inventedName(in: run), password: try Login.readPassword())
        let server = try client.runScript("SELECT version(); SHOW VARIABLES LIKE 'partial_revokes';")
        let method = Self.authentication(login.password, isMariaDB: server.first?.contains("MariaDB") == true)
        let user = account(login.name)
        try client.runScript(
            "CREATE USER IF NOT EXISTS \(user) \(method);\nALTER USER \(user) \(method) ACCOUNT UNLOCK;",
            ignoring: Self.definerError)
        // In a grant, `a_b` also means the database `axb`, unless MySQL has partial revokes.
        let pattern = server.contains("partial_revokes\tON") ? run["database"] : run["database"].escaping("_", "%")
        do { try client.runScript("GRANT \(privileges) ON \(MariaDBClient.identifier(pattern)).* TO \(user);") } catch {
            throw Failure("the new user did not get its privileges", why: error.why, try: grantAdvice)
        }
        guard run.isOn("try-login") else { return }
        do { try client.runScript("SELECT 1;", as: login) } catch {
            throw Failure("\(client.product) refused the new login", why: error.why, try: DatabaseAccess.trialAdvice)
        }
    }

    /// Each server's default method, with the hash made here: a statement with the password would reach the general log.
    private static func authentication(_ password: String, isMariaDB: Bool) -> String {
        if isMariaDB {
            let hash = Hex.text(ForeignHashes.sha1(ForeignHashes.sha1(Array(password.utf8))))
            return "IDENTIFIED BY PASSWORD '*\(hash.uppercased())'"
        }
        let salt = Login.randomText(20)
        let hash = ForeignHashes.sha256Crypt(Array(password.utf8), salt: Array(salt.utf8))
        return "IDENTIFIED WITH caching_sha2_password AS '$A$005$\(salt)\(hash)'"
    }

    func retire() throws(Failure) {
        let name = try Login.inventedName(in: run)
        let connections = try client.runScript(
            """
            ALTER USER IF EXISTS \(account(name)) ACCOUNT LOCK;
            SELECT id FROM information_schema.processlist WHERE user = '\(name)';
            """
        ).compactMap { UInt64($0) }
        if run.isOn("end-connections"), !connections.isEmpty {
            try client.runScript(connections.map { "KILL \($0);\n" }.joined(), ignoring: Self.unknownThreadError)
        }
        // These objects run as the user who made them. Without that user, a table with a trigger takes no more rows; so
        // such a user stays, locked.
        let searches = ["views", "triggers", "routines", "events"].map {
            "SELECT 1 FROM information_schema.\($0) WHERE substring_index(definer, '@', 1) = '\(name)' LIMIT 1;\n"
        }
        if try client.runScript(searches.joined()).isEmpty {
            try client.runScript("DROP USER IF EXISTS \(account(name));")
        }
    }

    private func account(_ name: String) -> String {
        MariaDBClient.identifier(name) + "@" + MariaDBClient.identifier(run["user-host"])
    }
}
