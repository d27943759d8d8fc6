import CommandLine
import Model

/// `--health-…`: the options of a task's health check.
enum HealthFlags {
    static let all: [Flag] = [
        .text("health-cmd", nil, "string", "Command that checks whether a task is healthy"),
        .text("health-interval", nil, "duration", "Time between health checks, such as 30s"),
        .number("health-retries", nil, "Number of failed checks in a row that make a task unhealthy"),
        .text("health-start-interval", nil, "duration", "Time between health checks during the start period"),
        .text(
            "health-start-period", nil, "duration", "Time after a task's start during which failed checks do not count"),
        .text("health-timeout", nil, "duration", "How long one health check may take"),
        .boolean("no-healthcheck", nil, "Turn off health checks, including the image's"),
    ]

    /// Applies the given options to a program's spec; the rest is unchanged.
    ///
    /// - Throws: Docker's error when `--no-healthcheck` is combined with a `--health-…` option.
    static func applyHealthFlags(_ program: inout ProgramSpec, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        let isSaid = all.contains { $0.name != "no-healthcheck" && parsed.isGiven($0.name) }
        if parsed.has("no-healthcheck") {
            guard !isSaid else { throw Failure(.invalid, "--no-healthcheck conflicts with --health-* options") }
            program.health = HealthCheck()
            program.health?.test = ["NONE"]
            return
        }
        guard isSaid else { return }
        var health = program.health ?? HealthCheck()
        if health.test == ["NONE"] { health.test = [] }
        if let command = parsed.text("health-cmd") { health.test = command.isEmpty ? [] : ["CMD-SHELL", command] }
        if let time = try session.milliseconds("health-interval") { health.intervalMilliseconds = time }
        if let time = try session.milliseconds("health-timeout") { health.timeoutMilliseconds = time }
        if let time = try session.milliseconds("health-start-period") { health.startPeriodMilliseconds = time }
        if let time = try session.milliseconds("health-start-interval") { health.startIntervalMilliseconds = time }
        if let number = parsed.number("health-retries") { health.retries = UInt32(clamping: number) }
        program.health = health
    }
}
