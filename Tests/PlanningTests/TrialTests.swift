import Bytes
import Model
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A service's first task tries a change before the others get it.
struct TrialTests {
    private func updating(_ edit: (inout UpdateConfig) -> Void = { _ in }) -> World {
        var world = World(replicas: 6)
        world.editSpec { $0.update = UpdateConfig(edit) }
        world.forceRun()
        return world
    }

    private func updatedSlots(_ world: World) -> [UInt64] {
        world.running.filter { $0.spec?.forceUpdate == 1 }.map(\.slot).sorted()
    }

    @Test(arguments: [1, 2] as [UInt64])
    func `a program that fails seconds after its start costs one batch`(parallelism: UInt64) {
        var world = updating { $0.parallelism = parallelism }
        world.pass(milliseconds: 4500)
        #expect(updatedSlots(world) == Array(1...parallelism))
        world.fail(slot: 1)
        world.pass(milliseconds: 20_000)
        #expect(world.status?.state == .paused)
        #expect(world.running.count { $0.spec?.forceUpdate == 0 } == 6 - parallelism)
    }

    @Test(arguments: [0, 1, 2] as [UInt64])
    func `with start-first such a program costs no task`(parallelism: UInt64) {
        var world = updating { ($0.order, $0.parallelism) = (.startFirst, parallelism) }
        world.pass(milliseconds: 2000)
        for task in world.running where task.spec?.forceUpdate == 1 {
            world.finish([task], as: .failed)
            world.pass(milliseconds: 200)
        }
        world.pass(milliseconds: 20_000)
        #expect(world.status?.state == .paused && world.running.count { $0.spec?.forceUpdate == 0 } == 6)
    }

    @Test(arguments: [true, false])
    func `a rollback has a trial unless a task of its spec still runs`(isComplete: Bool) {
        var world = updating()
        #expect(world.settle(within: 600) { updatedSlots($0).count == (isComplete ? 6 : 3) })
        world.rollBack()
        world.pass(milliseconds: 4500)
        #expect(updatedSlots(world).count == (isComplete ? 5 : 0))
    }

    @Test(arguments: [("TERM", true), ("SIGKILL", true), ("HUP", false)])
    func `a signal that ends programs is warned of`(signal: String, isWarned: Bool) {
        var world = World(replicas: 2, Reaction { $0.signal = signal })
        let before = world.store.index
        world.forceRun()
        #expect(
            Caveats(world.store).text(of: world.store.changes(after: before) ?? []).contains("on-change=restart")
                == isWarned)
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func `a new label does not end the trial`(steps: UInt64) {
        var world = updating()
        world.pass(milliseconds: 100 * steps)
        world.editSpec { $0.labels["a"] = "b" }
        world.pass(milliseconds: 3000)
        #expect(world.running.count { $0.spec?.forceUpdate == 0 } == 5)
    }

    @Test(arguments: [true, false])
    func `a task on a silent node passes no trial until the node is heard`(isUpdate: Bool) {
        var world = World(replicas: 6, Reaction { $0.restart = true })
        let old = Set(world.running.map(\.id))
        world.editSpec { $0.update = UpdateConfig() }
        if isUpdate { world.forceRun() } else { world.roll() }
        world.pass(milliseconds: 3000)
        world.overdue = Set(world.running.filter { !old.contains($0.id) }.map(\.nodeID))
        world.pass(milliseconds: 6000)
        #expect(world.running.count { old.contains($0.id) } == 5)
        world.overdue = []
        world.pass(milliseconds: 20_000)
        #expect(world.running.count { !old.contains($0.id) } == 6)
    }

    @Test func `a failure that is reported after the monitoring period is tried again at its own position`() {
        var world = updating()
        world.overdue = Set(world.running.map(\.nodeID))
        world.pass(milliseconds: 8000)
        world.overdue = []
        world.fail(slot: 1)
        world.pass(milliseconds: 4000)
        #expect(world.status?.state == .updating && world.running.count { $0.spec?.forceUpdate == 0 } == 5)
    }

    @Test func `tolerated failures do not hold the trial for ever`() {
        var world = World(replicas: 6) { $0.restart = RestartPolicy { $0.delayMilliseconds = 0 } }
        world.editSpec { $0.update = UpdateConfig { $0.maxFailureRatio = 0.5 } }
        world.forceRun()
        for _ in 0..<15 {
            world.pass(milliseconds: 2000)
            world.fail(slot: 1)
        }
        #expect(updatedSlots(world) == [2, 3, 4, 5, 6])
    }

    @Test func `a new leader spares the tasks that it has not heard of yet`() {
        var world = updating()
        world.pass(milliseconds: 2000)
        let tried = world.running.filter { $0.slot == 1 }.map(\.id)
        var planner = Planner(generator: SplitMix(seed: 1))
        let plan = planner.plan(world.store, observed: world.observed.filter { tried.contains($0.key) }, at: world.now)
        #expect(tried.count == 1 && plan.isEmpty)
    }

    @Test func `a short trial of an unproven task lets the planner rest`() throws {
        var world = updating { $0.monitorMilliseconds = 1 }
        world.overdue = Set(world.running.map(\.nodeID))
        world.pass(milliseconds: 3000)
        world.changedTasks = Set(world.running.map(\.id))
        world.plan()
        #expect(try #require(world.wakeAt) > world.now.adding(milliseconds: 100) && updatedSlots(world) == [1])
    }

    @Test func `an update has one trial of five seconds, however long it is monitored`() {
        var world = updating { $0.monitorMilliseconds = 600_000 }
        world.pass(milliseconds: 15_000)
        #expect(updatedSlots(world).count == 6)
    }

    @Test(arguments: [true, false])
    func `an update that ignores failures has no trial`(continues: Bool) {
        var world = updating { if continues { $0.failureAction = .continue } else { $0.monitorMilliseconds = 0 } }
        world.pass(milliseconds: 4500)
        #expect(updatedSlots(world).count > 1)
    }

    @Test(arguments: [true, false])
    func `a version that ends its program reaches one task`(restarts: Bool) {
        var world = World(replicas: 6, Reaction { if restarts { $0.restart = true } else { $0.signal = "HUP" } })
        let others = Set(world.running.filter { $0.slot > 1 }.map(\.id))
        world.roll()
        world.pass(milliseconds: restarts ? 4500 : 400)
        #expect(world.versions == [2, 1, 1, 1, 1, 1])
        world.fail(slot: 1)
        world.pass(milliseconds: 20_000)
        #expect(world.rollout.state == .rolledBack && others.isSubset(of: world.running.map(\.id)))
    }

    @Test(arguments: [true, false])
    func `a good version has one trial`(restarts: Bool) {
        var world = World(replicas: 6, Reaction { if restarts { $0.restart = true } else { $0.signal = "HUP" } })
        world.roll()
        world.pass(milliseconds: restarts ? 15_000 : 1500)
        #expect(world.versions == [2, 2, 2, 2, 2, 2])
    }
}
