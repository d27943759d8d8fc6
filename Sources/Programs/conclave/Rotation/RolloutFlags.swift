import CommandLine
import Model
import Text
import Wire

/// The options that describe a new version, and how it is rolled out.
enum RolloutFlags {
    static let generate = Flag.text(
        "generate", nil, "recipe", "Let a manager make the value: password[:LENGTH[:SET]], hex:BYTES, ed25519 or x25519"
    ).offering([.words(["password", "hex:32", "ed25519", "x25519"])])
    static let keep = Flag.number("keep", nil, "Number of versions to keep (default 10)")
    static let hook = Flag.text(
        "hook", nil, "name", "Hooks on the managers that make and remove the value's credential")
    static let wait = Flag.truth("wait", nil, "Follow the rollout to its end; exit with code 11 if it is rolled back")

    static let stage = Flag.truth(
        "stage", nil, "Only store the version; \"conclave secret rollout resume\" begins its rollout")
    static let force = Flag.truth(
        "force", nil, "Allow a certificate that has ended, or a value that a compromised node held")

    static let version: [Flag] = [
        .text("note", nil, "string", "Note for the history"),
        .text(
            "expires", nil, "date",
            "When the version expires: a date, a time or a duration (default its certificate's end)"),
    ]

    static let pace: [Flag] = [
        .number(
            "parallelism", nil, "Tasks in a batch; 0 means all (default 1 if a task has on-change or verify, else 0)"),
        .number("canary", nil, "Tasks in a first batch that is monitored to its end before any other begins"),
        .text("delay", nil, "duration", "Delay between two batches"),
        .text("monitor", nil, "duration", "How long a task is watched after it has taken the version (default 5s)"),
        .text("max-failure-ratio", nil, "decimal", "Share of tasks, from 0 to 1, that may fail"),
        .choice(
            "failure-action", nil, ["rollback", "pause", "continue"],
            "What happens when more tasks fail (default rollback)"),
        .text(
            "overlap", nil, "duration", "How long after the rollout tasks still see the old version as NAME.previous"),
    ]

    /// For commands that begin a rollout.
    static let all: [Flag] =
        pace + [
            stage, wait, force, Flags.dryRun,
        ]

    /// For `secret update` and `config update`.
    static let update: [Flag] = Array([[keep, Flags.revision], Flags.labelChanges, version, all].joined())

    /// Whether an option is given that means nothing without a new version.
    static func expectsVersion(_ session: Session) -> Bool {
        (pace.map(\.name) + ["stage", "wait"]).contains(where: session.parsed.isGiven)
    }

    static func hasPace(_ session: Session) -> Bool { pace.contains { session.parsed.isGiven($0.name) } }

    /// `--keep`; `nil`: it was not given.
    static func keptVersions(_ session: Session) throws(Failure) -> UInt32? {
        guard let number = session.parsed.number("keep") else { return nil }
        guard number > 0 else {
            throw session.invalid("0", "keep", "the current version is always kept; give 1 or more")
        }
        return UInt32(clamping: number)
    }

    /// - Parameter stored: the settings that count where no option is given.
    static func rolloutSpec(_ session: Session, over stored: RolloutSpec? = nil) throws(Failure) -> RolloutSpec {
        let parsed = session.parsed
        guard !parsed.has("stage") || !parsed.has("wait") else {
            throw Failure(
                .invalid, "--stage and --wait can't be used together", try: "conclave secret rollout resume --wait")
        }
        var spec = RolloutSpec {
            $0.canary = parsed.number("canary").map { UInt32(clamping: $0) } ?? stored?.canary ?? 0
            $0.stage = parsed.has("stage")
        }
        spec.pace = try UpdateFlags.changed(stored?.pace, prefix: "", session)
        spec.overlapMilliseconds = try session.milliseconds("overlap") ?? stored?.overlapMilliseconds ?? 0
        spec.retiresUntold = parsed.isGiven("overlap") ? spec.overlapMilliseconds == 0 : stored?.retiresUntold == true
        return spec
    }

    static func versionChange(_ session: Session) throws(Failure) -> VersionChange {
        var change = VersionChange {
            $0.note = session.parsed.text("note") ?? ""
            $0.recipe = session.parsed.text("generate") ?? ""
        }
        if session.parsed.isGiven("generate") { _ = try Recipe(change.recipe) }
        change.rollout = try rolloutSpec(session)
        change.force = session.parsed.has("force")
        change.expires = try session.expiryOption() ?? .zero
        return change
    }
}
