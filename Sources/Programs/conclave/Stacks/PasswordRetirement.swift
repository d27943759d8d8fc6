import Bytes
import CommandLine
import Compose
import DriverContract
import Meanings
import Model
import Text
import Wire

/// `conclave stack retire-passwords`: replaces the database passwords that were once in a stack's files.
///
/// After `stack secure --rotate`, applications have a rotating login. But the database still accepts the old passwords,
/// which anybody can read in git's history. This command gives those accounts random passwords.
///
/// The server and the secrets must change together, and an interruption must not lose a new password. So the command
/// first stores the new passwords in a *staged* rollout, which reaches no task yet. Then it sets them on the server,
/// and last it lets the rollout go on. If a second run finds that the server refuses the old password, it only does
/// that last part.
struct PasswordRetirement {
    static let command: Verb = Verb(
        "retire-passwords", "Replace the database passwords that were in a stack's files",
        discussion: """
            Replace the database passwords that were in a stack's files.

            After "stack secure --rotate" and a deploy, applications have a rotating login, but PostgreSQL, MariaDB or \
            MySQL still accepts the passwords of its administrator and of the application's first user. This command \
            gives those accounts random passwords, on the server and in their secrets. The database restarts once, and \
            so does any service that still uses such a secret. The command then lists the passwords from the stack's \
            files that it did not replace. If it is interrupted, run it again.
            """,
        examples: [Example("conclave stack retire-passwords shop", "End the passwords that were in shop's .env file")],
        flags: [
            Flags.noOutput,
            .boolean(
                "force", nil,
                "Also replace passwords that were never in a file, and those of which a service still has a copy"),
            .boolean("quiet", "q", "Show no progress"),
        ], arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in try PasswordRetirement(session).retirePasswords() }

    private let session: Session
    private let stack: String
    private let objects: StackObjects

    private init(_ session: Session) throws(Failure) {
        self.session = session
        stack = session.parsed.arguments[0]
        try StackCommands.checkStackName(stack)
        objects = try StackObjects(of: stack, StackNetworks(session), session)
    }

    private func retirePasswords() throws(Failure) -> Int32 {
        var kinds: [String: DatabaseServer.Kind] = [:]
        for (_, login) in objects.secrets.values {
            guard let server = login.boundServices.first?.service else { continue }
            kinds[server] = kinds[server] ?? DatabaseServer.Kind(rawValue: login.spec?.driver?.name ?? "")
        }
        guard objects.services.contains(where: { kinds[$0.name] != nil }) else {
            throw Failure(
                .notFound, "stack \(stack.printable) has no database with a rotating login",
                try: "conclave stack secure --rotate 30d \(stack.printable), and deploy the file that it writes")
        }
        guard !objects.services.contains(where: \.isStopped) else {
            throw Failure(
                .conflict, "stack \(stack.printable) is stopped", try: "conclave stack start \(stack.printable)")
        }
        // Until the deploy has finished, tasks of the earlier spec may still log in with the old password.
        let unfinished: [UpdateState] = [.updating, .paused, .rollbackStarted, .rollbackPaused]
        if let busy = objects.services.first(where: {
            $0.hold != nil || unfinished.contains($0.updateStatus?.state ?? .unspecified)
        }) {
            throw Failure(
                .conflict, "the deploy of service \(busy.name) has not finished",
                try: "conclave service ps \(busy.name)")
        }
        for service in objects.services {
            guard let kind = kinds[service.name] else { continue }
            let code = try retirePasswords(of: service, kind)
            guard code == 0 else { return code }
        }
        RemainingPasswords(try StackObjects(of: stack, StackNetworks(session), session)).show(session)
        return checkPasswordsEnded()
    }

    /// A server that asks for no password still lets the old ones in.
    ///
    /// - Returns: the exit code.
    private func checkPasswordsEnded() -> Int32 {
        for (name, held) in objects.secrets.sorted(by: { $0.key < $1.key })
        where held.secret.driverName == DatabaseServer.Kind.postgres.rawValue {
            guard let server = held.secret.boundServices.first?.service,
                (try? CredentialCommands.checkNow(name, session))?.lastCheck?.asksNoPassword == true
            else { continue }
            session.reportFailure(
                Failure(
                    .unspecified, "the old password still works at \(server)",
                    why: "it asks for no password: its pg_hba.conf has the method trust",
                    try: DatabaseServer.trustRemedy(for: server)))
            return Session.changesPending
        }
        return 0
    }

