import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

extension World {
    /// The running tasks that were asked to verify a version report `stage`.
    fileprivate mutating func answer(_ stage: DeliveryStage) {
        for task in running {
            guard let given = store.taskVersions.versions(for: task).first, given.next != 0 else { continue }
            var line = HeldVersion { ($0.source, $0.version, $0.attempt) = (given.source, given.next, given.attempt) }
            line.stage = stage
            ledger[task.id] = [line]
            changedTasks.insert(task.id)
        }
        settle()
    }
}

@Suite struct VerifiedRestartTests {
    private static let reaction = Reaction { ($0.restart, $0.verify) = (true, ["check"]) }

    @Test func `a task is replaced only once it has verified, also under a new leader; the way back does not wait`() {
        var world = World(replicas: 2, Self.reaction)
        world.roll()
        world.answer(.delivered)
        world.elect(3, silence: 2000)
        world.settle()
        #expect(world.versions == [1, 1])
        world.answer(.verified)
        #expect(world.versions == [2, 1])
        world.steer(.abort)
        world.settle()
        #expect(world.versions == [1, 1])
    }

    @Test func `a refusal stops the rollout and no task, and a resume asks again`() {
        var world = World(replicas: 2, Self.reaction)
        let first = world.running.map(\.id)
        world.roll { $0.failureAction = .pause }
        world.answer(.failed)
        #expect(world.rollout.state == .paused)
        world.steer(.resume)
        world.settle()
        #expect(world.rollout.state == .running && world.running.map(\.id) == first)
        world.answer(.verified)
        #expect(world.versions == [2, 1])
    }

    @Test func `a task that refuses a version which completes keeps its own`() {
        var world = World(replicas: 2, Self.reaction)
        world.roll { $0.maxFailureRatio = 0.5 }
        world.answer(.verified)
        world.report()
        world.settle()
        world.answer(.failed)
        #expect(world.rollout.state == .completed && world.versions == [2, 1])
    }
}
