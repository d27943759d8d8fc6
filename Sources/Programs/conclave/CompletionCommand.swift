import Client
import CommandLine
import Glibc
import Meanings
import Model

/// `conclave completion`, and the answers that its scripts ask for.
enum CompletionCommand {
    static let command: Verb = Verb(
        "completion", "Print a completion script, or the manual page",
        discussion: """
            Print a completion script for a shell, or the manual page.

            The script completes commands, options and their values. On a manager it also completes the names of \
            services, tasks, secrets, configs, nodes, networks and stacks.
            """,
        examples: [
            Example("source <(conclave completion bash)", "For bash; put this line into ~/.bashrc"),
            Example("source <(conclave completion zsh)", "For zsh; put this line into ~/.zshrc"),
            Example("conclave completion fish > ~/.config/fish/completions/conclave.fish", "For fish"),
            Example("conclave completion man | man -l -", "Read the manual page"),
        ],
        arguments: [Argument("bash|zsh|fish|man", offering: [.words(Verb.supportFiles)])]
    ) { session throws(Failure) in
        let name = session.parsed.arguments[0]
        guard let text = Tree.program.supportFile(name) else {
            throw Failure(.invalid, "unknown shell \(name)", try: "bash, zsh, fish or man")
        }
        session.printText(text)
        return 0
    }

    /// Seconds that a shell waits for a daemon that does not answer.
    private static let timeout: UInt32 = 2

    /// Answers a completion script. If the daemon fails, no names are offered, and no error disturbs the typed line.
    static func complete(_ words: [String], environment: (String) -> String?) {
        signal(SIGALRM) { _ in _exit(0) }
        alarm(timeout)
        let completion = Tree.program.complete(words) { kind, options in
            let host = ["host", "context"].flatMap { name in options[name]?.last.map { ["--\(name)", $0] } ?? [] }

            guard
                case .run(let parsed)? = try? Tree.program.parse(
                    host + ["version"], environment: environment)
            else { return [] }
            let session = Session(parsed)
            // Names are useful even without a leader, but only administrators may read a manager's own copy.
            session.isStale = session.contextName == nil
            return (try? ObjectKind(rawValue: kind)?.names(session)) ?? []
        }
        Output.writeText(completion.text, to: STDOUT_FILENO)
    }
}

/// The kinds of named objects in a cluster.
enum ObjectKind: String {
    case service, task, secret, config, node, network, stack, grant, volume, user, context

    /// The names of all objects of this kind, as commands take them.
    fileprivate func names(_ session: Session) throws(Failure) -> [String] {
        let all = ListObjects()
        switch self {
        case .service:
            return try ServiceCommands.listServices(all, session).compactMap(\.service?.spec?.name)
        case .task:
            let tasks = try TaskListing.current(TaskCommands.listTasks(ListTasks(), session)).compactMap(\.task)
            // Two tasks may have the same name.
            return Set(tasks.map(\.name)).sorted()
        case .secret:
            guard case .secrets(let list)? = try session.askDaemon(.listSecrets(all)).result else { throw .unexpected }
            return list.secrets.compactMap(\.secret?.spec?.name)
        case .config:
            guard case .configs(let list)? = try session.askDaemon(.listConfigs(all)).result else { throw .unexpected }
            return list.configs.compactMap(\.config?.spec?.name)
        case .node:
            guard case .nodes(let list)? = try session.askDaemon(.listNodes(all)).result else { throw .unexpected }
            return list.nodes.compactMap(\.node?.name)
        case .network: return try NetworkCommands.listNetworks(all, session).compactMap(\.network?.name)
        case .grant: return try GrantCommands.listGrants(all, session).compactMap(\.service?.spec?.name)
        case .volume: return try VolumeCommands.listVolumes(all, session).map(\.name)
        case .user: return try UserCommands.listUsers(all, session).compactMap(\.user?.name)
        case .context: return ContextFiles().names
        case .stack: return try StackCommands.servicesByStack(session).keys.sorted()
        }
    }
}

extension Offer {
    static let services = Offer.names(ObjectKind.service.rawValue)
    static let tasks = Offer.names(ObjectKind.task.rawValue)
    static let secrets = Offer.names(ObjectKind.secret.rawValue)
    static let configs = Offer.names(ObjectKind.config.rawValue)
    static let nodes = Offer.names(ObjectKind.node.rawValue)
    static let networks = Offer.names(ObjectKind.network.rawValue)
    static let grants = Offer.names(ObjectKind.grant.rawValue)
    static let volumes = Offer.names(ObjectKind.volume.rawValue)
    static let users = Offer.names(ObjectKind.user.rawValue)
    static let contexts = Offer.names(ObjectKind.context.rawValue)
    static let stacks = Offer.names(ObjectKind.stack.rawValue)

    static let availabilities = Offer.words(["active", "pause", "drain"])
    static let roles = Offer.words(["worker", "manager"])
    static let builtInNetworks = Offer.words(Network.builtInNames)
    static let mount = Offer.fields([
        "type": [.words(["bind", "volume", "tmpfs"])], "source": [.absolutePaths], "target": [],
        "readonly": [.words(["true", "false"])],
    ])

    /// For `--secret` and `--config`: one of `names`, or the fields of a reference.
    static func reference(to names: Offer) -> [Offer] {
        [
            names,
            .fields([
                "source": [names], "target": [], "uid": [], "gid": [], "mode": [],
                "on-change": [.words(["none", "restart", "signal:HUP", "exec:"])], "verify": [], "timeout": [],
            ]),
        ]
    }
}
