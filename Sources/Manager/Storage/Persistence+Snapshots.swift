import Bytes
import Model
import Raft
import RaftLog

// MARK: - Local snapshots, and files

extension Persistence {
    /// Entries kept in memory despite a snapshot, for followers that lag a little: part of the snapshot interval, and
    /// about 16 MiB at most.
    var keptEntries: UInt64 { min(2048, snapshotEntries / 4, UInt64((16 << 20) / entryBytes)) }
    /// Ticks until a failed snapshot is retried; doubled with each further failure, at most three times, since an
    /// attempt may take all free space for a while.
    static let ticksAfterFailure = 600
    private static let backoff = Backoff(from: ticksAfterFailure, upTo: 8 * ticksAfterFailure)
    /// Ticks until a leader's snapshot is accepted again after one failed to load. The leader offers one every second,
    /// and each transfer costs both members.
    static let ticksAfterLoss = 100

    mutating func entriesApplied(_ index: Index, _ bytes: Int, _ weight: Int, _ effects: inout [Effect]) {
        applied = index
        appliedBytes += bytes
        self.weight = weight
        if let incomingSnapshot, incomingSnapshot.mark.index <= index {
            // Entries overtook the rest of the snapshot. Its sender may have abandoned it without notice.
            if let offer = incomingSnapshot.offer, case .receiving = incomingSnapshot.stage {
                effects += [.answer(offer: offer, isSettled: true), .receiving(false)]
                self.incomingSnapshot?.offer = nil
            }
            if self.incomingSnapshot?.isEnded == true {
                self.incomingSnapshot = nil
                effects.append(.discard)
            }
        }
        takeSnapshotIfDue(&effects)
    }

    /// This many bytes of entries call for a snapshot, however few the entries, so that the log does not fill the disk.
    static let largeBytes = 128 << 20
    /// The snapshot of a state of this size costs more than applying its entries at a start. So a busy member waits for four
    /// times the entries, and a quiet one spends its spare time on a shorter start.
    static let heavyBytes = 16 << 20

    /// Whether a snapshot is due: there are enough new entries and they weigh at least half as much as the state, or
    /// they are large.
    ///
    /// A snapshot writes the whole state. Going by the number of entries alone, a large, growing state would be written
    /// again and again, and cost more than the entries themselves. On a full disk any snapshot frees segments.
    func isSnapshotDue() -> Bool {
        guard case .none = own, pause == 0 else { return false }
        if isSnapshotDueForRotation { return true }
        guard incomingSnapshot == nil else { return false }
        let newEntries = applied - (named?.index ?? .zero)
        if isSpoilt { return true }
        guard newEntries > 0 else { return false }
        if isFull || failures > 0 || appliedBytes >= max(Self.largeBytes, weight) { return true }
        guard weight >= Self.heavyBytes else { return newEntries >= snapshotEntries && appliedBytes >= weight / 2 }
        let counted = load.isQuiet ? newEntries : newEntries / 4
        // However small an entry is, applying it at a start takes as long as loading a kilobyte or two.
        return counted >= snapshotEntries && (appliedBytes >= weight / 2 || counted >= weight / 8192)
    }

    /// Whether the newest snapshot can no longer be read, so that its state is only in memory.
    var isSpoilt: Bool { named.map { $0.file == spoilt } ?? false }

    mutating func takeSnapshotIfDue(_ effects: inout [Effect]) {
        guard isSnapshotDue() else { return }
        own = .taking
        let newEntries = Int(clamping: applied - (named?.index ?? .zero))
        entryBytes = max(appliedBytes / max(1, newEntries), failures > 0 ? entryBytes : 1)
        appliedBytes = 0
        effects.append(.take)
    }

    mutating func snapshotTaken(_ mark: LogMark, _ effects: inout [Effect]) {
        guard case .taking = own else { preconditionFailure("L5: a snapshot of \(mark.index) that nobody asked for") }
        files.append(File(mark, isOld: rotation?.isTakingOld == true))
        rotation?.isTakingOld = false
        own = .taken(mark)
        startWriteIfIdle(&effects)
    }

    mutating func snapshotFailed() {
        guard case .taking = own else { preconditionFailure("L5: a snapshot failed that nobody asked for") }
        own = .none
        rotation?.isTakingOld = false
        // Removed secrets stay on the disk until a rotation has its snapshot, so the pause does not grow meanwhile.
        pause = Self.backoff.doubled(times: rotation == nil ? failures : 0).pause
        failures += 1
    }

