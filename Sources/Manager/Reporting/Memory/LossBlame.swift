import Meanings
import Model
import Wire

/// Keeps one lossy network path from being reported as two problems, one after the other.
///
/// Both ends of a path measure its loss, and each stops reporting it at a different time. The report that lasts longer
/// would look like a new problem of a node that is sound. So this type remembers which node was blamed first, and files
/// the other end's report under that node.
package struct LossBlame {
    private struct Blamed {
        let node: ProblemObject
        /// The ID of the node at the other end; empty: there are several.
        let peer: String
        let until: Moment
    }

    /// A node that restarts forgets its loss at once, while its peers report it for five more minutes.
    private static let memory = Duration.seconds(360)

    /// By the node's ID.
    private var blamed: [String: Blamed] = [:]

    /// - Parameter inherited: an earlier leader's problems.
    package init(inherited: [OwedProblem] = [], at now: Moment) {
        for record in inherited where record.code == ProblemCode.packetLoss.rawValue {
            guard let node = record.object else { continue }
            blamed[node.id] = Blamed(node: node, peer: "", until: now + Self.memory)
        }
    }

    /// The problems, with each report about a path to a blamed node turned into that node's problem.
    package func attribute(_ problems: [Problem]) -> [Problem] {
        guard !blamed.isEmpty else { return problems }
        var listed = Set(problems.filter(Self.isLoss).compactMap(\.object?.id))
        return problems.compactMap { problem in
            guard Self.isLoss(problem), let reporter = problem.object, blamed[reporter.id] == nil,
                let node = blamed[problem.fault?.subject ?? ""]?.node
            else { return problem }
            guard listed.insert(node.id).inserted else { return nil }
            let text = "node \(node.name): \(reporter.name) still reports lost packets on the path between them"
            return Problem(
                .packetLoss, node, since: problem.since,
                Fault(.packetLoss, text: text, subject: reporter.id, advice: ""),
                try: "repair the link that loses packets; the problem ends after five minutes without loss")
        }
    }

    /// Takes the present problems, as `attribute` has returned them.
    package mutating func observe(_ problems: [Problem], at now: Moment) {
        let losses = problems.filter(Self.isLoss)
        let present = Set(losses.compactMap(\.object?.id))
        // A node that has blamed a peer is cleared once that peer has a problem of its own.
        blamed = blamed.filter { now < $0.value.until && !present.contains($0.value.peer) }
        for problem in losses {
            guard let node = problem.object else { continue }
            blamed[node.id] = Blamed(node: node, peer: problem.fault?.subject ?? "", until: now + Self.memory)
        }
    }

    private static func isLoss(_ problem: Problem) -> Bool { problem.code == ProblemCode.packetLoss.rawValue }
}
