import DriverContract

/// A Redis server as a client of its primary.
///
/// A replica logs in with its setting `masterauth`, and so does a primary that a failover has made a replica. An open link
/// survives the end of that password. So a forgotten setting shows only at the next reconnection, as stale data.
struct RedisReplication {
    /// A replica needs a moment after its own start, or its primary's.
    private static let graceSeconds = 10

    let server: RedisClient
    /// The password with which the server logs in as the rotated user; `nil`: it has none, or logs in as another.
    let password: String?

    /// `nil`: the administrator may not read the server's settings.
    init?(of server: RedisClient, as user: String) throws(Failure) {
        func setting(_ name: String) throws(Failure) -> String {
            try server.send("CONFIG", "GET", name).dropFirst().joined(separator: ",").filter { $0 != "\"" }
        }
        self.server = server
        do throws(Failure) {
            let password = try setting("masterauth")
            let name = password.isEmpty ? nil : try setting("masteruser")
            self.password = name == user || name == "" && user == "default" ? password : nil
        } catch {
            guard error.exit != .away else { throw error }
            return nil
        }
    }

    func logIn(with password: String) throws(Failure) { try server.send("CONFIG", "SET", "masterauth", password) }

    var isPrimary: Bool { server.facts(in: "replication")["role"] == "master" }

    /// Whether the server is a replica that has been without its primary for a while.
    var isCutOff: Bool {
        let facts = server.facts(in: "replication")
        guard facts["master_link_status"] == "down", facts["master_sync_in_progress"] != "1" else { return false }
        // A replica that has never had a link reports -1.
        let down = facts["master_link_down_since_seconds"].flatMap { UInt($0) }
        let seconds = down ?? server.facts(in: "server")["uptime_in_seconds"].flatMap { UInt($0) } ?? 0
        return seconds >= Self.graceSeconds
    }
}
