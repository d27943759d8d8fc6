import Model
import Planning
import Testing
import Wire

/// A pacer with two clocks that begin at 0 ms and at `PacerBench.start`.
private final class PacerBench {
    static let start = Timestamp(seconds: 1_800_000_000)
    var time = PacerBench.start
    private var now = Moment.zero
    private var pacer = PlanPacer()

    @discardableResult
    func step(_ event: PlanPacer.Event, after milliseconds: UInt64 = 0) -> [PlanPacer.Effect] {
        now = Moment(milliseconds: now.rawValue + milliseconds)
        time = time.adding(milliseconds: milliseconds)
        return pacer.step(event, at: now, time: time)
    }

    /// Takes a change through to its plan, which `fill` makes; returns the effects of that plan.
    @discardableResult
    func plan(_ fill: (inout Plan) -> Void = { _ in }) -> [PlanPacer.Effect] {
        step(.changed)
        #expect(step(.turnEnded) == [.plan(isAfterClockJump: false)])
        var plan = Plan()
        fill(&plan)
        return step(.planned(plan))
    }
}

struct PlanPacerTests {
    private let bench = PacerBench()
    private let planning = [PlanPacer.Effect.plan(isAfterClockJump: false)]

    private func wake(at milliseconds: UInt64) -> [PlanPacer.Effect] { [.wakeAt(Moment(milliseconds: milliseconds))] }

    @Test func `the changes of one turn lead to one plan, at its end`() {
        #expect(bench.step(.turnEnded).isEmpty)
        for _ in 0..<3 { #expect(bench.step(.changed) == [.awaitEndOfTurn]) }
        #expect(bench.step(.turnEnded) == planning)
        #expect(bench.step(.planned(Plan())).isEmpty)
        #expect(bench.step(.turnEnded).isEmpty)
    }

    @Test func `a change waits while a plan is being made, and is planned when that is empty`() {
        bench.step(.changed)
        #expect(bench.step(.turnEnded) == planning)
        #expect(bench.step(.changed, after: 20).isEmpty)
        #expect(bench.step(.turnEnded).isEmpty)
        #expect(bench.step(.planned(Plan()), after: 20) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
    }

    @Test func `a change waits while a plan is in the log`() {
        bench.plan { $0.changes = [TaskChange()] }
        #expect(bench.step(.changed).isEmpty)
        #expect(bench.step(.turnEnded).isEmpty)
        #expect(bench.step(.proposalEnded(isApplied: true)) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
    }

    @Test func `an empty plan keeps no change waiting`() {
        bench.plan()
        #expect(bench.step(.changed) == [.awaitEndOfTurn])
    }

    @Test(arguments: [false, true])
    func `an applied plan is followed by another only if it was partial`(isPartial: Bool) {
        bench.plan { ($0.changes, $0.isPartial) = ([TaskChange()], isPartial) }
        #expect(bench.step(.proposalEnded(isApplied: true)) == (isPartial ? [.awaitEndOfTurn] : []))
    }

    @Test func `a refused plan is made again after half a second`() {
        bench.plan { $0.changes = [TaskChange()] }
        #expect(bench.step(.proposalEnded(isApplied: false)) == wake(at: 500))
        #expect(bench.step(.wake, after: 499) == wake(at: 500))
        #expect(bench.step(.wake, after: 1) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
    }

    @Test func `a postponed plan is made after half a second, or at the next change`() {
        bench.step(.changed)
        bench.step(.turnEnded)
        #expect(bench.step(.postponed) == wake(at: 500))
        #expect(bench.step(.wake, after: 500) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
        #expect(bench.step(.postponed) == wake(at: 1000))
        #expect(bench.step(.changed).first == .awaitEndOfTurn)
    }

    @Test func `a plan's deadline makes the next plan due just after it`() {
        let effects = bench.plan { $0.wakeAt = PacerBench.start.adding(milliseconds: 2000) }
        #expect(effects == wake(at: 2001))
        #expect(bench.step(.wake, after: 2001) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
    }

    @Test func `the wait for a deadline is at least a millisecond and at most a minute`() {
        let (past, far) = (bench.plan { $0.wakeAt = .zero }, bench.plan { $0.wakeAt = Timestamp(rawValue: .max) })
        #expect(past == wake(at: 1))
        #expect(far == wake(at: 60_000))
    }

    @Test func `a newer plan cancels the deadline of an older one`() {
        bench.plan { $0.wakeAt = PacerBench.start.adding(milliseconds: 2000) }
        bench.plan()
        #expect(bench.step(.wake, after: 2001).isEmpty)
    }

    @Test func `after a long plan the leader rests for 100 ms, counted from the next turn`() {
        let effects = bench.plan { ($0.lookedTasks, $0.isPartial) = (PlanLimits.lookedTasks / 2, true) }
        #expect(effects == wake(at: 1))
        #expect(bench.step(.turnEnded).isEmpty)
        // The plan itself took 80 ms.
        #expect(bench.step(.wake, after: 80) == wake(at: 180))
        #expect(bench.step(.changed, after: 99) == wake(at: 180))
        #expect(bench.step(.wake, after: 1) == [.awaitEndOfTurn])
        #expect(bench.step(.turnEnded) == planning)
    }

    @Test func `a shorter plan is followed by no rest`() {
        bench.plan { $0.lookedTasks = PlanLimits.lookedTasks / 2 - 1 }
        #expect(bench.step(.changed) == [.awaitEndOfTurn])
    }

    @Test func `a deadline outlasts a rest`() {
        bench.plan {
            ($0.lookedTasks, $0.wakeAt) = (PlanLimits.lookedTasks, PacerBench.start.adding(milliseconds: 900))
        }
        bench.step(.wake, after: 1)
        #expect(bench.step(.wake, after: 100) == wake(at: 901))
    }

    @Test(arguments: [(-2, true), (-1, false), (0, false), (1, false), (2, true)])
    func `a wall clock that was set by more than a second is reported once`(seconds: Int, isJump: Bool) {
        bench.plan()
        bench.step(.changed, after: 30_000)
        bench.time = Timestamp(seconds: UInt64(Int(bench.time.seconds) + seconds))
        #expect(bench.step(.turnEnded) == [.plan(isAfterClockJump: isJump)])
        bench.step(.planned(Plan()))
        bench.step(.changed)
        #expect(bench.step(.turnEnded) == planning)
    }
}
