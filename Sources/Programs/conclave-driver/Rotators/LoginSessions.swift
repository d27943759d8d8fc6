/// What a server shows of the sessions of one login. The leader reads it before it ends that login.
///
/// All times are ages by the server's own clock, so that no two hosts' clocks are compared.
enum LoginSessions {
    struct Session {
        /// The connection's ID; 0: the server does not number its connections in order.
        var id: UInt64
        /// Milliseconds since the session began; `nil`: the server does not tell.
        var begunMilliseconds: UInt64?
        /// Milliseconds since its latest statement, or since it began if it has run none.
        var activeMilliseconds: UInt64
        /// The client's address without a port, or `socket`.
        var address: String

        var line: String { "\(id) \(begunMilliseconds.map(String.init) ?? "-") \(activeMilliseconds) \(address)" }
    }

    /// Every later connection has a higher ID than `counter`, if the server numbers its connections.
    case seen(counter: UInt64, [Session])
    /// The administrator may not see other users' sessions, until someone runs the statement `grant`.
    case hidden(grant: String)

    private static let maxSessions = 200

    /// A row that is skipped could be the one that keeps a login, so an answer that is not understood fails the run.
    static let unreadable = Failure("the server's list of sessions can't be read")

    static func warning(grant: String) -> String {
        "the administrator can't see sessions, so old logins end without a look at who still uses them; "
            + "to allow that, run \(grant)"
    }

    func report(to run: DriverRun) throws(Failure) {
        switch self {
        case .hidden(let grant): try run.report(.warning, Self.warning(grant: grant))
        case .seen(let counter, let sessions):
            let latest = sessions.sorted { $0.activeMilliseconds < $1.activeMilliseconds }.prefix(Self.maxSessions)
            try run.report(.sessions, lines: ["\(counter)"] + latest.map(\.line))
        }
    }
}
