import Admission
import Bytes
import CommandLine
import Compose
import Model
import Store
import Text
import Wire

/// `conclave stack secure`: moves the passwords in a stack's files into secrets.
///
/// Most compose files give passwords to tasks as plain variables, which anybody who inspects the service can read. This
/// command stores each one as a secret, and writes a copy of the file that names the secret instead. For example,
/// `DB_PASSWORD: hunter2` becomes `DB_PASSWORD: '{{secret "db_password"}}'`, and the task sees no difference.
///
/// The module `Compose` finds the credentials and rewrites the text. This type asks the user, and saves the results.
struct SecureCommand {
    private typealias Credential = StackCredentials.Credential

    static let command: Verb = Verb(
        "secure", "Move the plain-text passwords of a stack into secrets",
        discussion: """
            Move the plain-text passwords of a stack into secrets.

            The command looks for likely credentials among the environment variables that tasks get from the compose \
            files, their env_file entries and .env, and lists them without their values. On a terminal it asks about \
            each one. It stores the credentials as secrets, and writes compose.secure.yml next to compose.yml; with \
            the new file, every task gets the same variables as before. Your files are not changed, and nothing is \
            deployed. For a name such as ENCRYPTION_KEY or SECRET_KEY, it offers to mark the secret as a data key.

            With --rotate, the new file also gives the clients of PostgreSQL, MariaDB and MySQL a login that a driver \
            replaces on that schedule. The command shows these changes, and says where it could not decide.

            Run it again when the project's files change. It reuses the stack's secrets and keeps their stored values, \
            even where the files have others or none, and logins keep their schedule. It shows what differs from the \
            last secure file, and then replaces that, keeping a copy that ends with .previous.
            """,
        examples: [
            Example("conclave stack secure -c compose.yml --dry-run shop", "Only list the credentials that it finds"),
            Example("conclave stack secure --rotate 30d shop", "Also let the database's login rotate every 30 days"),
            Example(
                "conclave stack secure -c compose.yml --also LICENCE shop",
                "Also move a variable that it did not detect"),
        ],
        flags: StackFiles.flags + [
            StackCommands.ignore,
            .text(
                "rotate", nil, "schedule", "Give the clients of each database a login that rotates, such as every 30d"),
            .boolean(
                "yes", "y", "Move every credential that is found, and replace the last secure file, without asking"),
            .list("skip", nil, "list", "Name of a variable to leave as it is"),
            .list("also", nil, "list", "Name of a variable to move even though it does not look like a credential"),
            .list(
                "reads-variables", nil, "list",
                "Service whose image saves its login, but whose settings now read it from the variables"),
            Flags.dryRun,
        ], arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in try SecureCommand(session).secureStack() }

    private let session: Session
    private let stack: String
    private let files: StackFiles

    private init(_ session: Session) throws(Failure) {
        self.session = session
        stack = session.parsed.arguments[0]
        try StackCommands.checkStackName(stack)
        guard !session.parsed.list("compose-file").contains("-") else {
            throw Failure(
                .invalid, "stack secure can't read standard input", why: "it writes a new file beside the old one")
        }
        if let schedule = session.parsed.text("rotate") {
            try RotationSpec { $0.schedule = schedule }.checkScheduleForm()
        }
        let ignores = session.parsed.has("ignore-unsupported")
        files = try StackFiles(stack, ignoresUnsupported: ignores, takesSecureCopies: false, session)
        if let other = files.files.first(where: { (try? FileText.read($0.text)) == nil }) {
            throw Failure(.invalid, "\(other.name.printable) is not text in UTF-8", try: "save it as UTF-8")
        }
    }

