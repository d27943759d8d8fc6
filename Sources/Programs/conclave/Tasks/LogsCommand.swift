import Client
import CommandLine
import DockerJSON
import Model

/// `conclave logs` and `conclave service logs`.
enum LogsCommand {
    static let command: Verb = Verb(
        "logs", "Show the output of a service or a task",
        discussion: """
            Show the output of all tasks of a service, or of one task, from any node.

            Lines are sorted by time, the newest last; with --follow, lines from different tasks are shown as they \
            arrive. A terminal gets a line's colours, but no other control sequences; a file or a pipe gets every byte. \
            --follow continues until the service is removed: it survives a change of leader and a restart of the \
            daemon, and includes tasks that start later and nodes that come back.

            A node keeps at least the last 8 MiB of each task's output, and keeps it for a while after the task has \
            stopped. A line's timestamp is at most a second late, unless the node's daemon was down when the line was \
            written.
            """,
        examples: [
            Example(
                "conclave service logs --follow --tail 10 web",
                "Show the last 10 lines of each task, then follow new output"),
            Example("conclave service logs --since 5m --timestamps web.1", "Show the last five minutes of one task"),
        ],
        flags: flags, refused: refused,
        arguments: [Argument("SERVICE|TASK", offering: [.services, .tasks])]
    ) { session throws(Failure) in try showLogs(isOfStack: false, session) }

    static let ofStack: Verb = Verb(
        "logs", "Show the output of a stack's services",
        discussion: """
            Show the output of all services that are currently in a stack, in the same way as "conclave service logs".
            """,
        examples: [Example("conclave stack logs --follow --tail 10 shop", "Follow all services")],
        flags: flags, refused: refused, arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in
        try StackCommands.checkStackName(session.parsed.arguments[0])
        try session.client().refuseOldCluster()
        return try showLogs(isOfStack: true, session)
    }

    private static let refused = ["details": "log lines have no details other than their time and task"]
    private static let flags: [Flag] = [
        .boolean("follow", "f", "Keep showing new output"),
        .text(
            "tail", "n", "string", "Number of lines to show from the end of each task's output, or \"all\"",
            defaultValue: "all"),
        .text("since", nil, "string", "Show lines since this time (2026-11-23T18:53:07Z) or this long ago (42m)"),
        .boolean("timestamps", "t", "Show when each line was written"),
        .boolean("raw", nil, "Do not put the task's name before each line"),
        .boolean("no-task-ids", nil, "Do not show task IDs"),
        .boolean("no-resolve", nil, "Show IDs instead of names"), Flags.full,
    ]

    private static func showLogs(isOfStack: Bool, _ session: Session) throws(Failure) -> Int32 {
        let parsed = session.parsed
        var start = LogsStart()
        start.isOfStack = isOfStack
        start.reference = parsed.arguments[0]
        start.follow = parsed.has("follow")
        start.since = try session.moment("since") ?? .zero
        if let tail = parsed.text("tail"), tail != "all" {
            guard let lines = UInt64(tail) else {
                throw session.invalid(tail, "tail", "give a number of lines, or \"all\"")
            }
            start.tail = lines
        }
        var output = LogOutput(parsed)
        do throws(Failure) {
            try session.client().readLogs(start) { message throws(Failure) in try output.show(message, session) }
        } catch {
            try output.showHeldLines()
            throw error
        }
        try output.showHeldLines()
        if output.isEmpty, output.code == 0, !isOfStack { try explainSilence(of: start.reference, session) }
        return output.code
    }

    /// A node reports that a running task's output is not kept, but for a task that has ended it only sees an empty
    /// file.
    private static func explainSilence(of reference: String, _ session: Session) throws(Failure) {
        let spec =
            (try? ServiceCommands.findService(reference, session))?.spec?.task
            ?? (try? TaskCommands.findTask(reference, session))?.task?.spec
        guard let why = spec?.logging?.lackOfOutput else { return }
        throw Failure(.unspecified, "the output of \(reference) can't be read", why: why)
    }
}
