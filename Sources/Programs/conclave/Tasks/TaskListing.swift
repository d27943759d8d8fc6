import CommandLine
import DockerJSON
import Glibc
import Model
import Text

/// Tasks as `service ps` and `node ps` show them: by service and slot, with earlier tasks below the current one.
enum TaskListing {
    static let filter = Flags.filter([
        "desired-state": [.words(["running", "shutdown", "accepted"])], "id": [], "name": [.tasks], "node": [.nodes],
    ])

    static let causeFlags = [
        Flag.boolean("cause", nil, "Also show why tasks fail or wait, on standard error; the default on a terminal"),
        Flags.noOutput,
    ]

    /// A service that is not found has been reported with the table.
    static func showCauses(of services: [String], _ session: Session) {
        let parsed = session.parsed
        let isPlain =
            Output.isTerminal(STDOUT_FILENO) && !["format", "quiet", "filter"].contains(where: parsed.isGiven)
        guard parsed.isGiven("cause") ? parsed.has("cause") : isPlain else { return }
        var shown: Set<String> = []
        for reference in services {
            let text = (try? session.causes.text(of: ServiceCommands.findShownService(reference, session))) ?? ""
            if !text.isEmpty, shown.insert(text).inserted { session.printNotes("\n" + text) }
        }
    }

    /// - Parameter isAll: `false` shows only the tasks that `current` selects.
    static func listAndShowTasks(_ request: ListTasks, isAll: Bool = true, _ session: Session) throws(Failure) {
        let tasks = try TaskCommands.listTasks(request, session)
        try showTaskTable(isAll ? tasks : current(tasks), session)
    }

    /// The tasks that are meant to run; a task that awaits a retry is followed by its predecessor, which shows why.
    static func current(_ tasks: [ShownTask]) -> [ShownTask] {
        var waiting: String?
        return activeFirst(tasks).filter { shown in
            let task = shown.task ?? StoredTask()
            defer { waiting = task.isActive && task.awaitsRetry ? task.name : nil }
            return task.isActive || task.name == waiting
        }
    }

    /// Shows the tasks of each named service or node; names that are not found are reported, and the rest is shown.
    ///
    /// - Returns: the exit code.
    static func showTasks(
        each references: [String], _ session: Session, _ request: (String) throws(Failure) -> ListTasks
    ) throws(Failure) -> Int32 {
        let filters = try session.filters()
        var seen: Set<TaskID> = []
        var tasks: [ShownTask] = []
        var found = 0
        let code = session.tryEach(references) { (reference) throws(Failure) in
            var request = try request(reference)
            request.filters = filters
            let new = try TaskCommands.listTasks(request, session)
            tasks += new.filter { seen.insert($0.task?.id ?? .none).inserted }
            found += 1
        }
        if found > 0 { try showTaskTable(tasks, session) }
        return code
    }

    private static func showTaskTable(_ tasks: [ShownTask], _ session: Session) throws(Failure) {
        let hasFiles = tasks.contains { !$0.held.isEmpty }
        var listing = Listing(
            [
                .id, .name(), .init("Image", "IMAGE"), .init("Node", "NODE"),
                .init("DesiredState", "DESIRED STATE"), .init("CurrentState", "CURRENT STATE"),
                .init("Error", "ERROR", .below), .init("Ports", "PORTS"),
            ] + (hasFiles ? [.init("Versions", "VERSIONS")] : []))
        let isFull = session.parsed.has("no-trunc")
        let isBare = session.parsed.has("no-resolve")
        var previous = ""
        for shown in activeFirst(tasks) {
            let task = shown.task ?? StoredTask()
            let status = task.status ?? TaskStatus()
            let name = isBare ? "\(task.serviceID).\(task.position)" : task.name
            let digest = task.imageDigest.isEmpty ? ImageName(status.imageDigest).digest : task.imageDigest
            let program = ServiceCommands.program(task.spec, digest: digest, full: isFull)
            let reasons = [reason(task, now: session.now), failedProof(beside: task), status.imageWarning]
            let reason = undelivered(shown) ?? reasons.first { !$0.isEmpty } ?? ""
            let error = reason.isEmpty ? "" : "\"\(reason.printable)\""
            listing.append(
                id: task.id.description,
                [
                    "ID": .string(task.id.description), "Name": .string(name), "Image": .string(program),
                    "Node": .string(isBare && task.nodeID != .none ? task.nodeID.description : shown.nodeName),
                    "DesiredState": .string(task.desired.dockerWord),
                    "CurrentState": .string(state(task, session)), "Error": .string(error),
                    "Ports": .string(
                        task.hasEnded ? "" : task.ports.filter(\.isHostMode).dockerWords.joined(separator: ",")),
                    "Pid": status.pid == 0 ? "" : JSON(status.pid), "Service": .string(task.serviceName),
                    "ContainerID": .string(status.containerID), "ImageDigest": .string(status.imageDigest),
                    "Slot": JSON(task.slot), "ExitCode": status.exitCode.map { JSON($0) } ?? "",
                    "Secrets": .string(
                        shown.held.filter { $0.configID == .none }.map { version($0, of: task) }.joined(separator: ",")),
                    "Versions": .string(
                        shown.held.map { "\(version($0, of: task)) \($0.stageText)" }.joined(separator: ", ")),
                    "State": .string(status.state.dockerWord.lowercased()), "StateTime": since(task).dockerJSON,
                    "Reason": .string(reason),
                    "NextTryTime": (status.state == .pending ? task.startAfter : .zero).dockerJSON,
                ], meta: task.meta,
                cells: [
                    "ID": isFull ? task.id.description : task.id.short,
                    "Name": name == previous ? " \\_ " + name : name,
                ])
            previous = name
        }
        try listing.showListing(session)
    }