    private func retirePasswords(of service: Service, _ kind: DatabaseServer.Kind) throws(Failure) -> Int32 {
        let program = service.spec?.task?.program ?? ProgramSpec()
        let server = DatabaseServer(kind, variables: program.variables)
        let accounts = server.accounts.compactMap { account -> (account: DatabaseServer.Account, secret: Secret)? in
            let secret = program.secret(inVariable: account.variable).flatMap { objects.secrets[$0.secretName]?.secret }
            return secret.flatMap { $0.wasPlainText || session.parsed.has("force") ? (account, $0) : nil }
        }
        guard !accounts.isEmpty else {
            session.printNote("\(service.name) has no password that stack secure has found in a file")
            return 0
        }
        let task = try DatabaseTask(server, of: service, session)
        let earlier = accounts.map(\.secret).first {
            $0.newest?.note == Secret.unseenPasswordNote && $0.newest?.number != $0.completed
        }
        var rollout = try earlier.flatMap(stagedRollout)
        // If the server refuses the old password, an interrupted run has changed it, and only its rollout is left to do.
        if try task.acceptsAdministrator() {
            for (account, _) in accounts where !session.parsed.has("force") {
                let password = try task.password(of: account)
                try checkUnused(password, of: account, at: service)
                try checkUncopied(password, of: account, in: accounts.map(\.secret.name))
            }
            if let rollout { try steer(rollout, .abort) }
            // Two accounts that share a secret get the same password.
            let new = Dictionary(accounts.map { ($0.secret.name, Self.randomPassword()) }) { first, _ in first }
            rollout = try stage(new)
            do { try task.setPasswords(accounts.map { ($0.account, new[$0.secret.name] ?? "") }) } catch {
                throw Failure(error.code, error.message, why: error.why, try: "run this command again")
            }
        }
        guard let rollout else {
            throw Failure(
                .conflict, "\(service.name) refuses the administrator's password that its task has",
                try: "store the right one with conclave secret update")
        }
        try steer(rollout, .resume)
        session.printNote(
            "\(service.name) has new passwords for \(accounts.map(\.account.user).joined(separator: " and ").printable), and restarts"
        )
        return try RolloutWatch.followRollout(rollout, session)
    }

    /// Refuses while a service has the password outside a secret, and would be locked out.
    private func checkUnused(_ password: String, of account: DatabaseServer.Account, at server: Service) throws(Failure)
    {
        for service in objects.services {
            guard let key = StackCredentials.plainUse(of: password, in: service.spec ?? ServiceSpec()) else { continue }
            throw Failure(
                .conflict,
                "service \(service.name) has the password of \(account.user.printable) in plain text, in its \(key.printable)",
                why: "it could no longer log in at \(server.name)",
                try:
                    "let it read the password from a variable, as in sh -c '… \"$$\(account.variable)\"', and deploy; or --force"
            )
        }
    }

    /// Refuses while a service may log in with the password from another secret, which would keep the old value.
    private func checkUncopied(_ password: String, of account: DatabaseServer.Account, in own: [String]) throws(Failure)
    {
        for (name, held) in objects.secrets.sorted(by: { $0.key < $1.key })
        where held.secret.wasPlainText && !own.contains(name) {
            let users = objects.services.flatMap { service in
                StackCredentials.possibleLogins(using: name, in: service.spec ?? ServiceSpec()).map {
                    "\($0) of \(service.name)"
                }
            }
            guard let user = users.first, try session.isValue(password, of: held.secret) else { continue }
            throw Failure(
                .conflict, "secret \(name) has the same value as the password of \(account.user.printable)",
                why: "if \(user.printable) logs in at the database with it, it would be locked out",
                try: "give that variable the database's own secret, and deploy; or, if it is another account's, --force"
            )
        }
    }

    private static func randomPassword() -> String {
        let letters = Array("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")
        return String((0..<32).compactMap { _ in letters.randomElement() })
    }

    // MARK: - The rollout

    private func stage(_ passwords: [String: String]) throws(Failure) -> RolloutID {
        var upload = try PieceUpload(stack: "", session)
        // The rollout must not roll back when a task fails, since the server will refuse the old passwords.
        upload.deploy.rollout = RolloutSpec {
            $0.stage = true
            $0.pace = UpdateConfig { $0.failureAction = .continue }
        }
        for (name, password) in passwords.sorted(by: { $0.key < $1.key }) {
            var put = PutSecret {
                $0.spec = SecretSpec { $0.name = name }
                $0.value = SecretBox(text: password)
            }
            put.change = VersionChange { $0.note = Secret.unseenPasswordNote }
            try upload.stagePiece(.secret(put))
        }
        return try upload.publishPieces().rolloutID
    }

    /// The staged rollout that an interrupted run has left; `nil`: there is none. Fails if that rollout is under way.
    private func stagedRollout(of secret: Secret) throws(Failure) -> RolloutID? {
        guard let id = secret.standing?.rolloutID, id != .none else { return nil }
        let list = try session.askDaemon(.listRollouts(session.objectRequest(id.description)))
        let state = try RolloutCommands.rollout(in: list).rollout?.state
        guard state == .staged || state?.hasEnded == true else {
            throw Failure(
                .conflict, "the new password is still on its way to the tasks",
                try: "conclave secret rollout inspect --wait \(secret.name)")
        }
        return state == .staged ? id : nil
    }

    private func steer(_ rollout: RolloutID, _ action: RolloutAction) throws(Failure) {
        _ = try session.askDaemon(
            .changeRollout(
                ChangeRollout {
                    $0.reference = rollout.description
                    $0.action = action
                }))
    }
}
