import Bytes
import DriverContract

/// A password for each version, all for one Redis user. A server receives only their hashes, unless it logs in to its
/// primary with one.
struct RedisRotator: Driver {
    static let values = [
        "The secret's value is the password. The optional field username holds the user's name.",
        """
        With TLS, redis-cli checks the authority of the server's certificate but not its name, so \
        use an authority of your own.
        """,
    ]
    static let settings =
        [
            Setting("user", "the user who gets the passwords", defaultValue: "default").explained(
                """
                The user must exist, be switched on, and not have the flag nopass. It may be the \
                administrator.
                """),
            Setting(
                "save", "whether the server must save its users to disk",
                .choice(["true", "false", "rewrite"]), defaultValue: ""
            ).explained(
                """
                The default is true, unless the server is a service of the cluster. With false, a server \
                that can't save its users is accepted. With rewrite, the server may rewrite its \
                configuration file even if the driver can't read that file.
                """),
            Setting(
                "remake", "whether the next check restores passwords that the server has lost",
                .choice(["true", "false"]), defaultValue: ""
            ).explained(
                "The default is true for a server that need not save its users."),
        ]
        + DatabaseAccess.settings(
            port: RedisClient.defaultPort, admin: "default",
            hostNote: "Redis does not replicate its users, so list every replica, as HOST[:PORT],…")

