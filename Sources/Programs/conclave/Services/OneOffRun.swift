import Bytes
import Client
import CommandLine
import Compose
import DockerJSON
import Glibc
import Linux
import Meanings
import Model
import Text
import Wire

/// `conclave service run`: a job of one task, made from a service's spec, and removed when it has ended.
struct OneOffRun {
    static let command: Verb = Verb(
        "run", "Run a command once, with the image, networks and secrets of a service",
        discussion: """
            Run a command once, with the image, networks, secrets and mounts of a service. Its unnamed volumes are new.

            The command replaces the service's command; the image's entry point still applies. The task publishes no \
            ports, is not reachable under the service's DNS names, has no health check, and is never restarted. It \
            keeps the versions of secrets that it started with.

            conclave passes on the task's output byte for byte, and with -i or -T its input. It exits with the task's \
            exit code, or fails if output was lost. Ctrl-C stops the task. It has no terminal; for a shell, use \
            "conclave exec".

            While a service's only task writes to a volume, a command is required: a second server would damage the data.
            """,
        examples: [
            Example("conclave service run shop_app ./manage.py migrate", "Run a migration by hand"),
            Example("conclave service run -i shop_app psql <dump.sql", "Load a dump"),
        ],
        flags: [
            .list(
                "env", "e", "list", "Environment variable, as NAME=value; NAME alone copies it from your environment"),
            .text("entrypoint", nil, "command", "Override the image's entry point"),
            .boolean("interactive", "i", "Pass standard input to the command"),
            InputFlags.noTerminal,
            .text("user", "u", "string", "User to run the command as: USER or USER:GROUP, by name or number"),
            .text("workdir", "w", "string", "Working directory of the command"),
            .boolean("rm", nil, "Has no effect: the task is always removed"),
        ],
        arguments: [Argument("SERVICE", offering: [.services]), Argument("COMMAND", .rest)]
    ) { session throws(Failure) in
        let service = try ServiceCommands.findService(session.parsed.arguments[0], session)
        var generator = SystemRandomNumberGenerator()
        var spec = try jobSpec(from: service, suffix: TaskID(random: &generator).short.prefix(6), session)
        if !(service.spec?.task).isMeantToEnd, let writer = try SecondWriter(spec, beside: service, session),
            writer.isSameProgram
        {
            throw writer.refusal(try: "give another command, or scale the service to 0 first")
        }
        warnOfUnnamedVolumes(of: service, session)
        spec.task?.isAttached = true
        spec.task?.program?.openInput = InputFlags.passesInput(session.parsed)
        try pinVersions(in: &spec, session)
        for number in [SIGINT, SIGTERM, SIGHUP, SIGPIPE] { signal(number) { unsafe OneOffRun.interruption = $0 } }
        // The warnings would be those of the service, which its own deploy has shown.
        _ = try session.client().sendRequest(.putService(PutService { $0.spec = spec }))
        defer { _ = try? session.askDaemon(.deleteService(.named(spec.name))) }
        var run = OneOffRun(job: spec.name, session: session)
        return try InputFlags.watchingInput(session) { () throws(Failure) in try run.followTask() }
    }

    /// The signal that has asked the command to end; 0: none.
    private static nonisolated(unsafe) var interruption: Int32 = 0
    /// How long a task may stay without a node, for example while another task frees the resources that it needs.
    private static let pendingLimit = Duration.seconds(15)

    private let job: String
    private let session: Session
    /// Where the log is read from, if the task has started before this command took its streams.
    private var cursor: LogsCursor
    private var hasHadStreams = false
    private var hasReadLog = false
    private var missedBytes: UInt64 = 0

    private init(job: String, session: Session) {
        self.job = job
        self.session = session
        cursor = LogsCursor(LogsStart { $0.reference = job })
    }

    // MARK: - The job

    static func jobSpec(from service: Service, suffix: Substring, _ session: Session) throws(Failure)
        -> ServiceSpec
    {
        let parsed = session.parsed
        var task = service.spec?.task ?? TaskSpec()
        var program = task.program ?? ProgramSpec()
        let words = Array(parsed.arguments.dropFirst())
        if let entry = parsed.text("entrypoint") { program.command = try ShellWords.split(entry, of: "entrypoint") }
        if task.container == nil, !parsed.isGiven("entrypoint"), let first = words.first {
            program.command = [first]
            program.arguments = Array(words.dropFirst())
        } else if !words.isEmpty || parsed.isGiven("entrypoint") {
            program.arguments = words
        }
        let added = ProgramInputs.keepingOwnTemplates(ProgramInputs.variables(parsed.list("env")), session)
        program.environment = ProgramInputs.merged(program.environment, added, without: [])
        program.user = parsed.text("user") ?? program.user
        program.directory = parsed.text("workdir") ?? program.directory
        program.health = task.container == nil ? nil : HealthCheck { $0.test = ["NONE"] }
        program.terminal = false
        program.openInput = false
        // The job has a name of its own, and its volumes must be the service's.
        for index in program.mounts.indices {
            program.mounts[index].source = program.mounts[index].source.replacing(
                "{{.Service.Name}}", with: service.name)
        }
        task.program = program
        task.ports = []
        task.logging = LogDriver { $0.name = "json-file" }
        if task.container == nil { task.logging = nil }
        task.restart = RestartPolicy { $0.condition = .none }
        for index in task.networks.indices { task.networks[index].aliases = [] }
        // A proxy that reads labels must not mistake this task for one of the service's.
        let stack = service.spec?.labels[StackLabel.namespace]
        task.container?.labels = StringMap()
        task.container?.labels[StackLabel.namespace] = stack
        if let image = service.image { task.container?.image = image }
        return ServiceSpec {
            $0.name = "\(service.name.prefix(bytes: StoreLimits.serviceNameBytes - 11))-run-\(suffix)"
            $0.labels[StackLabel.namespace] = stack
            $0.labels[VolumePolicy.label] = service.spec?.labels[VolumePolicy.label]
            $0.task = task
            $0.usesDNSRoundRobin = true
            $0.links = service.spec?.links ?? []
            $0.replicated = ReplicatedMode { $0.replicas = 1 }
            $0.job = JobSpec { $0.isOneOff = true }
        }
    }

