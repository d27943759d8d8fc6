import CommandLine
import DockerJSON
import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

/// `conclave issuer`.
enum IssuerCommands {
    static let group: Verb = Verb(
        "issuer", "Manage the key that signs the identity tokens of services and drivers",
        discussion: """
            Manage the cluster's token issuer.

            With "x-identity: AUDIENCE" in a stack file, a service gets a signed token in /run/secrets/identity.jwt, \
            with which it logs in to servers such as Vault or AWS. Those servers fetch the public keys from the issuer's \
            URL. Conclave does not serve that URL: you copy two documents to a static web server.
            """,
        commands: [create, IssuerDocuments.command, rotate, confirm, status, SubjectCommand.command])

    private static let name = IdentityContract.issuer
    private static let settings: [Flag] = [
        .text("url", nil, "url", "Address below which you publish the documents; tokens name it as their issuer"),
        .text("ca", nil, "secret", "Secret with the roots that the leader trusts at that URL, if not the system's")
            .offering([.secrets]),
        Flags.noOutput,
    ]

    private static let create: Verb = Verb(
        "create", aliases: ["init"], "Create the token issuer",
        discussion: """
            Create the token issuer. The leader generates an RSA key, which never leaves the managers, and signs tokens \
            with it at once. Servers accept them when you have published the output of "conclave issuer documents".
            """,
        examples: [Example("conclave issuer create --url https://id.example.com/prod", "Create the issuer")],
        flags: settings
    ) { session throws(Failure) in
        guard session.parsed.text("url") != nil else {
            throw Failure(.invalid, "the issuer needs a URL", try: "--url https://id.example.com/prod")
        }
        if let old = try? SecretCommands.findSecret(name, session).secret, old.role == .issuerKey {
            guard old.versions.isEmpty else {
                throw Failure(
                    .conflict, "the cluster already has a token issuer",
                    try: "to replace its key or its URL: conclave issuer rotate")
            }
            // An interrupted creation has left the secret without a key.
            try SecretRemoval.discardSecret(name, session)
        }
        let blank = SecretSpec {
            $0.name = name
            $0.driver = Driver { $0.name = name }
            $0.rotation = RotationSpec { $0.schedule = RotationSpec.never }
        }
        _ = try session.askDaemon(.putSecret(PutSecret { $0.spec = withSettings(blank, session) }))
        _ = try RotationWatch(session: session).awaitSetUp(of: name, replacing: nil)
        session.print("The issuer is ready.")
        try advisePublishing(session)
        return 0
    }

    private static let rotate: Verb = Verb(
        "rotate", "Replace the signing key without a failed login",
        discussion: """
            Generate a new signing key. The old key goes on signing until the leader has seen the new one at the \
            issuer's URL, so publish the documents again. All tokens are then renewed. The old key stays in the \
            documents for a week, the longest life of a token; publish them once more after that.

            With --leaked, the new key signs at once, and all earlier keys are withdrawn. Until you have published the \
            documents, logins fail and stolen tokens still work.

            With --url, the issuer moves: tokens name the new URL from when the new key signs. Servers must trust that \
            URL by then.
            """,
        flags: settings + [.boolean("leaked", nil, "Sign with the new key at once, and withdraw all earlier keys")]
    ) { session throws(Failure) in
        let spec = withSettings(try findIssuer(session).spec ?? SecretSpec(), session)
        var change = VersionChange { $0.rotate = true }
        let isLeaked = session.parsed.has("leaked")
        if isLeaked { change.rollout = RolloutSpec { $0.leaked = true } }
        let replace = ReplaceSecret {
            $0.reference = name
            $0.driver = spec.driver
            $0.rotation = spec.rotation
            $0.change = change
        }
        _ = try session.askDaemon(.replaceSecret(replace))
        _ = try RotationWatch(session: session).awaitRun(of: name, failed: "the issuer has no new key")
        session.print(
            isLeaked
                ? "The new key signs. Servers trust the withdrawn keys, and not the new one, until you publish the documents."
                : "The new key waits. It signs once the leader has seen it at the issuer's URL.")
        try advisePublishing(session)
        return 0
    }

