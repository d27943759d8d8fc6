import Bytes
import Cryptography
import Model
import SimulatedDisks
import Wire

@testable import RaftLog

extension FuzzTarget {
    /// The plaintexts of a log's records, in sequence, as any holder of the log's key could write them.
    ///
    /// The replayed entries have no gap and no decreasing term.
    static let record = FuzzTarget(
        name: "record",
        variants: 7,
        seeds: {
            let plain = Member.batches.map { Member.record($0).encoded() }
            return plain.map { Bytes(Input.piece($0)) } + [Bytes(plain.flatMap(Input.piece))]
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            var replay = Replay()
            while !input.isEmpty, replay.applyStored(input.piece()) {
                let entries = replay.entries
                for (entry, next) in zip(entries, entries.dropFirst()) {
                    try Broken.unless(
                        next.index.rawValue == entry.index.rawValue + 1 && next.term >= entry.term,
                        "\(next.index) follows \(entry.index)")
                }
            }
        })

    /// A log's folder that was tampered with, by changing bytes and optionally repairing the checksums.
    ///
    /// Recovery finds the written entries or a prefix of them, or refuses; never anything else. It detects a loss
    /// unless both sources were changed: the tail, and the records or the header fields that identify them.
    static let segment = FuzzTarget(
        name: "segment",
        seeds: {
            [[0], [0, 1, 16, 0, 1], [1, 0, 0, 80, 1], [4, 2, 16, 72, 255], [3, 2, 0, 79, 1], [5, 2, 16, 16, 255]]
                .map { Bytes($0) }
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let disk = Member.newLog()
            let names = Member.names
            let kind = input.byte()
            var (hasTail, hasRecords) = (true, true)
            while !input.isEmpty {
                let name = names[Int(input.byte()) % names.count]
                let offset = input.word()
                let value = input.byte()
                guard var content = disk.content(name), offset < content.count - 8 else { continue }
                if name == TailFile.name { hasTail = false }
                if name.hasPrefix("seg-"), kind & 3 != 0 || offset + 8 > LogLimits.pageBytes { hasRecords = false }
                if kind & 4 == 4 {
                    // Overwrites a whole 64-bit number, for example with its minimum or maximum.
                    content.replaceSubrange(offset..<offset + 8, with: repeatElement(value, count: 8))
                } else {
                    content[offset] ^= value
                }
                if kind & 1 == 1 { Member.mendSum(&content) }
                if kind & 1 == 1, name.hasPrefix("seg-") { Member.mendRecords(&content) }
                disk.replace(name, with: content)
            }
            if kind & 2 == 2 { Member.rename(disk) }
            try Member.survey(disk)
            guard let log = try? Member.open(disk, Member.newSnapshots()).log else { return }
            try Broken.unless(Member.entries.starts(with: log.entries), "recovery found unwritten entries")
            guard hasTail || hasRecords else { return }
            try Broken.unless(
                log.entries == Member.entries || log.hardState.doubt != nil, "the member did not detect a loss")
        })

    /// The tail of an intact log. The first byte selects modified pages, or a correctly keyed page with any numbers.
    ///
    /// The log stays intact, though the member may get a doubt; the tail alone never removes an entry.
    static let tail = FuzzTarget(
        name: "tail",
        seeds: {
            [[0, 0, 120, 1, 16, 0, 1], [1, 0, 0, 0, 0, 0, 0, 0, 9], [1] + [UInt8](repeating: 255, count: 60)].map {
                Bytes($0)
            }
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let disk = Member.newLog()
            if input.byte() & 1 == 0 {
                guard var content = disk.content(TailFile.name) else { throw Broken("no tail") }
                while !input.isEmpty {
                    let offset = input.word()
                    let value = input.byte()
                    if offset < content.count { content[offset] ^= value }
                }
                disk.replace(TailFile.name, with: content)
            } else {
                func number() -> UInt64 { input.bytes(8).reduce(0) { $0 << 8 | UInt64($1) } }
                func position() -> LogPosition { LogPosition(term: Term(number()), index: Index(number())) }
                var tail = Tail(ordinal: number(), position: position())
                while !input.isEmpty, tail.known.count < 100 { tail.known[MemberID(number())] = position() }
                guard Member.write(tail, to: disk) else { throw Broken("the tail can't be written") }
            }
            try Member.survey(disk)
            guard let log = try? Member.open(disk, Member.newSnapshots()).log else {
                throw Broken("an intact log does not open")
            }
            try Broken.unless(log.entries == Member.entries, "entries are gone")
        })

