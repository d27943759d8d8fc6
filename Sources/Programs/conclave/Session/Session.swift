import Client
import CommandLine
import Glibc
import Meanings
import Model
import Text

/// One run of the program: its parsed command line, its connection to the daemon, and its output.
///
/// Data goes to standard output, notes and progress to standard error.
final class Session {
    let parsed: Parsed<Handler>
    /// Read once, so that all ages of one table agree; nanoseconds since 1970.
    let now: Int64
    /// Commands that report on the daemon itself fail at once if it is down, instead of waiting for its restart.
    var awaitsRestart = true
    /// Whether a manager may answer from its own copy of the state.
    var isStale: Bool
    private var connected: ClusterClient?
    /// The feature level that the cluster is known to have reached. It is asked for again only if a request needs more:
    /// the status is costly, and a stack may need thousands of requests.
    private var knownLevel = FeatureLevel.previous
    private(set) lazy var causes = CauseWatch(self)

    init(_ parsed: Parsed<Handler>) {
        self.parsed = parsed
        isStale = parsed.has("stale")
        now = Self.wallClock
    }

    /// Nanoseconds since 1970.
    static var wallClock: Int64 {
        var time = timespec()
        unsafe clock_gettime(CLOCK_REALTIME, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }

    // MARK: - The daemon

    /// The connection, made when it is first needed.
    func client() throws(Failure) -> ClusterClient {
        if let connected { return connected }
        let client = try ClusterClient(
            host: host, timeout: try timeout(),
            awaitsRestart: awaitsRestart)
        connected = client
        return client
    }

    func timeout() throws(Failure) -> Duration { try duration("timeout") ?? .seconds(30) }

    /// The next request makes a new connection.
    func dropConnection() {
        connected = nil
        knownLevel = FeatureLevel.previous
    }

    /// Asks the daemon; a failure in the reply is thrown, and its warnings are printed.
    func askDaemon(_ operation: Operation) throws(Failure) -> Reply {
        let reply = try askWithoutWarnings(operation)
        for line in reply.warning.split(separator: "\n") { printWarning(String(line)) }
        return reply
    }

    /// For the preview of a change that the user has not asked for, whose warnings would only confuse.
    func askWithoutWarnings(_ operation: Operation) throws(Failure) -> Reply {
        // A leader of the previous release would drop what it does not know, and report a success.
        if operation.level > knownLevel,
            case .status(let status)? = try askDaemon(.getStatus(GetStatus())).result, status.leader != .none
        {
            try operation.checkLevel(status.level)
        }
        let reply = try sendAgainIfOvertaken(operation)
        if case .status(let status)? = reply.result { knownLevel = max(knownLevel, status.level) }
        return shown(reply)
    }

    /// Whether the cluster works at this feature level or a later one, for a command that can do without a new feature.
    func hasLevel(_ level: UInt32) throws(Failure) -> Bool {
        guard level > knownLevel else { return true }
        guard case .status(let status)? = try askDaemon(.getStatus(GetStatus())).result else { throw .unexpected }
        // Level 0 means that the node does not know the level. The next request then fails too, with a better reason.
        return status.level >= level || status.level == 0
    }

    var hidesOutput: Bool { parsed.has(Flags.noOutput.name) }

    /// With `--no-output`, no part of a command gets a program's output, so none can print it.
    func shown(_ reply: Reply) -> Reply { hidesOutput ? reply.withOutputsDropped : reply }

    private func sendAgainIfOvertaken(_ operation: Operation, tries: Int = 10) throws(Failure) -> Reply {
        do throws(Failure) {
            return try client().sendRequest(operation, stale: isStale)
        } catch {
            guard tries > 1, error.reason == .staleRevision, operation.editsAnyRevision else { throw error }
            return try sendAgainIfOvertaken(operation, tries: tries - 1)
        }
    }

    // MARK: - Output

    /// Prints a line of data.
    func print(_ line: String) { Output.writeText(Output.escapedForTerminal(line) + "\n", to: STDOUT_FILENO) }

    /// Prints data that has its own newlines.
    func printText(_ text: String) { Output.writeText(text, to: STDOUT_FILENO) }

    /// Prints a line for the user on standard error.
    func printNote(_ line: String) { Output.writeText(line.printableText + "\n", to: STDERR_FILENO) }

    /// Prints a warning about something that succeeded but may be a mistake; nothing for an empty text.
    func printWarning(_ text: String) { if !text.isEmpty { printNote("warning: \(text)") } }

    /// Prints text for the user that is already safe for a terminal, and has its own newlines.
    func printNotes(_ text: String) { if !text.isEmpty { Output.writeText(text, to: STDERR_FILENO) } }

    func reportFailure(_ failure: Failure) { Output.printFailure(failure) }

    // MARK: - Several arguments

    /// Runs `body` for each item; every failure is shown, and the first one decides the exit code.
    func tryEach<Item>(_ items: [Item], _ body: (Item) throws(Failure) -> Void) -> Int32 {
        var code: Int32 = 0
        for item in items {
            do {
                try body(item)
            } catch {
                reportFailure(error)
                if code == 0 { code = error.code.exitCode }
            }
        }
        return code
    }

    // MARK: - Values of options

    /// The duration of an option; `nil`: not given.
    func duration(_ name: String) throws(Failure) -> Duration? {
        try milliseconds(name).map { .milliseconds($0) }
    }

    /// The duration of an option in milliseconds, rounded up, never negative.
    func milliseconds(_ name: String) throws(Failure) -> UInt64? {
        guard let text = parsed.text(name) else { return nil }
        guard let nanoseconds = try? Moments.read(durationOrDays: text), nanoseconds >= 0 else {
            throw invalid(text, name, "give a duration with its unit, such as 500ms, 5s or 1h30m")
        }
        return (UInt64(nanoseconds) + 999_999) / 1_000_000
    }

    /// The time of an option, given as a timestamp or an age; `nil`: not given.
    func moment(_ name: String) throws(Failure) -> Timestamp? {
        guard let text = parsed.text(name), !text.isEmpty else { return nil }
        return try moment(text, of: name)
    }

    /// The time that `text`, in the option `name`, gives as a timestamp or an age.
    func moment(_ text: String, of name: String) throws(Failure) -> Timestamp {
        if let ago = try? Moments.read(durationOrDays: text) {
            return Timestamp(rawValue: UInt64(clamping: now - ago))
        }
        // A date alone begins at midnight, UTC.
        if let moment = (try? Moments.read(timestamp: text)) ?? (try? Moments.read(timestamp: text + "T00:00:00Z")) {
            return Timestamp(rawValue: UInt64(clamping: moment))
        }
        // Whole seconds since 1970, as Docker takes them.
        if let seconds = UInt64(text), seconds < 1 << 33 { return Timestamp(seconds: seconds) }
        throw invalid(text, name, "give a time (2026-11-23T18:53:07Z) or an age (10m, 7d)")
    }

    /// The time of `--expires`, given as a date, a time or a duration; `nil`: not given.
    func expiryOption() throws(Failure) -> Timestamp? {
        guard let text = parsed.text("expires") else { return nil }
        let life = try? Moments.read(durationOrDays: text)
        let end =
            life.map { now.addingReportingOverflow($0).partialValue }
            ?? (try? Moments.read(timestamp: text.count == 10 ? text + "T00:00:00Z" : text))
        guard let end, end > 0, life ?? 0 >= 0 else {
            throw invalid(
                text, "expires", "give a date (2030-01-31), a time (2030-01-31T12:00:00Z) or a duration (90d)")
        }
        if end <= now { printWarning("--expires \(text.printable) is not in the future") }
        return Timestamp(rawValue: UInt64(end))
    }

    /// The failure for an option's invalid value.
    func invalid(_ value: String, _ flag: String, _ reason: String) -> Failure {
        Failure(.invalid, "invalid argument \"\(value.printable)\" for \"--\(flag)\" flag: \(reason)")
    }
}

extension Operation {
    /// Whether the leader edits the spec that it finds, and refuses the result if another change is committed first.
    fileprivate var editsAnyRevision: Bool {
        switch self {
        case .replaceSecret(let replace): replace.expected == .zero
        case .replaceConfig(let replace): replace.expected == .zero
        case .replaceService(let replace): replace.expected == .zero
        case .changeNode(let change): change.expected == .zero
        default: false
        }
    }
}

extension Session {
    /// Asks a question whose answer is no by default; `nil`: there is no terminal to ask on.
    func ask(_ question: String) -> Bool? {
        canAsk ? askWithoutTerminal(question) : nil
    }

    /// Whether a person can see a question, and answer it.
    var canAsk: Bool { Output.isTerminal(STDIN_FILENO) && Output.isTerminal(STDERR_FILENO) }

    /// The same where the answer may come from a pipe, as Docker's `prune` takes it.
    func askWithoutTerminal(_ question: String) -> Bool {
        Output.writeText(question.printable + " [y/N] ", to: STDERR_FILENO)
        let answer = readLine()
        if answer == nil { printNote("") }
        return ["y", "yes"].contains(answer?.lowercased())
    }
}
