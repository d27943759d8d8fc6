import Bytes
import Model
import Raft

/// The disk of one member: its durable state, and the queued writes in order.
package struct SimulatedLog {
    /// The result of synchronising the oldest write.
    package enum Outcome {
        case done(Consensus.Batch)
        /// The disk is full: it stored no entries, only the hard states queued behind them, up to this term.
        case promised(Term, [RaftMessage])
        case nothing
    }

    package private(set) var hardState = HardState()
    /// The snapshot that the log names; any other snapshot does not count.
    package private(set) var mark: SnapshotMark
    /// The state that this snapshot holds.
    package private(set) var state: UInt64 = 0
    package private(set) var entries: [Entry] = []
    /// Counts the starts.
    package private(set) var life: UInt64 = 0
    /// Each member's known position among the committed entries, recorded with each batch.
    package private(set) var known: [MemberID: LogPosition] = [:]
    /// Written, not yet synchronised.
    package private(set) var queue: [Consensus.Batch] = []
    package var isFull = false

    package init(mark: SnapshotMark) { self.mark = mark }

    package var position: LogPosition {
        entries.last.map { LogPosition(term: $0.term, index: $0.index) }
            ?? LogPosition(term: mark.term, index: mark.index)
    }

    /// The newest configuration on the disk.
    package var configuration: Configuration {
        entries.last { $0.kind == .configuration && $0.index > mark.index }.flatMap { Configuration(body: $0.body) }
            ?? mark.configuration ?? Configuration()
    }

    /// Whether the entry at `index` is durable, in the log or below its start.
    package func holds(_ index: Index, term: Term) -> Bool {
        if index <= mark.index { return true }
        guard let first = entries.first, index >= first.index, index <= entries[entries.count - 1].index else {
            return false
        }
        return entries[Int(index - first.index)].term == term
    }

    // MARK: - Writing

    package mutating func countStart() { life += 1 }

    package mutating func write(_ batch: Consensus.Batch) { queue.append(batch) }

    package mutating func recordPosition(_ member: MemberID, at position: LogPosition) { known[member] = position }

    /// The oldest write becomes durable, if there is room for it.
    package mutating func synchronise() -> Outcome {
        guard let oldest = queue.first else { return .nothing }
        if isFull, !oldest.entries.isEmpty { return storeHardStates() }
        queue.removeFirst()
        storeBatch(oldest, entries: oldest.entries.count)
        return .done(oldest)
    }

    private mutating func storeHardStates() -> Outcome {
        var newest: HardState?
        var messages: [RaftMessage] = []
        for index in queue.indices {
            if let state = queue[index].hardState { newest = state }
            queue[index].hardState = nil
            messages += queue[index].messages.filter { !$0.waitsForEntries }
            queue[index].messages.removeAll { !$0.waitsForEntries }
        }
        guard let newest else { return .nothing }
        storeHardState(newest)
        return .promised(newest.term, messages)
    }

    /// Stores a snapshot and names it in the log. A few of the entries that it covers stay, for slow followers.
    package mutating func compact(to newMark: SnapshotMark, state newState: UInt64, keeping kept: UInt64) {
        mark = newMark
        state = newState
        entries.removeAll { $0.index + kept <= newMark.index }
    }

    /// Sets the state of the snapshot that a batch brings; called before the batch completes.
    package mutating func stageSnapshot(state newState: UInt64) { arriving = newState }
    private var arriving: UInt64 = 0

    private mutating func storeHardState(_ state: HardState) {
        precondition(state.term >= hardState.term, "R2: disk has term \(hardState.term), then \(state.term)")
        precondition(
            state.term > hardState.term || hardState.vote == .none || hardState.vote == state.vote,
            "R2: voted for \(hardState.vote), then \(state.vote) in \(state.term)")
        hardState = state
    }

    private mutating func storeBatch(_ batch: Consensus.Batch, entries count: Int) {
        if let state = batch.hardState { storeHardState(state) }
        if let snapshot = batch.snapshot {
            mark = snapshot
            state = arriving
            entries = []
        }
        if let cut = batch.truncateAfter { entries.removeAll { $0.index > cut } }
        for entry in batch.entries.prefix(count) where entry.index > mark.index {
            let last = entries.last?.index ?? mark.index
            precondition(entry.index == last.next, "R9: disk ends at \(last), then comes \(entry.index)")
            entries.append(entry)
        }
    }

    // MARK: - Data loss

    /// A backup of the folder: everything that is synchronised.
    package var copy: SimulatedLog {
        var copy = self
        copy.queue = []
        copy.isFull = false
        return copy
    }

    /// Cuts the power: some of the queued batches were written, in order, the last perhaps in part.
    ///
    /// - Returns: whether a batch was torn.
    package mutating func crash(_ random: inout SplitMix) -> Bool {
        let fitting = isFull ? queue.firstIndex { !$0.entries.isEmpty } ?? queue.count : queue.count
        let kept = Int(random.next() % UInt64(fitting + 1))
        for batch in queue.prefix(kept) { storeBatch(batch, entries: batch.entries.count) }
        defer { queue.removeAll() }
        guard kept < fitting, random.next() % 2 == 0 else { return false }
        let batch = queue[kept]
        let count = Int(random.next() % UInt64(batch.entries.count + 1))
        storeBatch(batch, entries: count)
        return count < batch.entries.count
    }

    /// Makes the latest data unreadable: the entries after `index`, or with `nil` the snapshot and the whole log.
    ///
    /// Traces on the disk show how far the log went and in which term, but not who got the vote.
    package mutating func damage(after index: Index?, of member: MemberID) {
        hardState.doubt = max(hardState.doubt ?? position, position)
        hardState.vote = member
        if let index {
            entries.removeAll { $0.index > index }
            return
        }
        mark = SnapshotMark(index: .zero, term: .zero, configuration: configuration)
        state = 0
        entries = []
        hardState.commit = .zero
    }
}
