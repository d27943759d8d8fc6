import DriverContract

/// A rotator that creates a user for each version. The actions that are the same for every such database are here.
protocol UserRotator: Driver {
    var run: DriverRun { get }
    var access: DatabaseAccess { get }
    var product: String { get }

    /// Creates the user, or gives it its password and rights again.
    func makeLogin(_ login: Login) throws(Failure)
    /// - Throws: with `away` if the server does not answer; else its refusal, with advice.
    func tryLogin(_ login: Login, at server: DatabaseAccess) throws(Failure)
    /// The users who may log in, and whose names the driver could have invented; with `present`, if that one may.
    func listLogins(with present: String) throws(Failure) -> [String]
    /// The accounts that may log in and that no driver has made, without the administrator.
    func listOtherLogins() throws(Failure) -> [String]
    /// The sessions that clients other than the driver have opened with a login; none, if it can no longer log in.
    func listSessions(of login: String) throws(Failure) -> LoginSessions
    /// Gives a user what has changed, since it was created, in the account that it stands for.
    func refreshLogin(named name: String) throws(Failure)
    /// Whether the server lets its administrator in without a password, although that account has one.
    var asksNoPassword: Bool { get }
}

extension UserRotator {
    /// Tests a login that was just created. A replica or a pooler may learn of it later, so the leader asks again.
    func tryNewLogin(_ login: Login) throws(Failure) {
        guard run.isOn("try-login") else { return }
        do { try tryLogin(login, at: access) } catch {
            guard error.exit != .away else { throw error }
            throw Failure("\(product) refused the new login", why: error.why, try: error.advice)
        }
        for server in try access.servers(in: run["try-hosts"]) {
            do { try tryLogin(login, at: server) } catch {
                throw Failure(
                    "\(server.host) does not accept the new login", why: error.why,
                    try: "let a replica catch up; give PgBouncer an auth_user, since its auth_file lacks new logins",
                    exit: .notYet)
            }
        }
    }

    func reportSessions() throws(Failure) { try listSessions(of: Login.inventedName(in: run)).report(to: run) }

    func check() throws(Failure) {
        // A value from before the secret had this driver has no login that the driver created.
        guard !run.handle.isEmpty else { return try run.reportOtherLogins(listOtherLogins) }
        let login = Login(name: try Login.inventedName(in: run), password: try Login.readPassword())
        // The administrator asks first, so that a login which is gone costs no wrong attempt.
        let logins: [String]
        do { logins = try listLogins(with: login.name) } catch {
            if error.isOfOwnLogin { try tryCurrentLogin(login) }
            throw error
        }
        try run.report(.handles, logins.joined(separator: "\n"))
        try run.reportOtherLogins(listOtherLogins)
        if !run.onlyTries, asksNoPassword { try run.report(.open, "yes") }
        do throws(Failure) {
            guard logins.contains(login.name) else {
                throw Failure("\(product) no longer has its user, or does not let it log in", exit: .gone)
            }
            try tryCurrentLogin(login)
        } catch let refusal where refusal.exit != .away && (run.isOn("remake") || run.mustRemake) {
            do { try remake(login) } catch { throw run.mustRemake ? refusal.despiteRemaking(error) : error }
            try tryCurrentLogin(login)
            try run.report(.handles, listLogins(with: login.name).joined(separator: "\n"))
        }
        guard !run.onlyTries else { return }
        do throws(Failure) {
            for name in try run.validVersions().map(\.handle) where logins.contains(name) {
                try refreshLogin(named: name)
            }
        } catch  where error.exit != .away {
            try run.report(.warning, "a login lacks the latest settings of its role: \(error.why)")
        }
    }

    /// Makes the checked login again. With the setting `remake`, so are the other valid ones, which a restore loses too.
    private func remake(_ login: Login) throws(Failure) {
        try makeLogin(login)
        guard run.isOn("remake") else { return }
        for version in try run.validVersions() where !["", login.name].contains(version.handle) {
            try makeLogin(Login(name: Login.inventedName(in: run, handle: version.handle), password: version.value))
        }
    }

    private func tryCurrentLogin(_ login: Login) throws(Failure) {
        guard run.isOn("try-login") else { return }
        for server in [access] + (try access.servers(in: run["try-hosts"])) {
            do { try tryLogin(login, at: server) } catch {
                guard error.exit != .away else { throw error }
                throw Failure("\(product) at \(server.host) refused it", why: error.why, exit: .refused)
            }
        }
    }
}
