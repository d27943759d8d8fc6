import Bytes
import Model

extension Consensus {
    func progressSlot(_ member: MemberID) -> Int? { Self.progressSlot(member, in: progress) }

    /// Iterates by position, so that no element is copied.
    private static func progressSlot(_ member: MemberID, in progress: [Progress]) -> Int? {
        for place in progress.indices where progress[place].id.rawValue == member.rawValue { return place }
        return nil
    }

    /// Makes the progress table follow the configuration; remaining members keep their progress.
    mutating func refreshProgress(next: Index) {
        let old = progress
        progress = configuration.members.map { member in
            old.first { $0.id == member } ?? Progress(id: member, next: next)
        }
        if let target = successor?.member, !configuration.isVoter(target) { successor = nil }
    }

    mutating func sendHeartbeats(telling positions: [MemberPosition] = [], _ effects: inout [Effect]) {
        for member in progress where member.id != id {
            var message = RaftMessage(.heartbeat, from: id, to: member.id, term: term)
            // Never past the known match: the rest of the follower's log may differ from ours. A follower behind the
            // log's start learns the commit from the snapshot and appends that it is sent.
            if let term = log.term(at: min(member.match, commit)) {
                message.commit = min(member.match, commit)
                message.logTerm = term
            }
            message.life = member.life
            message.hint = log.last
            message.hintTerm = log.lastTerm
            message.positions = positions
            message.round = reads.round
            if stateHash.hash != 0 {
                message.stateIndex = stateHash.index
                message.stateHash = stateHash.hash
            }
            effects.append(.send(message))
        }
    }

    // MARK: - Appends

    /// Entries for several followers, sliced from the log once.
    private struct Slice {
        var from = Index.zero
        var entries: [Entry] = []
        var bytes = 0
    }

    /// Sends each follower the entries that its flow control allows.
    mutating func replicate(_ effects: inout [Effect]) {
        var slice = Slice()
        for place in progress.indices where progress[place].id != id { replicate(to: place, &slice, &effects) }
    }

    private mutating func replicate(to place: Int, _ slice: inout Slice, _ effects: inout [Effect]) {
        while progress[place].takesAppends(settings) {
            let previous = progress[place].next - 1
            guard let previousTerm = log.term(at: previous) else { return replicateSnapshot(to: place, &effects) }
            let hasEntries = previous < log.last && !progress[place].isFull(settings)
            let tellsCommit = min(commit, previous) > progress[place].toldCommit
            guard hasEntries || progress[place].isDue || tellsCommit else { return }
            var message = RaftMessage(.append, from: id, to: progress[place].id, term: term)
            message.index = previous
            message.logTerm = previousTerm
            message.commit = commit
            if hasEntries {
                if slice.from != previous.next {
                    let cut = log.slice(from: previous.next, through: log.last, bytes: settings.maxMessageBytes)
                    slice = Slice(from: previous.next, entries: cut.entries, bytes: cut.bytes)
                }
                message.entries = slice.entries
            }
            effects.append(.send(message))
            let through = previous + UInt64(message.entries.count)
            progress[place].appendSent(through: through, bytes: slice.bytes, commit: commit)
        }
    }

    /// Sends a snapshot, since the follower's next entry is compacted. A silent follower gets none until it answers.
    private mutating func replicateSnapshot(to place: Int, _ effects: inout [Effect]) {
        guard progress[place].silence < settings.electionTicks else { return }
        progress[place].awaitSnapshot(from: log.base)
        effects.append(.sendSnapshot(to: progress[place].id))
    }

    mutating func receiveAppendResponse(_ answer: RaftMessage, _ effects: inout [Effect]) {
        guard let place = recordAnswer(answer) else { return }
        if answer.refused {
            appendRefused(answer, at: place)
            return
        }
        guard answer.index <= log.last else { return }
        let isNews = progress[place].advanceMatch(answer.index)
        guard isNews || progress[place].match == answer.index else { return }
        switch progress[place].flow {
        case .probe: progress[place].becomeReplicating()
        case .snapshot:
            // Any index that connects to this log will do, not just the snapshot's own.
            if progress[place].match >= log.base { progress[place].becomeReplicating() }
        case .replicate: break
        }
        if isNews, successor?.member == answer.from { handOverIfCaughtUp(&effects) }
    }

