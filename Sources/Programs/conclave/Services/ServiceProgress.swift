import Causes
import DockerJSON
import Meanings
import Model

/// A service's progress towards the state that its spec asks for.
struct ServiceProgress {
    /// One position: a slot, or a node of a global service.
    struct Line: Equatable {
        /// `1/3`, or the node's name.
        var head: String
        /// The state of the position's task; while that task awaits a retry, the state in which its predecessor ended.
        var state: TaskState
        /// The reason why the task waits or ended; empty if there is none.
        var reason: String
        /// `next try in 20s`; empty: the task is not waiting for a restart delay.
        var nextTry = ""
        var task = TaskID.none
        /// The node on which the task failed; empty: it did not fail, or had no node.
        var node = ""
        /// Whether a program ran and failed, so that its output may say more.
        var hasFailedProgram = false
        var cause = FaultReason.unspecified

        /// `failed on w1: task: non-zero exit (1); next try in 20s`.
        var text: String {
            state.dockerWord.lowercased() + (node.isEmpty ? "" : " on \(node)")
                + (reason.isEmpty ? "" : ": \(reason)")
                + (nextTry.isEmpty ? "" : "; \(nextTry)")
        }
    }

    enum Outcome: Equatable {
        case underWay
        /// All tasks run, and must keep running for this long to count as stable.
        case running(verifyMilliseconds: UInt64)
        /// A job needs no more waiting; carries the message to print.
        case finished(String)
        /// The service will not converge.
        case failed(String, why: String)
        /// The service was rolled back, for this reason.
        case rolledBack(String)
    }

    /// The kind of work that the command waits for.
    enum Kind {
        /// Tasks that run; tasks that complete; nothing, since the job runs later.
        case service, job, schedule
    }

    var kind = Kind.service
    var done = 0
    var total = 0
    var lines: [Line] = []
    var outcome = Outcome.underWay
    /// The update's status message while it is being rolled back.
    var rollback = ""
    /// Advice on how to end the wait; empty: waiting is enough.
    var hint = ""

    /// - Parameters:
    ///   - tasks: of the service, by position, newest first.
    ///   - wasAsked: whether a rollback is what the user wants.
    ///   - now: nanoseconds since 1970.
    init(_ shown: ShownService, _ tasks: [ShownTask], wasAsked: Bool, now: Int64) {
        let service = shown.service ?? Service()
        total = Int(clamping: shown.desired)
        let current = Self.decisive(tasks, service, total: total)
        let numbers = Self.lineNumbers(of: current, total: total)
        let names = Self.nodeNames(in: tasks)
        let status = service.updateStatus ?? UpdateStatus()
        for task in current {
            if Self.hasConverged(task.task, service) { done += 1 }
            var line = Self.line(of: task, total: total, tasks, names, now: now)
            // A task of the earlier spec stands here until its successor exists. Its trouble is not the new spec's.
            if [.unspecified, .updating].contains(status.state), line.state != .running, !line.reason.isEmpty,
                task.task.map(service.isCurrent) == false
            {
                line = Line(head: line.head, state: .pending, reason: "")
            }
            if line.reason.isEmpty, Self.awaitsPull(task.task, service) {
                line.reason = "its node is pulling the new image"
            }
            if let migration = task.task, migration.isBegunMigration, migration.isActive, !service.isCurrent(migration)
            {
                line.reason = "this earlier run ends first; to stop it: conclave service update --force \(service.name)"
            }
            if let number = numbers[task.task?.slot ?? 0] { line.head = "\(number)/\(max(total, current.count))" }
            lines.append(line)
        }
        let isWhole = done == total && current.count == done
        let cause =
            status.state == .rollbackCompleted ? Self.rollbackCause(service, tasks) : Self.cause(status, tasks)
        outcome = Self.outcome(service, status, cause, isWhole, wasAsked)
        if status.state == .rollbackStarted { rollback = status.message + (cause.isEmpty ? "" : ": \(cause)") }
        if outcome == .underWay, let lost = current.first(where: { Self.hasFailedForGood($0.task, service) })?.task {
            outcome = .failed(
                "task \(lost.name) ended and is not restarted", why: TaskListing.reason(lost, now: now))
        }
        // An update ends by itself when its tasks fail.
        if outcome == .underWay {
            hint = Self.hint(for: lines, service, isUpdating: [.updating, .rollbackStarted].contains(status.state))
        }
    }

