import Model
import SimulatedDisks
import Testing

@testable import RaftLog

/// Losses at the beginning of a segment or of the log, which no later entry shows.
struct LostStartTests {
    private let bench = Bench()
    private let end = LogPosition(term: Term(1), index: Index(4))

    /// A log of two entries, and its tail at that moment: a power cut may leave no newer tail.
    private func begin() throws -> (writer: LogWriter, tail: [UInt8]?) {
        let (writer, _) = try bench.open()
        try writer.append(LogBatch(hardState: HardState(term: Term(1)), configuration: Bench.three))
        try writer.append(Bench.batch(1...2))
        return (writer, bench.disk.content(TailFile.name))
    }

    /// The first start finds the damage (L6); the second keeps the doubt and finds no more (L7).
    private func expectDoubt() throws {
        for isFirst in [true, false] {
            let log = try bench.open().1
            #expect((log.damage != nil) == isFirst)
            #expect(try #require(log.hardState.doubt) >= end)
        }
    }

    @Test func `the first batch of a segment is never mistaken for a torn end`() throws {
        let (writer, tail) = try begin()
        writer.current = nil
        try writer.append(Bench.batch(3...4))
        let name = writer.segments[1].name
        bench.disk.replace(name, with: bench.disk.content(name).map { Array($0[..<LogLimits.pageBytes]) })
        bench.disk.replace(TailFile.name, with: tail)
        var damaged: [String] = []
        try LogSurvey.walk(bench.disk, keys: nil) { if case .damage(let file, _) = $0 { damaged.append(file) } }
        #expect(damaged == [name])
        try expectDoubt()
    }

    @Test(arguments: [false, true])
    func `the loss of the oldest segment is noticed when the next holds only a vote`(isTailOld: Bool) throws {
        let (writer, tail) = try begin()
        try writer.append(Bench.batch(3...4))
        writer.current = nil
        try writer.append(LogBatch(hardState: HardState(term: Term(2), vote: MemberID(4))))
        bench.disk.replace(writer.segments[0].name, with: nil)
        if isTailOld { bench.disk.replace(TailFile.name, with: tail) }
        try expectDoubt()
    }
}
