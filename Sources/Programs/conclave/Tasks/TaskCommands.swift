import CommandLine
import DockerJSON
import Meanings
import Model
import Wire

/// `conclave task`.
enum TaskCommands {
    static let group: Verb = Verb(
        "task", "Inspect tasks",
        discussion: """
            Inspect tasks.

            A task is one run of a service on one node. TASK is a task's name, such as web.1, its ID, or a prefix \
            of its ID; "conclave ps" lists tasks.
            """,
        commands: [inspect, StatsCommand.command], refusedCommands: DockerHabits.task)

    private static let inspect: Verb = Verb(
        "inspect", "Show tasks in detail",
        discussion: """
            Show tasks in detail: each task's spec, state and node, and the versions of its secrets.

            Protection shows how well the task's secrets are protected from being swapped to disk: secure (they are \
            never swapped out), files-only (the program's own copies may be), weak (they could be, \
            but the host has no swap) or insecure.
            """,
        examples: [
            Example("conclave task inspect web.1", "Show everything about one task"),
            Example(
                "conclave task inspect -f '{{.Protection}}' web.1",
                "Show whether a task's secrets can be swapped to disk"),
        ],
        flags: [Flags.inspectFormat], arguments: [Argument("TASK", .several, offering: [.tasks])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments) { (reference) throws(Failure) in
            try findTask(reference, session).dockerJSON
        }
    }

    static func findTask(_ reference: String, _ session: Session) throws(Failure) -> ShownTask {
        let request = ListTasks { $0.references = [reference] }
        guard let shown = try listTasks(request, session).first else { throw .unexpected }
        return shown
    }

    static func listTasks(_ request: ListTasks, _ session: Session) throws(Failure) -> [ShownTask] {
        guard case .tasks(let answer)? = try session.askDaemon(.listTasks(request)).result else { throw .unexpected }
        return answer.tasks
    }
}
