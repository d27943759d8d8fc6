import Bytes
import Cryptography
import Model
import SimulatedDisks
import Testing
import Wire

@testable import RaftLog

/// How a member recovers from damage, and what it remembers of the loss.
struct RecoveryTests {
    private static func position(_ term: UInt64, _ index: UInt64) -> LogPosition {
        LogPosition(term: Term(term), index: Index(index))
    }

    /// A log of several segments with 40 entries, of a member with two others.
    private func written(snapshotAt index: UInt64? = nil) throws -> (bench: Bench, mark: LogMark?) {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(LogBatch(hardState: HardState(term: Term(1)), configuration: Bench.three))
        var mark: LogMark?
        var generator = SplitMix(seed: 9)
        for number in 1...40 as ClosedRange<UInt64> {
            // Incompressible bytes.
            let sealed = Random.bytes(6000, from: &generator)
            let entry = Entry(term: Term(1), index: Index(number), kind: .command, sealed: sealed)
            try writer.append(LogBatch(entries: [entry]))
            if number == index {
                let taken = try bench.snapshot(number, configuration: Bench.three)
                try writer.append(LogBatch(snapshot: taken))
                mark = taken
            }
        }
        return (bench, mark)
    }

    private func segments(_ disk: SimulatedDisk) throws -> [String] {
        try disk.list().filter { $0.hasPrefix("seg-") }
    }

    @Test func `a crash during recovery does not change the result`() throws {
        let bench = try written().bench
        let names = try segments(bench.disk)
        #expect(names.count > 3)
        bench.disk.flip(names[1], at: 5000, mask: 1)
        let expected = try bench.open(bench.disk.copy()).log
        #expect(expected.hardState.doubt == Self.position(1, 40))
        var isThrough = false
        for step in 0..<60 where !isThrough {
            let disk = bench.disk.copy()
            disk.failsAt = step
            isThrough = (try? bench.open(disk)) != nil
            var generator = SplitMix(seed: UInt64(step))
            disk.crash(&generator)
            let log = try bench.open(disk).log
            #expect(log.hardState == expected.hardState && log.entries == expected.entries, "after \(step) operations")
            #expect(log.configuration == expected.configuration && log.life > 0, "after \(step) operations")
        }
        #expect(isThrough)
    }

    @Test func `a start that is killed, and a power cut in the next one, lose nothing`() throws {
        let bench = Bench()
        let entries = Bench.entries(1...3)
        try bench.open().writer.append(LogBatch(hardState: HardState(term: Term(1)), entries: entries))
        let counted = bench.disk.copy()
        _ = try bench.open(counted)
        // Each start ends before one of its last syncs, which are those of the pages.
        let steps = counted.syncs - 4..<counted.syncs
        for (first, second) in steps.flatMap({ first in steps.map { (first, $0) } }) {
            for seed in 0..<30 as Range<UInt64> {
                let disk = bench.disk.copy()
                for syncs in [first, second] {
                    disk.clearFailures()
                    disk.failsAtSync = disk.syncs + syncs
                    _ = try? bench.open(disk)
                }
                var generator = SplitMix(seed: seed)
                disk.crash(&generator)
                #expect(try bench.open(disk).log.entries == entries, "syncs \(first) and \(second), seed \(seed)")
            }
        }
    }

    @Test func `segments that damage made void are kept until the doubt has ended`() throws {
        let bench = try written().bench
        let names = try segments(bench.disk)
        bench.disk.flip(names[0], at: 20_000, mask: 1)
        let (writer, log) = try bench.open()
        let kept = log.lastIndex.rawValue
        #expect(log.damage?.file == names[0] && kept < 10 && log.hardState.doubt == Self.position(1, 40))
        func voids() throws -> Int { try bench.disk.list().count { $0.hasPrefix("void-") } }
        #expect(try voids() == names.count - 1)
        try writer.append(LogBatch(hardState: log.hardState, entries: Bench.entries(kept + 1...41, bytes: 10)))
        #expect(try voids() == names.count - 1)
        #expect(try bench.open().log.hardState.doubt == Self.position(1, 40))
        var state = log.hardState
        state.doubt = nil
        try writer.append(LogBatch(hardState: state))
        #expect(try voids() == 0)
        #expect(try bench.open().log.hardState.doubt == nil)
    }

