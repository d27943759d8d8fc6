import CommandLine
import Compose
import Meanings
import Model
import Text
import Wire

/// The subcommands of `conclave stack`, with their options and help.
///
/// A stack is not an object of its own in the cluster. It consists of the services, secrets, configs and networks that
/// have its name in a label, so these commands find it by filtering on that label. The longer commands have their own
/// types, such as `StackDeployment` and `StackRemoval`.
enum StackCommands {
    static let group: Verb = Verb(
        "stack", "Manage stacks",
        discussion: """
            Manage stacks.

            A stack consists of the services, networks, secrets and configs of one or more compose files. A stack is \
            deployed as one transaction: either every change is made, or none.
            """,
        commands: [
            config, deploy, ExportCommand.command, LogsCommand.ofStack, list, tasks, StackRemoval.command, rollback,
            SecureCommand.command,
            PasswordRetirement.command, services, StackSteering.stop, StackSteering.start, StackSteering.restart,
            AllowanceCommands.allow, AllowanceCommands.disallow,
            AllowanceCommands.list,
        ], refusedCommands: DockerHabits.stack)

    static let ignore = Flag.boolean(
        "ignore-unsupported", nil, "Skip compose keys that Conclave does not support, instead of failing")

    // MARK: - Deploy

    private static let deploy: Verb = Verb(
        "deploy", aliases: ["up"], "Deploy a new stack, or update an existing one",
        discussion: """
            Deploy a new stack, or update an existing one.

            Without -c, the command reads the current folder's compose file and its override, as Compose does. It \
            takes the copy from "stack secure" instead if that is the only file, or if the stack runs from it. Several \
            compose files are merged, and later files override earlier ones. Variables come from the \
            environment, then from a .env file beside the first compose file. Secrets and configs whose files changed \
            get new versions, which reach the running tasks together, in one rollout. If any part of the stack is \
            refused, nothing is changed.

            A service gets its new tasks and files once its drivers have supplied their values, and once the services \
            in its depends_on are healthy or have completed. The cluster keeps that order, whether or not this command \
            waits. A deploy starts a stopped stack, even if nothing has changed.

            Relative bind mounts start from --project-directory, which the stack remembers. Without it they start from \
            the compose file's folder; or, if you deploy from another machine, from the folder of the previous deploy.

            By default, a service whose image name is unchanged keeps its image. "--resolve-image always" also updates \
            the services whose tags now point to another image; "changed" looks up only new image names; "never" looks \
            up nothing, so new names are not pinned to a digest.
            """,
        examples: [
            Example("conclave stack deploy -c compose.yml shop", "Create services named shop_web, shop_db and so on"),
            Example("conclave stack deploy -c compose.yml -c production.yml --wait shop", "Wait until all tasks run"),
        ],
        flags: StackFiles.flags + [
            StackFiles.folderFlag, ignore, CommandValues.allowFlag,
            .boolean(
                "notes", nil, "Show the notes about the files, and the differences from Compose, as at the first deploy"
            ),
            .boolean("prune", nil, "Remove services that are no longer in the compose files"),
            .boolean("wait", nil, "Wait until the tasks run"),
            .boolean("detach", "d", "Do not wait (the default); --detach=false is the same as --wait"),
            .boolean("quiet", "q", "Show no progress"), Flags.noOutput, RegistryAuth.flag, ImageResolution.flag,
            Flags.dryRun,
            .boolean(
                "force", nil,
                "Allow an older value of a secret, an expired certificate, an untried seed, or a value that a compromised node held"
            ),
        ] + RolloutFlags.pace, arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in
        let stack = session.parsed.arguments[0]
        guard !session.parsed.has("wait") || !session.parsed.has("detach") else {
            throw Failure(.invalid, "--wait and --detach can't be used together")
        }
        let files = try StackFiles(stack, ignoresUnsupported: session.parsed.has("ignore-unsupported"), session)
        var deployment = try StackDeployment(stack, files, session)
        guard !session.parsed.has("dry-run") else { return try deployment.previewStack() }
        let rollouts = try deployment.deployStack()
        let isDetachTurnedOff = session.parsed.isGiven("detach") && !session.parsed.has("detach")
        guard session.parsed.has("wait") || isDetachTurnedOff else {
            for rollout in rollouts {
                session.printNote("follow it with: conclave secret rollout inspect --wait \(rollout.short)")
            }
            return 0
        }
        defer { deployment.folders.announceCreatedFolders() }
        let definition = deployment.definition
        let names = definition.services.map(\.name)
        var code = try HoldWatch.awaitOrder(of: names, session)
        guard code == 0 else { return code }
        for rollout in rollouts where code == 0 {
            code = try RolloutWatch.followRollout(rollout, explaining: names, awaitsVerdicts: false, session)
        }
        guard code == 0 else {
            session.printNote(
                "services follow their own update policies; see: conclave stack services \(stack.printable)")
            return code
        }
        code = try Convergence.awaitConvergence(for: names, session)
        if code == 0 { try StackDrivers.awaitOrderedValues(of: stack, definition, session) }
        for id in rollouts where code == 0 {
            let shown = try? RolloutCommands.rollout(
                in: try session.askDaemon(.listRollouts(session.objectRequest(id.description))))
            code = shown?.rollout.map(OldLogins(session: session).awaitVerdicts) ?? 0
        }
        return code
    }

