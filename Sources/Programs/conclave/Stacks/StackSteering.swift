import CommandLine
import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// `conclave stack stop`, `start` and `restart`.
///
/// These let a user pause a stack, for a backup of its volumes for example, without removing its services and secrets.
/// Each command sends one request, and the leader then stops or starts the services in the order of their dependencies.
/// This type only names the affected services, and waits until the cluster has finished.
struct StackSteering {
    static let stop: Verb = Verb(
        "stop", "Stop a stack's tasks and schedules, and keep everything else",
        discussion: """
            Stop a stack's tasks and schedules. Its services, secrets, logins, volumes and logs stay, and a stopped \
            stack is not a problem. "conclave stack start", or any deploy, starts it again.

            Services stop in the reverse order of a deploy. A migration that has begun runs to its end. While a \
            database is stopped, the rotations and checks of its logins wait.
            """,
        examples: [Example("conclave stack stop shop", "Stop the stack, and wait until its tasks have ended")],
        flags: [.boolean("detach", "d", "Do not wait until the tasks have ended"), Flags.noOutput],
        arguments: [stackArgument]
    ) { session throws(Failure) in try StackSteering(session).stopStack() }

    static let start: Verb = Verb(
        "start", "Start a stopped stack",
        discussion: """
            Start a stopped stack. Each service waits for the conditions in its depends_on, unless they fail.

            Migrations and jobs that have ended do not run again, and a schedule does not make up for the runs that it \
            has missed. A rotation that came due in the meantime follows once its database runs.
            """,
        examples: [Example("conclave stack start shop", "Start the stack, and wait until its tasks run")],
        flags: [Flags.detach, quiet, Flags.noOutput], arguments: [stackArgument]
    ) { session throws(Failure) in try StackSteering(session).runStack(.start) }

    static let restart: Verb = Verb(
        "restart", "Replace the tasks of a stack's services",
        discussion: """
            Replace the tasks of a stack's services, as "conclave service restart" does for each of them. They \
            restart in the order of a deploy. Migrations and jobs do not run again. A stopped stack is started.
            """,
        examples: [Example("conclave stack restart shop", "Restart the database, and then what depends on it")],
        flags: [Flags.detach, quiet, Flags.noOutput], arguments: [stackArgument]
    ) { session throws(Failure) in try StackSteering(session).runStack(.restart) }

    private static let quiet = Flag.boolean("quiet", "q", "Show no progress")
    private static let stackArgument = Argument("STACK", offering: [.stacks])

    private let stack: String
    private let session: Session

    private init(_ session: Session) throws(Failure) {
        self.session = session
        stack = session.parsed.arguments[0]
        try StackCommands.checkStackName(stack)
    }

    /// Sends the request, and prints a line for each service that it changes.
    ///
    /// - Returns: the stack's services afterwards, those that have changed, and whether any was stopped before.
    private func steer(_ action: StackAction) throws(Failure) -> (all: [Service], changed: [Service], wasStopped: Bool)
    {
        let wereStopped = Set(try StackCommands.stackServices(stack, session).filter(\.isStopped).map(\.id))
        let reply = try session.askDaemon(
            .steerStack(
                SteerStack {
                    $0.stack = stack
                    $0.action = action
                }))
        let services = try StackCommands.stackServices(stack, session).sorted { $0.name.precedesNaturally($1.name) }
        let changed = services.filter { service in
            let isRestarted = action == .restart && service.meta?.specRevision == reply.index
            return service.isStopped != wereStopped.contains(service.id) || isRestarted
        }
        for service in changed {
            let verb = service.isStopped ? "Stopping" : wereStopped.contains(service.id) ? "Starting" : "Restarting"
            session.printNote("\(verb) service \(service.name)")
        }
        return (services, changed, !wereStopped.isEmpty)
    }

    // MARK: - Starting and restarting