    @Test func `a doubt outlives the loss of the record that holds it`() throws {
        let bench = try written().bench
        bench.disk.flip(try segments(bench.disk)[0], at: 20_000, mask: 1)
        let doubt = try bench.open().log.hardState.doubt
        bench.disk.flip(try #require(segments(bench.disk).last), at: 4200, mask: 1)
        let again = try bench.open().log
        #expect(again.damage != nil && again.hardState.doubt == doubt)
    }

    @Test func `a member that lost its snapshot starts empty, but knows its peers and how far its log went`() throws {
        let (bench, mark) = try written(snapshotAt: 30)
        let name = SnapshotFile.name(try #require(mark))
        let content = bench.snapshots.content(name)
        #expect(try bench.open(bench.disk.copy()).log.snapshot == mark)
        let distrusted = try bench.open(bench.disk.copy(), distrusting: mark).log
        bench.snapshots.replace(name, with: nil)
        let log = try bench.open().log
        #expect(log.damage?.file == name && log.snapshot == nil && log.entries.isEmpty)
        #expect(log.configuration == Bench.three && log.hardState.doubt == Self.position(1, 40))
        #expect(log == distrusted)
        // Restoring the file does not bring the snapshot back.
        bench.snapshots.replace(name, with: content)
        let (writer, again) = try bench.open()
        #expect(again.snapshot == nil && again.configuration == Bench.three)
        // The leader sends another one.
        var sent = try bench.snapshot(45, configuration: Bench.three)
        sent.reset = true
        try writer.append(LogBatch(snapshot: sent))
        #expect(try bench.open().log.snapshot?.index == Index(45))
    }

    @Test func `damage that a later snapshot covers costs only the entries after the snapshot`() throws {
        let (bench, mark) = try written(snapshotAt: 30)
        bench.disk.flip(try segments(bench.disk)[0], at: 20_000, mask: 1)
        let log = try bench.open().log
        #expect(log.snapshot?.file == mark?.file && log.entries.isEmpty && log.lastIndex == Index(30))
        #expect(log.hardState.doubt == Self.position(1, 40) && log.hardState.commit == Index(30))
        // The segment that names the snapshot is void: the new one names it again.
        #expect(try bench.open().log.snapshot?.file == mark?.file)
    }

    @Test func `a log that once had a record is never mistaken for a new one`() throws {
        let bench = Bench()
        #expect(throws: LogError.missing(file: "log")) { try bench.open(hasBegun: true) }
        #expect(try bench.disk.list().isEmpty)
        let (writer, _) = try bench.open()
        try writer.append(LogBatch(hardState: HardState(), configuration: Bench.one))
        #expect(try bench.open(hasBegun: true).log.configuration == Bench.one)
        for name in try bench.disk.list() where name.hasPrefix("seg-") || name == "tail" { try bench.disk.remove(name) }
        #expect(throws: LogError.missing(file: "log")) { try bench.open(hasBegun: true) }
    }

    @Test(arguments: [Bench.one, Configuration(voters: [MemberID(3)], learners: [MemberID(4)])])
    func `a lone member reports a lost snapshot as an error`(configuration: Configuration) throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        var batch = Bench.batch(1...9)
        batch.configuration = configuration
        try writer.append(batch)
        let mark = try bench.snapshot(9, configuration: configuration)
        try writer.append(LogBatch(snapshot: mark))
        #expect(throws: LogError.lost(file: SnapshotFile.name(mark), offset: 0)) { try bench.open(distrusting: mark) }
        #expect(try bench.open().log.snapshot == mark)
    }

    @Test func `the newest configuration counts, even if it comes after the damage`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        var batch = Bench.batch(1...2)
        batch.configuration = Bench.one
        try writer.append(batch)
        let recordOffset = writer.offset
        try writer.append(Bench.batch(3...3))
        let change = Entry(term: Term(1), index: Index(4), kind: .configuration, body: Bench.three.encoded())
        try writer.append(LogBatch(entries: [change]))
        try writer.append(LogBatch(entries: Bench.entries(5...5)))
        bench.disk.flip(try segments(bench.disk)[0], at: recordOffset + 90, mask: 1)
        let log = try bench.open().log
        #expect(log.entries == Bench.entries(1...2) && log.hardState.doubt == Self.position(1, 5))
    }

