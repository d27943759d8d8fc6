import CommandLine
import Model

/// `--update-…` and `--rollback-…`: how tasks are replaced.
enum UpdateFlags {
    static let all: [Flag] =
        flags("update", "an update", ["pause", "continue", "rollback"])
        + flags("rollback", "a rollback", ["pause", "continue"])

    private static func flags(_ prefix: String, _ what: String, _ actions: [String]) -> [Flag] {
        [
            .number("\(prefix)-parallelism", nil, "Number of tasks that \(what) replaces at a time; 0 means all"),
            .text("\(prefix)-delay", nil, "duration", "Delay between the batches of \(what)"),
            .choice("\(prefix)-failure-action", nil, actions, "What \(what) does when too many new tasks fail"),
            .text("\(prefix)-monitor", nil, "duration", "How long \(what) watches a new task for failure"),
            .text(
                "\(prefix)-max-failure-ratio", nil, "decimal",
                "Fraction of new tasks, from 0 to 1, that may fail during \(what)"),
            .choice(
                "\(prefix)-order", nil, ["stop-first", "start-first"],
                "Whether \(what) stops the old task or starts the new task first"),
        ]
    }

    /// Applies the given options to a service's spec; the rest is unchanged.
    static func applyUpdateFlags(_ spec: inout ServiceSpec, _ session: Session) throws(Failure) {
        spec.update = try changed(spec.update, prefix: "update-", session)
        spec.rollback = try changed(spec.rollback, prefix: "rollback-", session)
    }

    static func changed(
        _ old: UpdateConfig?, prefix: String, _ session: Session
    ) throws(Failure) -> UpdateConfig? {
        let parsed = session.parsed
        var config = old ?? UpdateConfig()
        if let number = parsed.number("\(prefix)parallelism") { config.parallelism = number }
        if let delay = try session.milliseconds("\(prefix)delay") { config.delayMilliseconds = delay }
        if let monitor = try session.milliseconds("\(prefix)monitor") { config.monitorMilliseconds = monitor }
        switch parsed.text("\(prefix)failure-action") {
        case "pause": config.failureAction = .pause
        case "continue": config.failureAction = .continue
        case "rollback": config.failureAction = .rollback
        default: break
        }
        switch parsed.text("\(prefix)order") {
        case "stop-first": config.order = .stopFirst
        case "start-first": config.order = .startFirst
        default: break
        }
        if let text = parsed.text("\(prefix)max-failure-ratio") {
            guard let ratio = Double(text), ratio >= 0, ratio <= 1 else {
                throw session.invalid(text, "\(prefix)max-failure-ratio", "give a number from 0 to 1, such as 0.25")
            }
            config.maxFailureRatio = ratio
        }
        return old == nil && config == UpdateConfig() ? nil : config
    }
}
