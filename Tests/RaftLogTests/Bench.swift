import Bytes
import Cryptography
import Model
import SimulatedDisks

@testable import RaftLog

/// One member's folders and keys.
struct Bench {
    var disk = SimulatedDisk()
    var snapshots = SimulatedDisk()
    var identity = LogIdentity(
        cluster: ClusterID(high: 1, low: 2), member: MemberID(3), incarnation: Incarnation(high: 4, low: 5))
    var keys = LogKeys([key(1)])
    var seed: UInt64 = 1
    var segmentBytes = 65_536
    /// The initial configuration, if this member bootstrapped the cluster.
    var initialConfiguration: Configuration?

    static func key(_ id: UInt32, fill: UInt8 = 7) -> LogKey {
        let secret = unsafe SecretBytes(count: 32) { buffer in
            for offset in 0..<32 { unsafe buffer[offset] = fill ^ UInt8(truncatingIfNeeded: id) }
        }
        return LogKey(id: id, secret: SecretBox(secret))
    }

    func open(
        _ disk: SimulatedDisk? = nil, distrusting: LogMark? = nil, hasBegun: Bool = false
    ) throws(LogError) -> (writer: LogWriter, log: RecoveredLog) {
        try LogWriter.open(
            disk ?? self.disk, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: segmentBytes,
            random: SplitMix(seed: seed), initialConfiguration: initialConfiguration, distrusting: distrusting,
            hasBegun: hasBegun)
    }

    /// This member with two others, and alone.
    static let three = Configuration(voters: [MemberID(3), MemberID(4), MemberID(5)])
    static let one = Configuration(voters: [MemberID(3)])

    /// The entries `range` of `term`, each with a short body and a few sealed bytes.
    static func entries(_ range: ClosedRange<UInt64>, term: UInt64 = 1, bytes: Int = 100) -> [Entry] {
        range.map { index in
            Entry(
                term: Term(term), index: Index(index), kind: .command,
                body: Bytes((0..<bytes).map { UInt8(truncatingIfNeeded: $0 / 9 + Int(index)) }),
                sealed: Bytes([UInt8](repeating: UInt8(truncatingIfNeeded: index), count: 16)))
        }
    }

    static func batch(_ range: ClosedRange<UInt64>, term: UInt64 = 1, bytes: Int = 100) -> LogBatch {
        LogBatch(hardState: HardState(term: Term(term)), entries: entries(range, term: term, bytes: bytes))
    }

    func snapshot(
        _ index: UInt64, term: UInt64 = 1, configuration: Configuration = one, pieces: [SnapshotPieces.Piece] = [],
        level: UInt32 = FeatureLevel.own
    ) throws(LogError) -> LogMark {
        let head = SnapshotMark(index: Index(index), term: Term(term), configuration: configuration)
        let writer = try SnapshotWriter(
            snapshots, identity: identity, keys: keys, head: head, level: level, random: SplitMix(seed: index))
        for piece in pieces { try writer.append(piece) }
        return try writer.finish()
    }
}
