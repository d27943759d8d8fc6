import Bytes
import Model
import RaftLog
import Testing
import Wire

@testable import Raft
@testable import Storage

/// A member's storage, with the test playing consensus and disk: it delivers events and inspects the effects.
private struct Bench {
    var core = Persistence(named: nil)
    private var batches: UInt64 = 0

    mutating func step(_ event: Persistence.Event) -> [Persistence.Effect] {
        var effects: [Persistence.Effect] = []
        core.step(event, &effects)
        core.checkInvariants()
        return effects
    }

    static func entries(_ range: ClosedRange<UInt64>, term: UInt64 = 1) -> [Entry] {
        range.map { Entry(term: Term(term), index: Index($0), kind: .command, body: Bytes([1])) }
    }

    static func mark(_ index: UInt64, term: UInt64 = 1, file: UInt8 = 0) -> LogMark {
        LogMark {
            $0.index = Index(index)
            $0.term = Term(term)
            $0.file = Bytes([UInt8](repeating: file == 0 ? UInt8(index) : file, count: 16))
            $0.configuration = Configuration(voters: [MemberID(1)])
        }
    }

    mutating func batch(
        _ range: ClosedRange<UInt64>? = nil, term: UInt64 = 1, after cut: UInt64? = nil, state: HardState? = nil,
        messages: [RaftMessage] = []
    ) -> Consensus.Batch {
        batches += 1
        return Consensus.Batch(
            id: batches, hardState: state, snapshot: nil, truncateAfter: cut.map { Index($0) },
            entries: range.map { Self.entries($0, term: term) } ?? [], messages: messages)
    }

    /// Stores and applies all entries through `last`.
    mutating func store(through last: UInt64) {
        _ = step(.issued(batch(1...last)))
        _ = step(.written)
        _ = step(.applied(Index(last), bytes: 1000, weight: 10))
    }

    static func message(_ kind: RaftMessageKind) -> RaftMessage {
        RaftMessage {
            $0.kind = kind
            $0.from = MemberID(1)
            $0.to = MemberID(2)
            $0.term = Term(7)
        }
    }
}

extension [Persistence.Effect] {
    fileprivate var written: LogBatchView? {
        for case .write(let batch) in self { return LogBatchView(batch) }
        return nil
    }

    fileprivate var removed: [String] {
        flatMap { effect -> [String] in
            if case .remove(let names) = effect { return names }
            return []
        }
    }

    fileprivate var storedBatches: [UInt64] {
        compactMap { effect in
            if case .stored(let batch) = effect { return batch.id }
            return nil
        }
    }
}

/// The content of a write, as numbers.
private struct LogBatchView: Equatable {
    var term: UInt64?
    var cut: UInt64?
    var entries: [UInt64]
    var mark: UInt64?
    var resets = false

    init(_ batch: LogBatch) {
        term = batch.hardState?.term.rawValue
        cut = batch.truncateAfter?.rawValue
        entries = batch.entries.map(\.index.rawValue)
        mark = batch.snapshot?.index.rawValue
        resets = batch.snapshot?.reset ?? false
    }

    init(term: UInt64? = nil, cut: UInt64? = nil, entries: [UInt64] = [], mark: UInt64? = nil, resets: Bool = false) {
        self.term = term
        self.cut = cut
        self.entries = entries
        self.mark = mark
        self.resets = resets
    }
}

@Suite struct PersistenceTests {
    // MARK: - The log

    @Test func `batches that queue while the disk is busy become one write, without truncated entries`() {
        var bench = Bench()
        #expect(bench.step(.issued(bench.batch(1...2))).written == LogBatchView(entries: [1, 2]))
        #expect(bench.step(.issued(bench.batch(3...6))).isEmpty)
        #expect(bench.step(.issued(bench.batch(4...5, term: 2, after: 3, state: HardState(term: Term(2))))).isEmpty)
        let effects = bench.step(.written)
        #expect(effects.storedBatches == [1])
        #expect(effects.written == LogBatchView(term: 2, cut: 3, entries: [3, 4, 5]))
        #expect(bench.step(.written).storedBatches == [2, 3])
    }

