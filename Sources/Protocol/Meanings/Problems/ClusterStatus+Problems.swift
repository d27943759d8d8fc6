import Model

// A status is put together from what the asked daemon knows and what the leader adds. `warnings` and `careful` repeat its
// problems as sentences, for Docker's API and the metrics.

extension ClusterStatus {
    /// All that is wrong. A status without a list has only the problems that its other fields show.
    package var problems: [Problem] {
        listsProblems ? recordedProblems : Self.ordered(managerProblems + stateProblems)
    }

    package func has(_ code: ProblemCode) -> Bool { problems.contains { $0.knownCode == code } }

    /// Adds problems to the list, and fills `warnings` and `careful` from it.
    package mutating func addProblems(_ new: [Problem], acceptances: [Acceptance]) {
        // Where a new problem repeats one that was only inferred, it wins: a leader lists the managers' problems with
        // their times.
        func isRepeated(_ old: Problem) -> Bool {
            new.contains { $0.code == old.code && $0.object == old.object }
        }
        let known = listsProblems ? recordedProblems : managerProblems.filter { !isRepeated($0) }
        let marked = (known + new).map { $0.marked(by: acceptances) }
        // One cause can give a problem for each of a thousand services, which must not crowd out the other codes.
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
    package var hasSession: Bool { counts?.hasSession == true }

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
        return members.filter { !$0.isSound }.map(\.problem)
    }
}

extension MemberStatus {
    /// Whether the others can count on this member: one that is recovering or has a full disk stores nothing.
    package var isSound: Bool {
        let isInTouch = reachable || leader
        return isInTouch && !recovering && !full
    }

    /// The problem of a member that is not sound. A full disk comes first, since it also keeps a member from recovering.
    fileprivate var problem: Problem {
        let node = ProblemObject.node(name, nodeID)
        let log = "ssh \(SocketAddress(address)?.host ?? name) journalctl -u conclaved"
        if full {
            let advice = "make room for its state directory; see \(log)"
            return Problem(.managerDiskFull, node, "manager \(name) has a full disk", try: advice)
        }
        if recovering { return Problem(.managerRecovering, node, "manager \(name) is recovering its log", try: log) }
        return Problem(.managerUnreachable, node, "manager \(name) is unreachable", try: log)
    }
}
