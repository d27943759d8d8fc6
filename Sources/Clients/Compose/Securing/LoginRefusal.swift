/// Why a database or one of its clients gets no rotating login, and the edit that would give it one.
package struct LoginRefusal: Equatable {
    package let reason: String
    /// It says "no edit helps" if there is none.
    package let advice: String

    static let noDatabase = LoginRefusal(reason: LoginObstacle.noServer.words.reason, of: .noServer)

    private init(reason: String, of obstacle: LoginObstacle) {
        self.reason = reason
        advice = obstacle.words.advice
    }

    init(_ server: String, _ obstacle: LoginObstacle) {
        self.init(reason: "\(server): \(obstacle.words.reason)", of: obstacle)
    }

    init(client: String, of server: String, _ obstacle: LoginObstacle) {
        self.init(reason: "\(client) keeps a fixed login at \(server): \(obstacle.words.reason)", of: obstacle)
    }

    /// For a login that was planned, and that could not be written into the files.
    package init(unwritten login: RotatingLogin) {
        self.init(login.server, .unwritable(login.clients.map(\.service)))
    }
}

/// What stands in the way of a rotating login. The texts are names of variables, services, users and databases.
enum LoginObstacle {
    // Of a server.
    case noServer
    case randomRoot(String, instead: String)
    case passwordInFile(String)
    case noAdministrator(String)
    case seedNotMoved(String)
    case rootHost(String)
    case template
    case noClient(server: String)
    case unwritable([String])

    // Of a client.
    case pooler
    case savedLogin(String)
    case sharedSavedLogin(String)
    case noUser(beside: String, probably: String, lacksDatabase: Bool)
    case otherHost(String, of: String, server: String)
    case otherPassword(String, than: String, user: String)
    case unknownRole(String)
    case administers(String)
    case noDatabaseNamed(beside: String, user: String)
    case unlistableDatabase
    case guest(String, in: String)

    private static let byHand = "declare the login by hand, as the manual's page Users/Secrets/SecureStack.md shows"
    private static let reset = "the manual's page Users/Secrets/MariaDB.md shows how"

    var words: (reason: String, advice: String) {
        switch self {
        case .noServer:
            (
                "no service runs the usual image of PostgreSQL, MariaDB or MySQL with passwords in its variables",
                "set POSTGRES_PASSWORD or MYSQL_ROOT_PASSWORD in such a service; for any other server, \(Self.byHand)"
            )
        case .randomRoot(let random, let variable):
            (
                "\(random) gives root a password that the driver does not know",
                "remove \(random), and set \(variable). For a new database, choose any value. For one with data, take "
                    + "the GENERATED ROOT PASSWORD from the log of its first start, or reset it; \(Self.reset)"
            )
        case .passwordInFile(let variable):
            (
                "the administrator's password is in the file that \(variable) names",
                "\(Self.byHand), with that file's secret as the seed"
            )
        case .noAdministrator(let variable):
            (
                "the driver needs the administrator's password, and \(variable) is not set",
                "set \(variable). A database with data ignores it, so also give its administrator that password with "
                    + "ALTER USER"
            )
        case .seedNotMoved(let variable):
            (
                "the driver needs the password in \(variable), which is not moved",
                "let this command move \(variable), with --also \(variable) if it is not listed; if it names a secret "
                    + "already, \(Self.byHand)"
            )
        case .rootHost(let variable):
            (
                "\(variable) keeps root from logging in from the managers",
                "remove \(variable). In a database with data, also create the user root@'%' with root's password, and "
                    + "grant it ALL ON *.* WITH GRANT OPTION"
            )
        case .template:
            ("its user or database comes from a template", "write those names as plain text")
        case .noClient(let server):
            (
                "no other service was found to log in with its password",
                "give the application its login in variables, as a URL with the host \(server), or as a pair such as "
                    + "DB_USER and DB_PASSWORD; if it has a file of settings, let that read them"
            )
        case .unwritable(let services):
            (
                "the variables of \(services.joined(separator: ", ")) can't be changed without changing something else",
                "write the user and the password into each service's own environment in this file, without an anchor"
            )
        case .pooler:
            (
                "a pooler must accept the login that its own clients have",
                "give PgBouncer an auth_user; then \(Self.byHand), with the pooler in try-hosts"
            )
        case .savedLogin(let service):
            (
                "its image saves the login when it is installed",
                "let its saved settings read the user and the password from its variables, and add "
                    + "--reads-variables \(service)"
            )
        case .sharedSavedLogin(let service):
            (
                "its image saves the login when it is installed, and \(service) could not be given the rotating one",
                "give every service of that image the same variables for the database, with one user and password"
            )
        case .noUser(let variable, let user, let lacksDatabase):
            (
                "each login has a new user name, and none is written beside \(variable)",
                "add the image's variable for the user's name, such as \(CredentialUse.sibling("USER", of: variable))=\(user)"
                    + (lacksDatabase ? ", and its variable for the database's name" : "")
                    + "; no edit helps if the image has none"
            )
        case .otherHost(let variable, let service, let server):
            (
                "with \(variable), \(service) connects to another host, such as a pooler",
                "write \(server) as its host; or, to keep a pooler, \(Self.byHand), with the pooler in try-hosts"
            )
        case .otherPassword(let variable, let other, let user):
            (
                "\(variable) has another password for \(user) than the server's \(other)",
                "give both variables the password that the server accepts now"
            )
        case .unknownRole(let user):
            (
                "the driver needs the role \(user) before the service starts, and the server has no init script",
                "create that role in a script that the server mounts in /docker-entrypoint-initdb.d"
            )
        case .administers(let variable):
            (
                "\(variable) is for administering the server, and a rotating login has rights on named databases only",
                "no edit helps while the service needs root; stack retire-passwords gives it root's new password"
            )
        case .noDatabaseNamed(let variable, let user):
            (
                "it logs in as \(user), and none of its variables names a database, on which a rotating login has rights",
                "name its database in its URL, or in the image's variable, such as "
                    + "\(CredentialUse.sibling("DATABASE", of: variable)); no edit helps if it needs the whole server"
            )
        case .unlistableDatabase:
            ("the name of one of its databases has a comma or a template", "write a plain name, or \(Self.byHand)")
        case .guest(let user, let database):
            (
                "\(user) shares the database \(database) with another user, and may have fewer privileges",
                "\(Self.byHand), with those of \(user) in the option privileges"
            )
        }
    }
}
