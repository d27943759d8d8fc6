/// Statements for PostgreSQL, through psql.
struct PostgresClient {
    private let program: ClientProgram
    private var access: DatabaseAccess
    private let database: String

    /// The name by which the driver knows its own sessions.
    static let applicationName = "conclave"
    /// The errors of a server or a pooler that temporarily accepts no logins at all.
    private static let absences = [
        "the database system is", "too many clients", "too many connections", "connection slots",
        "no more connections", "server login has been failing",
        "cannot connect to server", "client_login_timeout", "query_wait_timeout",
    ]

    init(_ access: DatabaseAccess, database: String) throws(Failure) {
        try access.checkHostIsAllowed()
        program = try ClientProgram(of: "postgres")
        self.access = access
        self.database = database
    }

    /// The same client for another server. Finding the program again would cost a process.
    func client(for server: DatabaseAccess) throws(Failure) -> PostgresClient {
        try server.checkHostIsAllowed()
        var other = self
        other.access = server
        return other
    }

    static func identifier(_ name: String) -> String { name.enclosed(in: "\"") }

    /// Means the same whatever `standard_conforming_strings` is.
    static func literal(_ text: String) -> String { "E" + text.escaping().enclosed(in: "'") }

    /// Runs a script as the administrator, in one transaction, and returns the rows.
    ///
    /// - Parameter answers: what is typed at the prompts of `\password`.
    @discardableResult
    func runScript(_ script: String, in other: String? = nil, answers: String = "") throws(Failure) -> [String] {
        // The application owns its schemas, and its functions must not run as the administrator. A pooler hands the
        // session to others afterwards, so nothing is set beyond the transaction.
        let settings = "SET LOCAL search_path = pg_catalog; SET LOCAL client_min_messages = error;"
        let target = "PGTARGETSESSIONATTRS=read-write"
        return try run(
            "BEGIN; \(settings)\n\(script)\nCOMMIT;", variables(access.admin, other ?? database) + [target], answers)
    }

    /// Logs in, and runs a statement: a pooler connects to its server only for that.
    ///
    /// A pooler would keep that connection and reset its name, and it would then look like an application's session. So the
    /// client leaves within a transaction, which makes PgBouncer close the connection.
    func tryLogin(_ login: Login) throws(Failure) {
        do { _ = try run("BEGIN; SELECT 1;", variables(login, database), "") } catch {
            // In this mode, PgBouncer objects only after the server has answered, and closes the connection too.
            guard error.why.contains("in statement pooling mode") else { throw error }
        }
    }

    private func run(_ script: String, _ variables: [String], _ answers: String) throws(Failure) -> [String] {
        let path = DriverRun.temporaryPath("script")
        try Files.writeText(script + "\n", at: path)
        let result = try program.runClient(
            ["-XqAtw", "--set=ON_ERROR_STOP=1", "--file=\(path)"], variables: variables, input: answers)
        guard result.exitCode != 0 else { return result.output.lines }
        let why = result.errors.firstRange(of: "ERROR:") ?? result.errors.firstRange(of: "FATAL:")
        let reason = why.map { String(result.errors[$0.upperBound...]) } ?? result.errors
        guard result.exitCode == 2 else { throw Failure("PostgreSQL refused a statement", why: reason) }
        guard why != nil || reason.contains("no password supplied"), !Self.absences.contains(where: reason.contains)
        else {
            throw access.unreachable("PostgreSQL", why: reason)
        }
        let failure = Failure(
            "PostgreSQL refused the administrator's login", why: reason.lines.first ?? "",
            try: reason.contains("password") ? DatabaseAccess.loginAdvice : "check admin, database and pg_hba.conf")
        throw failure.ofOwnLogin
    }

    private func variables(_ login: Login, _ database: String) -> [String] {
        let tls: [String] =
            switch access.tls {
            case .standard: []
            case .off: ["PGSSLMODE=disable"]
            case .verified(let authority): ["PGSSLMODE=verify-full", "PGSSLROOTCERT=\(authority)"]
            }
        let certificate = access.clientCertificate.map { ["PGSSLCERT=\($0.certificate)", "PGSSLKEY=\($0.key)"] } ?? []
        return tls + certificate + [
            "PGHOST=\(access.host)", "PGPORT=\(access.port)", "PGDATABASE=\(database)", "PGUSER=\(login.name)",
            "PGPASSWORD=\(login.password)", "PGCLIENTENCODING=UTF8", "PGAPPNAME=\(Self.applicationName)",
            "PGCONNECT_TIMEOUT=\(ClientProgram.connectSeconds)",
        ]
    }
}
