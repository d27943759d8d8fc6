import Model

/// Checks the references that give a secret or config to a task as an environment variable, instead of a file.
///
/// A variable has no path, owner or mode, changes only by a restart, and can have only one source. A reference that
/// asks for anything else is refused. A *document* is a secret or config of which every key becomes a variable.
enum VariableRules {
    static func checkVariables(of program: ProgramSpec, earlier: EarlierRules) throws(Failure) {
        let references = program.variableReferences
        guard !references.isEmpty else { return }
        let plain = Set(program.environment.map(\.variableName))
        var taken: Set<String> = []
        for (variable, reference) in references {
            let isDocument = variable == FileTarget.everyKey && !earlier.lacksDocuments
            let role = isDocument ? "the service's variables" : "the variable \(variable.quoted)"
            func refusal(_ why: String, try advice: String) -> Failure {
                Failure(
                    .invalid, "\(reference.source.kind) \(reference.name) can't be \(role)", why: why, try: advice)
            }
            guard isDocument || FileTarget.isVariableName(variable) else {
                throw refusal(
                    "a name begins with a letter or _, and has at most \(StoreLimits.componentBytes) letters, digits, "
                        + "_, . and -", try: "a name such as DB_PASSWORD")
            }
            guard reference.target == FileTarget(variable: variable) else {
                throw refusal(
                    "a variable has no path, owner or mode", try: "leave them out, or add a target for a file")
            }
            guard reference.reaction?.notifies != true, reference.reaction?.silent != true else {
                throw refusal(
                    "a variable changes only by a restart, so it can have no other on-change",
                    try: "leave on-change out; to keep one version, pin it: \(reference.name)@NUMBER")
            }
            guard !plain.contains(variable) else {
                throw refusal(
                    "the service's environment has that variable too",
                    try: "take it out of the environment, as with service update --env-rm \(variable)")
            }
            guard !isDocument || !taken.contains(variable) else {
                throw refusal(
                    "a service takes all keys of only one document", try: "join the documents, or name single variables"
                )
            }
            guard taken.insert(variable).inserted else {
                throw refusal("another secret or config is that variable", try: "another name")
            }
        }
    }
}

extension ProgramSpec {
    /// The references that name a variable, with their reactions as they were written.
    package var variableReferences: [(variable: String, reference: SourceReference)] {
        (secrets.map(SourceReference.init) + configs.map(SourceReference.init)).compactMap { reference in
            reference.target.flatMap { $0.isVariable ? ($0.variable, reference) : nil }
        }
    }
}
