import DriverContract

/// Commands for one Redis server, through redis-cli, as the administrator.
struct RedisClient {
    static let defaultPort = "6379"

    /// The server's host, for messages; with its port, unless that is the default.
    let name: String
    /// Whether the server is a task of the cluster.
    let isTask: Bool
    private let access: DatabaseAccess
    private let program: ClientProgram
    private var arguments: [String]
    private var login = Login(name: "default", password: "")

    /// Logs in.
    ///
    /// - Parameters:
    ///   - address: that of one task of the service that the host's name means.
    ///   - passwords: those to try for the administrator, who has no seed and shares the rotated ones.
    init(_ access: DatabaseAccess, address: String?, passwords: [String]) throws(Failure) {
        try access.checkHostIsAllowed()
        self.access = access
        let host = access.host
        let needsPort = !access.isSocket && access.port != Self.defaultPort
        name = needsPort ? "\(host.contains(":") ? "[\(host)]" : host):\(access.port)" : host
        isTask = address != nil
        program = try ClientProgram(of: "redis")
        arguments = access.isSocket ? ["-s", host] : ["-h", address ?? host, "-p", access.port]
        if case .verified(let authority) = access.tls { arguments += ["--tls", "--sni", host, "--cacert", authority] }
        if let own = access.clientCertificate { arguments += ["--cert", own.certificate, "--key", own.key] }
        guard !passwords.isEmpty else {
            try logIn(with: access.admin.password)
            return
        }
        for password in passwords {
            do throws(Failure) {
                try logIn(with: password)
                return
            } catch  where error.isOfOwnLogin {
                continue
            }
        }
        throw Failure(
            "Redis at \(name) accepts none of the secret's passwords",
            try: isTask
                ? "make its command take --requirepass from this secret, and restart it with conclave service update --force; "
                    + "that loses the data that it has not saved" : DatabaseAccess.loginAdvice, exit: .refused)
    }

    /// After a refused login, redis-cli continues as the user `default`. So the first command changes nothing.
    private mutating func logIn(with password: String) throws(Failure) {
        login = Login(name: access.admin.name, password: password)
        try send("ACL", "WHOAMI")
    }

    /// Returns the words of the answer, each still in its quotes.
    @discardableResult
    func send(_ words: String...) throws(Failure) -> [String] {
        try answer(to: words).split(separator: ",").map(String.init)
    }

    /// The path of the server's configuration file, which is empty if it has none; `nil`: the administrator may not
    /// ask.
    var configurationPath: String? { facts(in: "server")["config_file"] }

    /// A section of `INFO`, by name; empty if the administrator may not ask.
    func facts(in section: String) -> [String: String] {
        // redis-cli prints this answer as it is.
        var facts: [String: String] = [:]
        for line in (try? answerLines(to: ["INFO", section])) ?? [] {
            guard let colon = line.firstIndex(of: ":") else { continue }
            facts[String(line[..<colon])] = String(line[colon...].dropFirst())
        }
        return facts
    }

    /// Returns the answer as one line of CSV.
    func answer(to words: [String]) throws(Failure) -> String { try answerLines(to: words).first ?? "" }

    private func answerLines(to words: [String]) throws(Failure) -> [String] {
        let line = words.map(\.doubleQuoted).joined(separator: " ") + "\n"
        let isAnonymous = login.password.isEmpty && login.name == "default"
        let result = try program.runClient(
            arguments + ["--csv"] + (isAnonymous ? [] : ["--user", login.name]),
            variables: isAnonymous ? [] : ["REDISCLI_AUTH=\(login.password)"], input: line)
        let lines = result.output.lines
        let answer = lines.first ?? ""
        let error = answer.hasPrefix("ERROR,") ? String(answer.dropFirst(7).dropLast()) : nil
        if result.errors.contains("AUTH failed") || error?.hasPrefix("NOAUTH") == true {
            let why = result.errors.lines.first ?? error ?? ""
            throw Failure(
                "Redis at \(name) refused the administrator's login", why: why, try: DatabaseAccess.loginAdvice
            ).ofOwnLogin
        }
        // With its commands on standard input, redis-cli exits with 0 whatever happens. An empty list is an empty line.
        guard !answer.isEmpty || !result.output.isEmpty && result.errors.isEmpty, result.exitCode == 0,
            error?.hasPrefix("LOADING") != true
        else {
            throw access.unreachable("Redis at \(name)", why: error ?? result.errors.lines.first ?? "")
        }
        guard let error else { return lines }
        let command = words.prefix(2)
        throw Failure(
            "Redis at \(name) refused \(command.joined(separator: " "))", why: error,
            try: error.hasPrefix("NOPERM")
                ? "give the administrator +\(command.joined(separator: "|").lowercased())" : "")
    }

    /// Whether the server is on this host, so that the paths which it names are this host's.
    var isLocal: Bool {
        !isTask && (access.isSocket || access.host.hasPrefix("127.") || ["localhost", "::1"].contains(access.host))
    }
}
