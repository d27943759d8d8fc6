import Model

extension Consensus {
    // MARK: - Time

    mutating func tickTimers(_ effects: inout [Effect]) {
        elapsed += 1
        if role == .leader {
            tickAsLeader(&effects)
            return
        }
        reads.age += 1
        if isStoringTerm, leader == .none {
            // Time spent waiting for the local disk does not count, and the others' disks are given twice as long.
            timeout = min(timeout + 3, elapsed + Self.maxElectionTimeouts * settings.electionTicks)
        }
        guard elapsed >= timeout else { return }
        if mayCampaign, !isStoringTerm {
            preCampaign(&effects)
        } else if leader != .none, configuration.voters.isEmpty {
            // A member that awaits its first state looks for another leader among the managers it knows from elsewhere.
            // Other members keep the last leader: a removed member may still have to ask it about its removal.
            becomeFollower(term, leader: .none, &effects)
        } else {
            // The remembered leader answers no reads: waiting readers must look for the leader again.
            refuseReads(&effects)
        }
    }

    /// Whether the term is still on its way to the disk. Such a member neither asks for pre-votes nor answers them: a newer
    /// term would undo the election under way, and this member's vote in it would have to wait for the same disk.
    private var isStoringTerm: Bool { durableTerm < term }

    /// The maximum number of election timeouts that a member with a slow disk waits for an election's outcome.
    private static let maxElectionTimeouts: UInt64 = 30

    private mutating func tickAsLeader(_ effects: inout [Effect]) {
        for slot in progress.indices { progress[slot].silence += 1 }
        if let old = successor {
            // A handover that takes longer than an election has failed; proposals are accepted again.
            successor = old.elapsed + 1 >= settings.electionTicks ? nil : (old.member, old.elapsed + 1)
        }
        if elapsed >= settings.electionTicks {
            elapsed = 0
            guard hearsQuorum(of: configuration) else {
                // Clients get their answers elsewhere. The term stays, or every silence would cost a term.
                becomeFollower(term, leader: .none, &effects)
                return
            }
        }
        handOverIfFull(&effects)
        heartbeatElapsed += 1
        if heartbeatElapsed >= settings.heartbeatTicks {
            heartbeatElapsed = 0
            gatherReads()
            learnFromProgress()
            sendHeartbeats(telling: known.map { MemberPosition(member: $0.member, position: $0.position) }, &effects)
        }
    }

    /// Whether a quorum was heard from recently. A new leader assumes that all members are alive until they have had
    /// time to answer; with `answering`, only members that have answered count.
    func hearsQuorum(of configuration: Configuration, answering: Bool = false) -> Bool {
        configuration.voteResult { member in
            if member == id { return true }
            guard let slot = progressSlot(member), progress[slot].life > 0 || !answering else { return false }
            return progress[slot].silence < settings.electionTicks
        } == .won
    }

    mutating func drawTimeout() {
        elapsed = 0
        timeout = settings.electionTicks + random.next() % settings.electionTicks
    }

    /// A learner, a member whose store is being replaced, and a member that lost part of its log never campaign.
    var mayCampaign: Bool { isElectable && !isReceivingSnapshot && applied >= log.base && doubt == nil }

    /// A member whose removal is uncommitted may be the only one with that entry, if the leader failed before storing
    /// it. The others then need this member to lead until the removal commits (Ongaro's thesis, 4.2.2).
    private var isElectable: Bool {
        configuration.isVoter(id) || (configurationIndex > commit && configuration(at: commit).isVoter(id))
    }

    /// Whether candidates are ignored because a leader was heard from recently.
    package var hearsLeader: Bool { role == .leader || (leader != .none && elapsed < settings.electionTicks) }

    // MARK: - Roles

    mutating func becomeFollower(_ newTerm: Term, leader newLeader: MemberID, _ effects: inout [Effect]) {
        enterRole(newTerm, .follower, leader: newLeader, &effects)
    }

    /// Every change of role, term or leader passes here.
    private mutating func enterRole(
        _ newTerm: Term, _ newRole: Role, leader newLeader: MemberID, _ effects: inout [Effect]
    ) {
        precondition(newTerm >= term, "R2: term \(newTerm) after \(term)")
        if newTerm > term {
            term = newTerm
            vote = .none
            isHardStateDirty = true
        }
        role = newRole
        leader = newLeader
        drawTimeout()
        votes.removeAll(keepingCapacity: true)
        shelvedVotes = []
        progress.removeAll(keepingCapacity: true)
        successor = nil
        uncommittedBytes = 0
        refuseReads(&effects)
    }

    mutating func preCampaign(_ effects: inout [Effect]) {
        let cast = role == .candidate ? votes : shelvedVotes
        enterRole(term, .preCandidate, leader: .none, &effects)
        shelvedVotes = cast
        votes.append((id, true))
        for voter in configuration.members where configuration.isVoter(voter) && voter != id {
            effects.append(.send(candidacy(.preVote, before: voter, term.next)))
        }
        tallyVotes(&effects)
    }

    mutating func campaign(transfer: Bool, _ effects: inout [Effect]) {
        enterRole(term.next, .candidate, leader: .none, &effects)
        vote = id
        isHardStateDirty = true
        for voter in configuration.members where configuration.isVoter(voter) && voter != id {
            var request = candidacy(.vote, before: voter, term)
            request.transfer = transfer
            // The candidate's vote is on disk before anyone hears of it, or a restart could vote twice (R2). The vote
            // counts here once the batch is reported durable.
            sendOnceDurable(request)
        }
    }

