import CommandLine

/// Every command of `conclave`.
enum Tree {
    static let program: Verb = Verb(
        "conclave", "Keeps secrets for the services of a cluster of Linux hosts", firstSteps: firstSteps,
        flags: [
            .text(
                "host", "H", "string",
                """
                Daemon to connect to: the path of its control socket, or ssh://HOST; several managers, separated \
                by commas, are tried in turn
                """,
                defaultValue: "unix:///run/conclave/control.sock", variable: "CONCLAVE_HOST"
            ).offering([.absolutePaths]),
            .text(
                "context", nil, "name", "Name of the context to use, as saved by \"conclave login\"",
                variable: "CONCLAVE_CONTEXT"
            ).offering([.contexts]),
            .text("timeout", nil, "duration", "How long to wait for an answer", defaultValue: "30s"),
            .boolean("stale", nil, "Read this manager's own copy of the state, which may be out of date"),
        ],
        refused: ["version": "use conclave version", "v": "use conclave version"],
        topics: topics, refusedCommands: DockerHabits.program)

    private static let firstSteps = [
        Example("conclave swarm init", "Create a cluster on this host"),
        Example(
            "conclave stack secure -c compose.yml shop", "Move the passwords of a compose file into secrets, in a copy"),
        Example("conclave stack deploy --wait -c compose.secure.yml shop", "Run that copy as the stack shop"),
        Example("conclave status", "See whether all is well"),
    ]

    private static let topics: [Verb.Topic] = [
        .init(
            "run applications",
            [
                StackCommands.group, ServiceCommands.group, NetworkCommands.group, VolumeCommands.group,
                ImportCommands.group,
            ]),
        .init(
            "keep and rotate secrets",
            [
                SecretCommands.group, ConfigCommands.group, GrantCommands.group, AuthorityCommands.group,
                IssuerCommands.group,
            ]),
        .init(
            "watch the cluster",
            [
                StatusCommands.status, ProblemCommands.group, NotifyCommands.group, ConsoleCommand.command,
                EventsCommand.command, AuditCommands.command,
            ]),
        .init(
            "look into tasks",
            [
                DockerHabits.ps, LogsCommand.command, StatsCommand.command, DockerHabits.inspect, TaskCommands.group,
                ExecCommand.command, CopyCommand.command, PortForwardCommand.command,
            ]),
        .init(
            "set up hosts and backups",
            [SwarmCommands.group, ClusterCommands.group, NodeCommands.group, BackupCommands.group]),
        .init(
            "work in a team",
            [
                UserCommands.group, PermitCommands.group, LoginCommand.command, ContextCommands.group,
                ProxyCommand.command,
            ]),
        .init(
            "use on your own machine",
            [
                DevCommand.command, RunCommand.command, CompletionCommand.command, VersionCommand.command,
                DialCommand.command,
            ]),
    ]
}

/// Options that several commands share.
enum Flags {
    static let quiet = Flag.boolean("quiet", "q", "Show IDs only")
    static let full = Flag.boolean("no-trunc", nil, "Do not truncate the output")
    static let detach = Flag.boolean("detach", "d", "Do not wait until the tasks run")
    static let noOutput = Flag.boolean(
        "no-output", nil, "Leave out what programs, checks, hooks and drivers have printed, as for a public log")
    static let revision = Flag.number(
        "revision", nil, "Make the change only if the object is still at this revision, which inspect shows")
    static let dryRun = Flag.boolean(
        "dry-run", nil, "Only show what would change; exit with code 10 if anything would change")
    static let label = Flag.list("label", "l", "list", "Label, as key or key=value")

    static let labelChanges: [Flag] = [
        .list("label-add", nil, "list", "Add or change a label, as key=value"),
        .list("label-rm", nil, "list", "Remove a label by its key"),
    ]
    static let listFormat = Flag.text(
        "format", nil, "string",
        "Output format: \"table\", \"json\", or a Go template for each line, such as '{{.Name}}'"
    ).offering([.words(["table", "json"])])
    static let inspectFormat = Flag.text(
        "format", "f", "string", "Output format: \"json\", or a Go template for each object, such as '{{.ID}}'"
    ).offering([.words(["json"])])
    static let pretty = Flag.boolean("pretty", nil, "Show readable text instead of JSON")

    /// `--filter`, whose help lists its keys.
    ///
    /// - Parameter keys: each key, with the completions for its value.
    static func filter(_ keys: [String: [Offer]]) -> Flag {
        let help = "Show only objects that match KEY=VALUE; keys: \(keys.keys.sorted().joined(separator: ", "))"
        return Flag.list("filter", "f", "filter", help).offering([.fields(keys)])
    }
}
