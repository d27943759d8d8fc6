import CommandLine
import Meanings
import Model

/// `conclave service create`.
enum ServiceCreate {
    static let verb: Verb = Verb(
        "create", "Create a service",
        discussion: """
            Create a service.

            Each task runs IMAGE as a container or, with --process, the host program PROGRAM in a sandbox. The command \
            prints the service's ID and then shows progress until all tasks run. --detach skips the wait, and \
            --timeout limits it. Ctrl-C stops waiting but does not stop the service.

            A service restarts its program whenever the program exits. The tasks of a job (--mode replicated-job or \
            global-job) run until they have succeeded once, and the command waits for that. A job with --schedule runs \
            at those times instead, and the command prints the time of its next run.

            \(ReactionFlags.discussion)

            The values of --env, --mount and --hostname may contain placeholders, such as {{.Task.Slot}}, \
            {{.Node.Hostname}} and {{.Service.Name}}.
            """,
        examples: [
            Example(
                "conclave service create --name web --secret db nginx:latest",
                "Run a container that reads /run/secrets/db"
            ),
            Example("conclave service create --name web --process -- /usr/bin/app", "Run a host program"),
            Example(
                "conclave service create --name agent --mode global --process -- agent", "Run one task on every node"),
            Example(
                "conclave service create --name web -p 8080:80 nginx:latest",
                "Publish port 80 as port 8080 on every node"),
            Example("conclave service create --name tidy --schedule @daily app tidy", "Run a job every midnight"),
        ],
        flags: [
            .text("name", nil, "string", "Name of the service"),
            ModeFlags.mode,
            .number("replicas", nil, "Number of tasks (default 1)"),
            .boolean("process", nil, "Run a program that is installed on the host, in a sandbox, instead of an image"),
            .list(
                "secret", nil, "secret",
                "Secret to use: NAME, or source=,target=,env=,uid=,gid=,mode=,on-change=,verify=,timeout="
            ).offering(
                Offer.reference(to: .secrets)),
            .list(
                "config", nil, "config",
                "Config to use: NAME, or source=,target=,env=,uid=,gid=,mode=,on-change=,verify=,timeout="
            ).offering(
                Offer.reference(to: .configs)),
            IdentityFlag.flag,
            .list(
                "env", "e", "list", "Environment variable, as NAME=value; NAME alone copies it from your environment"),
            .list("env-file", nil, "list", "Read environment variables from a file of NAME=value lines").offering([
                .files
            ]), Flags.label,
            .list("container-label", nil, "list", "Label of the containers, as key or key=value"),
            .list(
                "constraint", nil, "list", "Placement constraint that a node must match, such as node.labels.zone==a"),
            .list(
                "placement-pref", nil, "pref",
                "Placement preference that spreads tasks over the values of a label, such as spread=node.labels.zone"),
            .list("mount", nil, "mount", "Attach a filesystem mount, such as type=bind,source=/a,target=/b,readonly")
                .offering([.mount]),
            .list("disposable", nil, "path", "Path in the container whose unnamed volume holds nothing to keep"),
            .list(
                "network", nil, "network",
                "Network to attach: NAME, name=NAME,alias=ALIAS, or one of none, host and bridge"
            ).offering([
                .networks, .builtInNetworks,
            ]),
            .list("ulimit", nil, "ulimit", "Ulimit, as NAME=SOFT[:HARD], such as nofile=1024:4096"),
            .list("group", nil, "list", "Additional Unix group for the tasks' user, by name or number"),
            .list("add-host", nil, "list", "Additional entry in /etc/hosts, as HOST:ADDRESS"), Flags.detach,
            Flags.noOutput,
            .boolean("quiet", "q", "Show no progress"), RegistryAuth.flag, RegistryAuth.secretFlag,
        ] + PortFlags.create + RuntimeFlags.create + SpecFlags.all, refused: RefusedFlags.create,
        arguments: [
            Argument("IMAGE|PROGRAM", offering: [.absolutePaths]), Argument("ARG", .rest, offering: [.absolutePaths]),
        ]
    ) { session throws(Failure) in
        var put = PutService()
        var spec = try spec(session)
        let tokens = try IdentityFlag.attachTokens(to: &spec, session)
        put.spec = spec
        warnOfLateOptions(session)
        FileReference.warnOfModes(in: ["secret", "config"], session)
        let id: ServiceID
        do throws(Failure) {
            id = try IdentityFlag.storing(tokens, session) { () throws(Failure) in
                ServiceID(bytes: try session.askDaemon(.putService(put)).id)
            }
        } catch {
            throw error.advising("another --name, or conclave service update", on: .conflict)
        }
        session.print(id)
        guard !session.parsed.has("detach") else { return 0 }
        return try Convergence.awaitConvergence(for: [id.description], session)
    }

