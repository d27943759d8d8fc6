import Bytes
import Cryptography
import Model
import SimulatedDisks
import TestSupport
import Testing

@testable import RaftLog

struct CrashTests {
    /// Appends random batches until the disk fails; returns the log and term that the failed append attempted.
    private func run(
        _ bench: Bench, _ writer: LogWriter, _ model: inout [Entry], _ term: inout UInt64, _ generator: inout SplitMix
    ) -> (attempt: [Entry], attemptTerm: UInt64) {
        while true {
            if UInt64.random(in: 0..<4, using: &generator) == 0 { term += 1 }
            let last = UInt64(model.count)
            let first = UInt64.random(in: max(1, last)...last + 1, using: &generator)
            let bytes = Int.random(in: 0...4000, using: &generator)
            let entries = Bench.entries(first...first + 3, term: term, bytes: bytes)
            let attempt = Array(model.prefix(Int(first) - 1)) + entries
            do {
                try writer.append(LogBatch(hardState: HardState(term: Term(term)), entries: entries))
            } catch {
                return (attempt, term)
            }
            model = attempt
        }
    }

    @Test func `after any crash every acknowledged batch is found, and no batch is partial`() throws {
        for seed in Effort.seeds(UInt64(0)..<80) {
            var generator = SplitMix(seed: seed)
            var bench = Bench()
            bench.seed = seed
            var model: [Entry] = []
            var stored: UInt64 = 0
            for _ in 0..<3 {
                bench.disk.failsAt =
                    bench.disk.operations + Int.random(in: 0..<(seed % 2 == 0 ? 12 : 60), using: &generator)
                do throws(LogError) {
                    let (writer, log) = try bench.open()
                    #expect(log.entries == model, "seed \(seed)")
                    var term = max(stored, log.termBound.rawValue)
                    let tried = run(bench, writer, &model, &term, &generator)
                    let acknowledged = model
                    bench.disk.crash(&generator)
                    let found = try bench.open().log
                    #expect(found.entries == acknowledged || found.entries == tried.attempt, "seed \(seed)")
                    #expect(found.termBound.rawValue <= tried.attemptTerm, "seed \(seed)")
                    #expect(found.hardState.term.rawValue >= model.last?.term.rawValue ?? 0, "seed \(seed)")
                    model = found.entries
                    stored = found.termBound.rawValue
                } catch {
                    guard case .failed = error else {
                        Issue.record("seed \(seed): \(error)")
                        break
                    }
                    bench.disk.crash(&generator)
                }
            }
            let log = try bench.open().log
            #expect(log.entries == model, "seed \(seed)")
        }
    }

    @Test(arguments: 0..<12)
    func `a power cut at any step after space was reserved loses no acknowledged batch`(steps: Int) throws {
        for seed in UInt64(3 * steps)..<UInt64(3 * steps + 3) {
            var generator = SplitMix(seed: seed)
            let bench = Bench()
            let (writer, _) = try bench.open()
            var acknowledged: [Entry] = []
            var term: UInt64 = 1
            bench.disk.operationsAfterReserving = steps
            // If no space is ever reserved, the run ends on a full disk instead.
            bench.disk.capacity = 100 * bench.segmentBytes
            let tried = run(bench, writer, &acknowledged, &term, &generator)
            try #require(bench.disk.hasFailed)
            bench.disk.crash(&generator)

            let (next, log) = try bench.open()
            #expect(log.damage == nil, "seed \(seed)")
            #expect([acknowledged, tried.attempt].contains(log.entries), "seed \(seed)")
            // The log goes on through whatever is left of the reserved space.
            let first = log.lastIndex.rawValue + 1
            let more = Bench.entries(first...first + 40, term: term, bytes: 4000)
            try next.append(LogBatch(hardState: HardState(term: Term(term)), entries: more))
            bench.disk.crash(&generator)
            #expect(try bench.open().log.entries == log.entries + more, "seed \(seed)")
        }
    }

