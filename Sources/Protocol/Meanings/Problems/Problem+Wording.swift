import Model

extension Severity {
    public var word: String { self == .critical ? "critical" : "warning" }
}

extension Problem {
    /// The problem, marked as accepted if one of `acceptances` covers it.
    package func marked(by acceptances: [Acceptance]) -> Problem {
        var problem = self
        problem.accepted = accepted || acceptances.contains { $0.covers(code, object) }
        return problem
    }

    /// `nil`: a later release has added the code.
    package var knownCode: ProblemCode? { ProblemCode(rawValue: code) }

    /// The sentence without any program's output.
    package var sentence: String { fault?.text ?? "" }

    /// The line in `ClusterStatus.warnings`, for administrators.
    package var warning: String { [fault?.revealed ?? "", advice].filter { !$0.isEmpty }.joined(separator: ": ") }
}
