import Model
import Store

extension ProblemFinder {
    var accessProblems: [Problem] {
        guard store.hasUsers else { return [] }
        let found = store.stackNames.filter(store.hasDeployers).compactMap { stack in
            StackBounds(of: stack, in: store).violation.map {
                Problem(
                    .stackNotConfined, ProblemObject("stack", stack, id: ""), Fault(text: $0.sentence(for: stack)),
                    try: $0.advice(for: stack))
            }
        }
        guard store.hasSuspendedUsers else { return found }
        let fault: Fault = "the users are suspended, since a restore or a recovery may have brought removed ones back"
        return found + [
            Problem(.usersSuspended, .cluster, fault, try: "conclave user ls, then conclave user resume --all")
        ]
    }
}

extension Violation {
    func sentence(for stack: String) -> String {
        "stack \(stack) is not confined, so its deployers can only operate it: \(text)"
    }
}
