import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave service`.
enum ServiceCommands {
    static let group: Verb = Verb(
        "service", "Manage services",
        discussion: """
            Manage services.

            A service runs a container image or a host program, either as a fixed number of tasks or as one task on \
            every node. Each task gets the secrets and configs that its service lists.
            """,
        commands: [
            ServiceCreate.verb, inspect, LogsCommand.command, list, tasks, remove, ServiceUpdate.restart,
            ServiceUpdate.rollback,
            OneOffRun.command, ServiceUpdate.scale,
            ServiceUpdate.update,
        ], refusedCommands: DockerHabits.service)

    static let filter = Flags.filter([
        "id": [], "label": [], "mode": [.words(ModeFlags.modes)], "name": [.services],
    ])

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List services",
        flags: [filter, Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        try showServices(try session.filteredListRequest(), session)
        return 0
    }

    /// Shows a table of services, also for `stack services`.
    static func showServices(_ request: ListObjects, _ session: Session) throws(Failure) {
        var listing = Listing([
            .id, .name(), .init("Mode", "MODE"), .init("Replicas", "REPLICAS"),
            .init("Image", "IMAGE"), .init("Ports", "PORTS"),
        ])
        for shown in try listServices(request, session) {
            let service = shown.service ?? Service()
            listing.append(
                id: service.id.description,
                [
                    "ID": .string(service.id.description), "Name": .string(service.spec?.name ?? ""),
                    "Mode": .string((service.spec ?? ServiceSpec()).modeWords),
                    "Replicas": .string(replicas(shown)),
                    "Image": .string(
                        program(service.spec?.task, digest: service.imageDigest, full: session.parsed.has("no-trunc"))),
                    "Ports": .string(service.ports.filter { !$0.isHostMode }.dockerWords.joined(separator: ", ")),
                    "Labels": .string(Showing.line(service.spec?.labels.pairs ?? [])),
                    "Stopped": .bool(service.isStopped),
                    "RunningTasks": JSON(shown.running), "DesiredTasks": JSON(shown.desired),
                    "CompletedTasks": JSON(shown.completed), "NextRunTime": shown.nextRun.dockerJSON,
                ], meta: service.meta, cells: session.shortened(service.id))
        }
        try listing.showListing(session)
    }

    /// `1/3 (max 1 per node)`, or for a job `0/0 (3/3 completed)`.
    static func replicas(_ shown: ShownService) -> String {
        let maxReplicas = shown.service?.spec?.task?.placement?.maxReplicas ?? 0
        let progress =
            shown.service?.spec?.job == nil ? "" : " (\(shown.completed)/\(shown.totalCompletions) completed)"
        return "\(shown.running)/\(shown.desired)\(progress)"
            + (maxReplicas > 0 ? " (max \(maxReplicas) per node)" : "")
            + (shown.service?.isStopped == true ? " (stopped)" : shown.service?.hold == nil ? "" : " (held back)")
    }

    private static let tasks: Verb = Verb(
        "ps", "List the tasks of services",
        discussion: """
            List the tasks of services. Earlier tasks are listed below the task that replaced them.

            On a terminal, or with --cause, the reason why a task fails or waits follows on standard error: its last \
            lines, the output of its health check, the limit that killed it, or each node's value for a constraint. \
            Output is shown only if you may read the logs, and the task's secrets are masked in it.
            """,
        flags: [
            TaskListing.filter, Flags.listFormat, .boolean("no-resolve", nil, "Show IDs instead of names"), Flags.full,
            Flags.quiet,
        ] + TaskListing.causeFlags, arguments: [Argument("SERVICE", .several, offering: [.services])]
    ) { session throws(Failure) in
        let code = try TaskListing.showTasks(each: session.parsed.arguments, session) { (reference) throws(Failure) in
            return ListTasks { $0.services = [reference] }
        }
        TaskListing.showCauses(of: session.parsed.arguments, session)
        return code
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show services in detail",
        flags: [Flags.inspectFormat, Flags.pretty], arguments: [Argument("SERVICE", .several, offering: [.services])]
    ) { session throws(Failure) in
        let now = session.now
        return try session.inspect(
            session.parsed.arguments, pretty: { ServicePage.text($0, now: now) }
        ) { (reference) throws(Failure) in
            try serviceJSON(reference, session)
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove services and stop their tasks",
        arguments: [Argument("SERVICE", .several, offering: [.services])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            _ = try session.askDaemon(.deleteService(.named(reference)))
            session.print(reference)
        }
    }

    // MARK: - Helpers

    static func findService(_ reference: String, _ session: Session) throws(Failure) -> Service {
        try findShownService(reference, session).service ?? Service()
    }

    static func findShownService(_ reference: String, _ session: Session) throws(Failure) -> ShownService {
        guard let shown = try listServices(session.objectRequest(reference), session).first, shown.service != nil
        else { throw .unexpected }
        return shown
    }

    static func listServices(_ request: ListObjects, _ session: Session) throws(Failure) -> [ShownService] {
        guard case .services(let list)? = try session.askDaemon(.listServices(request)).result else {
            throw .unexpected
        }
        return list.services
    }

    /// A service in detail. Its virtual addresses take their prefixes from their networks.
    static func serviceJSON(_ reference: String, _ session: Session) throws(Failure) -> JSON {
        let shown = try findShownService(reference, session)
        let ids = shown.service?.virtualAddresses.map(\.networkID.description) ?? []
        let networks = ids.isEmpty ? [] : try NetworkCommands.listNetworks(ListObjects { $0.references = ids }, session)
        return shown.dockerJSON(in: networks.compactMap(\.network))
    }

    /// The image, or else the program, shortened to its name unless `full`.
    ///
    /// - Parameter digest: the image's, `sha256:…`; `nil` or empty: unknown.
    static func program(_ task: TaskSpec?, digest: String?, full: Bool) -> String {
        if let container = task?.container {
            return image(ImageName.pinned(container.image, digest ?? ""), full: full)
        }
        let path = task?.program?.command.first ?? ""
        return full ? path : path.split(separator: "/").last.map(String.init) ?? path
    }

    /// An image as Docker shows it: with `:latest` if it has no tag or digest, and without its digest unless `full`.
    private static func image(_ name: String, full: Bool) -> String {
        let tagged = name.prefix { $0 != "@" }
        // A colon before the last slash belongs to a port.
        let hasTag = tagged.split(separator: "/").last?.contains(":") ?? true
        if hasTag || tagged.count < name.count { return full ? name : String(tagged) }
        return "\(name):latest"
    }
}
