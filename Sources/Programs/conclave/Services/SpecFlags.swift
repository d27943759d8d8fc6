import CommandLine
import Compose
import Meanings
import Model
import Text
import Wire

/// Options of a task that `service create` and `service update` share.
enum SpecFlags {
    static let all: [Flag] =
        [
            .text("entrypoint", nil, "command", "Override the image's entry point"),
            .list("cap-add", nil, "list", "Add a Linux capability, such as NET_BIND_SERVICE, or ALL"),
            .list("cap-drop", nil, "list", "Drop a Linux capability, such as NET_RAW, or ALL"),
            .text("limit-cpu", nil, "decimal", "CPU cores that a task may use, such as 0.5"),
            .text("limit-memory", nil, "bytes", "Memory that a task may use, such as 512m"),
            .number("limit-pids", nil, "Maximum number of processes in a task"),
            .text("reserve-cpu", nil, "decimal", "CPU cores to reserve on the node for each task, such as 0.5"),
            .text("reserve-memory", nil, "bytes", "Memory to reserve on the node for each task, such as 512m"),
            .number("replicas-max-per-node", nil, "Maximum number of tasks on one node; 0 means no limit"),
            .choice(
                "restart-condition", nil, ["none", "on-failure", "any"],
                "When to restart a task that has exited; by default always, or on failure for a job"),
            .text(
                "restart-delay", nil, "duration",
                "Delay before the first restart, such as 5s; it doubles after each failure, up to 5m"),
            .number("restart-max-attempts", nil, "Number of restarts before giving up"),
            .text("restart-window", nil, "duration", "How long a task must run before its restart count is reset"),
            .text("stop-grace-period", nil, "duration", "How long a task may take to stop before it is killed"),
            .choice(
                "on-partition", nil, ["keep", "stop"],
                "Whether tasks keep running when their node loses contact with the managers"),
            .choice(
                "docker-api", nil, ["default", "discover", "engine"],
                """
                Access through Docker's socket: with default, a task that mounts the socket can read the cluster \
                and use the node's engine; with discover, it can only read the cluster; with engine, it gets the \
                engine's own socket
                """),
            .choice(
                "volume-policy", nil, VolumePolicy.allCases.map(\.rawValue),
                "Whether a task waits for the node that has its volume, or moves to another node without the data"),
            secretMemory,
        ] + ModeFlags.job + ReactionFlags.all + HealthFlags.all + UpdateFlags.all

    static let secretMemory = Flag.choice(
        "secret-memory", nil, ["required", "preferred"],
        "Whether secrets must be kept in memory that can't be swapped")

    /// Applies the given options to a task's spec; the rest is unchanged.
    static func apply(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        var program = task.program ?? ProgramSpec()
        try apply(&program, session)
        task.program = program
        try RuntimeFlags.applyRuntimeFlags(&task, session)
        try applyResources(&task, session)
        try applyRestart(&task, session)
        if let maxReplicas = parsed.number("replicas-max-per-node") {
            var placement = task.placement ?? Placement()
            placement.maxReplicas = maxReplicas
            task.placement = placement
        }
        switch parsed.text("on-partition") {
        case "keep": task.onPartition = .keep
        case "stop": task.onPartition = .stop
        default: break
        }
        if let level = parsed.text("docker-api").flatMap(DockerAPILevel.init(word:)) { task.dockerAPI = level }
        applySecretMemory(&task, session)
    }

    static func applyVolumePolicy(_ labels: inout StringMap, _ session: Session) {
        if let policy = session.parsed.text("volume-policy") { labels[VolumePolicy.label] = policy }
    }

    /// - Parameter flag: the option that adds paths.
    static func applyDisposablePaths(
        _ labels: inout StringMap, adding flag: String, removing removed: [String] = [], _ session: Session
    ) throws(Failure) {
        let added = session.parsed.list(flag)
        if let wrong = added.first(where: { !DisposablePaths.isValid($0) }) {
            throw Failure(
                .invalid, "--\(flag) can't be \"\(wrong.printable)\"",
                try: "one absolute path in the container, without commas or quotes; repeat the option for more")
        }
        if !added.isEmpty || !removed.isEmpty { DisposablePaths.change(&labels, adding: added, removing: removed) }
    }

