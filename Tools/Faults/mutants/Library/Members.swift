extension Mutant {
    static let members = [
        Mutant(
            "joint-commit-by-half", "a joint configuration commits by the majority of its new half alone",
            in: "Manager/Raft/Configuration+Quorum.swift",
            "min(Self.majority(in: voters, of: reached), Self.majority(in: outgoing, of: reached))",
            "min(Self.majority(in: voters, of: reached), PLANTED ? .max : Self.majority(in: outgoing, of: reached))"),
        Mutant(
            "joint-vote-by-half", "a joint configuration elects by the majority of its new half alone",
            in: "Manager/Raft/Configuration+Quorum.swift",
            "let halves = (Self.voteResult(in: voters, of: vote), Self.voteResult(in: outgoing, of: vote))",
            "let halves = (Self.voteResult(in: voters, of: vote), PLANTED ? .won : Self.voteResult(in: outgoing, of: vote))"
        ),
        Mutant(
            "change-too-soon", "a new leader changes the members before it committed an entry of its term",
            in: "Manager/Raft/Consensus+Membership.swift",
            "guard commit >= opening, configurationIndex <= commit, !configuration.isJoint else",
            "guard PLANTED || commit >= opening, configurationIndex <= commit, !configuration.isJoint else"),
        Mutant(
            "joint-for-ever", "a new leader does not leave the joint configuration that an older one entered",
            in: "Manager/Raft/Consensus+Membership.swift",
            "guard configuration.isJoint, configuration.autoLeave,",
            "guard configuration.isJoint, configuration.autoLeave, !PLANTED || configurationIndex > opening,"),
        Mutant(
            "learner-counted", "a learner counts for the commit", in: "Manager/Raft/Consensus+Replication.swift",
            "let reached = Index(\n            configuration.majority { member in",
            "var configuration = configuration\n        if PLANTED { configuration.voters += configuration.learners }\n"
                + "        let reached = Index(\n            configuration.majority { member in"),
        Mutant(
            "members-not-rolled-back", "a configuration stays in force when its entry is cut off",
            in: "Manager/Raft/Consensus+Storage.swift",
            "while configurations.count > 1, configurations[configurations.count - 1].index > index {",
            "while !PLANTED, configurations.count > 1, configurations[configurations.count - 1].index > index {"),
        Mutant(
            "members-not-followed", "a follower keeps the members that its snapshot names",
            in: "Manager/Raft/Consensus+Messages.swift",
            "if let configuration = entry.configuration { configurations.append",
            "if !PLANTED, let configuration = entry.configuration { configurations.append"),
        Mutant(
            "members-not-installed", "installing a leader's snapshot keeps the old members",
            in: "Manager/Raft/Consensus+Storage.swift",
            "configurations = [(mark.index, configuration)]",
            "configurations = [(mark.index, PLANTED ? self.configuration : configuration)]"),
        Mutant(
            "removed-leads-on", "a leader that was removed keeps leading",
            in: "Manager/Raft/Consensus+Membership.swift",
            "guard role == .leader, !configuration.isVoter(id), configurationIndex <= commit,",
            "guard !PLANTED, role == .leader, !configuration.isVoter(id), configurationIndex <= commit,"),
    ]

    static let recovery = [
        Mutant(
            "doubt-votes", "a member that lost entries votes for a candidate that lacks them too",
            in: "Manager/Raft/Consensus+Elections.swift",
            ">= max(position, bound)", ">= max(position, PLANTED ? position : bound)"),
        Mutant(
            "doubt-ends-early", "a member that lost entries trusts itself again before its disk has them",
            in: "Manager/Raft/Consensus+Recovery.swift",
            "guard let lost = doubt, durablePosition >= lost else",
            "guard let lost = doubt, PLANTED ? position >= lost : durablePosition >= lost else"),
        Mutant(
            "vote-given-again", "a member that lost a part of its disk votes again in the same term",
            in: "Manager/Raft/Consensus+Recovery.swift",
            "guard vote == .none else { return }", "guard !PLANTED, vote == .none else { return }"),
        Mutant(
            "reminder-ignored", "an older copy of a disk is trusted despite the others' reminders",
            in: "Manager/Raft/Consensus+Recovery.swift",
            "guard role != .leader, let own = reminder", "guard !PLANTED, role != .leader, let own = reminder"),
        Mutant(
            "life-not-compared", "a leader still counts the entries that a member has lost",
            in: "Manager/Raft/Consensus+Replication.swift",
            "if answer.life > progress[slot].life {", "if !PLANTED, answer.life > progress[slot].life {"),
        Mutant(
            "doubt-not-stored", "a loss of entries is forgotten at the next start",
            in: "Manager/Raft/Consensus+Storage.swift",
            "commit: storedCommit, doubt: doubt)", "commit: storedCommit, doubt: PLANTED ? nil : doubt)"),
    ]
}
