import Bytes
import Model
import Store
import Testing

@testable import Planning
@testable import PlanningSupport

@Test func `a node gets no more tasks than its agent can hold, and its loss is planned in batches`() {
    var world = World(nodes: 1)
    world.create(World.spec(replicas: UInt64(PlanLimits.nodeTasks) + 1))
    world.plan()
    let waiting = world.store.allTasks.filter { $0.nodeID == .none }
    #expect(
        waiting.map(\.status?.error) == [
            "no suitable node (the limit of 1024 tasks or 8192 files is reached on 1 node)"
        ])
    world.set(1, NodeState.down)
    var planner = Planner(generator: SplitMix(seed: 1))
    let plan = planner.plan(world.store, observed: [:], at: world.now)
    #expect(plan.isPartial && plan.changes.count { $0.status?.state == .orphaned } == PlanLimits.changes)
}

@Test func `unplaceable replicas are not all created, and do not starve other services`() {
    var world = World(nodes: 1)
    world.create(World.spec(replicas: 100_000, constraints: ["node.labels.no==where"]))
    world.plan()
    #expect(world.store.tasks.count == PlanLimits.waitingTasks)
    var other = World.spec()
    other.name = "other"
    world.create(other, id: ServiceID(high: 51, low: 0))
    var planner = Planner(generator: SplitMix(seed: 99))
    let plans = (0..<2).map { _ in planner.plan(world.store, observed: [:], at: world.now) }
    #expect(plans[0].isEmpty && plans[0].isPartial)
    #expect(plans[1].changes.map(\.nodeID) == [World.node(1)])
}
