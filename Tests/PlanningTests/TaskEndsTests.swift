import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

private let restarts = Reaction { $0.restart = true }

extension World {
    /// Lets time pass while tasks end by themselves, until `isDone`.
    ///
    /// - Parameter life: the milliseconds for which a task runs, by its version; `nil`: for ever.
    fileprivate mutating func live(
        steps: Int = 400, ending state: TaskState = .complete,
        until isDone: (World) -> Bool = { $0.rollout.state.hasEnded },
        _ life: (UInt64) -> UInt64?
    ) {
        for _ in 0..<steps where !isDone(self) {
            step()
            report()
            finish(
                running.filter { task in
                    guard let life = life(store.taskVersions.versions(for: task)[0].version) else { return false }
                    return observed[task.id]?.since.adding(milliseconds: life) ?? now <= now
                }, as: state)
        }
    }

    /// One task that ends after six seconds, as two before it have; it has run for three.
    fileprivate static func cycling() -> World {
        var world = World(replicas: 1, nil)
        world.live(until: { $0.store.allTasks.count == 3 && $0.running.count == 1 }) { _ in 6000 }
        world.settle(30)
        return world
    }

    /// Tasks that never get healthy, and are restarted at once; each round ends the older of the two.
    fileprivate mutating func restartSickTasks(rounds: Int) {
        for round in 0..<rounds where !rollout.state.hasEnded {
            finish(store.allTasks.filter { $0.isPlaced && $0.slot == round % 2 + 1 }, as: .failed)
            settle(10)
        }
    }

    fileprivate static func sick() -> World {
        World(replicas: 2) { task in
            task.program?.command = ["sick"]
            task.restart = RestartPolicy { $0.delayMilliseconds = 0 }
        }
    }
}

@Suite struct TaskEndsTests {
    @Test(arguments: [RestartCondition.none, .onFailure], [TaskState.complete, .failed])
    func `a migration that runs during a rollout fails it only by failing`(
        condition: RestartCondition, end: TaskState
    ) {
        var world = World(replicas: 1, nil) { $0.restart = RestartPolicy { $0.condition = condition } }
        world.finish(world.running)
        var spec = world.spec
        spec.task?.forceUpdate += 1
        world.update(spec)
        world.plan()
        world.roll()
        world.live(ending: end) { _ in 1000 }
        #expect(world.rollout.state == (end == .complete ? .completed : .rolledBack))
    }

    @Test func `a job that finishes while it is the canary has not failed`() {
        var world = World(replicas: 1) { $0.restart = RestartPolicy { $0.condition = .none } }
        world.roll(canary: 1)
        world.finish(world.running)
        world.settle()
        #expect(world.rollout.state == .completed)
    }

    @Test func `a task that ends as its predecessors did has not failed`() {
        var world = World.cycling()
        world.roll()
        world.live { _ in 6000 }
        #expect(world.rollout.state == .completed && world.rollout.troubles.isEmpty)
    }

    @Test func `a task whose first life ends is judged by its replacement`() {
        var world = World(replicas: 1, nil)
        world.roll { $0.monitorMilliseconds = 10_000 }
        world.live { _ in 6000 }
        #expect(world.rollout.state == .completed && world.store.allTasks.count == 3)
    }

    @Test(arguments: [TaskState.complete, .failed])
    func `a service that ends regularly has failed if it ends at once with the new version`(state: TaskState) {
        var world = World.cycling()
        world.roll()
        world.live(until: { $0.running.isEmpty }) { _ in 6000 }
        world.live(ending: state) { $0 == 2 ? 0 : nil }
        #expect(world.rollout.state == .rolledBack)
    }

    @Test func `a task that waited out its restart delay has started with the new version`() {
        var world = World.cycling()
        world.live(until: { $0.running.isEmpty }) { _ in 6000 }
        world.settle(30)
        world.roll()
        world.live { $0 == 2 ? 0 : nil }
        #expect(world.rollout.state == .rolledBack)
    }

    @Test(arguments: [restarts, Reaction { $0.signal = "HUP" }])
    func `a server that quits with 0 on every start has failed, and does not excuse the next version`(
        reaction: Reaction
    ) {
        var world = World(replicas: 1, reaction) { $0.restart = RestartPolicy { $0.delayMilliseconds = 100 } }
        for version in UInt8(2)...3 {
            world.roll(version)
            world.live { $0 > 1 ? 0 : nil }
            #expect(world.rollout.state == .rolledBack && world.rollout.message.contains("again with exit code 0"))
            #expect(world.settle(within: 100) { $0.running.count == 1 })
        }
    }

    @Test func `a server that quits once and then runs has not failed`() {
        var world = World(replicas: 1)
        world.roll()
        world.finish(world.running)
        world.settle(45)
        #expect(world.rollout.state == .running)
        world.live { _ in nil }
        #expect(world.rollout.state == .completed)
    }

    @Test func `a restart delay of an hour holds no rollout`() {
        var world = World(replicas: 1) { $0.restart = RestartPolicy { $0.delayMilliseconds = 3_600_000 } }
        world.roll()
        world.finish(world.running)
        world.settle()
        #expect(world.rollout.state == .completed)
    }

    @Test func `a task that is still starting is waited for`() {
        var world = World.sick()
        world.roll { $0.parallelism = 0 }
        world.settle(100)
        #expect(world.rollout.state == .running)
        for task in world.store.allTasks { world.observed[task.id]?.state = .running }
        world.live { _ in nil }
        #expect(world.rollout.state == .completed)
    }

    @Test func `a task that was starting and never gets healthy is judged by its replacement`() {
        var world = World.sick()
        world.roll { $0.parallelism = 0 }
        world.restartSickTasks(rounds: 2)
        #expect(world.rollout.state == .running)
        world.restartSickTasks(rounds: 10)
        #expect(world.rollout.state == .rolledBack)
    }

    @Test func `tasks that never got healthy before hold no rollout`() {
        var world = World.sick()
        world.restartSickTasks(rounds: 2)
        world.roll { $0.parallelism = 0 }
        world.restartSickTasks(rounds: 12)
        #expect(world.rollout.state == .completed)
    }
}