    private static let rollback: Verb = Verb(
        "rollback", "Roll back the last deploy of a stack",
        discussion: """
            Roll back the last deploy of a stack. Its services, configs and secrets are rolled back together, or not \
            at all.

            After several failed deploys in a row, the stack returns to its state before the first of them. Services \
            that the deploy pruned come back. A driver gets its earlier options, seeds and schedule, and runs with them. \
            Migrations do not run again, and neither registry logins nor credentials from a driver or a hook are rolled \
            back. The command lists what it leaves unchanged. A stopped stack stays stopped.
            """,
        examples: [Example("conclave stack rollback shop", "Roll back, and wait until the tasks run")],
        flags: [Flags.detach, .boolean("quiet", "q", "Show no progress"), Flags.noOutput] + RolloutFlags.pace,
        arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in
        let stack = session.parsed.arguments[0]
        try checkStackName(stack)
        var request = RollBackStack { $0.stack = stack }
        request.rollout = try RolloutFlags.versionChange(session).rollout
        let reply = try session.askDaemon(.rollBackStack(request))
        let drivers = try StackDrivers.restoredSecrets(of: stack, at: reply.index, session)
        for secret in drivers { session.printNote("Rolling back the settings of secret \(secret.name)") }
        let returned = try stackServices(stack, session).filter { $0.meta?.specRevision == reply.index }.map(\.name)
        for name in returned { session.printNote("Rolling back service \(name)") }
        if reply.rolloutID != .none {
            let list = try session.askDaemon(.listRollouts(session.objectRequest(reply.rolloutID.description)))
            for step in try RolloutCommands.rollout(in: list).rollout?.steps ?? [] {
                session.printNote("Rolling back \(step.source.kind) \(step.name)")
            }
        }
        guard !session.parsed.has("detach") else { return 0 }
        if reply.rolloutID != .none {
            let code = try RolloutWatch.followRollout(
                reply.rolloutID, isRollbackAsked: true, awaitsVerdicts: false, session)
            guard code == 0 else { return code }
        }
        let code = try StackDrivers.awaitRestoredValues(of: drivers, session)
        guard code == 0, !returned.isEmpty else { return code }
        return try Convergence.awaitConvergence(for: returned, isRollback: true, session)
    }