    /// The local snapshot that the next write is to name in the log.
    ///
    /// Waiting entries that the snapshot covers are never written: the log then restarts after the snapshot.
    mutating func dueMark() -> LogMark? {
        guard case .taken(var mark) = own else { return nil }
        let isBetter = isSpoilt || hasNewKey(mark) && named.map(hasNewKey) == false
        let isNewer = mark.index > named?.index ?? .zero || isBetter && mark.index == named?.index
        guard isNewer, !waiting.contains(where: { $0.snapshot != nil }) else {
            // A leader's snapshot has overtaken it.
            own = .none
            return nil
        }
        let firstWaiting = waiting.reduce(Index(.max)) { least, batch in
            min(least, batch.truncateAfter?.next ?? least, batch.entries.first?.index ?? least)
        }
        if firstWaiting <= mark.index {
            mark.reset = true
            for index in waiting.indices {
                waiting[index].entries.removeAll { $0.index <= mark.index }
                guard let cut = waiting[index].truncateAfter, cut <= mark.index else { continue }
                // The entries that this truncation removes are past the snapshot, and must not be written after it.
                for earlier in waiting.indices.prefix(upTo: index) { waiting[earlier].entries = [] }
                waiting[index].truncateAfter = nil
            }
        }
        own = .taken(mark)
        return mark
    }

    /// Records that the log on disk names `mark`: only now may older files be removed.
    mutating func markStored(_ mark: LogMark?, _ effects: inout [Effect]) {
        guard let mark else { return }
        named = mark
        failures = 0
        // The mark may have freed the old segments, or a spare.
        if case .due? = rotation?.log { rotation?.log = .due(0) }
        if ticksUnscrubbed != nil { ticksUnscrubbed = 0 }
        // The local snapshot is now named, or a leader's has overtaken it.
        if case .taken(let own) = own, own.file == mark.file || own.index < mark.index { self.own = .none }
        if installing?.file == mark.file { installing = nil }
        effects.append(.compact(Index(mark.index.rawValue - min(mark.index.rawValue, keptEntries))))
        removeOldSnapshots(&effects)
    }

    /// Removes each snapshot file that has no readers, once the log on disk names a newer one (L5). A leader's snapshot
    /// that was not installed does not wait for that if it has an older key.
    mutating func removeOldSnapshots(_ effects: inout [Effect]) {
        var kept = [named, installing].compactMap { $0.map(SnapshotFile.name) }
        if case .taken(let own) = own { kept.append(SnapshotFile.name(own)) }
        if case .loaded(let mark)? = incomingSnapshot?.stage { kept.append(SnapshotFile.name(mark)) }
        let covered = named?.index ?? .zero
        func mayGo(_ file: File) -> Bool {
            file.readers == 0 && !kept.contains(file.name) && (file.index <= covered || file.isOld)
        }
        let gone = files.filter(mayGo)
        guard !gone.isEmpty else { return }
        files.removeAll(where: mayGo)
        effects.append(.remove(gone.map(\.name)))
    }

    /// Keeps a second copy of the newest snapshot at a lone member, which has no peer to recover from.
    mutating func copyIfAlone(_ effects: inout [Effect]) {
        guard isAlone, copyPause == 0, let named, named.file != copied, case .none = own else { return }
        copied = named.file
        effects.append(.copy(SnapshotFile.name(named)))
    }

    /// Half a minute, plus a second for each megabyte of state, so that a large snapshot is not read constantly.
    var ticksBetweenScrubs: Int { 600 + weight / 50_000 }

    mutating func scrubIfDue(_ effects: inout [Effect]) {
        guard let ticks = ticksUnscrubbed, let named, !isSpoilt else { return }
        ticksUnscrubbed = ticks < ticksBetweenScrubs ? ticks + 1 : nil
        guard ticksUnscrubbed == nil else { return }
        changeReaders(named, by: 1)
        effects.append(.scrub(named))
    }

    mutating func changeReaders(_ mark: LogMark, by change: Int) {
        let name = SnapshotFile.name(mark)
        guard let index = files.firstIndex(where: { $0.name == name }) else {
            preconditionFailure("L5: the snapshot of \(mark.index) is read and is not there")
        }
        files[index].readers += change
    }
}

// MARK: - A leader's snapshot