    private mutating func appendRefused(_ answer: RaftMessage, at place: Int) {
        switch progress[place].flow {
        case .snapshot: return
        case .replicate: if answer.index <= progress[place].match { return }
        case .probe: if answer.index.next != progress[place].next { return }
        }
        // One probe per term instead of one per entry: the follower named its last index whose term is not past ours,
        // and this finds our last index whose term is not past that one.
        let (hint, _) = log.conflictHint(index: answer.hint, term: answer.hintTerm)
        progress[place].becomeProbing(from: min(answer.index, hint.next))
        progress[place].isDue = true
    }

    /// Records a member's answer and returns its position in the table; `nil` if the answer is from an earlier life.
    private mutating func recordAnswer(_ answer: RaftMessage) -> Int? {
        guard role == .leader, let place = progressSlot(answer.from), answer.life >= progress[place].life else {
            return nil
        }
        if answer.life > progress[place].life {
            if progress[place].life > 0 { progress[place].resetAfterRestart(next: log.last.next) }
            progress[place].life = answer.life
        }
        progress[place].silence = 0
        progress[place].hasRoom = !answer.full
        progress[place].isRecovering = answer.recovering
        return place
    }

    mutating func receiveHeartbeatResponse(_ answer: RaftMessage) {
        guard let place = recordAnswer(answer) else { return }
        progress[place].isPaused = false
        progress[place].round = max(progress[place].round, min(answer.round, reads.round))
        // Every append in flight may be lost: an empty append finds out.
        if progress[place].match < log.last || progress[place].flow == .probe { progress[place].isDue = true }
    }

    mutating func memberUnreachable(_ member: MemberID) {
        guard role == .leader, let place = progressSlot(member), progress[place].flow == .replicate else { return }
        progress[place].becomeProbing(from: progress[place].match.next)
    }

    // MARK: - Commit

    mutating func advanceCommit(_ effects: inout [Effect]) {
        // Nothing to gain, and this runs in every turn.
        guard log.last > commit else { return }
        // Copied to locals, or the closure would capture a copy of `self`.
        let (id, durable, progress) = (id, durable, progress)
        let reached = Index(
            configuration.majority { member in
                if member.rawValue == id.rawValue { return durable.rawValue }
                return Self.progressSlot(member, in: progress).map { progress[$0].match.rawValue }
            })
        // An older term's entry that a majority has can still be overwritten (R7).
        guard reached > commit, log.term(at: reached) == term else { return }
        setCommit(reached)
    }

    mutating func setCommit(_ index: Index) {
        precondition(index >= commit, "R4: commit \(index) after \(commit)")
        precondition(index <= log.last, "R4: commit \(index) passed the last entry \(log.last)")
        if role == .leader {
            var place = commit.next
            while place <= index {
                if place > opening { uncommittedBytes -= log.commandBytes(at: place) }
                place = place.next
            }
        }
        commit = index
    }

    // MARK: - Proposals

    mutating func proposeCommand(_ offer: Offer, _ effects: inout [Effect]) {
        var entry = Entry(term: term, index: log.last.next, kind: .command)
        entry.minLevel = offer.minLevel
        entry.body = offer.body
        entry.sealed = offer.sealed
        if let refusal = proposalRefusal(weight: entry.weight) {
            effects.append(.refused(context: offer.context, refusal))
            return
        }
        uncommittedBytes += entry.weight
        appendOwn(entry)
        effects.append(.accepted(context: offer.context, index: entry.index, term: term))
    }

    private func proposalRefusal(weight: Int) -> Refusal? {
        guard role == .leader else { return .notLeader(leader: leader) }
        guard successor == nil, configuration.isVoter(id) else { return .transferring }
        guard hasRoom, hasRoomElsewhere else { return .full }
        guard weight <= settings.maxEntryBytes else { return .tooLarge(bytes: weight) }
        // The followers may store the entry, but here it would pile up in memory.
        if unstoredBytes > settings.maxUncommittedBytes { return .busy }
        // One proposal is always accepted, or an entry over the limit never could be.
        if uncommittedBytes > 0, uncommittedBytes + weight > settings.maxUncommittedBytes { return .busy }
        return nil
    }

    /// Whether a proposal can be committed: a majority has space for it.
    private var hasRoomElsewhere: Bool {
        configuration.voteResult(of: hasSpace) == .won
    }

    /// Whether the member's disk has room, as far as the leader knows.
    func hasSpace(_ member: MemberID) -> Bool {
        member == id ? hasRoom : progressSlot(member).map { progress[$0].hasRoom } ?? true
    }

    mutating func appendOwn(_ entry: Entry) {
        log.append(entry)
        pending.entries.append(entry)
    }
}