    /// A backup that is made this way would be empty.
    private static func warnOfUnnamedVolumes(of service: Service, _ session: Session) {
        let targets = Set(service.keptVolumes.filter { $0.isInUse && $0.isHandedOn }.map(\.target.printable))
        for target in targets.sorted() {
            session.printWarning(
                "the command gets a new unnamed volume at \(target), without the service's data; conclave exec reaches that"
            )
        }
    }

    /// A rotation would otherwise stop the command halfway, or retire its login.
    private static func pinVersions(in spec: inout ServiceSpec, _ session: Session) throws(Failure) {
        guard var program = spec.task?.program else { return }
        func version(_ kind: String, _ name: String) throws(Failure) -> UInt64 {
            let found = try VersionCommands(kind: kind).find(name, session)
            return found.rollout == .preparing ? found.object.completed : found.current
        }
        for (index, secret) in program.secrets.enumerated() where secret.version == 0 {
            program.secrets[index].version = try version("secret", secret.secretName)
            program.secrets[index].reaction = nil
        }
        for (index, config) in program.configs.enumerated() where config.version == 0 {
            program.configs[index].version = try version("config", config.configName)
            program.configs[index].reaction = nil
        }
        program.reaction = nil
        spec.task?.program = program
    }

    // MARK: - Its task

    /// Shows the task's output until it has ended; returns its exit code.
    private mutating func followTask() throws(Failure) -> Int32 {
        var last = StoredTask()
        var pendingEnd = ContinuousClock.now + Self.pendingLimit
        let request = ListTasks { [job] in $0.services = [job] }
        let limit = try session.openEndedTimeout()
        let deadline = ContinuousClock.now + limit
        let missing = try session.poll(for: limit, firstPause: .milliseconds(10)) {
            (ask) throws(Failure) in
            guard unsafe Self.interruption == 0 else { return nil }
            guard case .tasks(let list)? = try ask(.listTasks(request)).result else { throw .unexpected }
            last = list.tasks.first?.task ?? StoredTask()
            if !hasHadStreams, last.state == .ready { try passStreams(of: last, until: deadline) }
            if !hasHadStreams, last.state >= .running, last.state != .rejected, last.state != .orphaned {
                try showNewOutput()
            }
            guard last.state == .pending, last.status?.error.isEmpty == false else {
                pendingEnd = .now + Self.pendingLimit
                return last.hasEnded ? nil : "its task is \(last.state.dockerWord.lowercased())"
            }
            return .now < pendingEnd ? last.status?.error : nil
        }
        guard unsafe Self.interruption == 0 else { return unsafe 128 + Self.interruption }
        if let missing { throw Failure(.timedOut, "the command was stopped, because it timed out", why: missing) }
        guard missedBytes == 0 else {
            throw Failure(
                .unspecified, "the output is incomplete",
                why: "\(missedBytes) bytes were dropped before they could be shown",
                try: "the same command again, or conclave exec")
        }
        if let code = last.status?.exitCode { return code }
        guard last.state != .complete else { return 0 }
        let why = last.status.map { $0.fault?.revealed ?? $0.message } ?? ""
        throw Failure(
            .unspecified,
            last.state == .orphaned ? "it is not known whether the command has ended" : "the command did not run",
            why: why)
    }

    /// Returns when all output has come, or the command was interrupted.
    private mutating func passStreams(of task: StoredTask, until deadline: ContinuousClock.Instant) throws(Failure) {
        var start = ExecStart {
            $0.task = task.id.description
            $0.attaches = true
        }
        start.input = InputFlags.passesInput(session.parsed)
        let code: Int32
        do throws(Failure) {
            code = try session.client().exec(start) { unsafe Self.interruption != 0 || ContinuousClock.now >= deadline }
        } catch {
            // The task has moved on by itself: it has failed, for example.
            if [.conflict, .notFound].contains(error.code) { return }
            throw Failure(
                .unspecified, "the command's output is incomplete",
                why: error.message + (error.why.isEmpty ? "" : ": \(error.why)"), try: error.advice)
        }
        hasHadStreams = true
        if code == 128 + SIGPIPE { unsafe Self.interruption = SIGPIPE }
        guard code != 0, unsafe Self.interruption == 0 else { return }
        throw .now >= deadline
            ? Failure(.timedOut, "the command was stopped, because it timed out", why: "its task is running")
            : Failure(.unspecified, "the command's output is incomplete")
    }

    /// A log has lines, and drops the oldest.
    private mutating func showNewOutput() throws(Failure) {
        if !exchange(&hasReadLog, with: true), !Output.isTerminal(STDOUT_FILENO) {
            session.printWarning(
                "the output is read from the task's log, as lines of text, and may not be exact")
        }
        try session.client().readLogs(cursor.start) { (message) throws(Failure) in
            guard cursor.advance(over: message) else { return }
            if case .end(let end) = message, let failure = end.failure { throw failure }
            guard case .chunk(let chunk) = message else { return }
            missedBytes += chunk.missed
            for line in chunk.lines {
                try? StandardOutput.write(
                    Bytes(line.data.array + [UInt8(ascii: "\n")]), to: line.error ? STDERR_FILENO : STDOUT_FILENO)
            }
        }
        cursor.resumeStream()
    }
}
