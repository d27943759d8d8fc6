import CommandLine
import Meanings
import Model
import Text
import Wire

/// `conclave service update`, `restart`, `rollback` and `scale`.
enum ServiceUpdate {
    static let update: Verb = Verb(
        "update", "Change a service",
        discussion: """
            Change a service.

            A change that affects the tasks replaces them, at the pace that the --update-* options set. Changing a \
            secret's value needs no service update: use "conclave secret update". To run another program, put its \
            command line after "--". Without --detach the command waits for the update, and exits with code 11 if the \
            update was rolled back. A change that affects a job's tasks runs the job again; a scheduled job runs \
            outside its schedule only with --force.
            """,
        examples: [
            Example("conclave service update --secret-add db --env-rm DEBUG web", "Use one more secret"),
            Example(
                "conclave service update --secret-rm a --secret-add source=b,target=a web",
                "Use another secret under the same name"),
            Example("conclave service update --image app:latest web", "Switch to the image that the tag points to now"),
        ],
        flags: [
            .number("replicas", nil, "Number of tasks to run"),
            .text("image", nil, "string", "Image that the tasks run, such as nginx:latest"),
            .text("args", nil, "command", "Arguments of the program, as one string that is split like a shell command"),
            .list(
                "secret-add", nil, "secret",
                "Add or change a secret: NAME, or source=,target=,env=,uid=,gid=,mode=,on-change=,verify=,timeout="
            )
            .offering(Offer.reference(to: .secrets)),
            .list("secret-rm", nil, "list", "Remove a secret by its name or ID").offering([.secrets]),
            .list(
                "config-add", nil, "config",
                "Add or change a config: NAME, or source=,target=,env=,uid=,gid=,mode=,on-change=,verify=,timeout="
            )
            .offering(Offer.reference(to: .configs)),
            .list("config-rm", nil, "list", "Remove a config by its name or ID").offering([.configs]),
            .list("env-add", nil, "list", "Add or change an environment variable, as NAME=value"),
            .list("env-rm", nil, "list", "Remove an environment variable by its name"),
            .list("label-add", nil, "list", "Add or change a label, as key=value"),
            .list("label-rm", nil, "list", "Remove a label by its key"),
            .list("container-label-add", nil, "list", "Add or change a label of the containers, as key=value"),
            .list("container-label-rm", nil, "list", "Remove a label of the containers by its key"),
            .list("constraint-add", nil, "list", "Add a placement constraint, such as node.labels.zone==a"),
            .list("constraint-rm", nil, "list", "Remove a placement constraint, written as it was added"),
            .list("placement-pref-add", nil, "pref", "Add a placement preference, such as spread=node.labels.zone"),
            .list("placement-pref-rm", nil, "pref", "Remove a placement preference, such as spread=node.labels.zone"),
            .list("mount-add", nil, "mount", "Add or change a mount, such as type=bind,source=/a,target=/b,readonly")
                .offering([.mount]),
            .list("mount-rm", nil, "list", "Remove a mount by its target path"),
            .list(
                "disposable-add", nil, "path", "Mark a path in the container whose unnamed volume holds nothing to keep"
            ),
            .list("disposable-rm", nil, "path", "Remove such a mark, so that the path's unnamed volume is kept"),
            .list("network-add", nil, "network", "Add a network: NAME, or name=NAME,alias=ALIAS").offering([
                .networks, .builtInNetworks,
            ]),
            .list("network-rm", nil, "list", "Remove a network by its name").offering([.networks, .builtInNetworks]),
            .list("ulimit-add", nil, "ulimit", "Add or change a ulimit, as nofile=SOFT:HARD"),
            .list("ulimit-rm", nil, "list", "Remove a ulimit by its name, such as nofile"),
            .list("group-add", nil, "list", "Give the tasks' user an additional Unix group"),
            .list("group-rm", nil, "list", "Remove an additional Unix group from the tasks' user"),
            .list("host-add", nil, "list", "Add an entry to /etc/hosts, as HOST:ADDRESS"),
            .list("host-rm", nil, "list", "Remove an entry from /etc/hosts, as HOST:ADDRESS"),
            .boolean("force", nil, "Replace the tasks even if nothing changes; run a job again"),
            .boolean(
                "no-deps", nil,
                "Ignore depends_on from the service's stack file, so that a deploy that is held back can continue"),
            .boolean("rollback", nil, "Roll back to the previous spec"), Flags.revision, Flags.detach,
            Flags.noOutput,
            .boolean("quiet", "q", "Show no progress"), RegistryAuth.flag, RegistryAuth.secretFlag, Flags.dryRun,
        ] + PortFlags.update + RuntimeFlags.update + SpecFlags.all, refused: RefusedFlags.update,
        arguments: [
            Argument("SERVICE", offering: [.services]), Argument("-- PROGRAM", .any, offering: [.absolutePaths]),
        ]
    ) { session throws(Failure) in
        let parsed = session.parsed
        guard parsed.beforeDashes <= 1 else {
            throw Failure(
                .invalid, "'\(parsed.path)' requires 1 argument before a --", try: "\(parsed.path) --help")
        }
        guard !parsed.has("rollback") else {
            let alone = ["rollback", "revision", "detach", "quiet", "no-output", "dry-run"]
            let others = parsed.command.flags.filter { parsed.isGiven($0.name) && !alone.contains($0.name) }
            guard others.isEmpty, parsed.arguments.count == 1 else {
                throw Failure(.invalid, "other flags may not be combined with --rollback")
            }
            return try rollBack(session)
        }
        guard !parsed.has("dry-run") || !parsed.has("with-registry-auth") else {
            throw Failure(
                .invalid, "--dry-run and --with-registry-auth can't be used together", why: "the login would be stored")
        }
        guard let shown = try ServiceCommands.listServices(session.objectRequest(parsed.arguments[0]), session).first,
            let service = shown.service
        else { throw .unexpected }
        var replace = ReplaceService()
        replace.reference = service.id.description
        replace.expected = parsed.number("revision").map { Index($0) } ?? service.meta?.specRevision ?? .zero
        session.warnOfStackLabel()
        if shown.isCut {
            return try replaceService(
                operation(replace, parsed), parsed.arguments[0], ignoresHold: !parsed.has("force"), session)
        }
        replace.spec = try SpecChange.applyUpdateOptions(to: service, session)
        FileReference.warnOfModes(in: ["secret-add", "config-add"], session)
        let ignoresHold =
            replace.spec?.task == service.spec?.task && replace.spec?.replicated != service.spec?.replicated
        return try replaceService(replace, parsed.arguments[0], ignoresHold: ignoresHold, session)
    }

