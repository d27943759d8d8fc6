import CommandLine
import Glibc
import Model
import Text
import Wire

/// `conclave secret rm`.
enum SecretRemoval {
    static let command: Verb = Verb(
        "rm", aliases: ["remove"], "Remove secrets",
        discussion: """
            Remove secrets.

            A secret can't be removed while a service uses it. If only the tasks of removed services still use the \
            secret, the command waits for those tasks to end, for at most --timeout.

            The credential of a secret with hooks stays valid, unless --retire is given. At a terminal the command asks.

            Each manager then replaces its log key, so that nothing on its disk opens the value. The command waits up to \
            5 seconds for that, and names the managers that have not done it yet.
            """,
        examples: [
            Example("conclave secret rm db-password", "Remove a secret with all its versions"),
            Example("conclave secret rm --retire db-password", "Let its hook remove the login first"),
        ],
        flags: [
            .truth("detach", "d", "Do not wait until the managers have erased the values from their disks"),
            .truth("retire", nil, "Run the retire hook for every credential first; if it fails, the secret stays"),
        ],
        arguments: [Argument("SECRET", .several, offering: [.secrets])]
    ) { session throws(Failure) in
        var limit = try session.removalLimit()
        var removed = Index.zero
        defer { session.awaitPurge(through: removed) }
        return session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            // Only --retire depends on the answer; a plain removal reports its own failure.
            let shown =
                session.parsed.has("retire")
                ? try SecretCommands.findSecret(reference, session) : try? SecretCommands.findSecret(reference, session)
            var isValid = shown?.secret?.hook.isEmpty == false && shown?.secret?.unretired.isEmpty == false
            if isValid, let shown, let secret = shown.secret, wantsRetirement(shown, session) {
                limit = try session.removalLimit()
                try retireCredentials(of: secret, until: limit, session)
                isValid = false
            }
            removed = max(removed, try session.removeWhenUnused(.deleteSecret(.named(reference)), until: limit))
            session.print(reference)
            if isValid, let hook = shown?.secret?.hook {
                session.printWarning(
                    "the credential of \(reference) is still valid: its hook \(hook) did not retire it")
            }
        }
    }

    private static func wantsRetirement(_ shown: ShownSecret, _ session: Session) -> Bool {
        if session.parsed.isGiven("retire") { return session.parsed.has("retire") }
        guard Output.isTerminal(STDIN_FILENO), Output.isTerminal(STDERR_FILENO), !session.hasService(of: shown.services)
        else { return false }
        let question =
            "The credential of \(shown.secret?.name ?? "") stays valid unless its hook retires it. Retire it?"
        Output.writeText(question.printable + " [y/N] ", to: STDERR_FILENO)
        return ["y", "yes"].contains(readLine()?.lowercased() ?? "")
    }

    private static func retireCredentials(of secret: Secret, until limit: ContinuousClock.Instant, _ session: Session)
        throws(Failure)
    {
        let (reference, change) = (secret.id.description, VersionChange { $0.retire = true })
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
                + (error.isEmpty ? "has not ended" : "failed \(error)"),
            try: "this command again; the managers go on trying the hook")
    }
}

extension Secret {
    /// The versions whose credentials may be valid.
    fileprivate var unretired: [StoredVersion] { versions.filter { $0.hook != nil && $0.credential != .retired } }
}
