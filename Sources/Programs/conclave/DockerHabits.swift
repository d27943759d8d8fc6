import CommandLine
import DockerJSON
import Model
import Text

/// Commands that Docker users type by habit: some work here too, and the others say what to type instead.
///
/// The advice for a harmless command never suggests a command that removes something.
enum DockerHabits {
    static let ps: Verb = Verb(
        "ps", "List the tasks of all services",
        discussion:
            """
            List the tasks of all services, on all nodes. Without --all, a task that has stopped is listed only \
            while its replacement waits to start.
            """,
        flags: [
            .boolean("all", "a", "Also list tasks that have stopped"), TaskListing.filter, Flags.listFormat, Flags.full,
            Flags.quiet,
        ]
    ) { session throws(Failure) in
        var request = ListTasks()
        request.filters = try session.filters()
        let isAll = session.parsed.has("all") || !request.filters.allSatisfy { $0.key != "desired-state" }
        try TaskListing.listAndShowTasks(request, isAll: isAll, session)
        return 0
    }

    private static let inspected: [ObjectKind] = [.service, .task, .secret, .config, .node, .network, .grant]

    static let inspect: Verb = Verb(
        "inspect", "Show objects of any type in detail",
        discussion: """
            Show services, tasks, secrets, configs, nodes, networks or grants in detail.

            If objects of several types have the same name, the first type in that order is shown; --type chooses \
            another. A secret's value is never shown.
            """,
        flags: [
            Flags.inspectFormat, .choice("type", nil, inspected.map(\.rawValue), "Look only for objects of this type"),
        ],
        arguments: [Argument("NAME|ID", .several, offering: inspected.map { .names($0.rawValue) })]
    ) { session throws(Failure) in
        let kinds = inspected.filter { (session.parsed.text("type") ?? $0.rawValue) == $0.rawValue }
        return try session.inspect(session.parsed.arguments) { (reference) throws(Failure) in
            for kind in kinds {
                do throws(Failure) {
                    return try json(of: kind, reference, session)
                } catch  where (error.code == .notFound || kind == .grant && error.code == .denied) && kinds.count > 1 {
                    continue
                }
            }
            throw Failure(.notFound, "no service, task, secret, config, node or network is named \(reference)")
        }
    }

    private static func json(of kind: ObjectKind, _ reference: String, _ session: Session) throws(Failure) -> JSON {
        switch kind {
        case .service: try ServiceCommands.serviceJSON(reference, session)
        case .task: try TaskCommands.findTask(reference, session).dockerJSON
        case .secret: try SecretCommands.findSecret(reference, session).dockerJSON
        case .config: try ConfigCommands.findConfig(reference, session).dockerJSON
        case .node: try NodeCommands.findNode(reference, session).dockerJSON
        case .network: try NetworkCommands.findNetwork(reference, session).dockerJSON
        case .grant: try GrantCommands.grantJSON(reference, session)
        case .stack, .volume, .user, .context: preconditionFailure("objects of type \(kind) can't be inspected")
        }
    }

    // MARK: - Advice for unsupported commands

    private static let rotation =
        "use conclave secret rotate SECRET, or conclave secret update SECRET FILE for a value of your own"

    static let program = table([
        (["logout"], "for a cluster, use conclave context rm NAME; for a registry, use docker logout"),
        (["create"], "programs run as services: conclave service create"),
        (["start"], "use conclave stack start STACK; for a new program, conclave service create"),
        (["container", "containers"], "containers are tasks here: conclave ps"),
        (
            ["build", "image", "images", "pull", "push", "tag", "rmi", "prune"],
            "use docker or podman; nodes pull images by themselves"
        ),
        (["deploy", "up"], "use conclave stack deploy -c FILE NAME"),
        (
            ["compose"],
            "up is conclave stack deploy -c FILE NAME; down is conclave stack rm NAME, which keeps volumes; "
                + "ps, logs and others are in conclave stack --help"
        ),
        (["scale"], "use conclave service scale SERVICE=REPLICAS"),
        (["down"], "use conclave stack rm STACK, which keeps volumes; conclave stack stop STACK only stops its tasks"),
        (
            ["rollback"],
            "use conclave stack rollback STACK, conclave service rollback SERVICE or conclave secret rollback SECRET"
        ),
        (["rotate"], rotation + "; for the cluster's own keys, conclave swarm rotate-keys"),
        (["restart"], "use conclave service restart SERVICE, or conclave stack restart STACK"),
        (["stop", "kill"], "use conclave stack stop STACK, or conclave service scale SERVICE=0"),
        (["rm"], "name the type: conclave service rm, secret rm, config rm, network rm, stack rm or node rm"),
        (["attach", "top"], "run a program inside a task with conclave exec"),
        (["system"], "use conclave status or conclave events"),
        (["whoami"], "use conclave status"),
        (["init", "join"], "use conclave swarm init or conclave swarm join"),
    ])

    /// The options of `docker login`.
    static let loginFlags = table([
        (
            ["u", "username", "p", "password", "password-stdin"],
            "for a registry, use docker login, and then conclave stack deploy --with-registry-auth"
        )
    ])

    static let swarm = table([(["status", "info"], "use conclave status")])

    static let volume = table([
        (["create"], "each node creates the volumes that its tasks mount: conclave service create --mount"),
        (["rm"], "Conclave removes no data: run docker volume rm or podman volume rm on the node"),
        (["prune"], "Conclave removes no data: run docker volume prune or podman volume prune on the node"),
        (["inspect"], "conclave volume ls --filter name=NAME --format json"),
    ])

    static let node = table([(["drain"], "use conclave node update --availability drain NODE")])

    /// The options of `swarm ca` that bring a root from outside.
    static let rootFlags = table([
        (["external-ca"], "the managers sign the nodes' certificates, which are not X.509"),
        (["ca-cert", "ca-key"], "the cluster creates its own root key; use conclave swarm ca --rotate"),
    ])

    /// The options of `swarm init` and `swarm update` that have no setting here.
    static let settingFlags = rootFlags.merging(
        table([
            (["dispatcher-heartbeat"], "a worker's heartbeats follow from its lease, which the leader sets"),
            (["snapshot-interval"], "each manager decides by itself when to take a snapshot"),
            (["max-snapshots"], "old snapshots would hold removed secrets; use conclave backup create"),
        ])
    ) { first, _ in first }

    static let secret = table([
        (
            ["get", "read", "show", "cat", "export"],
            "values are never shown; a task reads its secrets in /run/secrets, and conclave stack export writes a stack's to files"
        ),
        (["set"], "use conclave secret update SECRET FILE"),
    ])

    static let stack = table([(["rotate"], rotation)])

    static let cluster = table([
        (["down"], "remove one host with conclave cluster up --remove HOST FILE, or run conclave swarm leave on it")
    ])

    static let service = table([
        (["down"], "use conclave service rm SERVICE; conclave service scale SERVICE=0 only stops its tasks"),
        (["rotate"], rotation),
        (["stop"], "use conclave service scale SERVICE=0, or conclave stack stop STACK"),
        (["start"], "use conclave service scale SERVICE=1, or conclave stack start STACK"),
    ])

    static let network = table([
        (["connect"], "use conclave service update --network-add NETWORK SERVICE"),
        (["disconnect"], "change the service's networks with conclave service update"),
    ])

    static let task = table([(["ls", "ps"], "use conclave ps"), (["logs"], "use conclave logs TASK")])

    private static func table(_ rows: [(words: [String], advice: String)]) -> [String: String] {
        Dictionary(uniqueKeysWithValues: rows.flatMap { row in row.words.map { ($0, row.advice) } })
    }
}
