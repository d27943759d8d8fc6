import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A failure of a node is no verdict on a value or a spec.
struct SickNodeTests {
    private let deadEngine = Fault(.engineFailed, text: "the engine is away")

    /// Lets time pass, in which the tasks of `sick` nodes can't take a new version, and the others do.
    private func pass(_ world: inout World, steps: Int, sick: Set<UInt64>) {
        for _ in 0..<steps {
            world.step()
            for task in world.running {
                let isSick = sick.contains(task.nodeID.high)
                world.ledger[task.id] = world.store.taskVersions.versions(for: task).map { given in
                    var line = HeldVersion {
                        ($0.source, $0.version, $0.attempt) = (given.source, given.version, given.attempt)
                    }
                    (line.taskID, line.stage, line.confirmed, line.shown) = (task.id, .notified, true, given.version)
                    if isSick, given.version > 1 {
                        (line.stage, line.confirmed, line.shown, line.fault) = (.delivered, false, 1, deadEngine)
                    }
                    return line
                }
                world.changedTasks.insert(task.id)
            }
            world.plan()
        }
    }

    @Test func `the scheduler avoids a node that reports a fault, and says so if there is no other`() {
        var world = World(nodes: 2)
        world.sicken(1, .diskFailed)
        world.create(World.spec(replicas: 3))
        world.settle()
        #expect(world.running.map(\.nodeID.high) == [2, 2, 2])
        world.sicken(2, .diskFailed)
        world.scale(4)
        world.settle()
        let waiting = world.store.allTasks.first { $0.nodeID == .none }?.status
        #expect(waiting?.error == "no suitable node (the disk is full or refuses writes on 2 nodes)")
        world.sicken(1, nil)
        world.settle()
        #expect(world.running.count == 4)
    }

    @Test(arguments: [FaultReason.engineFailed, .networkFailed, .portRefused])
    func `a fault keeps only those tasks away that it hinders`(reason: FaultReason) {
        var world = World(nodes: 1)
        world.sicken(1, reason)
        world.create(World.spec(replicas: 1))
        world.settle()
        #expect(world.running.count == 1)
    }

    @Test func `a task that its node can't start fails no update, uses up no attempt, and is placed elsewhere`() throws
    {
        var world = World(replicas: 1) { $0.restart = RestartPolicy { $0.condition = .none } }
        world.editSpec { $0.update = UpdateConfig { ($0.failureAction, $0.monitorMilliseconds) = (.rollback, 1000) } }
        world.forceRun()
        #expect(world.settle(within: 20) { $0.store.allTasks.contains { $0.spec?.forceUpdate == 1 && $0.isPlaced } })
        let refused = try #require(world.store.allTasks.first { $0.spec?.forceUpdate == 1 })
        world.finish(refused) { ($0.state, $0.fault) = (.rejected, Fault(.networkFailed, text: "no space")) }
        world.pass(milliseconds: 5000)
        #expect(world.status?.state == .completed && world.running.map(\.failures) == [0])
        #expect(world.running.first?.nodeID != refused.nodeID)
    }

    @Test(arguments: [TaskState.failed, .complete])
    func `a program that ends with its engine fails neither update nor rollout`(state: TaskState) {
        var world = World(replicas: 1)
        world.editSpec { $0.update = UpdateConfig { $0.failureAction = .rollback } }
        world.forceRun()
        world.pass(milliseconds: 1500)
        world.roll()
        world.pass(milliseconds: 500)
        let started = world.observed[world.running[0].id]?.since ?? .zero
        world.finish(world.running[0]) { status in
            (status.state, status.started, status.exitCode) = (state, started, state == .failed ? 143 : 0)
            if state == .failed { status.fault = deadEngine } else { status.reason = .endedWithEngine }
        }
        world.pass(milliseconds: 20_000)
        #expect(world.status?.state == .completed && world.rollout.state == .completed)
    }

    @Test func `an update stops no task while no sound node could take its successor`() {
        var world = World(replicas: 2)
        world.sicken(1, .diskFailed)
        world.sicken(2, .diskFailed)
        world.forceRun()
        world.pass(milliseconds: 70_000)
        #expect(world.status?.state == .updating && world.running.map(\.spec?.forceUpdate) == [0, 0])
        world.sicken(2, nil)
        world.pass(milliseconds: 10_000)
        #expect(world.status?.state == .completed && world.running.map(\.nodeID.high) == [2, 2])
    }

    @Test func `a rollout passes a sick node by, and keeps its task behind`() {
        var world = World(replicas: 2)
        world.roll { $0.monitorMilliseconds = 500 }
        pass(&world, steps: 40, sick: [1])
        #expect(world.rollout.state == .completed && world.rollout.troubles.isEmpty)
        #expect(world.rollout.unreachable.map { "\($0.node): \($0.reason)" } == ["n1: the engine is away"])
        #expect(
            world.store.deliveries.taskBehind(on: .config(configID), observed: world.observed, ledger: world.ledger)?
                .nodeID.high
                == 1)
        #expect(world.problems.map(\.knownCode) == [.tasksBehind])
    }

    @Test func `a rollout that no sound node can judge waits`() {
        var world = World(replicas: 2)
        world.roll { $0.monitorMilliseconds = 500 }
        pass(&world, steps: 100, sick: [1, 2])
        #expect(world.rollout.state == .running && world.rollout.troubles.isEmpty)
        pass(&world, steps: 40, sick: [])
        #expect(world.rollout.state == .completed && world.rollout.unreachable.isEmpty)
    }
}
