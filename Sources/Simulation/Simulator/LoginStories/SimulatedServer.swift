/// A user's name and password at a database.
struct SimulatedLogin: Hashable {
    var name: String
    var password: String
}

/// A database server, of which only the logins and the open sessions are simulated.
final class SimulatedServer {
    /// The raw value is the name of the driver.
    enum Product: String { case postgres, mariadb }

    /// A connection. Its times are in world time.
    final class Session {
        let id: Int
        let login: String
        let address: String
        let begun: UInt64
        /// When its latest statement started.
        var active: UInt64
        /// Whether the client's end of the connection still exists.
        let isHeld: () -> Bool
        fileprivate var isClosed = false

        fileprivate init(id: Int, login: String, address: String, at now: UInt64, isHeld: @escaping () -> Bool) {
            self.id = id
            self.login = login
            self.address = address
            self.isHeld = isHeld
            begun = now
            active = now
        }

        var isOpen: Bool { !isClosed && isHeld() }

        func closeSession() { isClosed = true }
    }

    let product: Product
    private unowned let world: SimulatedWorld
    /// The passwords, by user name.
    private(set) var logins: [String: String] = [:]
    /// The logins whose transactions wait in their commits.
    private(set) var committing: Set<SimulatedLogin> = []
    private var sessions: [Session] = []
    private(set) var nextSessionID = 1
    /// When the logins last went back to an earlier copy.
    private(set) var restoredAt: UInt64?

    /// Whether the server's program runs, if that is a task of the cluster.
    var isRunning: () -> Bool = { true }
    var isAway = false
    /// Whether the next `prepare` times out in its commit.
    var isNextCommitSlow = false
    /// Called when the driver has made a login, and before it ends one.
    var loginMade: (SimulatedLogin) -> Void = { _ in }
    var loginEnding: (SimulatedLogin) -> Void = { _ in }

    init(_ product: Product, in world: SimulatedWorld) {
        self.product = product
        self.world = world
    }

    var answers: Bool { !isAway && isRunning() }

    func accepts(_ login: SimulatedLogin) -> Bool { logins[login.name] == login.password }

    // MARK: - Sessions

    /// `nil`: the server does not answer, or refuses the login.
    func openSession(as login: SimulatedLogin, from address: String, isHeld: @escaping () -> Bool) -> Session? {
        guard answers, accepts(login) else { return nil }
        let session = Session(id: nextSessionID, login: login.name, address: address, at: world.now, isHeld: isHeld)
        nextSessionID += 1
        sessions.append(session)
        return session
    }

    func sessions(of name: String) -> [Session] { sessions.filter { $0.login == name && $0.isOpen } }

    /// Forgets the closed sessions. A server that does not answer loses all of them.
    func sweepSessions() {
        if !answers { for session in sessions { session.closeSession() } }
        sessions.removeAll { !$0.isOpen }
    }

    // MARK: - Logins

    func makeLogin(_ login: SimulatedLogin) {
        committing.remove(login)
        logins[login.name] = login.password
        loginMade(login)
    }

    /// The login appears later, unless it is ended first.
    func makeLogin(_ login: SimulatedLogin, after microseconds: UInt64) {
        committing.insert(login)
        world.plan(after: microseconds) { [self] in if committing.contains(login) { makeLogin(login) } }
    }

    func endLogin(named name: String) {
        committing = committing.filter { $0.name != name }
        guard let password = logins[name] else { return }
        loginEnding(SimulatedLogin(name: name, password: password))
        logins[name] = nil
        for session in sessions(of: name) { session.closeSession() }
    }

    /// Goes back to an earlier copy of `logins`, as after a restore or a failover.
    func restoreLogins(_ copy: [String: String]) {
        logins = copy
        committing = []
        restoredAt = world.now
        for session in sessions { session.closeSession() }
    }
}
