import CommandLine
import Compose
import Glibc
import Meanings
import Model
import Text

/// Reads a stack's compose files and variable files from disk, for every command that takes `-c`.
///
/// The module `Compose` interprets texts, and opens no file itself. This type supplies what it needs, by the rules of
/// `docker compose`: the files that `-c` names or that `StackFileSearch` finds, the variables of the environment and of
/// `.env`, and the active profiles. So `deploy`, `config` and `secure` all see the same stack.
struct StackFiles {
    static let flags: [Flag] = [
        Flag.list(
            "compose-file", "c", "list",
            "Compose file, or - for standard input (default the folder's compose.yaml or its secure copy, with its override file)"
        ).offering([.files]),
        Flag.list("env-file", nil, "list", "File of variables to read in place of .env").offering([.files]),
        .list("profile", nil, "list", "Profile whose services are included, or * for all (default $COMPOSE_PROFILES)"),
    ]
    static let folderFlag = Flag.text(
        "project-directory", nil, "path", "Folder on the nodes from which relative bind mounts start")

    let files: [StackReader.File]
    /// A reader that has read the variable files, but no compose file yet.
    private(set) var reader: StackReader
    /// The absolute path of the folder that has the first compose file.
    let folder: String
    /// Notes for the user about the files that were read although the command line did not name them.
    private(set) var notes: [String] = []

    /// - Parameters:
    ///   - ignoresUnsupported: whether an unsupported key is a warning instead of a failure.
    ///   - takesSecureCopies: whether, without `-c`, the files of `stack secure` may be read in place of the project's own.
    init(_ stack: String, ignoresUnsupported: Bool, takesSecureCopies: Bool = true, _ session: Session) throws(Failure)
    {
        var paths = session.parsed.list("compose-file")
        var context = StackContext(
            stack: stack, variables: Self.variables(), ignoresUnsupported: ignoresUnsupported,
            folder: try Self.folder(of: "-"), text: Self.text)
        // Without `-c`, the current folder's `.env` may set `COMPOSE_FILE` to files in another folder. The `.env` files
        // of both folders are then read, and the current folder's takes precedence.
        let searched = paths.isEmpty || Self.areProjectsCopies(paths, context, session) ? [context.folder] : []
        if paths.isEmpty {
            let here = try Self.readVariables(context, in: searched, session).reader
            let search = try StackFileSearch(variables: here.context.variables)
            paths = try takesSecureCopies ? search.choosePaths(for: here.context, session) : search.ownPaths()
            context.isForCompose = true
            notes = ["Reading \(paths.joined(separator: " and ").printable)"]
        }
        guard paths.count(where: { $0 == "-" }) <= 1 else {
            throw Failure(.invalid, "only one compose file can come from standard input")
        }
        var files: [StackReader.File] = []
        for path in paths {
            let text = try ValueInput.text(path, limit: YAMLLimits.bytes)
            files.append(StackReader.File(name: path == "-" ? "standard input" : path, text: text))
        }
        self.files = files
        folder = try Self.folder(of: paths[0])
        context.folder = folder
        context.mountFolder = try Self.givenFolder(session)
        if session.parsed.isGiven("profile") { context.profiles = session.parsed.list("profile") }
        let isSearched = searched.contains(context.absolute("."))
        let read = try Self.readVariables(context, in: isSearched ? searched : searched + [folder], session)
        reader = read.reader
        if !read.dotEnvs.isEmpty {
            notes.append("Reading variables from \(read.dotEnvs.joined(separator: " and ").printable)")
        }
    }

    /// The stack that the files describe.
    ///
    /// - Parameter folder: for relative mounts, in place of the one that the command line implies.
    /// - Throws: all problems, each with its location.
    func readStack(mountingFrom folder: String? = nil, _ message: String) throws(Failure) -> (
        definition: StackDefinition, context: StackContext
    ) {
        do throws(StackProblems) {
            var reader = try reader.renewed { $0.mountFolder = folder ?? $0.mountFolder }
            return (try reader.readStack(files), reader.context)
        } catch {
            throw Self.failure(error, message)
        }
    }

    /// The credentials in the files, also those that an earlier `stack secure` has moved.
    func findCredentials(after earlier: EarlierSecrets, also: Set<String> = []) throws(Failure) -> StackCredentials {
        do { return try StackCredentials.find(in: files, reader, also: also, after: earlier) } catch {
            throw Self.failure(error, "stack \(reader.context.stack.printable) can't be read")
        }
    }

    /// The files merged into one; warnings are printed.
    mutating func mergedDocument(_ session: Session) throws(Failure) -> YAMLNode {
        notes.forEach(session.printNote)
        do throws(StackProblems) {
            guard !session.parsed.has("skip-interpolation") else {
                return try reader.merged(files, interpolates: false)
            }
            let merged = try reader.merged(files)
            let definition = try reader.defineStack(merged, files)
            for warning in definition.warnings { session.printNote("\(warning.mark): \(warning.message)") }
            return reader.selfContained(merged)
        } catch {
            throw Self.failure(error, "the files can't be read")
        }
    }

