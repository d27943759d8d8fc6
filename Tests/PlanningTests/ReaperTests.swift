import Meanings
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// Behaviours of SwarmKit's `task_reaper_test.go`.
@Suite struct ReaperTests {
    private func occupied(_ tasks: [(state: TaskState, desired: TaskState)]) -> Occupied {
        var occupied = Occupied(Position(slot: 1))
        occupied.tasks = tasks.enumerated().map { number, told in
            StoredTask {
                $0.id = TaskID(high: 1, low: UInt64(number))
                $0.slot = 1
                $0.nodeID = World.node(1)
                $0.desired = told.desired
                $0.status = TaskStatus()
                $0.status?.state = told.state
            }
        }
        return occupied
    }

    private func surplus(_ occupied: Occupied, keeping history: Int) -> [UInt64] {
        TaskReaper.tasksToRemove(occupied, keeping: history) { _ in true }.map(\.id.low)
    }

    @Test func `a position keeps the configured number of ended tasks, the newest ones`() {
        let occupied = occupied([
            (.failed, .shutdown), (.shutdown, .shutdown), (.complete, .shutdown), (.running, .running),
        ])
        #expect(surplus(occupied, keeping: 5) == [])
        #expect(surplus(occupied, keeping: 2) == [0])
        #expect(surplus(occupied, keeping: 0) == [0, 1, 2])
        #expect(
            TaskReaper.tasksToRemove(occupied, keeping: 0, and: [occupied.tasks[0].id]) { _ in true }.map(\.id.low) == [
                1, 2,
            ])
    }

    @Test func `a task that still runs is never forgotten`() {
        #expect(surplus(occupied([(.running, .shutdown), (.running, .remove)]), keeping: 0) == [])
    }

    @Test func `an ended task marked for removal is forgotten regardless of the history limit`() {
        #expect(surplus(occupied([(.shutdown, .remove), (.failed, .shutdown)]), keeping: 5) == [0])
    }

    @Test func `the cluster's spec sets the history limit, which defaults to five`() {
        var spec = ClusterSpec()
        #expect(spec.effectiveTaskHistory == 5)
        spec.taskHistory = 2
        #expect(spec.effectiveTaskHistory == 2)
    }

    @Test func `a slot that is scaled away is forgotten with its history`() {
        var world = World(nodes: 1)
        world.create(World.spec(replicas: 2))
        world.settle(30)
        world.update(World.spec(replicas: 2, force: 1))
        #expect(world.settle(within: 300) { $0.status?.state == .completed })
        #expect(world.store.allTasks.filter { $0.slot == 2 }.count == 2)
        world.update(World.spec(replicas: 1, force: 1))
        world.settle(30)
        #expect(world.store.allTasks.allSatisfy { $0.slot == 1 })
        #expect(world.store.allTasks.count == 2)
    }

    @Test func `a removed service's tasks are forgotten, including those that never had a node`() {
        var world = World(nodes: 1)
        world.create(World.spec(replicas: 3, constraints: ["node.labels.none==x"]))
        world.settle(5)
        #expect(world.store.allTasks.count == 3)
        let remove = RemoveService { $0.id = World.service }
        #expect(world.run(.removeService(remove)).failure == nil)
        world.settle(5)
        #expect(world.store.allTasks.isEmpty)
    }
}
