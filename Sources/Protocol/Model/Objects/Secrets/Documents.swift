// A document is a secret or config with a flat JSON object, each of whose keys becomes a variable. Its reference has the
// variable `*`, so it is scheduled, rolled out and kept from engines as any variable is. The spec does not know the keys:
// the agent reads them from each version, and writes one hidden file with all the variables.

extension FileTarget {
    /// In place of a variable's name.
    package static let everyKey = "*"

    package var isDocument: Bool { variable == Self.everyKey }

    /// Whether a user may write this where a variable's name goes.
    package static func isVariableOrDocument(_ word: String) -> Bool { word == everyKey || isVariableName(word) }

    /// Whether a document's key may become a variable. Whoever writes to a store must not choose which programs and
    /// libraries a task loads.
    package static func isVariableKey(_ key: String) -> Bool {
        isVariableName(key) && key != "PATH" && !key.utf8.starts(with: "LD_".utf8)
    }
}

extension ProgramSpec {
    /// A program has at most one.
    package var document: SourceReference? {
        secrets.first { $0.target?.isDocument == true }.map(SourceReference.init)
            ?? configs.first { $0.target?.isDocument == true }.map(SourceReference.init)
    }

    /// The variables that the spec names itself, which win over a document's.
    package var ownVariables: Set<String> { Set(environment.map(\.variableName) + hiddenVariables) }

    /// Whether the helper has any variable to set.
    package var hasHiddenVariables: Bool { !hiddenVariables.isEmpty || document != nil }
}
