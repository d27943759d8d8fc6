import CommandLine
import Model
import Queries
import Wire

/// `conclave secret rotate`.
enum RotateCommand {
    static let command: Verb = Verb(
        "rotate", "Generate or fetch a secret's next value now",
        discussion: """
            Generate or fetch a secret's next value now, without changing its schedule. The value is rolled out with \
            the secret's stored rollout settings; options override them for this rotation only.

            The command waits until the new value exists. If the driver or the prepare hook fails, the command shows \
            the error, and the managers keep retrying.
            """,
        examples: [Example("conclave secret rotate --wait db-password", "Replace a password, and follow the rollout")],
        flags: RolloutFlags.pace + [
            RolloutFlags.wait, Flags.noOutput, RolloutFlags.stage, RolloutFlags.leaked, detach,
            .boolean("quiet", "q", "Show no progress"),
            .text("note", nil, "string", "Note to store with the version, shown in its history"),
            .boolean(
                "force", nil,
                """
                Accept content that was rolled back, skip a pause that the driver asked for, try a login that \
                was refused for another secret, and let a failing retirement use the current options
                """),
        ],
        arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        try checkDetach(session)
        var code: Int32 = 0
        var rotated: Set<SecretID> = []
        let failed = session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let shown = try SecretCommands.findSecret(reference, session)
            var secret = shown.secret ?? Secret()
            if secret[version: shown.current]?.recipe.isEmpty == false { try shown.confirmGeneration(session) }
            if !secret.head.isEmpty { secret = try SecretCommands.findSecret(secret.head, session).secret ?? Secret() }
            if rotated.insert(secret.id).inserted { code = max(code, try rotateSecret(secret, session)) }
        }
        return failed != 0 ? failed : code
    }

    static let detach = Flag.boolean("detach", nil, "Do not wait for the managers to fetch or generate the value")

    static func checkDetach(_ session: Session) throws(Failure) {
        guard session.parsed.has("detach"), session.parsed.has("wait") else { return }
        throw Failure(.invalid, "--detach and --wait can't be used together")
    }

    /// Makes a run due.
    static func askForRun(of secret: Secret, change: VersionChange = VersionChange(), _ session: Session)
        throws(Failure)
    {
        var replace = ReplaceSecret {
            $0.reference = secret.id.description
            $0.change = change
        }
        replace.change?.rotate = true
        _ = try session.askDaemon(.replaceSecret(replace))
    }

    private static func rotateSecret(_ secret: Secret, _ session: Session) throws(Failure) -> Int32 {
        // A new version only begins such a replacement, and its own command tells of the further steps.
        guard secret.traits.renewal != .inStages else {
            throw Failure(
                .invalid, "secret \(secret.name) is replaced by a command of its own",
                why: "it holds \(secret.traits.noun)",
                try: secret.role.ownWay(for: secret))
        }
        var change = try RolloutFlags.versionChange(session)
        change.rollout = try RolloutFlags.rolloutSpec(session, over: secret.rotationSpec.rollout)
        try askForRun(of: secret, change: change, session)
        let watch = RotationWatch(session: session)
        let new =
            session.parsed.has("detach")
            ? nil : try watch.awaitRun(of: secret.name, failed: "secret \(secret.name) was not rotated yet")
        if !session.parsed.has("wait") { session.print(secret.name) }
        guard let new else { return 0 }
        return try watch.reportRun(from: secret, to: new)
    }
}
