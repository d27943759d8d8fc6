import DriverContract
import Meanings
import Model

/// The changes that give the clients of one database account a login which a driver rotates.
package struct RotatingLogin {
    package struct Client {
        package let service: String
        /// Those that get the new user's name or password.
        package let variables: [String]
        /// The variables among those that the new file adds, since the image would otherwise use a saved login.
        let added: SavingImage.Overrides?
        /// Why the new file does not give it `order: start-first`; `nil`: it does.
        package var whyStopFirst: String?
        /// Whether its file keeps a task running during a rotation already, by its order or by several replicas.
        package let staysUp: Bool
        /// A migration is not restarted by a rotation.
        package let runsOnce: Bool
        /// The database that the client seems to find only by its user's name, which each rotation changes.
        package var impliedDatabase: String?
    }

    /// What a rotating login may do at its server.
    package enum Rights: Equatable {
        /// It acts as PostgreSQL's role of that name.
        case role(String, isSuperuser: Bool)
        /// It has all privileges on these databases of MariaDB or MySQL, and none elsewhere.
        case databases([String])

        /// Whoever may write to the database `mysql` can grant any privilege.
        package var isSuperuser: Bool {
            switch self {
            case .role(_, let isSuperuser): isSuperuser
            case .databases(let names): names.contains("mysql")
            }
        }
    }

    /// The key of the database's service.
    package let server: String
    /// The keys of the secrets for the password and for the user's name.
    package let key: String
    package let nameKey: String
    package let driver: String
    package let rights: Rights
    package var clients: [Client]
    /// The uses of the old password that get the new login.
    let uses: [CredentialUse]
    /// The keys of the secrets with the passwords of the server's own accounts, the administrator's last.
    let serverKeys: [String]
    let declarations: [String]

    /// A login for each account that allows one, and the reasons why other databases and clients get none.
    ///
    /// - Parameter readers: the services whose saved settings read their variables, as their owner says.
    package static func plan(
        every schedule: String, for credentials: [StackCredentials.Credential], readers: Set<String> = [],
        in found: inout StackCredentials
    ) -> (logins: [RotatingLogin], undecided: [LoginRefusal]) {
        var logins: [RotatingLogin] = []
        var undecided = found.databases.isEmpty ? [LoginRefusal.noDatabase] : []
        for database in found.databases {
            let survey = DatabaseClients(of: database, credentials, readers: readers, found)
            undecided += survey.refusals
            for (index, account) in survey.accounts.enumerated() {
                let serverPart = found.databases.count > 1 ? "\(database.key)_" : ""
                let ofUser = "\(serverPart)\(account.user.lowercased())_login"
                let stems = index == 0 ? [serverPart + "login", ofUser] : [ofUser]
                let stem = found.earlier.loginKey(for: account.uses, orOneOf: stems, in: found)
                logins.append(RotatingLogin(of: account, in: survey, named: stem, every: schedule, &found))
            }
        }
        return (logins, undecided)
    }

    private init(
        of account: DatabaseClients.Account, in survey: DatabaseClients, named stem: String, every schedule: String,
        _ found: inout StackCredentials
    ) {
        let database = survey.database
        key = found.freeKey(like: stem)
        nameKey = found.freeKey(like: stem + "_name")
        server = database.key
        driver = database.server.kind.rawValue
        serverKeys = survey.serverKeys
        uses = account.uses
        rights =
            database.server.kind == .postgres
            ? .role(account.user, isSuperuser: account.user == database.server.administrator?.user)
            : .databases(account.databases)
        let settings = [
            "driver: \(driver)", "driver_opts: {\(Self.options(for: rights, of: account.user, at: database))}",
            "x-seeds: {password: \(serverKeys.last ?? "")}", "x-rotate: \(Self.scalar(schedule))",
        ]
        declarations = [
            "\(key): {\(settings.joined(separator: ", "))}", "\(nameKey): {x-from: {secret: \(key), field: username}}",
        ]
        clients = found.definition.services.compactMap { [found] spec in
            let own = account.uses.filter { $0.service == found.key(of: spec) }
            return own.isEmpty ? nil : Client(spec, own, database)
        }
    }

    private static func options(for rights: Rights, of user: String, at database: StackDatabase) -> String {
        let server = database.server
        var options = [("host", database.key)]
        switch rights {
        case .role(let role, _):
            options += [
                ("database", server.database ?? ""), ("role", role), ("admin", server.administrator?.user ?? ""),
            ]
        case .databases(let names):
            options.append(("database", names[0]))
            if names.count > 1 { options.append(("other-databases", names.dropFirst().joined(separator: ","))) }
            // The application may create a database only once it has its login.
            if names != [server.database] { options.append(("require-databases", "false")) }
            // The login may come from no more hosts than the user that it replaces.
            let isImagesUser = server.kind == .mariadb && user == server.application?.user
            if isImagesUser, let hosts = database.variables["MARIADB_USER_HOST"], !["", "%"].contains(hosts) {
                options.append(("user-host", hosts))
            }
        }
        if let port = database.variables[server.kind == .postgres ? "PGPORT" : "MYSQL_TCP_PORT"] {
            options.append(("port", port))
        }
        return options.map { "\($0): \(scalar($1))" }.joined(separator: ", ")
    }

    private static func scalar(_ text: String) -> String {
        let isWord = text.utf8.allSatisfy { $0.isAlphanumeric || $0 == UInt8(ascii: "_") }
        return isWord && !Scalar(text, isPlain: true).isNull ? text : YAMLEditor.quoted(Interpolation.escape(text))
    }
}

