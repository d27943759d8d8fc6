import Bytes
import Cryptography
import Model
import RaftLog
import SimulatedDisks
import Storage
import Testing
import Wire

/// The summary that tools show for a stopped manager.
struct LogSummaryTests {
    private let log = SimulatedDisk()
    private let snapshots = SimulatedDisk()
    private let keys: LogKeys = {
        var random = SplitMix(seed: 4)
        return LogKeys([LogKey(id: 1, secret: SecretBox(Random.secret(32, from: &random)))])
    }()

    /// Writes a snapshot, then three commands and a membership change, for a manager with one peer.
    @discardableResult
    private func write() throws -> LogWriter {
        let identity = LogIdentity(
            cluster: ClusterID(high: 1, low: 2), member: MemberID(3), incarnation: Incarnation(high: 4, low: 5))
        let members = Configuration(voters: [MemberID(3), MemberID(4)])
        let (writer, _) = try LogWriter.open(
            log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 65_536,
            random: SplitMix(seed: 1))
        let file = try SnapshotWriter(
            snapshots, identity: identity, keys: keys,
            head: SnapshotMark(index: Index(7), term: Term(2), configuration: members), random: SplitMix(seed: 2))
        try file.append(SnapshotPieces.Piece(Bytes(utf8: "state"), isRaw: false))
        var mark = try file.finish()
        mark.reset = true
        try writer.append(LogBatch(hardState: HardState(term: Term(2)), snapshot: mark))
        for index in 8...10 as ClosedRange<UInt64> {
            let entry = Entry(
                term: Term(2), index: Index(index), kind: .command, body: Bytes(utf8: "body"), sealed: [1, 2, 3])
            try writer.append(LogBatch(entries: [entry]))
        }
        try writer.append(
            LogBatch(
                hardState: HardState(term: Term(3), vote: MemberID(4), commit: Index(10)),
                entries: [Entry(term: Term(3), index: Index(11), kind: .configuration, body: members.encoded())]))
        return writer
    }

    @Test func `the loss of the oldest segment is noticed when no snapshot covers it`() throws {
        let writer = try write()
        while writer.segmentCount < 2 { try writer.append(LogBatch(hardState: HardState(term: Term(4)))) }
        #expect(try LogSummary(log: log, snapshots: snapshots, keys: keys).damage.isEmpty)
        log.replace(try #require(try log.list().first { $0.hasPrefix("seg-") }), with: nil)
        for keys in [keys, nil] { #expect(try !LogSummary(log: log, snapshots: snapshots, keys: keys).damage.isEmpty) }
    }

    @Test func `a summary counts entries by kind with keys, and only records without them`() throws {
        try write()
        let open = try LogSummary(log: log, snapshots: snapshots, keys: keys)
        #expect(open.damage.isEmpty && open.torn == nil && open.isOpen)
        #expect(open.kinds.map(\.name) == ["command", "configuration"] && open.kinds.map(\.count) == [3, 1])
        #expect(open.kinds[0].bytes == 21)
        #expect(open.first == Index(8) && open.last == Index(11) && open.hardState.vote == MemberID(4))
        #expect(open.snapshots.map(\.index) == [Index(7)] && open.spareBytes > 0)
        let bare = try LogSummary(log: log, snapshots: snapshots, keys: nil)
        #expect(bare.damage.isEmpty && bare.kinds.isEmpty && bare.records == open.records && bare.records == 5)
        #expect(bare.snapshots == open.snapshots)
    }

    @Test func `damage is found in the log and in a snapshot, and nothing is changed`() throws {
        try write()
        let segment = try #require(try log.list().first { $0.hasPrefix("seg-") })
        log.flip(segment, at: 4500, mask: 1)
        let snapshot = try #require(try snapshots.list().first)
        snapshots.replace(snapshot, with: try #require(snapshots.content(snapshot)).dropLast())
        let before = (log.operations, snapshots.operations)
        for keys in [keys, nil] {
            let summary = try LogSummary(log: log, snapshots: snapshots, keys: keys)
            #expect(summary.damage.map(\.file) == [segment, snapshot])
            #expect(summary.snapshots.isEmpty && summary.records == 4)
        }
        #expect(before == (log.operations, snapshots.operations))
    }
}
