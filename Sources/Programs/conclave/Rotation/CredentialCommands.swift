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
            let secret = try checkNow(reference, session)
            let check = secret.lastCheck ?? CredentialCheck()
            guard check.outcome == .unspecified else {
                throw RotationWatch.failure(
                    "the check of \(secret.name) has failed: \(check.outcome.word)", saying: check.fault)
            }
            session.print(reference)
            if !check.warning.isEmpty { session.printWarning("\(secret.name): \(check.warning)") }
            if check.asksNoPassword { session.printWarning("the server of \(secret.name) asks for no password") }
            for version in check.lostVersions {
                session.printWarning(
                    "the server no longer has the old login \(secret.name)@\(version); see conclave status")
            }
            if !check.strangers.isEmpty {
                session.printWarning("no secret stands for the logins \(check.strangers.joined(separator: ", "))")
            }
        }
    }

    static let retire: Verb = Verb(
        "retire", "Retire a secret's old credentials now",
        discussion: """
            Retire a secret's old credentials now. This does not wait for an overlap period to expire, for running tasks \
            that may use an old credential, or for a file or a session that still has it. The command first lists those: \
            they lose their login. The current credential and pinned credentials stay valid, and so does the old login at \
            a database that refuses the current one.

            For a signing key, this ends the overlap: tasks stop accepting the old key as soon as none signs with it.
            """,
        flags: [Flags.noOutput], arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        var code: Int32 = 0
        let failed = session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            code = max(code, try retireOld(of: reference, session))
            session.print(reference)
        }
        return failed != 0 ? failed : code
    }

    /// Has the leader check a secret's current credential, and returns the secret with the result.
    static func checkNow(_ reference: String, within limit: Duration? = nil, _ session: Session) throws(Failure)
        -> Secret
    {
        try change(reference, VersionChange { $0.checks = true }, within: limit, session) {
            $0.lastCheck?.asked ?? .zero == .zero
        }.secret ?? Secret()
    }

    /// - Returns: the exit code: 10 if a signing key's old version stays accepted for now.
    static func retireOld(of reference: String, _ session: Session) throws(Failure) -> Int32 {
        var before = try SecretCommands.findSecret(reference, session)
        if let head = before.secret?.head, !head.isEmpty { before = try SecretCommands.findSecret(head, session) }
        OldLogins(session: session).warnOfLockouts(from: before) { $0 != before.secret?.completed }
        let shown = try change(reference, VersionChange { $0.retiresOld = true }, session) { secret in
            !secret.versions.contains { $0.credential == .retiring && $0.hook?.error.isEmpty == true }
        }
        let secret = shown.secret ?? Secret()
        let left = secret.versions.filter { $0.isUnretired && $0.number != secret.completed }
        if let failed = left.first(where: { $0.credential == .retiring }) {
            throw RotationWatch.failure(
                "\(secret.name)@\(failed.number) is not retired yet", saying: failed.hook?.fault)
        }
        if let holder = shown.loginHolders.first(where: \.isOfSuccessor) {
            throw Failure(
                .conflict, "\(secret.name)@\(holder.version) was not retired", why: holder.reason,
                try: "\(holder.advice), then this command again")
        }
        for version in left {
            session.printWarning("\(secret.name)@\(version.number) stays, since a service or a task is pinned to it")
        }
        guard secret.traits.hasTwoRounds, let holder = shown.loginHolders.first else { return 0 }
        session.reportFailure(
            Failure(
                .unspecified, "the old key of \(secret.name) stays accepted", why: holder.reason, try: holder.advice))
        return Session.changesPending
    }

    /// Asks for a change of a secret's set, and returns the set's head once that is done.
    private static func change(
        _ reference: String, _ change: VersionChange, within limit: Duration? = nil, _ session: Session,
        until isDone: (Secret) -> Bool
    ) throws(Failure) -> ShownSecret {
        var shown = try SecretCommands.findSecret(reference, session)
        let secret = shown.secret ?? Secret()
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
        try session.awaitCompletion(of: "the work on \(secret.name)", within: limit) { (ask) throws(Failure) in
            guard case .secrets(let list)? = try ask(.listSecrets(session.objectRequest(name))).result else {
                throw .unexpected
            }
            shown = list.secrets.first ?? shown
            return isDone(shown.secret ?? secret) ? nil : "its driver or hook has not finished"
        }
        return shown
    }
}
