import Bytes
import DriverContract
import Glibc

/// A login for each version, since a PostgreSQL role has only one password. Every login acts as one permanent role,
/// which therefore owns whatever the logins create.
struct PostgresRotator: UserRotator {
    static let values = [
        """
        The secret's value is the password. The field username is required, because each version has \
        its own login.
        """
    ]
    static let settings =
        [
            Setting("database", "the application's database"),
            Setting("role", "the role as which every login acts").explained(
                "It may be the user that the application has used so far."),
        ]
        + DatabaseAccess.settings(
            port: "5432", admin: "postgres", hostNote: "For a socket, give the path of its folder.")
        + DatabaseAccess.userSettings

    /// How long `prepare` waits for the replicas, within the 30 seconds of a run.
    private static let replicaSeconds = 24
    /// The settings whose values are lists of names, which no literal can give.
    private static let listSettings =
        "'search_path', 'temp_tablespaces', 'local_preload_libraries', 'session_preload_libraries'"

    let product = "PostgreSQL"
    let run: DriverRun
    let access: DatabaseAccess
    let client: PostgresClient
    /// The permanent role, as an identifier and as a literal.
    private let role: String
    private let roleText: String

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        access = try DatabaseAccess(run)
        client = try PostgresClient(access, database: run["database"])
        role = PostgresClient.identifier(run["role"])
        roleText = PostgresClient.literal(run["role"])
        try access.checkTLSIsChosen(in: run, for: product, lists: ["host", "try-hosts"])
    }

    func obtain() throws(Failure) -> [UInt8] {
        try run.checkFields(offered: ["username"], needed: "username")
        if !run.precedesServer {
            try checkRights()
            try reportDoubts()
        }
        let login = Login(
            name: Login.newName(after: run.quotable("role")), password: Login.randomText(LoginContract.passwordLength))
        return try login.offer(to: run, handle: login.name)
    }

    private func checkRights() throws(Failure) {
        let lacks = try client.runScript(
            """
            SELECT CASE WHEN app.oid IS NULL THEN 'role' WHEN me.rolsuper THEN ''
                WHEN app.oid = me.oid THEN 'self' WHEN app.rolsuper THEN 'superuser' WHEN NOT me.rolcreaterole THEN 'createrole'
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
            throw Failure(
                "PostgreSQL has no role \(role)",
                try: "correct the option role; or CREATE ROLE \(role), and grant it its rights")
        case "superuser":
            throw Failure(what, why: "that role is a superuser", try: "name a superuser as admin")
        case "self":
            throw Failure(
                what, why: "that role is the administrator, and one administrator with a fixed login must remain",
                try: "create a second role with CREATEROLE for the rotated logins, and keep \(admin) for the driver")
        case "admin": throw Failure(what, try: "GRANT \(role) TO \(admin) WITH ADMIN OPTION")
        default: throw Failure(what, try: "ALTER ROLE \(admin) CREATEROLE INHERIT")
        }
    }

    /// A role's settings as `name` and `value`, with the clause for their database and whether they can be copied.
    ///
    /// - Parameter owner: the role's name, as a literal.
    private func settings(of owner: String) -> String {
        """
        (SELECT name, substr(setting, length(name) + 2) AS value, coalesce(' IN DATABASE ' || quote_ident(datname), '') AS scope,
            (SELECT rolsuper FROM pg_roles WHERE rolname = current_user)
                OR EXISTS (SELECT FROM pg_settings known WHERE lower(known.name) = lower(given.name) AND context = 'user') AS may
        FROM pg_db_role_setting JOIN pg_roles ON pg_roles.oid = setrole
            LEFT JOIN pg_database ON pg_database.oid = setdatabase, unnest(setconfig) setting, split_part(setting, '=', 1) given(name)
        WHERE rolname = \(owner) AND name <> 'role')
        """
    }

    /// The role's attributes that PostgreSQL looks for in the login, whichever role a session has switched to, and whether
    /// replication can be copied. No limit applies to a superuser, and a limit of 0 only closes the role's own login.
    private var roleAttributes: String {
        """
        (SELECT CASE WHEN app.rolsuper OR app.rolconnlimit = 0 THEN -1 ELSE app.rolconnlimit END AS connections,
            app.rolreplication AS replicates, app.rolsuper AS is_super,
            me.rolsuper OR me.rolreplication AND current_setting('server_version_num')::int >= 160000 AS may
        FROM pg_roles app, pg_roles me WHERE app.rolname = \(roleText) AND me.rolname = current_user) attributes
        """
    }

    /// The statements that give a login the attributes and settings of the role, which membership does not pass on. They
    /// write only what differs, and must end their script: a list is copied through the transaction's own setting.
    private func copyingRole(to login: String) -> String {
        let alter = "ALTER ROLE \(PostgresClient.identifier(login))"
        let held = settings(of: "'\(login)'")
        let wanted = settings(of: roleText)
        return """
            SELECT CASE WHEN rolconnlimit <> connections THEN '\(alter) CONNECTION LIMIT ' || connections END,
                CASE WHEN rolreplication <> replicates AND may THEN '\(alter) ' || CASE WHEN replicates THEN '' ELSE 'NO' END || 'REPLICATION' END,
                CASE WHEN rolsuper <> is_super THEN '\(alter) ' || CASE WHEN is_super THEN '' ELSE 'NO' END || 'SUPERUSER' END
            FROM \(roleAttributes), pg_roles WHERE rolname = '\(login)' \\gexec
            SELECT format('\(alter)%s RESET %I', scope, name)
            FROM (SELECT scope, name FROM \(held) held WHERE may EXCEPT SELECT scope, name FROM \(wanted) wanted) surplus \\gexec
            SELECT CASE WHEN is_list THEN format('SELECT pg_catalog.set_config(%L, %L, true)', name, value) END,
                format('\(alter)%s SET %I ', scope, name) || CASE WHEN is_list THEN 'FROM CURRENT' ELSE format('TO %L', value) END
            FROM (\(wanted) EXCEPT \(held)) lacking, LATERAL (SELECT name IN (\(Self.listSettings))) kind(is_list)
            WHERE may ORDER BY is_list \\gexec
            """
    }

    /// Warns about settings that the new login will lack, and about replicas that will get it late.
    private func reportDoubts() throws(Failure) {
        let doubts = try client.runScript(
            """
            SELECT 'logins lack the role''s ' || string_agg(DISTINCT name, ', ') || ', which only a superuser can copy'
            FROM (SELECT name FROM \(settings(of: roleText)) wanted WHERE NOT may
                UNION SELECT 'REPLICATION' FROM \(roleAttributes) WHERE replicates AND NOT may) lacking HAVING count(*) > 0;
            SELECT 'a replica lags by over \(Self.replicaSeconds) s; if services read from it, name it in try-hosts'
            FROM pg_stat_replication WHERE replay_lag > '\(Self.replicaSeconds) s' AND \(run["try-hosts"].isEmpty) LIMIT 1;
            SELECT format('rotations can''t wait for the replicas; GRANT pg_read_all_stats TO %I, or name them in try-hosts', current_user)
            FROM pg_stat_replication WHERE state IS NULL AND \(run["try-hosts"].isEmpty) LIMIT 1;
            """)
        if !doubts.isEmpty { try run.report(.warning, doubts.joined(separator: "; ")) }
    }

    func prepare() throws(Failure) {
        let login = Login(name: try Login.inventedName(in: run), password: try Login.readPassword())
        try makeLogin(login)
        if run["try-hosts"].isEmpty { try awaitReplicas() }
        try tryNewLogin(login)
    }

    func makeLogin(_ login: Login) throws(Failure) {
        let name = PostgresClient.identifier(login.name)
        // \password sends only a verifier, so no statement that the server may log has the password.
        let script = """
            SET LOCAL application_name = '\(Self.sessionName(making: login.name))';
            SELECT 'CREATE ROLE \(name)' WHERE to_regrole('\(name)') IS NULL \\gexec
            ALTER ROLE \(name) LOGIN VALID UNTIL 'infinity';
            GRANT \(role) TO \(name);
            ALTER ROLE \(name) SET role = \(roleText);
            \\password \(name)
            \(copyingRole(to: login.name))
            """
        do { try client.runScript(script, answers: "\(login.password)\n\(login.password)\n") } catch {
            guard error.exit == nil, error.why.contains("plaintext password") else { throw error }
            throw Failure(
                "PostgreSQL takes only plain passwords, and the driver sends only hashed ones, which no log can reveal",
                why: error.why, try: "change this password at the provider, and store it with conclave secret update")
        }
    }

    private static func sessionName(making login: String) -> String { "conclave \(login)" }

    func refreshLogin(named name: String) throws(Failure) {
        try client.runScript(copyingRole(to: try Login.inventedName(in: run, handle: name)))
    }

    /// The image's `POSTGRES_HOST_AUTH_METHOD=trust` leads to that. A client without a password hangs up when it is asked
    /// for one, so the server counts no failed login.
    var asksNoPassword: Bool {
        guard DriverRun.addresses(ofService: access.host) != nil, !access.admin.password.isEmpty,
            access.clientCertificate == nil
        else { return false }
        return (try? client.tryLogin(Login(name: access.admin.name, password: ""))) != nil
    }

    /// Waits until the replicas have the new login. One that is delayed on purpose must not stop rotations, so the wait
    /// ends.
    private func awaitReplicas() throws(Failure) {
        let query = "SELECT pg_current_wal_lsn() FROM pg_stat_replication WHERE replay_lsn IS NOT NULL LIMIT 1;"
        guard let position = (try? client.runScript(query))?.first else { return }
        let end = ContinuousClock.now + .seconds(Self.replicaSeconds)
        let behind = "SELECT 1 FROM pg_stat_replication WHERE replay_lsn < \(PostgresClient.literal(position)) LIMIT 1;"
        while ContinuousClock.now < end, try !client.runScript(behind).isEmpty { usleep(250_000) }
    }

    func tryLogin(_ login: Login, at server: DatabaseAccess) throws(Failure) {
        do { try client.client(for: server).tryLogin(login) } catch {
            // The server counts a role's connections only after it has accepted the password.
            guard !error.why.contains("too many connections for role") else { return }
            guard error.exit != .away else { throw error }
            throw Failure(
                error.what, why: error.why,
                try: error.why.contains("permission denied for database")
                    ? "GRANT CONNECT ON DATABASE \(PostgresClient.identifier(run["database"])) TO \(role)"
                    : "allow +\(run["role"]) in pg_hba.conf; \(DatabaseAccess.tryLoginAdvice)")
        }
    }

    func listLogins(with present: String) throws(Failure) -> [String] {
        try client.runScript(
            """
            SELECT login.rolname FROM pg_roles login JOIN pg_auth_members ON member = login.oid JOIN pg_roles app ON app.oid = roleid
            WHERE app.rolname = \(roleText) AND login.rolcanlogin
                AND (login.rolname ~ '\(Login.pattern(after: run.quotable("role")))' OR login.rolname = '\(present)');
            """)
    }

    func retire() throws(Failure) {
        let login = try Login.inventedName(in: run)
        let name = PostgresClient.identifier(login)
        try endPreparation(of: login)
        // Only a member of a role may close its connections, and give its objects away. A query would outlive DROP
        // ROLE.
        do throws(Failure) {
            try client.runScript(
                """
                SELECT 'ALTER ROLE \(name) NOLOGIN',
                    CASE WHEN NOT pg_has_role(oid, 'USAGE') THEN 'GRANT \(name) TO CURRENT_USER' END
                FROM pg_roles WHERE rolname = '\(login)' \\gexec
                """)
        } catch  where error.exit == nil && error.why.contains("permission denied") {
            // From PostgreSQL 16 on, an administrator has no rights over a login that it created in an earlier version.
            throw Failure(
                "the administrator may not end the login \(name)", why: error.why,
                try: "as a superuser: GRANT \(name) TO \(PostgresClient.identifier(run["admin"])) WITH ADMIN OPTION")
        }
        let databases = try client.runScript(
            """
            SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity
            WHERE usename = '\(login)' AND \(run.isOn("end-connections")) \\gset
            SELECT DISTINCT encode(convert_to(coalesce(datname, current_database()), 'UTF8'), 'hex')
            FROM pg_shdepend LEFT JOIN pg_database ON pg_database.oid = dbid
            WHERE refclassid = 'pg_authid'::regclass AND refobjid = to_regrole('\(name)');
            """)
        // A login owns something only if it has left its role. After the REASSIGN, DROP OWNED removes only its rights.
        for database in databases.compactMap(Hex.bytes) {
            try client.runScript(
                "REASSIGN OWNED BY \(name) TO \(role); DROP OWNED BY \(name);",
                in: String(decoding: database, as: UTF8.self))
        }
        try client.runScript("DROP ROLE IF EXISTS \(name);")
    }

    /// A `prepare` that has timed out may still wait in its commit, for a synchronous standby. Its login is invisible until
    /// then, and would appear after `retire` has found nothing.
    private func endPreparation(of login: String) throws(Failure) {
        let ending = """
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE application_name = '\(Self.sessionName(making: login))' AND usename = session_user;
            """
        while try !client.runScript(ending).isEmpty { usleep(100_000) }
    }
}