    @Test func `a commit index stored after the damage does not apply to the entries before it`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(LogBatch(hardState: HardState(term: Term(1)), configuration: Bench.three))
        let state = HardState(term: Term(1), vote: .none, commit: Index(2))
        try writer.append(LogBatch(hardState: state, entries: Bench.entries(1...5)))
        let recordOffset = writer.offset
        // Another leader's entries replace 3 to 5, and are committed.
        try writer.append(Bench.batch(3...5, term: 2))
        try writer.append(LogBatch(hardState: HardState(term: Term(2), vote: .none, commit: Index(5))))
        bench.disk.flip(try #require(segments(bench.disk).last), at: recordOffset + 90, mask: 1)
        let log = try bench.open().log
        #expect(log.damage != nil && log.entries == Bench.entries(1...5) && log.hardState.commit == Index(2))
    }

    @Test func `a vote that may be lost is spent`() throws {
        let bench = try written().bench
        let (writer, _) = try bench.open()
        let recordOffset = writer.offset
        let voted = HardState(term: Term(7), vote: MemberID(5))
        try writer.append(LogBatch(hardState: voted))
        #expect(try bench.open(bench.disk.copy()).log.hardState == voted)
        bench.disk.flip(try #require(segments(bench.disk).last), at: recordOffset + 100, mask: 1)
        let log = try bench.open().log
        #expect(log.damage != nil && log.hardState.term == Term(7) && log.hardState.vote == MemberID(3))
    }

    @Test func `every opening starts a new life, and the tail keeps the positions that the leader reported`() throws {
        let bench = Bench()
        var lives: [UInt64] = []
        for round in 0..<5 {
            let (writer, log) = try bench.open()
            lives.append(log.life)
            #expect(log.known == (round == 0 ? [:] : [MemberID(4): Self.position(2, UInt64(round))]))
            try writer.syncTail([MemberID(4): Self.position(2, UInt64(round + 1))])
            // The newer bounds page may be the damaged one.
            if round == 2 { bench.disk.flip(writer.bounds.name, at: 140, mask: 1) }
        }
        #expect(lives == lives.sorted() && Set(lives).count == 5 && lives[0] == 1)
    }

    @Test func `after a power cut the tail that was synchronised is found`() throws {
        for seed in 0..<40 as Range<UInt64> {
            let bench = Bench()
            let (writer, _) = try bench.open()
            try writer.append(Bench.batch(1...3))
            try writer.syncTail([MemberID(4): Self.position(1, 3)])
            for index in 4...9 as ClosedRange<UInt64> { try writer.append(Bench.batch(index...index)) }
            var generator = SplitMix(seed: seed)
            bench.disk.crash(&generator)
            let found = try #require(try TailFile.readNewestPage(bench.disk, bench.keys, bench.identity))
            #expect(found.content.position >= Self.position(1, 3) && found.content.known.count == 1)
            #expect(found.content.ordinal <= writer.ordinal)
            #expect(try bench.open().log.lastIndex == Index(9))
        }
    }

    @Test func `a local snapshot may be marked before the entries that it covers are written`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(Bench.batch(1...5))
        try writer.append(LogBatch(snapshot: bench.snapshot(8)))
        try writer.append(LogBatch(entries: Bench.entries(6...10)))
        let log = try bench.open().log
        #expect(log.snapshot?.index == Index(8) && log.entries == Bench.entries(9...10) && log.damage == nil)
    }

