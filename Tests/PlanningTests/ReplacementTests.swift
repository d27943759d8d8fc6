import Bytes
import Model
import Testing
import Wire

@testable import Applying
@testable import Planning
@testable import PlanningSupport
@testable import Store

/// A task is replaced in its service's update order, whatever ends it (M2, M3).
struct ReplacementTests {
    private func settled(_ behaviour: World.Behaviour = .runs, replicas: UInt64 = 1, order: UpdateOrder) -> World {
        var world = World(engines: 2)
        world.create(World.spec(replicas: replicas, behaviour, update: World.config(monitor: 500, order: order)))
        world.settle()
        return world
    }

    @Test(arguments: [false, true])
    func `a stop-first task waits for one that was scaled away, or whose service was removed`(isRemoved: Bool) throws {
        var world = settled(.stubborn, order: .stopFirst)
        let (old, spec) = (try #require(world.running.first), world.spec)
        if isRemoved { world.run(.removeService(RemoveService { $0.id = World.service })) } else { world.scale(0) }
        world.settle()
        if isRemoved { world.create(spec, id: ServiceID(high: 51, low: 1)) } else { world.scale(1) }
        world.settle()
        #expect(world.store.allTasks.filter(\.isActive).map(\.status?.reason) == [.awaitsPredecessor])
        world.finish(old) { $0.state = .shutdown }
        world.settle()
        #expect(world.nodeNumbers.count == 1)
    }

    @Test func `a single replica that returns waits until its slot has room`() {
        var world = settled(.stubborn, order: .startFirst)
        // With start-first, this leaves two tasks that don't stop.
        world.forceRun()
        world.settle()
        let old = world.store.allTasks.filter { !$0.hasEnded }
        for replicas: UInt64 in [0, 1] {
            world.scale(replicas)
            world.settle()
        }
        #expect(old.count == 2 && world.maxInOnePosition == old.count)
        world.finish(old, as: .shutdown)
        world.settle()
        #expect(world.running.map(\.name) == ["web.1"])
    }

    @Test func `a successor waits for the orphan of a node that has returned, unless it goes to that node`() {
        var world = settled(order: .stopFirst)
        for number: UInt64 in [1, 2] { world.set(number, .down) }
        world.settle()
        world.forceRun()
        for number: UInt64 in [1, 2] { world.report(number, volumes: []) }
        var drained = world
        world.settle(30)
        #expect(world.nodeNumbers == [1])
        drained.set(1, .drain)
        drained.settle(100)
        #expect(drained.nodeNumbers == [])
        drained.settle(60)
        #expect(drained.nodeNumbers == [2])
    }

    @Test func `a drain starts the successor of a start-first task first`() {
        var world = settled(order: .startFirst)
        world.set(1, .drain)
        #expect(!world.settle(within: 60) { $0.nodeNumbers.isEmpty })
        #expect(world.nodeNumbers == [2])
    }

    @Test func `a drained task is stopped when its successor finds no node, fails, or takes too long`() throws {
        var alone = settled(order: .startFirst)
        var (failing, slow) = (alone, alone)
        alone.set(2, .pause)
        alone.set(1, .drain)
        alone.settle(20)
        #expect(alone.nodeNumbers == [])

        failing.set(1, .drain)
        failing.plan()
        failing.finish(try #require(failing.store.tasks(on: World.node(2)).first)) {
            ($0.state, $0.error) = (.rejected, "no")
        }
        #expect(failing.nodeNumbers == [])

        slow.silent = [World.node(2)]
        slow.set(1, .drain)
        slow.settle(500)
        #expect(slow.nodeNumbers == [1])
        slow.settle(Int(PlanLimits.displacedMilliseconds / 100))
        #expect(slow.nodeNumbers == [])
    }

    @Test func `a compromised node's task does not wait for its successor`() {
        var world = settled(order: .startFirst)
        world.silent = [World.node(2)]
        world.set(1, .drain)
        world.plan()
        world.store.transact(ApplyContext(index: world.store.index, time: world.now)) {
            GrantRules.revokeGrants(of: [World.node(1)], &$0)
        }
        world.elect(2)
        world.plan()
        #expect(world.nodeNumbers == [])
    }

    @Test(arguments: [UInt64(0), 1])
    func `a start-first update spreads the replicas`(parallelism: UInt64) {
        var world = World(engines: 2)
        world.set(2, .drain)
        world.create(
            World.spec(
                replicas: 3, .stubborn, update: World.config(parallelism: parallelism, monitor: 0, order: .startFirst)))
        world.settle()
        world.set(2, .active)
        world.forceRun()
        world.settle(200)
        #expect([[1, 1, 2], [1, 2, 2]].contains(world.nodeNumbers.sorted()))
    }

    @Test func `start-first without room is warned of when it is put`() {
        var spec = World.spec(replicas: 2, update: World.config(order: .startFirst))
        spec.task?.placement?.maxReplicas = 1
        var (full, roomy) = (World(engines: 2), World(engines: 3))
        full.create(spec)
        roomy.create(spec)
        #expect(full.caveats.contains("no node has room for a new task beside an old one") && roomy.caveats.isEmpty)
    }

    @Test func `the image's health check counts in the time to start`() throws {
        var world = World(engines: 1)
        world.create(World.spec(.sick))
        world.settle()
        let task = try #require(world.store.allTasks.first)
        world.observed[task.id]?.health = HealthCheck { ($0.test, $0.intervalMilliseconds) = (["CMD"], 65_000) }
        world.changedTasks.insert(task.id)
        world.elect(2)
        world.settle(1200)
        #expect(world.store.task(task.id)?.isActive == true)
    }
}
