extension NodeDescription {
    /// What fails on the node now, also if an earlier release has described it.
    package var faults: [Fault] { level < FeatureLevel.problems ? EarlierTexts.faults(of: self) : recordedFaults }
}

extension Node {
    /// The reported fault that keeps this node from running a task of `spec`; `nil`: there is none.
    package func fault(hindering spec: TaskSpec?) -> Fault? {
        description?.faults.first { fault in
            switch fault.reason {
            case .engineFailed: spec?.container != nil
            case .networkFailed: spec?.needsNodeNetwork == true
            default: fault.reason.isOfNode
            }
        }
    }
}

extension TaskSpec {
    fileprivate var needsNodeNetwork: Bool { !usesHostNetwork && !(networks.isEmpty && ports.isEmpty) }
}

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
    package func problem(of node: ProblemObject, try journal: String) -> Problem {
        let drain = "conclave node update --availability drain \(node.name), and active once its tasks have left"
        let free = Subnet(subject)?.description ?? "RANGE"
        let isName = !subject.isEmpty && subject.allSatisfy { $0.isLetter || $0.isNumber || "-_".contains($0) }
        let (code, usual): (ProblemCode, String) =
            switch reason {
            case .engineFailed: (.engineDown, "start Docker or Podman on that host; conclaved diagnose there tests it")
            case .diskFailed: (.nodeDiskFailed, "make room for the daemon's state directory on that host")
            case .portRefused: (.nodePortRefused, "free the port on that host, or publish another")
            case .networkFailed, .linkFailed: (.nodeNetworkFailed, "conclaved diagnose on that host")
            case .peerSilent, .firewallDrops, .pathBroken, .wrongRoute, .packetsTooLarge:
                (.networkPathBroken, "conclave network check")
            case .packetLoss: (.packetLoss, "conclave network check")
            case .diskFilling, .diskNearlyFull: (.diskFilling, "make room on that disk")
            case .volumesUnlisted: (.volumesUnlisted, "restart Docker or Podman on that host")
            case .proxyBlind:
                (.proxyBlind, "conclave service update --force --docker-api discover \(isName ? subject : "SERVICE")")
            case .bridgeClosed: (.networkPathBroken, drain)
            case .engineRulesLost: (.engineRulesLost, journal)
            case .notIsolated: (.networkNotIsolated, isName ? "conclave service update --force \(subject)" : drain)
            case .rangeOverlaps:
                (
                    .networkRangeOverlaps,
                    "name a /16 that no host uses, for example: conclave swarm update --node-addr-pool \(free)"
                )
            default: (.unclassified, journal)
            }
        var fault = self
        fault.advice = ""
        let isPlain = !advice.isEmpty && advice.utf8.allSatisfy { (0x20..<0x7f).contains($0) }
        var problem = Problem(code, node, since: since, fault, try: isPlain ? "on that host, \(advice)" : usual)
        if reason == .diskNearlyFull { problem.severity = .critical }
        return problem
    }
}
