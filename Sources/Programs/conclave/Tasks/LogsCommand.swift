import Bytes
import Client
import CommandLine
import DockerJSON
import Glibc
import Linux
import Model
import Platform
import Text

/// `conclave logs` and `conclave service logs`.
enum LogsCommand {
    static let command: Verb = Verb(
        "logs", "Show the output of a service or a task",
        discussion: """
            Show the output of all tasks of a service, or of one task, from any node.

            Each task's lines are in order; lines of different tasks are shown as they arrive. Control characters reach your \
            terminal unchanged. --follow continues until the service is removed: it survives a change of leader and a \
            restart of the daemon, and includes tasks that start later and nodes that come back.

            A node keeps at least the last 8 MiB of each task's output, also for a while after the task has ended. A line's \
            timestamp is at most a second late, unless the node's daemon was down when the line was written.
            """,
        examples: [
            Example(
                "conclave service logs --follow --tail 10 web",
                "Show the last 10 lines of each task, then follow new output"),
            Example("conclave service logs --since 5m --timestamps web.1", "Show the last five minutes of one task"),
        ],
        flags: [
            .truth("follow", "f", "Keep showing new output"),
            .text("tail", "n", "string", "Lines to show from the end of each task's output", standard: "all"),
            .text("since", nil, "string", "Show lines since a time (2026-11-23T18:53:07Z) or an age (42m)"),
            .truth("timestamps", "t", "Show when each line was written"),
            .truth("raw", nil, "Do not put the task's name before each line"),
            .truth("no-task-ids", nil, "Do not show task IDs"),
            .truth("no-resolve", nil, "Show IDs instead of names"), Flags.full,
        ], refused: ["details": "log lines have no details other than their time and task"],
        arguments: [Argument("SERVICE|TASK", offering: [.services, .tasks])]
    ) { session throws(Failure) in
        let parsed = session.parsed
        var start = LogsStart()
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
        try session.client().readLogs(start) { message throws(Failure) in
            try output.show(message, session)
        }
        if output.isEmpty, output.code == 0 { try explainSilence(of: start.reference, session) }
        return output.code
    }

    /// A node says that a running task's output is not kept; of a task that has ended, it knows only the empty file.
    private static func explainSilence(of reference: String, _ session: Session) throws(Failure) {
        let spec =
            (try? ServiceCommands.findService(reference, session))?.spec?.task
            ?? (try? TaskCommands.findTask(reference, session))?.task?.spec
        guard let why = spec?.logging?.lackOfOutput else { return }
        throw Failure(.unspecified, "the output of \(reference) can't be read", why: why)
    }
}

/// The log lines of several tasks, each prefixed with its task's name.
struct LogOutput {
    /// The exit code: 1 when some output could not be read.
    var code: Int32 { lost.isEmpty ? 0 : 1 }
    /// Whether no line has been shown.
    private(set) var isEmpty = true
    private let isRaw: Bool
    private let showsTime: Bool
    private let showsID: Bool
    private let showsNames: Bool
    private let isFull: Bool
    private var names: [TaskID: String] = [:]
    /// Tasks that could not be read to their end.
    private var lost: Set<TaskID> = []
    /// The length of the longest name so far, to align the lines.
    private var width = 0

    init(_ parsed: Parsed<Handler>) {
        isRaw = parsed.has("raw")
        showsTime = parsed.has("timestamps")
        showsID = !parsed.has("no-task-ids")
        showsNames = !parsed.has("no-resolve")
        isFull = parsed.has("no-trunc")
    }

    mutating func show(_ message: ClusterClient.LogMessage, _ session: Session) throws(Failure) {
        switch message {
        case .source(let source):
            let name = name(source)
            if lost.remove(source.taskID) != nil { session.printNote("\(name) can be read again") }
            names[source.taskID] = name
            width = max(width, name.count)
        case .chunk(let chunk):
            if !chunk.lines.isEmpty { isEmpty = false }
            try show(chunk, session)
        case .end(let end):
            guard var failure = end.failure else { return }
            failure.message = "\(names[end.taskID] ?? end.taskID.short): \(failure.message)"
            lost.insert(end.taskID)
            session.reportFailure(failure)
        case .interrupted(let failure): session.printNote("\(failure.message.printable); reconnecting")
        }
    }

    private func show(_ chunk: LogsChunk, _ session: Session) throws(Failure) {
        if chunk.missed > 0 {
            session.printNote("\(name(of: chunk)): \(chunk.missed) bytes were dropped before they could be shown")
        }
        let (out, errors) = formattedLines(chunk)
        do throws(SystemError) {
            try StandardOutput.write(Bytes(out), to: STDOUT_FILENO)
            try StandardOutput.write(Bytes(errors), to: STDERR_FILENO)
        } catch {
            throw Failure(.unspecified, "the output can't be written", why: "\(error)")
        }
    }

    /// The lines as they are shown, split into the task's standard output and standard error.
    func formattedLines(_ chunk: LogsChunk) -> (out: [UInt8], errors: [UInt8]) {
        let name = name(of: chunk)
        let padded = name + String(repeating: " ", count: max(0, width - name.count))
        var out: [UInt8] = []
        var errors: [UInt8] = []
        for line in chunk.lines {
            var start: [UInt8] = []
            if showsTime { start += Array((Moments.timestamp(Int64(clamping: line.time.rawValue)) + " ").utf8) }
            if !isRaw { start += Array((padded + "    | ").utf8) }
            // Each part gets the prefix, so a node can't forge another task's line by embedding a newline.
            for part in line.data.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
                let whole = start + part + [UInt8(ascii: "\n")]
                if line.error { errors += whole } else { out += whole }
            }
        }
        return (out, errors)
    }

    private func name(of chunk: LogsChunk) -> String { names[chunk.taskID] ?? chunk.taskID.short }

    /// `svc.1.7ybqr48siwfh@vm`, as in Docker.
    private func name(_ source: LogsSource) -> String {
        func shown<Kind>(_ id: ID<Kind>) -> String { isFull ? id.description : id.short }
        var name = "\(showsNames ? source.service : shown(source.serviceID)).\(source.slot)"
        // A task of a global service is named after its node.
        if source.slot == 0 { name = String(name.dropLast()) + shown(source.nodeID) }
        if showsID { name += ".\(shown(source.taskID))" }
        return (name + "@" + (showsNames ? source.node : shown(source.nodeID))).printable
    }
}
