import CommandLine
import DockerJSON
import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// `conclave user`.
enum UserCommands {
    static let group: Verb = Verb(
        "user", "Manage the people, CI jobs and services that use the cluster",
        discussion: """
            Manage the people, CI jobs and services that use the cluster.

            A user has a role on a stack, and connects to the managers' port from any machine, without root. Anyone \
            who can open a manager's control socket remains an administrator, so nobody can be locked out.
            """,
        commands: [add, invite, update, list, inspect, ReaderCommands.can, remove, OffboardCommand.command, resume])

    private static let named = Argument("NAME", offering: [.users])

    private static let add: Verb = Verb(
        "add", aliases: ["create"], "Add a user, and print the login instructions",
        discussion: """
            Add a user, and print the login instructions.

            A person gets an invitation for "conclave login", which can be used once, within a day. With --key, the \
            output is a credential for the variable CONCLAVE_CREDENTIAL of a CI job. With --github or --gitlab, a job \
            logs in with its OIDC token, and the output is the public value of CONCLAVE_CLUSTER. With --service, that \
            service's tasks on managers get the role through their Docker socket.

            With --sso, the person also signs in at the firm's provider, and does so again every \(SignOn.keyHours) \
            hours. The account that redeems the invitation is the only one that can sign in as the user.

            \(PermitCommands.roles)
            """,
        examples: [
            Example("conclave user add ann --role deploy --stack shop", "Let a person deploy one stack"),
            Example("conclave user add bob --role view --stack shop --logs", "Let a person read that stack's logs"),
            Example("conclave user add cat --role admin --sso", "Let a person sign in at the other users' provider"),
            Example(
                "conclave user add ci --role deploy --stack shop --key",
                "Let a CI job deploy that stack"),
        ],
        flags: [.choice("role", nil, UserRole.all.map(\.word), "Role to give the user")] + PermitCommands.scope
            + PermitCommands.terms
            + LoginFlags.handover + LoginFlags.identities,
        arguments: [Argument("NAME")]
    ) { session throws(Failure) in
        var change = ChangeUser {
            $0.name = session.parsed.arguments[0]
            $0.creates = true
        }
        guard let role = session.parsed.text("role") else {
            throw Failure(
                .invalid, "a user needs a role",
                try: "--role view, operate or deploy with --stack STACK, or --role admin")
        }
        change.permitsAdded = try PermitCommands.permits(role, session)
        try LoginFlags.addIdentity(to: &change, session)
        return try LoginFlags.handOver(change, session)
    }

    private static let invite: Verb = Verb(
        "invite", "Print a new invitation for a user, or a new credential",
        discussion: """
            Print a new invitation for a user, for example to log in from a second machine. With --key, print a new \
            credential for CI instead.

            The user's other keys stay valid; "conclave user update --key-rm" removes one.
            """,
        flags: LoginFlags.handover + [
            .text("expires", nil, "time", "When the key expires: a date, a time, or a duration such as 90d")
        ],
        arguments: [named]
    ) { session throws(Failure) in
        try LoginFlags.handOver(ChangeUser { $0.name = session.parsed.arguments[0] }, session)
    }

