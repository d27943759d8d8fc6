/// Commands for one server of Redis, through redis-cli, as the administrator.
struct RedisClient {
    let host: String
    private let program: ClientProgram
    private var arguments = ["--csv"]
    private var variables: [String] = []

    /// Logs in.
    init(_ access: DatabaseAccess) throws(Failure) {
        host = access.host
        program = try ClientProgram(["redis-cli", "valkey-cli"], package: "redis-tools")
        arguments += access.isSocket ? ["-s", host] : ["-h", host, "-p", access.port]
        if case .verified(let authority) = access.tls { arguments += ["--tls", "--sni", host, "--cacert", authority] }
        if !access.admin.password.isEmpty || access.admin.name != "default" {
            arguments += ["--user", access.admin.name]
            variables = ["REDISCLI_AUTH=\(access.admin.password)"]
        }
        // After a refused login, redis-cli goes on as the user `default`. So the first command changes nothing.
        try send("ACL", "WHOAMI")
    }

    /// Returns the words of the answer, each still in its quotes.
    @discardableResult
    func send(_ words: String...) throws(Failure) -> [String] {
        let line = words.map(\.doubleQuoted).joined(separator: " ") + "\n"
        let result = try program.runClient(arguments, variables: variables, input: line)
        let answer = result.output.lines.first ?? ""
        let error = answer.hasPrefix("ERROR,") ? String(answer.dropFirst(7).dropLast()) : nil
        if result.errors.contains("AUTH failed") || error?.hasPrefix("NOAUTH") == true {
            throw Failure(
                "Redis at \(host) refused the administrator's login", why: result.errors.lines.first ?? error ?? "",
                try: DatabaseAccess.loginAdvice)
        }
        // With its commands on standard input, redis-cli exits with 0 whatever happens.
        guard !answer.isEmpty, result.exitCode == 0 else {
            throw Failure(
                "Redis at \(host) can't be reached", why: result.errors.lines.first ?? "",
                try: DatabaseAccess.reachAdvice)
        }
        if let error {
            let command = words.prefix(2)
            throw Failure(
                "Redis at \(host) refused \(command.joined(separator: " "))", why: error,
                try: error.hasPrefix("NOPERM")
                    ? "give the administrator +\(command.joined(separator: "|").lowercased())" : "")
        }
        return answer.split(separator: ",").map(String.init)
    }
}
