import Meanings
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// The problems that the planner's tasks leave in the store.
struct ProblemTests {
    /// Every sentence that the list has at some moment of the next `milliseconds`.
    private func sentences(_ world: inout World, for milliseconds: UInt64) -> Set<String> {
        let end = world.now.adding(milliseconds: milliseconds)
        var seen: Set<String> = []
        while world.now < end {
            world.pass(milliseconds: 1)
            seen.formUnion(world.problems.map(\.sentence))
        }
        return seen
    }

    @Test func `a manager that can't be reached is listed once`() {
        var status = ClusterStatus()
        status.members = [MemberStatus { $0.leader = true }, MemberStatus { $0.name = "m2" }]
        status.addProblems(status.managerProblems, acceptances: [])
        #expect(status.problems.map(\.knownCode) == [.managerUnreachable])
    }

    @Test(arguments: [UpdateOrder.stopFirst, .startFirst])
    func `an ordinary deploy, a drain and one restart are never a problem`(order: UpdateOrder) {
        var world = World(replicas: 3)
        world.editSpec { $0.update = UpdateConfig { ($0.order, $0.monitorMilliseconds) = (order, 500) } }
        world.pass(milliseconds: 20_000)
        world.forceRun()
        #expect(sentences(&world, for: 20_000) == [])
        world.set(1, .drain)
        #expect(sentences(&world, for: 12_000) == [])
        world.fail(slot: 1)
        #expect(sentences(&world, for: 20_000) == [] && world.running.count == 3)
    }

    @Test func `a service without a node is a problem after a moment, with the cause and its beginning`() {
        var world = World(nodes: 1)
        world.set(1, .drain)
        let begun = world.now
        world.create(World.spec(replicas: 2))
        #expect(sentences(&world, for: 14_000) == [])
        world.pass(milliseconds: 2000)
        #expect(
            world.problems.map(\.sentence) == [
                "service web runs 0 of 2 tasks: no suitable node (1 node not available for new tasks)"
            ])
        #expect(world.problems.first?.severity == .critical && world.problems.first?.since.seconds == begun.seconds)
    }

    @Test func `a program that keeps failing is a problem also while it runs`() {
        var world = World(nodes: 1)
        world.create(World.spec(replicas: 1, .fails))
        world.pass(milliseconds: 16_000)
        for _ in 0..<300 {
            world.step()
            #expect(world.problems.map(\.knownCode) == [.serviceBelowReplicas])
        }
    }

    @Test(arguments: [World.Behaviour.hangs, .stubborn])
    func `a task that starts or stops without an error is a problem only when that takes long`(
        behaviour: World.Behaviour
    ) {
        var world = World(nodes: 1)
        world.create(World.spec(replicas: 1, behaviour, update: UpdateConfig { $0.failureAction = .continue }))
        world.settle()
        if behaviour == .stubborn { world.forceRun() }
        world.settle()
        world.now = world.now.adding(milliseconds: 280_000)
        #expect(world.problems.isEmpty)
        world.now = world.now.adding(milliseconds: 21_000)
        #expect(world.problems.map(\.sentence) == ["service web runs 0 of 1 tasks"])
    }

    @Test(arguments: [TaskState.complete, .failed])
    func `a program that is not restarted is a problem at once, unless it has succeeded`(state: TaskState) {
        var world = World(replicas: 1) { $0.restart = RestartPolicy { $0.condition = .none } }
        world.finish(world.running, as: state)
        #expect(
            world.problems.map(\.sentence) == (state == .failed ? ["service web runs 0 of 1 tasks: exit code 1"] : []))
    }

    @Test func `a paused update is a problem with its task's error`() {
        var world = World(replicas: 2)
        world.editSpec { $0.update = UpdateConfig() }
        world.forceRun()
        world.pass(milliseconds: 2000)
        world.fail(slot: 1)
        #expect(world.problems.map(\.sentence) == ["the update of web is paused: exit code 1"])
    }

    @Test func `a rollback is a problem only if it failed`() {
        for fails in [false, true] {
            var world = World(replicas: 1)
            world.roll()
            world.report(failing: [1])
            world.report(failing: fails ? [1] : [], on: 1)
            #expect(world.rollout.state == .rolledBack)
            #expect(world.problems.contains { $0.knownCode == .rollbackFailed } == fails)
        }
    }

    @Test func `a worker that is down is no problem once it is drained`() {
        var world = World(nodes: 2)
        world.set(2, NodeState.down)
        #expect(world.problems.map(\.sentence) == ["node n2 is down"])
        world.set(2, .drain)
        #expect(world.problems.isEmpty)
    }
}