    private static let confirm: Verb = Verb(
        "confirm", "Let the new key sign, although the leader has not seen it published",
        discussion: """
            Let the key that waits sign from now on. Use this if the leader can't reach the issuer's URL, and only when \
            every server that checks tokens can get the new key. Otherwise their logins fail.
            """
    ) { session throws(Failure) in
        guard let key = try readKeys(session).key(in: .waiting) else {
            throw Failure(.conflict, "no key is waiting to sign", try: "conclave issuer status")
        }
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.confirmedKey = key.id }))
        session.print("The key \(key.id.printable) signs, and all tokens are being renewed.")
        return 0
    }

    private static let status: Verb = Verb(
        "status", "Show the issuer's keys, and which of them are published", flags: [Flags.inspectFormat]
    ) { session throws(Failure) in
        let keys = try readKeys(session)
        guard !session.parsed.isGiven("format") else { return try session.inspect([name]) { _ in keys.statusJSON } }
        session.printText(Showing.block([("URL", keys.url), ("Check", keys.checkText.printable)]))
        var table = Table(["KEY", "STATE", "PUBLISHED"])
        for key in keys.keys {
            let end = key.state == .former ? ", needed until \(key.neededUntil.wholeSecondsText)" : ""
            table.append([key.id.printable, key.state.rawValue + end, keys.listed.contains(key.id) ? "yes" : "no"])
        }
        for id in keys.unknownKeyIDs { table.append([id.printable, "unknown", "yes"]) }
        session.printText("\n" + table.text)
        return 0
    }

    static func readKeys(_ session: Session) throws(Failure) -> IssuerKeys {
        IssuerKeys(of: try findIssuer(session), at: Timestamp(rawValue: UInt64(clamping: Session.wallClock)))
    }

    private static func findIssuer(_ session: Session) throws(Failure) -> Secret {
        let secret: Secret?
        do throws(Failure) {
            secret = try SecretCommands.findSecret(name, session).secret
        } catch  where error.code == .notFound {
            throw Failure(
                .notFound, Failure.noTokenIssuer.message, why: "or you are not an administrator, who alone can see it",
                try: Failure.noTokenIssuer.advice)
        }
        guard let secret, secret.role == .issuerKey, !secret.versions.isEmpty else { throw .noTokenIssuer }
        guard secret.authority != nil else { throw Failure(.denied, "that needs the role admin") }
        return secret
    }

    private static func withSettings(_ old: SecretSpec, _ session: Session) -> SecretSpec {
        var spec = old
        if let url = session.parsed.text("url") { spec.driver?.options["url"] = url }
        if let roots = session.parsed.text("ca") {
            spec.rotation?.seeds[StoreContract.authoritySeed] = roots.isEmpty ? nil : roots
        }
        return spec
    }

    private static func advisePublishing(_ session: Session) throws(Failure) {
        session.printNote("next: conclave issuer documents --output DIR, and serve DIR at \(try readKeys(session).url)")
    }
}

extension IssuerKeys {
    fileprivate var unknownKeyIDs: [String] { listed.filter { id in !keys.contains { $0.id == id } } }

    fileprivate var checkText: String {
        guard let check else { return "not done yet" }
        return check.outcome == .unspecified ? "the documents can be read" : check.fault?.revealed ?? check.outcome.word
    }

    fileprivate var statusJSON: JSON {
        let states = keys.map { ($0.id, $0.state.rawValue) } + unknownKeyIDs.map { ($0, "unknown") }
        let rows = states.map { id, state -> JSON in
            ["ID": .string(id), "State": .string(state), "Listed": .bool(listed.contains(id))]
        }
        return [
            "URL": .string(url), "SigningKey": .string(key(in: .signing)?.id ?? ""),
            "WaitingKey": .string(key(in: .waiting)?.id ?? ""), "Keys": .array(rows), "Check": .string(checkText),
        ]
    }
}
