import Model
import Raft
import RaftLog

// MARK: - Rotating the log key

extension Persistence {
    /// A rotation of the log key, from the new key's arrival until no file needs an older one (L8).
    struct Rotation {
        /// How far one of the two folders is.
        enum Stage: Equatable {
            /// The driver is asked after this many ticks.
            case due(Int)
            case asked
            case finished

            mutating func tick() { if case .due(let ticks) = self, ticks > 0 { self = .due(ticks - 1) } }
        }

        /// The store's index when the rotation began. No state from before it may be sealed with the new key.
        var floor: Index
        /// The index that a snapshot under the new key must reach; `nil`: the log has not answered yet.
        var goal: Index?
        /// Whether the local snapshot in progress was begun under an older key.
        var isTakingOld: Bool
        var log = Stage.due(0)
        var snapshots = Stage.due(0)
    }

    /// Whether a rotation is in progress, and the snapshot is known to be sealed with the new key.
    package func hasNewKey(_ mark: LogMark) -> Bool {
        let name = SnapshotFile.name(mark)
        return rotation != nil && files.contains { $0.name == name && !$0.isOld }
    }

    mutating func beginRotation(at index: Index) {
        precondition(rotation == nil, "L8: a rotation of the log key began during another")
        let isTaking = if case .taking = own { true } else { false }
        rotation = Rotation(floor: index, isTakingOld: isTaking)
        for file in files.indices { files[file].isOld = true }
        incomingSnapshot?.isOld = true
        pause = min(pause, Self.ticksAfterFailure)
    }

    mutating func logRotated(_ progress: LogWriter.KeyProgress?) {
        guard var rotation, rotation.log == .asked else { preconditionFailure("L8: the log key was rotated unasked") }
        switch progress {
        case .needsSnapshot(let index)?:
            rotation.goal = max(rotation.floor, index)
            rotation.log = .due(1)
        case .inDoubt?:
            rotation.goal = rotation.floor
            rotation.log = .due(1)
        case .finished?:
            rotation.goal = rotation.floor
            rotation.log = .finished
        // A snapshot is taken all the same, since it may free the segment that is missing.
        case nil:
            rotation.goal = rotation.goal ?? rotation.floor
            rotation.log = .due(Self.ticksBetweenTries)
        }
        self.rotation = rotation
    }

    mutating func snapshotsSwept(isClean: Bool, _ effects: inout [Effect]) {
        precondition(rotation?.snapshots == .asked, "L8: the snapshots were swept unasked")
        if isClean {
            rotation = nil
            effects.append(.keyRotated)
        } else {
            rotation?.snapshots = .due(Self.ticksBetweenTries)
        }
    }

    mutating func tickRotation(_ effects: inout [Effect]) {
        rotation?.log.tick()
        rotation?.snapshots.tick()
        // An interrupted transfer may never be resumed. A loaded snapshot is discarded only at a tick, because by then
        // consensus has decided not to install it.
        if let incomingSnapshot, incomingSnapshot.isOld, incomingSnapshot.isEnded {
            self.incomingSnapshot = nil
            effects.append(.discard)
        }
    }

    /// Does whatever the rotation can do now; called after every event.
    mutating func advanceRotation(_ effects: inout [Effect]) {
        guard let rotation else { return }
        // Applied entries may still wait for the disk. They hold what the rotation destroys, so the log gets the new
        // key only when they are written, or covered by a snapshot.
        if rotation.log == .due(0),
            !waiting.contains(where: { $0.entries.first.map { $0.index <= rotation.floor } ?? false })
        {
            self.rotation?.log = .asked
            effects.append(.rotateLog)
        }
        if isSnapshotDueForRotation { takeSnapshotIfDue(&effects) }
        removeOldSnapshots(&effects)
        guard rotation.log == .finished, rotation.snapshots == .due(0), namesNewSnapshot(reaching: rotation.floor),
            !rotation.isTakingOld, incomingSnapshot?.isOld != true, !files.contains(where: \.isOld)
        else { return }
        self.rotation?.snapshots = .asked
        effects.append(.sweepSnapshots(keeping: files.map(\.name)))
    }

    /// Whether the rotation needs a snapshot, and one taken now reaches far enough and is not overtaken by a leader's.
    var isSnapshotDueForRotation: Bool {
        guard let goal = rotation?.goal, applied >= goal, installing == nil, incomingSnapshot?.isEnded ?? true else {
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