    private static func outcome(
        _ service: Service, _ status: UpdateStatus, _ cause: String, _ isWhole: Bool, _ wasAsked: Bool
    ) -> Outcome {
        switch status.state {
        case .paused: return .failed("service update paused: \(status.message)", why: cause)
        case .rollbackPaused: return .failed("service rollback paused: \(status.message)", why: cause)
        case .rollbackCompleted where !wasAsked && isWhole: return .rolledBack(cause.isEmpty ? status.message : cause)
        // The leader has already monitored the tasks of a completed update.
        case .completed, .rollbackCompleted: return isWhole ? .running(verifyMilliseconds: 0) : .underWay
        case .updating, .rollbackStarted: return .underWay
        default:
            return isWhole
                ? .running(verifyMilliseconds: (service.spec?.update ?? UpdateConfig()).effectiveMonitorMilliseconds)
                : .underWay
        }
    }

    // MARK: - Tasks

    /// The task that counts at each position that is not being removed.
    private static func decisive(_ tasks: [ShownTask], _ service: Service, total: Int) -> [ShownTask] {
        let positions = Dictionary(grouping: tasks.compactMap(\.task).reversed(), by: \.name)
        let decisive = positions.compactMapValues { $0.decisiveTask { service.isCurrent($0) } }
        // Slots have gaps after scaling down, so a slot's number does not tell whether it is still wanted.
        var room = total - decisive.values.count { $0.desired <= .running }
        return tasks.filter { shown in
            guard let task = shown.task, decisive[task.name]?.id == task.id else { return false }
            if task.desired <= .running { return true }
            // A task of a global service that was stopped may be on a node that gets no other.
            let isWanted =
                task.slot > 0 || [.complete, .failed, .rejected].contains(task.state) && service.isCurrent(task)
            guard task.desired != .remove, isWanted, room > 0 else { return false }
            room -= 1
            return true
        }
    }

    /// Numbers slots by their order if some lie beyond the total, as they do during and after scaling down.
    private static func lineNumbers(of tasks: [ShownTask], total: Int) -> [UInt64: Int] {
        let slots = Set(tasks.compactMap(\.task?.slot)).sorted()
        return slots.last ?? 0 > total ? Dictionary(uniqueKeysWithValues: zip(slots, 1...)) : [:]
    }

    static func line(of shown: ShownTask, total: Int, _ tasks: [ShownTask], _ nodeNames: [NodeID: String], now: Int64)
        -> Line
    {
        let task = shown.task ?? StoredTask()
        let head = task.slot == 0 ? node(shown, nodeNames) : "\(task.slot)/\(total)"
        var described = task
        if task.awaitsRetry, task.status?.error.isEmpty != false {
            let earlier = tasks.compactMap(\.task).drop { $0.id != task.id }.dropFirst()
            described = earlier.first { $0.name == task.name }.flatMap { $0.sharesSpec(with: task) ? $0 : nil } ?? task
        }
        var reason = TaskListing.reason(described, now: .max)
        if reason.isEmpty, described.state == .complete { reason = "the program ended with exit code 0" }
        if reason.isEmpty, described.state == .starting,
            (described.status?.health ?? described.spec?.program?.health)?.test.first ?? "NONE" != "NONE"
        {
            reason = "waiting for the health check to pass"
        }
        if reason.isEmpty, let status = described.status, status.reason == .awaitsListening { reason = status.message }
        let slow = described.status?.since.adding(milliseconds: 15_000).rawValue ?? .max
        if reason.isEmpty, described.state == .preparing, described.spec?.container != nil, slow <= now {
            reason = "its node is still pulling the image, or setting up its mounts"
        }
        var line = Line(
            head: head, state: described.state, reason: reason, nextTry: TaskListing.nextTry(of: task, now: now),
            task: task.id)
        line.cause = described.status?.fault?.reason ?? .unspecified
        if described.state == .failed || described.state == .rejected {
            line.node = tasks.first { $0.task?.id == described.id }?.nodeName ?? ""
            line.hasFailedProgram = described.status?.exitCode != nil
        }
        return line
    }

