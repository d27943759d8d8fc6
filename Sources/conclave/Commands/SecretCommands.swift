import CommandLine
import DockerJSON
import Glibc
import Model
import Text
import Wire

/// `conclave secret`.
enum SecretCommands {
    static let group: Verb = Verb(
        "secret", "Manage secrets",
        discussion: """
            Manage secrets.

            A secret has a name and numbered versions of its value. A task reads the value from a file in /run/secrets, which exists \
            only in memory. No command takes a value as an argument or prints one.
            """,
        commands: [create, inspect, list, remove, update], refusedCommands: DockerHabits.secret)

    private static let create: Verb = Verb(
        "create", "Create a secret from a file or standard input",
        discussion: """
            Create a secret from a file or standard input.

            Without FILE, or with "-", the value is read from standard input; on a terminal the command prompts for it \
            without showing what you type. The value is stored byte for byte, including a trailing newline. The command \
            prints the secret's ID.
            """,
        examples: [
            Example("conclave secret create db-password password.txt", "Read the value from a file"),
            Example("pass show db | conclave secret create db-password -", "Read the value from another program"),
        ],
        flags: [
            Flags.label, .number("keep", nil, "Number of versions to keep (default 10)"),
        ],
        refused: RefusedFlags.value, arguments: [Argument("SECRET"), Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let arguments = session.parsed.arguments
        var spec = SecretSpec()
        spec.name = arguments[0]
        spec.labels = session.labels(session.parsed.list("label"))
        spec.keep = UInt32(clamping: session.parsed.number("keep") ?? 0)
        var put = PutSecret()
        put.spec = spec
        put.value = try ValueInput.secret(arguments.count > 1 ? arguments[1] : "-", isNew: true)
        do throws(Failure) {
            session.print(SecretID(bytes: try session.askDaemon(.putSecret(put)).id))
        } catch {
            throw error.advising("conclave secret update \(spec.name), to change its value", on: .conflict)
        }
        return 0
    }

    private static let update: Verb = Verb(
        "update", "Change a secret's value or labels",
        discussion: """
            Change a secret's value or labels.

            Each new value becomes a new version of the secret. Running tasks get the new value at once, at the same \
            path, and are not restarted.

            Without FILE the value is read from standard input, as with "secret create". With --label-add or --label-rm, \
            the secret's value changes only if FILE or "-" is given.
            """,
        examples: [
            Example("pass show db | conclave secret update db-password -", "Store a new value"),
            Example("conclave secret update --label-add env=prod db-password", "Change only a label"),
        ],
        flags: [
            .list("label-add", nil, "list", "Add or change a label, as key=value"),
            .list("label-rm", nil, "list", "Remove a label by its key"), Flags.revision,
        ],
        arguments: [Argument("SECRET", offering: [.secrets]), Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let arguments = session.parsed.arguments
        var replace = ReplaceSecret()
        replace.reference = arguments[0]
        replace.expected = Index(session.parsed.number("revision") ?? 0)
        replace.labelsAdded = session.labels(session.parsed.list("label-add"))
        replace.labelsRemoved = session.parsed.list("label-rm")
        if arguments.count > 1 {
            replace.value = try ValueInput.secret(arguments[1], isNew: true)
        } else if replace.labelsAdded.isEmpty, replace.labelsRemoved.isEmpty {
            // The name is checked first, so that the user does not type a value twice in vain.
            if Output.isTerminal(STDIN_FILENO) { _ = try findSecret(arguments[0], session) }
            replace.value = try ValueInput.secret("-", isNew: true)
        }
        let reply = try session.askDaemon(.replaceSecret(replace))
        session.print(arguments[0])
        if replace.value == nil, ValueInput.isPiped {
            session.printNote("only labels were changed; add \"-\" to read a new value from standard input")
        }
        if replace.value != nil {
            session.printNote(
                """
                version \(reply.version): running tasks get the new value in place; a program that read the file at its \
                start still has the old value
                """)
        }
        return 0
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List secrets",
        discussion: """
            List secrets.

            TASKS shows how many running tasks have a secret's current version, out of all running tasks that use the \
            secret.
            """,
        flags: [Flags.filter(["id": [], "label": [], "name": [.secrets]]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(try session.filteredListRequest())).result
        else {
            throw .unexpected
        }
        var listing = Listing([
            .id, .name(), .init("Driver", "DRIVER"), .init("Version", "VERSION"),
            .init("Tasks", "TASKS"), .init("CreatedAt", "CREATED"), .init("UpdatedAt", "UPDATED"),
        ])
        for shown in answer.secrets {
            let secret = shown.secret ?? Secret()
            listing.append(
                id: secret.id.description,
                [
                    "ID": .string(secret.id.description), "Name": .string(secret.spec?.name ?? ""),
                    "Driver": .string(secret.spec?.driver?.name ?? ""), "Version": .string("v\(shown.current)"),
                    "Tasks": .string(shown.using == 0 ? "" : "\(shown.holding)/\(shown.using)"),
                    "CreatedAt": .string(session.ago(secret.meta?.created ?? .zero)),
                    "UpdatedAt": .string(session.ago(secret.meta?.updated ?? .zero)),
                    "Labels": .string(Showing.line(secret.spec?.labels.pairs ?? [])),
                    "Services": .string(shown.services.joined(separator: ",")),
                    "CurrentVersion": JSON(shown.current), "TasksCurrent": JSON(shown.holding),
                    "TasksTotal": JSON(shown.using),
                ], meta: secret.meta, cells: session.shortened(secret.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show secrets in detail, without their values",
        flags: [Flags.inspectFormat, Flags.pretty], arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments, pretty: pretty) { (reference) throws(Failure) in
            try findSecret(reference, session).dockerJSON
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove secrets",
        discussion: """
            Remove secrets.

            A secret can't be removed while a service uses it. If only the tasks of removed services still use the \
            secret, the command waits for those tasks to end, for at most --timeout.

            Each manager then replaces its log key, so that nothing on its disk opens the value. The command waits up to \
            5 seconds for that, and names the managers that have not done it yet.
            """,
        examples: [Example("conclave secret rm db-password", "Remove a secret with all its versions")],
        flags: [.truth("detach", "d", "Do not wait until the managers have erased the values from their disks")],
        arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        let limit = try session.removalLimit()
        var removed = Index.zero
        defer { session.awaitPurge(through: removed) }
        return session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            removed = max(removed, try session.removeWhenUnused(.deleteSecret(.named(reference)), until: limit))
            session.print(reference)
        }
    }

    static func findSecret(_ reference: String, _ session: Session) throws(Failure) -> ShownSecret {
        guard case .secrets(let list)? = try session.askDaemon(.listSecrets(session.objectRequest(reference))).result,
            let shown = list.secrets.first
        else { throw .unexpected }
        return shown
    }

    // MARK: - Showing

    private static func pretty(_ object: JSON) -> String {
        let spec = object["Spec"] ?? .null
        return Showing.block([
            ("ID", object["ID"]?.string ?? ""), ("Name", spec["Name"]?.string ?? ""),
            ("Driver", spec["Driver"]?["Name"]?.string ?? ""), ("Created at", object["CreatedAt"]?.string ?? ""),
            ("Updated at", object["UpdatedAt"]?.string ?? ""),
            (
                "Version",
                "v\(object["CurrentVersion"]?.integer ?? 0), revision \(object["Version"]?["Index"]?.integer ?? 0)"
            ),
            (
                "Held by",
                "\(object["HeldBy"]?["Current"]?.integer ?? 0) of \(object["HeldBy"]?["Tasks"]?.integer ?? 0) tasks"
            ),
            ("Services", (object["Services"]?.array ?? []).compactMap(\.string).joined(separator: ", ")),
        ]) + Showing.pretty(labels: spec["Labels"])
    }
}
