import Bytes
import CommandLine
import DockerJSON
import Glibc
import Meanings
import Model
import Text
import Wire

/// `conclave secret`.
enum SecretCommands {
    static let group: Verb = Verb(
        "secret", "Manage secrets",
        discussion: """
            Manage secrets.

            A secret has a name and numbered versions of its value. A task reads the value from a file in \
            /run/secrets, which exists only in memory. No command accepts a value as an argument or prints one.
            """,
        commands: ([
            CredentialCommands.check, CredentialCommands.retire, create, inspect, list, SecretRemoval.command,
            RotateCommand.command, update, ReaderCommands.whoCan, SecretReportCommand.command,
        ]
            + VersionCommands(kind: "secret").all).sorted {
                $0.name < $1.name
            }, refusedCommands: DockerHabits.secret)

    private static let create: Verb = Verb(
        "create", "Create a secret from a file or standard input",
        discussion: """
            Create a secret from a file or standard input.

            Without FILE, or with "-", the value is read from standard input; on a terminal the command prompts for it \
            without showing what you type. The value is stored byte for byte, including a trailing newline. The \
            command prints the secret's ID.

            With --driver, a program on the managers supplies the values. The command waits for the first one; if the \
            program fails, the command shows its message and creates nothing. With --driver or --generate, rollout \
            options are stored with the secret, and apply to scheduled rotations and to "secret rotate".
            """,
        examples: [
            Example("conclave secret create db-password password.txt", "Read the value from a file"),
            Example(
                "conclave secret create --from-command 'pass show db' db-password",
                "Read the value from another program"),
            Example(
                "conclave secret create --generate password:32 db-password",
                "Let a manager generate a value that nobody sees"),
            Example(
                "conclave secret create --generate hex:32 --rotate-every 30d session-key",
                "Generate a value, and replace it every 30 days"),
        ],
        flags: [
            Flags.label, KeyFlag.flag, RolloutFlags.keep, RolloutFlags.generate, RolloutFlags.hook,
            .boolean("or-update", nil, "If the secret already exists, update its value as \"secret update\" does"),
            RolloutFlags.force, RolloutFlags.wait, Flags.noOutput, CommandValues.flag, TemplateFlag.flag,
        ] + RolloutFlags.version + RotationFlags.create + RolloutFlags.pace + [RotateCommand.detach],
        arguments: [Argument("SECRET"), Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let arguments = session.parsed.arguments
        var spec = SecretSpec()
        spec.name = arguments[0]
        spec.labels = session.labels(session.parsed.list("label"))
        KeyFlag.addMark(to: &spec.labels, session)
        spec.keep = try RolloutFlags.keptVersions(session) ?? 0
        spec.hook = session.parsed.text("hook") ?? ""
        spec.templating = TemplateFlag.driver(session)
        try RotationFlags.applyFlags(to: &spec, storesPace: true, session)
        guard
            spec.driver != nil || session.parsed.isGiven("generate")
                || spec.rotation?.rollout == nil && spec.rotation?.isScheduled != true
        else {
            throw Failure(.invalid, "only a secret with --generate or --driver can be rotated by the cluster")
        }
        var put = PutSecret { $0.spec = spec }
        put.change = try RolloutFlags.versionChange(session)
        if spec.driver == nil { put.value = try newValue(session) }
        // A refused creation would be a warning in every manager's log, and a record in the audit trail.
        if session.parsed.has("or-update"), let old = try secret(named: spec.name, session) {
            return try updateExisting(old, put, session)
        }
        let reply: Reply
        do throws(Failure) {
            reply = try session.askDaemon(.putSecret(put))
        } catch  where error.code == .conflict && session.parsed.has("or-update") {
            return try updateExisting(findSecret(spec.name, session), put, session)
        } catch {
            throw error.advising("conclave secret update \(spec.name), to change its value", on: .conflict)
        }
        if spec.driver != nil, !session.parsed.has("detach") {
            _ = try RotationWatch(session: session).awaitSetUp(of: spec.name, replacing: nil)
        }
        session.print(SecretID(bytes: reply.id))
        // A service that is created next must find its credential.
        return reply.rolloutID == .none ? 0 : try RolloutWatch.followRollout(reply.rolloutID, isQuiet: true, session)
    }

    private static func secret(named name: String, _ session: Session) throws(Failure) -> ShownSecret? {
        do throws(Failure) {
            let found = try findSecret(name, session)
            return found.secret?.name == name ? found : nil
        } catch  where error.code == .notFound || error.code == .invalid {
            return nil
        } catch {
            throw error
        }
    }

    /// `create --or-update` for a secret that exists.
    private static func updateExisting(_ old: ShownSecret, _ put: PutSecret, _ session: Session) throws(Failure)
        -> Int32
    {
        var replace = try settingsRequest(session)
        replace.value = put.value
        replace.change = put.change
        replace.labelsAdded = put.spec?.labels ?? [:]
        try TemplateFlag.checkUnchanged(old.secret?.spec, session)
        if let rotation = try RotationUpdate(of: replace.reference, session) {
            rotation.addSettings(to: &replace)
            if rotation.hasDriver {
                return try rotation.changeDriver(by: replace, printing: "\(old.secret?.id ?? .none)")
            }
        }
        // A script that runs again must not rotate the value each time.
        guard put.value == nil, old.secret?[version: old.current]?.recipe == put.change?.recipe else {
            let reply = try session.askDaemon(.replaceSecret(replace))
            session.print(SecretID(bytes: reply.id))
            return try session.reportRollout(
                reply, of: "version \(reply.version)", kind: "secret", name: replace.reference)
        }
        replace.change?.recipe = ""
        if hasSettings(session) { _ = try session.askDaemon(.replaceSecret(replace)) }
        session.print(old.secret?.id ?? .none)
        session.printNote("the generated value is kept; \"conclave secret update --generate\" creates a new one")
        return 0
    }

    private static func hasSettings(_ session: Session) -> Bool {
        ["label", "label-add", "label-rm", "key", "keep", "hook", "note", "expires"].contains(
            where: session.parsed.isGiven)
            || RotationFlags.areGiven(session)
    }

    /// The value from the file or standard input; `nil`: a manager generates it.
    private static func newValue(_ session: Session) throws(Failure) -> SecretBox? {
        let path = session.parsed.arguments.dropFirst().first
        let output = try CommandValues.outputOfFlag(session)
        guard session.parsed.isGiven("generate") else {
            let value = if let output { output } else { try ValueInput.secret(path ?? "-", isNew: true) }
            session.noteStrayBytes(in: value, of: session.parsed.arguments[0])
            return value
        }
        guard path == nil else { throw Failure(.invalid, "a value can be given or generated, not both") }
        return nil
    }

    private static func settingsRequest(_ session: Session) throws(Failure) -> ReplaceSecret {
        let parsed = session.parsed
        let keep = try RolloutFlags.keptVersions(session)
        session.warnOfStackLabel()
        var request = ReplaceSecret {
            $0.reference = parsed.arguments[0]
            $0.expected = Index(parsed.number("revision") ?? 0)
            $0.labelsAdded = session.labels(parsed.list("label-add"))
            $0.labelsRemoved = parsed.list("label-rm")
            $0.keep = keep
            $0.hook = parsed.text("hook")
        }
        try KeyFlag.addChange(to: &request, session)
        return request
    }

    private static let update: Verb = Verb(
        "update", "Change a secret's value or settings",
        discussion: """
            Change a secret's value or settings.

            A new value becomes a new version, which a rollout delivers to the running tasks. They get it at the same \
            path, without a restart unless their service asks for one. If tasks fail, the version is rolled back. \
            Storing the same value again changes nothing.

            Without FILE the value is read from standard input, as with "secret create". If you pass an option that \
            changes a setting (labels, --key, --keep, --hook, --note, --expires), the value changes only if you also give \
            FILE, "-", --from-command or --generate.

            With --rotate-every, or for a secret with a driver, rollout options are stored for future rotations. New \
            driver options or seeds are tested at once, and reverted if they fail. --driver "" removes the driver.

            With --file, several secrets and configs change together. The file has the keys "secrets" and "configs", \
            each with entries of the form NAME: PATH, NAME: {from-command: COMMAND}, or NAME: {generate: RECIPE}.
            """,
        examples: [
            Example("pass show db | conclave secret update db-password -", "Store a new value"),
            Example(
                "conclave secret update --generate password --canary 1 --wait db-password",
                "Try a new value on one task first"),
            Example("conclave secret update -f set.yaml", "Change a certificate and its key together"),
            Example("conclave secret update --label-add env=prod db-password", "Change only a label"),
        ],
        flags: [
            SetUpdate.flag, CommandValues.flag, CommandValues.allowFlag, RolloutFlags.generate, RolloutFlags.hook,
            KeyFlag.flag,
        ] + RolloutFlags.update + RotationFlags.update + [RolloutFlags.leaked, RotateCommand.detach],
        refused: TemplateFlag.refusedInUpdate,
        arguments: [
            Argument("SECRET", .optional, offering: [.secrets]), Argument("FILE|-", .optional, offering: [.files]),
        ]
    ) { session throws(Failure) in
        let parsed = session.parsed
        if let path = parsed.text("file") { return try SetUpdate.updateSet(from: path, session) }
        guard let name = parsed.arguments.first else {
            throw Failure(
                .invalid, "'\(parsed.path)' requires a secret's name, or --file", try: "\(parsed.path) --help")
        }
        var replace = try settingsRequest(session)
        replace.change = try RolloutFlags.versionChange(session)
        let rotation = try RotationUpdate(of: name, session)
        rotation?.addSettings(to: &replace)
        if let rotation, rotation.hasDriver { return try rotation.changeDriver(by: replace, printing: name) }
        let hasValue =
            parsed.arguments.count > 1 || parsed.isGiven("generate") || !hasSettings(session)
            || RolloutFlags.expectsVersion(session) && rotation?.storesPace != true || parsed.isGiven("from-command")
        if hasValue {
            // The name is checked first, so that the user does not type a value twice in vain.
            if parsed.arguments.count == 1, Output.isTerminal(STDIN_FILENO) { _ = try findSecret(name, session) }
            if parsed.isGiven("generate"), parsed.text("hook") ?? "" == "" {
                try findSecret(name, session).confirmGeneration(session)
            }
            replace.value = try newValue(session)
        } else if ValueInput.isPiped {
            session.printNote("only settings are changed; add \"-\" to read a new value from standard input")
        }
        return try session.changeVersion(of: name, by: PreviewChange { $0.secret = replace }, hasContent: hasValue)
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List secrets",
        discussion: """
            List secrets.

            TASKS shows how many running tasks have a secret's current version, out of all running tasks that use the \
            secret. The filter node=NODE lists the secrets that a node ever held. For a secret that the cluster \
            rotates, ROTATED and NEXT show the last and the next rotation. A driver's first value counts as one here, \
            and so does a run that found the same value; secret report shows when the value changed.
            """,
        flags: [
            Flags.filter(["id": [], "label": [], "name": [.secrets], "node": [.nodes]]), Flags.listFormat, Flags.full,
            Flags.quiet,
        ]
    ) { session throws(Failure) in
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(try session.filteredListRequest())).result
        else {
            throw .unexpected
        }
        let rotated = answer.secrets.compactMap(\.secret).filter { $0.rotation != nil }
        let heads = Dictionary(rotated.map { ($0.name, $0) }) { first, _ in first }
        let times: [Listing.Column] =
            rotated.isEmpty ? [] : [.init("LastRotation", "ROTATED"), .init("NextRotation", "NEXT")]
        var listing = Listing(
            [
                .id, .name(), .init("Driver", "DRIVER"), .init("Version", "VERSION"),
                .init("Tasks", "TASKS"), .init("Rollout", "ROLLOUT"), .init("Expires", "EXPIRES"),
                .init("CreatedAt", "CREATED", rotated.isEmpty ? .ordinary : .dispensable),
                .init("UpdatedAt", "UPDATED", rotated.isEmpty ? .ordinary : .dispensable),
            ] + times)
        for shown in answer.secrets {
            let secret = shown.secret ?? Secret()
            let head = heads[secret.head] ?? secret
            listing.append(
                id: secret.id.description,
                [
                    "ID": .string(secret.id.description), "Name": .string(secret.spec?.name ?? ""),
                    "Driver": .string(head.driverName), "Version": .string("v\(shown.current)"),
                    "Tasks": .string(shown.using == 0 ? "" : "\(shown.holding)/\(shown.using)"),
                    "CreatedAt": .string(session.ago(secret.meta?.created ?? .zero)),
                    "UpdatedAt": .string(session.ago(secret.meta?.updated ?? .zero)),
                    "Labels": .string(Showing.line(secret.spec?.labels.pairs ?? [])),
                    "Services": .string(shown.services.joined(separator: ",")),
                    "CurrentVersion": JSON(shown.current), "TasksCurrent": JSON(shown.holding),
                    "TasksTotal": JSON(shown.using), "Rollout": .string(shown.rollout.word),
                    "Expires": .string(session.expiry(of: secret[version: secret.completed])),
                    "LastRotation": .string(head.lastRotation.map { session.ago($0) } ?? ""),
                    "LastRotationTime": (head.lastRotation ?? .zero).dockerJSON,
                    "NextRotation": .string(nextRotationText(of: head, session)),
                    "NextRotationTime": (head.nextRotation ?? .zero).dockerJSON,
                ], meta: secret.meta, cells: session.shortened(secret.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show secrets in detail, without their values",
        examples: [Example("conclave secret inspect db-password@3", "Show version 3")],
        flags: [Flags.inspectFormat, Flags.pretty], arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments, pretty: pretty) { (reference) throws(Failure) in
            let reference = try VersionReference(reference)
            let shown = try findSecret(reference.name, session)
            return try Showing.selecting(reference, of: shown.secret ?? Secret(), in: shown.dockerJSON)
        }
    }

    static func findSecret(_ reference: String, _ session: Session) throws(Failure) -> ShownSecret {
        guard case .secrets(let list)? = try session.askDaemon(.listSecrets(session.objectRequest(reference))).result,
            let shown = list.secrets.first
        else { throw .unexpected }
        return shown
    }

    // MARK: - Showing

    private static func nextRotationText(of secret: Secret, _ session: Session) -> String {
        guard let next = secret.nextRotation else { return "" }
        if secret.rotation?.isServerStopped == true { return "server stopped" }
        if secret.isRotationOverdue(at: Timestamp(rawValue: UInt64(clamping: session.now))) { return "overdue" }
        return secret.rotation?.error.isEmpty == false
            ? "failing" : Moments.timestamp(Int64(clamping: Timestamp(seconds: next.seconds).rawValue))
    }

    /// The lines about hooks and rotations, except for empty ones.
    private static func rotationLines(_ object: JSON) -> [(String, String)] {
        let spec = object["Spec"] ?? .null
        let status = object["Rotation"] ?? .null
        let seeded = (object["SeedOf"]?.array ?? []).compactMap(\.string).joined(separator: ", ")
        let reached = (object["Reaches"]?.object?.keys ?? []).map {
            "\($0) is service \(object["Reaches"]?[$0]?.string ?? "")"
        }.joined(separator: ", ")
        let valid = (object["Versions"]?.array ?? []).filter { $0["Credential"]?.string == "prepared" }
        let handles = valid.compactMap { version in
            version["Handle"]?.string.flatMap { $0.isEmpty ? nil : "\($0) (v\(version["Number"]?.integer ?? 0))" }
        }.joined(separator: ", ")
        let lines: [(String, JSON?)] = [
            ("Hook", spec["Hook"]), ("Member of", object["MemberOf"]), ("Seed of", .string(seeded)),
            ("Schedule", spec["Rotation"]?["Schedule"]), ("Rotated at", status["LastAt"]),
            ("Next at", status["NextAt"]),
            ("Reaches", .string(reached)), ("Logins", .string(handles)), ("Last check", object["Check"]?["Err"]),
            ("Failure", status["Err"]), ("Warning", status["Warning"]),
        ]
        return lines.map { ($0, $1?.string ?? "") }.filter { !$0.1.isEmpty }
    }

    private static func pretty(_ object: JSON) -> String {
        let spec = object["Spec"] ?? .null
        func number(_ value: JSON?) -> String { String(value?.integer ?? 0) }
        var lines = Showing.lines(of: [
            "ID": object["ID"], "Name": spec["Name"], "Driver": spec["Driver"]?["Name"],
            "Created at": object["CreatedAt"], "Updated at": object["UpdatedAt"],
        ])
        if let kind = spec["Labels"]?[ApplicationKey.label]?.string { lines.append(("Kind", "\(kind) key")) }
        let revision = object["Version"]?["Index"]
        let holders = object["HeldBy"]
        lines.append(("Version", "v\(number(object["CurrentVersion"])), revision \(number(revision))"))
        lines.append(("Held by", "\(number(holders?["Current"])) of \(number(holders?["Tasks"])) tasks"))
        lines.append(("Services", (object["Services"]?.array ?? []).compactMap(\.string).joined(separator: ", ")))
        return Showing.block(lines + rotationLines(object) + Showing.selectedVersion(in: object))
            + Showing.pretty(labels: spec["Labels"])
    }
}
