import CommandLine
import Model
import SharedRules
import Store
import Text
import Wire

/// `conclave permit`.
enum PermitCommands {
    static let roles = """
        "view" can see states, versions and events. "operate" can also scale and restart services, stop and start \
        stacks, rotate secrets and control rollouts. "deploy" can also change specs and values, read logs and run \
        programs in tasks, so it can read the stack's secrets. "admin" can do everything, in the whole cluster.
        """

    static let group: Verb = Verb(
        "permit", "Give users roles on stacks", discussion: "Give users roles on stacks.\n\n\(roles)",
        commands: [add, list, remove])

    static let scope: [Flag] = [
        .list("stack", nil, "stack", "Name of the stack that the role applies to").offering([.stacks]),
        .boolean("all-stacks", nil, "Apply the role to all stacks, including future ones"),
    ]
    static let terms: [Flag] = [
        .boolean("logs", nil, "Let the view or operate role also read logs and error texts"),
        .text("expires", nil, "time", "When the permit expires: a date, a time, or a duration such as 8h"),
    ]

    private static let user = Argument("USER", offering: [.users])
    private static let roleWords = Offer.words(UserRole.all.map(\.word))

    private static let add: Verb = Verb(
        "add", "Give a user a role, and print the secrets that the user can then read",
        discussion: """
            Give a user a role, and print the secrets that the user can then read. The user's other permits are kept.

            \(roles)
            """,
        examples: [
            Example("conclave permit add bob deploy --stack shop --expires 2h", "Let a colleague step in for two hours")
        ],
        flags: scope + terms, arguments: [user, Argument("ROLE", offering: [roleWords])]
    ) { session throws(Failure) in
        var change = ChangeUser { $0.name = session.parsed.arguments[0] }
        change.permitsAdded = try permits(session.parsed.arguments[1], session)
        let reply = try session.askDaemon(.changeUser(change))
        session.print(change.name)
        ReaderCommands.showAdded(in: reply, session)
        return 0
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove one of a user's roles, or all of the user's roles on a stack",
        examples: [Example("conclave permit rm bob --stack shop", "Remove all of bob's roles on shop")], flags: scope,
        arguments: [user, Argument("ROLE", .optional, offering: [roleWords])]
    ) { session throws(Failure) in
        var change = ChangeUser { $0.name = session.parsed.arguments[0] }
        change.permitsRemoved = try permits(session.parsed.arguments.dropFirst().first, session)
        _ = try session.askDaemon(.changeUser(change))
        session.print(change.name)
        _ = OffboardCommand.advise(afterRemovalOf: change.name, session)
        return 0
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List the permits of all users, or of the given users",
        flags: [Flags.listFormat, Flags.full],
        arguments: [Argument("USER", .any, offering: [.users])]
    ) { session throws(Failure) in
        var listing = Listing([
            .name("User", "USER"), .init("Role", "ROLE"), .name("Stack", "STACK"), .init("Logs", "LOGS"),
            .init("ExpiresAt", "EXPIRES"),
        ])
        let users = try UserCommands.listUsers(ListObjects { $0.references = session.parsed.arguments }, session)
            .compactMap(\.user)
        for user in users {
            for permit in user.permits {
                var row = permit.json
                row["User"] = .string(user.name)
                let end =
                    permit.expires.hasPassed(at: session.time)
                    ? "expired" : permit.expires.unlessZero?.wholeSecondsText ?? ""
                listing.append(
                    id: user.name, row,
                    cells: [
                        "Stack": permit.stack.isEmpty ? "(all)" : permit.stack,
                        "Logs": row["Logs"] == true ? "yes" : "no", "ExpiresAt": end,
                    ])
            }
        }
        try listing.showListing(session)
        return 0
    }

    /// One permit for each stack of the options.
    ///
    /// - Parameter word: `nil`: any role.
    static func permits(_ word: String?, _ session: Session) throws(Failure) -> [Permit] {
        let role = UserRole.all.first { $0.word == word } ?? .unspecified
        guard role != .unspecified || word == nil else {
            throw Failure(.invalid, "there is no role \((word ?? "").quoted)", try: "view, operate, deploy or admin")
        }
        let stacks = session.parsed.list("stack").flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }
            .map(String.init)
        // An empty variable in a script must not give a role on all stacks.
        guard !stacks.contains("") else { throw session.invalid("", "stack", "give the name of a stack") }
        let isForAll = session.parsed.has("all-stacks")
        guard role == .admin || isForAll == stacks.isEmpty else {
            throw Failure(.invalid, "specify which stacks the role is for", try: "either --stack STACK or --all-stacks")
        }
        let expires = try session.expiryOption() ?? .zero
        return (stacks.isEmpty ? [""] : stacks).map { stack in
            var permit = Permit(role, on: stack, logs: session.parsed.has("logs"))
            permit.expires = expires
            return permit
        }
    }
}

extension Permit {
    func text(with session: Session) -> String {
        text
            + (expires == .zero
                ? "" : expires.hasPassed(at: session.time) ? ", expired" : ", until \(expires.wholeSecondsText)")
    }

    var json: JSONObject {
        [
            "Role": .string(role.word), "Stack": .string(stack), "Logs": .bool(logs || role >= .deploy),
            "ExpiresAt": expires.jsonUnlessZero,
        ]
    }
}