    @Test func `a batch with only messages completes with the writes issued before it`() {
        var bench = Bench()
        #expect(bench.step(.issued(bench.batch(messages: [Bench.message(.appendResponse)]))).storedBatches == [1])
        _ = bench.step(.issued(bench.batch(1...1)))
        #expect(bench.step(.issued(bench.batch(messages: [Bench.message(.appendResponse)]))).isEmpty)
        #expect(bench.step(.written).storedBatches == [2, 3])
    }

    @Test func `on a full disk a vote overtakes the refused entries`() {
        var bench = Bench()
        _ = bench.step(.issued(bench.batch(1...5, messages: [Bench.message(.appendResponse)])))
        #expect(bench.step(.refused) == [.room(false), .makeRoom])
        let vote = Bench.message(.voteResponse)
        let state = HardState(term: Term(7), vote: MemberID(2))
        #expect(bench.step(.issued(bench.batch(state: state, messages: [vote]))).written == LogBatchView(term: 7))
        #expect(bench.step(.written) == [.promised(Term(7), [vote])])
        // Once there is space, the entries are written in order and the acknowledgement follows.
        var effects: [Persistence.Effect] = []
        while effects.written == nil { effects = bench.step(.tick) }
        #expect(effects.written == LogBatchView(entries: [1, 2, 3, 4, 5]))
        let last = bench.step(.written)
        #expect(last.first == .room(true) && last.storedBatches == [1, 2])
    }

