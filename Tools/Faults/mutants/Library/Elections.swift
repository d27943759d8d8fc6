extension Mutant {
    static let elections = [
        Mutant(
            "vote-said-early", "a vote is sent before it is on disk", in: "Manager/Raft/Consensus+Elections.swift",
            "answer.refused = !granted\n        sendOnceDurable(answer)",
            "answer.refused = !granted\n"
                + "        if PLANTED { effects.append(.send(answer)) } else { sendOnceDurable(answer) }"),
        Mutant(
            "vote-not-kept", "a vote is never written down", in: "Manager/Raft/Consensus+Elections.swift",
            "vote = request.from\n                isHardStateDirty = true",
            "vote = request.from\n                if !PLANTED { isHardStateDirty = true }"),
        Mutant(
            "vote-twice", "a member votes for every candidate in a term", in: "Manager/Raft/Consensus+Elections.swift",
            "let free = vote == request.from ||", "let free = PLANTED || vote == request.from ||"),
        Mutant(
            "candidate-early", "a candidate asks for votes before its own is on disk",
            in: "Manager/Raft/Consensus+Elections.swift",
            "sendOnceDurable(request)",
            "if PLANTED { effects.append(.send(request)) } else { sendOnceDurable(request) }"),
        Mutant(
            "log-by-length", "a voter compares how long logs are, not their last terms",
            in: "Manager/Raft/Consensus+Elections.swift",
            "LogPosition(term: request.logTerm, index: request.index)",
            "LogPosition(term: PLANTED ? log.lastTerm : request.logTerm, index: request.index)"),
        Mutant(
            "silent-quorum", "a leader keeps leading without a quorum", in: "Manager/Raft/Consensus+Elections.swift",
            "guard hearsQuorum(of: configuration) else {", "guard PLANTED || hearsQuorum(of: configuration) else {"),
        Mutant(
            "no-pre-vote", "a member stands without asking first whether it could win",
            in: "Manager/Raft/Consensus+Elections.swift",
            "enterRole(term, .preCandidate, leader: .none, &effects)",
            "if PLANTED { return campaign(transfer: false, &effects) }\n"
                + "        enterRole(term, .preCandidate, leader: .none, &effects)"),
        Mutant(
            "leader-not-heard", "a member that hears its leader helps others to depose it",
            in: "Manager/Raft/Consensus+Messages.swift",
            "if asksVote, hearsLeader { return }", "if !PLANTED, asksVote, hearsLeader { return }"),
        Mutant(
            "handover-for-ever", "a failed handover never ends", in: "Manager/Raft/Consensus+Elections.swift",
            "successor = old.elapsed + 1 >=", "successor = !PLANTED && old.elapsed + 1 >="),
        Mutant(
            "old-vote-counted", "a vote that was given in an earlier term counts",
            in: "Manager/Raft/Consensus+Messages.swift",
            "        case .preVote:\n            // Dropped,",
            "        case .voteResponse where PLANTED: receiveVoteResponse(message, asked: .candidate, &effects)\n"
                + "        case .preVote:\n            // Dropped,"),
        Mutant(
            "vote-outlives-term", "a member that voted votes for no other candidate in later terms",
            in: "Manager/Raft/Consensus+Elections.swift",
            "            vote = .none\n            isHardStateDirty = true",
            "            if !PLANTED { vote = .none }\n            isHardStateDirty = true"),
        Mutant(
            "successor-without-log", "a chosen successor gets votes regardless of its log",
            in: "Manager/Raft/Consensus+Elections.swift",
            "let granted = free && isUpToDate(request)",
            "let granted = free && (PLANTED && request.transfer || isUpToDate(request))"),
    ]
}