// MARK: - A client

extension RotatingLogin.Client {
    /// - Parameter uses: the service's uses of one account; at least one.
    fileprivate init(_ spec: ServiceSpec, _ uses: [CredentialUse], _ database: StackDatabase) {
        service = uses[0].service
        let written = uses.flatMap { [$0.user?.span.variable ?? "", $0.span.variable] }.withoutRepeats
        added = SavingImage(spec)?.overrides.flatMap { written.contains($0.password) ? nil : $0 }
        variables = written + (added.map { [$0.user, $0.password] } ?? [])
        whyStopFirst = Self.whyStopFirst(spec)
        let replicas = spec.replicated?.replicas ?? 1
        let batch = spec.update?.parallelism ?? 1
        let isReplacedInBatches = batch > 0 && batch < replicas
        staysUp = spec.update?.order == .startFirst || isReplacedInBatches
        runsOnce = spec.job != nil || spec.task.isMeantToEnd
        impliedDatabase = Self.impliedDatabase(of: spec, uses, database)
    }

    /// Without a database's name, PostgreSQL's clients take their user's.
    private static func impliedDatabase(of spec: ServiceSpec, _ uses: [CredentialUse], _ database: StackDatabase)
        -> String?
    {
        let server = database.server
        let program = spec.task?.program ?? ProgramSpec()
        guard server.kind == .postgres, let name = uses[0].user?.name else { return nil }
        let mayHaveOwnDatabase = name == server.database || name != server.administrator?.user
        let namesDatabase = uses.contains { !$0.databases(among: program.variables, at: database.hosts).isEmpty }
        guard mayHaveOwnDatabase, !namesDatabase else { return nil }
        func mentions(in texts: [String]) -> Int { texts.reduce(0) { $0 + $1.ranges(of: name).count } }
        let inLogins = mentions(in: uses.flatMap { [name, $0.value] })
        return mentions(in: program.environment) > inLogins ? nil : name
    }

    private static func whyStopFirst(_ spec: ServiceSpec) -> String? {
        let task = spec.task ?? TaskSpec()
        let program = spec.task?.program ?? ProgramSpec()
        if spec.update?.order ?? .unspecified != .unspecified { return "its file chooses the order" }
        if program.mounts.contains(where: { $0.type != .tmpfs && !$0.readOnly }) || !program.devices.isEmpty {
            return "two of its tasks would write to the same files"
        }
        if task.ports.contains(where: \.isHostMode) || task.usesHostNetwork || task.placement?.maxReplicas ?? 0 > 0 {
            return "two of its tasks can't share a node"
        }
        return ["NONE", nil].contains(program.health?.test.first)
            ? "no health check tells when its new task is ready" : nil
    }
}