    @Test func `the next start stores a batch that a failing disk accepted but never stored`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(Bench.batch(1...1))
        bench.disk.failsSync = true
        bench.disk.forgetsUnsynced = true
        #expect(throws: LogError.self) { try writer.append(Bench.batch(2...2)) }
        // The page cache has the batch and treats it as stored.
        let (next, log) = try bench.open()
        #expect(log.lastIndex == Index(2))
        try next.append(Bench.batch(3...3))
        var generator = SplitMix(seed: 1)
        bench.disk.crash(&generator)
        #expect(try bench.open().log.entries == Bench.entries(1...3))
    }

    @Test func `a log that was just copied is made durable before it is used`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        for index in 1...200 as ClosedRange<UInt64> { try writer.append(Bench.batch(index...index, bytes: 4000)) }
        let written = try bench.open().log.entries
        #expect(written.count == 200)

        // As `cp` leaves the files: readable, but only in memory.
        let copy = SimulatedDisk()
        for name in try bench.disk.list() {
            let content = try bench.disk.read(name, at: 0, count: try bench.disk.size(name))
            try copy.create(name, bytes: 0)
            try unsafe content.withUnsafeBytes { bytes in try unsafe copy.write(name, at: 0, bytes) }
        }
        #expect(try copy.list().count(where: { $0.hasPrefix("seg-") }) > 2)
        #expect(try bench.open(copy).log.entries == written)
        var generator = SplitMix(seed: 5)
        copy.crash(&generator)
        #expect(try bench.open(copy).log.entries == written)
    }
}

struct SnapshotTests {
    private func pieces() -> [SnapshotPieces.Piece] {
        var generator = SplitMix(seed: 3)
        var pieces: [SnapshotPieces.Piece] = []
        for number in 0..<40 {
            let count = number == 7 ? 200_000 : Int.random(in: 0...5000, using: &generator)
            let fill = UInt8(number)
            pieces.append(.init(Bytes([UInt8](repeating: fill, count: count)), isRaw: number % 3 == 0))
        }
        return pieces
    }

    private func stream(_ reader: SnapshotReader) throws -> [UInt8] {
        var all: [UInt8] = []
        while let portion = try reader.nextPortion() { all += portion }
        return all
    }

    /// A reader of the only snapshot.
    private func reader(_ bench: Bench) throws(LogError) -> SnapshotReader {
        let name = (try? bench.snapshots.list().first) ?? "none"
        return try SnapshotReader(bench.snapshots, identity: bench.identity, keys: bench.keys, name: name)
    }

