import Bytes
import CommandLine
import Compose
import Glibc
import Linux
import Model
import Platform
import Storage
import Store
import Text
import Wire

/// `conclave stack export`: the way back to Compose.
///
/// No request returns a value, so the values come from a backup that this process opens.
struct ExportCommand {
    static let command: Verb = Verb(
        "export", "Write a stack's values to a folder, so that Compose can run it",
        discussion: """
            Write a stack's values to a folder, so that Compose can run it.

            The command reads the project's own compose files, and creates FOLDER, which only you can read. It has a \
            .env file with the present values under your own names, a file for each secret that the project declares, \
            and an override for the passwords that the files spell out. A client with a rotating login gets its fixed \
            user back. The command prints how to start Compose, and changes nothing in the cluster.

            The values come from a fresh backup, so the command is for administrators. With --backup, it needs no cluster.
            """,
        examples: [
            Example("conclave stack export shop /root/shop-values", "In the project's folder"),
            Example(
                "conclave stack export --backup cluster.backup --key recovery.key shop values", "Without a cluster"),
        ],
        flags: StackFiles.flags + [
            StackCommands.ignore,
            Flag.text("backup", nil, "path", "Backup to read, instead of the running cluster").offering([.files]),
        ] + BackupOpening.flags,
        arguments: [Argument("STACK", offering: [.stacks]), Argument("FOLDER", offering: [.files])]
    ) { session throws(Failure) in try ExportCommand(session).exportStack() }

    private let session: Session
    private let stack: String
    private let folder: String
    private let project: StackFiles
    private let files = LinuxFiles()

    private init(_ session: Session) throws(Failure) {
        self.session = session
        stack = session.parsed.arguments[0]
        try StackCommands.checkStackName(stack)
        guard !session.parsed.list("compose-file").contains("-") else {
            throw Failure(.invalid, "stack export can't read standard input", why: "Compose must read the same files")
        }
        let ignores = session.parsed.has("ignore-unsupported")
        project = try StackFiles(stack, ignoresUnsupported: ignores, takesSecureCopies: false, session)
        folder = Self.absolutePath(session.parsed.arguments[1], project)
        guard (try? files.status(folder)) == nil else {
            throw Failure(.conflict, "\(folder.printable) already exists", try: "another folder")
        }
    }

    /// Follows no link, since Compose starts relative mounts from the folder in which a file is named.
    private static func absolutePath(_ path: String, _ project: StackFiles) -> String {
        project.reader.context.absolute(path.hasPrefix("/") ? path : "\(realPath(of: ".") ?? "")/\(path)")
    }

    private func exportStack() throws(Failure) -> Int32 {
        let backup =
            if let path = session.parsed.text("backup") {
                try BackupOpening.readBackup(path, session)
            } else {
                try BackupOpening.takeFreshBackup(session)
            }
        let store = backup.store
        let secrets = store.secrets.values.filter { $0.name.hasPrefix(SecuredStack.secretName("", in: stack)) }
        let running = store.services(in: stack).compactMap(\.spec)
        guard !running.isEmpty || secrets.contains(where: { $0.spec?.labels[StackLabel.namespace] == stack }) else {
            throw Failure(.notFound, "nothing found in stack: \(stack.printable)", try: "conclave stack ls")
        }
        let earlier = EarlierSecrets(
            secrets: secrets, running: running, lastFiles: try SecureCopies(of: project, session).lastFiles,
            files: project.files, project.reader)
        let found = try project.findCredentials(after: earlier)
        let export = try StackExport(found, into: folder) { name throws(Failure) in
            guard let secret = store.secret(named: name), !secret.versions.isEmpty else { return nil }
            return SecretBox(try backup.value(of: name, version: 0))
        }
        try writeFolder(export)
        for note in export.notes { session.printWarning(note.printable) }
        session.printNote(
            "\(folder.printable) has the values of stack \(stack.printable) in plain text. "
                + "After \"conclave stack rm \(stack.printable)\", which keeps its volumes, run:")
        session.print(composeCommand(for: export))
        return 0
    }

    private func composeCommand(for export: StackExport) -> String {
        let own = project.files.map { Self.absolutePath($0.name, project) }
        let paths = own + (export.overrideText != nil ? ["\(folder)/\(StackExport.overrideName)"] : [])
        let options =
            ["-p", stack, "--env-file", "\(folder)/\(StackExport.variablesName)"] + paths.flatMap { ["-f", $0] }
            + session.parsed.list("profile").flatMap { ["--profile", $0] }
        // Compose prefers the shell's variables, which may have the old values.
        let stale = export.variables.filter { name, value in environmentVariable(name).map { $0 != value } == true }
        let unset = stale.isEmpty ? [] : ["env"] + stale.keys.sorted().flatMap { ["-u", $0] }
        return (unset + ["docker", "compose"] + options + ["up", "-d"]).map(\.shellWord).joined(separator: " ")
    }

    /// Leaves a whole folder or none. The user is about to give up the other copy, so everything is synced.
    private func writeFolder(_ export: StackExport) throws(Failure) {
        func failure(_ error: SystemError) -> Failure {
            Failure(.unspecified, "\(folder.printable) can't be written", why: error.detail)
        }
        do throws(SystemError) { try files.makeDirectory(folder, mode: 0o700) } catch { throw failure(error) }
        do throws(SystemError) {
            try writeFile(SecretBox(text: export.variablesText + "\n"), as: StackExport.variablesName, mode: 0o600)
            if let text = export.overrideText {
                try writeFile(SecretBox(text: text), as: StackExport.overrideName, mode: 0o600)
            }
            // Compose mounts these as they are, also for a container's own user. The folder keeps the host's users out.
            for (path, content) in export.mountedFiles { try writeFile(content, as: path, mode: 0o644) }
            try files.syncDirectory("\(folder)/..")
        } catch {
            try? files.removeTree(folder)
            throw failure(error)
        }
    }

    private func writeFile(_ content: SecretBox, as name: String, mode: UInt32) throws(SystemError) {
        let parent = ([folder] + name.split(separator: "/").dropLast().map(String.init)).joined(separator: "/")
        try files.makeFolderWithParents(parent, mode: 0o700)
        try files.createSecret("\(folder)/\(name)", content, mode: mode, uid: getuid(), gid: getgid())
        try files.open("\(folder)/\(name)", create: false).sync()
        for changed in [parent, folder] { try files.syncDirectory(changed) }
    }
}
