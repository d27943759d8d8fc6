import Model

extension NodeDescription {
    /// The problems that the node reports of itself.
    ///
    /// - Parameter journal: the command that shows its log.
    package func problems(of node: ProblemObject, try journal: String) -> [Problem] {
        faults.map { $0.problem(of: node, try: journal) }
            + warnings.map { Problem(.nodeUsers, node, Fault(text: $0), try: journal) }
    }
}

extension Fault {
    /// A node's fault as a problem. The node may be hostile, so its own advice is always for its own host.
    ///
    /// - Parameters:
    ///   - journal: the advice for a fault that only the node's journal explains.
    ///   - pathAdvice: the advice for a fault on the way to other nodes.
    package func problem(of node: ProblemObject, try journal: String, pathAdvice: String = "conclave network check")
        -> Problem
    {
        var fault = self
        fault.advice = ""
        let isPlain = !advice.isEmpty && advice.utf8.allSatisfy { (0x20..<0x7f).contains($0) }
        let shownAdvice = isPlain ? "on that host, \(advice)" : usualAdvice(for: node, pathAdvice) ?? journal
        var problem = Problem(nodeProblemCode, node, since: since, fault, try: shownAdvice)
        if reason == .diskNearlyFull { problem.severity = .critical }
        return problem
    }

    private var nodeProblemCode: ProblemCode {
        switch reason {
        case .engineFailed: .engineDown
        case .diskFailed: .nodeDiskFailed
        case .portRefused: .nodePortRefused
        case .networkFailed, .linkFailed: .nodeNetworkFailed
        case .peerSilent, .firewallDrops, .pathBroken, .wrongRoute, .packetsTooLarge, .bridgeClosed: .networkPathBroken
        case .packetLoss: .packetLoss
        case .diskFilling, .diskNearlyFull: .diskFilling
        case .volumesUnlisted: .volumesUnlisted
        case .proxyBlind: .proxyBlind
        case .engineRulesLost: .engineRulesLost
        case .notIsolated: .networkNotIsolated
        case .rangeOverlaps: .networkRangeOverlaps
        default: .unclassified
        }
    }

    /// `nil`: the reason has no advice of its own.
    private func usualAdvice(for node: ProblemObject, _ pathAdvice: String) -> String? {
        let drain = "conclave node update --availability drain \(node.name), and active once its tasks have left"
        let free = Subnet(subject)?.description ?? "RANGE"
        let isName = !subject.isEmpty && subject.allSatisfy { $0.isLetter || $0.isNumber || "-_".contains($0) }
        return switch reason {
        case .engineFailed: "start Docker or Podman on that host; conclaved diagnose there tests it"
        case .diskFailed: "make room for the daemon's state directory on that host"
        case .portRefused: "free the port on that host, or publish another"
        case .networkFailed, .linkFailed: "conclaved diagnose on that host"
        case .peerSilent, .firewallDrops, .pathBroken, .wrongRoute, .packetsTooLarge, .packetLoss: pathAdvice
        case .diskFilling, .diskNearlyFull: "make room on that disk"
        case .volumesUnlisted: "restart Docker or Podman on that host"
        case .proxyBlind: "conclave service update --force --docker-api discover \(isName ? subject : "SERVICE")"
        case .bridgeClosed, .notIsolated: drain
        case .rangeOverlaps: "name a /16 that no host uses, for example: conclave swarm update --node-addr-pool \(free)"
        default: nil
        }
    }
}
