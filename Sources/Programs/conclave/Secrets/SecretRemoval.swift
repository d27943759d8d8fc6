import CommandLine
import Meanings
import Model
import Wire

/// `conclave secret rm`.
enum SecretRemoval {
    static let command: Verb = Verb(
        "rm", aliases: ["remove"], "Remove secrets",
        discussion: """
            Remove secrets.

            A secret can't be removed while a service or a grant uses it. If only the tasks of removed services still \
            use the secret, the command waits for those tasks to stop, for at most --timeout. If a rollback would \
            need the secret, the command removes it, and warns that the rollback is no longer possible. A data key is \
            removed only with --force, and so is a secret that "stack rm" has kept, while its stack's data exists.

            If the secret has hooks, its credential stays valid unless you pass --retire; on a terminal, the command \
            asks whether to retire it. If the secret has a driver, its credentials are retired unless you pass \
            --retire=false, and the other secrets of its set are removed too. If a service has saved one of its logins in a \
            file, the secret stays, unless you pass one of those two.

            Each manager then replaces its log key, so that nothing on its disk can decrypt the value. The command \
            waits up to 5 seconds for that, and lists the managers that have not done it yet.
            """,
        examples: [
            Example("conclave secret rm db-password", "Remove a secret with all its versions"),
            Example("conclave secret rm --retire db-password", "Let its hook remove the login first"),
        ],
        flags: [
            Flags.noOutput,
            .boolean("detach", "d", "Do not wait until the managers have erased the values from their disks"),
            .boolean(
                "force", nil,
                "Remove a data key or the only copy of a key; whatever it has encrypted can never be read again"),
            .boolean("retire", nil, "Run the retire hook for every credential first; if it fails, the secret stays"),
        ],
        arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        var limit = try session.removalLimit()
        var removed = Index.zero
        var members: Set<String> = []
        defer { session.awaitPurge(through: removed) }
        return session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            guard !members.contains(reference) else { return session.print(reference) }
            let shown = try SecretCommands.findSecret(reference, session)
            let secret = shown.secret ?? Secret()
            let set = try findMembers(of: secret, session).compactMap(\.secret)
            var isValid = secret.head.isEmpty && !secret.unretired.isEmpty
            let deletion = DeleteObject {
                $0.reference = reference
                $0.force = session.parsed.has("force")
            }
            // The cluster will refuse this removal, so the credentials must stay valid.
            let isProtected = !deletion.force && ([secret] + set).contains(where: \.traits.keepsValue)
            if !isProtected, let reason = try reasonAgainstRemoval(of: secret, until: limit, session) {
                throw Failure(
                    .conflict, "secret \(secret.name) stays, and its login stays valid", why: reason,
                    try:
                        "to end the login too: conclave secret rm --retire \(secret.name); to leave it valid: --retire=false"
                )
            }
            // A driver may be making a credential right now.
            if !isProtected, isValid || secret.spec?.driver != nil, wantsRetirement(shown, session) {
                limit = try session.removalLimit()
                try retireCredentials(of: secret, until: limit, session)
                isValid = false
            }
            removed = max(removed, try session.removeWhenUnused(.deleteSecret(deletion), until: limit))
            session.print(reference)
            for member in set {
                members.formUnion([member.name, member.id.description])
                session.printNote("\(member.name) belonged to its set, and is removed too")
            }
            if !secret.head.isEmpty, !session.parsed.arguments.contains(secret.head) {
                session.printWarning(
                    "\(secret.name) has left the set of \(secret.head). If its driver needs that field, rotations fail "
                        + "until: conclave secret update --with FIELD=\(secret.name) \(secret.head)")
            }
            if isValid {
                let program = secret.hook.isEmpty ? "driver \(secret.driverName)" : "hook \(secret.hook)"
                session.printWarning(
                    "the credential of \(reference) is still valid: its \(program) did not retire it")
            }
        }
    }

    /// Why a secret must stay when it is removed without `--retire`; `nil`: nobody has saved a login of it. Each task's files
    /// are searched as it ends, so this first waits for the last ones.
    static func reasonAgainstRemoval(of secret: Secret, until limit: ContinuousClock.Instant, _ session: Session)
        throws(Failure) -> String?
    {
        guard secret.versions.contains(where: \.isValidLogin), !session.parsed.isGiven("retire") else { return nil }
        let reference = secret.id.description
        let users = try session.awaitLastTasks(before: .deleteSecret(.unused(reference)), until: limit)
        guard !users.isEmpty else {
            let holders = try SecretCommands.findSecret(reference, session).loginHolders.filter(\.outlivesTasks)
            return holders.isEmpty ? nil : Set(holders.map(\.reason)).sorted().prefix(10).joined(separator: ", and ")
        }
        // The cluster refuses the removal with its own words.
        guard !session.hasService(of: users) else { return nil }
        throw Failure(
            .conflict, "secret \(secret.name) is still in use by the tasks of \(users.joined(separator: ", "))",
            try: "this command again, once they have ended"
        ).because(.inUse)
    }

    /// Removes a secret whose set-up has failed, even if a half-made credential can't be retired.
    static func discardSecret(_ name: String, _ session: Session) throws(Failure) {
        var secret = Secret()
        // No credential can be retired while it is being prepared.
        _ = try session.poll(firstPause: .milliseconds(5)) { (_) throws(Failure) in
            secret = try SecretCommands.findSecret(name, session).secret ?? Secret()
            return secret.versions.contains { $0.credential == .preparing } ? "" : nil
        }
        do throws(Failure) {
            if secret.spec?.driver != nil { try retireCredentials(of: secret, until: .now, session) }
        } catch {
            warnOfCredentials(of: secret.unretired, session)
        }
        _ = try session.askDaemon(.deleteSecret(.unused(secret.id.description)))
    }

    static func warnOfCredentials(of versions: [StoredVersion], _ session: Session) {
        for handle in versions.compactMap(\.obtained?.handle) {
            session.printWarning("the credential \(handle) may exist, and could not be retired")
        }
    }

    /// The services that use a secret or its members.
    static func users(of reference: String, _ session: Session) throws(Failure) -> [String] {
        let shown = try SecretCommands.findSecret(reference, session)
        let others = try findMembers(of: shown.secret ?? Secret(), session).flatMap(\.services)
        return shown.services + Set(others).subtracting(shown.services).sorted()
    }

    private static func findMembers(of head: Secret, _ session: Session) throws(Failure) -> [ShownSecret] {
        try head.rotationSpec.memberNames.map { (name) throws(Failure) in try SecretCommands.findSecret(name, session) }
    }

    private static func wantsRetirement(_ shown: ShownSecret, _ session: Session) -> Bool {
        if session.parsed.isGiven("retire") { return session.parsed.has("retire") }
        if shown.secret?.spec?.driver != nil { return true }
        guard !session.hasService(of: shown.services) else { return false }
        let question =
            "The credential of \(shown.secret?.name ?? "") stays valid unless its hook retires it. Retire it?"
        return session.ask(question) ?? false
    }

    static func retireCredentials(of secret: Secret, until limit: ContinuousClock.Instant, _ session: Session)
        throws(Failure)
    {
        let reference = secret.id.description
        if session.parsed.isGiven("retire"), secret.versions.contains(where: \.isValidLogin) {
            let shown = try SecretCommands.findSecret(reference, session)
            if !session.hasService(of: shown.services) {
                OldLogins(session: session).warnOfLockouts(from: shown) { _ in true }
            }
        }
        let change = VersionChange { $0.retire = true }
        try session.removeWhenUnused(
            .replaceSecret(
                ReplaceSecret {
                    $0.reference = reference
                    $0.change = change
                }), until: limit)
        var left: [StoredVersion] = []
        _ = try session.poll(firstPause: .milliseconds(5)) { (ask) throws(Failure) in
            guard case .secrets(let list)? = try ask(.listSecrets(session.objectRequest(reference))).result else {
                throw .unexpected
            }
            left = list.secrets.first?.secret?.unretired ?? []
            return left.contains { $0.hook?.error.isEmpty == true } ? "" : nil
        }
        guard let version = left.first else { return }
        let error = version.hook?.error ?? ""
        throw Failure(
            error.isEmpty ? .timedOut : .conflict, "secret \(secret.name) was not removed",
            why: "the retire hook of version \(version.number) "
                + (error.isEmpty ? "has not finished" : "failed \(error)"),
            try: (secret.boundServices.first.map { "make sure that \($0.service) runs, then " } ?? "")
                + "this command again; the managers keep retrying the hook"
                + (secret.isObtained
                    ? ". To leave the credential valid: conclave secret rm --retire=false \(secret.name)" : ""))
    }
}

extension Secret {
    /// The versions whose credentials may be valid.
    fileprivate var unretired: [StoredVersion] { versions.filter(\.isUnretired) }
}