    @Test func `a snapshot has the format that the releases of its level read, and both give the same stream`() throws {
        let streams = try [(12, 1), (13, 2)].map {
            (level: UInt32, version: UInt32) in
            let bench = Bench()
            let mark = try bench.snapshot(9, pieces: pieces(), level: level)
            let file = Bytes(try #require(bench.snapshots.content(SnapshotFile.name(mark))))
            #expect(file.number(at: 8) == version)
            return (bytes: file.count, stream: try stream(try reader(bench)))
        }
        #expect(streams[0].stream == streams[1].stream)
        #expect(streams[0].bytes == streams[1].bytes + 32)
    }

    @Test func `a snapshot yields its pieces from any split stream, and a receiver writes the same stream`() throws {
        let bench = Bench()
        let mark = try bench.snapshot(9, pieces: pieces())
        #expect(mark.index == Index(9) && mark.configuration == Configuration(voters: [MemberID(3)]))
        let all = try stream(try reader(bench))
        var cutter = SnapshotPieces()
        var found: [SnapshotPieces.Piece] = []
        for start in stride(from: 0, to: all.count, by: 999) {
            cutter.addPortion(Bytes(all[start..<min(all.count, start + 999)]))
            while let piece = try cutter.nextPiece() { found.append(piece) }
        }
        #expect(found == pieces() && cutter.isWhole)
        let other = Bench()
        let receiver = try SnapshotWriter(
            other.snapshots, identity: other.identity, keys: other.keys, head: try reader(bench).head,
            random: SplitMix(seed: 77))
        for start in stride(from: 0, to: all.count, by: 10_000) {
            try receiver.append(stream: Bytes(all[start..<min(all.count, start + 10_000)]))
        }
        #expect(receiver.count == UInt64(all.count))
        let received = try receiver.finish(reset: true)
        #expect(received.reset && receiver.name == SnapshotFile.name(received))
        #expect(SnapshotFile.name(received) != SnapshotFile.name(mark), "two snapshots of one index are two files")
        #expect(try stream(try reader(other)) == all)
        #expect(other.snapshots.content(receiver.name)?.count ?? 0 < all.count)
    }

    @Test func `a snapshot being received is synced to disk a few times, not after every portion`() throws {
        let (bench, other) = (Bench(), Bench())
        let piece = SnapshotPieces.Piece(Bytes([UInt8](repeating: 7, count: 1 << 20)), isRaw: true)
        _ = try bench.snapshot(9, pieces: Array(repeating: piece, count: 3))
        let source = try reader(bench)
        let receiver = try SnapshotWriter(
            other.snapshots, identity: other.identity, keys: other.keys, head: source.head)
        let before = other.snapshots.syncs
        while let portion = try source.nextPortion() { try receiver.append(stream: portion) }
        _ = try receiver.finish(reset: true)
        #expect(other.snapshots.syncs - before <= 2)
    }

    @Test func `small secrets share chunks with their records, and long compressible runs are compressed`() throws {
        let bench = Bench()
        let record = Bytes([UInt8](repeating: 7, count: 200))
        var generator = SplitMix(seed: 2)
        let value = Random.bytes(300, from: &generator)
        var pieces = (0..<500).flatMap { _ in
            [SnapshotPieces.Piece(record, isRaw: false), SnapshotPieces.Piece(value, isRaw: true)]
        }
        let text = Bytes([UInt8](repeating: 8, count: 40_000))
        for _ in 0..<10 { pieces.append(SnapshotPieces.Piece(text, isRaw: false)) }
        let name = SnapshotFile.name(try bench.snapshot(9, pieces: pieces))
        var chunks = try SnapshotChunks(bench.snapshots, name)
        var kinds: [SnapshotFile.Kind] = []
        while let chunk = try chunks.nextChunk() { kinds.append(chunk.kind) }
        let plain = [SnapshotFile.Kind](repeating: .plain, count: 4)
        #expect(kinds == [.head] + plain + [SnapshotFile.Kind](repeating: .deflated, count: 7) + [.end])
        #expect(try stream(try reader(bench)).count == 500 * 508 + 10 * 40_004)
    }

    @Test func `every flipped byte and every truncation of a snapshot is refused`() throws {
        let bench = Bench()
        let mark = try bench.snapshot(
            9, pieces: [.init(Bytes(utf8: "a raw one"), isRaw: true), .init(Bytes(utf8: "another"), isRaw: false)])
        let name = SnapshotFile.name(mark)
        let content = try #require(bench.snapshots.content(name))
        let offsets = Array(0..<200) + Array(stride(from: 200, to: 4096, by: 31)) + Array(4096..<content.count)
        for offset in offsets {
            var bad = content
            bad[offset] ^= 1
            bench.snapshots.replace(name, with: bad)
            #expect(throws: LogError.self, "byte \(offset)") { _ = try stream(try reader(bench)) }
        }
        for length in [0, 100, 4096] + Array(4097..<content.count) {
            bench.snapshots.replace(name, with: Array(content[..<length]))
            #expect(throws: LogError.self, "\(length) bytes") { _ = try stream(try reader(bench)) }
        }
        bench.snapshots.replace(name, with: content + [0])
        #expect(throws: LogError.self) { _ = try stream(try reader(bench)) }
    }

    @Test func `a snapshot from the leader voids the log, and a local one keeps the entries after it`() throws {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(Bench.batch(1...12))
        try writer.append(LogBatch(snapshot: bench.snapshot(9)))
        #expect(try bench.open().log.entries == Bench.entries(10...12))
        var mark = try bench.snapshot(11, term: 1)
        mark.reset = true
        try writer.append(LogBatch(snapshot: mark))
        try writer.append(LogBatch(entries: Bench.entries(12...13)))
        #expect(try bench.open().log.entries == Bench.entries(12...13))
    }
}
