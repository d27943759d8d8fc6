import Client
import CommandLine
import DockerJSON
import Glibc
import Model
import Text
import Wire

/// `conclave stats` and `conclave task stats`.
enum StatsCommand {
    static let command: Verb = Verb(
        "stats", "Show the CPU and memory use of tasks",
        discussion: """
            Show the CPU and memory use of the named tasks, of the tasks of the named services, or of all running tasks.

            CPU % is measured over one second; 100% is one full core. Memory use excludes the inactive file cache. LIMIT \
            is the service's --limit-memory. "-" means that no limit is set, or that the host can't measure the value.
            """,
        examples: [
            Example("conclave task stats", "Show all running tasks"),
            Example("conclave task stats web db.1", "Show the tasks of web, and the task db.1"),
            Example("conclave task stats --format '{{.Name}} {{.MemoryBytes}}' web", "Print bytes, for a script"),
        ],
        flags: [
            Flags.listFormat, Flags.full,
            .boolean("no-stream", nil, "Accepted for compatibility with Docker; the command always measures only once"),
        ],
        arguments: [Argument("TASK|SERVICE", .any, offering: [.services, .tasks])]
    ) { session throws(Failure) in
        let tasks = try selectedTasks(session)
        let ids = tasks.map { $0.task?.id ?? .none }
        let first = try session.client().usage(of: ids)
        usleep(1_000_000)
        let second = try session.client().usage(of: ids)
        let rows = tasks.indices.map { Row(tasks[$0], first[$0], second[$0]) }
        try listing(rows, full: session.parsed.has("no-trunc")).showListing(session)
        var code: Int32 = 0
        for (shown, usage) in zip(tasks, second) {
            guard var failure = usage.failure else { continue }
            failure.message = "\(shown.task?.name ?? ""): \(failure.message)"
            session.reportFailure(failure)
            code = 1
        }
        return code
    }

    /// The selected running tasks, each once; a task that is named directly is included even if it does not run.
    private static func selectedTasks(_ session: Session) throws(Failure) -> [ShownTask] {
        let references = session.parsed.arguments
        guard !references.isEmpty else { return try TaskCommands.listTasks(ListTasks(), session).filter(isRunning) }
        var found: [ShownTask] = []
        for reference in references {
            for shown in try findTasks(reference, session)
            where !found.contains(where: { $0.task?.id == shown.task?.id }) {
                found.append(shown)
            }
        }
        return found
    }

    private static func findTasks(_ reference: String, _ session: Session) throws(Failure) -> [ShownTask] {
        let request = ListTasks { $0.services = [reference] }
        do throws(Failure) {
            return try TaskCommands.listTasks(request, session).filter(isRunning)
        } catch  where error.code == .notFound {
            do throws(Failure) {
                return [try TaskCommands.findTask(reference, session)]
            } catch  where error.code == .notFound {
                throw Failure(.notFound, "no such task or service: \(reference)")
            }
        }
    }

    private static func isRunning(_ shown: ShownTask) -> Bool { shown.task?.status?.state == .running }

    // MARK: - The table

    /// A task's resource usage between two samples.
    struct Row {
        let task: StoredTask
        let node: String
        /// Percent of one CPU core; `nil`: unknown.
        let percent: Double?
        let memory: UInt64?
        let processes: UInt64?

        init(_ shown: ShownTask, _ first: TaskUsage, _ second: TaskUsage) {
            task = shown.task ?? StoredTask()
            node = shown.nodeName
            memory = second.memoryBytes
            processes = second.processes
            percent = second.percent(since: first)
        }

        var limit: UInt64? { task.spec?.limits.flatMap { $0.memoryBytes > 0 ? $0.memoryBytes : nil } }
    }

    static func listing(_ rows: [Row], full: Bool) -> Listing {
        var listing = Listing([
            .id, .name(), .init("Node", "NODE"), .init("CPUPerc", "CPU %"),
            .init("MemUsage", "MEM USAGE / LIMIT"), .init("PIDs", "PIDS"),
        ])
        for row in rows {
            let id = row.task.id
            listing.append(
                id: id.description,
                [
                    "ID": .string(id.description), "Name": .string(row.task.name),
                    "Node": .string(row.node), "CPUPerc": .string(TaskUsage.text(ofPercent: row.percent)),
                    "MemUsage": .string("\(size(row.memory)) / \(size(row.limit))"),
                    "PIDs": .string(row.processes.map(String.init) ?? "-"),
                    "MemoryBytes": row.memory.map { JSON($0) } ?? "", "Service": .string(row.task.serviceName),
                    "CPUPercent": row.percent.map(JSON.number) ?? "",
                    "MemoryLimitBytes": row.limit.map { JSON($0) } ?? "",
                    "Processes": row.processes.map { JSON($0) } ?? "",
                ], cells: full ? [:] : ["ID": id.short])
        }
        return listing
    }

    private static func size(_ bytes: UInt64?) -> String {
        bytes.map { Quantities.bytes(Int64(clamping: $0)) } ?? "-"
    }
}
