import Model

/// The outcome of a vote so far.
package enum VoteResult: Equatable, Sendable {
    case won, pending, lost
}

extension Configuration {
    package var isJoint: Bool { !outgoing.isEmpty }

    /// Whether `member` alone decides, now and in the configuration that is being left.
    package func isOnlyVoter(_ member: MemberID) -> Bool { voters == [member] && !isJoint }

    /// All members that the log is sent to, ascending.
    package var members: [MemberID] {
        var all = voters
        for member in outgoing where !all.contains(member) { all.append(member) }
        for member in learners where !all.contains(member) { all.append(member) }
        return all.sorted()
    }

    /// The largest number that a majority (of both halves, when joint) has reached; `nil` means not heard from.
    ///
    /// With no voters the result is `UInt64.max`: nothing is left to wait for.
    package func majority(of reached: (MemberID) -> UInt64?) -> UInt64 {
        min(Self.majority(in: voters, of: reached), Self.majority(in: outgoing, of: reached))
    }

    /// Whether a majority (of both halves, when joint) has voted yes, or no longer can.
    package func voteResult(of vote: (MemberID) -> Bool?) -> VoteResult {
        let halves = (Self.voteResult(in: voters, of: vote), Self.voteResult(in: outgoing, of: vote))
        switch halves {
        case (.won, .won): return .won
        case (.lost, _), (_, .lost): return .lost
        case (.pending, _), (_, .pending): return .pending
        }
    }

    private static func majority(in voters: [MemberID], of reached: (MemberID) -> UInt64?) -> UInt64 {
        guard !voters.isEmpty else { return .max }
        // No list is made for the counts: voters are few, and this runs for each acknowledgement.
        let needed = voters.count / 2 + 1
        var best: UInt64 = 0
        for candidate in voters {
            guard let value = reached(candidate), value > best else { continue }
            var count = 0
            for voter in voters where (reached(voter) ?? 0) >= value { count += 1 }
            if count >= needed { best = value }
        }
        return best
    }

    private static func voteResult(in voters: [MemberID], of vote: (MemberID) -> Bool?) -> VoteResult {
        guard !voters.isEmpty else { return .won }
        let needed = voters.count / 2 + 1
        var yes = 0
        var missing = 0
        for voter in voters {
            switch vote(voter) {
            case true?: yes += 1
            case nil: missing += 1
            case false?: break
            }
        }
        if yes >= needed { return .won }
        return yes + missing >= needed ? .pending : .lost
    }
}