    /// Refuses a `--docker-api` that the service's label would override.
    static func checkDockerAPI(against labels: StringMap, _ session: Session) throws(Failure) {
        guard let word = session.parsed.text("docker-api"), let label = labels[DockerAPILevel.label], word != label
        else { return }
        throw Failure(
            .invalid, "--docker-api \(word) contradicts the label \(DockerAPILevel.label)=\(label.printable)",
            try: "change or remove the label")
    }

    static func applySecretMemory(_ task: inout TaskSpec, _ session: Session) {
        switch session.parsed.text("secret-memory") {
        case "required": task.memory = .required
        case "preferred": task.memory = .preferred
        default: break
        }
    }

    private static func apply(_ program: inout ProgramSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        if let words = parsed.text("entrypoint") { program.command = try ShellWords.split(words, of: "entrypoint") }
        let added = parsed.list("cap-add").map(ProgramInputs.capability)
        let dropped = parsed.list("cap-drop").map(ProgramInputs.capability)
        // Adding a capability cancels an earlier drop, and vice versa.
        program.capabilitiesAdded = program.capabilitiesAdded.without(dropped).joined(with: added)
        program.capabilitiesDropped = program.capabilitiesDropped.without(added).joined(with: dropped)
        if let grace = try session.milliseconds("stop-grace-period") { program.stopGraceMilliseconds = grace }
        try ReactionFlags.applyReactionFlags(&program, session)
        try HealthFlags.applyHealthFlags(&program, session)
    }

    private static func applyResources(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        var limits = task.limits ?? Resources()
        if let cpu = try processors("limit-cpu", session) { limits.cpuNano = cpu }
        if let memory = try bytes("limit-memory", session) { limits.memoryBytes = memory }
        if let pids = session.parsed.number("limit-pids") { limits.pids = pids }
        if limits != Resources() || task.limits != nil { task.limits = limits }
        var reservations = task.reservations ?? Resources()
        if let cpu = try processors("reserve-cpu", session) { reservations.cpuNano = cpu }
        if let memory = try bytes("reserve-memory", session) { reservations.memoryBytes = memory }
        if reservations != Resources() || task.reservations != nil { task.reservations = reservations }
    }

    private static func applyRestart(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        var policy = task.restart ?? RestartPolicy()
        switch session.parsed.text("restart-condition") {
        case "none": policy.condition = .none
        case "on-failure": policy.condition = .onFailure
        case "any": policy.condition = .any
        default: break
        }
        if let delay = try session.milliseconds("restart-delay") { policy.delayMilliseconds = delay }
        if let attempts = session.parsed.number("restart-max-attempts") {
            policy.maxAttempts = UInt32(clamping: attempts)
        }
        if let window = try session.milliseconds("restart-window") { policy.windowMilliseconds = window }
        if policy != RestartPolicy() || task.restart != nil { task.restart = policy }
    }

    private static func bytes(_ flag: String, _ session: Session) throws(Failure) -> UInt64? {
        guard let text = session.parsed.text(flag) else { return nil }
        guard let count = try? Quantities.read(bytes: text) else {
            throw session.invalid(text, flag, "give a number of bytes, or one with a unit, such as 512m")
        }
        return UInt64(count)
    }

    /// Billionths of a processor.
    private static func processors(_ flag: String, _ session: Session) throws(Failure) -> UInt64? {
        guard let text = session.parsed.text(flag) else { return nil }
        guard let value = Double(text), value >= 0, value <= 1_000_000 else {
            throw session.invalid(text, flag, "give a number of CPU cores, such as 2 or 0.5")
        }
        return UInt64((value * 1_000_000_000).rounded())
    }
}