    /// Lists the active tasks of each position first: a failed start-first update leaves newer tasks that have ended.
    static func activeFirst(_ tasks: [ShownTask]) -> [ShownTask] {
        var ordered: [ShownTask] = []
        var rest = tasks[...]
        while let first = rest.first {
            let position = rest.prefix { $0.task?.name == first.task?.name }
            ordered += position.filter { $0.task?.isActive == true } + position.filter { $0.task?.isActive != true }
            rest = rest.dropFirst(position.count)
        }
        return ordered
    }

    /// `db@3`.
    private static func version(_ line: HeldVersion, of task: StoredTask) -> String {
        "\(task.spec.references.first { $0.source == line.source }?.name ?? line.secretID.short)@\(line.version)"
    }

    /// Why a running task lacks a new version of one of its secrets.
    private static func undelivered(_ shown: ShownTask) -> String? {
        guard shown.task?.status?.state == .running, let failed = shown.held.first(where: { $0.stage == .failed })
        else { return nil }
        return failed.shown == failed.version ? failed.error : "a new value has not arrived: \(failed.error)"
    }

    /// Why an update has left a task running; empty: none has.
    static func failedProof(beside task: StoredTask) -> String {
        guard task.isActive, let error = task.status?.nextError, !error.isEmpty else { return "" }
        return
            "an update could not \(task.status?.nextIsNoPull == true ? "start its successor" : "pull its image"): \(error)"
    }

    /// The reason why a task waits or failed; for a retry, when it will start.
    static func reason(_ task: StoredTask, now: Int64) -> String {
        let status = task.status ?? TaskStatus()
        // A task that was lost with its node or host has no error of its own.
        guard status.state != .orphaned, !status.endedWithHost else {
            return status.error.isEmpty ? status.message : status.error
        }
        return status.error.isEmpty ? nextTry(of: task, now: now) : status.error
    }

    /// `next try in 20s`; empty: the task is not waiting for a restart delay.
    static func nextTry(of task: StoredTask, now: Int64) -> String {
        let second: Int64 = 1_000_000_000
        let wait = Int64(clamping: task.startAfter.rawValue) - now
        guard task.state == .pending, task.desired == .running, wait > 0 else { return "" }
        return "next try in \(Moments.duration((wait + second - 1) / second * second))"
    }

    /// `Running 5 seconds ago`.
    private static func state(_ task: StoredTask, _ session: Session) -> String {
        let ago = session.ago(since(task))
        return task.state.dockerWord + (ago.isEmpty ? "" : " " + ago.prefix(1).lowercased() + ago.dropFirst())
    }

    /// The time at which a task entered its state.
    private static func since(_ task: StoredTask) -> Timestamp {
        task.status.flatMap { $0.since == .zero ? nil : $0.since } ?? task.meta?.created ?? .zero
    }
}

extension StoredTask {
    /// Whether this task replaces one that ended by itself, and has not been started yet.
    var awaitsRetry: Bool { failures > 0 && state == .pending }
}
