import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A node that lacks an image's platform passes the task on.
struct ProcessorTests {
    private func cluster(of processors: [Processor]) -> World {
        var world = World(engines: UInt64(processors.count))
        for (number, processor) in zip(UInt64(1)..., processors) {
            world.report(number, volumes: [], places: [])
            var update = UpdateNode { $0.id = World.node(number) }
            (update.spec, update.accepted) = (world.store.node(update.id)?.spec, NodeDescription())
            update.accepted?.architecture = processor.kernelName
            world.run(.updateNode(update))
        }
        return world
    }

    private func spec(replicas: UInt64, constraints: [String] = []) -> ServiceSpec {
        var spec = World.spec(replicas: replicas, constraints: constraints)
        spec.task?.container = ContainerSpec { $0.image = "app:1" }
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        return spec
    }

    /// Lets time pass, in which the nodes `lacking` refuse each task that they may. Returns how many they have refused.
    private func pass(_ world: inout World, lacking: Set<UInt64>) -> Int {
        var refused = 0
        for _ in 0..<100 {
            world.plan()
            for task in world.store.allTasks where task.isPlaced && task.mayPassOn && lacking.contains(task.nodeID.high)
            {
                world.finish(task) { ($0.state, $0.fault) = (.rejected, Fault(.wrongProcessor, text: "no variant")) }
                refused += 1
            }
            world.step()
        }
        return refused
    }

    @Test func `one refusal keeps an image from all nodes with that processor, and uses up no attempt`() {
        var world = cluster(of: [.arm64, .arm64, .amd64])
        world.create(spec(replicas: 1))
        #expect(pass(&world, lacking: [1, 2]) == 1)
        world.scale(4)
        #expect(pass(&world, lacking: [1, 2]) == 0)
        #expect(world.running.map(\.nodeID.high) == [3, 3, 3, 3] && world.running.allSatisfy { $0.failures == 0 })
    }

    @Test func `a refusal leaves no home for the task's volume`() {
        var world = cluster(of: [.arm64, .amd64])
        world.create(World.database())
        #expect(pass(&world, lacking: [1]) == 1)
        #expect(world.running.map(\.nodeID.high) == [2])
    }

    @Test func `a task is passed on only once, so an image that suits no node fails as usual`() {
        var world = cluster(of: [.arm64, .amd64])
        world.create(spec(replicas: 1))
        #expect(pass(&world, lacking: [1, 2]) == 1)
        #expect(world.running.map(\.mayPassOn) == [false])
    }

    @Test(arguments: [false, true])
    func `no task is passed on if all nodes that suit it have one processor`(isConstrained: Bool) {
        var world = cluster(of: [.arm64, isConstrained ? .amd64 : .arm64])
        world.create(spec(replicas: 2, constraints: isConstrained ? ["node.platform.arch==aarch64"] : []))
        #expect(pass(&world, lacking: [1, 2]) == 0 && world.running.count == 2)
    }

    @Test(arguments: [false, true])
    func `the proof of a successor lets it be passed on, unless it must stay with its data`(hasData: Bool) throws {
        var world = cluster(of: [.arm64, .amd64])
        world.create(hasData ? World.database() : spec(replicas: 1))
        world.settle(20)
        world.editSpec { $0.task?.container?.image = "app:2" }
        let task = try #require(world.running.first)
        #expect(world.store.successorProofs.successorProof(for: task, nil)?.question.successor?.mayPassOn == !hasData)
    }
}