extension Persistence {
    mutating func snapshotOffered(
        _ mark: SnapshotMark, _ offer: UInt64, _ from: MemberID, _ term: Term, _ effects: inout [Effect]
    ) {
        guard mark.index > applied, installing == nil else {
            return effects.append(.answer(offer: offer, isSettled: installing == nil))
        }
        guard refusal == 0 else { return effects.append(.answer(offer: offer, isSettled: false)) }
        if let incomingSnapshot, incomingSnapshot.mark.index == mark.index, incomingSnapshot.mark.term == mark.term {
            return resumeTransfer(offer, from, term, &effects)
        }
        if let incomingSnapshot {
            // A snapshot that is being read back can't be abandoned midway.
            if case .loading = incomingSnapshot.stage { return effects.append(.answer(offer: offer, isSettled: false)) }
            if let old = incomingSnapshot.offer { effects.append(.answer(offer: old, isSettled: false)) }
            effects.append(.discard)
        }
        incomingSnapshot = IncomingSnapshot(mark: mark, from: from, term: term, offer: offer)
        effects += [.receiving(true), .accept(offer: offer, offset: 0, isNew: true)]
    }

    /// Resumes an interrupted transfer: equal states give equal streams, whichever leader sends them.
    private mutating func resumeTransfer(
        _ offer: UInt64, _ from: MemberID, _ term: Term, _ effects: inout [Effect]
    ) {
        guard var again = incomingSnapshot else { return }
        if let old = again.offer { effects.append(.answer(offer: old, isSettled: false)) }
        again.offer = offer
        again.from = from
        again.term = term
        incomingSnapshot = again
        switch again.stage {
        case .receiving:
            effects += [.receiving(true), .accept(offer: offer, offset: again.offset, isNew: false)]
        case .loading: break
        case .loaded: reportSnapshotReceived(&effects)
        }
    }

    mutating func portionReceived(
        _ offer: UInt64, _ offset: UInt64, _ count: Int, _ isLast: Bool, _ effects: inout [Effect]
    ) {
        guard let incomingSnapshot, incomingSnapshot.offer == offer, case .receiving = incomingSnapshot.stage,
            incomingSnapshot.offset == offset
        else {
            return
        }
        self.incomingSnapshot?.offset += UInt64(count)
        if isLast { self.incomingSnapshot?.stage = .loading }
        effects.append(.append)
    }

    mutating func snapshotLoaded(_ mark: LogMark, _ effects: inout [Effect]) {
        guard let incomingSnapshot, case .loading = incomingSnapshot.stage else {
            preconditionFailure("L5: a snapshot of \(mark.index) that nobody sends")
        }
        files.append(File(mark, isOld: incomingSnapshot.isOld))
        self.incomingSnapshot?.stage = .loaded(mark)
        reportSnapshotReceived(&effects)
    }

    /// Reports the complete snapshot: consensus decides whether it replaces the store.
    private mutating func reportSnapshotReceived(_ effects: inout [Effect]) {
        guard let incomingSnapshot else { return }
        if let offer = incomingSnapshot.offer { effects.append(.answer(offer: offer, isSettled: true)) }
        self.incomingSnapshot?.offer = nil
        effects += [
            .receiving(false),
            .received(incomingSnapshot.mark, from: incomingSnapshot.from, term: incomingSnapshot.term),
        ]
    }

    mutating func snapshotNotLoaded(_ effects: inout [Effect]) {
        guard let incomingSnapshot else { return }
        if let offer = incomingSnapshot.offer { effects.append(.answer(offer: offer, isSettled: false)) }
        self.incomingSnapshot = nil
        refusal = Self.ticksAfterLoss
        effects += [.discard, .receiving(false)]
    }

    mutating func transferInterrupted(_ offer: UInt64, _ effects: inout [Effect]) {
        guard incomingSnapshot?.offer == offer else { return }
        incomingSnapshot?.offer = nil
        effects.append(.receiving(false))
    }

    /// Records that consensus replaces its log with the received snapshot.
    mutating func beginInstalling(_ mark: SnapshotMark) {
        guard let incomingSnapshot, case .loaded(let file) = incomingSnapshot.stage, file.index == mark.index else {
            preconditionFailure("L5: a snapshot of \(mark.index) is to be installed and is not here")
        }
        installing = file
        self.incomingSnapshot = nil
    }
}
