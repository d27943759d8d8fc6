import Meanings
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

@Suite struct HandoverTests {
    var world = World(nodes: 2)

    /// Runs one task with a published port.
    private mutating func start(_ edit: (inout ServiceSpec) -> Void = { _ in }) {
        for number: UInt64 in [1, 2] {
            var observation = NodeObservation { $0.id = World.node(number) }
            observation.status = NodeStatus { $0.state = .ready }
            observation.description = world.store.node(observation.id)?.description
            observation.description?.network = NodeNetwork()
            world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        }
        var spec = World.spec()
        spec.task?.ports = [PortConfig { ($0.published, $0.target) = (8080, 80) }]
        edit(&spec)
        world.create(spec)
        world.settle()
    }

    private mutating func update(_ edit: (inout ServiceSpec) -> Void) {
        var spec = world.spec
        edit(&spec)
        world.update(spec)
        world.plan()
    }

    /// The seconds that are left of each hold.
    private var holds: [UInt64] {
        world.store.allTasks.filter { world.observed[$0.id]?.state != .running || !$0.isActive }
            .compactMap(\.heldUntil).map { world.now.milliseconds(until: $0) / 1000 }
    }

    private var newest: StoredTask? { world.store.allTasks.last(where: \.isActive) }

    /// The stopping task ends, and its node reports that it listened on port 80.
    private mutating func endOldTask() throws {
        let old = try #require(world.store.allTasks.first { $0.isAlive && !$0.isActive })
        var change = TaskChange { $0.id = old.id }
        change.status = TaskStatus { ($0.state, $0.listeners) = (.shutdown, Listeners(among: [80])) }
        world.observed[old.id] = nil
        world.run(.changeTasks(ChangeTasks { $0.changes = [change] }))
        world.plan()
    }

    @Test mutating func `a restart's hold moves to the successor with the ports, and keeps its end`() throws {
        start()
        update { $0.task?.forceUpdate = 1 }
        #expect(holds == [60])
        world.now = world.now.adding(milliseconds: 10_000)
        try endOldTask()
        #expect(holds == [50] && newest?.heldUntil != nil)
        #expect(newest?.handover?.ports == [80] && newest?.handover?.listenMilliseconds == 50_000)
        world.settle()
        #expect(holds == [])
    }

    @Test mutating func `another spec is held, but need not listen where the old one did`() throws {
        start()
        update { $0.task?.program?.command = ["runs", "elsewhere"] }
        try endOldTask()
        #expect(holds == [60] && newest?.handover?.ports == [])
    }

    @Test mutating func `the hold outlasts a successor that never began, and ends with one that crashed`() {
        start()
        var crashing = self
        update { $0.task?.program?.command = ["rejected"] }
        _ = world.settle(within: 100) { $0.store.allTasks.contains { $0.state == .rejected } }
        world.plan()
        #expect(holds.count == 1 && newest?.spec?.program?.command == ["runs"])
        crashing.update { $0.task?.program?.command = ["fails"] }
        #expect(crashing.world.settle(within: 100) { $0.store.allTasks.contains { $0.state == .failed } })
        #expect(crashing.holds == [])
    }

    @Test mutating func `a crash, scaling to 0 and the label 0 hold nothing, and a drain does`() {
        start()
        var (crashed, scaled, labelled, drained) = (self, self, self, self)
        crashed.world.fails = true
        crashed.world.settle(10)
        scaled.update { $0.replicated?.replicas = 0 }
        labelled.update {
            $0.task?.forceUpdate = 1
            $0.labels[Handover.label] = "0"
        }
        drained.world.set(world.running[0].nodeID == World.node(1) ? 1 : 2, Availability.drain)
        drained.world.plan()
        #expect([crashed, scaled, labelled, drained].map(\.holds) == [[], [], [], [60]])
    }

    @Test(arguments: [2, 20] as [UInt64])
    mutating func `after a long hold, a task serves until its clients have tried again`(seconds: UInt64) throws {
        start()
        update { $0.task?.forceUpdate = 1 }
        try endOldTask()
        world.now = world.now.adding(milliseconds: seconds * 1000)
        world.settle()
        let task = try #require(newest?.id)
        let ready = try #require(world.observed[task]?.since)
        update { $0.task?.forceUpdate = 2 }
        guard seconds > 4 else { return #expect(newest?.id != task) }
        for _ in 0..<60 where newest?.id == task {
            world.now = world.now.adding(milliseconds: 1000)
            world.plan()
        }
        #expect((24...27).contains(ready.milliseconds(until: world.now) / 1000))
    }

    @Test mutating func `stopping a stack ends the hold of a restart`() {
        start { $0.labels[StackLabel.namespace] = "shop" }
        update { $0.task?.forceUpdate = 1 }
        #expect(holds == [60])
        world.run(.steerStack(SteerStack { ($0.stack, $0.action) = ("shop", .stop) }))
        world.plan()
        #expect(holds == [])
    }

    @Test(arguments: [true, false])
    mutating func `a start-first successor waits for its predecessor's ports, but not for long`(isAnswered: Bool) {
        start { $0.update = World.config(order: .startFirst) }
        let old = world.running[0].id
        update { $0.task?.forceUpdate = 1 }
        #expect(world.store.allTasks.map(\.handover?.stage) == [.asked])
        if isAnswered {
            world.observed[old]?.listeners = Listeners(among: [80])
            world.changedTasks.insert(old)
        } else {
            world.now = world.now.adding(milliseconds: PlanLimits.listenersMilliseconds)
        }
        world.plan()
        let successors = world.store.allTasks.filter { $0.id != old }
        #expect(successors.map(\.handover?.ports) == [isAnswered ? [80] : nil] && holds == [])
    }
}
