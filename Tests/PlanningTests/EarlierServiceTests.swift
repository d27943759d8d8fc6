import Applying
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// The services of earlier levels become like new ones, and none of their tasks is replaced for that.
struct EarlierServiceTests {
    /// A database on n2 that was created at `level`, in a cluster at level 13.
    private func earlierWorld(_ level: UInt32, _ spec: ServiceSpec = World.database()) -> World {
        var world = World(engines: 3, level: level)
        world.set(1, .pause)
        world.create(spec)
        if level < 13 { world.run(.raiseLevel(RaiseLevel { $0.level = 13 })) }
        world.settle()
        world.set(1, .active)
        return world
    }

    private func raise(_ world: inout World) {
        #expect(world.run(.raiseLevel(RaiseLevel { $0.level = 14 })).failure == nil)
        world.settle()
    }

    @Test(arguments: [UInt32(3), 10, 11, 12, 13])
    func `level 14 changes no spec and no task, and the next task has today's defaults`(level: UInt32) throws {
        var world = earlierWorld(level)
        let tasks = world.store.allTasks
        var expected = try #require(world.store.service(World.service))
        raise(&world)
        expected.firstLevel = level < 13 ? 14 : 13
        expected.seesEngineSwarm = level < 12
        #expect(world.store.service(World.service) == expected)
        #expect(world.store.allTasks == tasks && world.problems.isEmpty)

        world.forceRun()
        world.settle()
        let next = try #require(world.running.first)
        #expect(next.id != tasks[0].id)
        #expect(!next.earlier.ignoresEngineLogs)
        #expect(next.earlier.seesEngineSwarm == (level < 12))
    }

    @Test(arguments: [(UInt32(10), "data"), (11, "/srv/data")], [false, true])
    func `an earlier service waits for its data, also before the level has risen`(
        created: (level: UInt32, source: String), isRaised: Bool
    ) {
        var world = earlierWorld(created.level, World.database(created.source))
        if isRaised { raise(&world) }
        #expect(world.store.service(World.service)?.volumeRules.keepsNone == false)
        world.set(2, .drain)
        world.settle()
        #expect(world.nodeNumbers == [] && world.waitingReason.contains("is on node n2, which is drained"))
        world.set(2, .active)
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test(arguments: ["data", "/srv/data"], [false, true])
    func `a task whose node is late after the upgrade gets no successor, although its data has no home yet`(
        source: String, isRaised: Bool
    ) throws {
        var world = World(engines: 2, level: 10)
        world.create(World.database(source))
        var task = StoredTask { ($0.id, $0.serviceID, $0.slot) = (TaskID(high: 9, low: 9), World.service, 1) }
        task.serviceRevision = try #require(world.store.service(World.service)?.meta?.specRevision)
        let placing = TaskChange { ($0.id, $0.create, $0.nodeID) = (task.id, task, World.node(2)) }
        world.run(.changeTasks(ChangeTasks { $0.changes = [placing] }))
        world.run(.raiseLevel(RaiseLevel { $0.level = isRaised ? 14 : 13 }))
        try #require(world.store.task(task.id)?.nodeID == World.node(2) && world.store.volumeHomes.count == 0)

        world.set(2, .down)
        world.settle(200)
        #expect(world.nodeNumbers == [] && world.waitingReason.contains("on node n2, which is down; bring it back"))
        #expect(world.declareLost("n2").failure == nil)
        world.settle(200)
        #expect(world.nodeNumbers == [1])
    }

    @Test func `an earlier service that has chosen to move still does`() {
        var spec = World.database()
        spec.labels[VolumePolicy.label] = "move"
        var world = earlierWorld(11, spec)
        raise(&world)
        world.set(2, .drain)
        world.settle()
        #expect(world.nodeNumbers == [1])
    }
}
