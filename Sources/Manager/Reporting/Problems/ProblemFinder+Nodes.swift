import Meanings
import Model
import Queries
import SharedRules
import Store
import Text

// Problems of nodes: one waits for approval, is down, or reports a fault of its own host.
//
// Only a node can see its own disks, engine and network paths, so most of these problems are its own reports. A node
// may be hostile, so its words are cut and made printable before anybody sees them.

extension ProblemFinder {
    var nodeProblems: [Problem] { store.troubledNodes.flatMap(problems(of:)) }

    private func problems(of node: Node) -> [Problem] {
        let name = store.shownName(node)
        let object = ProblemObject.node(name, node.id)
        let journal = "ssh \(SocketAddress(node.address)?.host ?? node.name) journalctl -u conclaved"
        if node.pending {
            return [
                Problem(
                    .nodeAwaitsApproval, object, since: node.meta?.created ?? .zero, "node \(name) waits for approval",
                    try: "conclave node approve \(node.id.short)")
            ]
        }
        guard node.status?.state != .down else {
            // A drained worker was taken out of service on purpose, and a manager has a problem of its own.
            guard node.role != .manager, node.spec?.availability != .drain else { return [] }
            let since = node.status?.since ?? .zero
            guard node.isOutdated else {
                return [Problem(.nodeDown, object, since: since, "node \(name) is down", try: journal)]
            }
            let refusal = Failure.outdatedNode(name, level: node.description?.level ?? 0)
            return [Problem(.nodeDown, object, since: since, Fault(text: refusal.message), try: refusal.advice)]
        }
        let reported = (node.description?.problems(of: object, try: journal) ?? []).filter {
            !isReportedByPeer($0, of: node)
        }
        return reported.map { problem in
            // A node chooses its own words and times, and may be hostile.
            var problem = problem
            let peer = problem.knownCode == .packetLoss ? NodeID(problem.fault?.subject ?? "") : nil
            problem.fault = "node \(name): \(problem.sentence.prefix(bytes: 400).printable)"
            if let peer { problem.fault?.subject = peer.description }
            problem.since = min(problem.since, time)
            return problem
        }
    }

    /// Whether to omit a node's report of a broken network path, because the node at the other end explains it better.
    ///
    /// Both ends notice the same broken path, and it should be one problem. The other end wins if it is down, knows a
    /// cause such as its firewall, or has the same fault without naming a peer. If the two name each other for the same
    /// reason, the lower ID reports; if their reasons differ, the end that hears nothing from its peer does.
    @inline(never)
    private func isReportedByPeer(_ problem: Problem, of node: Node) -> Bool {
        guard let fault = problem.fault, [.peerSilent, .pathBroken, .packetLoss].contains(fault.reason),
            let other = NodeID(fault.subject).flatMap(store.node)
        else { return false }
        guard other.status?.state != .down else { return true }
        return (other.description?.faults ?? []).contains { theirs in
            if [.firewallDrops, .wrongRoute, .networkFailed].contains(theirs.reason) { return true }
            guard [.peerSilent, .pathBroken, fault.reason].contains(theirs.reason) else { return false }
            guard theirs.subject == node.id.description else {
                return theirs.subject.isEmpty && theirs.reason == fault.reason
            }
            return theirs.reason == fault.reason ? other.id < node.id : theirs.reason == .peerSilent
        }
    }
}
