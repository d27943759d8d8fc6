import KeyManagement
import Meanings
import Model
import NodeAgent

extension LocalNode {
    /// This node's own problems, for a status that does not come from the leader.
    var problems: [Problem] {
        let node = ProblemObject.node(identity.name, identity.nodeID)
        let renewal =
            overdueCertificate.map { [RenewalProblem($0, lateSince: .zero)] }
            ?? clockWarnings.map { RenewalProblem($0, lateSince: nil) }
        let promotion = promotionFailure.map {
            Problem(.promotionFailed, node, "this node can't be a manager yet: \($0)", try: "journalctl -u conclaved")
        }
        let reported = inspectedAgent?.description.problems(of: node, try: "journalctl -u conclaved") ?? []
        return renewal.map { $0.listed(node) } + [promotion].compactMap(\.self) + reported
    }
}
