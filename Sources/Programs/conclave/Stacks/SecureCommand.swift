import Bytes
import CommandLine
import Compose
import Glibc
import Model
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
            """,
        examples: [
            Example("conclave stack secure -c compose.yml --dry-run shop", "Only list the credentials that it finds"),
            Example(
                "conclave stack secure -c compose.yml --also LICENCE shop",
                "Also move a variable that it did not detect"),
        ],
        flags: [
            StackCommands.files, StackCommands.ignore,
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
        files = try StackFiles(stack, ignoresUnsupported: session.parsed.has("ignore-unsupported"), session)
        if let other = files.files.first(where: { String(validating: $0.text, as: UTF8.self) == nil }) {
            throw Failure(.invalid, "\(other.name.printable) is not text in UTF-8", try: "save it as UTF-8")
        }
    }

    private func secureStack() throws(Failure) -> Int32 {
        var found: StackCredentials
        do { found = try StackCredentials(files.files, files.reader, also: Set(session.parsed.list("also"))) } catch {
            throw StackFiles.failure(error, "stack \(stack.printable) can't be read")
        }
        try checkNames(in: found)
        var chosen: [Credential] = []
        for credential in found.credentials where try isChosen(credential) { chosen.append(credential) }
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
        let secured = SecuredStack(found, moving: chosen, files.reader)
        let outputs = zip(files.files, secured.files).filter { $0.text != $1.text }.map { (old: $0, new: $1) }
        if !isDry {
            for output in outputs { try checkWritable(output.new) }
            for credential in secured.moved where !stored.contains(credential.key) { try store(credential) }
            for output in outputs { try write(output.new) }
        }
        showFindings(secured)
        guard !secured.moved.isEmpty else { return 0 }
        guard !isDry else {
            session.printNote("Nothing was changed (--dry-run)")
            return Session.changesPending
        }
        showNextSteps(secured, changed: Set(outputs.map(\.old.name)))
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
        guard let answer = session.ask("Move \(credential.names[0]) (\(place(credential.places[0]))) into a secret?")
        else {
            throw Failure(
                .invalid, "nothing was moved", why: "there is no terminal at which to ask for each credential",
                try: "--dry-run to list them, or --yes to move all")
        }
        return answer
    }

    // MARK: - Secrets

    private func secretName(_ credential: Credential) -> String { SecuredStack.secretName(credential.key, in: stack) }

    private func value(of credential: Credential) -> SecretBox {
        let bytes = Bytes(utf8: credential.value)
        defer { bytes.wipe() }
        return SecretBox(SecretBytes(copying: bytes))
    }

    /// Whether the secret of the credential's name is this stack's, and has its value; `nil`: there is none.
    private func compareStored(_ credential: Credential) throws(Failure) -> Bool? {
        let name = secretName(credential)
        let list = ListObjects { $0.filters = [Filter { ($0.key, $0.values) = ("name", [name]) }] }
        guard case .secrets(let answer)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        guard let held = answer.secrets.compactMap(\.secret).first(where: { $0.name.lowercased() == name.lowercased() })
        else { return nil }
        guard held.spec?.labels[StackLabel.namespace] == stack, !held.isObtained else { return false }
        // Only the leader can compare a value.
        let requested = ReplaceSecret {
            ($0.reference, $0.value, $0.change) = (held.id.description, value(of: credential), VersionChange())
        }
        guard
            case .preview(let preview)? = try session.askDaemon(.previewChange(PreviewChange { $0.secret = requested }))
                .result
        else { throw .unexpected }
        return preview.objects.allSatisfy { $0.action == "change settings" }
    }

    /// The secret is the stack's, so that its file may later generate or fetch the value; and it outlives the stack.
    private func store(_ credential: Credential) throws(Failure) {
        let spec = SecretSpec {
            $0.name = secretName(credential)
            $0.labels[StackLabel.namespace] = stack
            $0.labels[KeptSecret.label] = KeptSecret.external.rawValue
        }
        _ = try session.askDaemon(
            .putSecret(PutSecret { ($0.spec, $0.value, $0.change) = (spec, value(of: credential), VersionChange()) }))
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

    // MARK: - Telling the user

    private func fileName(_ mark: Mark) -> String { String(mark.file.trimmingPrefix(files.folder + "/")).printable }

    private func place(_ mark: Mark) -> String { "\(fileName(mark)):\(mark.line)" }

    private func showFindings(_ secured: SecuredStack) {
        var table = Table(["FOUND AT", "VARIABLES", "SECRET", "SERVICES"])
        for credential in secured.moved {
            table.append([
                credential.places.map(place).joined(separator: ", "),
                credential.names.joined(separator: ", ").printable,
                secretName(credential), credential.services.joined(separator: ", "),
            ])
        }
        if secured.moved.isEmpty {
            session.printNote(
                "No credential of stack \(stack.printable) was moved; --also NAME names one that was not found")
        } else {
            session.printText(table.text)
        }
        for left in secured.leftovers {
            session.print("Not moved: \(place(left.mark)): \(left.subject.printable): \(left.reason)")
        }
    }

    private func showNextSteps(_ secured: SecuredStack, changed: Set<String>) {
        let paths = files.files.map { changed.contains($0.name) ? Self.newPath(for: $0.name) : $0.name }
        var places = Set(secured.moved.flatMap(\.places).map(fileName)).sorted()
        if isInRepository { places.append("the history of git, if they were ever committed") }
        if (try? StackCommands.stackServices(stack, session))?.isEmpty == false {
            places.append("each service's previous spec and earlier tasks, and the cluster's backups")
        }
        let ignore = session.parsed.has("ignore-unsupported") ? " --ignore-unsupported" : ""
        session.print(
            """

            Every task gets the same variables from: conclave stack deploy \
            \(paths.map { "-c \($0.printable)" }.joined(separator: " "))\(ignore) \(stack.printable)

            The old values are still in \(places.joined(separator: "; ")), and in any copies.
            After the deploy, remove them from the files, and replace each value: change it at its server, then run
            "conclave secret update NAME". A database's login can rotate by itself, with a driver in the new file.
            """)
    }

    private var isInRepository: Bool {
        let parts = files.folder.split(separator: "/")
        return (0...parts.count).contains {
            unsafe access("/" + (parts.prefix($0) + [".git"]).joined(separator: "/"), F_OK) == 0
        }
    }
}
