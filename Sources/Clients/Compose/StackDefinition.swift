import Model

/// A stack as its files describe it: specs that are ready for the cluster, except for the values, which are read later
/// and sent separately.
package struct StackDefinition: Equatable, Sendable {
    /// The source of a value.
    package enum Source: Hashable, Sendable {
        /// The object already exists in the cluster; nothing is created.
        case external
        /// An absolute path.
        case file(String)
        /// An environment variable of the deploying user.
        case environment(String)
        /// The value is inline in the stack file.
        case content(String)
        case command(ValueCommand)
        /// A manager generates the value once, from this recipe.
        case generated(String)
        /// The item's driver supplies the values.
        case driver
        /// The driver of the secret with this key in the file supplies the values.
        case member(of: String, field: String)
    }

    /// A secret or a config of the stack.
    package struct Item: Equatable, Sendable {
        /// The item's name in the cluster.
        package var name: String
        /// Its key in the files.
        var key = ""
        package var labels: [String: String] = [:]
        package var source: Source
        package var templating: Driver?
        package var driver: Driver?
        package var rotation: RotationSpec?
        /// The position of the declaration.
        package var mark: Mark
    }

    package var secrets: [Item] = []
    package var configs: [Item] = []
    /// The stack's own networks that its services use, in file order.
    package var networks: [NetworkSpec] = []
    /// The services in file order; references to secrets and configs carry only names.
    package var services: [ServiceSpec] = []
    /// The names of the services whose profiles are not active.
    package var inactiveServices: [String] = []
    /// The names of the services whose tags are looked up at each deploy.
    package var alwaysPulled: Set<String> = []
    /// The sources of bind mounts that are created if no node has them.
    package var creatableSources: Set<String> = []
    /// The variables that the files use, by object and key, such as `["service shop_web": ["image": ["TAG"]]]`.
    package var variablesByKey: [String: [String: [String]]] = [:]
    /// Warnings about input that was accepted but may have surprising results.
    package var warnings: [Problem] = []
    /// A line for each way in which Compose would run these files differently, and of which no warning tells.
    package var composeDifferences: [String] = []
}

/// The problems for which a stack was refused.
package struct StackProblems: Error, Equatable {
    /// Errors and unsupported keys, in file order.
    package var problems: [Problem]

    /// Whether ignoring the unsupported keys would resolve every problem.
    package var isOnlyUnsupported: Bool { problems.allSatisfy { $0.kind == .unsupported } }
}

extension StackProblems {
    init(_ error: ComposeError) {
        problems = [Problem(kind: .error, mark: error.mark, message: error.message)]
    }
}

/// The inputs that reading a stack needs besides its files.
package struct StackContext {
    package var stack: String
    package var variables: [String: String]
    /// Whether known but unsupported keys are ignored, with a warning.
    package var ignoresUnsupported: Bool
    /// The absolute path of the first file's folder.
    package var folder: String
    /// The folder on the nodes from which relative mounts start; `nil`: `folder`.
    package var mountFolder: String?
    /// The active profiles; `nil`: those in the variable `COMPOSE_PROFILES`.
    package var profiles: [String]?
    /// Whether the files were found by Compose's names for them, so that nobody expects Swarm's behaviour.
    package var isForCompose = false
    /// The variables of the files that are included or extended, by their names.
    var variablesByFile: [String: [String: String]] = [:]
    /// Variables that count as not set, in the environment and in every variable file.
    var omitted: Set<String> = []
    /// The values that a service with an `env_file` gets where that has none, by the service's key.
    var envFileDefaults: [String: [String: String]] = [:]
    /// Whether a program's own templates are written as text, as a deploy needs. Otherwise variables stay as they are written.
    var escapesOwnTemplates = true
    /// Returns the contents of a file that a stack file names, or the reason why it can't be read.
    package var text: (String) -> Result<[UInt8], ComposeError.Reason>

    package init(
        stack: String, variables: [String: String], ignoresUnsupported: Bool = false, folder: String,
        text: @escaping (String) -> Result<[UInt8], ComposeError.Reason>
    ) {
        self.stack = stack
        self.variables = variables
        self.ignoresUnsupported = ignoresUnsupported
        self.folder = folder
        self.text = text
    }

    /// The variables of the file that has a position.
    package func variables(at mark: Mark) -> [String: String] { variablesByFile[mark.file] ?? variables }

    package func hasFile(_ path: String) -> Bool {
        if case .failure(let reason) = text(absolute(path)) { !reason.isAbsent } else { true }
    }

    /// The absolute path of a bind mount's source on the nodes.
    package func mountSource(_ path: String) -> String {
        absolute(mountFolder.map { StackPaths.joined($0, path) } ?? path)
    }

    /// Makes a path from a stack file absolute, without `.` and `..`. The path is relative to the first file's folder
    /// or, with `~`, to the deploying user's home.
    package func absolute(_ path: String) -> String {
        var whole = path.hasPrefix("/") ? path : "\(folder)/\(path)"
        if path == "~" || path.hasPrefix("~/"), let home = variables["HOME"] { whole = home + path.dropFirst() }
        var parts: [Substring] = []
        for part in whole.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }
}

extension ComposeError {
    /// The reason why a file that a stack file refers to could not be read.
    package struct Reason: Error, Hashable, Sendable {
        package var text: String
        /// Whether the file does not exist.
        package var isAbsent: Bool

        package init(_ text: String, isAbsent: Bool) {
            self.text = text
            self.isAbsent = isAbsent
        }
    }
}
