import Bytes
import Cryptography

/// A password for each version, all of one user of Redis. The server is told only their hashes.
///
/// A version's handle is the start of its hash, by which `retire` finds the password.
struct RedisRotator: Driver {
    static let settings =
        [
            Setting("user", "the user who gets the passwords", standard: "default"),
            .truth("save", "whether the server must save its users, for its next start"),
        ] + DatabaseAccess.settings(port: "6379", admin: "default")

    private static let handleDigits = 16

    private let run: DriverRun
    private let user: String
    /// Redis does not replicate its users, so `host` may list several servers.
    private var servers: [RedisClient] = []

    init(_ run: DriverRun) throws(Failure) {
        self.run = run
        user = run["user"]
        var access = try DatabaseAccess(run)
        for host in access.host.split(separator: ",") {
            access.host = String(host.trimmingPrefix(" "))
            servers.append(try RedisClient(access))
        }
        guard !servers.isEmpty else { throw Failure("host names no server") }
    }

    func obtain() throws(Failure) -> String {
        try run.checkFields(offered: ["username"])
        for server in servers {
            try checkUser(at: server)
            // Neither changes a user; both show that `prepare` and `retire` will be able to.
            try server.send("ACL", "SETUSER", user)
            try saveUsers(at: server)
        }
        let login = Login(name: user, password: Login.randomText(32))
        return try login.offer(to: run, handle: String(Self.hash(login.password).prefix(Self.handleDigits)))
    }

    func prepare() throws(Failure) {
        let hash = Self.hash(try Login.readPassword())
        for server in servers {
            try checkUser(at: server)
            try server.send("ACL", "SETUSER", user, "#" + hash)
            try saveUsers(at: server)
        }
    }

    func retire() throws(Failure) {
        guard run.handle.count == Self.handleDigits, Hex.bytes(run.handle) != nil else {
            throw Failure("this version's password was not made by the driver redis")
        }
        for server in servers {
            // Removing a password that is gone would be an error.
            for word in try server.send("ACL", "GETUSER", user) where word.hasPrefix("\"" + run.handle) {
                try server.send("ACL", "SETUSER", user, "!" + word.filter(\.isHexDigit))
            }
            try saveUsers(at: server)
        }
    }

    private func checkUser(at server: RedisClient) throws(Failure) {
        let flags = try server.send("ACL", "GETUSER", user).prefix { $0 != "\"passwords\"" }
        guard flags.contains("\"on\"") else {
            throw Failure(
                "Redis at \(server.host) has no user \(user) that is switched on",
                try: "ACL SETUSER \(user.doubleQuoted) on, with its rights, such as ~* +@all -@admin")
        }
        guard !flags.contains("\"nopass\"") else {
            throw Failure(
                "the user \(user) of Redis at \(server.host) needs no password",
                why: "its first password would lock out all of its present clients",
                try: "name another with --driver-opt user=NAME, or give this one a password first")
        }
    }

    /// A server that has an ACL file leaves its users out of its configuration.
    private func saveUsers(at server: RedisClient) throws(Failure) {
        guard run.isOn("save") else { return }
        do throws(Failure) {
            do { try server.send("ACL", "SAVE") } catch {
                guard error.why.contains("not configured to use an ACL file") else { throw error }
                try server.send("CONFIG", "REWRITE")
            }
        } catch {
            throw Failure(
                "Redis at \(server.host) can't save its users, so a restart would bring old passwords back",
                why: error.why,
                try: error.advice.isEmpty
                    ? "give it an aclfile that it can write, or add --driver-opt save=false" : error.advice)
        }
    }

    private static func hash(_ password: String) -> String { Hex.text(ForeignHashes.sha256(Array(password.utf8))) }
}
