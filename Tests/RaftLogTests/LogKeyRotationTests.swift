import Bytes
import Cryptography
import Model
import SimulatedDisks
import Testing

@testable import RaftLog

struct LogKeyRotationTests {
    private static let both = LogKeys([Bench.key(1), Bench.key(2)])

    /// A log of several segments under the first key, with the entries 1 to 40.
    private func fill(_ bench: inout Bench) throws -> LogWriter {
        let writer = try bench.open().writer
        for index in 1...40 as ClosedRange<UInt64> {
            var batch = Bench.batch(index...index, bytes: 0)
            batch.entries[0].sealed = Bytes([UInt8](repeating: 1, count: 4000))
            try writer.append(batch)
        }
        bench.keys = Self.both
        return writer
    }

    /// Rotates to the newest key as a member does, with a snapshot where the log asks for one.
    private func rotate(_ writer: LogWriter, _ bench: Bench) throws(LogError) {
        while case .needsSnapshot(let index) = try writer.rotateKey(to: bench.keys.current) {
            try writer.append(LogBatch(snapshot: try bench.snapshot(index.rawValue)))
        }
    }

    /// With `isCut`, the log is cut back to before the first segment of the new key.
    @Test(arguments: [false, true])
    func `after a crash at any operation of a rotation, the log opens and a further rotation finishes`(isCut: Bool)
        throws
    {
        var isFinished = false
        var operations = 0
        while !isFinished {
            for seed in 0..<3 as Range<UInt64> {
                var bench = Bench()
                var generator = SplitMix(seed: seed + 3 * UInt64(operations))
                let writer = try fill(&bench)
                if isCut {
                    #expect(try writer.rotateKey(to: Bench.key(2)) == .needsSnapshot(Index(40)))
                    try writer.append(LogBatch(truncateAfter: Index(37)))
                }
                bench.disk.failsAt = bench.disk.operations + operations
                isFinished = (try? rotate(writer, bench)) != nil
                bench.disk.crash(&generator)
                bench.keys = LogKeys((isFinished ? 2...2 : 1...2).map { Bench.key($0) })
                bench.seed = 2
                let (next, log) = try bench.open()
                #expect(log.damage == nil && log.lastIndex == Index(isCut ? 37 : 40), "operation \(operations)")

                bench.keys = LogKeys(bench.keys.keys + [Bench.key(3)])
                bench.snapshots = SimulatedDisk()
                try next.append(LogBatch(snapshot: try bench.snapshot(log.lastIndex.rawValue)))
                try rotate(next, bench)
                bench.disk.crash(&generator)
                bench.keys = bench.keys.withoutOlder
                let last = try bench.open().log
                #expect(last.damage == nil && last.lastIndex == log.lastIndex, "operation \(operations)")
            }
            operations += 1
        }
        #expect(operations > 8)
    }

    @Test func `a rotation recycles segments, and creates none`() throws {
        var bench = Bench()
        let writer = try bench.open().writer
        try writer.append(Bench.batch(1...3))
        try writer.growSpare()
        let before = bench.disk.writtenBytes
        bench.disk.refused = "spare-"
        bench.keys = Self.both
        try rotate(writer, bench)
        #expect(writer.segmentCount == 1 && !writer.wantsSpare)
        #expect(bench.disk.writtenBytes - before < bench.segmentBytes)
    }

    @Test func `on a full disk neither a rotation nor a start takes the spare for votes`() throws {
        var bench = Bench()
        var writer = try fill(&bench)
        try #require(writer.spares.count == 1)
        bench.disk.refused = "spare-"
        #expect(throws: LogError.full) { try writer.rotateKey(to: Bench.key(2)) }
        writer = try bench.open().writer
        try writer.append(LogBatch(hardState: HardState(term: Term(2))))
        #expect(writer.spares.count == 1)
        bench.disk.refused = nil
        try rotate(writer, bench)
        bench.keys = bench.keys.withoutOlder
        #expect(try bench.open().log.hardState.term == Term(2))
    }

    @Test func `a sweep removes the snapshots of older keys, finished or not`() throws {
        var bench = Bench()
        _ = try bench.snapshot(1)
        bench.snapshots.replace("torn.csnap.tmp", with: [1, 2, 3])
        bench.snapshots.replace("begun.csnap.tmp", with: [])
        bench.keys = Self.both
        let name = SnapshotFile.name(try bench.snapshot(2))
        try SnapshotFile.removeOlder(thanKey: 2, bench.snapshots, keeping: [])
        var generator = SplitMix(seed: 1)
        bench.snapshots.crash(&generator)
        #expect(try bench.snapshots.list() == ["begun.csnap.tmp", name])
    }
}
