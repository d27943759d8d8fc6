import DriverContract
import Meanings
import Model

/// The services that log in at one database, by account; and why the others can't get a rotating login.
struct DatabaseClients {
    /// An account whose clients can get a rotating login instead.
    struct Account {
        let user: String
        var uses: [CredentialUse] = []
        /// Those that the clients name, after the one that the server's variables give this user.
        var databases: [String] = []
    }

    let database: StackDatabase
    /// The account that the server's variables create for applications comes first.
    private(set) var accounts: [Account] = []
    private(set) var refusals: [LoginRefusal] = []
    /// The keys of the secrets with the passwords of the server's own accounts, the administrator's last.
    let serverKeys: [String]

    private var server: DatabaseServer { database.server }

    /// Finds every obstacle, so that one round of edits removes them all.
    ///
    /// - Parameters:
    ///   - credentials: those that are moved into secrets.
    ///   - readers: the services whose saved settings read their variables, as their owner says.
    init(
        of database: StackDatabase, _ credentials: [StackCredentials.Credential], readers: Set<String>,
        _ found: StackCredentials
    ) {
        func key(of account: DatabaseServer.Account?) -> String? {
            credentials.first {
                $0.uses.contains { $0.service == database.key && $0.span.variable == account?.variable }
            }?.key
        }
        self.database = database
        serverKeys = database.server.accounts.compactMap(key)
        let ofServer = serverObstacles(hasSeed: key(of: server.administrator) != nil)
        refusals = ofServer.map { LoginRefusal(database.key, $0) }
        let others = credentials.flatMap(\.uses).filter { $0.service != database.key }
        let logins = others.filter(database.isLogin)
        for spec in found.definition.services {
            let service = found.key(of: spec)
            let own = logins.filter { $0.service == service }
            let isReader = readers.contains(service) || found.earlier.hasLogin(service)
            let ofImage = Self.imageObstacle(of: spec, isReader: isReader, logins, found)
            // An application that saves its login often has no variable for it yet.
            let mayBeClient = logins.isEmpty && SavingImage(spec).map { $0.overrides == nil } == true
            if let ofImage, !own.isEmpty || mayBeClient { refuse(service, ofImage) }
            guard !own.isEmpty else { continue }
            examineService(spec, own, isRefused: ofImage != nil)
        }
        refuseGuests()
        accounts = ofServer.isEmpty ? accounts.filter(isApplication) + accounts.filter { !isApplication($0) } : []
        if logins.isEmpty { refusals.append(LoginRefusal(database.key, absence(among: others))) }
    }

    private func isApplication(_ account: Account) -> Bool { account.user == server.application?.user }

    // MARK: - The server

    private func serverObstacles(hasSeed: Bool) -> [LoginObstacle] {
        let hasTemplate = ((server.database ?? "") + (server.administrator?.user ?? "")).contains("{{")
        let host = database.variable(endingIn: "ROOT_HOST").flatMap { $0.value == "%" ? nil : $0.name }
        let all: [LoginObstacle?] = [
            seedObstacle(hasSeed: hasSeed), hasTemplate ? .template : nil, host.map(LoginObstacle.rootHost),
        ]
        return all.compactMap(\.self)
    }

    private func seedObstacle(hasSeed: Bool) -> LoginObstacle? {
        let rootVariable = "\(server.kind.rawValue.uppercased())_ROOT_PASSWORD"
        let variable = server.administrator?.variable ?? (server.kind == .postgres ? "POSTGRES_PASSWORD" : rootVariable)
        // The random password wins over a given one, whatever this variable's value is.
        if let random = database.variable(endingIn: "RANDOM_ROOT_PASSWORD"), server.kind != .postgres {
            return .randomRoot(random.name, instead: variable)
        }
        guard server.administrator != nil else {
            let file = database.variable(endingIn: server.kind == .postgres ? "PASSWORD_FILE" : "ROOT_PASSWORD_FILE")
            return file.map { .passwordInFile($0.name) } ?? .noAdministrator(variable)
        }
        return hasSeed ? nil : .seedNotMoved(variable)
    }

    /// Why no service was found to log in here.
    private func absence(among others: [CredentialUse]) -> LoginObstacle {
        let passwords = server.accounts.compactMap { database.variables[$0.variable] }
        let stray = others.first {
            $0.account == nil && $0.host != nil && $0.user != nil && passwords.contains($0.value)
        }
        return stray.map { .otherHost($0.span.variable, of: $0.service, server: database.key) }
            ?? .noClient(server: database.key)
    }

    // MARK: - Its clients

    private mutating func refuse(_ service: String, _ obstacle: LoginObstacle) {
        let refusal = LoginRefusal(client: service, of: database.key, obstacle)
        if !refusals.contains(refusal) { refusals.append(refusal) }
    }