    @Test func `on a full disk the last segment is reserved for essential entries and votes`() throws {
        let bench = Bench()
        var (writer, _) = try bench.open()
        try writer.append(Bench.batch(1...1))
        bench.disk.capacity = 0
        var index: UInt64 = 2
        while (try? writer.append(Bench.batch(index...index, bytes: 4000))) != nil { index += 1 }
        let opening = Entry(term: Term(2), index: Index(index + 1), kind: .opening)
        // Commands that precede the opening entry in its batch are stored with it.
        let first = Bench.entries(index...index, bytes: 4000)
        try writer.append(LogBatch(hardState: HardState(term: Term(2)), entries: first + [opening]))
        writer = try bench.open().writer
        let command = Bench.entries(index + 2...index + 2, term: 2)
        #expect(throws: LogError.full) { try writer.append(LogBatch(entries: command)) }
        var last = index + 1
        while true {
            let entry = Entry(
                term: Term(2), index: Index(last + 1), kind: .configuration,
                body: Bytes([UInt8](repeating: 1, count: 60)))
            do throws(LogError) { try writer.append(LogBatch(entries: [entry])) } catch {
                #expect(error == .full)
                break
            }
            last += 1
        }
        #expect(last > index + 50)
        for vote in 1...60 as ClosedRange<UInt64> {
            try writer.append(LogBatch(hardState: HardState(term: Term(2 + vote), vote: MemberID(9))))
        }
        #expect(try bench.open().log.lastIndex == Index(last))
    }

    @Test func `unfinished files give their space back`() throws {
        var bench = Bench()
        // A spare can be unfinished only if it takes more than one piece.
        bench.segmentBytes = 2 * LogLimits.sparePieceBytes
        let (writer, _) = try bench.open()
        var index: UInt64 = 1
        while !writer.wantsSpare {
            try writer.append(Bench.batch(index...index, bytes: 4000))
            index += 1
        }
        let (names, freeBytes) = (try bench.disk.list(), bench.disk.freeBytes)
        try writer.growSpare()
        #expect(writer.wantsSpare)
        #expect(bench.disk.freeBytes == freeBytes - LogLimits.sparePieceBytes)
        let snapshot = try SnapshotWriter(
            bench.snapshots, identity: bench.identity, keys: bench.keys,
            head: SnapshotMark(index: Index(3), term: Term(1), configuration: Bench.one), random: SplitMix(seed: 1))
        #expect(try bench.snapshots.list().count == 1)
        try snapshot.discard()
        #expect(try bench.snapshots.list().isEmpty)
        try writer.removeUnfinishedSpare()
        #expect(try bench.disk.list() == names)
        #expect(bench.disk.freeBytes == freeBytes)
        try writer.append(Bench.batch(index...index, bytes: 4000))
        #expect(try bench.open().log.lastIndex == Index(index))
    }

