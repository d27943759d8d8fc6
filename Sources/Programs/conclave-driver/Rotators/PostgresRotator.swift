import Bytes

/// A login for each version, since a role of PostgreSQL has one password. Every login acts as one lasting role, which
/// therefore owns whatever the logins create.
struct PostgresRotator: Driver {
    static let settings =
        [Setting("database", "the application's database"), Setting("role", "the role as which every login acts")]
        + DatabaseAccess.settings(port: "5432", admin: "postgres") + DatabaseAccess.userSettings

    private let run: DriverRun
    private let client: PostgresClient
    /// The lasting role, as an identifier and as a literal.
    private let role: String
    private let roleText: String

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        client = try PostgresClient(DatabaseAccess(run), database: run["database"])
        role = PostgresClient.identifier(run["role"])
        roleText = PostgresClient.literal(run["role"])
    }

    func obtain() throws(Failure) -> String {
        try run.checkFields(offered: ["username"], needed: "username")
        try checkRights()
        let login = Login(name: Login.newName(after: run["role"]), password: Login.randomText(32))
        return try login.offer(to: run, handle: login.name)
    }

    private func checkRights() throws(Failure) {
        let lacks = try client.runScript(
            """
            SELECT CASE WHEN app.oid IS NULL THEN 'role' WHEN me.rolsuper THEN ''
                WHEN app.rolsuper OR app.oid = me.oid THEN 'superuser' WHEN NOT me.rolcreaterole THEN 'createrole'
                WHEN NOT me.rolinherit THEN 'inherit'
                WHEN current_setting('server_version_num')::int >= 160000
                    AND NOT pg_has_role(app.oid, 'MEMBER WITH ADMIN OPTION') THEN 'admin' END
            FROM pg_roles me LEFT JOIN pg_roles app ON app.rolname = \(roleText) WHERE me.rolname = current_user;
            """)
        let admin = PostgresClient.identifier(run["admin"])
        let what = "the administrator may not manage logins for the role \(role)"
        switch lacks.first {
        case nil: return
        case "role":
            throw Failure("PostgreSQL has no role \(role)", try: "CREATE ROLE \(role), and grant it its rights")
        case "superuser":
            throw Failure(
                what, why: "that role is a superuser, or is the administrator", try: "name a superuser as admin")
        case "admin": throw Failure(what, try: "GRANT \(role) TO \(admin) WITH ADMIN OPTION")
        default: throw Failure(what, try: "ALTER ROLE \(admin) CREATEROLE INHERIT")
        }
    }

    func prepare() throws(Failure) {
        let login = Login(name: try Login.inventedName(in: run), password: try Login.readPassword())
        let name = PostgresClient.identifier(login.name)
        // \password sends only a verifier, so no statement that the server may log has the password. A role's settings
        // are not inherited, and without its search path a login would not find the tables.
        try client.runScript(
            """
            BEGIN;
            SELECT 'CREATE ROLE \(name)' WHERE to_regrole('\(name)') IS NULL \\gexec
            ALTER ROLE \(name) LOGIN;
            GRANT \(role) TO \(name);
            ALTER ROLE \(name) SET role = \(roleText);
            \\password \(name)
            SELECT format('SELECT pg_catalog.set_config(''search_path'', %L, true)', substr(setting, 13)),
                concat('ALTER ROLE \(name)', ' IN DATABASE ' || quote_ident(datname), ' SET search_path FROM CURRENT')
            FROM pg_db_role_setting JOIN pg_roles ON pg_roles.oid = setrole
                LEFT JOIN pg_database ON pg_database.oid = setdatabase, unnest(setconfig) setting
            WHERE rolname = \(roleText) AND setting LIKE 'search_path=%' \\gexec
            COMMIT;
            """, answers: "\(login.password)\n\(login.password)\n")
        guard run.isOn("try-login") else { return }
        do { try client.runScript("", as: login) } catch {
            throw Failure(
                "PostgreSQL refused the new login", why: error.why,
                try: error.why.contains("permission denied for database")
                    ? "GRANT CONNECT ON DATABASE \(PostgresClient.identifier(run["database"])) TO \(role)"
                    : "allow +\(run["role"]) in pg_hba.conf; \(DatabaseAccess.trialAdvice)")
        }
    }

    func retire() throws(Failure) {
        let login = try Login.inventedName(in: run)
        let name = PostgresClient.identifier(login)
        // Only a member of a role may end its connections, and give its objects away. A query would outlive DROP ROLE.
        let databases = try client.runScript(
            """
            SELECT 'ALTER ROLE \(name) NOLOGIN',
                CASE WHEN NOT pg_has_role(oid, 'USAGE') THEN 'GRANT \(name) TO CURRENT_USER' END
            FROM pg_roles WHERE rolname = '\(login)' \\gexec
            SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
            WHERE usename = '\(login)' AND \(run.isOn("end-connections")) \\gset
            SELECT DISTINCT encode(convert_to(coalesce(datname, current_database()), 'UTF8'), 'hex')
            FROM pg_shdepend LEFT JOIN pg_database ON pg_database.oid = dbid
            WHERE refclassid = 'pg_authid'::regclass AND refobjid = to_regrole('\(name)');
            """)
        // A login owns something only if it has left its role. After the REASSIGN, DROP OWNED takes only its rights.
        for database in databases.compactMap(Hex.bytes) {
            try client.runScript(
                "BEGIN; REASSIGN OWNED BY \(name) TO \(role); DROP OWNED BY \(name); COMMIT;",
                in: String(decoding: database, as: UTF8.self))
        }
        try client.runScript("DROP ROLE IF EXISTS \(name);")
    }
}