    private func secureStack() throws(Failure) -> Int32 {
        files.notes.forEach(session.printNote)
        let copies = try SecureCopies(of: files, session)
        let stored = try StoredSecrets(of: stack, session)
        let earlier = EarlierSecrets(
            secrets: stored.secrets, running: stored.services, lastFiles: copies.lastFiles, files: files.files,
            files.reader)
        var found = try files.findCredentials(after: earlier, also: Set(session.parsed.list("also")))
        try checkNames(in: found)
        let chosen = try chooseCredentials(in: found, after: earlier)
        let reuse = try SecretReuse(chosen, in: &found, isStored: stored.hasValue)
        let schedule = session.parsed.text("rotate") ?? earlier.schedule
        let readers = Set(session.parsed.list("reads-variables"))
        let plan = schedule.map { RotatingLogin.plan(every: $0, for: reuse.credentials, readers: readers, in: &found) }
        let secured = SecuredStack(found, moving: reuse.credentials, rotating: plan?.logins ?? [])

        let isDry = session.parsed.has("dry-run")
        let isChanged = !secured.moved.isEmpty || !copies.obsoletePaths(secured).isEmpty
        if isChanged {
            copies.showDifference(to: secured)
            if !isDry { try save(secured, reuse, stored, copies) }
        }
        let report = SecureReport(secured: secured, files: files, session: session)
        report.showFindings()
        report.showMountedCopies()
        report.showReuse(reuse, of: stored.secrets)
        DataKeyOffer(stack: stack, stored: stored.secrets, session: session).offerMarks(for: secured.moved)
        if let plan, let schedule {
            report.showLogins(planned: plan.logins, undecided: plan.undecided, schedule: schedule)
        }
        guard isChanged else { return 0 }
        guard !isDry else {
            session.printNote("Nothing was changed (--dry-run)")
            return Session.changesPending
        }
        guard !secured.moved.isEmpty else { return 0 }
        let changed = copies.outputs(of: secured).map(\.name)
        report.showNextActions(changed: Set(changed), hasFilesValues: reuse.hasFilesValues)
        return 0
    }

    /// Saves in an order that is safe if any part fails. The files are checked first, so that no secret is stored in
    /// vain. They are written last, so that no file names a secret that does not exist.
    private func save(_ secured: SecuredStack, _ reuse: SecretReuse, _ stored: StoredSecrets, _ copies: SecureCopies)
        throws(Failure)
    {
        try copies.checkWritable(secured)
        for credential in secured.moved where !reuse.reused.contains(credential.key) { try stored.store(credential) }
        try copies.write(secured)
    }

    // MARK: - Choosing

    /// Refuses a name in `--skip` or `--also` that has no effect. After a typo, the wrong variables would be moved.
    private func checkNames(in found: StackCredentials) throws(Failure) {
        let services = found.definition.services.map(found.key)
        if let unknown = session.parsed.list("reads-variables").first(where: { !services.contains($0) }) {
            throw session.invalid(unknown, "reads-variables", "the files have \(services.joined(separator: ", "))")
        }
        let known = Set(found.credentials.flatMap(\.names) + found.leftovers.map(\.subject))
        for flag in ["skip", "also"] {
            // The error does not quote the argument, since the user may have given a password instead of its name.
            guard !session.parsed.list(flag).allSatisfy(known.contains) else { continue }
            throw Failure(
                .invalid,
                "--\(flag) names a variable that "
                    + (flag == "skip" ? "does not look like a credential" : "no task has, or that is empty"),
                try: "conclave stack secure --dry-run lists the names")
        }
    }

    /// The credentials to move: those that an earlier run has moved, and the new ones that the user agrees to.
    private func chooseCredentials(in found: StackCredentials, after earlier: EarlierSecrets) throws(Failure)
        -> [Credential]
    {
        var chosen: [Credential] = []
        for credential in found.credentials
        where !credential.names.contains(where: session.parsed.list("skip").contains) {
            guard !earlier.hasMoved(credential, in: found) else {
                chosen.append(credential)
                continue
            }
            guard try isChosen(credential) else { continue }
            if let twin = chosen.firstIndex(where: { isSameAccount($0, credential) }) {
                chosen[twin].absorb(credential)
            } else {
                chosen.append(credential)
            }
        }
        return chosen
    }

    private func isChosen(_ credential: Credential) throws(Failure) -> Bool {
        guard !session.parsed.has("yes"), !session.parsed.has("dry-run") else { return true }
        guard
            let answer = session.ask(
                "Move \(credential.names[0]) (\(files.location(credential.locations[0]))) into a secret?")
        else {
            throw Failure(
                .invalid, "nothing was moved", why: "there is no terminal at which to ask for each credential",
                try: "--dry-run to list them, or --yes to move all")
        }
        return answer
    }

    /// Whether two credentials with the same value should share one secret. They may be equal only by chance, so the
    /// user is asked. Without an answer they stay apart.
    private func isSameAccount(_ one: Credential, _ other: Credential) -> Bool {
        guard one.mayBeSame(as: other), !session.parsed.has("yes"), !session.parsed.has("dry-run") else { return false }
        return session.ask("\(other.names[0]) has the same value as \(one.names[0]). Must they always be equal?")
            == true
    }
}
