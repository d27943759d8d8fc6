import Meanings
import Model
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Store

@Suite struct ImageTests {
    private static let first = "sha256:" + String(repeating: "1", count: 64)
    private static let second = "sha256:" + String(repeating: "2", count: 64)

    /// Two nodes with an engine, and a service with two running tasks.
    private func world() -> World {
        var world = World(nodes: 2)
        for node: UInt64 in [1, 2] { world.set(node, .ready, runners: ["container"]) }
        world.create(spec(replicas: 2))
        world.settle(20)
        #expect(world.running.count == 2)
        return world
    }

    private func spec(replicas: UInt64) -> ServiceSpec {
        var spec = World.spec(replicas: replicas)
        spec.task?.container = ContainerSpec()
        spec.task?.container?.image = "app:1"
        return spec
    }

    /// Reports the digest of a task's image, as its node would.
    private func tell(_ world: inout World, _ task: StoredTask, _ digest: String, isFetched: Bool = true) {
        world.observed[task.id]?.imageDigest = "docker.io/library/app@\(digest)"
        world.observed[task.id]?.imageFetched = isFetched
        world.changedTasks.insert(task.id)
        world.plan()
    }

    private func image(_ world: World) -> String? { world.store.service(World.service)?.image }

    @Test func `the first image that a node fetched is used by all later tasks`() {
        var world = world()
        tell(&world, world.running[0], Self.first)
        #expect(image(world) == "app:1@\(Self.first)")
        world.update(spec(replicas: 4))
        world.settle(20)
        #expect(world.running.count == 4)
        #expect(world.running.filter { $0.image == "app:1@\(Self.first)" }.count == 2)
    }

    @Test func `a task runs until its node has the next image`() throws {
        var world = world()
        world.scriptedProvers = [World.node(1), World.node(2)]
        let old = world.running.sorted { $0.slot < $1.slot }
        var next = spec(replicas: 2)
        next.task?.container?.image = "app:2"
        world.update(next)
        world.pass(milliseconds: 15_000)
        // A new leader does not know yet that the tasks run.
        world.elect(3, silence: 3000)
        world.pass(milliseconds: 15_000)
        #expect(Set(world.running.map(\.id)) == Set(old.map(\.id)))
        for task in old {
            world.observed[task.id]?.nextRevision = try #require(world.store.service(World.service)?.meta?.specRevision)
            world.observed[task.id]?.nextDigest = Self.second
            world.changedTasks.insert(task.id)
        }
        world.pass(milliseconds: 20_000)
        #expect(world.running.map(\.image) == Array(repeating: "app:2@\(Self.second)", count: 2))
    }

    @Test(arguments: [FailureAction.pause, .rollback, .continue])
    func `a failed pull stops no task, whatever the failure action`(action: FailureAction) throws {
        var world = world()
        world.scriptedProvers = [World.node(1), World.node(2)]
        let old = Set(world.running.map(\.id))
        var next = spec(replicas: 2)
        next.task?.container?.image = "app:typo"
        next.update = UpdateConfig { $0.failureAction = action }
        world.update(next)
        world.pass(milliseconds: 1000)
        for id in old {
            world.observed[id]?.nextRevision = try #require(world.store.service(World.service)?.meta?.specRevision)
            world.observed[id]?.nextError = "manifest unknown"
            world.changedTasks.insert(id)
        }
        world.pass(milliseconds: 30_000)
        #expect(Set(world.running.map(\.id)) == old)
        #expect(world.status?.state == (action == .rollback ? .rollbackCompleted : .paused))
        if action == .pause {
            #expect(world.status?.message.hasSuffix("was left running: manifest unknown") == true)
            // The same spec again waits for a new pull.
            world.update(next)
            world.pass(milliseconds: 30_000)
            #expect(world.status?.state == .updating && Set(world.running.map(\.id)) == old)
        }
    }

    @Test func `an image that was on the node already says nothing about the tag`() {
        var world = world()
        tell(&world, world.running[0], Self.first, isFetched: false)
        #expect(image(world) == "app:1")
        tell(&world, world.running[1], Self.second)
        #expect(image(world) == "app:1@\(Self.second)")
        world.settle(20)
        #expect(world.store.allTasks.count == 2)
    }

    @Test func `a task that fetched another image meanwhile is replaced by one with the first image`() {
        var world = world()
        let (kept, other) = (world.running[0], world.running[1])
        tell(&world, kept, Self.first)
        tell(&world, other, Self.second)
        world.settle(30)
        #expect(world.running.contains { $0.id == kept.id } && !world.running.contains { $0.id == other.id })
        #expect(world.running.count == 2)
        #expect(world.running.first { $0.id != kept.id }?.image == "app:1@\(Self.first)")
    }