    @Test func `a snapshot of the first version is found under its old name`() throws {
        let (bench, mark) = try written(snapshotAt: 30)
        let name = SnapshotFile.name(try #require(mark))
        let content = bench.snapshots.content(name)
        bench.snapshots.replace(name, with: nil)
        bench.snapshots.replace("\(name.prefix(38)).csnap", with: content)
        #expect(try bench.open().log.snapshot == mark)
        #expect(try bench.snapshots.list() == [name])
    }

    // MARK: - A disk that can't read

    @Test func `unreadable pages count as damage, and the rest of the log stays usable`() throws {
        let bench = try written(snapshotAt: 20).bench
        let names = try segments(bench.disk)
        let whole = try bench.open(bench.disk.copy()).log
        for page in [0, 4096] {
            let disk = bench.disk.copy()
            disk.makeUnreadable(names[1], page..<page + 4096)
            let log = try bench.open(disk).log
            #expect(log.damage?.file == names[1], "page at \(page)")
            #expect(log.hardState.doubt == Self.position(1, 40))
        }
        // The bounds and the tail each have a second page.
        for name in ["meta-A", "meta-B", "tail"] {
            let disk = bench.disk.copy()
            disk.makeUnreadable(name, 0..<4096)
            let log = try bench.open(disk).log
            #expect(log.damage == nil && log.entries == whole.entries, "\(name)")
        }
    }

    @Test func `an unreadable page at the log's end may have held acknowledged data`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        let vote = HardState(term: Term(5))
        try writer.append(LogBatch(hardState: vote, entries: Bench.entries(1...1), configuration: Bench.three))
        try writer.syncTail([:])
        // The state after a power cut: the newest record is stored, but the tail that names it is not.
        let tail = bench.disk.content("tail")
        let begin = writer.offset
        var generator = SplitMix(seed: 9)
        let sealed = Random.bytes(6000, from: &generator)
        let entry = Entry(term: Term(1), index: Index(2), kind: .command, sealed: sealed)
        try writer.append(LogBatch(hardState: HardState(term: Term(5), vote: MemberID(2)), entries: [entry]))
        bench.disk.replace("tail", with: tail)
        let name = try #require(try segments(bench.disk).last)
        for page in [begin, begin + 4096].map({ $0 / 4096 * 4096 }) {
            let disk = bench.disk.copy()
            disk.makeUnreadable(name, page..<page + 4096)
            let log = try bench.open(disk).log
            #expect(log.damage?.file == name, "page at \(page)")
            #expect(log.hardState.vote == bench.identity.member, "page at \(page)")
            #expect(log.hardState.doubt ?? LogPosition() >= Self.position(1, 2), "page at \(page)")
        }
        // Where nothing was ever written, nothing is missing.
        let disk = bench.disk.copy()
        let end = writer.offset / 4096 * 4096 + 2 * 4096
        disk.makeUnreadable(name, end..<end + 4096)
        let log = try bench.open(disk).log
        #expect(log.damage == nil && log.lastIndex == Index(2))
    }

    @Test func `a page that can be read on a retry is not damage`() throws {
        let bench = try written().bench
        let whole = try bench.open(bench.disk.copy()).log
        bench.disk.makeUnreadable(try segments(bench.disk)[1], 4096..<8192, reads: 3)
        let log = try bench.open().log
        #expect(log.damage == nil && log.entries == whole.entries)
    }

    @Test func `an unreadable snapshot is treated as missing`() throws {
        let (bench, mark) = try written(snapshotAt: 20)
        let name = SnapshotFile.name(try #require(mark))
        bench.snapshots.makeUnreadable(name, 0..<(try bench.snapshots.size(name)))
        let log = try bench.open().log
        #expect(log.damage?.file == name && log.snapshot == nil)
    }

    @Test func `a wholly unreadable disk fails the opening and is left unchanged`() throws {
        let bench = try written().bench
        let disk = bench.disk.copy()
        for name in try disk.list() { disk.makeUnreadable(name, 0..<(try disk.size(name))) }
        #expect {
            _ = try bench.open(disk)
        } throws: { error in
            if case LogError.failed = error { true } else { false }
        }
        #expect(try disk.list() == bench.disk.list())
    }
}

extension RecoveredLog {
    /// Equal except for `life`.
    fileprivate static func == (left: RecoveredLog, right: RecoveredLog) -> Bool {
        left.entries == right.entries && left.hardState == right.hardState && left.snapshot == right.snapshot
            && left.configuration == right.configuration && left.damage == right.damage
    }
}

@Test(arguments: [UInt64(1), 64])
func `a long snapshot is compressed to its end only if that saves much`(symbols: UInt64) throws {
    var random = SplitMix(seed: 1)
    let piece = SnapshotPieces.Piece(Bytes((0..<65_532).map { _ in UInt8(random.next() % symbols) }), isRaw: false)
    let bench = Bench()
    let mark = try bench.snapshot(1, pieces: Array(repeating: piece, count: 128))
    let share = Double(try bench.snapshots.size(SnapshotFile.name(mark))) / Double(8 << 20)
    #expect(symbols == 1 ? share < 0.05 : (0.85..<0.95).contains(share))
}