    static func hint(for lines: [Line], _ service: Service, isUpdating: Bool) -> String {
        let name = service.spec?.name ?? ""
        let policy = service.spec?.task?.restart ?? RestartPolicy()
        if lines.contains(where: { $0.state == .pending && $0.cause == .noContainerRunner }) {
            return
                "an image needs Docker or Podman on a node; to run a host program, create the service with --process"
        }
        if lines.contains(where: { $0.state == .pending && $0.cause == .volumeAway }) {
            return "the task waits for its data; \"conclave volume ls\" shows where that is"
        }
        if lines.contains(where: { $0.state == .pending && $0.cause.isOfNode }) {
            return
                "a node that suits the task has a problem, which \"conclave status\" explains; the task starts "
                + "once it is fixed"
        }
        if lines.contains(where: { $0.state == .pending && !$0.reason.isEmpty }) {
            return
                "a pending task starts as soon as a node suits it: change the nodes, or use \"conclave service update\""
        }
        guard !isUpdating else { return "" }
        if lines.contains(where: { $0.state == .complete }), ![.none, .onFailure].contains(policy.condition) {
            return "a service restarts its program whenever it exits: use --mode replicated-job for a job"
        }
        guard let failed = lines.first(where: { $0.state == .failed || $0.state == .rejected }) else { return "" }
        let limit =
            policy.maxAttempts == 0
            ? "until it works (--restart-max-attempts sets a limit)" : "up to \(policy.maxAttempts) times"
        return "a failed task is tried again \(limit)"
            + (failed.hasFailedProgram ? "; \"conclave logs \(name)\" shows its output" : "")
    }

    /// The error of the task that an update's message names; empty: the message names no task.
    private static func cause(_ update: UpdateStatus, _ tasks: [ShownTask]) -> String {
        update.blamedTask(among: tasks)?.task?.status?.error ?? ""
    }

    /// How a task or a pull of the abandoned spec ended; empty: no task tells. A completed rollback's message names none.
    private static func rollbackCause(_ service: Service, _ tasks: [ShownTask]) -> String {
        let (abandoned, failedTask) = service.abandonedSpec(among: tasks)
        let ended = failedTask?.task
        let pulls = tasks.compactMap(\.task).filter { !TaskListing.failedProof(beside: $0).isEmpty }
        if let pull = pulls.compactMap(\.status).max(by: { $0.nextRevision < $1.nextRevision }),
            pull.nextRevision > abandoned ?? .zero || pull.nextRevision == abandoned && ended == nil
        {
            return "update rolled back due to a failed \(pull.nextIsNoPull ? "check" : "pull"): \(pull.nextError)"
        }
        guard let ended else { return "" }
        let error = ended.status?.error ?? ""
        return "update rolled back due to failure or early termination of task \(ended.id)"
            + (error.isEmpty ? "" : ": \(error)")
    }

    private static func awaitsPull(_ task: StoredTask?, _ service: Service) -> Bool {
        guard let task, task.state == .running, service.updateStatus?.state == .updating else { return false }
        return service.awaitsNextImage(task)
    }

    private static func hasConverged(_ task: StoredTask?, _ service: Service) -> Bool {
        guard let task, service.isCurrent(task) else { return false }
        switch task.status?.state ?? .unspecified {
        case .running: return task.desired <= .running && !task.isStep
        case .complete: return service.spec?.task?.restart?.condition ?? .any != .any
        default: return false
        }
    }

    /// Whether a task failed for good.
    private static func hasFailedForGood(_ task: StoredTask?, _ service: Service) -> Bool {
        let policy = service.spec?.task?.restart ?? RestartPolicy()
        guard let task, !task.isBygone, let state = task.status?.state,
            state == .failed || state == .rejected || task.isLostWithHost,
            service.isCurrent(task)
        else { return false }
        return policy.condition == .none || policy.maxAttempts > 0 && task.failures >= policy.maxAttempts
    }

    /// A task that waits for its node is not shown with the node's name, but its predecessors are.
    static func nodeNames(in tasks: [ShownTask]) -> [NodeID: String] {
        Dictionary(tasks.lazy.filter { !$0.nodeName.isEmpty }.map { ($0.task?.nodeID ?? .none, $0.nodeName) }) {
            first, _ in first
        }
    }

    private static func node(_ shown: ShownTask, _ names: [NodeID: String]) -> String {
        guard shown.nodeName.isEmpty, let node = shown.task?.boundNode else { return shown.nodeName }
        return names[node] ?? node.short
    }
}
