import Applying
import Meanings
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A worker that is refused for its old release counts as down, but its tasks with data get no successors (M12).
struct RefusedNodeTests {
    enum Data: CaseIterable {
        case volume, movingVolume, folder, unnamedVolume, volumeOfEachReplica

        var spec: ServiceSpec {
            var spec = World.database(self == .folder ? "/srv/data" : "data")
            if self == .movingVolume { spec.labels[VolumePolicy.label] = "move" }
            if self == .unnamedVolume { spec.task?.program?.mounts = [] }
            if self == .volumeOfEachReplica { spec.replicated?.replicas = 2 }
            return spec
        }
    }

    /// The service's first task runs on a node whose last description has `level`, and which is then down.
    private func cutOff(_ spec: ServiceSpec, level: UInt32 = 12) throws -> (world: World, task: StoredTask) {
        var world = World(engines: 3)
        world.set(1, .pause)
        world.create(spec)
        world.settle()
        world.set(1, .active)
        let task = try #require(world.running.first { $0.slot == 1 })
        var observation = NodeObservation { $0.id = task.nodeID }
        observation.description = world.store.node(task.nodeID)?.description
        observation.description?.level = level
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        world.set(task.nodeID.high, .down)
        world.settle(200)
        return (world, task)
    }

    private func isReplaced(_ task: StoredTask, in world: World) -> Bool {
        world.store.allTasks.contains { $0.slot == task.slot && $0.id != task.id && $0.nodeID != .none }
    }

    @Test(arguments: Data.allCases)
    func `a task with data is not started again, and is taken back once its node is upgraded`(data: Data) throws {
        var (world, task) = try cutOff(data.spec)
        let node = "n\(task.nodeID.high)"
        #expect(!isReplaced(task, in: world))
        #expect(
            world.waitingReason.contains("upgrade conclaved there, or if that host is gone: conclave node lost \(node)")
        )
        #expect(
            world.problems(.nodeDown).map(\.sentence) == ["node \(node) is refused until its conclaved is upgraded"])

        var observation = NodeObservation { $0.id = task.nodeID }
        observation.status = NodeStatus { ($0.state, $0.since) = (.ready, world.now) }
        observation.description = world.store.node(task.nodeID)?.description
        observation.description?.level = FeatureLevel.own
        observation.keptTasks = [task.id]
        world.silent.remove(task.nodeID)
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        world.settle()
        #expect(world.store.task(task.id)?.isActive == true && !isReplaced(task, in: world))
    }

    @Test(arguments: [Data.movingVolume, .unnamedVolume, .volumeOfEachReplica])
    func `the wait outlasts an update and a new leader, and ends when the node is declared lost`(data: Data) throws {
        var (world, task) = try cutOff(data.spec)
        world.forceRun()
        world.elect(7)
        world.settle(200)
        #expect(!isReplaced(task, in: world))
        #expect(world.declareLost("n\(task.nodeID.high)").failure == nil)
        world.settle(200)
        #expect(isReplaced(task, in: world))
    }

    @Test func `a task without data moves, and so does one on a node that is merely down`() throws {
        let plain = try cutOff(World.spec(replicas: 1))
        #expect(isReplaced(plain.task, in: plain.world))
        let moving = try cutOff(Data.movingVolume.spec, level: FeatureLevel.previous)
        #expect(isReplaced(moving.task, in: moving.world))
    }

    @Test func `a refused node gets no new task while it still counts as ready`() {
        var world = World(engines: 1)
        var observation = NodeObservation { $0.id = World.node(1) }
        observation.description = world.store.node(World.node(1))?.description
        observation.description?.level = FeatureLevel.previous - 1
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        world.create(World.database())
        world.settle()
        #expect(world.waitingReason.contains("conclaved is too old"))
    }
}
