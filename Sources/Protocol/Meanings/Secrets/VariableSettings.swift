import Model

extension FileTarget {
    /// Whether a user may write this where a variable's name goes.
    package static func isVariableOrDocument(_ word: String) -> Bool { word == everyKey || isVariableName(word) }

    /// Whether a document's key may become a variable. Whoever writes to a store must not choose which programs and
    /// libraries a task loads.
    package static func isVariableKey(_ key: String) -> Bool {
        isVariableName(key) && key != "PATH" && !key.utf8.starts(with: "LD_".utf8)
    }

    /// The targets that a user means: a path beside a variable asks for both.
    package var separated: [FileTarget] {
        guard isVariable, !name.isEmpty else { return [self] }
        var file = self
        file.variable = ""
        return [file, FileTarget(variable: variable)]
    }
}

extension ProgramSpec {
    /// The variables that the spec names itself, which win over a document's.
    package var ownVariables: Set<String> { Set(environment.map(\.variableName) + hiddenVariables) }

    /// Whether the helper has any variable to set.
    package var hasHiddenVariables: Bool { !hiddenVariables.isEmpty || document != nil }

    /// The variables that an engine or a sandbox is given, as `NAME=value`.
    package var plainEnvironment: [String] {
        let hidden = Set(hiddenVariables)
        return hidden.isEmpty ? environment : environment.filter { !hidden.contains($0.variableName) }
    }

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