    @Test func `tasks with another image are replaced in batches, not all at once`() {
        var world = World(nodes: 2)
        for node: UInt64 in [1, 2] { world.set(node, .ready, runners: ["container"]) }
        world.create(spec(replicas: 6))
        world.settle(20)
        let tasks = world.running
        #expect(tasks.count == 6)
        tell(&world, tasks[0], Self.first)
        for task in tasks.dropFirst() { tell(&world, task, Self.second) }
        var fewest = 6
        for _ in 0..<400 {
            world.settle(1)
            fewest = min(fewest, world.running.count)
        }
        #expect(fewest == 5)
        #expect(world.running.count == 6)
        #expect(world.running.allSatisfy { $0.id == tasks[0].id || $0.image == "app:1@\(Self.first)" })
    }

    @Test func `looking a tag up again replaces one batch of tasks if it has not moved, and all if it has`() {
        for digest in [Self.first, Self.second] {
            var world = World(nodes: 2)
            for node: UInt64 in [1, 2] { world.set(node, .ready, runners: ["container"]) }
            world.create(spec(replicas: 4))
            world.settle(20)
            tell(&world, world.running[0], Self.first)
            world.update(spec(replicas: 8))
            world.settle(20)
            let old = world.running
            #expect(old.count == 8)
            var again = spec(replicas: 8)
            again.task?.container?.lookup = 1
            world.update(again)
            #expect(image(world) == "app:1")
            func isNew(_ task: StoredTask) -> Bool { task.spec?.container?.lookup == 1 }
            #expect(world.settle(within: 100) { $0.running.contains(where: isNew) })
            tell(&world, world.running.first(where: isNew) ?? StoredTask(), digest)
            #expect(world.settle(within: 2000) { $0.states.last == .completed })
            #expect(image(world) == "app:1@\(digest)")
            #expect(world.running.count == 8)
            // Of the tasks that were assigned before the digest was known, only one reported it.
            let kept = world.running.filter { !isNew($0) }.count
            #expect(digest == Self.first ? kept >= 4 : kept == 0)
        }
    }

    @Test func `a malformed digest is not proposed`() {
        var world = world()
        for text in ["sha256:9", "", Self.first + String(repeating: "1", count: 256)] {
            tell(&world, world.running[0], text)
            #expect(image(world) == "app:1")
        }
    }

    @Test func `a task of an earlier spec says nothing about the tag`() {
        var world = world()
        world.update(spec(replicas: 1))
        world.settle(20)
        tell(&world, world.running[0], Self.first)
        #expect(image(world) == "app:1")
    }

    @Test func `the digest that an ended task reported pins the tag too`() {
        var world = world()
        let task = world.running[0]
        let change = TaskChange {
            $0.id = task.id
            $0.status = world.observed[task.id]
            $0.status?.state = .failed
            $0.status?.imageDigest = "app@\(Self.first)"
            $0.status?.imageFetched = true
        }
        world.run(.changeTasks(ChangeTasks { $0.changes = [change] }))
        world.plan()
        #expect(image(world) == "app:1@\(Self.first)")
    }

    @Test(arguments: [UpdateOrder.stopFirst, .startFirst])
    func `tasks with another image are replaced by the update config, without starting an update`(order: UpdateOrder) {
        var world = World(nodes: 2)
        for node: UInt64 in [1, 2] { world.set(node, .ready, runners: ["container"]) }
        var spec = spec(replicas: 4)
        spec.update = World.config(delay: 2000, order: order)
        world.create(spec)
        world.settle(20)
        for (index, task) in world.running.enumerated() {
            tell(&world, task, index == 0 ? Self.first : Self.second)
        }
        for _ in 0..<150 {
            world.step()
            #expect(world.running.count >= (order == .startFirst ? 4 : 3))
        }
        let starts = world.running.compactMap { world.observed[$0.id]?.since }.sorted().dropFirst()
        for (first, second) in zip(starts, starts.dropFirst()) { #expect(first.adding(milliseconds: 2000) <= second) }
        #expect(world.running.count { $0.image == "app:1@\(Self.first)" } == 3)
        #expect(world.running.count == 4)
        #expect(world.status == nil)
    }

    @Test func `a task is kept when its engine reports another digest for the pinned image`() {
        var world = world()
        tell(&world, world.running[0], Self.first)
        world.update(spec(replicas: 3))
        world.settle(20)
        let told = world.running.filter { !$0.imageDigest.isEmpty }
        #expect(told.count == 1)
        tell(&world, told[0], Self.second)
        world.settle(20)
        #expect(world.running.contains { $0.id == told[0].id })
    }
}