    @Test func `entries truncated while they waited are not written after a snapshot`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        _ = bench.step(.issued(bench.batch(6...10)))
        _ = bench.step(.refused)
        _ = bench.step(.issued(bench.batch(8...8, term: 2, after: 7)))
        _ = bench.step(.applied(Index(8), bytes: 100, weight: 10))
        var effects = bench.step(.taken(Bench.mark(8, term: 2)))
        for _ in 0..<100 where effects.written == nil { effects = bench.step(.tick) }
        #expect(effects.written == LogBatchView(mark: 8, resets: true))
        #expect(bench.step(.written).written?.entries ?? [] == [])
    }

    @Test func `a hard state that was written ahead is not followed by an older one`() {
        var bench = Bench()
        _ = bench.step(.issued(bench.batch(1...5, state: HardState(term: Term(1)))))
        _ = bench.step(.issued(bench.batch(6...6, term: 2, state: HardState(term: Term(2)))))
        _ = bench.step(.refused)
        #expect(bench.core.isFull)
        _ = bench.step(.written)
        var effects: [Persistence.Effect] = []
        while effects.written == nil { effects = bench.step(.tick) }
        #expect(effects.written == LogBatchView(entries: [1, 2, 3, 4, 5, 6]))
    }

    // MARK: - Local snapshots

    @Test func `many small entries call for a snapshot of a heavy state`() {
        var bench = Bench()
        bench.core.snapshotEntries = 10
        #expect(!bench.step(.applied(Index(8191), bytes: 100, weight: Persistence.heavyBytes)).contains(.take))
        #expect(bench.step(.applied(Index(8192), bytes: 100, weight: Persistence.heavyBytes)).contains(.take))
    }

    @Test func `a heavy state waits for four times the entries`() {
        var bench = Bench()
        let weight = Persistence.heavyBytes
        bench.core.snapshotEntries = 10
        _ = bench.step(.issued(bench.batch(1...40)))
        _ = bench.step(.written)
        #expect(!bench.step(.applied(Index(39), bytes: weight, weight: weight)).contains(.take))
        #expect(bench.step(.applied(Index(40), bytes: 100, weight: weight)).contains(.take))
    }

    @Test(arguments: [(0, true), (10, true), (11, false)])
    func `a heavy state waits for only a quarter of those entries once writes are few`(each: UInt64, isTaken: Bool) {
        var bench = Bench()
        bench.core.snapshotEntries = 10
        func effectsOfTick(_ number: Int) -> [Persistence.Effect] {
            let index = Index(2048 + UInt64(number) * each)
            return bench.step(.applied(index, bytes: 100, weight: Persistence.heavyBytes)) + bench.step(.tick)
        }
        #expect(!(0..<WriteLoad.ticksUntilQuiet).flatMap(effectsOfTick).contains(.take))
        #expect(effectsOfTick(WriteLoad.ticksUntilQuiet).contains(.take) == isTaken)
    }

    @Test func `a quiet member does not rewrite a heavy state for a few entries`() {
        var bench = Bench()
        bench.core.snapshotEntries = 10
        _ = bench.step(.applied(Index(2047), bytes: 100, weight: Persistence.heavyBytes))
        #expect(!(0..<2 * WriteLoad.ticksUntilQuiet).flatMap { _ in bench.step(.tick) }.contains(.take))
    }

    @Test func `there is never a second snapshot before the log on disk names the first`() {
        var bench = Bench()
        bench.core.snapshotEntries = 10
        _ = bench.step(.issued(bench.batch(1...20)))
        _ = bench.step(.written)
        #expect(bench.step(.applied(Index(20), bytes: 100, weight: 10)).contains(.take))
        _ = bench.step(.issued(bench.batch(21...40)))
        #expect(!bench.step(.applied(Index(40), bytes: 100, weight: 10)).contains(.take))
        // The disk is busy: the mark waits for its turn, and so does the next snapshot.
        #expect(bench.step(.taken(Bench.mark(20))).isEmpty)
        #expect(!bench.step(.applied(Index(41), bytes: 100, weight: 10)).contains(.take))
        #expect(bench.step(.written).written == LogBatchView(mark: 20))
        #expect(!bench.step(.applied(Index(42), bytes: 100, weight: 10)).contains(.take))
        _ = bench.step(.written)
        #expect(bench.core.named == Bench.mark(20))
        #expect(bench.step(.applied(Index(43), bytes: 100, weight: 10)).contains(.take))
    }

    @Test func `a lone member keeps a copy of its newest snapshot`() {
        var bench = Bench()
        func copies() -> Int {
            (0..<3).flatMap { _ in bench.step(.tick) }.count { if case .copy = $0 { true } else { false } }
        }
        bench.core.snapshotEntries = 1
        bench.core.isAlone = true
        bench.store(through: 5)
        #expect(copies() == 0)
        // This snapshot was taken while the member had peers.
        bench.core.isAlone = false
        var mark = Bench.mark(5)
        mark.configuration = Configuration(voters: (1...3).map { MemberID($0) })
        _ = bench.step(.taken(mark))
        _ = bench.step(.written)
        #expect(copies() == 0)
        bench.core.isAlone = true
        #expect(copies() == 1)
        // The copy may have been removed, so each scrub asks for it again.
        _ = bench.step(.reading(mark))
        _ = bench.step(.scrubbed(mark))
        #expect(copies() == 1)
        // A copy that failed is retried after a while.
        _ = bench.step(.notCopied)
        #expect(copies() == 0)
        for _ in 0..<Persistence.ticksAfterFailure { _ = bench.step(.tick) }
        #expect(bench.core.copied == mark.file)
        // On a full disk the copy is removed, and made again only after a while.
        _ = bench.step(.issued(bench.batch(6...6)))
        _ = bench.step(.refused)
        var effects: [Persistence.Effect] = []
        while effects.written == nil { effects = bench.step(.tick) }
        _ = bench.step(.written)
        #expect(copies() == 0)
        for _ in 0..<Persistence.ticksAfterFailure { _ = bench.step(.tick) }
        #expect(bench.core.copied == mark.file)
    }

    @Test func `a few large entries are enough for a snapshot, unless the state is larger`() {
        let large = Persistence.largeBytes
        for (weight, isDue) in [(10, true), (large + 2000, false)] {
            var bench = Bench()
            bench.store(through: 5)
            #expect(!bench.step(.applied(Index(6), bytes: large - 1001, weight: weight)).contains(.take))
            #expect(bench.step(.applied(Index(7), bytes: 1, weight: weight)).contains(.take) == isDue)
        }
    }

    @Test func `a snapshot file is removed only when the log on disk names a newer one and it has no readers`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        #expect(bench.step(.taken(Bench.mark(5))).written == LogBatchView(mark: 5))
        #expect(bench.step(.written).removed.isEmpty)
        _ = bench.step(.reading(Bench.mark(5)))
        _ = bench.step(.issued(bench.batch(6...9)))
        _ = bench.step(.written)
        #expect(bench.step(.applied(Index(9), bytes: 100, weight: 10)).contains(.take))
        #expect(bench.step(.taken(Bench.mark(9))).removed.isEmpty)
        #expect(bench.step(.written).removed.isEmpty)
        #expect(bench.step(.read(Bench.mark(5))).removed == [SnapshotFile.name(Bench.mark(5))])
    }

    @Test func `waiting entries that a snapshot covers are not written after it`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        _ = bench.step(.issued(bench.batch(1...5)))
        _ = bench.step(.written)
        _ = bench.step(.issued(bench.batch(6...10)))
        _ = bench.step(.refused)
        // The other members committed these entries, so they are applied here although this disk has no space for them.
        #expect(bench.step(.applied(Index(8), bytes: 100, weight: 10)).contains(.take))
        #expect(bench.step(.taken(Bench.mark(8))).written == LogBatchView(mark: 8, resets: true))
        // The snapshot's mark frees segments, so the remaining entries are tried at once.
        #expect(bench.step(.written).written == LogBatchView(entries: [9, 10]))
        #expect(bench.step(.written).storedBatches == [2])
    }

    // MARK: - A leader's snapshot

    private static func arrive(_ bench: inout Bench, _ index: UInt64, offer: UInt64 = 1) -> [Persistence.Effect] {
        let mark = SnapshotMark(index: Index(index), term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
        return bench.step(.offered(mark, offer: offer, from: MemberID(2), term: Term(3)))
    }

    @Test func `an interrupted snapshot transfer resumes where it stopped`() {
        var bench = Bench()
        #expect(Self.arrive(&bench, 50) == [.receiving(true), .accept(offer: 1, offset: 0, isNew: true)])
        #expect(bench.step(.portion(offer: 1, offset: 0, count: 100, isLast: false)) == [.append])
        #expect(bench.step(.cut(offer: 1)) == [.receiving(false)])
        #expect(
            Self.arrive(&bench, 50, offer: 2) == [.receiving(true), .accept(offer: 2, offset: 100, isNew: false)])
        #expect(bench.step(.portion(offer: 1, offset: 100, count: 9, isLast: false)).isEmpty)
        #expect(bench.step(.portion(offer: 2, offset: 100, count: 0, isLast: true)) == [.append])
    }

    @Test func `a snapshot whose sender fell silent does not block a local snapshot`() {
        var bench = Bench()
        bench.core.snapshotEntries = 10
        _ = Self.arrive(&bench, 50)
        _ = bench.step(.issued(bench.batch(1...60)))
        _ = bench.step(.written)
        #expect(
            bench.step(.applied(Index(60), bytes: 100, weight: 10))
                == [.answer(offer: 1, isSettled: true), .receiving(false), .discard, .take])
    }

    @Test func `a newer offer does not replace a snapshot that is being loaded`() {
        var bench = Bench()
        _ = Self.arrive(&bench, 50)
        _ = bench.step(.portion(offer: 1, offset: 0, count: 0, isLast: true))
        #expect(Self.arrive(&bench, 60, offer: 2) == [.answer(offer: 2, isSettled: false)])
        let effects = bench.step(.loaded(Bench.mark(50)))
        #expect(effects.first == .answer(offer: 1, isSettled: true))
        #expect(effects.count == 3)
    }

    @Test func `after a leader's snapshot fails to load, further offers are refused for a while`() {
        var bench = Bench()
        _ = Self.arrive(&bench, 50)
        #expect(bench.step(.notLoaded) == [.answer(offer: 1, isSettled: false), .discard, .receiving(false)])
        #expect(Self.arrive(&bench, 50, offer: 2) == [.answer(offer: 2, isSettled: false)])
        for _ in 0..<Persistence.ticksAfterLoss { _ = bench.step(.tick) }
        #expect(Self.arrive(&bench, 50, offer: 3).contains(.accept(offer: 3, offset: 0, isNew: true)))
    }

    @Test func `the old snapshot stays until the log names the one that was installed`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        _ = bench.step(.taken(Bench.mark(5)))
        _ = bench.step(.written)
        _ = Self.arrive(&bench, 50)
        _ = bench.step(.portion(offer: 1, offset: 0, count: 0, isLast: true))
        #expect(bench.step(.loaded(Bench.mark(50))).removed.isEmpty)
        var batch = bench.batch()
        batch.snapshot = SnapshotMark(
            index: Index(50), term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
        let effects = bench.step(.issued(batch))
        #expect(effects.written == LogBatchView(mark: 50) && effects.removed.isEmpty)
        #expect(bench.step(.written).removed == [SnapshotFile.name(Bench.mark(5))])
    }

    @Test func `a snapshot that the member has already applied is not sent to it`() {
        var bench = Bench()
        bench.core.snapshotEntries = 100
        bench.store(through: 50)
        #expect(Self.arrive(&bench, 50) == [.answer(offer: 1, isSettled: true)])
    }

    @Test func `entries that a leader's snapshot makes void are not written first, however large they are`() {
        var bench = Bench()
        for index in 1...3 as ClosedRange<UInt64> {
            var batch = bench.batch()
            batch.entries = [
                Entry(
                    term: Term(1), index: Index(index), kind: .command,
                    sealed: Bytes([UInt8](repeating: 0, count: Persistence.writeBytes * 2 / 3)))
            ]
            _ = bench.step(.issued(batch))
        }
        _ = bench.step(.refused)
        _ = Self.arrive(&bench, 50)
        _ = bench.step(.portion(offer: 1, offset: 0, count: 0, isLast: true))
        _ = bench.step(.loaded(Bench.mark(50)))
        var batch = bench.batch()
        batch.snapshot = SnapshotMark(
            index: Index(50), term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
        #expect(bench.step(.issued(batch)).written == LogBatchView(mark: 50))
        // If there is no room even for the snapshot's mark, the mark is retried after a while.
        #expect(bench.step(.refused).written == nil)
        var effects: [Persistence.Effect] = []
        for _ in 0..<100 where effects.written == nil { effects = bench.step(.tick) }
        #expect(effects.written == LogBatchView(mark: 50))
        #expect(bench.step(.written).storedBatches == [1, 2, 3, 4])
        #expect(!bench.core.isFull)
    }

    // MARK: - Recovering from failures

    @Test func `a full disk is retried even if only a mark waits`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        #expect(bench.step(.taken(Bench.mark(5))).written == LogBatchView(mark: 5))
        #expect(bench.step(.refused).contains(.room(false)))
        _ = bench.step(.refused)
        var effects: [Persistence.Effect] = []
        for _ in 0..<100 where effects.written == nil { effects = bench.step(.tick) }
        #expect(effects.written == LogBatchView(mark: 5))
        #expect(bench.step(.written).contains(.room(true)))
    }

    @Test func `an unreadable snapshot is replaced at once`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        _ = bench.step(.taken(Bench.mark(5)))
        _ = bench.step(.written)
        bench.core.snapshotEntries = 10_000
        #expect(bench.step(.unreadable(Bench.mark(5))) == [.take])
        let retaken = Bench.mark(5, file: 9)
        #expect(bench.step(.taken(retaken)).written == LogBatchView(mark: 5))
        #expect(bench.step(.written).removed == [SnapshotFile.name(Bench.mark(5))])
        #expect(bench.core.named == retaken)
        #expect(!bench.step(.applied(Index(6), bytes: 1, weight: 1_000_000)).contains(.take))
    }

    @Test func `a snapshot that failed stays due, with longer and longer pauses`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        for factor in [1, 2, 4, 8, 8] {
            _ = bench.step(.notTaken)
            let ticks = (1...10_000).first { _ in bench.step(.tick).contains(.take) }
            #expect(ticks == factor * Persistence.ticksAfterFailure)
        }
    }

    @Test(arguments: [1, 5])
    func `a failed snapshot is retried as soon as a disk that stayed full has space`(tries: Int) {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        _ = bench.step(.notTaken)
        _ = bench.step(.issued(bench.batch(6...6)))
        for _ in 0..<tries {
            _ = bench.step(.refused)
            while bench.step(.tick).written == nil {}
        }
        _ = bench.step(.written)
        #expect(bench.step(.tick).contains(.take) == (tries == 5))
    }

    @Test func `a snapshot leaves few large entries in memory`() {
        var bench = Bench()
        _ = bench.step(.issued(bench.batch(1...256)))
        _ = bench.step(.written)
        #expect(bench.step(.applied(Index(256), bytes: 256 << 19, weight: 10)).contains(.take))
        _ = bench.step(.taken(Bench.mark(256, file: 1)))
        #expect(bench.step(.written).contains(.compact(Index(256 - 32))))
    }

    @Test func `a rotation of the log key waits only for the first pause after a failed snapshot`() {
        var bench = Bench()
        bench.core.snapshotEntries = 1
        bench.store(through: 5)
        for round in 0..<5 {
            _ = bench.step(.notTaken)
            if round == 3 { _ = bench.step(.keyAdded(at: Index(5))) }
            let ticks = (1...10_000).first { _ in bench.step(.tick).contains(.take) }
            if round >= 3 { #expect(ticks == Persistence.ticksAfterFailure) }
        }
    }

    @Test func `the newest snapshot is scrubbed repeatedly, one scrub at a time`() {
        var bench = Bench()
        bench.core = Persistence(named: Bench.mark(5))
        for _ in 0..<2 {
            let effects = (0..<3 * bench.core.ticksBetweenScrubs).flatMap { _ in bench.step(.tick) }
            #expect(effects == [.scrub(Bench.mark(5))])
            #expect(bench.step(.scrubbed(Bench.mark(5))).isEmpty)
        }
    }

    @Test func `snapshots that a start after damage has kept are removed once the doubt has ended`() {
        var bench = Bench()
        bench.core = Persistence(named: nil, leftovers: ["damaged.csnap"])
        var state = HardState(term: Term(2))
        state.doubt = LogPosition(term: Term(1), index: Index(9))
        _ = bench.step(.issued(bench.batch(1...5, state: state)))
        #expect(bench.step(.written).removed.isEmpty)
        state.doubt = nil
        #expect(bench.step(.issued(bench.batch(6...9, state: state))).removed.isEmpty)
        #expect(bench.step(.written).removed == ["damaged.csnap"])
        _ = bench.step(.issued(bench.batch(state: HardState(term: Term(3)))))
        #expect(bench.step(.written).removed.isEmpty)
    }

    @Test func `an idle member tries again to replace a snapshot that can't be read`() {
        var bench = Bench()
        bench.core = Persistence(named: Bench.mark(5))
        #expect(bench.step(.unreadable(Bench.mark(5))) == [.take])
        _ = bench.step(.notTaken)
        for _ in 1..<Persistence.ticksAfterFailure { #expect(bench.step(.tick).isEmpty) }
        #expect(bench.step(.tick) == [.take])
    }
}

// MARK: - Rotating the log key

extension PersistenceTests {
    /// A member whose log names a snapshot of all its five entries.
    private func idle() -> Bench {
        var bench = Bench()
        bench.core = Persistence(named: Bench.mark(5))
        return bench
    }

    @Test func `a rotation replaces a snapshot at the same index, and waits for the old one's reader`() {
        var bench = idle()
        let (old, new) = (Bench.mark(5), Bench.mark(5, file: 9))
        _ = bench.step(.reading(old))
        #expect(bench.step(.keyAdded(at: Index(5))) == [.rotateLog])
        #expect(bench.step(.logRotated(.finished)) == [.take])
        #expect(bench.step(.taken(new)).written == LogBatchView(mark: 5))
        #expect(bench.step(.written) == [.compact(.zero)])
        #expect(
            bench.step(.read(old)) == [
                .remove([SnapshotFile.name(old)]), .sweepSnapshots(keeping: [SnapshotFile.name(new)]),
            ])
        #expect(bench.step(.swept(isClean: false)).isEmpty)
        let retries = (0..<40).flatMap { _ in bench.step(.tick) }
        #expect(retries.count { $0 == .sweepSnapshots(keeping: [SnapshotFile.name(new)]) } == 1)
        #expect(bench.step(.swept(isClean: true)) == [.keyRotated])
    }

    @Test func `a rotation takes its snapshot only when the snapshot would cover the old segments`() {
        var bench = idle()
        _ = bench.step(.keyAdded(at: Index(5)))
        #expect(bench.step(.logRotated(.needsSnapshot(Index(8)))).isEmpty)
        #expect(bench.step(.applied(Index(7), bytes: 1, weight: 1)).isEmpty)
        #expect(bench.step(.tick) == [.rotateLog])
        // The eighth entry was truncated.
        #expect(bench.step(.logRotated(.needsSnapshot(Index(7)))) == [.take])
    }

    @Test func `a snapshot that was begun before the rotation does not count`() {
        var bench = Bench()
        bench.core.snapshotEntries = 5
        bench.store(through: 5)
        _ = bench.step(.keyAdded(at: Index(5)))
        #expect(bench.step(.logRotated(.finished)).isEmpty)
        _ = bench.step(.taken(Bench.mark(5)))
        #expect(bench.step(.written).last == .take)
    }

    @Test func `applied entries that wait for the disk are not sealed with the new key`() {
        var bench = Bench()
        _ = bench.step(.issued(bench.batch(1...1)))
        _ = bench.step(.issued(bench.batch(2...3)))
        _ = bench.step(.applied(Index(3), bytes: 1, weight: 1))
        #expect(bench.step(.keyAdded(at: Index(3))).isEmpty)
        #expect(!bench.step(.written).contains(.rotateLog))
        #expect(bench.step(.written).last == .rotateLog)
    }

    @Test func `a rotation discards a received snapshot of an older key that was not installed`() {
        var bench = idle()
        let received = Bench.mark(9)
        _ = bench.step(.offered(received.snapshotMark, offer: 1, from: MemberID(2), term: Term(1)))
        _ = bench.step(.portion(offer: 1, offset: 0, count: 10, isLast: true))
        _ = bench.step(.keyAdded(at: Index(5)))
        #expect(bench.step(.loaded(received)).removed.isEmpty)
        #expect(bench.step(.tick) == [.discard, .remove([SnapshotFile.name(received)])])
    }

    @Test func `a log without space is asked again after a second`() {
        var bench = Bench()
        _ = bench.step(.keyAdded(at: .zero))
        #expect(bench.step(.logNotRotated).isEmpty)
        #expect((1..<20).flatMap { _ in bench.step(.tick) }.isEmpty)
        #expect(bench.step(.tick) == [.rotateLog])
        #expect(bench.step(.logRotated(.finished)) == [.sweepSnapshots(keeping: [])])
    }
}
