import Bytes
import Cryptography
import Linux
import Managing
import Model
import Platform
import RaftLog

/// The cost of a manager's log and snapshots alone, on the disk of the clusters' directories.
struct LogRate {
    private let log: LogFolder
    private let snapshots: LogFolder
    private let identity = LogIdentity(
        cluster: ClusterID(high: 1, low: 2), member: MemberID(1), incarnation: Incarnation(high: 3, low: 4))
    private let keys: LogKeys
    private var random = SecureGenerator()

    private init(_ files: LinuxFiles, _ folder: String) throws(SystemError) {
        for name in ["", "/log", "/snapshots"] { try files.makeDirectory(folder + name, mode: 0o700) }
        log = LogFolder(files, "\(folder)/log")
        snapshots = LogFolder(files, "\(folder)/snapshots")
        keys = LogKeys([LogKey(id: 1, secret: SecretBox(Random.secret(32, from: &random)))])
    }

    /// Prints the cost of appends, then a row for each kind of state.
    static func run(in parent: String) throws(Failure) {
        let files = LinuxFiles()
        let folder = "\(parent)/conclave-bench-log-\(Clock.nanoseconds)"
        defer { try? files.removeTree(folder) }
        do {
            var rate = try LogRate(files, folder)
            Show.print("")
            try rate.append(2000)
            Show.print("")
            let widths = [28, 12, 12, 12, 12]
            Show.row(["snapshot", "CPU s", "s", "MB of state", "MB stored"], widths)
            let small = Random.bytes(400, from: &rate.random)
            try rate.snapshot("100000 small secrets", widths, 100_000) { [(Self.text(260), false), (small, true)] }
            let large = Random.bytes(100_000, from: &rate.random)
            try rate.snapshot("1 GB, half of it configs", widths, 5000) {
                [(Self.text(260), false), (large, true), (Self.text(100_000), false)]
            }
        } catch {
            throw Failure(.unspecified, "the log can't be measured", why: "\(error)", try: "--dir")
        }
    }

    /// Bytes that compress to about half their size.
    private static func text(_ count: Int) -> Bytes {
        Bytes((0..<count).map { UInt8(truncatingIfNeeded: ($0 &* $0 / 97) % 61 + 40) })
    }

    private mutating func append(_ count: Int) throws(LogError) {
        let (writer, _) = try LogWriter.open(log, snapshots: snapshots, identity: identity, keys: keys)
        try writer.append(LogBatch(hardState: HardState(term: Term(1))))
        let value = Random.bytes(1000, from: &random)
        var times = Sample()
        let begin = Clock.ownProcessor
        for index in 1...UInt64(count) {
            let start = Clock.nanoseconds
            let entry = Entry(term: Term(1), index: Index(index), kind: .command, sealed: value)
            try writer.append(LogBatch(entries: [entry]))
            times.add(Clock.nanoseconds - start)
        }
        let each = Show.microseconds(Double(Clock.ownProcessor - begin) / Double(count))
        Show.print("a batch of 1 KB in the log: \(each) us of processor time, stored in")
        Show.print(
            "\(Show.milliseconds(times.quantile(0.5))) ms (median), \(Show.milliseconds(times.quantile(0.99))) ms (p99)"
        )
    }

    private func snapshot(
        _ name: String, _ widths: [Int], _ count: Int, _ make: () -> [(Bytes, isRaw: Bool)]
    ) throws(LogError) {
        let pieces = make().map { SnapshotPieces.Piece($0.0, isRaw: $0.isRaw) }
        let (processor, begin) = (Clock.ownProcessor, Clock.nanoseconds)
        let head = SnapshotMark(index: Index(9), term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
        let writer = try SnapshotWriter(snapshots, identity: identity, keys: keys, head: head)
        for _ in 0..<count {
            for piece in pieces { try writer.append(piece) }
        }
        _ = try writer.finish()
        let stored = (try? snapshots.size(writer.name)) ?? 0
        Show.row(
            [
                name, Show.fixed(Double(Clock.ownProcessor - processor) / 1e9, 2),
                Show.fixed(Double(Clock.nanoseconds - begin) / 1e9, 2), "\(writer.count >> 20)", "\(stored >> 20)",
            ], widths)
        try SnapshotFile.remove([writer.name], snapshots)
    }
}