    private static let update: Verb = Verb(
        "update",
        "Remove a user's key, demand single sign-on, or change which CI jobs or which service act as the user",
        discussion: """
            Remove a user's key, demand single sign-on, or change which CI jobs or which service act as the user.

            Both --sso and --no-sso end all of the user's keys and invitations at once, and print a new invitation. \
            Repeat --sso to change the provider or the group, or to tie the user to another account.
            """,
        examples: [Example("conclave user update --key-rm 3fa9 ann", "Lock out a lost laptop")],
        flags: [
            .text("key-rm", nil, "key", "Remove a key by its first digits, as \"conclave user inspect\" shows them")
        ]
            + LoginFlags.identities + [SignOnFlags.withdrawal, LoginFlags.address],
        arguments: [named]
    ) { session throws(Failure) in
        var change = ChangeUser { $0.name = session.parsed.arguments[0] }
        let unchanged = change
        change.keyRemoved = session.parsed.text("key-rm") ?? ""
        try LoginFlags.addIdentity(to: &change, session)
        change.endsSignOn = session.parsed.has("no-sso")
        guard change != unchanged else {
            throw Failure(.invalid, "nothing to change", try: "\(session.parsed.path) --help")
        }
        let needsHandover = change.trust != nil || change.signOn != nil || change.endsSignOn
        if needsHandover { return try LoginFlags.handOver(change, session) }
        _ = try session.askDaemon(.changeUser(change))
        session.print(change.name)
        return 0
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List the users",
        flags: [Flags.filter(["name": [.users]]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        var listing = Listing([
            .name(), .init("Permits", "PERMITS", .below), .init("Login", "LOGS IN BY"),
            .init("State", "STATE"),
        ])
        for shown in try listUsers(try session.filteredListRequest(), session) {
            let user = shown.user ?? User()
            listing.append(
                id: user.name,
                [
                    "Name": .string(user.name),
                    "Permits": .string(user.permits.map { $0.text(with: session) }.joined(separator: "; ")),
                    "Login": .string(logins(of: shown, session).printable),
                    "State": user.isSuspended ? "suspended" : "active",
                ])
        }
        try listing.showListing(session)
        return 0
    }

    private static func logins(of shown: ShownUser, _ session: Session) -> String {
        let user = shown.user ?? User()
        let keys = user.keys.count { !$0.expires.hasPassed(at: session.time) }
        let isInvited = user.invitations.contains { !$0.expires.hasPassed(at: session.time) }
        let ways = [
            user.trust?.text, user.signOn?.text,
            user.serviceID == .none ? nil : "service \(shown.service.isEmpty ? "(removed)" : shown.service)",
            keys == 0 ? nil : keys == 1 ? "1 key" : "\(keys) keys", isInvited ? "an open invitation" : nil,
        ].compactMap(\.self)
        return ways.isEmpty ? "nothing" : ways.joined(separator: ", ")
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show users with their permits and keys", flags: [Flags.inspectFormat],
        arguments: [Argument("NAME", .several, offering: [.users])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments) { name throws(Failure) in try findUser(name, session).json }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove users, and list what they could know or change",
        discussion: """
            Remove users. Their connections are closed at once, including log streams and exec sessions.

            The command lists the secrets whose values the user may still know, and the services, configs, drivers and \
            tasks that the user could have changed to pass new values on. That list is the problem access-remains until \
            you finish the removal with "conclave user offboard".
            """,
        arguments: [Argument("NAME", .several, offering: [.users])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { name throws(Failure) in
            let user = try findUser(name, session).user ?? User()
            let known = try canListLeftovers(of: user, session) ? nil : ReaderCommands.secrets(of: user.name, session)
            let written = try ReaderCommands.lastSpecs(of: user, session)
            _ = try session.askDaemon(
                .changeUser(
                    ChangeUser {
                        $0.name = name
                        $0.removes = true
                    }))
            session.print(name)
            ReaderCommands.adviseCheck(of: written, by: user.name, session)
            if !OffboardCommand.advise(afterRemovalOf: user.name, session), let known {
                ReaderCommands.adviseRotation(of: known, by: user.name, session)
            }
        }
    }

    /// Whether the cluster will tell this client what the user has left. If not, the user's secrets must be listed before
    /// the removal: administrators who remove themselves can ask nothing afterwards.
    private static func canListLeftovers(of user: User, _ session: Session) throws(Failure) -> Bool {
        guard case .status(let status)? = try session.askDaemon(.getStatus(GetStatus())).result else {
            throw .unexpected
        }
        return status.asker?.name != user.name
    }

    private static let resume: Verb = Verb(
        "resume", "Let users in again after a restore or a recovery",
        discussion: """
            Let users in again after a restore or a recovery.

            The restored state may contain users and keys that were removed later, so all users are suspended. Check \
            "conclave user ls", and remove any such users and keys before you resume the others.
            """,
        flags: [.boolean("all", "a", "Resume all users")], arguments: [Argument("NAME", .any, offering: [.users])]
    ) { session throws(Failure) in
        guard session.parsed.has("all") == session.parsed.arguments.isEmpty else {
            throw Failure(.invalid, "name the users, or give --all")
        }
        return session.tryEach(session.parsed.has("all") ? [""] : session.parsed.arguments) { name throws(Failure) in
            _ = try session.askDaemon(
                .changeUser(
                    ChangeUser {
                        $0.name = name
                        $0.resumes = true
                    }))
            if !name.isEmpty { session.print(name) }
        }
    }

    static func listUsers(_ list: ListObjects, _ session: Session) throws(Failure) -> [ShownUser] {
        guard case .users(let answer)? = try session.askDaemon(.listUsers(list)).result else { throw .unexpected }
        return answer.users
    }

    static func findUser(_ name: String, _ session: Session) throws(Failure) -> ShownUser {
        guard let found = try listUsers(session.objectRequest(name), session).first else { throw .unexpected }
        return found
    }
}

extension ShownUser {
    fileprivate var json: JSON {
        let user = user ?? User()
        let keys = user.keys.map { key -> JSON in
            [
                "Key": .string(key.digits), "Note": .string(key.note), "AddedAt": key.added.dockerJSON,
                "ExpiresAt": key.expires.jsonUnlessZero,
            ]
        }
        let tokens = user.trust.map { trust -> JSON in
            [
                "Kind": .string(trust.kind.word), "Issuer": .string(trust.issuer), "Project": .string(trust.project),
                "Refs": .array(trust.refs.map(JSON.string)), "Environment": .string(trust.environment),
            ]
        }
        let signOn = user.signOn.map { signOn -> JSON in
            [
                "Issuer": .string(signOn.issuer), "ClientID": .string(signOn.provider?.clientID ?? ""),
                "Group": .string(signOn.group), "Subject": .string(signOn.subject),
                "LastLoginAt": signOn.lastLogin.jsonUnlessZero,
            ]
        }
        return [
            "ID": .string(user.id.description), "Name": .string(user.name), "CreatedAt": user.created.dockerJSON,
            "Suspended": .bool(user.isSuspended), "Permits": .array(user.permits.map { .object($0.json) }),
            "Keys": .array(keys),
            "Invitations": .array(user.invitations.map { ["ExpiresAt": $0.expires.dockerJSON] }),
            "Tokens": tokens ?? .null,
            "Service": .string(service), "SignOn": signOn ?? .null,
        ]
    }
}

extension Timestamp {
    var jsonUnlessZero: JSON { self == .zero ? .null : dockerJSON }
}

extension Session {
    var time: Timestamp { Timestamp(rawValue: UInt64(clamping: now)) }
}
