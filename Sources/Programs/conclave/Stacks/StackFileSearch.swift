import CommandLine
import Compose
import Glibc
import Model
import Text
import Wire

/// Chooses the compose files for a command that has no `-c`.
///
/// Like Compose, it takes the files in `COMPOSE_FILE`, or else the current folder's `compose.yml` and its override. But
/// `stack secure` may have written a *copy*, `compose.secure.yml`, and deploying the original would then put the
/// passwords back in plain text. So the copy is chosen if it is the only file, or if the stack runs from it. If both
/// exist and the stack does not run from the copy, the user must choose.
struct StackFileSearch {
    private static let names = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"]
    private static let overrides = ["compose", "docker-compose"].flatMap {
        ["\($0).override.yml", "\($0).override.yaml"]
    }

    /// The project's own files. One of them may be gone, and have left only its copy.
    private let originals: [String]

    /// - Parameter variables: those of the environment and the current folder's `.env`.
    init(variables: [String: String]) throws(Failure) {
        let separator = variables["COMPOSE_PATH_SEPARATOR"].flatMap { $0.isEmpty ? nil : $0 } ?? ":"
        let listed = (variables["COMPOSE_FILE"] ?? "").split(separator: separator).map(String.init)
        guard listed.isEmpty else {
            originals = listed
            return
        }
        guard let first = Self.firstPresent(of: Self.names) else {
            throw Failure(
                .invalid, "please specify a compose file (with --compose-file)",
                why: "this folder has no compose.yaml, compose.yml or docker-compose.yml")
        }
        originals = [first, Self.firstPresent(of: Self.overrides)].compactMap(\.self)
    }

    /// The files that `stack secure` reads: the originals, never the copies. An override whose original is gone is left
    /// out.
    func ownPaths() throws(Failure) -> [String] {
        guard Self.isOnlyCopy(originals[0]) else { return originals.filter { !Self.isOnlyCopy($0) } }
        throw Failure(
            .invalid, "this folder has no \(originals[0].printable)",
            why:
                "this command reads the project's own file, and not \(SecureCopies.path(for: originals[0]).printable)",
            try: "put the project's file here, or name it with -c")
    }

    /// The files that are gone, and have left only their copy.
    var missingPaths: [String] { originals.filter(Self.isOnlyCopy) }

    /// Whether the paths are the project's files, each as it is or as its copy.
    func isProject(_ paths: [String]) -> Bool {
        paths.elementsEqual(originals) { path, original in
            [original, SecureCopies.path(for: original)].contains {
                $0.trimmingPrefix("./") == path.trimmingPrefix("./")
            }
        }
    }

    /// The files that all other commands read. If a file and its copy both exist, the stack must be running from the
    /// copy.
    func choosePaths(for context: StackContext, _ session: Session) throws(Failure) -> [String] {
        let paths = originals.map { Self.hasCopy($0) ? SecureCopies.path(for: $0) : $0 }
        let doubled = originals.filter { Self.exists($0) && Self.hasCopy($0) }
        let secure = "conclave stack secure \(context.stack.isEmpty ? "STACK" : context.stack)"
        // A leftover copy of a deleted override is probably a mistake. But if the main file is gone too, the user keeps
        // only the copies on purpose, and gets no warning.
        for gone in missingPaths where Self.exists(originals[0]) {
            session.printWarning(
                "\(gone) is gone, but \(SecureCopies.path(for: gone)) is still read; to set that aside: \(secure)")
        }
        guard let original = doubled.first else { return paths }
        guard try isDeployed(from: paths, context, session) else {
            throw Failure(
                .invalid,
                "please choose between \(original.printable) and \(SecureCopies.path(for: original).printable) "
                    + "(with --compose-file)",
                why: "the first would put the passwords back in plain text",
                try: paths.map { "-c \($0.printable)" }.joined(separator: " "))
        }
        for original in doubled where Self.changeTime(original) > Self.changeTime(SecureCopies.path(for: original)) {
            session.printWarning(
                "\(original) is newer than \(SecureCopies.path(for: original)), which is read; to take over its changes: "
                    + secure)
        }
        return paths
    }

    /// Whether the stack runs from the copies: that is, whether one of its services has a secret that only the copies
    /// declare. Asking the cluster gives the right answer even after a rollback, or after a deploy from another
    /// machine.
    private func isDeployed(from paths: [String], _ context: StackContext, _ session: Session) throws(Failure) -> Bool {
        let keys = try Self.secretKeys(in: paths).subtracting(Self.secretKeys(in: originals.filter(Self.exists)))
        guard !keys.isEmpty else { return false }
        return try services(for: context, session).compactMap(\.spec).contains { spec in
            let names = Set(keys.map { SecuredStack.secretName($0, in: spec.labels[StackLabel.namespace] ?? "") })
            return spec.task?.program?.secrets.contains { names.contains($0.secretName) } == true
        }
    }

    /// The stack's running services. `stack config` has no stack name, so it gets the services that may have been
    /// deployed from this folder, or none if no cluster answers.
    private func services(for context: StackContext, _ session: Session) throws(Failure) -> [Service] {
        guard context.stack.isEmpty else { return try StackCommands.stackServices(context.stack, session) }
        session.awaitsRestart = false
        let all = (try? StackCommands.stackServices(nil, session)) ?? []
        return all.filter { service in
            service.origin?.folder == context.absolute(".")
                || StackFolders.remembered(by: service.origin, session) != nil
        }
    }

    // MARK: - The folder

    private static func secretKeys(in paths: [String]) throws(Failure) -> Set<String> {
        var files: [StackReader.File] = []
        for path in paths {
            files.append(StackReader.File(name: path, text: try ValueInput.text(path, limit: YAMLLimits.bytes)))
        }
        return StackReader.declaredSecretKeys(in: files)
    }

    private static func firstPresent(of names: [String]) -> String? {
        names.first(where: exists) ?? names.first(where: hasCopy)
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
    private static func hasCopy(_ path: String) -> Bool { exists(SecureCopies.path(for: path)) }
    private static func isOnlyCopy(_ path: String) -> Bool { !exists(path) && hasCopy(path) }

    /// When a file was last changed. Fractions of a second are dropped, since a checkout writes its files in any order.
    private static func changeTime(_ path: String) -> Int {
        var facts = stat()
        return unsafe stat(path, &facts) == 0 ? facts.st_mtim.tv_sec : 0
    }
}
