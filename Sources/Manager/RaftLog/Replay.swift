import Bytes
import Model
import Wire

/// The state that results from reading the records in order.
struct Replay {
    var hardState = HardState()
    var configuration: Configuration?
    var mark: LogMark?
    /// Consecutive entries that no mark covers and no truncation removed.
    var entries: [Entry] = []

    /// Where the log ends.
    var position: LogPosition {
        if let last = entries.last { return LogPosition(term: last.term, index: last.index) }
        return LogPosition(term: mark?.term ?? .zero, index: mark?.index ?? .zero)
    }

    /// Applies one record's plaintext; `false`: no Conclave writer can have written it here.
    mutating func applyStored(_ plaintext: Bytes) -> Bool {
        guard let record = try? LogRecord.decode(plaintext) else { return false }
        if let configuration = record.configuration { self.configuration = configuration }
        if let mark = record.snapshot { applyStored(mark) }
        if let index = record.truncateAfter { truncate(after: Index(index)) }
        for stored in record.entries {
            guard let entry = stored.entry else { return false }
            // A local snapshot may be marked before the entries that it covers are written.
            if let mark, entry.index <= mark.index { continue }
            if let last = entries.last, entry.index - 1 != last.index || entry.term < last.term { return false }
            entries.append(entry)
        }
        if let state = record.hardState {
            guard state.term >= hardState.term else { return false }
            hardState = state
        }
        return true
    }

    private mutating func applyStored(_ mark: LogMark) {
        self.mark = mark
        if mark.reset {
            entries.removeAll()
        } else {
            entries.removeFirst(entries.prefix { $0.index <= mark.index }.count)
        }
    }

    private mutating func truncate(after index: Index) {
        while let last = entries.last, last.index > index { entries.removeLast() }
    }
}

/// The state that a member finds on its disk when it starts.
package struct RecoveredLog: Sendable {
    /// The last hard state written. `commit` is never above the last entry and never below the snapshot.
    package var hardState = HardState()
    /// The configuration in force at the snapshot, or before the first entry; entries may carry newer ones.
    package var configuration: Configuration?
    /// The snapshot to load first; `nil`: none was taken.
    package var snapshot: LogMark?
    /// Consecutive entries from the snapshot's index + 1.
    package var entries: [Entry] = []
    /// Upper bound of the terms that this member can have voted in.
    package var termBound = Term.zero
    /// How often the log was opened, this time included: entries acknowledged in an earlier life may be lost.
    package var life: UInt64 = 0
    /// The other members' last recorded positions, as the leader reported them.
    package var known: [MemberID: LogPosition] = [:]
    /// A torn tail that was left out: nothing of it was acknowledged by this member.
    package var cut: FilePosition?
    /// Where stored data was found damaged. This value holds the part that is left; while that is less than
    /// the log once had, `hardState.doubt` says how far the log went.
    package var damage: FilePosition?

    package struct FilePosition: Equatable, Sendable {
        package var file: String
        /// Where the part that does not count begins.
        package var offset: Int
    }

    package var lastIndex: Index { entries.last?.index ?? snapshot?.index ?? .zero }

    /// The hard state that consensus starts with: the log's own or, if a vote in a greater term may have been lost with
    /// the tail, that term with the vote spent on the member itself, so that it can't vote twice.
    package func hardState(of member: MemberID) -> HardState {
        guard termBound > hardState.term else { return hardState }
        return HardState(term: termBound, vote: member, commit: hardState.commit, doubt: hardState.doubt)
    }
}
