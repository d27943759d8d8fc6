import Bytes
import CommandLine
import DockerJSON
import DriverContract
import Model
import Store
import Text
import Wire

/// `conclave authority`.
enum AuthorityCommands {
    static let group: Verb = Verb(
        "authority", "Manage the authority that signs the services' certificates",
        discussion: """
            Manage the certificate authority of the cluster's services.

            With "x-certificate: true" in a stack file, a service gets the files tls.key, tls.crt and ca.crt, which are renewed \
            by themselves. The nodes' own keys are another matter: see "conclave swarm ca".
            """,
        commands: [create, rotate, resume, status, bundle])

    private static let name = CertificateContract.authority

    private static let create: Verb = Verb(
        "create", aliases: ["init"], "Make the authority, or take an intermediate of another",
        discussion: """
            Make the authority. The leader makes a root that lasts ten years, and its key never leaves the managers.

            With --cert and --key, take an intermediate of your own authority instead. The services then trust that root.
            """,
        flags: AuthoritySource.flags
    ) { session throws(Failure) in
        guard try session.hasLevel(FeatureLevel.certificates) else {
            throw Failure(
                .conflict, "the cluster can't be an authority yet", why: "that needs version 0.9.0 on every manager",
                try: "upgrade them; conclave status shows for which the feature level waits")
        }
        guard try session.leaderStatus().authority == nil else {
            throw Failure(
                .conflict, "the cluster has a certificate authority",
                try: "to replace its root: conclave authority rotate")
        }
        // An interrupted creation may have left the secret without a key.
        if (try? SecretCommands.findSecret(name, session)) != nil { try SecretRemoval.discardSecret(name, session) }
        try AuthoritySource(session).makeVersion(after: nil)
        session.print("The authority is ready, and ends on \(try read(session).expires.wholeSecondsText).")
        return 0
    }

    private static let rotate: Verb = Verb(
        "rotate", "Replace the authority's root without an outage",
        discussion: """
            Replace the authority's root, or its intermediate, in three rollouts: all services trust both roots, they get \
            certificates of the new one, and they drop the old one. Each begins when no task uses the files from before it.

            The cluster goes on by itself; the command shows who holds it back. If clients outside the cluster have the \
            bundle, give --pause, hand them the new bundle, and run "conclave authority continue".
            """,
        flags: AuthoritySource.flags + [.truth("pause", nil, "Wait once all services trust both roots"), detach]
    ) { session throws(Failure) in
        guard try read(session).state?.stage == .unspecified else {
            throw Failure(.conflict, "the authority's root is being replaced", try: "conclave authority continue")
        }
        let (source, old) = (
            try AuthoritySource(session), try SecretCommands.findSecret(name, session).secret ?? Secret()
        )
        try steer(AuthorityStep { $0.pauses = session.parsed.has("pause") }, session)
        try source.makeVersion(after: old)
        return try AuthorityWatch(session: session).followReplacement()
    }

    private static let resume: Verb = Verb(
        "continue", aliases: ["resume"], "Go on with the replacement of the root",
        discussion: """
            Go on with the replacement of the root after a pause, or follow it again.

            A service that is named by --without is not waited for in any later stage. Its connections fail until it has read \
            its new files.
            """,
        flags: [.list("without", nil, "service", "Do not wait for this service").offering([.services]), detach]
    ) { session throws(Failure) in
        let shown = try read(session)
        guard shown.state?.stage != .unspecified else { throw Failure(.conflict, "no root is being replaced") }
        // A pause that is still ahead stays.
        let pauses = shown.state?.wishes?.pauses == true && shown.behind > 0
        try steer(AuthorityStep { ($0.pauses, $0.skipped) = (pauses, session.parsed.list("without")) }, session)
        return try AuthorityWatch(session: session).followReplacement()
    }

    private static let status: Verb = Verb(
        "status", "Show the authority, and who holds a replacement back", flags: [Flags.inspectFormat]
    ) {
        session throws(Failure) in
        let shown = try read(session)
        guard let state = shown.state else {
            throw Failure(.denied, "that needs the role admin", try: "conclave authority bundle")
        }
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
        session.print(Showing.block(lines + shown.reasons.map { ("Waiting for", $0.printable) }).trimmingLineEnd)
        return 0
    }

    private static let bundle: Verb = Verb("bundle", "Print the roots that services trust, for clients outside") {
        session throws(Failure) in
        session.print(try read(session).bundle.trimmingLineEnd)
        return 0
    }

    private static let detach = Flag.truth("detach", "d", "Do not wait for the rollouts")

    private static func read(_ session: Session) throws(Failure) -> ShownAuthority {
        guard let shown = try session.leaderStatus().authority else { throw .noAuthority }
        return shown
    }

    private static func steer(_ step: AuthorityStep, _ session: Session) throws(Failure) {
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.authority = step }))
    }
}

extension String {
    fileprivate var trimmingLineEnd: String { hasSuffix("\n") ? String(dropLast()) : self }
}