    /// The options and the stack's name with which another command reads the same files, for advice that the user can
    /// paste.
    func commandLine(paths: [String]? = nil, _ session: Session) -> String {
        let named = (paths ?? session.parsed.list("compose-file")).map { "-c \($0 == "-" ? "FILE" : $0.shellWord) " }
        let others = ["env-file", "profile"].flatMap { flag in
            session.parsed.list(flag).map { "--\(flag) \($0.shellWord) " }
        }
        let ignore = session.parsed.has("ignore-unsupported") ? ["--ignore-unsupported "] : []
        return (named + others + ignore).joined() + reader.context.stack.printable
    }

    /// Whether `-c` names the secure copies of the files that would be found without it. The copies must then get the
    /// same variables as their originals, including those of the current folder's `.env`.
    private static func areProjectsCopies(_ paths: [String], _ context: StackContext, _ session: Session) -> Bool {
        guard paths.contains(where: { $0.contains(".secure") }),
            let here = try? readVariables(context, in: [context.folder], session).reader
        else { return false }
        return (try? StackFileSearch(variables: here.context.variables))?.isProject(paths) == true
    }

    /// Reads the files of `--env-file`, or else each folder's `.env`, as `docker compose` does.
    ///
    /// - Parameter folders: an earlier one's variables take precedence.
    private static func readVariables(_ context: StackContext, in folders: [String], _ session: Session) throws(Failure)
        -> (reader: StackReader, dotEnvs: [String])
    {
        var reader = StackReader(context)
        var named = session.parsed.list("env-file")
        if named.isEmpty {
            named = (context.variables["COMPOSE_ENV_FILES"] ?? "").split(separator: ",").map(String.init)
        }
        let isOff = ["1", "t", "true"].contains(context.variables["COMPOSE_DISABLE_ENV_FILE"]?.lowercased())
        let dotEnvs = named.isEmpty && !isOff ? folders.map { "\($0)/.env" }.filter(context.hasFile) : []
        for path in named + dotEnvs {
            let file = StackReader.File(name: path, text: try ValueInput.text(path, limit: YAMLLimits.bytes))
            do { try reader.add(variablesOf: file, isFallback: named.isEmpty) } catch {
                throw failure(error, "the variables can't be read")
            }
        }
        return (reader, dotEnvs)
    }

    private static func givenFolder(_ session: Session) throws(Failure) -> String? {
        guard let given = session.parsed.text(folderFlag.name) else { return nil }
        // A relative path has a meaning on the nodes only if the command runs on one of them.
        let isRelativeOnNode = !given.isEmpty && !given.hasPrefix("~") && session.isOnNode
        guard given.hasPrefix("/") || isRelativeOnNode else {
            throw session.invalid(given, folderFlag.name, "give the folder's absolute path on the nodes")
        }
        return try folder(of: given + "/.")
    }

    /// The absolute path of a file's folder; for standard input, the current directory.
    private static func folder(of path: String) throws(Failure) -> String {
        let parts = path == "-" ? [] : path.split(separator: "/", omittingEmptySubsequences: false).dropLast()
        let folder = parts.joined(separator: "/")
        guard !path.hasPrefix("/") else { return folder.isEmpty ? "/" : folder }
        guard let current = unsafe getcwd(nil, 0) else {
            throw Failure(.unspecified, "the current directory no longer exists")
        }
        defer { unsafe free(current) }
        return unsafe "\(String(cString: current))\(folder.isEmpty ? "" : "/")\(folder)"
    }

    private static func text(_ path: String) -> Result<[UInt8], ComposeError.Reason> {
        do throws(Failure) {
            return .success(try ValueInput.text(path, limit: YAMLLimits.bytes))
        } catch {
            let isAbsent = unsafe access(path, F_OK) != 0 && errno == ENOENT
            return .failure(ComposeError.Reason(error.message, isAbsent: isAbsent))
        }
    }

    private static func variables() -> [String: String] {
        var variables: [String: String] = [:]
        var index = 0
        while let line = unsafe environ[index] {
            let text = unsafe String(cString: line)
            if text.utf8.contains(UInt8(ascii: "=")) { variables[text.variableName] = text.variableValue }
            index += 1
        }
        return variables
    }

    /// All problems in one failure, one per line.
    static func failure(_ problems: StackProblems, _ message: String) -> Failure {
        let lines = problems.problems.map { "\($0.mark): \($0.message)" }
        return Failure(
            .invalid, message, why: lines.joined(separator: "\n     "),
            try: problems.isOnlyUnsupported ? "--ignore-unsupported skips the unsupported keys" : "")
    }
}
