import Model
import Testing

@testable import Dispatching

struct PacingTests {
    private static let (large, small) = (
        Source.secret(SecretID(high: 1, low: 1)), Source.secret(SecretID(high: 2, low: 1))
    )
    private static let many = 2 * Pacing.placementsPerTurn + 5
    private var pacing = Pacing()

    /// The numbers of the tasks that the present turn has room for; 0 uses `small`.
    private mutating func takeTasks() -> [Int] {
        let share = pacing.takePlacements { source in
            (source == Self.large ? 1...Self.many : 0...0).map { (TaskID(high: 1, low: UInt64($0)), NodeID.none) }
        }
        return share.map { Int($0.task.low) }
    }

    private mutating func takeLaterTurns() -> [[Int]] {
        var turns: [[Int]] = []
        while turns.count < 100, let wake = pacing.nextWake {
            pacing.advanceTurn(to: wake)
            turns.append(takeTasks())
        }
        return turns
    }

    @Test mutating func `the tasks of a changed secret are examined over several turns, each once`() {
        pacing.noticeSources([Self.large])
        let (first, again) = (takeTasks(), takeTasks())
        let turns = [first] + takeLaterTurns()
        #expect(again.isEmpty && !pacing.hasDeferred)
        let listing = Self.many / Pacing.listedPerPlacement
        #expect(turns.map(\.count) == [Pacing.placementsPerTurn - listing, Pacing.placementsPerTurn, 5 + listing])
        #expect(Array(turns.joined()) == Array(1...Self.many))
    }

    @Test mutating func `changes that arrive meanwhile are not lost, and share one further pass`() {
        pacing.noticeSources([Self.large])
        let first = takeTasks()
        for _ in 0..<3 { pacing.noticeSources([Self.small, Self.large]) }
        let all = first + takeLaterTurns().joined()
        let pass = Array(1...Self.many)
        #expect(all == pass + pass + [0])
    }
}
