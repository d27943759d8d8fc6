import CommandLine
import Glibc
import Linux
import Model
import Platform
import SecretFiles

/// `conclave run`: a task's files for one program, without a cluster.
enum RunCommand {
    static let command: Verb = Verb(
        "run", "Run a program with secrets in /run/secrets, without a cluster",
        discussion: """
            Run a program with secrets in /run/secrets and configs in /run/configs, as in a task, without a cluster.

            The files are read-only, in memory that can't be swapped, and mounted only for the program and its \
            children. They disappear when the last of those processes exits. The program is not sandboxed, and runs as \
            you. It has its own /run, which contains the entries that the host's /run had when the program started; \
            later entries are not shared.

            The command needs no daemon. Without root it uses a user namespace, in which other users' files seem to \
            belong to the user "nobody", so sudo and some ssh settings do not work there.

            conclave exits with the program's exit code, with 2 for a wrong option or a missing file, and with 125 if \
            the files can't be provided for another reason.
            """,
        examples: [
            Example("conclave run --secret db=dev/password -- ./app", "Give a program /run/secrets/db"),
            Example("conclave run --secret db=<(pass show db) -- ./app", "Read the value from a password manager"),
        ],
        flags: [
            .list("secret", nil, "name=file", "Secret to provide, as NAME=FILE; the file \"-\" is standard input"),
            .list("config", nil, "name=file", "Config to provide, as NAME=FILE"),
        ], arguments: [Argument("PROGRAM"), Argument("ARG", .rest)]
    ) { session throws(Failure) in
        let secrets = try pairs("secret", session)
        let configs = try pairs("config", session)
        guard !secrets.isEmpty || !configs.isEmpty else {
            throw Failure(
                .invalid, "no secret or config is given",
                try: "--secret NAME=FILE; to run an image: conclave service create")
        }
        do throws(Failure) {
            var files: [TaskFile] = []
            for (name, path) in secrets { files.append(file(name, .secrets, .secret(try ValueInput.secret(path)))) }
            for (name, path) in configs { files.append(file(name, .configs, .config(try ValueInput.config(path)))) }
            try mountFiles(files)
        } catch {
            session.reportFailure(error)
            return 125
        }
        throw Companion.become(session.parsed.arguments)
    }

    /// An option's value is not shown in an error: a careless user may have put the secret there.
    private static func pairs(_ flag: String, _ session: Session) throws(Failure) -> [(name: String, path: String)] {
        var pairs: [(name: String, path: String)] = []
        for text in session.parsed.list(flag) {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, !parts[0].hasPrefix("."), !parts[0].contains("/") else {
                throw Failure(
                    .invalid, "--\(flag) takes NAME=FILE", why: "a name has no slash, and does not start with a dot")
            }
            guard !pairs.contains(where: { $0.name == parts[0] }) else {
                throw Failure(.invalid, "\(flag) \(parts[0]) is given twice")
            }
            guard parts[1] == "-" || (try? ValueInput.checkReadable(parts[1])) != nil else {
                throw Failure(
                    .invalid, "the file of \(flag) \(parts[0]) is missing or unreadable",
                    try: "a file, or a pipe: a value is never an argument")
            }
            pairs.append((parts[0], parts[1]))
        }
        return pairs
    }

    private static func file(_ name: String, _ tree: FileTree, _ content: TaskFile.Content) -> TaskFile {
        TaskFile(path: name, in: tree, content: content, uid: geteuid(), gid: getegid(), mode: 0o400)
    }

    private static func mountFiles(_ files: [TaskFile]) throws(Failure) {
        do {
            try enterOwnRunFolder()
            let folders = try MemoryTaskFiles(
                time: Loop(), folder: "/run/.conclave-\(UInt32.random(in: 0...UInt32.max))"
            ).prepareFiles(
                .none, files, required: true)
            try bindReadOnly(folders.secrets, at: "/run/secrets")
            try bindReadOnly(folders.configs, at: "/run/configs")
        } catch {
            throw Failure(
                .unspecified, "the files can't be mounted", why: "\(error)", try: geteuid() == 0 ? "" : "as root")
        }
    }
}
