import Bytes
import Cryptography
import DriverContract

/// A user of MariaDB or MySQL for each version, with privileges on the named databases.
///
/// MySQL's second password would not do: a repeated `prepare` would push out the password that is in use.
struct MariaDBRotator: UserRotator {
    static let values = [
        """
        The secret's value is the password. The field username is required, because each version has \
        its own user.
        """
    ]
    static let settings =
        [
            Setting("database", "the application's database").explained(
                "Each user gets privileges only on this one, and on those in other-databases."),
            Setting("other-databases", "further databases of the application, as NAME,…", defaultValue: ""),
            .boolean("require-databases", "whether each of those databases must exist").explained(
                "Set it to false if the application creates one with its own login."),
            Setting(
                "privileges", "each user's privileges on those databases, such as SELECT,INSERT", defaultValue: "ALL"),
            Setting("user-host", "the hosts from which each user may log in, such as 10.0.%", defaultValue: "%"),
        ]
        + DatabaseAccess.settings(
            port: "3306", admin: "root", hostNote: "It must be the primary: a read-only server is refused.")
        + DatabaseAccess.userSettings

    /// The privileges that can be granted on a database. A privilege is a keyword, which can't be quoted.
    private static let knownPrivileges = [
        "ALL", "ALL PRIVILEGES", "ALTER", "ALTER ROUTINE", "CREATE", "CREATE ROUTINE", "CREATE TEMPORARY TABLES",
        "CREATE VIEW", "DELETE", "DELETE HISTORY", "DROP", "EVENT", "EXECUTE", "INDEX", "INSERT", "LOCK TABLES",
        "REFERENCES", "SELECT", "SHOW CREATE ROUTINE", "SHOW VIEW", "TRIGGER", "UPDATE",
    ]
    private static let unknownThreadError = 1094
    /// Only a user with privileges on a database learns that it does not exist.
    private static let unknownDatabaseError = 1049
    /// MySQL's answer to `CREATE USER IF NOT EXISTS` for a user that exists, and has defined a view.
    private static let definerError = 4006

    let run: DriverRun
    let access: DatabaseAccess
    let client: MariaDBClient
    private let privileges: String
    private let databases: [String]

