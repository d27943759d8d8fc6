import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A rollback returns to what has worked last (M4).
struct ProvenSpecTests {
    private func spec(_ behaviour: World.Behaviour, _ number: UInt64, action: FailureAction = .pause, delay: UInt64 = 0)
        -> ServiceSpec
    {
        World.spec(
            replicas: 3, behaviour, force: number, update: World.config(delay: delay, action: action, monitor: 1000))
    }

    private func settled(_ first: World.Behaviour = .runs) -> World {
        var world = World(engines: 2)
        world.create(spec(first, 0))
        world.settle(100)
        return world
    }

    @Test(arguments: [FailureAction.pause, .continue, .rollback], [0, 3, 150])
    func `several bad updates and a scaling leave the way back`(action: FailureAction, steps: Int) {
        var world = settled()
        for number: UInt64 in 1...3 {
            world.update(spec(.fails, number, action: action))
            world.settle(steps)
        }
        if world.spec.task?.forceUpdate != 0 {
            world.scale(4)
            world.rollBack()
        }
        world.settle(300)
        #expect(world.spec.task?.forceUpdate == 0 && world.running.count >= 3)
    }

    @Test func `after a completed update the rollback goes to the spec before it, and warns if that never worked`() {
        var world = settled(.fails)
        world.update(spec(.runs, 1))
        world.settle(200)
        world.rollBack()
        #expect(world.spec.task?.forceUpdate == 0 && world.caveats.contains("a spec that has never worked"))
    }

    @Test func `no sound task is stopped for a spec that has never run`() throws {
        var world = settled(.rejected)
        world.update(spec(.runs, 1, action: .rollback))
        #expect(world.settle(within: 100) { $0.running.count == 3 })
        let refusal = world.run(.updateService(UpdateService { ($0.id, $0.rollback) = (World.service, true) })).failure
        #expect(refusal?.why.hasPrefix("its previous spec has never worked") == true || world.status == nil)
        world.fail(slot: 1)
        world.settle(100)
        #expect(world.spec.task?.forceUpdate == 1 && world.running.count == 3)
    }

    @Test func `a crash during the delay fails the update before the next batch`() {
        var world = settled()
        world.update(spec(.runs, 1, action: .rollback, delay: 12_000))
        world.settle(80)
        world.finish(world.running.filter { $0.spec?.forceUpdate == 1 }, as: .failed)
        #expect(world.status?.state == .rollbackStarted)
        #expect(Set(world.store.allTasks.filter { $0.spec?.forceUpdate == 1 }.map(\.slot)).count == 1)
    }
}