    /// - Parameter uses: those with which the service logs in here; at least one.
    private mutating func examineService(_ spec: ServiceSpec, _ uses: [CredentialUse], isRefused: Bool) {
        let variables = spec.task?.program?.variables ?? [:]
        // A shared `env_file` gives a service passwords that it does not use. They stay with their own secrets.
        let named = uses.compactMap { use in use.user.map { (use: use, user: $0.name) } }
        if named.isEmpty { refuse(uses[0].service, obstacle(toNameless: uses[0], among: variables)) }
        for (use, user) in named {
            let given = user == server.application?.user ? server.database.map { [$0] } ?? [] : []
            let names = given + use.databases(among: variables, at: database.hosts)
            if let obstacle = obstacle(to: use, as: user, in: names) {
                refuse(use.service, obstacle)
            } else if !isRefused {
                addUse(use, as: user, in: names)
            }
        }
    }

    private mutating func addUse(_ use: CredentialUse, as user: String, in databases: [String]) {
        let index = accounts.firstIndex { $0.user == user } ?? accounts.count
        if index == accounts.count { accounts.append(Account(user: user)) }
        accounts[index].uses.append(use)
        accounts[index].databases = (accounts[index].databases + databases).withoutRepeats
    }

    private static func imageObstacle(
        of spec: ServiceSpec, isReader: Bool, _ logins: [CredentialUse], _ found: StackCredentials
    ) -> LoginObstacle? {
        let name = ImageName(spec.task?.container?.image ?? "").repository.split(separator: "/").last ?? ""
        if name.contains("pgbouncer") { return .pooler }
        guard let image = SavingImage(spec) else { return nil }
        guard let overrides = image.overrides else { return isReader ? nil : .savedLogin(found.key(of: spec)) }
        // Another service of the image, such as one for cron, reads the same saved login, and would be left with it.
        for sibling in found.definition.services where SavingImage(sibling)?.repository == image.repository {
            let service = found.key(of: sibling)
            let own = logins.filter { $0.service == service && $0.user != nil }
            let rotated = own.flatMap { [$0.span.variable, $0.user?.span.variable] }
            let variables = sibling.task?.program?.variables ?? [:]
            let hasOtherOverride = [overrides.user, overrides.password].contains {
                variables[$0] != nil && !rotated.contains($0)
            }
            if hasOtherOverride || Set(own.map(\.user?.name)).count != 1 { return .sharedSavedLogin(service) }
        }
        return nil
    }

    private func obstacle(toNameless use: CredentialUse, among variables: [String: String]) -> LoginObstacle {
        let variable = use.span.variable
        let user = use.account?.user ?? ""
        let isRoot = server.kind != .postgres && user == "root"
        if isRoot, use.isNamedForAdministrator { return .administers(variable) }
        let lacksDatabase = isRoot && use.databases(among: variables, at: database.hosts).isEmpty
        return .noUser(beside: variable, probably: user, lacksDatabase: lacksDatabase)
    }

    private func obstacle(to use: CredentialUse, as user: String, in databases: [String]) -> LoginObstacle? {
        let variable = use.span.variable
        guard use.host == nil || use.leads(to: database.hosts) else {
            return .otherHost(variable, of: use.service, server: database.key)
        }
        guard !user.contains("{{") else { return .template }
        if use.account == nil, let known = server.accounts.first(where: { $0.user == user }) {
            return .otherPassword(variable, than: known.variable, user: user)
        }
        guard server.kind != .postgres else {
            // The driver needs the role before the service starts, so the service can't be the one that creates it.
            return use.account != nil || database.hasInitScript ? nil : .unknownRole(user)
        }
        if user == "root", use.isNamedForAdministrator { return .administers(variable) }
        guard !databases.isEmpty else { return .noDatabaseNamed(beside: variable, user: user) }
        let isListable = databases.allSatisfy { name in
            let isPlainName = !name.contains("{{") && !name.contains(",")
            return name == server.database || isPlainName
        }
        return isListable ? nil : .unlistableDatabase
    }

    /// The rights of a user that the server's variables don't create are unknown. The only user of a database needs all
    /// privileges on it. But one that shares it may be meant only to read, and a rotating login must not let it write.
    private mutating func refuseGuests() {
        guard server.kind != .postgres else { return }
        let owned = server.application == nil ? [] : [server.database]
        let all = accounts
        for account in all where !server.accounts.contains(where: { $0.user == account.user }) {
            let ofOthers = all.filter { $0.user != account.user }.flatMap(\.databases)
            guard let shared = account.databases.first(where: { owned.contains($0) || ofOthers.contains($0) })
            else { continue }
            accounts.removeAll { $0.user == account.user }
            for use in account.uses { refuse(use.service, .guest(account.user, in: shared)) }
        }
    }
}
