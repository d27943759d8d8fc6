/// An error or warning about a stack file. Problems are collected so that the user sees all of them at once.
package struct Problem: Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// The input is meaningless or invalid.
        case error
        /// The input is valid in compose files but not supported here: refused, or ignored on request.
        case unsupported
        /// The input is accepted, but the result may be surprising.
        case warning
    }

    package var kind: Kind
    package var mark: Mark
    package var message: String
}

/// Collects the problems found while one stack is read.
final class Report {
    private(set) var problems: [Problem] = []
    private var known: Set<Problem> = []

    func error(_ mark: Mark, _ message: String) { addProblem(.error, mark, message) }
    func unsupported(_ mark: Mark, _ message: String) { addProblem(.unsupported, mark, message) }
    func warning(_ mark: Mark, _ message: String) { addProblem(.warning, mark, message) }

    /// Warns about variables that are used but not set.
    func warn(of missing: [String: Mark]) {
        for (name, mark) in missing.sorted(by: { $0.key < $1.key }) {
            let isTasks = ["CONCLAVE_SECRETS", "CONCLAVE_CONFIGS"].contains(name)
            let advice = isTasks ? "; write $$\(name) for the task's variable" : ""
            warning(mark, "the variable \(name) is not set; using an empty string\(advice)")
        }
    }

    private func addProblem(_ kind: Problem.Kind, _ mark: Mark, _ message: String) {
        // An error in an anchor that is used twice is reported once.
        let problem = Problem(kind: kind, mark: mark, message: message)
        if known.insert(problem).inserted { problems.append(problem) }
    }
}