    private func runStack(_ action: StackAction) throws(Failure) -> Int32 {
        let (all, changed, wasStopped) = try steer(action)
        if changed.isEmpty {
            let state = action == .start ? "is not stopped" : "has no service that keeps running"
            session.printNote("Stack \(stack.printable) \(state)")
        }
        guard !session.parsed.has("detach") else { return 0 }
        // `start` waits for all services, so that repeating an interrupted command waits for the same ones. Jobs and
        // withdrawn migrations are left out, since these commands do not run them.
        let awaited = (action == .start ? all : changed).filter { $0.kind == .service && !$0.isWithdrawn }
        guard !awaited.isEmpty else { return 0 }
        // A service may be held back by this start, or by an earlier deploy whose dependencies are not ready. `start`
        // does not wait for such a deploy, since it runs the old version. `restart` needs new tasks, and so waits for
        // both.
        let ordered = awaited.filter { action == .restart || $0.hold?.isOfStart == true }.map(\.name)
        let code = ordered.isEmpty ? 0 : try HoldWatch.awaitOrder(of: ordered, session)
        guard code == 0 else { return code }
        // A service may still show an update that was rolled back before the stop. That must not fail the start.
        let isRollback = action == .start || wasStopped
        return try Convergence.awaitConvergence(
            for: awaited.map(\.name), isRollback: isRollback, ignoresHold: true, session)
    }

    // MARK: - Stopping

    private func stopStack() throws(Failure) -> Int32 {
        _ = try steer(.stop)
        guard !session.parsed.has("detach") else { return 0 }
        warnOfLostTasks(among: try awaitEnd())
        session.printNote("Stack \(stack.printable) is stopped; to start it: conclave stack start \(stack.printable)")
        return 0
    }

    /// - Returns: the tasks of the stopped services, which have all ended.
    private func awaitEnd() throws(Failure) -> [ShownTask] {
        Output.leaveOnInterrupt(saying: "\nThe stack goes on stopping. See `conclave stack ps`.\n")
        let request = ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] }
        var tasks: [ShownTask] = []
        var announced: Set<TaskID> = []
        let missing = try session.poll(for: try session.openEndedTimeout(), firstPause: .milliseconds(10)) {
            (ask) throws(Failure) in
            guard case .services(let list)? = try ask(.listServices(request)).result else { throw .unexpected }
            let stopped = list.services.compactMap(\.service).filter(\.isStopped).map(\.id.description)
            guard !stopped.isEmpty else {
                throw Failure(.conflict, "stack \(stack.printable) was started or removed while it was stopping")
            }
            guard case .tasks(let found)? = try ask(.listTasks(ListTasks { $0.services = stopped })).result else {
                throw .unexpected
            }
            tasks = found.tasks
            let live = tasks.compactMap(\.task).filter(\.isAlive)
            for task in live where task.isBegunMigration && task.isActive && announced.insert(task.id).inserted {
                session.printNote(
                    "Waiting for migration \(task.name); to end it now: conclave service update --force \(task.serviceName)"
                )
            }
            return live.isEmpty ? nil : "\(Names.list(live.map(\.name))) \(live.count == 1 ? "has" : "have") not ended"
        }
        guard let missing else { return tasks }
        throw Failure(
            .timedOut, "stack \(stack.printable) has not stopped yet, and goes on stopping", why: missing,
            try: "conclave stack ps \(stack.printable)")
    }

    /// Warns of tasks on nodes that are down. The cluster counts them as ended, but a node that has only lost its
    /// network keeps running them.
    private func warnOfLostTasks(among tasks: [ShownTask]) {
        let orphans = tasks.compactMap(\.task).filter { $0.state == .orphaned }
        guard !orphans.isEmpty, let nodes = try? NodeCommands.allNodes(session) else { return }
        for node in nodes where node.status?.state == .down {
            let names = Set(orphans.filter { $0.nodeID == node.id }.map(\.name)).sorted()
            guard !names.isEmpty else { continue }
            session.printWarning("node \(node.name) is down, so \(Names.list(names)) may run there until it returns")
        }
    }
}
