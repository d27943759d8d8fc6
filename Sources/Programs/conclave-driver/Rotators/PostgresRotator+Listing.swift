// Reads who uses a login, and who else may log in.

extension PostgresRotator {
    /// The SQLSTATE `insufficient_privilege`, which is the same in every language.
    private static let privilegeError = "42501:"

    func listSessions(of login: String) throws(Failure) -> LoginSessions {
        let mayLogIn = "rolname = '\(login)' AND rolcanlogin AND coalesce(rolvaliduntil > now(), true)"
        let isHidden = "NOT pg_has_role(oid, 'USAGE') AND NOT pg_has_role('pg_read_all_stats', 'USAGE')"
        func age(_ time: String) -> String {
            "greatest(0, ceil(1000 * extract(epoch FROM clock_timestamp() - \(time))))::bigint"
        }
        // Only a member of a login sees the times of its sessions. A lasting membership would give the administrator the
        // role's rights and its lines in pg_hba.conf, so the grant is rolled back.
        let script = """
            \\set VERBOSITY verbose
            SELECT 'GRANT \(PostgresClient.identifier(login)) TO CURRENT_USER'
            FROM pg_roles WHERE \(mayLogIn) AND \(isHidden) \\gexec
            SELECT 'hidden' FROM pg_roles WHERE \(mayLogIn) AND \(isHidden);
            SELECT \(age("backend_start")), \(age("coalesce(query_start, backend_start)")), coalesce(host(client_addr), 'socket')
            FROM pg_stat_activity JOIN pg_roles ON pg_roles.oid = usesysid
            WHERE \(mayLogIn) AND backend_type IN ('client backend', 'walsender')
                AND application_name <> '\(PostgresClient.applicationName)';
            ROLLBACK; BEGIN;
            """
        let rows: [String]
        do { rows = try client.runScript(script) } catch {
            guard error.why.contains(Self.privilegeError) else { throw error }
            return try hiddenSessions()
        }
        guard !rows.contains("hidden") else { return try hiddenSessions() }
        return .seen(counter: 0, try rows.map(Self.session))
    }

    private func hiddenSessions() throws(Failure) -> LoginSessions {
        // An administrator that is a rotating login acts as its role, which then needs the grant.
        let admin = try client.runScript("SELECT current_user;").joined()
        return .hidden(grant: "GRANT pg_read_all_stats TO \(PostgresClient.identifier(admin))")
    }

    private static func session(in row: String) throws(Failure) -> LoginSessions.Session {
        let columns = row.split(separator: "|")
        guard columns.count == 3, let begun = UInt64(columns[0]), let active = UInt64(columns[1]) else {
            throw LoginSessions.unreadable
        }
        return .init(id: 0, begunMilliseconds: begun, activeMilliseconds: active, address: String(columns[2]))
    }

    /// A name proves nothing, since whoever creates a login chooses it. A driver's login also switches to a role of
    /// which it is a member, is named after that role, and is a superuser only if the role is one.
    func listOtherLogins() throws(Failure) -> [String] {
        let rows = try client.runScript(
            """
            SELECT encode(convert_to(login.rolname, 'UTF8'), 'hex'), encode(convert_to(app.rolname, 'UTF8'), 'hex')
            FROM pg_roles login LEFT JOIN pg_roles app ON 'role=' || app.rolname = ANY (login.rolconfig)
                AND EXISTS (SELECT FROM pg_auth_members WHERE member = login.oid AND roleid = app.oid)
                AND (app.rolsuper OR NOT login.rolsuper)
            WHERE login.rolcanlogin AND login.rolname <> session_user;
            """)
        return rows.map { $0.hexColumns(separator: "|") }.filter { names in
            names[1].isEmpty || !Login.isInvented(names[0], after: names[1], setting: "role", of: run)
        }.map { $0[0] }
    }
}