    static let restart: Verb = Verb(
        "restart", "Replace the tasks of services",
        discussion: """
            Replace the tasks of services. This is "conclave service update --force": each service keeps its spec and \
            follows its own update settings, and a job runs again.
            """,
        examples: [Example("conclave service restart web api", "Restart two services, and wait until their tasks run")],
        flags: [Flags.detach, Flags.noOutput, .boolean("quiet", "q", "Show no progress")],
        arguments: [Argument("SERVICE", .several, offering: [.services])]
    ) { session throws(Failure) in
        var restarted: [String] = []
        let code = session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let service = try ServiceCommands.findService(reference, session)
            guard !service.isStopped else {
                throw Failure(
                    .conflict, "service \(service.name) was not restarted", why: "its stack is stopped",
                    try: "conclave stack start \(service.meta?.stack ?? "")")
            }
            let id = service.id.description
            guard !restarted.contains(id) else { return }
            _ = try session.askDaemon(
                .replaceService(
                    ReplaceService {
                        $0.reference = id
                        $0.restart = true
                    }))
            session.print(reference)
            restarted.append(id)
        }
        guard !session.parsed.has("detach"), !restarted.isEmpty else { return code }
        let outcome = try Convergence.awaitConvergence(for: restarted, isForced: true, session)
        return code == 0 ? outcome : code
    }

    static let rollback: Verb = Verb(
        "rollback", "Roll a service back to its previous spec",
        discussion: """
            Roll a service back to its previous spec.

            The previous spec is the last one that worked. It is swapped with the current spec, so a second rollback \
            undoes the first. Secrets and configs keep their versions; "conclave stack rollback" rolls those back too. \
            A rollback is refused if the previous spec uses a secret or config that has been removed, or if the last \
            update was already rolled back automatically.
            """,
        flags: [Flags.revision, Flags.detach, Flags.noOutput, .boolean("quiet", "q", "Show no progress")],
        arguments: [Argument("SERVICE", offering: [.services])]
    ) { session throws(Failure) in try rollBack(session) }

    /// The request of a user who sees only a part of the spec. Beyond scaling and restarting, the manager's refusal says
    /// what is missing.
    private static func operation(_ base: ReplaceService, _ parsed: Parsed<Handler>) -> ReplaceService {
        let known = ["force", "replicas", "revision", "detach", "quiet", "no-output", "dry-run"]
        guard parsed.arguments.count == 1,
            !parsed.command.flags.contains(where: { parsed.isGiven($0.name) && !known.contains($0.name) })
        else { return base }
        var replace = base
        replace.restart = parsed.has("force")
        replace.replicas = parsed.number("replicas")
        return replace
    }

    private static func rollBack(_ session: Session) throws(Failure) -> Int32 {
        var replace = ReplaceService()
        replace.reference = session.parsed.arguments[0]
        replace.expected = Index(session.parsed.number("revision") ?? 0)
        replace.rollback = true
        return try replaceService(replace, replace.reference, session)
    }

    private static func replaceService(
        _ replace: ReplaceService, _ name: String, ignoresHold: Bool = false, _ session: Session
    ) throws(Failure) -> Int32 {
        if session.parsed.has("dry-run") { return try session.showPreview(PreviewChange { $0.service = replace }) }
        _ = try session.askDaemon(.replaceService(replace))
        session.print(name)
        guard !session.parsed.has("detach") else { return 0 }
        return try Convergence.awaitConvergence(
            for: [replace.reference], isRollback: replace.rollback, isForced: session.parsed.has("force"),
            ignoresHold: ignoresHold, session)
    }

    static let scale: Verb = Verb(
        "scale", "Change the number of tasks of services",
        examples: [Example("conclave service scale web=3 api=2", "Scale two services at once")],
        flags: [Flags.detach, Flags.noOutput, .boolean("quiet", "q", "Show no progress")],
        arguments: [
            Argument("SERVICE=REPLICAS", .several, offering: [.names(ObjectKind.service.rawValue, suffix: "=")])
        ]
    ) { session throws(Failure) in
        var scaled: [String] = []
        let code = session.tryEach(session.parsed.arguments) { (argument) throws(Failure) in
            let (name, count) = try parseScaleArgument(argument)
            let replace = ReplaceService {
                $0.reference = name
                $0.replicas = count
            }
            do throws(Failure) {
                _ = try session.askDaemon(.replaceService(replace))
            } catch {
                throw Failure(error.code, "\(name): \(error.message)", why: error.why, try: error.advice)
            }
            session.print("\(name) scaled to \(count)")
            scaled.append(name)
        }
        guard !session.parsed.has("detach") else { return code }
        let outcome = try Convergence.awaitConvergence(for: scaled, ignoresHold: true, session)
        return code == 0 ? outcome : code
    }

    private static func parseScaleArgument(_ argument: String) throws(Failure) -> (name: String, count: UInt64) {
        let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2, !parts[0].isEmpty else {
            throw Failure(
                .invalid, "invalid scale specifier '\(argument.printable)'", try: "write it as SERVICE=REPLICAS")
        }
        guard let count = UInt64(parts[1]), !parts[1].hasPrefix("+") else {
            throw Failure(
                .invalid,
                "\(parts[0]): invalid replicas value \(parts[1].printable): give a whole number, 0 or more")
        }
        return (parts[0], count)
    }
}
