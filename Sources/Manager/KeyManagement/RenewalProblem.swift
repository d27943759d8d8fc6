import Meanings
import Model

/// Why a node's certificate is overdue, or that its clock is wrong.
package struct RenewalProblem: Equatable, Sendable {
    package let text: String
    /// When the renewal became overdue; `nil`: only the clock is wrong.
    package let lateSince: Timestamp?

    package init(_ text: String, lateSince: Timestamp?) {
        self.text = text
        self.lateSince = lateSince
    }

    package func listed(for node: Node, named name: String) -> Problem {
        listed(.node(name, node.id), after: "node \(name): ")
    }

    package func listed(_ object: ProblemObject, after words: String = "") -> Problem {
        Problem(
            lateSince == nil ? .nodeClockWrong : .nodeCertificateLate, object, since: lateSince ?? .zero,
            Fault(text: words + text),
            try: lateSince == nil ? "set the hosts' clocks, best with NTP" : "journalctl -u conclaved on that host")
    }
}
