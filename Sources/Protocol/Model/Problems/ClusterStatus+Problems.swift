extension ClusterStatus {
    /// All that is wrong, also if the status is from an earlier release.
    package var problems: [Problem] {
        listsProblems ? recordedProblems : Self.ordered(EarlierTexts.problems(in: self) + stateProblems)
    }

    package func has(_ code: ProblemCode) -> Bool { problems.contains { $0.knownCode == code } }

    /// Adds problems to the list, and fills `warnings` and `careful` from it.
    package mutating func addProblems(_ new: [Problem], acceptances: [Acceptance]) {
        // A leader lists the managers' problems itself, with their times.
        let known =
            listsProblems
            ? recordedProblems
            : EarlierTexts.problems(in: self).filter { old in
                old.object == .cluster || !new.contains { $0.code == old.code && $0.object == old.object }
            }
        let marked = (known + new).map { $0.marked(by: acceptances) }
        var counts: [String: Int] = [:]
        let all = Self.ordered(marked)
        recordedProblems = all.filter { problem in
            counts[problem.code, default: 0] += 1
            return counts[problem.code, default: 0] <= StoreLimits.problemsPerCode
        }
        omittedProblems += UInt64(all.count - recordedProblems.count)
        listsProblems = true
        careful = recordedProblems.filter { $0.knownCode == .safeMode }.map(\.sentence)
        warnings = recordedProblems.filter {
            !$0.accepted && $0.knownCode != .safeMode && $0.knownCode?.isStateOfDaemon != true
        }.map(\.warning)
    }

    /// Open problems before accepted ones, and critical ones first; otherwise as they were found.
    private static func ordered(_ problems: [Problem]) -> [Problem] {
        let open = problems.filter { !$0.accepted }
        return open.filter { $0.severity == .critical } + open.filter { $0.severity != .critical }
            + problems.filter(\.accepted)
    }
}

// MARK: - Problems that the other fields show

extension ClusterStatus {
    /// Whether a worker has a session with the leader.
    package var hasSession: Bool { counts?.hasSession ?? EarlierTexts.hasSession(state: state) }

    /// Why the daemon that was asked can't serve.
    package var stateProblems: [Problem] {
        let node = ProblemObject.node(name, nodeID)
        if locked { return [Problem(.managerLocked, node, "this manager is locked", try: "conclave swarm unlock")] }

        switch role {
        case .worker where !hasSession:
            return [Problem(.noLeader, node, "this worker has no leader: \(state)", try: Problem.noLeader.advice)]
        case .manager where !(counts?.hearsLeader ?? (leader != .none)):
            return [.noLeader]
        case .unspecified:
            return [Problem(.notInCluster, node, "this node is not part of a cluster", try: "conclave swarm init")]
        default: return []
        }
    }

    /// The managers that the others can't count on. Only the leader knows them.
    package var managerProblems: [Problem] {
        guard members.contains(where: \.leader) else { return [] }
        return members.filter { !$0.isSound }.map { member in
            let (code, words): (ProblemCode, String) =
                member.full
                ? (.managerDiskFull, "has a full disk")
                : member.recovering
                    ? (.managerRecovering, "is recovering its log") : (.managerUnreachable, "is unreachable")
            let log = "ssh \(SocketAddress(member.address)?.host ?? member.name) journalctl -u conclaved"
            return Problem(
                code, .node(member.name, member.nodeID), "manager \(member.name) \(words)",
                try: member.full ? "make room for its state directory; see \(log)" : log)
        }
    }
}

extension MemberStatus {
    /// Whether the others can count on this member: one that is recovering or has a full disk stores nothing.
    package var isSound: Bool { (reachable || leader) && !recovering && !full }
}
