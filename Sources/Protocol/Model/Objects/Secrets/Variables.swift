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

    /// The targets that a user means: a path beside a variable asks for both.
    package var separated: [FileTarget] {
        guard isVariable, !name.isEmpty else { return [self] }
        var file = self
        file.variable = ""
        return [file, FileTarget(variable: variable)]
    }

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

    /// The variables that an engine or a sandbox is given, as `NAME=value`.
    package var plainEnvironment: [String] {
        let hidden = Set(hiddenVariables)
        return hidden.isEmpty ? environment : environment.filter { !hidden.contains($0.variableName) }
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
    /// The level that a node must have to run the task. An older node than the previous release gets no session.
    ///
    /// A part of a spec that the previous release would ignore returns its level here. Today there is none.
    package var nodeLevel: UInt32 { FeatureLevel.previous }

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

    /// The version that the task's line of the ledger is about.
    package var offered: SourceVersion {
        guard next != 0 else { return self }
        var offered = self
        offered.version = next
        offered.next = 0
        if accepted != nil { offered.accepted = AcceptedKeys(former: version) }
        return offered
    }
}

extension ProgramSpec {
    /// The variables that the spec spells out, by name.
    package var variables: [String: String] {
        Dictionary(environment.map { ($0.variableName, $0.variableValue) }) { _, last in last }
    }

    /// The secret whose value is the whole of a variable.
    package func secret(inVariable name: String) -> SecretReference? {
        let text = variables[name]
        return secrets.first { $0.target?.variable == name || text == "{{secret \"\($0.target?.name ?? "")\"}}" }
    }
}

extension String {
    /// The value in `NAME=value`.
    package var variableValue: String {
        String(decoding: utf8.dropFirst(variableName.utf8.count + 1), as: UTF8.self)
    }
}
