import Bytes
import CommandLine
import Compose
import Glibc
import Model
import Store
import Text
import Wire

/// `conclave stack secure`.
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
            deployed.

            With --rotate, the new file also gives the clients of PostgreSQL, MariaDB and MySQL a login that a driver \
            replaces on that schedule. The command shows these changes, and says where it could not decide.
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
            .boolean("yes", "y", "Move every credential that is found, without asking"),
            .list("skip", nil, "list", "Name of a variable to leave as it is"),
            .list("also", nil, "list", "Name of a variable to move even though it does not look like a credential"),
            Flags.dryRun,
        ], arguments: [Argument("STACK", offering: [.stacks])]
    ) { session throws(Failure) in try SecureCommand(session).secureStack() }

    private let session: Session
    private let stack: String
    private let files: StackFiles

    private init(_ session: Session) throws(Failure) {
        (self.session, stack) = (session, session.parsed.arguments[0])
        try StackCommands.checkStackName(stack)
        guard !session.parsed.list("compose-file").contains("-") else {
            throw Failure(
                .invalid, "stack secure can't read standard input", why: "it writes a new file beside the old one")
        }
        if let schedule = session.parsed.text("rotate") {
            try RotationSpec { $0.schedule = schedule }.checkScheduleForm()
        }
        files = try StackFiles(stack, ignoresUnsupported: session.parsed.has("ignore-unsupported"), session)
        if let other = files.files.first(where: { String(validating: $0.text, as: UTF8.self) == nil }) {
            throw Failure(.invalid, "\(other.name.printable) is not text in UTF-8", try: "save it as UTF-8")
        }
    }

    private func secureStack() throws(Failure) -> Int32 {
        files.notes.forEach(session.printNote)
        var found: StackCredentials
        do { found = try StackCredentials(files.files, files.reader, also: Set(session.parsed.list("also"))) } catch {
            throw StackFiles.failure(error, "stack \(stack.printable) can't be read")
        }
        try checkNames(in: found)
        var chosen: [Credential] = []
        for credential in found.credentials where try isChosen(credential) {
            if let twin = chosen.firstIndex(where: { isSameAccount($0, credential) }) {
                chosen[twin].absorb(credential)
            } else {
                chosen.append(credential)
            }
        }
        let isDry = session.parsed.has("dry-run")
        var stored: Set<String> = []
        for place in chosen.indices where !isDry {
            // A secret of that name may be from an earlier run, or have another value, which must stay.
            while let isSame = try compareStored(chosen[place]) {
                if isSame {
                    stored.insert(chosen[place].key)
                    break
                }
                chosen[place].key = found.freeKey(like: chosen[place].key)
            }
        }
        let plan = session.parsed.text("rotate").map { RotatingLogin.plan(every: $0, for: chosen, in: &found) }
        let secured = SecuredStack(found, moving: chosen, rotating: plan?.logins ?? [])
        let outputs = zip(files.files, secured.files).filter { $0.text != $1.text }.map { (old: $0, new: $1) }
        if !isDry {
            for output in outputs { try checkWritable(output.new) }
            for credential in secured.moved where !stored.contains(credential.key) { try store(credential) }
            for output in outputs { try write(output.new) }
        }
        let report = SecureReport(secured: secured, files: files, session: session)
        report.showFindings()
        if let plan { report.showLogins(planned: plan.logins, undecided: plan.undecided) }
        guard !secured.moved.isEmpty else { return 0 }
        guard !isDry else {
            session.printNote("Nothing was changed (--dry-run)")
            return Session.changesPending
        }
        report.showNextSteps(changed: Set(outputs.map(\.old.name)))
        return 0
    }

    // MARK: - Choosing

    private func checkNames(in found: StackCredentials) throws(Failure) {
        let known = Set(found.credentials.flatMap(\.names) + found.leftovers.map(\.subject))
        for flag in ["skip", "also"] {
            // The word is not repeated: it may be a value that was given here by mistake.
            guard !session.parsed.list(flag).allSatisfy(known.contains) else { continue }
            throw Failure(
                .invalid,
                "--\(flag) names a variable that "
                    + (flag == "skip" ? "does not look like a credential" : "no task has, or that is empty"),
                try: "conclave stack secure --dry-run lists the names")
        }
    }

    private func isChosen(_ credential: Credential) throws(Failure) -> Bool {
        guard !credential.names.contains(where: session.parsed.list("skip").contains) else { return false }
        guard !session.parsed.has("yes"), !session.parsed.has("dry-run") else { return true }
        guard
            let answer = session.ask(
                "Move \(credential.names[0]) (\(files.place(credential.places[0]))) into a secret?")
        else {
            throw Failure(
                .invalid, "nothing was moved", why: "there is no terminal at which to ask for each credential",
                try: "--dry-run to list them, or --yes to move all")
        }
        return answer
    }

    /// Only the user can tell whether a value is equal by chance.
    private func isSameAccount(_ one: Credential, _ other: Credential) -> Bool {
        guard one.mayBeSame(as: other), !session.parsed.has("yes"), !session.parsed.has("dry-run") else { return false }
        return session.ask("\(other.names[0]) has the same value as \(one.names[0]). Must they always be equal?")
            == true
    }

    // MARK: - Secrets

    private func secretName(_ credential: Credential) -> String { SecuredStack.secretName(credential.key, in: stack) }

    /// Whether the secret of the credential's name is this stack's, and has its value; `nil`: there is none.
    private func compareStored(_ credential: Credential) throws(Failure) -> Bool? {
        let name = secretName(credential)
        let list = ListObjects { $0.filters = [Filter { ($0.key, $0.values) = ("name", [name]) }] }
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        guard let held = answer.secrets.compactMap(\.secret).first(where: { $0.name.lowercased() == name.lowercased() })
        else { return nil }
        guard held.spec?.labels[StackLabel.namespace] == stack, !held.isObtained else { return false }
        return try session.isValue(credential.value, of: held)
    }

    /// The secret is the stack's, so that its file may later generate or fetch the value; and it outlives the stack.
    private func store(_ credential: Credential) throws(Failure) {
        let spec = SecretSpec {
            $0.name = secretName(credential)
            $0.labels[StackLabel.namespace] = stack
            $0.labels[KeptSecret.label] = KeptSecret.external.rawValue
        }
        let change = VersionChange { $0.note = Secret.plainTextNote }
        _ = try session.askDaemon(
            .putSecret(PutSecret { ($0.spec, $0.value, $0.change) = (spec, SecretBox(text: credential.value), change) })
        )
    }

    // MARK: - Files

    /// `compose.secure.yml` for `compose.yml`.
    static func newPath(for path: String) -> String {
        guard let ending = [".yml", ".yaml", ".json"].first(where: path.hasSuffix) else { return path + ".secure" }
        return path.dropLast(ending.count) + ".secure" + ending
    }

    private func checkWritable(_ file: StackReader.File) throws(Failure) {
        let path = Self.newPath(for: file.name)
        guard unsafe access(path, F_OK) != 0 else {
            guard (try? ValueInput.text(path, limit: YAMLLimits.bytes)) != file.text else { return }
            throw Failure(
                .conflict, "\(path.printable) exists", why: "it may have your changes", try: "remove or rename it")
        }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        guard unsafe access(folder, W_OK) == 0 else { throw Self.unwritable(path) }
    }

    /// The new file gets the old one's permissions, since it has whatever could not be moved.
    private func write(_ file: StackReader.File) throws(Failure) {
        let path = Self.newPath(for: file.name)
        var facts = stat()
        let mode = unsafe stat(file.name, &facts) == 0 ? facts.st_mode & 0o666 : 0o600
        let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else {
            guard errno == EEXIST else { throw Self.unwritable(path) }
            return
        }
        defer { close(descriptor) }
        guard unsafe Glibc.write(descriptor, file.text, file.text.count) != file.text.count else { return }
        let failure = Self.unwritable(path)
        _ = unsafe unlink(path)
        throw failure
    }

    private static func unwritable(_ path: String) -> Failure {
        Failure(
            .unspecified, "\(path.printable) can't be written",
            why: unsafe String(cString: strerror(errno == 0 ? ENOSPC : errno)))
    }
}
