import Bytes
import Model
import Raft
import RaftLog

/// The life cycle of one member's log and snapshots: durable and waiting writes, and which files exist or may be
/// removed.
///
///     the log       free ◀──stored── full            full: entries are refused; hard states and marks still pass
///                     └───refused─────▶
///     own snapshot  none ──due──▶ taking ──written, read back──▶ taken ──named by the log on disk──▶ none
///     arriving one  none ──offered──▶ receiving ──whole──▶ loading ──read back──▶ loaded ──installed──▶ none
///                                     └─cut─▶ waits to be offered again, and resumes where it stopped
///     the log key   none ──added──▶ rotating ──old segments and old snapshots gone──▶ sweeping ──swept──▶ none
///                                   ⟲ the log is asked at each tick; one snapshot, once it would cover the old segments
///
/// Consensus issues batches; those still waiting are written as one, without the entries that later ones undo. A local
/// snapshot's mark joins the same queue, so that it can't overtake entries that it doesn't cover; waiting entries that
/// it does cover no longer need to be written.
///
/// There is one rule for files: **a snapshot's file is removed only when the log on disk names a newer snapshot that
/// was read back** (L5), and never while it has readers. Only a rotation of the log key also removes snapshots that the
/// log will never name. Drivers only act: every decision about files is made here.
package struct Persistence: Sendable {
    package enum Event: Sendable {
        /// Consensus wants this batch on disk, after all earlier ones.
        case issued(Consensus.Batch)
        /// The write in progress is on disk.
        case written
        /// The write was refused for lack of space, and none of it is on disk.
        case refused
        /// The store has applied through the index: `bytes` of entries since the last report, giving a state of
        /// `weight`.
        case applied(Index, bytes: Int, weight: Int)
        /// The local snapshot is on disk and was read back.
        case taken(LogMark)
        /// The snapshot failed: there is no space, its entry is no longer in memory, or it did not read back intact.
        case notTaken
        /// A leader offers a snapshot; `offer` numbers it.
        case offered(SnapshotMark, offer: UInt64, from: MemberID, term: Term)
        /// A portion of the offered snapshot arrived: `count` bytes at `offset`.
        case portion(offer: UInt64, offset: UInt64, count: Int, isLast: Bool)
        /// The received snapshot is on disk, was read back, and is loaded.
        case loaded(LogMark)
        /// The received data is not a valid snapshot, or there is no space for it.
        case notLoaded
        /// The snapshot's sender, or the channel to it, is gone.
        case cut(offer: UInt64)
        /// The newest snapshot could not be copied: there was no space, or the disk failed.
        case notCopied
        /// The newest snapshot can no longer be read, so it can't be sent to other members.
        case unreadable(LogMark)
        /// The scrub has ended; if it found damage, it reported `unreadable` first.
        case scrubbed(LogMark)
        /// A reader begins, or finishes, reading the snapshot's file.
        case reading(LogMark)
        case read(LogMark)
        /// A new log key seals the snapshots that are begun from now on; the store is at the index.
        case keyAdded(at: Index)
        /// The log has the new key, and reports what still needs an older one.
        case logRotated(LogWriter.KeyProgress)
        /// The log has no space to leave its old segment.
        case logNotRotated
        /// The sweep of the snapshots' folder has ended; `isClean`: without an error.
        case swept(isClean: Bool)
        /// `Persistence.tickTimers` has passed.
        case tick
        /// The member is shutting down cleanly.
        case closing
    }

    package enum Effect: Equatable, Sendable {
        /// Appends the batch to the log, synchronises it, recycles what it covers, and reports `written` or `refused`.
        case write(LogBatch)
        /// Records in the tail how far the log is durable, and synchronises the tail.
        case syncTail
        /// All of the batch is durable: its messages go out, and consensus is notified.
        case stored(Consensus.Batch)
        /// The term's hard state is durable, though earlier entries are not: these messages may now be sent.
        case promised(Term, [RaftMessage])
        /// Whether the disk has space for entries.
        case room(Bool)
        /// Saves the store as it is now, and reports `taken` or `notTaken`.
        case take
        /// The log in memory may be compacted through this index.
        case compact(Index)
        /// Removes these snapshot files.
        case remove([String])
        /// Makes a second copy of this snapshot's file.
        case copy(String)
        /// Reads the snapshot to its end, and reports `scrubbed`. Damage found while the state is in memory costs
        /// nothing.
        case scrub(LogMark)
        /// Removes unfinished files and copies, to free space.
        case makeRoom
        /// Tells the offer's sender to continue from the offset; `isNew`: no part of the snapshot was here yet.
        case accept(offer: UInt64, offset: UInt64, isNew: Bool)
        /// The final answer to the offer's sender: the snapshot is here, is not needed, or can't be accepted now.
        case answer(offer: UInt64, isSettled: Bool)
        /// Appends the portion that was just reported.
        case append
        /// Discards the part of a snapshot received so far.
        case discard
        /// A leader's snapshot has arrived in full: consensus decides whether to install it.
        case received(SnapshotMark, from: MemberID, term: Term)
        /// Whether a snapshot is arriving: no candidacy meanwhile.
        case receiving(Bool)
        /// Moves the log to the new key as far as is possible now, and reports `logRotated` or `logNotRotated`.
        case rotateLog
        /// Removes all other files of snapshots that lack the new key, synchronises the folder, and reports `swept`.
        case sweepSnapshots(keeping: [String])
        /// No file needs an older log key any more (L8).
        case keyRotated
    }

    /// How often `tick` comes.
    package static let tick = Duration.milliseconds(50)

    // The log.

    /// The batches that are issued and not yet durable, in order.
    var waiting: [Consensus.Batch] = []
    var out: Writing?
    package internal(set) var isFull = false
    var ticksFull = 0
    /// The writes that were tried again since the disk became full.
    var triesWhileFull = 0
    var tailSchedule = TailSchedule()

    // Snapshots.

    /// The newest snapshot that the log on disk names.
    package internal(set) var named: LogMark?
    var own = Own.none
    var incomingSnapshot: IncomingSnapshot?
    /// The received snapshot that consensus has installed; the log names it once the installing batch is written.
    var installing: LogMark?
    /// The complete snapshot files, each with its number of readers.
    var files: [File]
    /// The snapshots that a start after damage has kept, until the member has its entries back.
    var leftovers: [String]
    var load = WriteLoad()
    /// Bytes of the entries applied since the last local snapshot began, or since the start.
    var appliedBytes = 0
    /// The average size of the entries before the last local snapshot.
    var entryBytes = 1
    var applied: Index
    /// The size of the state, in bytes.
    var weight = 0
    /// The file ID of a snapshot that can't be read: the next one is due even if nothing has changed.
    var spoilt = Bytes()
    /// Ticks until a failed snapshot is retried.
    var pause = 0
    /// Local snapshots that failed since one was last named; until one is named, the next stays due.
    var failures = 0
    /// Ticks since the newest snapshot was last read to its end; `nil`: a scrub is in progress.
    var ticksUnscrubbed: Int? = 0
    /// Ticks until a leader's snapshot is accepted again.
    var refusal = 0
    /// The file ID of the snapshot that was last copied.
    var copied = Bytes()
    /// Ticks until a copy may be made again.
    var copyPause = 0
    /// Whether this member is the only voter, with no peer to recover lost data from.
    package var isAlone = false

    /// The rotation of the log key that is in progress.
    var rotation: Rotation?

    /// The number of entries after which a snapshot is due; set from the cluster's spec.
    package var snapshotEntries: UInt64 = 10_000

    /// The write in progress.
    enum Writing {
        /// This many waiting batches, and perhaps a mark.
        case batches(Int, mark: LogMark?)
        /// The waiting hard state and mark, written ahead of the entries; `of` counts the batches waiting at that time.
        case ahead(HardState?, of: Int, mark: LogMark?)
    }

    /// A local snapshot, from its beginning until the log names it. There is at most one at a time.
    enum Own {
        case none
        case taking
        case taken(LogMark)
    }

    /// The schedule for the tail, which records outside the log how far the log is durable.
    struct TailSchedule {
        /// Whether anything was written since the tail was last synchronised.
        var isDue = false
        /// Ticks since the tail was last synchronised, and since the log was last busy.
        var age = 0
        var idle = 0
    }

    /// A snapshot that a leader sends.
    struct IncomingSnapshot {
        enum Stage { case receiving, loading, loaded(LogMark) }
        var mark: SnapshotMark
        var from: MemberID
        var term: Term
        /// The offer that delivers the snapshot; `nil`: the transfer was cut, and waits for a new offer.
        var offer: UInt64?
        var offset: UInt64 = 0
        var stage = Stage.receiving
        /// Whether the transfer began before the log key was rotated.
        var isOld = false

        /// Whether the snapshot is neither being received nor being loaded.
        var isEnded: Bool {
            if case .loading = stage { return false }
            return offer == nil
        }
    }

    /// A snapshot that is whole on disk.
    struct File {
        var name: String
        var index: Index
        var readers = 0
        /// Whether the file was begun before the log key was rotated.
        var isOld: Bool

        init(_ mark: LogMark, isOld: Bool = false) {
            self.isOld = isOld
            name = SnapshotFile.name(mark)
            index = mark.index
        }
    }

    /// - Parameters:
    ///   - named: the snapshot that the recovered log names; the store was loaded from it.
    ///   - leftovers: the other snapshots that a start after damage has kept.
    package init(named: LogMark?, leftovers: [String] = []) {
        self.named = named
        self.leftovers = leftovers
        applied = named?.index ?? .zero
        files = named.map { [File($0)] } ?? []
    }

    /// The mark of the snapshot that is arriving.
    package var arriving: SnapshotMark? { incomingSnapshot?.mark }

    /// Takes one event and appends to `effects` the actions that the driver must carry out, in order.
    package mutating func step(_ event: Event, _ effects: inout [Effect]) {
        switch event {
        case .issued(let batch): batchIssued(batch, &effects)
        case .written: writeCompleted(&effects)
        case .refused: writeRefused(&effects)
        case .applied(let index, let bytes, let weight): entriesApplied(index, bytes, weight, &effects)
        case .taken(let mark): snapshotTaken(mark, &effects)
        case .notTaken: snapshotFailed()
        case .notCopied:
            copied = Bytes()
            copyPause = Self.ticksAfterFailure
        case .offered(let mark, let offer, let from, let term): snapshotOffered(mark, offer, from, term, &effects)
        case .portion(let offer, let offset, let count, let isLast):
            portionReceived(offer, offset, count, isLast, &effects)
        case .loaded(let mark): snapshotLoaded(mark, &effects)
        case .notLoaded: snapshotNotLoaded(&effects)
        case .cut(let offer): transferInterrupted(offer, &effects)
        case .unreadable(let mark):
            // A late report about an older snapshot must not hide that the newest is unreadable too.
            guard mark.file == named?.file else { return }
            spoilt = mark.file
            takeSnapshotIfDue(&effects)
        case .scrubbed(let mark):
            ticksUnscrubbed = 0
            // A lone member's second copy may have been removed since. One that is still there is not written again.
            copied = Bytes()
            step(.read(mark), &effects)
        case .reading(let mark): changeReaders(mark, by: 1)
        case .read(let mark):
            changeReaders(mark, by: -1)
            removeOldSnapshots(&effects)
        case .keyAdded(let index): beginRotation(at: index)
        case .logRotated(let progress): logRotated(progress)
        case .logNotRotated: logRotated(nil)
        case .swept(let isClean): snapshotsSwept(isClean: isClean, &effects)
        case .tick: tickTimers(&effects)
        case .closing: if tailSchedule.isDue { effects.append(.syncTail) }
        }
        advanceRotation(&effects)
    }

    /// Checks the invariants that hold between two steps.
    package func checkInvariants() {
        if let named {
            let name = SnapshotFile.name(named)
            precondition(files.contains { $0.name == name }, "L5: the snapshot of \(named.index) is gone")
        }
        for file in files { precondition(file.readers >= 0, "L5: \(file.name) has \(file.readers) readers") }
        precondition(rotation != nil || !files.contains(where: \.isOld), "L8: a snapshot has outlived its key")
    }
}
