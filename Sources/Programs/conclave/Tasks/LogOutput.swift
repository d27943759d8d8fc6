import Bytes
import Client
import CommandLine
import Glibc
import Linux
import Model
import Platform
import Text
import Wire

/// The log lines of several tasks, each prefixed with its task's name.
struct LogOutput {
    typealias HeldLine = (time: Timestamp, task: TaskID, line: LogLine)

    /// The exit code: 1 when some output could not be read.
    var code: Int32 { lost.isEmpty ? 0 : 1 }
    /// Whether no line has been shown.
    private(set) var isEmpty = true
    private let isRaw: Bool
    private let showsTime: Bool
    private let showsID: Bool
    private let showsNames: Bool
    private let isFull: Bool
    /// Whether standard output, and standard error, is a terminal.
    var terminals = (out: Output.isTerminal(STDOUT_FILENO), errors: Output.isTerminal(STDERR_FILENO))
    private var names: [TaskID: String] = [:]
    /// Tasks that could not be read to their end.
    private var lost: Set<TaskID> = []
    /// The length of the longest name so far, to align the lines.
    private var width = 0
    private let isSorted: Bool
    /// The lines that wait to be sorted. A line counts as no older than its task's line before it.
    private var held: [HeldLine] = []
    private var heldBytes = 0
    /// The times of each task's first and last line.
    private var spans: [TaskID: (first: Timestamp, last: Timestamp)] = [:]

    /// Longer output is sorted in parts of this size.
    private static let sortedBytes = 256 << 20

    init(_ parsed: Parsed<Handler>) {
        isRaw = parsed.has("raw")
        showsTime = parsed.has("timestamps")
        showsID = !parsed.has("no-task-ids")
        showsNames = !parsed.has("no-resolve")
        isFull = parsed.has("no-trunc")
        isSorted = !parsed.has("follow")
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

    private mutating func show(_ chunk: LogsChunk, _ session: Session) throws(Failure) {
        if chunk.missed > 0 {
            session.printNote("\(name(of: chunk)): \(chunk.missed) bytes were dropped before they could be shown")
        }
        guard isSorted else { return try writeLines(of: chunk) }
        for line in chunk.lines {
            let span = spans[chunk.taskID]
            let time = max(line.time, span?.last ?? .zero)
            spans[chunk.taskID] = (span?.first ?? time, time)
            held.append((time, chunk.taskID, line))
            heldBytes += line.data.count + 128
        }
        if heldBytes > Self.sortedBytes { try showHeldLines() }
    }

    mutating func showHeldLines() throws(Failure) {
        var rest = takeHeldLines()[...]
        while let first = rest.first {
            // A run ends where the stream changes, so that a terminal shows both in order.
            let run = rest.prefix(1024).prefix { $0.task == first.task && $0.line.error == first.line.error }
            try writeLines(
                of: LogsChunk {
                    $0.taskID = first.task
                    $0.lines = run.map(\.line)
                })
            rest = rest.dropFirst(run.count)
        }
    }

    /// Podman 4 gives times in whole seconds. Among lines of one time, those of the task that began or ended earlier come
    /// first, or a task would seem to have run beside its successor.
    mutating func takeHeldLines() -> [HeldLine] {
        heldBytes = 0
        return exchange(&held, with: []).sorted { [spans] one, other in
            guard one.time == other.time, let own = spans[one.task], let theirs = spans[other.task] else {
                return one.time < other.time
            }
            return own < theirs
        }
    }

    private func writeLines(of chunk: LogsChunk) throws(Failure) {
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
                let isForTerminal = line.error ? terminals.errors : terminals.out
                let whole = start + (isForTerminal ? part.keepingOnlyColours : Array(part)) + [UInt8(ascii: "\n")]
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