    /// A snapshot: the first byte says whether the input modifies an intact file, or is a leader's stream.
    static let snapshot = FuzzTarget(
        name: "snapshot",
        seeds: {
            let stream = Member.pieces.flatMap { $0.head.array + $0.content }
            return [Bytes([0, 16, 0, 1]), Bytes([1] + stream), Bytes([3] + stream + [8, 0, 0, 0, 1, 2, 3, 4])]
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let kind = input.byte()
            if kind & 1 == 0 {
                let folder = Member.newSnapshots()
                guard var content = folder.content(Member.snapshotName) else { throw Broken("no snapshot") }
                while !input.isEmpty {
                    let offset = input.word()
                    let value = input.byte()
                    if offset < content.count { content[offset] ^= value }
                }
                if kind & 2 == 2 { Member.mendSum(&content) }
                folder.replace(Member.snapshotName, with: content)
                let read = Member.read(folder)
                try Broken.unless(
                    Member.stream.starts(with: read.bytes) && (!read.isWhole || read.bytes == Member.stream),
                    "the snapshot differs from the written one")
            } else {
                let folder = SimulatedDisk()
                let stream = input.remainder()
                guard Member.write(stream, cut: max(1, Int(kind >> 1)), to: folder) else { return }
                let read = Member.read(folder)
                try Broken.unless(read.isWhole && read.bytes == stream.array, "the stream read back differs")
            }
        })
}

/// One member's folders, the same in every run.
private enum Member {
    static let identity = LogIdentity(
        cluster: ClusterID(high: 1, low: 2), member: MemberID(3), incarnation: Incarnation(high: 4, low: 5))
    static let keys: LogKeys = {
        var random = Generator(seed: 1)
        return LogKeys([LogKey(id: 1, secret: SecretBox(Random.secret(32, from: &random)))])
    }()
    static let entries: [Entry] = (UInt64(1)...6).map { index in
        Entry(
            term: Term(index / 4 + 1), index: Index(index), kind: .command,
            body: Bytes((0..<100).map { UInt8(truncatingIfNeeded: $0 / 9) }), sealed: [1, 2, 3])
    }
    static let batches = [
        LogBatch(
            hardState: HardState(term: Term(1), vote: MemberID(3), commit: Index(1)), entries: Array(entries[..<2]),
            configuration: Configuration(voters: [MemberID(3), MemberID(4), MemberID(5)])),
        LogBatch(entries: Array(entries[2..<3])),
        LogBatch(hardState: HardState(term: Term(2), vote: .none, commit: Index(2)), entries: Array(entries[3...])),
    ]

    static func record(_ batch: LogBatch) -> LogRecord {
        var record = LogRecord()
        record.hardState = batch.hardState
        record.entries = batch.entries.map { LogEntry($0) }
        record.configuration = batch.configuration
        return record
    }

    static func open(
        _ disk: SimulatedDisk, _ snapshots: SimulatedDisk
    ) throws(LogError) -> (writer: LogWriter, log: RecoveredLog) {
        try LogWriter.open(
            disk, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 16 * LogLimits.pageBytes,
            random: Generator(seed: 2))
    }

    /// A log of three batches, to be changed.
    static func newLog() -> SimulatedDisk { unsafe disk.copy() }

    private nonisolated(unsafe) static let disk: SimulatedDisk = {
        let disk = SimulatedDisk()
        do throws(LogError) {
            let writer = try open(disk, SimulatedDisk()).writer
            for batch in batches { try writer.append(batch) }
        } catch {
            preconditionFailure("a log on a good disk: \(error)")
        }
        return disk
    }()
    /// Checks that the tools find only written entries in the folder, with and without the keys.
    static func survey(_ disk: SimulatedDisk) throws(Broken) {
        var found: [Index] = []
        try? LogSurvey.walk(disk, keys: nil) { _ in }
        try? LogSurvey.walk(disk, keys: keys) { item in
            if case .record(let record) = item { found += record.content?.entries.map(\.index) ?? [] }
        }
        try Broken.unless(found.allSatisfy { entries.map(\.index).contains($0) }, "the survey found unwritten entries")
    }

