import Model
import Raft
import RaftLog

// MARK: - Turning the log key

extension Persistence {
    /// A turn of the log key, from the new key's arrival until no file needs an older one (L8).
    struct Turn {
        /// How far one of the two folders is.
        enum Stage: Equatable {
            /// The driver is asked after this many ticks.
            case due(Int)
            case asked
            case finished

            mutating func tick() { if case .due(let ticks) = self, ticks > 0 { self = .due(ticks - 1) } }
        }

        /// The store's index when the turn began. No state from before it may be sealed with the new key.
        var floor: Index
        /// The index that a snapshot under the new key must reach; `nil`: the log has not answered yet.
        var goal: Index?
        /// Whether the local snapshot in progress was begun under an older key.
        var isTakingOld: Bool
        var log = Stage.due(0)
        var snapshots = Stage.due(0)
    }

    /// Whether a turn is in progress, and the snapshot is known to be sealed with the new key.
    package func hasNewKey(_ mark: LogMark) -> Bool {
        let name = SnapshotFile.name(mark)
        return turn != nil && files.contains { $0.name == name && !$0.isOld }
    }

    mutating func beginTurn(at index: Index) {
        precondition(turn == nil, "L8: a turn of the log key began during another")
        let isTaking = if case .taking = own { true } else { false }
        turn = Turn(floor: index, isTakingOld: isTaking)
        for place in files.indices { files[place].isOld = true }
        incomingSnapshot?.isOld = true
        pause = min(pause, Self.ticksAfterFailure)
    }

    mutating func logRotated(_ progress: LogWriter.KeyProgress?) {
        guard var turn, turn.log == .asked else { preconditionFailure("L8: the log was turned unasked") }
        switch progress {
        case .needsSnapshot(let index)?:
            turn.goal = max(turn.floor, index)
            turn.log = .due(1)
        case .inDoubt?:
            turn.goal = turn.floor
            turn.log = .due(1)
        case .finished?:
            turn.goal = turn.floor
            turn.log = .finished
        // A snapshot is taken all the same, since it may free the segment that is missing.
        case nil:
            turn.goal = turn.goal ?? turn.floor
            turn.log = .due(Self.ticksBetweenTries)
        }
        self.turn = turn
    }

    mutating func snapshotsSwept(isClean: Bool, _ effects: inout [Effect]) {
        precondition(turn?.snapshots == .asked, "L8: the snapshots were swept unasked")
        if isClean {
            turn = nil
            effects.append(.keyRotated)
        } else {
            turn?.snapshots = .due(Self.ticksBetweenTries)
        }
    }

    mutating func tickTurn(_ effects: inout [Effect]) {
        turn?.log.tick()
        turn?.snapshots.tick()
        // An interrupted transfer may never be resumed. A loaded snapshot is discarded only at a tick, because by then
        // consensus has decided not to install it.
        if let incomingSnapshot, incomingSnapshot.isOld, incomingSnapshot.isEnded {
            self.incomingSnapshot = nil
            effects.append(.discard)
        }
    }

    /// Does whatever the turn can do now; called after every event.
    mutating func advanceTurn(_ effects: inout [Effect]) {
        guard let turn else { return }
        // Applied entries may still wait for the disk. They hold what the turn is to destroy, so the log gets the new
        // key only when they are written, or covered by a snapshot.
        if turn.log == .due(0), !waiting.contains(where: { $0.entries.first.map { $0.index <= turn.floor } ?? false }) {
            self.turn?.log = .asked
            effects.append(.rotateLog)
        }
        if isSnapshotDueForRotation { takeSnapshotIfDue(&effects) }
        removeOldSnapshots(&effects)
        guard turn.log == .finished, turn.snapshots == .due(0), namesNewSnapshot(reaching: turn.floor),
            !turn.isTakingOld, incomingSnapshot?.isOld != true, !files.contains(where: \.isOld)
        else { return }
        self.turn?.snapshots = .asked
        effects.append(.sweepSnapshots(keeping: files.map(\.name)))
    }

    /// Whether the turn needs a snapshot, and one taken now would reach far enough and not be overtaken by a leader's.
    var isSnapshotDueForRotation: Bool {
        guard let goal = turn?.goal, applied >= goal, installing == nil, incomingSnapshot?.isEnded ?? true else {
            return false
        }
        return !namesNewSnapshot(reaching: goal)
    }

    /// Whether the log names a snapshot under the new key that reaches `index`. The empty store needs none.
    private func namesNewSnapshot(reaching index: Index) -> Bool {
        guard let named else { return index == .zero }
        return named.index >= index && hasNewKey(named) && !isSpoilt
    }
}
