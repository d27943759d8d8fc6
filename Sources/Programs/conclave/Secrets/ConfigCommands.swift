import Bytes
import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave config`.
enum ConfigCommands {
    static let group: Verb = Verb(
        "config", "Manage configs",
        discussion: """
            Manage configs.

            A config is a named file whose content, unlike a secret's, can be read back with "config inspect". By \
            default a container finds a config at /NAME, and a host program finds it at /run/configs/NAME.
            """,
        commands: ([create, inspect, list, remove, update] + VersionCommands(kind: "config").all).sorted {
            $0.name < $1.name
        })

    private static let create: Verb = Verb(
        "create", "Create a config from a file or standard input",
        flags: [Flags.label, RolloutFlags.keep, TemplateFlag.flag] + RolloutFlags.version, refused: RefusedFlags.value,
        arguments: [Argument("CONFIG"), Argument("FILE|-", offering: [.files])]
    ) { session throws(Failure) in
        var spec = ConfigSpec {
            $0.name = session.parsed.arguments[0]
            $0.labels = session.labels(session.parsed.list("label"))
        }
        spec.keep = try RolloutFlags.keptVersions(session) ?? 0
        spec.templating = TemplateFlag.driver(session)
        var put = PutConfig()
        put.spec = spec
        put.change = try RolloutFlags.versionChange(session)
        put.data = try ValueInput.config(session.parsed.arguments[1])
        session.print(ConfigID(bytes: try session.askDaemon(.putConfig(put)).id))
        return 0
    }

    private static let update: Verb = Verb(
        "update", "Change a config's data or settings",
        discussion: """
            Change a config's data or settings.

            New data becomes a new version, which a rollout delivers to the running tasks, as with "secret update". \
            Without FILE or "-", only settings change.
            """,
        examples: [Example("conclave config update --wait site site.conf", "Store new data, and follow its rollout")],
        flags: RolloutFlags.update, refused: TemplateFlag.refusedInUpdate,
        arguments: [Argument("CONFIG", offering: [.configs]), Argument("FILE|-", .optional, offering: [.files])]
    ) { session throws(Failure) in
        let parsed = session.parsed
        session.warnOfStackLabel()
        var replace = ReplaceConfig {
            $0.reference = parsed.arguments[0]
            $0.expected = Index(parsed.number("revision") ?? 0)
            $0.labelsAdded = session.labels(parsed.list("label-add"))
            $0.labelsRemoved = parsed.list("label-rm")
        }
        replace.keep = try RolloutFlags.keptVersions(session)
        replace.change = try RolloutFlags.versionChange(session)
        if parsed.arguments.count > 1 {
            replace.data = try ValueInput.config(parsed.arguments[1])
        } else if RolloutFlags.expectsVersion(session) {
            throw Failure(.invalid, "there is nothing to roll out", try: "a file, or \"-\" for standard input")
        }
        return try session.changeVersion(
            of: replace.reference, by: PreviewChange { $0.config = replace }, hasContent: !replace.data.isEmpty)
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List configs",
        flags: [Flags.filter(["id": [], "label": [], "name": [.configs]]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        guard case .configs(let answer)? = try session.askDaemon(.listConfigs(try session.filteredListRequest())).result
        else {
            throw .unexpected
        }
        var listing = Listing([
            .id, .name(), .init("Version", "VERSION"), .init("Tasks", "TASKS"), .init("Rollout", "ROLLOUT"),
            .init("Expires", "EXPIRES"), .init("CreatedAt", "CREATED"), .init("UpdatedAt", "UPDATED"),
        ])
        for shown in answer.configs {
            let config = shown.config ?? Config()
            listing.append(
                id: config.id.description,
                [
                    "ID": .string(config.id.description), "Name": .string(config.spec?.name ?? ""),
                    "CreatedAt": .string(session.ago(config.meta?.created ?? .zero)),
                    "UpdatedAt": .string(session.ago(config.meta?.updated ?? .zero)),
                    "Labels": .string(Showing.line(config.spec?.labels.pairs ?? [])),
                    "Services": .string(shown.services.joined(separator: ",")), "Version": .string("v\(shown.current)"),
                    "Tasks": .string(shown.using == 0 ? "" : "\(shown.holding)/\(shown.using)"),
                    "Rollout": .string(shown.rollout.word),
                    "Expires": .string(session.expiry(of: config[version: config.completed])),
                ], meta: config.meta, cells: session.shortened(config.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show configs in detail, with their data",
        flags: [Flags.inspectFormat, Flags.pretty], arguments: [Argument("CONFIG", .several, offering: [.configs])]
    ) { session throws(Failure) in
        // `--pretty` shows text data as it is, and other data by its size.
        var texts: [String: String] = [:]
        return try session.inspect(
            session.parsed.arguments, pretty: { pretty($0, texts[$0.text]) }
        ) { (reference) throws(Failure) in
            let shown = try findConfig(reference, session)
            let data = shown.config?.data ?? Bytes()
            let json = try Showing.selecting(
                try VersionReference(reference), of: shown.config ?? Config(), in: shown.dockerJSON)
            texts[json.text] = data.text ?? "(\(data.count) bytes that are not text)"
            return json
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove configs", arguments: [Argument("CONFIG", .several, offering: [.configs])]
    ) { session throws(Failure) in
        let limit = try session.removalLimit()
        return session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            try session.removeWhenUnused(.deleteConfig(.named(reference)), until: limit)
            session.print(reference)
        }
    }

    static func findConfig(_ reference: String, _ session: Session) throws(Failure) -> ShownConfig {
        guard case .configs(let list)? = try session.askDaemon(.listConfigs(session.objectRequest(reference))).result,
            let shown = list.configs.first
        else { throw .unexpected }
        return shown
    }

    // MARK: - Showing

    private static func pretty(_ object: JSON, _ data: String?) -> String {
        var lines = Showing.lines(of: [
            "ID": object["ID"], "Name": object["Spec"]?["Name"], "Created at": object["CreatedAt"],
            "Updated at": object["UpdatedAt"],
        ])
        if let driver = object["Spec"]?["Templating"]?["Name"]?.string { lines.append(("Templating", driver)) }
        let head = Showing.block(lines + Showing.selectedVersion(in: object))
        return head + Showing.pretty(labels: object["Spec"]?["Labels"]) + "Data:\n"
            + (data ?? "").printableText + "\n"
    }
}
