/// Statements for PostgreSQL, through psql.
struct PostgresClient {
    private let program: ClientProgram
    private let access: DatabaseAccess
    private let database: String

    init(_ access: DatabaseAccess, database: String) throws(Failure) {
        program = try ClientProgram(["psql"], package: "postgresql-client")
        self.access = access
        self.database = database
    }

    static func identifier(_ name: String) -> String { name.enclosed(in: "\"") }

    /// Means the same whatever `standard_conforming_strings` is.
    static func literal(_ text: String) -> String { "E" + text.escaping().enclosed(in: "'") }

    /// Runs a script up to its first error, and returns the rows.
    ///
    /// - Parameter answers: what is typed at the prompts of `\password`.
    @discardableResult
    func runScript(_ script: String, as login: Login? = nil, in other: String? = nil, answers: String = "")
        throws(Failure) -> [String]
    {
        // The application owns its schemas, and its functions must not run as the administrator.
        let path = DriverRun.temporaryPath("script")
        try Files.writeText("SET search_path = pg_catalog; SET client_min_messages = error;\n\(script)\n", at: path)
        let result = try program.runClient(
            ["-XqAtw", "--set=ON_ERROR_STOP=1", "--file=\(path)"],
            variables: variables(login ?? access.admin, other ?? database), input: answers)
        guard result.exitCode != 0 else { return result.output.lines }
        let why = result.errors.firstRange(of: "ERROR:") ?? result.errors.firstRange(of: "FATAL:")
        let reason = why.map { String(result.errors[$0.upperBound...]) } ?? result.errors
        guard result.exitCode == 2 else { throw Failure("PostgreSQL refused a statement", why: reason) }
        guard why != nil || reason.contains("no password supplied") else {
            throw Failure("PostgreSQL can't be reached", why: reason, try: DatabaseAccess.reachAdvice)
        }
        throw Failure(
            "PostgreSQL refused the administrator's login", why: reason.lines.first ?? "",
            try: reason.contains("password") ? DatabaseAccess.loginAdvice : "check admin, database and pg_hba.conf")
    }

    private func variables(_ login: Login, _ database: String) -> [String] {
        let tls: [String] =
            switch access.tls {
            case .standard: []
            case .off: ["PGSSLMODE=disable"]
            case .verified(let authority): ["PGSSLMODE=verify-full", "PGSSLROOTCERT=\(authority)"]
            }
        return tls + [
            "PGHOST=\(access.host)", "PGPORT=\(access.port)", "PGDATABASE=\(database)", "PGUSER=\(login.name)",
            "PGPASSWORD=\(login.password)", "PGCLIENTENCODING=UTF8", "PGAPPNAME=conclave",
            "PGCONNECT_TIMEOUT=\(ClientProgram.connectSeconds)", "PGTARGETSESSIONATTRS=read-write",
        ]
    }
}
