import Model

extension Consensus {
    mutating func receive(_ message: RaftMessage, _ effects: inout [Effect]) {
        guard message.to == id, message.from != id else { return }
        // Of whatever term: what was lost is lost.
        if message.kind == .reminder { return receiveReminder(message, &effects) }
        if message.term < term {
            receiveOld(message, &effects)
            return
        }
        if message.term > term {
            let asksVote = message.kind == .preVote || (message.kind == .vote && !message.transfer)
            if asksVote, hearsLeader { return }
            let isFromLeader = message.kind == .append || message.kind == .heartbeat
            if isFromLeader, role == .leader, configuration.isOnlyVoter(id), log.last > opening {
                // Nobody is elected without the only voter: this is an old copy of its log. What it added since may have the
                // same terms as the others' entries, and be something else.
                return halt(.conflict(opening), &effects)
            }
            let keepsTerm =
                message.kind == .preVote || (message.kind == .preVoteResponse && !message.refused)
            if !keepsTerm {
                becomeFollower(message.term, leader: isFromLeader ? message.from : .none, &effects)
            }
        }
        switch message.kind {
        case .append:
            if follow(message.from, &effects) { receiveAppend(message, &effects) }
        case .heartbeat:
            if follow(message.from, &effects) { receiveHeartbeat(message, &effects) }
        case .appendResponse: receiveAppendResponse(message, &effects)
        case .heartbeatResponse: receiveHeartbeatResponse(message)
        case .vote: receiveVote(message, &effects)
        case .preVote: receivePreVote(message, &effects)
        case .voteResponse: receiveVoteResponse(message, asked: .candidate, &effects)
        case .preVoteResponse: receiveVoteResponse(message, asked: .preCandidate, &effects)
        case .timeoutNow: receiveTimeoutNow(&effects)
        case .readIndex: receiveReadIndex(message, &effects)
        case .readIndexResponse: receiveReadIndexResponse(message)
        default: break  // A newer member says more.
        }
    }

    /// A message of a past term is answered only where silence would last for ever.
    private mutating func receiveOld(_ message: RaftMessage, _ effects: inout [Effect]) {
        switch message.kind {
        case .append, .heartbeat:
            // A member whose term ran ahead could otherwise never be led again.
            effects.append(.send(response(.heartbeatResponse, to: message.from)))
        case .preVote:
            // Dropped, a candidate with the longer log and one with the higher term would wait for each other.
            receivePreVote(message, &effects)
        default: break
        }
    }

    /// Takes `newLeader` for the leader of this term; `false`: there is another one.
    ///
    /// No term has two (R1), but for one that was started from a copy of its log as it was when nobody else voted: that one
    /// halts, and nobody else listens to it.
    mutating func follow(_ newLeader: MemberID, _ effects: inout [Effect]) -> Bool {
        guard leader == .none || leader == newLeader else {
            if configuration.isOnlyVoter(id) { halt(.conflict(commit), &effects) }
            return false
        }
        if role != .follower || leader != newLeader { becomeFollower(term, leader: newLeader, &effects) }
        elapsed = 0
        return true
    }

    private mutating func receiveHeartbeat(_ message: RaftMessage, _ effects: inout [Effect]) {
        takeCommit(of: message)
        lowerDoubt(by: message)
        learn(message.positions)
        if message.stateIndex > .zero {
            effects.append(.compare(message.stateIndex, stateHash: message.stateHash))
        }
        var answer = response(.heartbeatResponse, to: message.from)
        answer.round = message.round
        effects.append(.send(answer))
    }

    private mutating func receiveAppend(_ message: RaftMessage, _ effects: inout [Effect]) {
        if let index = contradiction(in: message) {
            halt(.conflict(index), &effects)
            return
        }
        if message.index < commit {
            acknowledge(commit, to: message.from)
            return
        }
        guard log.term(at: message.index) == message.logTerm else {
            refuseAppend(message, &effects)
            return
        }
        let entries = message.entries
        // Only a difference cuts: a late, shorter append must not shorten a log that matches.
        var place = 0
        while place < entries.count, entries[place].index <= log.last,
            log.term(at: entries[place].index) == entries[place].term
        {
            place += 1
        }
        if place < entries.count {
            let start = entries[place].index
            if start <= log.last { truncate(after: start - 1) }
            take(entries, from: place)
        }
        let covered = message.index + UInt64(entries.count)
        // Not past what this append covers: the rest of our log may differ from the leader's.
        if min(message.commit, covered) > commit { setCommit(min(message.commit, covered)) }
        acknowledge(covered, to: message.from)
    }

    /// The first index up to `commit` at which the leader has another entry: some log was lost or is an older copy.
    ///
    /// Every leader has what is committed (R5). One that was elected by members that had lost it may not be believed,
    /// nor may this member's log be cut: which of the two histories is to stay is for a person to say.
    private func contradiction(in message: RaftMessage) -> Index? {
        guard message.index <= commit else { return nil }
        if let held = log.term(at: message.index), held != message.logTerm { return message.index }
        for entry in message.entries {
            guard entry.index <= commit else { break }
            if let held = log.term(at: entry.index), held != entry.term { return entry.index }
        }
        return nil
    }

    /// An answer that says in which life it is given, and how its sender is.
    func response(_ kind: RaftMessageKind, to member: MemberID) -> RaftMessage {
        var answer = RaftMessage(kind, from: id, to: member, term: term)
        answer.life = life
        answer.full = !hasRoom
        answer.recovering = doubt != nil
        return answer
    }

    /// Tells where this log can differ, so that the leader need not probe entry by entry.
    private mutating func refuseAppend(_ message: RaftMessage, _ effects: inout [Effect]) {
        var answer = response(.appendResponse, to: message.from)
        answer.refused = true
        answer.index = message.index
        (answer.hint, answer.hintTerm) = log.hint(index: message.index, term: message.logTerm)
        // It promises nothing of entries, and those that wait may wait for space.
        if durableTerm == term, !isHardStateDirty { effects.append(.send(answer)) } else { sendOnceDurable(answer) }
    }

    private mutating func take(_ entries: [Entry], from place: Int) {
        if place == 0, pending.entries.isEmpty {
            pending.entries = entries
        } else {
            pending.entries.append(contentsOf: entries[place...])
        }
        for entry in entries[place...] {
            log.append(entry)
            if let configuration = entry.configuration { configurations.append((entry.index, configuration)) }
        }
    }

    mutating func acknowledge(_ index: Index, to member: MemberID) {
        let end = pending.messages.count - 1
        // Acknowledgements of one turn become one: they only ever grow within a term.
        if end >= 0, pending.messages[end].kind == .appendResponse, !pending.messages[end].refused,
            pending.messages[end].to == member, pending.messages[end].term == term
        {
            pending.messages[end].index = max(pending.messages[end].index, index)
            pending.messages[end].full = !hasRoom
            return
        }
        var answer = response(.appendResponse, to: member)
        answer.index = index
        sendOnceDurable(answer)
    }
}
