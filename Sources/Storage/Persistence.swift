import Bytes
import Model
import Raft
import Segments

/// The life of one member's log and snapshots: what is durable, what waits, which files exist and which may go.
///
///     the log       free ◀──stored── full            full: entries are refused; hard states and marks still pass
///                     └───refused─────▶
///     own snapshot  none ──due──▶ taking ──written, read back──▶ taken ──named by the log on disk──▶ none
///     arriving one  none ──offered──▶ receiving ──whole──▶ loading ──read back──▶ loaded ──installed──▶ none
///                                     └─cut─▶ waits to be offered again, and goes on where it was
///
/// Consensus issues batches; what of them is still waiting is written as one, without what later ones undo. The mark of
/// an own snapshot takes the same queue, so that it can't pass entries which it doesn't cover; those that it covers and
/// that still wait need not be written any more.
///
/// There is one rule for files: **a snapshot's file goes only when the log on disk names a newer snapshot that was read
/// back** (L5), and never while somebody reads it. Drivers only act: every decision about files is here.
package struct Persistence: Sendable {
    package enum Event: Sendable {
        /// Consensus wants this on disk, after all that it issued before.
        case issued(Consensus.Batch)
        /// The write that was out is on disk.
        case written
        /// It was refused for want of space, and nothing of it is on disk.
        case refused
        /// The store has applied all through the index: `bytes` of entries since it last said so, to a state of `weight`.
        case applied(Index, bytes: Int, weight: Int)
        /// The own snapshot is on disk and was read back.
        case taken(LogMark)
        /// It could not be taken: there is no space, its entry has left the memory, or the disk keeps something else.
        case notTaken
        /// A leader offers a snapshot; `offer` numbers it.
        case offered(SnapshotMark, offer: UInt64, from: MemberID, term: Term)
        /// A portion of it came: `count` bytes at `offset`.
        case portion(offer: UInt64, offset: UInt64, count: Int, isLast: Bool)
        /// The one that came is on disk, was read back, and is loaded.
        case loaded(LogMark)
        /// It is no snapshot, or there is no space for it.
        case notLoaded
        /// Its sender, or the way to it, is gone.
        case cut(offer: UInt64)
        /// The newest snapshot has no second file yet: there was no space, or the disk failed.
        case notCopied
        /// The newest snapshot can't be read any more: others can't be sent it.
        case unreadable(LogMark)
        /// The scrub has ended; if it found damage, it said `unreadable` before.
        case scrubbed(LogMark)
        /// Somebody begins, or ends, to read the file.
        case reading(LogMark)
        case read(LogMark)
        /// `Persistence.tick` has passed.
        case tick
        /// The member ends in good order.
        case closing
    }

    package enum Effect: Equatable, Sendable {
        /// Appends the batch to the log, synchronises it, recycles what it covers, and reports `written` or `refused`.
        case write(LogBatch)
        /// Notes beside the log how far it is durable, and synchronises that.
        case witness
        /// All of the batch is durable: its messages go out, and consensus is told.
        case stored(Consensus.Batch)
        /// The hard state of the term is durable though entries before it are not: these messages wait for no more.
        case promised(Term, [RaftMessage])
        /// Whether the disk has space for entries.
        case room(Bool)
        /// Saves the store as it is now, and reports `taken` or `notTaken`.
        case take
        /// The log in memory may begin behind this index.
        case compact(Index)
        /// Removes these files of snapshots.
        case remove([String])
        /// Makes the second file of this snapshot.
        case copy(String)
        /// Reads the snapshot to its end, and reports `scrubbed`. Damage that is found while the state is in memory costs nothing.
        case scrub(LogMark)
        /// Removes what is unfinished or there twice, so that there is space.
        case makeRoom
        /// The sender of the offer is to go on from the offset; `isNew`: nothing of the snapshot was here.
        case accept(offer: UInt64, offset: UInt64, isNew: Bool)
        /// What the offer's sender is told in the end: the snapshot is here, is not needed, or can't be taken now.
        case answer(offer: UInt64, isSettled: Bool)
        /// Takes in the portion that was just reported.
        case append
        /// Forgets what came of a snapshot so far.
        case discard
        /// A leader's snapshot is here as a whole: consensus decides.
        case received(SnapshotMark, from: MemberID, term: Term)
        /// Whether one is arriving: no candidacy meanwhile.
        case receiving(Bool)
    }

    /// How often `tick` comes.
    package static let tick = Duration.milliseconds(50)

    // The log.

    /// Issued and not yet durable, in order.
    var waiting: [Consensus.Batch] = []
    var out: Writing?
    package internal(set) var isFull = false
    var ticksFull = 0
    var witness = Witness()

    // Snapshots.

    /// The newest that the log on disk names.
    package internal(set) var named: LogMark?
    var own = Own.none
    var arrival: Arrival?
    /// The one that came and that consensus has put in the place of its log; named with the batch that says so.
    var installing: LogMark?
    /// Files that are whole, with how many read each.
    var files: [File]
    /// Bytes of the entries applied since the last own snapshot began, or since the start.
    var appliedBytes = 0
    var applied: Index
    /// What the state takes.
    var weight = 0
    /// The snapshot with this file ID can't be read: the next one is due whatever has changed.
    var spoilt = Bytes()
    /// Ticks until a snapshot that did not succeed is tried again.
    var pause = 0
    /// Own snapshots that failed since one was last named; until then the next one stays due.
    var failures = 0
    /// Ticks since the newest snapshot was last read to its end; `nil`: that is being done.
    var ticksUnscrubbed: Int? = 0
    /// Ticks until a leader's snapshot is taken in again.
    var refusal = 0
    /// The file ID of the snapshot that was last given a second file.
    var copied = Bytes()
    /// Ticks until there may be one again.
    var copyPause = 0
    /// Whether this member alone votes: nobody could send it what its disk loses.
    package var isAlone = false

    /// A snapshot is due after so many entries; the cluster's spec says.
    package var snapshotEntries: UInt64 = 10_000

    /// What is being written.
    enum Writing {
        /// So many of what waits, and perhaps a mark.
        case batches(Int, mark: LogMark?)
        /// Hard state and mark of what waits, ahead of its entries; so many batches were issued by then.
        case ahead(HardState?, of: Int, mark: LogMark?)
    }

    /// An own snapshot, from its beginning until the log names it. There is never a second one.
    enum Own {
        case none
        case taking
        case taken(LogMark)
    }

    /// What tells, beside the log itself, how far it is durable.
    struct Witness {
        /// Something was written since the last one.
        var isDue = false
        /// Ticks since then, and since the log was last busy.
        var age = 0
        var idle = 0
    }

    /// A snapshot that a leader sends.
    struct Arrival {
        enum Stage { case receiving, loading, loaded(LogMark) }
        var mark: SnapshotMark
        var from: MemberID
        var term: Term
        /// The offer that brings it; `nil`: it was cut, and waits to be offered again.
        var offer: UInt64?
        var offset: UInt64 = 0
        var stage = Stage.receiving

        /// Nobody works on it.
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

        init(_ mark: LogMark) {
            name = SnapshotFile.name(mark)
            index = mark.index
        }
    }

    /// - Parameter named: the snapshot that the recovered log names; the store was loaded from it.
    package init(named: LogMark?) {
        self.named = named
        applied = named?.index ?? .zero
        files = named.map { [File($0)] } ?? []
    }

    /// The place of the snapshot that is arriving.
    package var arriving: SnapshotMark? { arrival?.mark }

    /// Takes one event and adds to `effects` what the driver must do, in order.
    package mutating func step(_ event: Event, _ effects: inout [Effect]) {
        switch event {
        case .issued(let batch): issued(batch, &effects)
        case .written: written(&effects)
        case .refused: refused(&effects)
        case .applied(let index, let bytes, let weight): applied(index, bytes, weight, &effects)
        case .taken(let mark): taken(mark, &effects)
        case .notTaken: notTaken()
        case .notCopied: (copied, copyPause) = (Bytes(), Self.ticksAfterFailure)
        case .offered(let mark, let offer, let from, let term): offered(mark, offer, from, term, &effects)
        case .portion(let offer, let offset, let count, let isLast):
            portion(offer, offset, count, isLast, &effects)
        case .loaded(let mark): loaded(mark, &effects)
        case .notLoaded: notLoaded(&effects)
        case .cut(let offer): cut(offer, &effects)
        case .unreadable(let mark):
            // Late word of an older one must not hide that the newest is unreadable too.
            guard mark.file == named?.file else { return }
            spoilt = mark.file
            takeIfDue(&effects)
        case .scrubbed(let mark):
            ticksUnscrubbed = 0
            step(.read(mark), &effects)
        case .reading(let mark): read(mark, by: 1)
        case .read(let mark):
            read(mark, by: -1)
            tidy(&effects)
        case .tick: tick(&effects)
        case .closing: if witness.isDue { effects.append(.witness) }
        }
    }

    /// What must be true between two steps.
    package func checkInvariants() {
        if let named {
            let name = SnapshotFile.name(named)
            precondition(files.contains { $0.name == name }, "L5: the snapshot of \(named.index) is gone")
        }
        for file in files { precondition(file.readers >= 0, "L5: \(file.readers) read \(file.name)") }
    }
}
