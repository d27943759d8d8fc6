import Bytes
import Cryptography
import Model
import SimulatedDisks
import Testing

@testable import RaftLog

/// Random histories, each ended by a kill or a power cut and then damaged at one offset.
///
/// In every case the acknowledged entries are found, or the member knows that they are missing. Damage may pass for an
/// unfinished write only after a power cut, and only in records written since the tail was last synchronised.
struct LossTests {
    enum Damage: CaseIterable {
        case flip, sector, page, end
    }

    /// One member's disk at the end of a history, and the entries that it had acknowledged.
    private struct History {
        var bench = Bench()
        var entries: [Entry] = []
        /// How many entries the synchronised tail covers: their loss must be noticed even after a power cut.
        var recordedInTail = 0
        var term: UInt64 = 1
        /// The offset at which the records end, for each segment.
        var ends: [String: Int] = [:]

        var position: LogPosition {
            entries.last.map { LogPosition(term: $0.term, index: $0.index) } ?? LogPosition()
        }
    }

    private func history(_ configuration: Configuration, _ generator: inout SplitMix) throws -> History {
        var history = History()
        history.bench.seed = generator.next()
        if configuration == Bench.one { history.bench.initialConfiguration = configuration }
        let (writer, _) = try history.bench.open()
        try writer.append(LogBatch(hardState: HardState(term: Term(1)), configuration: configuration))
        let known = Dictionary(uniqueKeysWithValues: configuration.voters.dropFirst().map { ($0, LogPosition()) })
        try writer.syncTail(known)
        for _ in 0..<Int.random(in: 2...40, using: &generator) {
            switch UInt64.random(in: 0..<10, using: &generator) {
            case 0:
                try writer.syncTail(known)
                history.recordedInTail = history.entries.count
            case 1:
                history.term += 1
                try writer.append(LogBatch(hardState: HardState(term: Term(history.term), vote: MemberID(3))))
            default:
                let first = UInt64(history.entries.count) + 1
                let sealed = Random.bytes(Int.random(in: 0...3000, using: &generator), from: &generator)
                let entries = (first...first + 2).map {
                    Entry(term: Term(history.term), index: Index($0), kind: .command, sealed: sealed)
                }
                try writer.append(LogBatch(entries: entries))
                history.entries += entries
            }
            history.ends[writer.segments.last!.name] = writer.offset
        }
        return history
    }

    private func damage(_ history: History, _ kind: Damage, _ generator: inout SplitMix) -> String {
        let disk = history.bench.disk
        let name = history.ends.keys.sorted().randomElement(using: &generator)!
        let offset = Int.random(in: 0..<history.ends[name]!, using: &generator)
        var content = disk.content(name)!
        switch kind {
        case .flip: content[offset] ^= 1 << UInt8(offset % 8)
        case .sector: content.replaceSubrange(offset & ~511..<offset & ~511 + 512, with: repeatElement(0, count: 512))
        case .page: content.replaceSubrange(offset & ~4095..<offset & ~4095 + 4096, with: repeatElement(0, count: 4096))
        case .end: content.replaceSubrange(offset..., with: repeatElement(0, count: content.count - offset))
        }
        disk.replace(name, with: content)
        return "\(kind) at \(offset) of \(name)"
    }

    @Test func `records after a damaged header count for the doubt, even if a power cut left an older tail`()
        throws
    {
        let bench = Bench()
        let (writer, _) = try bench.open()
        try writer.append(LogBatch(hardState: HardState(term: Term(1)), configuration: Bench.three))
        try writer.append(Bench.batch(1...3))
        try writer.syncTail([MemberID(4): LogPosition()])
        let tail = bench.disk.content(TailFile.name)
        try writer.append(Bench.batch(4...6))
        bench.disk.replace(TailFile.name, with: tail)
        bench.disk.flip(writer.segments[0].name, at: 100, mask: 1)
        #expect(try bench.open().log.hardState.doubt?.index ?? .zero >= Index(6))
    }

    @Test(arguments: [Bench.one, Bench.three], [true, false])
    func `no damage silently removes stored entries`(configuration: Configuration, isKill: Bool) throws {
        var (losses, torn) = (0, 0)
        for seed in 40..<64 as Range<UInt64> {
            var generator = SplitMix(seed: seed)
            let history = try history(configuration, &generator)
            if !isKill { history.bench.disk.crash(&generator) }
            let kind = Damage.allCases[Int(seed % 4)]
            let what = Comment(rawValue: "seed \(seed): \(damage(history, kind, &generator))")
            do throws(LogError) {
                let log = try history.bench.open().log
                #expect(Array(history.entries.prefix(log.entries.count)) == log.entries, what)
                if log.entries.count == history.entries.count { continue }
                if log.damage == nil {
                    #expect(!isKill && log.entries.count >= history.recordedInTail, what)
                    torn += 1
                } else {
                    losses += 1
                    let least = isKill ? history.entries.count : history.recordedInTail
                    #expect(configuration == Bench.three, what)
                    #expect(log.hardState.doubt?.index ?? .zero >= Index(UInt64(least)), what)
                    if isKill { #expect(log.hardState.doubt == history.position, what) }
                    #expect(log.hardState.term >= Term(history.term), what)
                }
            } catch {
                losses += 1
                guard case .lost = error else {
                    Issue.record("\(error)", sourceLocation: #_sourceLocation)
                    continue
                }
                #expect(configuration == Bench.one, what)
            }
        }
        #expect(losses > 12 && (isKill || torn > 0))
    }
}
