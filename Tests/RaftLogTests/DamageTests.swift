import Bytes
import Model
import SimulatedDisks
import Testing

@testable import RaftLog

struct DamageTests {
    /// Two segments of a member of `configuration`: five entries, each a batch of its own but for the first two.
    private func written(
        _ configuration: Configuration = Bench.three
    ) throws -> (bench: Bench, names: [String], entries: [Entry], end: Int) {
        var bench = Bench()
        var first = Bench.batch(1...2)
        first.configuration = configuration
        try bench.open().writer.append(first)
        // A new key begins a new segment.
        bench.keys = LogKeys([Bench.key(1), Bench.key(2)])
        let (writer, _) = try bench.open()
        for index in 3...5 as ClosedRange<UInt64> { try writer.append(LogBatch(entries: Bench.entries(index...index))) }
        let names = try bench.disk.list().filter { $0.hasPrefix("seg-") }
        return (bench, names, Bench.entries(1...5), writer.offset)
    }

    /// Checks that the damaged `disk` opens with all entries, or with fewer and a doubt that says how many there were.
    private func check(_ bench: Bench, _ disk: SimulatedDisk, _ entries: [Entry], _ location: String) throws {
        let (bare, keyed) = (try survey(disk, nil), try survey(disk, bench.keys))
        let log = try bench.open(disk).log
        #expect(bare.damage == log.damage && keyed.damage == log.damage, "\(location)")
        if log.damage == nil {
            #expect(keyed.entries == entries.map(\.index))
            #expect(log.entries == entries && log.hardState.doubt == nil && log.cut == nil, "\(location)")
        } else {
            #expect(log.entries == Array(entries.prefix(log.entries.count)) && log.entries.count < 5, "\(location)")
            #expect(log.hardState.doubt == LogPosition(term: Term(1), index: Index(5)), "\(location)")
            #expect(log.hardState.vote == MemberID(3) && log.configuration == Bench.three, "\(location)")
            let again = try bench.open(disk).log
            #expect(
                again.damage == nil && again.hardState == log.hardState && again.entries == log.entries, "\(location)")
        }
    }

    /// The findings of a survey: the first damage, and the entries that can be read.
    private func survey(
        _ disk: SimulatedDisk, _ keys: LogKeys?
    ) throws -> (damage: RecoveredLog.FilePosition?, entries: [Index]) {
        var damage: RecoveredLog.FilePosition?
        var entries: [Index] = []
        try LogSurvey.walk(disk, keys: keys) { item in
            switch item {
            case .damage(let file, let offset): damage = damage ?? RecoveredLog.FilePosition(file: file, offset: offset)
            case .record(let record): entries += record.content?.entries.map(\.index) ?? []
            case .segment, .torn, .reached: break
            }
        }
        return (damage, entries)
    }

    private var offsets: [Int] { Array(stride(from: 0, to: 200, by: 3)) + [1000, 4000] }

    @Test func `whichever byte is damaged, a member with peers knows how far its log went`() throws {
        let (bench, names, entries, end) = try written()
        for name in names {
            for offset in offsets + Array(stride(from: 4090, to: end, by: 3)) {
                let disk = bench.disk.copy()
                disk.flip(name, at: offset, mask: 1 << UInt8(offset % 8))
                try check(bench, disk, entries, "\(name) \(offset)")
            }
        }
    }

    /// An attacker who changes a file can also fix its checksums.
    @Test(arguments: [16, 24]) func `extreme numbers in a record count as ordinary damage`(field: Int) throws {
        let (bench, names, entries, _) = try written()
        let name = names[names.count - 1]
        var content = try #require(bench.disk.content(name))
        var offset = LogLimits.pageBytes
        // Two neighbours, so that one seems to follow the other.
        for _ in 0..<2 {
            let length = Bytes(content[offset...]).number(at: 0, as: UInt32.self)
            let end = offset + RecordHead.recordBytes(Int(length))
            content.put(UInt64.max, at: offset + field)
            let sum = unsafe Array(content[offset..<end]).withUnsafeBytes { unsafe RecordHead.checksum($0) }
            content.put(sum, at: offset + 4)
            offset = end
        }
        bench.disk.replace(name, with: content)
        try check(bench, bench.disk, entries, "\(field)")
    }

    @Test func `whichever byte is damaged, a lone member opens the whole log or fails`() throws {
        let (bench, names, entries, end) = try written(Bench.one)
        var losses = 0
        for name in names {
            for offset in offsets + Array(stride(from: 4090, to: end, by: 3)) {
                let disk = bench.disk.copy()
                disk.flip(name, at: offset, mask: 1 << UInt8(offset % 8))
                do throws(LogError) {
                    let log = try bench.open(disk).log
                    #expect(log.entries == entries && log.damage == nil && log.cut == nil, "\(name) \(offset)")
                } catch {
                    guard case .lost(name, _) = error else {
                        Issue.record("\(error) for byte \(offset) of \(name)")
                        continue
                    }
                    losses += 1
                }
            }
        }
        #expect(losses > 100)
    }

    @Test func `a segment of the wrong length is read as far as it goes`() throws {
        let (bench, names, entries, end) = try written()
        var whole = 0
        for name in names {
            for length in [0, 1, 4095, 4096, 4097, end - 1, end, 65_535, 65_537] {
                let disk = bench.disk.copy()
                let content = try #require(disk.content(name)) + [7]
                disk.replace(name, with: Array(content.prefix(length)))
                try check(bench, disk.copy(), entries, "\(name) of \(length) bytes")
                let (writer, log) = try bench.open(disk)
                guard log.damage == nil else { continue }
                whole += 1
                try writer.append(LogBatch(entries: Bench.entries(6...6)))
                #expect(try bench.open(disk).log.entries == Bench.entries(1...6), "\(name) of \(length) bytes")
            }
        }
        #expect(whole >= 4)
    }

    @Test func `a log without its tail may lack entries`() throws {
        let (bench, _, entries, _) = try written()
        bench.disk.replace(TailFile.name, with: nil)
        #expect(try survey(bench.disk, nil).damage == RecoveredLog.FilePosition(file: TailFile.name, offset: 0))
        let log = try bench.open(bench.disk).log
        #expect(log.damage?.file == TailFile.name && log.entries == entries)
        #expect(try #require(log.hardState.doubt).index > Index(5))
        #expect(try bench.open(bench.disk).log.damage == nil)
    }

    @Test func `a segment zeroed from any offset onward counts as damaged`() throws {
        let (bench, names, entries, end) = try written()
        try #require(end > 4096)
        for from in stride(from: 4096, to: end, by: 24) {
            let disk = bench.disk.copy()
            var content = try #require(disk.content(names[1]))
            for offset in from..<content.count { content[offset] = 0 }
            disk.replace(names[1], with: content)
            #expect(try bench.open(disk.copy()).log.damage != nil)
            try check(bench, disk, entries, "zeros from \(from)")
        }
    }

    @Test func `swapped records and segments are refused, and a missing segment counts as damage`() throws {
        let (bench, names, _, _) = try written()
        let first = try #require(bench.disk.content(names[0]))
        let second = try #require(bench.disk.content(names[1]))
        let swapped = bench.disk.copy()
        swapped.replace(names[0], with: second)
        swapped.replace(names[1], with: first)
        #expect(throws: LogError.self) { try bench.open(swapped) }
        let copied = bench.disk.copy()
        copied.replace(names[1], with: Array(first[..<4096]) + second[4096...])
        #expect(throws: LogError.self) { try bench.open(copied) }
        let missing = bench.disk.copy()
        missing.replace(names[0], with: nil)
        let log = try bench.open(missing).log
        #expect(log.entries.isEmpty && log.hardState.doubt == LogPosition(term: Term(1), index: Index(5)))

        // The second and third record of the newest segment have the same size.
        let size = RecordHead.recordBytes(Int(Bytes(second).number(at: 4096, as: UInt32.self)))
        let length = RecordHead.recordBytes(Int(Bytes(second).number(at: 4096 + size, as: UInt32.self)))
        let one = 4096 + size..<4096 + size + length
        let two = one.upperBound..<one.upperBound + length
        let records = bench.disk.copy()
        var content = second
        content.replaceSubrange(one, with: second[two])
        content.replaceSubrange(two, with: second[one])
        records.replace(names[1], with: content)
        #expect(throws: LogError.forged(file: names[1], offset: one.lowerBound)) { try bench.open(records) }
    }

    @Test func `a log survives one bad bounds page, but not two`() throws {
        let (bench, _, entries, _) = try written()
        let disk = bench.disk.copy()
        disk.flip("meta-B", at: 140, mask: 1)
        #expect(try bench.open(disk).log.entries == entries)
        disk.replace("meta-B", with: nil)
        let (writer, _) = try bench.open(disk)
        for term in 2...5 as ClosedRange<UInt64> {
            try writer.append(LogBatch(hardState: HardState(term: Term(term))))
        }
        #expect(try bench.open(disk).log.hardState.term == Term(5))
        disk.flip("meta-B", at: 140, mask: 1)
        disk.flip("meta-A", at: 3000, mask: 1)
        #expect(throws: LogError.corrupt(file: "meta-A", offset: 0)) { try bench.open(disk) }
    }

    @Test func `after a torn batch that was never proved durable, a new segment begins with unused ordinals`()
        throws
    {
        let (bench, names, entries, end) = try written()
        // The tail is as it was before the last entries.
        let tail = try #require(try TailFile.readNewestPage(bench.disk, bench.keys, bench.identity))
        bench.disk.flip(TailFile.name, at: tail.pageIndex * LogLimits.pageBytes, mask: 1)
        bench.disk.flip(names[1], at: end - 20, mask: 4)
        let (writer, log) = try bench.open()
        #expect(log.cut?.file == names[1] && log.entries == Array(entries.dropLast()))
        let bound = writer.bounds.ordinal
        try writer.append(LogBatch(entries: Bench.entries(5...6, bytes: 7)))
        #expect(writer.ordinal > bound && writer.segmentCount == 3)
        let again = try bench.open().log
        #expect(again.entries == Array(entries.dropLast()) + Bench.entries(5...6, bytes: 7) && again.cut == nil)
    }
}