    private static let config: Verb = Verb(
        "config", "Show the merged compose files, with variables substituted",
        discussion: """
            Show the merged compose files, with variables substituted.

            The output can be piped into "stack deploy -c -" in any folder. Errors and unsupported keys are reported.
            """,
        flags: StackFiles.flags + [
            StackFiles.folderFlag, .boolean("skip-interpolation", nil, "Do not substitute variables"),
        ]
    ) { session throws(Failure) in
        var files = try StackFiles("", ignoresUnsupported: true, session)
        session.printText(try files.mergedDocument(session).yaml)
        return 0
    }

    // MARK: - Lists

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List stacks", flags: [Flags.listFormat]
    ) { session throws(Failure) in
        let stacks = try servicesByStack(session)
        var listing = Listing([.name(), .init("Services", "SERVICES"), .init("State", "STATE")])
        for (name, services) in stacks.sorted(by: { $0.key.precedesNaturally($1.key) }) {
            listing.append(
                id: name,
                ["Name": .string(name), "Services": JSON(services.count), "State": .string(state(of: services))],
                cells: [:])
        }
        try listing.showListing(session)
        return 0
    }

    private static let tasks: Verb = Verb(
        "ps", "List the tasks of a stack",
        flags: [TaskListing.filter, Flags.listFormat, Flags.full, Flags.quiet] + TaskListing.causeFlags,
        arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in
        let stack = session.parsed.arguments[0]
        try checkStackName(stack)
        var request = ListTasks()
        request.services = try stackServices(stack, session).map(\.id.description)
        guard !request.services.isEmpty else {
            throw Failure(.notFound, "nothing found in stack: \(stack.printable)", try: "conclave stack ls")
        }
        request.filters = try session.filters()
        try TaskListing.listAndShowTasks(request, session)
        TaskListing.showCauses(of: request.services, session)
        return 0
    }

    private static let services: Verb = Verb(
        "services", "List the services of a stack",
        flags: [ServiceCommands.filter, Flags.listFormat, Flags.full, Flags.quiet],
        arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in
        let stack = session.parsed.arguments[0]
        try checkStackName(stack)
        var request = try session.filteredListRequest()
        guard try !stackServices(stack, session).isEmpty else {
            session.printNote("Nothing found in stack: \(stack.printable)")
            return 0
        }
        request.filters.append(namespaceFilter(stack))
        try ServiceCommands.showServices(request, session)
        return 0
    }

    // MARK: - Helpers

    /// Refuses an empty stack name, as from an unset variable: its filter would match all stacks.
    static func checkStackName(_ stack: String) throws(Failure) {
        guard stack.contains(where: { !$0.isWhitespace }) else {
            throw Failure(.invalid, "invalid stack name: \"\(stack.printable)\"", try: "conclave stack ls")
        }
    }

    static func namespaceFilter(_ stack: String?) -> Filter {
        var filter = Filter()
        filter.key = "label"
        filter.values = [stack.map { "\(StackLabel.namespace)=\($0)" } ?? StackLabel.namespace]
        return filter
    }

    /// The services of each stack, by the stack's name.
    static func servicesByStack(_ session: Session) throws(Failure) -> [String: [Service]] {
        Dictionary(grouping: try stackServices(nil, session)) { $0.spec?.labels[StackLabel.namespace] ?? "" }
    }

    /// The state that `stack ls` shows. A stack is partly stopped if a service was created in it after `stack stop`.
    /// The job of a `service run` does not count.
    private static func state(of services: [Service]) -> String {
        guard services.contains(where: \.isStopped) else { return "active" }
        return services.allSatisfy { $0.isStopped || $0.spec?.job?.isOneOff == true } ? "stopped" : "partly stopped"
    }

    /// The services of one stack, or of all.
    static func stackServices(_ stack: String?, _ session: Session) throws(Failure) -> [Service] {
        let list = ListObjects { $0.filters = [namespaceFilter(stack)] }
        guard case .services(let answer)? = try session.askDaemon(.listServices(list)).result else { throw .unexpected }
        return answer.services.compactMap(\.service)
    }
}