    /// Writes `tail` as the newest page, under the log's own key.
    static func write(_ tail: Tail, to disk: SimulatedDisk) -> Bool {
        do throws(LogError) {
            var random = Generator(seed: 7)
            let found = try TailFile.readNewestPage(disk, keys, identity)
            try TailFile(disk, keys, identity, after: found, random: &random).write(tail)
            return true
        } catch {
            return false
        }
    }

    /// The names of the files that recovery reads.
    static let names = (try? unsafe disk.list().filter { !$0.hasPrefix("spare-") }) ?? []

    /// Repairs the checksum of a file's first page, as any attacker could.
    static func mendSum(_ content: inout [UInt8]) {
        var page = Array(content[..<LogLimits.pageBytes])
        page.putChecksum()
        content.replaceSubrange(..<LogLimits.pageBytes, with: page)
    }

    /// Repairs the checksums of a segment's records, as far as their lengths can be followed.
    static func mendRecords(_ content: inout [UInt8]) {
        var offset = LogLimits.pageBytes
        while offset + RecordHead.overheadBytes <= content.count {
            let length = Int(Bytes(content[offset..<offset + 4]).number(at: 0, as: UInt32.self))
            let end = offset + RecordHead.recordBytes(length)
            guard length > 0, end <= content.count else { return }
            let record = Array(content[offset..<end])
            let sum = unsafe record.withUnsafeBytes { unsafe RecordHead.checksum($0) }
            content.put(sum, at: offset + 4)
            offset = end
        }
    }

    /// Gives each segment the name that its header states.
    static func rename(_ disk: SimulatedDisk) {
        for name in names where name.hasPrefix("seg-") {
            guard let content = disk.content(name) else { continue }
            let page = Bytes(content)
            disk.replace(name, with: nil)
            disk.replace(SegmentHeader.name(page.number(at: 72), Index(page.number(at: 80))), with: content)
        }
    }

    // MARK: Snapshots

    static let head = SnapshotMark(index: Index(6), term: Term(2), configuration: Configuration(voters: [MemberID(3)]))
    static let pieces = [
        SnapshotPieces.Piece(Bytes([UInt8](repeating: 5, count: 300)), isRaw: false),
        SnapshotPieces.Piece(Bytes((0..<100).map { UInt8($0) }), isRaw: true),
        SnapshotPieces.Piece(Bytes(utf8: "end"), isRaw: false),
    ]
    static let stream = pieces.flatMap { $0.head.array + $0.content }
    static let snapshotName = (try? unsafe snapshots.list().first) ?? ""

    static func newSnapshots() -> SimulatedDisk { unsafe snapshots.copy() }

    private nonisolated(unsafe) static let snapshots: SimulatedDisk = {
        let folder = SimulatedDisk()
        guard write(Bytes(stream), cut: stream.count, to: folder) else { preconditionFailure("no snapshot") }
        return folder
    }()

    static func write(_ stream: Bytes, cut: Int, to folder: SimulatedDisk) -> Bool {
        do throws(LogError) {
            let writer = try SnapshotWriter(
                folder, identity: identity, keys: keys, head: head, random: Generator(seed: 3))
            for start in stride(from: 0, to: stream.count, by: cut) {
                try writer.append(stream: stream.slice(start..<min(stream.count, start + cut)))
            }
            _ = try writer.finish()
            return true
        } catch {
            return false
        }
    }

    static func read(_ folder: SimulatedDisk) -> (bytes: [UInt8], isWhole: Bool) {
        var bytes: [UInt8] = []
        do throws(LogError) {
            let name = (try? folder.list().first) ?? ""
            let reader = try SnapshotReader(folder, identity: identity, keys: keys, name: name)
            while let portion = try reader.nextPortion() { bytes += portion }
            return (bytes, true)
        } catch {
            return (bytes, false)
        }
    }
}
