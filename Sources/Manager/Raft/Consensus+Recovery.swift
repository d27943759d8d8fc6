import Model

/// Recovery of a member whose disk has lost acknowledged entries, and how the other members notice.
///
/// A majority counted on the lost entries. So the member remembers how far its log went (its doubt), does not campaign,
/// and votes only for a candidate whose log goes as far: an election then finds a committed entry as long as one copy
/// is left. A leader that learns of the member's next life resets that member's progress.
///
/// A disk that is an older copy does not know that anything is missing. Leaders therefore announce each member's
/// committed position, and every member reminds a peer of its position when a channel to it opens. Only committed
/// entries are announced: they never leave a log by the rules, so a reminder is never wrong.
extension Consensus {
    /// How far this member's log goes in memory.
    package var position: LogPosition { LogPosition(term: log.lastTerm, index: log.last) }

    // MARK: - The doubt

    /// Records that the log once reached `lost` and no longer does.
    mutating func raiseDoubt(upTo lost: LogPosition) {
        doubt = max(doubt ?? lost, lost)
        isHardStateDirty = true
        spendVote()
    }

    /// Gives up this term's vote: a disk that lost entries, or is an older copy, may have lost a vote too (R2).
    private mutating func spendVote() {
        guard vote == .none else { return }
        vote = id
        isHardStateDirty = true
    }

    /// Ends the doubt once the disk, not just memory, has as much as it once had.
    mutating func endDoubt() {
        guard let lost = doubt, durablePosition >= lost else { return }
        doubt = nil
        isHardStateDirty = true
    }

    /// Lowers a doubt that was set too high because the size of the loss was unknown. In the leader's term no log ever
    /// had more than the leader's has now; only a heartbeat sent after the leader learned of this life counts.
    mutating func lowerDoubt(by heartbeat: RaftMessage) {
        let bound = LogPosition(term: heartbeat.hintTerm, index: heartbeat.hint)
        guard let lost = doubt, lost.term == heartbeat.term, bound.term == heartbeat.term, bound < lost,
            heartbeat.life == life
        else { return }
        doubt = bound
        isHardStateDirty = true
        endDoubt()
    }

    /// Adopts the commit index up to which the leader knows this log to match.
    ///
    /// If this log has another entry there, or none, the disk has lost acknowledged entries. The answer then carries a
    /// later life, so that the leader resets this member's progress.
    mutating func adoptCommit(of heartbeat: RaftMessage) {
        if heartbeat.life > life {
            // The leader knows of a later life than this one: the disk is an older copy.
            life = heartbeat.life + 1
            spendVote()
        }
        guard heartbeat.commit > commit else { return }
        if log.term(at: heartbeat.commit) == heartbeat.logTerm {
            setCommit(heartbeat.commit)
            return
        }
        if heartbeat.life == life { life += 1 }
        let lost = LogPosition(term: heartbeat.logTerm, index: heartbeat.commit)
        if lost > (doubt ?? LogPosition()) { raiseDoubt(upTo: lost) }
    }

    // MARK: - Other members' positions

    /// Records the members' committed positions, and forgets former members.
    mutating func learnPositions(_ positions: [MemberPosition]) {
        for reported in positions {
            let slot = known.firstIndex { $0.member >= reported.member } ?? known.count
            if slot < known.count, known[slot].member == reported.member {
                // Committed positions only grow: the greater report is the later one, whichever member sent it.
                known[slot].position = max(known[slot].position, reported.position)
            } else if configuration.contains(reported.member) {
                known.insert((reported.member, reported.position), at: slot)
            }
        }
        let members = configuration
        known.removeAll { !members.contains($0.member) }
    }

    /// Merges the leader's own view of the positions with those that earlier leaders reported.
    mutating func learnFromProgress() {
        learnPositions(
            progress.compactMap { member in
                let reached = min(member.id == id ? durable : member.match, commit)
                // The term of a compacted entry is unknown; the earlier report stands.
                guard reached > .zero, let term = log.term(at: reached) else { return nil }
                return MemberPosition(member: member.id, position: LogPosition(term: term, index: reached))
            })
    }

    // MARK: - Reminders

    /// Tells `member`, to which a channel has just opened, how far its log is known to have gone.
    mutating func sendReminder(_ member: MemberID, _ effects: inout [Effect]) {
        guard member != id, let slot = known.firstIndex(where: { $0.member == member }) else { return }
        var reminder = RaftMessage(.reminder, from: id, to: member, term: max(term, Term(1)))
        reminder.positions = [MemberPosition(member: member, position: known[slot].position)]
        effects.append(.send(reminder))
    }

    /// Changes nothing unless entries were lost; otherwise each new channel could depose a leader.
    mutating func receiveReminder(_ reminder: RaftMessage, _ effects: inout [Effect]) {
        guard role != .leader, let own = reminder.positions.first(where: { $0.member == id })?.position,
            own > max(position, doubt ?? LogPosition())
        else { return }
        let newest = max(reminder.term, own.term)
        if newest > term {
            becomeFollower(newest, leader: .none, &effects)
        } else if role != .follower {
            becomeFollower(term, leader: .none, &effects)
        }
        raiseDoubt(upTo: own)
    }

    // MARK: - Room

    /// Records whether the local disk has room for entries.
    mutating func setRoom(_ isThere: Bool, _ effects: inout [Effect]) {
        hasRoom = isThere
        handOverIfFull(&effects)
    }

    /// Hands over leadership if this member's disk is full or stalled. Retried while no voter has room or the handover
    /// fails.
    ///
    /// The successor need not have the whole log yet: this member takes no proposals, so that it catches up.
    mutating func handOverIfFull(_ effects: inout [Effect]) {
        guard role == .leader, !hasRoom || unstoredBytes > settings.maxUncommittedBytes, successor == nil,
            let target = bestVoter(withRoom: true)
        else { return }
        successor = (target, 0)
        handOverIfCaughtUp(&effects)
    }
}