    let run: DriverRun
    let user: String
    /// Redis does not replicate its users, so `host` may list several servers, and a service stands for all its tasks.
    private(set) var servers: [RedisClient] = []
    /// Whether the driver logs in with the secret's own values, for lack of a seed.
    private let sharesLogin: Bool

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        user = run["user"]
        let access = try DatabaseAccess(run, takesPorts: true)
        let listed = try access.servers(in: access.host)
        guard !listed.isEmpty else { throw Failure("host names no server") }
        try access.checkTLSIsChosen(in: run, for: "Redis", lists: ["host"])
        // A server that starts with the secret as its --requirepass has no other password.
        let passwords =
            access.admin.password.isEmpty && access.admin.name == user ? try run.validVersions().map(\.value) : []
        sharesLogin = !passwords.isEmpty
        for server in listed where !run.precedesServer {
            let addresses: [String?] = DriverRun.addresses(ofService: server.host)?.map { $0 } ?? [nil]
            for address in addresses {
                servers.append(try RedisClient(server, address: address, passwords: passwords))
            }
        }
    }

    func obtain() throws(Failure) -> [UInt8] {
        try run.checkFields(offered: ["username"])
        for server in servers {
            try checkUser(at: server)
            // Neither changes a user; both show that `prepare` and `retire` will be able to.
            try server.send("ACL", "SETUSER", user)
            try saveUsers(at: server, isFirst: run.handle.isEmpty)
        }
        let login = Login(name: user, password: RedisPassword.invent())
        return try login.offer(to: run, handle: RedisPassword.handle(ofHash: RedisPassword.hash(login.password.utf8)))
    }

    func prepare() throws(Failure) {
        let hash = RedisPassword.hash(try Login.readPassword().utf8)
        for server in servers {
            try checkUser(at: server)
            try server.send("ACL", "SETUSER", user, "#" + hash)
            try saveUsers(at: server)
        }
    }

    func retire() throws(Failure) {
        guard run.handle.count == RedisPassword.handleDigits, Hex.bytes(run.handle) != nil else {
            throw Failure("this version's password was not created by the driver redis")
        }
        try handOverLinks()
        for server in servers {
            // Removing a password that is gone would be an error.
            let hashes = try findUser(at: server).hashes.filter { $0.hasPrefix(run.handle) }
            for hash in hashes { try server.send("ACL", "SETUSER", user, "!" + hash) }
            try saveUsers(at: server)
        }
    }

    /// Compares hashes, and so tries no login that could be wrong.
    func check() throws(Failure) {
        try run.reportOtherLogins(listOtherLogins)
        guard !run.handle.isEmpty else { return }
        let password = try Login.readPassword()
        let present = RedisPassword.hash(password.utf8)
        let valid = try run.validVersions().filter { sharesLogin || !$0.handle.isEmpty }.map {
            RedisPassword.hash($0.value.utf8)
        }
        var handles: Set<String> = []
        var warnings: [String] = []
        for server in servers {
            let account = try findUser(at: server)
            handles.formUnion(account.hashes.filter(RedisPassword.isMarked).map(RedisPassword.handle))
            guard account.flags.contains("on") else {
                throw Failure("Redis at \(server.name) has no user \(user) that is switched on", exit: .gone)
            }
            if let warning = firstPasswordWarning(among: account.hashes, at: server) { warnings.append(warning) }
            let missing = Set(valid + [present]).subtracting(account.hashes).sorted()
            guard !missing.isEmpty, !account.flags.contains("nopass") else { continue }
            try restore(missing, needing: present, at: server)
        }
        // A check has one warning, and stale data is the more urgent.
        let cutOff = try checkReplication(with: password, valid: valid + [present])
        if let warning = (cutOff + warnings).first { try run.report(.warning, warning) }
        try run.report(.handles, handles.sorted().joined(separator: "\n"))
    }

    /// Adds the hashes that a server has lost, as far as the driver may.
    ///
    /// - Throws: with `gone` if the server still lacks `present`, the hash of the checked password.
    private func restore(_ missing: [String], needing present: String, at server: RedisClient) throws(Failure) {
        let loss = Failure("the user \(user) of Redis at \(server.name) has lost the password", exit: .gone)
        let lacksPresent = missing.contains(present)
        let restoresAll = run["remake"].isEmpty ? !mustSave(server) : run.isOn("remake")
        guard restoresAll || lacksPresent else { return }
        guard restoresAll || run.mustRemake else { throw loss }
        do throws(Failure) {
            for hash in restoresAll ? missing : [present] { try server.send("ACL", "SETUSER", user, "#" + hash) }
            try saveUsers(at: server)
        } catch  where lacksPresent && run.mustRemake {
            throw loss.despiteRemaking(error)
        }
    }

    /// The driver removes no password that it did not add, since it can't know who needs that one.
    private func firstPasswordWarning(among hashes: [String], at server: RedisClient) -> String? {
        let foreign = hashes.filter { !RedisPassword.isMarked(hash: $0) }
        guard !foreign.isEmpty else { return nil }
        let start = "Redis at \(server.name) still accepts"
        guard !server.isTask else {
            // A task that started before its secret had the driver keeps that password until it restarts.
            guard sharesLogin else { return nil }
            return
                "\(start) a password from before the driver; to remove it, restart its clients from that time and then "
                + "Redis, each with conclave service update --force"
        }
        let removal = "run ACL SETUSER \(user) <PASSWORD at the server, and rotate to save that"
        guard run["admin"] == user, foreign.contains(RedisPassword.hash(run["password"].utf8)) else {
            return "\(start) a password for \(user) that the driver did not add, and so never removes; "
                + "once no client needs it, \(removal)"
        }
        return "\(start) the seed as a password for \(user), because the driver logs in with it; to end it, give the "
            + "driver a user of its own with --driver-opt admin=USER and a new seed, and once the earlier versions are "
            + "retired, \(removal)"
    }

    // MARK: - The user

    func findUser(at server: RedisClient) throws(Failure) -> (
        flags: [String], hashes: [String], mayReplicate: Bool
    ) {
        let words = try server.send("ACL", "GETUSER", user).map { $0.filter { $0 != "\"" } }
        let flags = words.prefix { $0 != "passwords" }
        let rights = Set(words.flatMap { $0.split(separator: " ") })
        let hasAll = rights.contains("+@all") && rights.isDisjoint(with: ["-@admin", "-@dangerous", "-psync"])
        let hashes = words.dropFirst(flags.count + 1).prefix { $0.count == 64 }
        return (Array(flags), Array(hashes), hasAll || rights.contains("+psync"))
    }

    private func checkUser(at server: RedisClient) throws(Failure) {
        let flags = try findUser(at: server).flags
        guard flags.contains("on") else {
            throw Failure(
                "Redis at \(server.name) has no user \(user) that is switched on",
                try: "ACL SETUSER \(user.doubleQuoted) on, with its rights, such as ~* +@all -@admin")
        }
        guard !flags.contains("nopass") else {
            throw Failure(
                "the user \(user) of Redis at \(server.name) needs no password",
                why: "its first password would lock out all of its current clients",
                try: "name another with --driver-opt user=NAME, or give this one a password first")
        }
    }

    // MARK: - Saving

    /// A task's files may be lost when it ends. The leader sees each of its restarts, and has the passwords added
    /// again.
    private func mustSave(_ server: RedisClient) -> Bool {
        run["save"].isEmpty ? !server.isTask : run["save"] != "false"
    }

    /// A server that has an ACL file leaves its users out of its configuration.
    ///
    /// - Parameter isFirst: whether no run of this secret has rewritten the server's configuration yet.
    func saveUsers(at server: RedisClient, isFirst: Bool = false) throws(Failure) {
        guard mustSave(server) else {
            // An existing ACL file must not restore a retired password.
            if run["save"].isEmpty { _ = try? server.send("ACL", "SAVE") }
            return
        }
        do throws(Failure) {
            do { try server.send("ACL", "SAVE") } catch {
                guard error.why.contains("not configured to use an ACL file") else { throw error }
                if run["save"] != "rewrite" { try checkRewrite(at: server, isFirst: isFirst) }
                try server.send("CONFIG", "REWRITE")
            }
        } catch  where error.exit != .away {
            throw Failure(
                "Redis at \(server.name) can't save its users, so a restart would bring old passwords back",
                why: error.why,
                try: error.advice.isEmpty
                    ? "give it an aclfile that it can write, or add --driver-opt save=false" : error.advice)
        }
    }

    private func checkRewrite(at server: RedisClient, isFirst: Bool) throws(Failure) {
        let harm = "a rewrite could keep it from starting, or put a password on its disk"
        guard let configuration = RedisConfiguration(of: server) else {
            guard isFirst, server.configurationPath != "" else { return }
            throw Failure(
                "", why: "it has no ACL file, and the driver can't read its configuration file; \(harm)",
                try:
                    "give it an aclfile; or, if that one file has all its users, modules and passwords, add --driver-opt save=rewrite"
            )
        }
        if let part = try configuration.foreignPart(of: server) {
            throw Failure("", why: "it has no ACL file, and \(part); \(harm)")
        }
    }
}
