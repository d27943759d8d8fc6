/// Statements for MariaDB or MySQL, through the client of either.
struct MariaDBClient {
    let product: String
    private let program: ClientProgram
    private let access: DatabaseAccess
    /// Lines of an option file.
    private var options: [String]

    /// Too many connections, in all and of one user; the server shuts down.
    private static let busyErrors = [1040, 1203, 1226, 1053]
    /// The client lacks the plugin for the account's way to log in.
    private static let pluginError = 2059

    init(_ access: DatabaseAccess, prefersMySQL: Bool) throws(Failure) {
        try access.checkHostIsAllowed()
        product = prefersMySQL ? "MySQL" : "MariaDB"
        program = try ClientProgram(of: prefersMySQL ? "mysql" : "mariadb")
        self.access = access
        let host = access.host.doubleQuoted
        options = access.isSocket ? ["socket=\(host)"] : ["protocol=tcp", "host=\(host)", "port=\(access.port)"]
        // Without local-infile=0, a server can ask for any file that the client can read.
        options += [
            "connect-timeout=\(ClientProgram.connectSeconds)", "default-character-set=utf8mb4", "local-infile=0",
        ]
        let isMariaDB = program.version.isMariaDB
        switch access.tls {
        // MariaDB's client verifies by default from 11.4 on. Without TLS, MySQL's needs the key to send a password.
        case .standard: options.append(isMariaDB ? "ssl-verify-server-cert=0" : "loose-get-server-public-key")
        case .off: options += isMariaDB ? ["skip-ssl"] : ["ssl-mode=DISABLED", "loose-get-server-public-key"]
        case .verified(let authority):
            options += [
                "ssl-ca=\(authority.doubleQuoted)", isMariaDB ? "ssl-verify-server-cert" : "ssl-mode=VERIFY_IDENTITY",
            ]
        }
        if let own = access.clientCertificate {
            options += ["ssl-cert=\(own.certificate.doubleQuoted)", "ssl-key=\(own.key.doubleQuoted)"]
        }
    }

    /// Also right for the two parts of an account. A backslash means nothing here, in any SQL mode.
    static func identifier(_ name: String) -> String { name.enclosed(in: "`") }

    /// Runs a script up to its first error, and returns the rows.
    ///
    /// - Parameter harmless: the number of an error that does not count. With one, the script runs to its end.
    @discardableResult
    func runScript(_ script: String, as other: Login? = nil, ignoring harmless: Int? = nil) throws(Failure) -> [String]
    {
        let login = other ?? access.admin
        let path = DriverRun.temporaryPath("client.cnf")
        let lines =
            ["[client]", "user=\(login.name.doubleQuoted)", "password=\(login.password.doubleQuoted)"] + options
        try Files.writeText(lines.joined(separator: "\n") + "\n", at: path)
        // --binary-mode turns the client's own commands off.
        let arguments = ["--defaults-file=\(path)", "--batch", "--binary-mode", "--skip-column-names"]
        let result = try program.runClient(arguments + (harmless == nil ? [] : ["--force"]), input: script + "\n")
        // The client repeats a failed statement, which may have a password's hash.
        let errors = result.errors.lines.filter { $0.hasPrefix("ERROR ") }
        let number = { (line: String) in Int(line.dropFirst(6).prefix(while: \.isNumber)) ?? 0 }
        guard let error = errors.first(where: { number($0) != harmless }) else {
            guard result.exitCode != 0, errors.isEmpty else { return result.output.lines }
            throw Failure("the client of \(product) failed", why: result.errors)
        }
        if error.contains(" at line ") { throw Failure("\(product) refused a statement", why: error) }
        guard number(error) != Self.pluginError else {
            throw Failure(
                "the installed client, of version \(program.version.number), can't log in to \(product)", why: error,
                try: "install the server's own client, with its plugins, on every manager")
        }
        guard number(error) / 1000 != 2, !Self.busyErrors.contains(number(error)) else {
            throw access.unreachable(product, why: error)
        }
        throw Failure("\(product) refused the administrator's login", why: error, try: DatabaseAccess.loginAdvice)
            .ofOwnLogin
    }
}
