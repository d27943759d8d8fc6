import CommandLine
import Meanings
import Model
import Wire

/// `conclave secret check` and `conclave secret retire`.
enum CredentialCommands {
    static let check: Verb = Verb(
        "check", "Test a secret's current credential now",
        discussion: """
            Test a secret's current credential now, as the leader does every few minutes. After a login is refused, \
            the leader stops its automatic checks so that the account is not locked out; this command tries once more.

            With the drivers aws and http, the command fetches the value and its fields, and stores nothing.
            """,
        flags: [Flags.noOutput], arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let secret = try change(reference, VersionChange { $0.checks = true }, session) {
                $0.lastCheck?.asked ?? .zero == .zero
            }
            let check = secret.lastCheck ?? CredentialCheck()
            guard check.outcome == .unspecified else {
                throw RotationWatch.failure(
                    "the check of \(secret.name) has failed: \(check.outcome.word)", saying: check.fault)
            }
            session.print(reference)
            if !check.warning.isEmpty { session.printWarning("\(secret.name): \(check.warning)") }
            if !check.strangers.isEmpty {
                session.printWarning("no secret stands for the logins \(check.strangers.joined(separator: ", "))")
            }
        }
    }

    static let retire: Verb = Verb(
        "retire", "Retire a secret's old credentials now",
        discussion: """
            Retire a secret's old credentials now. This does not wait for an overlap period to expire, or for running \
            tasks that last read an old credential or are not notified of changes. A program that still uses an old \
            credential loses its login. The current credential and pinned credentials stay valid.

            For a signing key, this ends the overlap: tasks stop accepting the old key as soon as none signs with it.
            """,
        flags: [Flags.noOutput], arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let secret = try change(reference, VersionChange { $0.retiresOld = true }, session) { secret in
                !secret.versions.contains { $0.credential == .retiring && $0.hook?.error.isEmpty == true }
            }
            let left = secret.versions.filter { $0.isUnretired && $0.number != secret.completed }
            if let failed = left.first(where: { $0.credential == .retiring }) {
                throw RotationWatch.failure(
                    "\(secret.name)@\(failed.number) is not retired yet", saying: failed.hook?.fault)
            }
            session.print(reference)
            for version in left {
                session.printWarning(
                    "\(secret.name)@\(version.number) stays, since a service or a task is pinned to it")
            }
        }
    }

    /// Asks for a change of a secret's set, and returns the set's head once that is done.
    private static func change(
        _ reference: String, _ change: VersionChange, _ session: Session, until isDone: (Secret) -> Bool
    ) throws(Failure) -> Secret {
        var secret = try SecretCommands.findSecret(reference, session).secret ?? Secret()
        let name = secret.head.isEmpty ? secret.id.description : secret.head
        let endsOverlap = change.retiresOld && secret.traits.hasTwoRounds
        guard secret.isObtained || !secret.hook.isEmpty || endsOverlap else {
            throw Failure(.invalid, "secret \(secret.name) has no credential", why: "it has no driver and no hook")
        }
        _ = try session.askDaemon(
            .replaceSecret(
                ReplaceSecret {
                    $0.reference = name
                    $0.change = change
                }))
        try session.awaitCompletion(of: "the work on \(secret.name)") { (ask) throws(Failure) in
            guard case .secrets(let list)? = try ask(.listSecrets(session.objectRequest(name))).result else {
                throw .unexpected
            }
            secret = list.secrets.first?.secret ?? secret
            return isDone(secret) ? nil : "its driver or hook has not finished"
        }
        return secret
    }
}
