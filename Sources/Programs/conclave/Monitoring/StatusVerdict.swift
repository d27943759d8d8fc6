import Meanings
import Model
import Text

/// What `conclave status` shows first on a terminal. A person wants to know whether all is well, and if not what to
/// do, and should not have to search for that among the details.
struct StatusVerdict {
    private static let indent = 4

    let status: ClusterStatus
    /// Whether the leader should have answered, but has not. The lack of problems then means nothing.
    let isIncomplete: Bool

    /// Such as `Needs attention: the cluster has 2 problems, 1 of them critical.`
    var sentence: String {
        let open = status.problems.filter { !$0.accepted }
        guard !open.isEmpty else { return isIncomplete ? "Unknown: the leader has not answered." : healthySentence }
        let critical = open.count { $0.severity == .critical }
        let count = (status.omittedProblems > 0 ? "at least " : "") + "\(open.count)"
        let noun = open.count == 1 ? "problem" : "problems"
        guard critical < open.count else { return "Needs attention: \(subject) has \(count) critical \(noun)." }
        return
            "Needs attention: \(subject) has \(count) \(noun)\(critical > 0 ? ", \(critical) of them critical" : "")."
    }

    private var healthySentence: String {
        "Healthy: \(subject) has no problems\(status.problems.isEmpty ? "" : " except those that were accepted")."
    }

    /// The verdict must not claim more than the status covers. Only a leader's answer to an administrator has keys.
    private var subject: String {
        if status.limitingPermits != nil { return "your part of the cluster" }
        return status.keys == nil ? "this node" : "the cluster"
    }

    /// The verdict and a paragraph for each problem, in lines of at most `width` columns.
    func text(width: Int, _ session: Session) -> String {
        var paragraphs = [Wrap.lines(sentence, width: width)]
        for problem in status.problems {
            let heading = "\(ProblemCommands.label(of: problem)): \(problem.code)"
            let body = [problem.fault?.revealed ?? "", problem.advice.isEmpty ? "" : "try: \(problem.advice)"]
            paragraphs.append(
                Wrap.lines((heading + ProblemCommands.age(of: problem, session)).printable, width: width)
                    + body.filter { !$0.isEmpty }.map {
                        Wrap.hanging("", $0.printable, indent: Self.indent, width: width)
                    })
        }
        if status.omittedProblems > 0 {
            paragraphs.append(Wrap.lines("\(status.omittedProblems) more problems have these codes.", width: width))
        }
        return paragraphs.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
    }
}