    var product: String { client.product }
    /// An account either has a password and asks for it, or has none.
    var asksNoPassword: Bool { false }

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        let listed = run["privileges"].uppercased().split(separator: ",", omittingEmptySubsequences: false)
            .map { $0.split(separator: " ").joined(separator: " ") }
        if let unknown = listed.first(where: { !Self.knownPrivileges.contains($0) }) {
            let word = run.quotable("privileges") == nil ? "a word of the seed privileges" : "\"\(unknown)\""
            throw Failure("\(word) is not a privilege on a database", try: "--driver-opt privileges=SELECT,INSERT")
        }
        privileges = listed.joined(separator: ", ")
        // The server allows no space at a name's end.
        let others = run["other-databases"].unicodeScalars.split(separator: ",").map { String($0.drop { $0 == " " }) }
        guard !others.contains(where: { $0.isEmpty || $0.hasSuffix(" ") }) else {
            throw Failure("other-databases is not a list of names", try: "--driver-opt other-databases=queue,cache")
        }
        databases = [run["database"]] + others
        access = try DatabaseAccess(run)
        client = try MariaDBClient(access, prefersMySQL: run.driver == "mysql")
        try access.checkTLSIsChosen(in: run, for: client.product, lists: ["host", "try-hosts"])
    }

    func obtain() throws(Failure) -> [UInt8] {
        try run.checkFields(offered: ["username"], needed: "username")
        if !run.precedesServer { try checkRights() }
        let login = Login(
            name: Login.newName(after: run.quotable("database")),
            password: Login.randomText(LoginContract.passwordLength))
        return try login.offer(to: run, handle: login.name)
    }

    /// Without PROCESS, `retire` would see no connection to close, and report success.
    private func checkRights() throws(Failure) {
        let rows = try client.runScript(
            """
            SELECT version();
            SELECT concat('found ', lower(hex(schema_name))) FROM information_schema.schemata;
            SHOW GRANTS;
            \(Self.readOnlyQuery)
            """)
        try checkWritable(rows)
        let held = Self.globalPrivileges(in: rows)
        let isMariaDB = rows.first?.contains("MariaDB") == true
        // In MySQL, SUPER closes connections too.
        let kill = isMariaDB ? ["CONNECTION ADMIN"] : held.contains("SUPER") ? [] : ["CONNECTION_ADMIN"]
        let missing = (["CREATE USER"] + (run.isOn("end-connections") ? ["PROCESS"] + kill : []))
            .filter { !held.contains($0) && !held.contains("ALL PRIVILEGES") }
        guard missing.isEmpty else {
            // At a hosted database, nobody may be able to grant these.
            let mayCreate = !missing.contains("CREATE USER")
            throw Failure(
                "the administrator may not \(mayCreate ? "close other users'" : "create users and close their") connections",
                try: "GRANT \(missing.joined(separator: ", ")) ON *.* TO \(MariaDBClient.identifier(run["admin"]))"
                    + (mayCreate ? "; or leave old connections open with --driver-opt end-connections=false" : ""))
        }
        if let grant = try missingGrantForSessions(in: rows) {
            try run.report(.warning, LoginSessions.warning(grant: grant))
        }
        guard run.isOn("require-databases"),
            let absent = databases.first(where: { !rows.contains("found \(Hex.text($0.utf8))") })
        else { return }
        throw Failure(
            "the administrator sees no database \(absent)",
            try: "create it, or \(grantAdvice(for: absent)); if the application creates it, set require-databases=false"
        )
    }

    private static let readOnlyQuery = "SHOW GLOBAL VARIABLES LIKE 'read_only';"

    /// An administrator may write to a replica, and the user would then exist only there.
    private func checkWritable(_ rows: [String]) throws(Failure) {
        guard rows.contains(where: { $0.hasPrefix("read_only\t") && $0 != "read_only\tOFF" }) else { return }
        throw Failure(
            "\(product) at \(access.host) is read-only, as a replica is",
            try: "name the primary as host, and replicas in try-hosts")
    }

    private func grantAdvice(for name: String) -> String {
        let database = MariaDBClient.identifier(name)
        let admin = MariaDBClient.identifier(run["admin"])
        return "GRANT ALL ON \(database).* TO \(admin) WITH GRANT OPTION"
    }

    func prepare() throws(Failure) {
        let login = Login(name: try Login.inventedName(in: run), password: try Login.readPassword())
        try makeLogin(login)
        try tryNewLogin(login)
    }

    func makeLogin(_ login: Login) throws(Failure) {
        let server = try client.runScript(
            """
            SELECT version(); \(Self.readOnlyQuery)
            SHOW VARIABLES WHERE variable_name IN ('partial_revokes', 'authentication_policy', 'default_authentication_plugin');
            """)
        try checkWritable(server)
        let method = Self.authentication(login.password, server)
        let user = account(login.name)
        try client.runScript(
            "CREATE USER IF NOT EXISTS \(user) \(method);\nALTER USER \(user) \(method) ACCOUNT UNLOCK;",
            ignoring: Self.definerError)
        for database in databases {
            // In a grant, `a_b` also means the database `axb`, unless MySQL has partial revokes.
            let pattern = server.contains("partial_revokes\tON") ? database : database.escaping("_", "%")
            do {
                try client.runScript("GRANT \(privileges) ON \(MariaDBClient.identifier(pattern)).* TO \(user);")
            } catch {
                throw Failure(
                    "the new user did not get its privileges", why: error.why,
                    try: "\(grantAdvice(for: database)); or list those that it holds in --driver-opt privileges")
            }
        }
    }

    func tryLogin(_ login: Login, at server: DatabaseAccess) throws(Failure) {
        let other =
            server.host == access.host && server.port == access.port
            ? client : try MariaDBClient(server, prefersMySQL: run.driver == "mysql")
        // A replica may have the user, and not yet its privileges.
        let script = databases.map { "USE \(MariaDBClient.identifier($0));" }.joined(separator: "\n")
        let harmless = run.isOn("require-databases") ? nil : Self.unknownDatabaseError
        do { try other.runScript(script, as: login, ignoring: harmless) } catch {
            throw error.exit == .away ? error : Failure(error.what, why: error.why, try: DatabaseAccess.tryLoginAdvice)
        }
    }

    func listLogins(with present: String) throws(Failure) -> [String] {
        let pattern = Login.pattern(after: run.quotable("database"))
        let query = "SELECT user FROM \(try unlockedAccounts()) AND (user REGEXP '\(pattern)' OR user = '\(present)');"
        // An administrator need not see the table of users. Then only a login attempt shows whether the user works.
        do { return try client.runScript(query) } catch {
            guard error.exit != .away else { throw error }
            return [present]
        }
    }

    /// A user's privileges come from the driver's options, and new options make a new user.
    func refreshLogin(named name: String) {}

    /// The method that the server gives new users, with the hash computed here: a statement with the password would
    /// reach the general log.
    ///
    /// - Parameter server: its version, and its variables.
    private static func authentication(_ password: String, _ server: [String]) -> String {
        let native = "'*\(Hex.text(ForeignHashes.sha1(ForeignHashes.sha1(Array(password.utf8)))).uppercased())'"
        if server.first?.contains("MariaDB") == true { return "IDENTIFIED BY PASSWORD \(native)" }
        let policy = server.first { $0.hasPrefix("authentication_policy\t") }?.prefix { $0 != "," } ?? "*"
        let isOpen = policy.hasSuffix("*") && server.contains("default_authentication_plugin\tmysql_native_password")
        if isOpen || policy.hasSuffix("mysql_native_password") {
            return "IDENTIFIED WITH mysql_native_password AS \(native)"
        }
        let salt = Login.randomText(20)
        let hash = ForeignHashes.sha256Crypt(Array(password.utf8), salt: Array(salt.utf8))
        return "IDENTIFIED WITH caching_sha2_password AS '$A$005$\(salt)\(hash)'"
    }

    func retire() throws(Failure) {
        let name = try Login.inventedName(in: run)
        try checkWritable(client.runScript(Self.readOnlyQuery))
        let connections = try client.runScript(
            """
            ALTER USER IF EXISTS \(account(name)) ACCOUNT LOCK;
            SELECT id \(Self.connections(of: name));
            """
        ).compactMap { UInt64($0) }
        if run.isOn("end-connections"), !connections.isEmpty {
            try client.runScript(connections.map { "KILL \($0);\n" }.joined(), ignoring: Self.unknownThreadError)
        }
        // These objects run as the user who defined them. Without that user, a table with a trigger accepts no more
        // rows, so such a user stays, locked.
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
