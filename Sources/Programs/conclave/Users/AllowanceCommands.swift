import CommandLine
import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// `conclave stack allow`, `disallow` and `allowances`.
enum AllowanceCommands {
    private static let flags: [Flag] = [
        .list("secret", nil, "secret", "Name of a secret that does not belong to the stack").offering([.secrets]),
        .list("config", nil, "config", "Name of a config that does not belong to the stack").offering([.configs]),
        .list("network", nil, "network", "Name of another stack's network, or bridge for the engine's own networks")
            .offering([
                .networks
            ]),
        .list(
            "volume", nil, "name",
            "Name of a volume that is shared or lacks the stack's prefix; a trailing * matches any text"
        )
        .offering([.volumes]),
        .list(
            "bind", nil, "path", "Exact host path that may be bind-mounted; append :ro to allow only read-only mounts"
        ).offering([.absolutePaths]),
        .list(
            "alias", nil, "name",
            "Name with a dot or another stack's prefix that the stack may have on a shared network"),
        .list("port", nil, "port", "Port that may be published, or a range such as 8000-8099"),
        .list(
            "driver", nil, "name",
            "Name of a driver or hook; it runs on the leader, and can connect to any address outside other stacks' networks"
        ),
        .list(
            "subnet", nil, "range",
            "Range from which the stack's networks may choose their subnets, such as 10.20.0.0/16"),
        .boolean(
            "certificates", nil,
            "Certificates from the cluster's authority for the full names of the stack's own services"),
        .list("certificate-name", nil, "name", "Additional name that the stack's certificates may contain"),
        .list(
            "audience", nil, "audience",
            "Audience for which the stack's services and drivers may get identity tokens, such as vault"),
        .boolean("host-programs", nil, "Running host programs, in a sandbox"),
        .boolean("discover", nil, "A read-only Docker socket, which shows the names and labels of all stacks"),
        .boolean("root", nil, "Everything, which makes the stack's deployers root on every node"),
    ]
    private static let stack = Argument("STACK", offering: [.stacks])

    static let allow: Verb = Verb(
        "allow", "Allow a stack's deployers to use resources outside the stack",
        discussion: """
            Allow a stack's deployers to use resources outside the stack, and print who can read additional secrets as \
            a result.

            A user with the deploy role can use only the stack's own objects, whose names start with STACK_, and the \
            resources that you allow here. A stack that stays within these limits is called confined. While one of its \
            services uses anything else, its deployers have only the rights of the operate role. Administrators need \
            no allowances.

            Create a secret or config before you allow it. The allowance is for that object, and does not pass to a \
            later one of the same name.
            """,
        examples: [
            Example("conclave stack allow shop --network proxy --port 443", "Allow a shared network and a port"),
            Example("conclave stack allow shop --current", "Allow everything that the stack uses now"),
        ],
        flags: flags + [
            .boolean("current", nil, "Everything that the stack's services use now, except the seeds of drivers")
        ],
        arguments: [stack]
    ) { session throws(Failure) in
        var change = ChangeAllowances {
            $0.stack = session.parsed.arguments[0]
            $0.addsCurrent = session.parsed.has("current")
        }
        change.added = try allowances(session, mayBeNone: change.addsCurrent)
        let before = change.addsCurrent ? try listStacks([change.stack], session).flatMap(\.allowances) : []
        let reply = try session.askDaemon(.changeAllowances(change))
        session.print(change.stack)
        if change.addsCurrent {
            let new = try listStacks([change.stack], session).flatMap(\.allowances).filter { !before.contains($0) }
            session.printNote(new.isEmpty ? "Nothing more was allowed." : "Allowed: \(new.flags)")
        }
        ReaderCommands.showAdded(in: reply, session)
        return 0
    }

    static let disallow: Verb = Verb(
        "disallow", "Withdraw allowances of a stack",
        discussion: """
            Withdraw allowances of a stack. Running services are not stopped, but while one of them still needs a \
            withdrawn allowance, the stack's deployers have only the rights of the operate role. A driver that a \
            deployer has set under a withdrawn allowance stops running until an administrator accepts it.
            """,
        flags: flags, arguments: [stack]
    ) { session throws(Failure) in
        var change = ChangeAllowances { $0.stack = session.parsed.arguments[0] }
        change.removed = try allowances(session, mayBeNone: false)
        _ = try session.askDaemon(.changeAllowances(change))
        session.print(change.stack)
        return 0
    }

    static let list: Verb = Verb(
        "allowances", "List the allowances of stacks, and whether each stack stays within them",
        flags: [Flags.listFormat, Flags.full],
        arguments: [Argument("STACK", .any, offering: [.stacks])]
    ) { session throws(Failure) in
        var listing = Listing([
            .name(), .init("Confined", "CONFINED"), .init("Allowed", "ALLOWED", .below),
            .init("Note", "NOTE", .below),
        ])
        for stack in try listStacks(session.parsed.arguments, session) {
            listing.append(
                id: stack.name.printable,
                [
                    "Name": .string(stack.name.printable), "Confined": .bool(stack.obstacle.isEmpty),
                    "Allowed": .string(stack.allowances.flags.printable),
                    "Missing": .string(stack.missing.flags.printable),
                    "Note": .string(stack.obstacle.printable),
                ], cells: ["Confined": stack.obstacle.isEmpty ? "yes" : "no", "Note": note(on: stack).printable])
        }
        try listing.showListing(session)
        return 0
    }

    /// An allowance does not pass to an object that was created later, so it can be both listed and missing.
    static func note(on stack: ShownStack) -> String {
        let lapsed = stack.missing.filter { missing in stack.allowances.contains { $0.flag == missing.flag } }
        guard !lapsed.isEmpty else { return stack.obstacle }
        return "\(stack.obstacle); \(lapsed.flags) was allowed before that object was created, so allow it again"
    }

    private static func allowances(_ session: Session, mayBeNone: Bool) throws(Failure) -> [Allowance] {
        let all = AllowanceKind.all.flatMap { kind in
            kind.hasValue
                ? session.parsed.list(kind.word).map { Allowance(kind, $0) }
                : session.parsed.has(kind.word) ? [Allowance(kind)] : []
        }
        guard !all.isEmpty || mayBeNone else {
            throw Failure(.invalid, "no allowance was given", try: "\(session.parsed.path) --help")
        }
        return all
    }

    private static func listStacks(_ names: [String], _ session: Session) throws(Failure) -> [ShownStack] {
        guard case .stacks(let list)? = try session.askDaemon(.listStacks(ListObjects { $0.references = names })).result
        else {
            throw .unexpected
        }
        return list.stacks
    }
}
