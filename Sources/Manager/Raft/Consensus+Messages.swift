import Model

extension Consensus {
    mutating func receiveMessage(_ message: RaftMessage, _ effects: inout [Effect]) {
        guard message.to == id, message.from != id else { return }
        // A reminder counts in any term: lost entries stay lost.
        if message.kind == .reminder { return receiveReminder(message, &effects) }
        if message.term < term {
            receiveFromPastTerm(message, &effects)
            return
        }
        if message.term > term {
            let asksVote = message.kind == .preVote || (message.kind == .vote && !message.transfer)
            if asksVote, hearsLeader { return }
            let isFromLeader = message.kind == .append || message.kind == .heartbeat
            if isFromLeader, role == .leader, configuration.isOnlyVoter(id), log.last > opening {
                // No leader is elected without the only voter, so this member runs on an old copy of its log. Entries
                // that it added since may have the same terms as the others' entries, but different content.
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
            if followLeader(message.from, &effects) { receiveAppend(message, &effects) }
        case .heartbeat:
            if followLeader(message.from, &effects) { receiveHeartbeat(message, &effects) }
        case .appendResponse: receiveAppendResponse(message, &effects)
        case .heartbeatResponse: receiveHeartbeatResponse(message)
        case .vote: receiveVote(message, &effects)
        case .preVote: receivePreVote(message, &effects)
        case .voteResponse: receiveVoteResponse(message, asked: .candidate, &effects)
        case .preVoteResponse: receiveVoteResponse(message, asked: .preCandidate, &effects)
        case .timeoutNow: receiveTimeoutNow(&effects)
        case .readIndex: receiveReadIndex(message, &effects)
        case .readIndexResponse: receiveReadIndexResponse(message)
        default: break  // A kind that only newer members know.
        }
    }

    /// Answers a message from a past term, but only where silence would block progress for ever.
    private mutating func receiveFromPastTerm(_ message: RaftMessage, _ effects: inout [Effect]) {
        switch message.kind {
        case .append, .heartbeat:
            // A member whose term ran ahead could otherwise never be led again.
            effects.append(.send(response(.heartbeatResponse, to: message.from)))
        case .preVote:
            // Dropped, a pre-vote could deadlock a candidate with the longer log and one with the higher term.
            receivePreVote(message, &effects)
        default: break
        }
    }

    /// Accepts `newLeader` as the leader of this term; `false` if the term has another leader.
    ///
    /// No term has two leaders (R1), unless a member was started from a copy of its log made when it was the only
    /// voter. That member halts, and the others ignore it.
    mutating func followLeader(_ newLeader: MemberID, _ effects: inout [Effect]) -> Bool {
        guard leader == .none || leader == newLeader else {
            if configuration.isOnlyVoter(id) { halt(.conflict(commit), &effects) }
            return false
        }
        if role != .follower || leader != newLeader { becomeFollower(term, leader: newLeader, &effects) }
        elapsed = 0
        return true
    }

    private mutating func receiveHeartbeat(_ message: RaftMessage, _ effects: inout [Effect]) {
        adoptCommit(of: message)
        lowerDoubt(by: message)
        learnPositions(message.positions)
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
            acknowledgeEntries(commit, to: message.from)
            return
        }
        guard log.term(at: message.index) == message.logTerm else {
            refuseAppend(message, &effects)
            return
        }
        let entries = message.entries
        // Only a conflict truncates: a late, shorter append must not shorten a log that matches.
        var offset = 0
        while offset < entries.count, entries[offset].index <= log.last,
            log.term(at: entries[offset].index) == entries[offset].term
        {
            offset += 1
        }
        if offset < entries.count {
            let start = entries[offset].index
            if start <= log.last { truncateLog(after: start - 1) }
            appendReceivedEntries(entries, from: offset)
        }
        let covered = message.index + UInt64(entries.count)
        // Not past what this append covers: the rest of our log may differ from the leader's.
        if min(message.commit, covered) > commit { setCommit(min(message.commit, covered)) }
        acknowledgeEntries(covered, to: message.from)
    }

    /// The first index up to `commit` at which the leader has another entry: some log was lost or is an older copy.
    ///
    /// Every leader has all committed entries (R5). A leader elected by members that had lost some must not be
    /// believed, and this member's log must not be truncated: a person has to decide which history stays.
    private func contradiction(in message: RaftMessage) -> Index? {
        guard message.index <= commit else { return nil }
        if let held = log.term(at: message.index), held != message.logTerm { return message.index }
        for entry in message.entries {
            guard entry.index <= commit else { break }
            if let held = log.term(at: entry.index), held != entry.term { return entry.index }
        }
        return nil
    }

    /// A response that carries this member's life, and whether it is full or recovering.
    func response(_ kind: RaftMessageKind, to member: MemberID) -> RaftMessage {
        var answer = RaftMessage(kind, from: id, to: member, term: term)
        answer.life = life
        answer.full = !hasRoom
        answer.recovering = doubt != nil
        return answer
    }

    /// Refuses with a hint of where the logs may diverge, so that the leader need not probe entry by entry.
    private mutating func refuseAppend(_ message: RaftMessage, _ effects: inout [Effect]) {
        var answer = response(.appendResponse, to: message.from)
        answer.refused = true
        answer.index = message.index
        (answer.hint, answer.hintTerm) = log.conflictHint(index: message.index, term: message.logTerm)
        // A refusal promises nothing about entries, and pending entries may be waiting for disk space.
        if durableTerm == term, !isHardStateDirty { effects.append(.send(answer)) } else { sendOnceDurable(answer) }
    }

    private mutating func appendReceivedEntries(_ entries: [Entry], from offset: Int) {
        if offset == 0, pending.entries.isEmpty {
            pending.entries = entries
        } else {
            pending.entries.append(contentsOf: entries[offset...])
        }
        for entry in entries[offset...] {
            log.append(entry)
            if let configuration = entry.configuration { configurations.append((entry.index, configuration)) }
        }
    }

    mutating func acknowledgeEntries(_ index: Index, to member: MemberID) {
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
