import Model

extension Consensus {
    /// Sends `message` once all changes so far are on disk.
    mutating func sendOnceDurable(_ message: RaftMessage) {
        pending.messages.append(message)
    }

    /// The number of outstanding batches beyond which acknowledgements alone start no new batch: on a full disk they
    /// would pile up without bound.
    static let maxTickets = 64

    /// Issues the pending changes as one batch; messages that wait for nothing are sent at once.
    mutating func flushPending(_ effects: inout [Effect]) {
        if tickets.count >= Self.maxTickets, pending.writesNothing, !isHardStateDirty,
            pending.messages.allSatisfy(\.waitsForEntries)
        {
            return
        }
        if !pending.writesNothing || isHardStateDirty || (!pending.messages.isEmpty && !tickets.isEmpty) {
            issueBatch(&effects)
            return
        }
        for message in pending.messages { effects.append(.send(message)) }
        pending.messages.removeAll(keepingCapacity: true)
    }

    mutating func issueBatch(_ effects: inout [Effect]) {
        let carriesMore = !pending.entries.isEmpty || pending.snapshot != nil
        // A snapshot may be of a later term than any that is stored: they become durable together.
        if isHardStateDirty || pending.snapshot != nil || (carriesMore && commit > storedCommit) {
            // The commit alone is never worth a sync: it rides along, and never passes the durable entries. A hard
            // state may be stored before entries that were issued earlier, while the disk has other entries at those
            // indexes.
            storedCommit = max(storedCommit, min(commit, durable))
            pending.hardState = HardState(term: term, vote: vote, commit: storedCommit, doubt: doubt)
            isHardStateDirty = false
        }
        var bytes = 0
        for offset in pending.entries.indices { bytes += pending.entries[offset].weight }
        unstoredBytes += bytes
        tickets.append(Ticket(id: pending.id, term: term, last: position, bytes: bytes))
        issued = log.last
        let number = pending.id
        effects.append(.persist(pending))
        pending = Batch(
            id: number + 1, hardState: nil, snapshot: nil, truncateAfter: nil, entries: [], messages: [])
    }

    mutating func batchPersisted(_ batch: UInt64, _ effects: inout [Effect]) {
        guard let ticket = tickets.first else { preconditionFailure("R10: batch \(batch) was not issued") }
        precondition(ticket.id == batch, "R10: batch \(batch) before \(ticket.id)")
        tickets.removeFirst()
        unstoredBytes -= ticket.bytes
        if ticket.last.index > durable { durablePosition = ticket.last }
        endDoubt()
        hardStatePersisted(ticket.term, &effects)
    }

    /// Records that the hard state of term `stored` is on disk: a candidate's own vote now counts.
    mutating func hardStatePersisted(_ stored: Term, _ effects: inout [Effect]) {
        durableTerm = max(durableTerm, stored)
        if role == .candidate, stored == term, !votes.contains(where: { $0.member == id }) {
            votes.append((id, true))
            tallyVotes(&effects)
        }
    }

    mutating func truncateLog(after index: Index) {
        precondition(index >= commit, "R4: log cut to \(index), commit is \(commit)")
        log.truncate(after: index)
        led = .zero
        // A pending write of truncated entries proves nothing about the entries that will replace them.
        if index < durable { durablePosition = position }
        for slot in tickets.indices where index < tickets[slot].last.index { tickets[slot].last = position }
        pending.entries.removeAll { $0.index > index }
        if index < issued {
            pending.truncateAfter = min(pending.truncateAfter ?? index, index)
            issued = index
        }
        while configurations.count > 1, configurations[configurations.count - 1].index > index {
            configurations.removeLast()
        }
    }

    // MARK: - Apply

    /// Hands out committed entries to apply, within a bound on the outstanding bytes.
    mutating func handOutCommitted(_ effects: inout [Effect]) {
        // Copied to a local, or the closure below would capture a copy of `self`.
        let level = settings.level
        while handed < commit, handedBytes < settings.maxApplyBytes {
            var (entries, bytes) = log.slice(
                from: handed.next, through: commit, bytes: settings.maxApplyBytes - handedBytes)
            let blocked = entries.firstIndex { $0.minLevel > level }
            if let blocked {
                let entry = entries[blocked]
                entries.removeSubrange(blocked...)
                if !entries.isEmpty { effects.append(.apply(entries)) }
                halt(.level(entry.index, needs: entry.minLevel), &effects)
                return
            }
            handed = entries[entries.count - 1].index
            handedBytes += bytes
            handedOut.append((handed, bytes))
            effects.append(.apply(entries))
        }
    }

    mutating func entriesApplied(_ index: Index, _ hash: UInt64, _ effects: inout [Effect]) {
        precondition(index <= handed, "R4: applied \(index), handed out \(handed)")
        precondition(index >= applied, "R4: applied \(index) after \(applied)")
        applied = index
        stateHash = (index, hash)
        while let oldest = handedOut.first, oldest.last <= index {
            handedBytes -= oldest.bytes
            handedOut.removeFirst()
        }
    }

    mutating func compactLog(through index: Index) {
        precondition(index <= applied, "R4: compacted \(index), applied \(applied)")
        let index = min(index, needed)
        guard index > log.base else { return }
        let current = configuration(at: index)
        log.compact(through: index)
        configurations.removeAll { $0.index <= index }
        configurations.insert((index, current), at: 0)
        if configurations.count == 1, reportedConfiguration != nil { reportedConfiguration = index }
    }

    /// The highest index that may be compacted, or members that are catching up would be sent snapshot after snapshot.
    private var needed: Index {
        guard log.weight <= settings.maxKeptBytes else { return Index(.max) }
        // `progress` is empty except at a leader.
        return progress.reduce(Index(.max)) { least, member in
            member.id == id || member.silence >= settings.electionTicks ? least : min(least, member.needs)
        }
    }

    // MARK: - Snapshots

    mutating func installSnapshot(_ mark: SnapshotMark, from: MemberID, term markTerm: Term, _ effects: inout [Effect])
    {
        isReceivingSnapshot = false
        guard markTerm >= term, let configuration = mark.configuration else { return }
        if markTerm > term { becomeFollower(markTerm, leader: from, &effects) }
        guard followLeader(from, &effects) else { return }
        if mark.index <= commit {
            acknowledgeEntries(commit, to: from)
            return
        }
        if log.term(at: mark.index) == mark.term {
            // The log has it all: nothing is replaced.
            setCommit(mark.index)
            acknowledgeEntries(mark.index, to: from)
            return
        }
        // Earlier changes go to disk first; a snapshot never shares a batch with entries.
        if !pending.writesNothing || isHardStateDirty { issueBatch(&effects) }
        log.reset(base: mark.index, term: mark.term)
        led = .zero
        configurations = [(mark.index, configuration)]
        durablePosition = LogPosition()
        for slot in tickets.indices { tickets[slot].last = LogPosition() }
        commit = mark.index
        handed = mark.index
        handedOut.removeAll()
        handedBytes = 0
        pending.snapshot = mark
        acknowledgeEntries(mark.index, to: from)
        issueBatch(&effects)
        effects.append(.install(mark))
    }

    mutating func snapshotSent(to member: MemberID, index: Index?) {
        guard role == .leader, let slot = progressSlot(member), progress[slot].flow == .snapshot else { return }
        // Only the follower's own acknowledgement resumes replication; until then it is probed with one append.
        progress[slot].becomeProbing(from: index.map { min($0, log.last).next } ?? progress[slot].match.next)
        progress[slot].isPaused = true
    }
}