    /// Warns that options after the program are passed to the program; not if the user wrote `--` before it.
    private static func warnOfLateOptions(_ session: Session) {
        let arguments = session.parsed.arguments
        guard session.parsed.beforeDashes > 0,
            let late = arguments.first(
                where: ["--secret", "--replicas", "--constraint", "--restart-condition"].contains)
        else { return }
        session.printWarning(
            "\(late) is passed to \(arguments[0]); put the options for conclave before \(arguments[0])")
    }

    static func spec(_ session: Session) throws(Failure) -> ServiceSpec {
        let parsed = session.parsed
        var spec = ServiceSpec()
        spec.name = parsed.text("name") ?? ""
        guard !spec.name.isEmpty else {
            throw Failure(.invalid, "name must be provided", try: "conclave service create --name NAME …")
        }
        spec.labels = session.labels(parsed.list("label"))
        SpecFlags.applyVolumePolicy(&spec.labels, session)
        try SpecFlags.applyDisposablePaths(&spec.labels, adding: "disposable", session)
        try ModeFlags.setMode(&spec, session)
        spec.task = try task(of: spec, session)
        try PortFlags.applyPortFlags(&spec, session)
        try UpdateFlags.applyUpdateFlags(&spec, session)
        return spec
    }

    private static func task(of spec: ServiceSpec, _ session: Session) throws(Failure) -> TaskSpec {
        let parsed = session.parsed
        var task = TaskSpec()
        var program = try program(session)
        if parsed.has("process") {
            guard !parsed.isGiven("container-label"), !parsed.isGiven("entrypoint") else {
                throw Failure(.invalid, "--container-label and --entrypoint are for images, not for --process")
            }
            program.command = Array(parsed.arguments.prefix(1))
        } else {
            var container = ContainerSpec()
            container.image = parsed.arguments.first ?? ""
            container.labels = session.labels(parsed.list("container-label"))
            task.container = container
            program.configs = program.configs.map(\.inContainer)
        }
        program.arguments = Array(parsed.arguments.dropFirst())
        task.program = program
        for text in parsed.list("network") { task.networks.append(try ProgramInputs.network(text)) }
        var placement = Placement()
        placement.constraints = parsed.list("constraint")
        for text in parsed.list("placement-pref") { placement.spread.append(try ProgramInputs.preference(text)) }
        if placement != Placement() { task.placement = placement }
        try SpecFlags.checkDockerAPI(against: session.labels(parsed.list("label")), session)
        try SpecFlags.apply(&task, session)
        try RegistryAuth.attachLogin(&task, of: spec, session)
        return task
    }

    private static func program(_ session: Session) throws(Failure) -> ProgramSpec {
        let parsed = session.parsed
        var program = ProgramSpec()
        let variables = try ProgramInputs.environment(
            files: parsed.list("env-file"), words: parsed.list("env"), warn: { session.printWarning($0) })
        program.environment = ProgramInputs.keepingOwnTemplates(variables, session)
        program.secrets = try FileReference.parseAll(parsed.list("secret"), kind: "secret").map(\.secret)
        program.configs = try FileReference.parseAll(parsed.list("config"), kind: "config").map(\.config)
        program.groups = parsed.list("group")
        for text in parsed.list("mount") { program.mounts.append(try MountInput.parseMount(text)) }
        for text in parsed.list("ulimit") { program.ulimits.append(try ProgramInputs.ulimit(text)) }
        for text in parsed.list("add-host") { program.hosts.append(try ProgramInputs.host(text)) }
        return program
    }
}
