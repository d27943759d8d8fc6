import CommandLine
import Model
import Wire

/// The options that describe a new version, and how it is rolled out.
enum RolloutFlags {
    static let generate = Flag.text(
        "generate", nil, "recipe",
        """
        Let a manager generate the value: \(Recipe.forms); SET is alnum \
        (the default), alpha, lower, digits or ascii
        """
    ).offering([.words(["password", "hex:32", "base64:32", "base64url:32", "ed25519", "x25519"])])
    static let keep = Flag.number("keep", nil, "Number of versions to keep (default 10)")
    static let hook = Flag.text(
        "hook", nil, "name", "Name of the hooks on the managers that create and retire the credential for each value")
    static let wait = Flag.boolean(
        "wait", nil, "Wait until the rollout has finished; exit with code 11 if it is rolled back")

    static let stage = Flag.boolean(
        "stage", nil, "Only store the version; \"conclave secret rollout resume\" starts its rollout")
    static let leaked = Flag.boolean(
        "leaked", nil, "For a signing key: stop accepting the old key at once, and never roll back to it")
    static let force = Flag.boolean(
        "force", nil,
        "Allow an expired certificate, a value that a compromised node held, a change of a data key, or an untried seed"
    )

    static let version: [Flag] = [
        .text("note", nil, "string", "Note to store with the version, shown in its history"),
        .text(
            "expires", nil, "date",
            """
            When the version expires: a date, a time, or a duration such as 90d (default when its certificate \
            expires)
            """),
    ]

    static let pace: [Flag] = [
        .number(
            "parallelism", nil,
            "Number of tasks in a batch; 0 means all (default 1 if any task has on-change or verify, otherwise 0)"),
        .number(
            "canary", nil,
            "Number of tasks in a first batch, which must pass the whole --monitor period before other batches start"),
        .text("delay", nil, "duration", "Delay between batches, such as 10s"),
        .text(
            "monitor", nil, "duration",
            "How long to watch each task for failure after it gets the new version (default 5s)"),
        .text(
            "max-failure-ratio", nil, "decimal",
            "Fraction of tasks, from 0 to 1, that may fail before --failure-action applies"),
        .choice(
            "failure-action", nil, ["rollback", "pause", "continue"],
            "What to do when more tasks fail than --max-failure-ratio allows (default rollback)"),
        .text(
            "overlap", nil, "duration",
            "How long after the rollout tasks can still read the old version as NAME.previous, such as 1h"),
    ]

    /// For commands that begin a rollout.
    static let all: [Flag] =
        pace + [
            stage, wait, Flags.noOutput, force, Flags.dryRun,
        ]

    /// For `secret update` and `config update`.
    static let update: [Flag] = Array([[keep, Flags.revision], Flags.labelChanges, version, all].joined())

    /// Whether an option is given that means nothing without a new version.
    static func expectsVersion(_ session: Session) -> Bool {
        (pace.map(\.name) + ["stage", "wait", "leaked"]).contains(where: session.parsed.isGiven)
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
            $0.leaked = parsed.has("leaked")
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
