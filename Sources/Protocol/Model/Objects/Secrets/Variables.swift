// A secret or config as an environment variable is a hidden file among the task's secrets. The helper reads it inside
// the task, just before it executes a program, so no spec and no engine has the value.

extension FileTarget {
    /// The folder of the secrets' tree that has a file for each variable.
    package static let variablesFolder = ".variables"

    package init(variable: String) {
        self.init()
        self.variable = variable
    }

    package var isVariable: Bool { !variable.isEmpty }

    /// The path, or `$NAME`; no two targets of a task have the same.
    package var label: String { isVariable ? "$\(variable)" : name }

    /// Where the target's file is, for a source whose usual tree is `own`.
    package func locations(in own: FileTree) -> [FileLocation] {
        guard isVariable else { return FileLocation.all(of: name, in: own) }
        return [FileLocation(tree: .secrets, path: "\(Self.variablesFolder)/\(variable)")]
    }

    /// Whether a variable that the helper sets can have this name. Programs on the JVM use dots and dashes.
    package static func isVariableName(_ name: String) -> Bool {
        func isInitial(_ byte: UInt8) -> Bool { byte == UInt8(ascii: "_") || (0x61...0x7a).contains(byte | 0x20) }
        return name.utf8.first.map(isInitial) == true && name.utf8.count <= StoreLimits.componentBytes
            && name.utf8.allSatisfy { isInitial($0) || "0123456789.-".utf8.contains($0) }
    }
}

extension ProgramSpec {
    /// The names of the variables that the helper sets, besides a document's.
    package var hiddenVariables: [String] {
        (secrets.compactMap(\.target) + configs.compactMap(\.target)).filter { $0.isVariable && !$0.isDocument }
            .map(\.variable) + variableTemplates.map(\.name)
    }
}

extension String {
    /// The name in `NAME=value`.
    package var variableName: String { String(decoding: utf8.prefix { $0 != UInt8(ascii: "=") }, as: UTF8.self) }
}

extension Reaction {
    /// The reaction of a variable: a restart, whatever its service does for files.
    package static func ofVariable(_ own: Reaction?, shared: Reaction?) -> Reaction {
        let written = [own, shared].compactMap(\.self)
        var reaction = Reaction()
        reaction.restart = true
        reaction.verify = written.first { !$0.verify.isEmpty }?.verify ?? []
        reaction.timeoutMilliseconds = written.first { $0.timeoutMilliseconds != 0 }?.timeoutMilliseconds ?? 0
        return reaction
    }
}

extension TaskSpec? {
    /// Whether the task has variables from secrets or configs, or a reaction that verifies and restarts.
    var hasHiddenVariablesOrVerifiedRestart: Bool {
        guard let program = self?.program else { return false }
        let reactions: [Reaction?] = files.map(\.reaction) + [program.reaction]
        return !program.hiddenVariables.isEmpty || reactions.contains { $0?.restart == true && $0?.verify != [] }
    }

    /// Whether a running task is asked about the versions for which it will be replaced.
    package var verifiesBeforeRestart: Bool {
        guard files.contains(where: { $0.reaction?.verify.isEmpty == false }) else { return false }
        return self?.program?.document != nil || hasHiddenVariablesOrVerifiedRestart
    }
}

extension SourceVersion {
    /// The versions whose content the task's node needs; 0 stands for none.
    package var needed: [UInt64] { [version, previous, next] + (accepted?.versions ?? []) }
}