    private func candidacy(_ kind: RaftMessageKind, before voter: MemberID, _ term: Term) -> RaftMessage {
        var request = RaftMessage(kind, from: id, to: voter, term: term)
        request.index = log.last
        request.logTerm = log.lastTerm
        if led == log.lastTerm {
            request.hint = log.last
            request.hintTerm = led
        }
        return request
    }

    mutating func tallyVotes(_ effects: inout [Effect]) {
        let result = configuration.voteResult { member in votes.first { $0.member == member }?.yes }
        switch (role, result) {
        case (.preCandidate, .won): campaign(transfer: false, &effects)
        case (.candidate, .won): becomeLeader(&effects)
        case (.preCandidate, .lost), (.candidate, .lost): becomeFollower(term, leader: .none, &effects)
        case (_, .pending), (.follower, _), (.leader, _): break
        }
    }

    private mutating func becomeLeader(_ effects: inout [Effect]) {
        precondition(vote == id, "R2: leader of \(term) voted for \(vote)")
        enterRole(term, .leader, leader: id, &effects)
        led = term
        heartbeatElapsed = 0
        refreshProgress(next: log.last.next)
        for slot in progress.indices { progress[slot].isDue = true }
        opening = log.last.next
        // The first entry lets older ones be committed (R7); it is under no limit.
        appendOwn(Entry(term: term, index: opening, kind: .opening))
    }

    // MARK: - Votes

    mutating func receiveVote(_ request: RaftMessage, _ effects: inout [Effect]) {
        precondition(request.term == term, "vote of term \(request.term) in \(term)")
        let free = vote == request.from || (vote == .none && leader == .none)
        let granted = free && isUpToDate(request)
        if granted {
            if vote != request.from {
                vote = request.from
                isHardStateDirty = true
            }
            elapsed = 0
        }
        var answer = response(.voteResponse, to: request.from)
        answer.refused = !granted
        sendOnceDurable(answer)
    }

    /// Answers without changing anything: not the term, not the vote, not the clock.
    mutating func receivePreVote(_ request: RaftMessage, _ effects: inout [Effect]) {
        guard !isStoringTerm else { return }
        let granted = request.term > term && isUpToDate(request)
        // A grant repeats the requested term; a refusal carries ours, which a candidate that fell behind must adopt.
        var answer = response(.preVoteResponse, to: request.from)
        answer.term = granted ? request.term : max(term, Term(1))
        answer.refused = !granted
        effects.append(.send(answer))
    }

    mutating func receiveVoteResponse(_ answer: RaftMessage, asked: Role, _ effects: inout [Effect]) {
        if asked == .candidate, !answer.refused, !shelvedVotes.isEmpty {
            // The voter's disk is slow. A pre-vote has changed nothing, so the candidacy goes on.
            let cast = shelvedVotes
            enterRole(term, .candidate, leader: .none, &effects)
            votes = cast
        }
        // A late answer to the pre-vote says nothing about the vote.
        guard role == asked else { return }
        if asked == .preCandidate, !answer.refused, answer.term != term.next { return }
        guard !votes.contains(where: { $0.member == answer.from }) else { return }
        votes.append((answer.from, !answer.refused))
        tallyVotes(&effects)
    }

    /// Whether the candidate's log reaches as far as this member's log does, and as far as it ever did.
    ///
    /// A doubt may be too high. In a term that the candidate led, no log ever had more entries than the candidate's.
    private func isUpToDate(_ request: RaftMessage) -> Bool {
        var bound = doubt ?? LogPosition()
        if request.hintTerm == bound.term, request.hint < bound.index { bound.index = request.hint }
        return LogPosition(term: request.logTerm, index: request.index) >= max(position, bound)
    }

    // MARK: - Handing over

    mutating func transferLeadership(to target: MemberID?, context: UInt64, _ effects: inout [Effect]) {
        guard role == .leader else {
            effects.append(.refused(context: context, .notLeader(leader: leader)))
            return
        }
        guard let target = target ?? bestVoter(), target != id, configuration.isVoter(target),
            progressSlot(target) != nil
        else {
            effects.append(.refused(context: context, .notVoter))
            return
        }
        successor = (target, 0)
        handOverIfCaughtUp(&effects)
    }

    /// Whether this member leads, and another voter could take over.
    package var hasSuccessor: Bool { role == .leader && bestVoter() != nil }

    /// The other voter that has most of the log, among those that are responsive and may campaign. Voters with disk
    /// space are preferred.
    func bestVoter(withRoom needsRoom: Bool = false) -> MemberID? {
        var best: Progress?
        for member in progress where member.id != id && configuration.isVoter(member.id) {
            guard member.silence < settings.electionTicks, !member.isRecovering, member.hasRoom || !needsRoom
            else { continue }
            let isBetter =
                best.map { member.hasRoom == $0.hasRoom ? member.match > $0.match : member.hasRoom } ?? true
            if isBetter { best = member }
        }
        return best?.id
    }

    /// Tells the successor to campaign once it has the whole log.
    mutating func handOverIfCaughtUp(_ effects: inout [Effect]) {
        guard let successor, let slot = progressSlot(successor.member) else { return }
        if progress[slot].match == log.last {
            effects.append(.send(RaftMessage(.timeoutNow, from: id, to: successor.member, term: term)))
        }
    }

    mutating func receiveTimeoutNow(_ effects: inout [Effect]) {
        guard role == .follower, mayCampaign else { return }
        campaign(transfer: true, &effects)
    }
}
