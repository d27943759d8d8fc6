import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// Further changes to a service whose update has paused.
struct PausedUpdateTests {
    private let sound = World.spec(replicas: 4).task

    private func paused(replicas: UInt64 = 4) -> World {
        var world = World(nodes: 2)
        world.create(World.spec(replicas: replicas))
        world.settle(100)
        world.update(World.spec(replicas: replicas, .fails))
        #expect(world.settle(within: 300) { $0.status?.state == .paused })
        return world
    }

    @Test func `scaling down stops no sound task for the failed spec`() {
        var world = paused()
        for replicas in [3, 2, 1] {
            world.scale(UInt64(replicas))
            world.settle(100)
            #expect(world.status?.state == .paused && world.running.count { $0.spec == sound } == replicas)
        }
        world.scale(0)
        #expect(world.status == nil)
    }

    @Test func `a rollback after several failed specs returns to the one that runs`() {
        var world = paused()
        let kept = Set(world.running.filter { $0.spec == sound }.map(\.id))
        for _ in 1...2 {
            world.forceRun()
            #expect(world.settle(within: 300) { $0.status?.state == .paused })
        }
        world.rollBack()
        #expect(world.settle(within: 300) { $0.status?.state == .rollbackCompleted })
        #expect(world.spec.task == sound && kept.count == 3 && kept.isSubset(of: world.running.map(\.id)))
    }

    @Test func `at level 10, a rollback skips no spec that has replaced every task`() {
        var world = paused(replicas: 1)
        world.entryLevel = 10
        let replaced = world.spec
        world.forceRun()
        world.rollBack()
        #expect(world.spec == replaced)
    }

    @Test func `entries of an earlier level apply as they did`() {
        var scaled = paused()
        scaled.entryLevel = 9
        var updated = scaled
        scaled.scale(3)
        #expect(scaled.status == nil)
        let failed = updated.spec
        updated.forceRun()
        updated.rollBack()
        #expect(updated.spec == failed)
    }
}
