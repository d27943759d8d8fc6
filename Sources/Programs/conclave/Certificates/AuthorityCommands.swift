import CommandLine
import DockerJSON
import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

/// `conclave authority`.
enum AuthorityCommands {
    static let group: Verb = Verb(
        "authority", "Manage the certificate authority that signs the services' certificates",
        discussion: """
            Manage the certificate authority of the cluster's services.

            With "x-certificate: true" in a stack file, a service gets the files tls.key, tls.crt and ca.crt, which \
            are renewed automatically. The nodes' own certificates are separate: see "conclave swarm ca".
            """,
        commands: [create, rotate, resume, status, bundle])

    private static let name = CertificateContract.authority

    private static let create: Verb = Verb(
        "create", aliases: ["init"], "Create the certificate authority, or import an intermediate CA",
        discussion: """
            Create the certificate authority. The leader generates a root that is valid for ten years, and its key \
            never leaves the managers.

            With --cert and --key, import an intermediate of your own CA instead. The services then trust your root.
            """,
        flags: AuthoritySource.flags + [Flags.noOutput]
    ) { session throws(Failure) in
        guard try session.leaderStatus().authority == nil else {
            throw Failure(
                .conflict, "the cluster already has a certificate authority",
                try: "to replace its root: conclave authority rotate")
        }
        // An interrupted creation may have left the secret without a key.
        if (try? SecretCommands.findSecret(name, session)) != nil { try SecretRemoval.discardSecret(name, session) }
        try AuthoritySource(session).makeVersion(after: nil)
        session.print("The authority is ready, and expires on \(try read(session).expires.wholeSecondsText).")
        return 0
    }

    private static let rotate: Verb = Verb(
        "rotate", "Replace the authority's root without an outage",
        discussion: """
            Replace the authority's root or intermediate in three rollouts: first all services trust both roots, then \
            they get certificates from the new root, and finally they drop the old root. Each rollout starts when no \
            task uses the previous files any more.

            The cluster carries out these stages by itself, and the command shows what it is waiting for. If clients \
            outside the cluster use the CA bundle, pass --pause, give them the new bundle, and then run "conclave \
            authority continue".
            """,
        flags: AuthoritySource.flags + [
            Flags.noOutput,
            .boolean("pause", nil, "Pause once all services trust both roots, until \"conclave authority continue\""),
            detach,
        ]
    ) { session throws(Failure) in
        guard try readState(session).state.stage == .unspecified else {
            throw Failure(.conflict, "the authority's root is being replaced", try: "conclave authority continue")
        }
        let source = try AuthoritySource(session)
        let old = try SecretCommands.findSecret(name, session).secret ?? Secret()
        try steer(AuthorityStep { $0.pauses = session.parsed.has("pause") }, session)
        try source.makeVersion(after: old)
        return try AuthorityWatch(session: session).followReplacement()
    }

    private static let resume: Verb = Verb(
        "continue", aliases: ["resume"], "Continue replacing the root",
        discussion: """
            Continue replacing the root after a pause, or watch a replacement that is in progress.

            The remaining stages do not wait for a service that you list with --without. That service's connections \
            fail until it has read its new files.
            """,
        flags: [.list("without", nil, "service", "Do not wait for this service").offering([.services]), detach]
    ) { session throws(Failure) in
        let (shown, state) = try readState(session)
        guard state.stage != .unspecified else { throw Failure(.conflict, "no root is being replaced") }
        // Keeps a requested pause that has not been reached yet.
        let pauses = state.wishes?.pauses == true && shown.behind > 0
        try steer(
            AuthorityStep {
                $0.pauses = pauses
                $0.skipped = session.parsed.list("without")
            }, session)
        return try AuthorityWatch(session: session).followReplacement()
    }

    private static let status: Verb = Verb(
        "status", "Show the authority, and what a replacement of its root is waiting for", flags: [Flags.inspectFormat]
    ) {
        session throws(Failure) in
        let (shown, state) = try readState(session)
        guard !session.parsed.isGiven("format") else {
            return try session.inspect([name]) { _ in
                [
                    "ExpiresAt": shown.expires.dockerJSON, "Certificates": JSON(shown.certificates),
                    "Stage": .string(state.stage.word),
                    "Paused": .bool(shown.isPaused), "Behind": JSON(shown.behind),
                    "Reasons": .array(shown.reasons.map(JSON.string)),
                ]
            }
        }
        let lines = [
            ("Expires", shown.expires.wholeSecondsText), ("Certificates", "\(shown.certificates)"),
            ("Root", shown.progressText),
        ]
        let reasons = shown.reasons.map { ("Waiting for", $0.printable) }
        session.print(Showing.block(lines + reasons, width: Output.columns).trimmingLineEnd)
        return 0
    }

    private static let bundle: Verb = Verb(
        "bundle", "Print the root certificates that services trust, for clients outside the cluster"
    ) {
        session throws(Failure) in
        session.print(try read(session).bundle.trimmingLineEnd)
        return 0
    }

    private static let detach = Flag.boolean("detach", "d", "Do not wait for the rollouts")

    private static func read(_ session: Session) throws(Failure) -> ShownAuthority {
        guard let shown = try session.leaderStatus().authority else { throw .noAuthority }
        return shown
    }

    /// Only an administrator's status has the state.
    private static func readState(_ session: Session) throws(Failure) -> (shown: ShownAuthority, state: AuthorityState)
    {
        let shown = try read(session)
        guard let state = shown.state else {
            throw Failure(.denied, "that needs the role admin", try: "conclave authority bundle")
        }
        return (shown, state)
    }

    private static func steer(_ wishes: AuthorityStep, _ session: Session) throws(Failure) {
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.authority = wishes }))
    }
}

extension String {
    fileprivate var trimmingLineEnd: String { hasSuffix("\n") ? String(dropLast()) : self }
}
