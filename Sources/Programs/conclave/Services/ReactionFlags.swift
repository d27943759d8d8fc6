import CommandLine
import Compose
import Meanings
import Model

/// The reaction to a changed secret or config: as fields of one reference, and as options of a whole service.
enum ReactionFlags {
    static let all: [Flag] = [
        .list(
            "verify", nil, "command",
            "Check to run on new secrets and configs before a task gets them: a command, builtin:certificate, or none"
        ).offering([.words([Reaction.certificateCheck, "none"])]),
        .text(
            "on-change", nil, "action",
            "Action to run after a secret or config changes: signal:NAME, exec:COMMAND, restart or none"
        ).offering([.words(["signal:HUP", "restart", "none"])]),
        timeout,
    ]
    static let timeout = Flag.text(
        "reaction-timeout", nil, "duration", "How long --verify and --on-change may each take (default 30s)")

    static let discussion = """
        When a secret or config changes, --verify runs in the task first. It finds the new files at the paths that the \
        program uses, and in $CONCLAVE_SECRETS and $CONCLAVE_CONFIGS, while the program still sees the old ones. If it \
        succeeds, the files are replaced and the --on-change action runs, once for all files that changed together. A \
        command with shell syntax runs in /bin/sh. The fields verify= and on-change= of a --secret or --config \
        override these options for that file. With env=NAME, a secret or config is passed as an environment variable, \
        and a change restarts the tasks; --verify then runs in the old task, with the new variable. With env=*, each key of a \
        flat JSON object becomes a variable.
        """

    /// Applies the given options, after the program's references are complete.
    static func applyReactionFlags(_ program: inout ProgramSpec, _ session: Session) throws(Failure) {
        var reaction = program.reaction ?? Reaction()
        if let text = session.parsed.text("on-change") {
            try reaction.setOnChange(text, in: "--on-change", isOfGrant: session.isAboutGrant)
        }
        guard session.parsed.list("verify").count <= 1 else {
            throw Failure(
                .invalid, "--verify is given twice", why: "a \(session.receiverKind) has one check",
                try: "'A && B'; or a check for one file, as in --secret source=site.crt,verify=builtin:certificate")
        }
        if let text = session.parsed.list("verify").first {
            if text == "none" || text.isEmpty {
                reaction.verify = []
            } else {
                try reaction.setVerify(text, in: "--verify")
            }
        }
        if let limit = try session.milliseconds("reaction-timeout") { reaction.timeoutMilliseconds = limit }
        program.reaction = reaction
        program.dropEmptyReactions()
    }
}
