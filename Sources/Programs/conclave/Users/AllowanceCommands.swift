import CommandLine
import Model
import Store
import Text
import Wire

/// `conclave stack allow`, `disallow` and `allowances`.
enum AllowanceCommands {
    private static let flags: [Flag] = [
        .list("secret", nil, "secret", "Secret of another stack, or of none").offering([.secrets]),
        .list("config", nil, "config", "Config of another stack, or of none").offering([.configs]),
        .list("network", nil, "network", "Network of another stack, or bridge for the engine's own networks").offering([
            .networks
        ]),
        .list("volume", nil, "name", "Volume without the stack's prefix, or a shared one; a last * stands for any text")
            .offering([.volumes]),
        .list("bind", nil, "path", "Path of the hosts, exactly; with :ro only for reading").offering([.absolutePaths]),
        .list("port", nil, "port", "Published port, or a range such as 8000-8099"),
        .list("driver", nil, "name", "Driver or hook, which runs on the leader and reaches any address"),
        .list("subnet", nil, "range", "Range from which the stack's networks may choose their subnets"),
        .truth("certificates", nil, "Certificates of the cluster's authority, for the full names of its own services"),
        .list("certificate-name", nil, "name", "Further name in those certificates"),
        .truth("host-programs", nil, "Programs of the host, in a sandbox"),
        .truth("discover", nil, "A Docker socket that shows the names and labels of all stacks"),
        .truth("root", nil, "Everything, so that the stack's deployers are root on every node"),
    ]
    private static let stack = Argument("STACK", offering: [.stacks])

    static let allow: Verb = Verb(
        "allow", "Let the deployers of a stack use something outside it",
        discussion: """
            Let the deployers of a stack use something outside it, and print who can read more by that.

            A user with the role deploy may use only the stack's own objects, whose names begin with STACK_, and what the \
            stack is allowed. While a service of the stack has more than that, the stack is not confined, and its deployers \
            can only operate it. Administrators need no allowances.
            """,
        examples: [
            Example("conclave stack allow shop --network proxy --port 443", "Allow a shared network and a port"),
            Example("conclave stack allow shop --current", "Allow what runs now"),
        ],
        flags: flags + [.truth("current", nil, "What the stack's services use now, except the seeds of drivers")],
        arguments: [stack]
    ) { session throws(Failure) in
        var change = ChangeAllowances {
            ($0.stack, $0.addsCurrent) = (session.parsed.arguments[0], session.parsed.has("current"))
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
            Withdraw allowances of a stack. Nothing that runs is stopped; while a service still needs one, the stack's \
            deployers can only operate it.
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
        "allowances", "List what stacks are allowed, and whether they are confined",
        flags: [Flags.listFormat, Flags.full],
        arguments: [Argument("STACK", .any, offering: [.stacks])]
    ) { session throws(Failure) in
        var listing = Listing([
            .name(), .init("Confined", "CONFINED"), .init("Allowed", "ALLOWED", .cut(24)),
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
                ], cells: ["Confined": stack.obstacle.isEmpty ? "yes" : "no"])
        }
        try listing.showListing(session)
        return 0
    }

    private static func allowances(_ session: Session, mayBeNone: Bool) throws(Failure) -> [Allowance] {
        let all = AllowanceKind.all.flatMap { kind in
            kind.hasValue
                ? session.parsed.list(kind.word).map { Allowance(kind, $0) }
                : session.parsed.has(kind.word) ? [Allowance(kind)] : []
        }
        guard !all.isEmpty || mayBeNone else {
            throw Failure(.invalid, "no allowance is named", try: "\(session.parsed.path) --help")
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
