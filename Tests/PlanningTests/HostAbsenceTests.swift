import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

extension World {
    fileprivate init(nodes: UInt64, running spec: ServiceSpec, level: UInt32 = FeatureLevel.own) {
        self.init(nodes: nodes, level: level)
        create(spec)
        settle(20)
    }

    /// The host of `task` shuts down, and the program exits with 0.
    fileprivate mutating func shutDownHost(of task: StoredTask) {
        var observation = NodeObservation { $0.id = task.nodeID }
        observation.description = store.node(task.nodeID)?.description
        observation.description?.isShuttingDown = true
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        var change = TaskChange { $0.id = task.id }
        change.status = TaskStatus {
            ($0.state, $0.message, $0.exitCode) = (.shutdown, "the node's host was shut down", 0)
        }
        observed[task.id] = nil
        run(.changeTasks(ChangeTasks { $0.changes = [change] }))
    }

    /// The node of `task` is down for a while, and returns with it. Returns whether the task is meant to run again.
    fileprivate mutating func leaveAndReturn(with task: StoredTask, meanwhile: (inout World) -> Void = { _ in }) -> Bool
    {
        set(task.nodeID.high, .down)
        settle(20)
        meanwhile(&self)
        settle(20)
        var observation = NodeObservation { ($0.id, $0.keptTasks) = (task.nodeID, [task.id, task.id]) }
        observation.status = NodeStatus { $0.state = .ready }
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        silent = []
        return store.task(task.id)?.isActive == true
    }
}

@Suite struct HostAbsenceTests {
    @Test(arguments: [RestartCondition.any, .onFailure, .none], [false, true])
    func `a task that a shutdown ended is replaced at once and elsewhere, unless its condition is none`(
        condition: RestartCondition, isJob: Bool
    ) throws {
        var spec = isJob ? World.job(.runs) : World.spec()
        spec.task?.restart = RestartPolicy { $0.condition = condition }
        var world = World(nodes: 2, running: spec)
        let task = try #require(world.running.first)
        world.shutDownHost(of: task)
        world.plan()
        let others: [NodeID] = condition == .none ? [] : [World.node(3 - task.nodeID.high)]
        let nodes = world.store.allTasks.filter(\.isActive).map(\.nodeID)
        #expect(nodes == others)
    }

    @Test(arguments: [World.spec(), World.global()])
    func `a task that has no other node waits for its host's next boot`(spec: ServiceSpec) throws {
        var world = World(nodes: 1, running: spec)
        world.shutDownHost(of: try #require(world.running.first))
        world.settle(20)
        #expect(world.store.tasks(on: World.node(1)).count == 1)
        world.set(1, .ready)
        world.settle(20)
        #expect(world.running.count == 1)
    }

    @Test(arguments: [World.spec(), World.global(), World.job(.runs), World.job(replicas: nil, .runs)])
    func `a task that was not replaced is taken back`(spec: ServiceSpec) throws {
        var world = World(nodes: 1, running: spec)
        let task = try #require(world.running.first)
        let isBack = world.leaveAndReturn(with: task)
        world.settle(20)
        #expect(isBack && world.taskIDs == [task.id] && world.running.count == 1)
    }

    @Test func `a task is not taken back once it is replaced, unwanted, or not allowed on its node`() throws {
        let changes: [(inout World) -> Void] = [
            { $0.label(2, "db", "yes") }, { $0.label(1, "db", nil) }, { $0.set(1, .drain) }, { $0.forceRun() },
            { $0.editSpec { $0.replicated?.replicas = 0 } },
        ]
        for change in changes {
            var world = World(nodes: 2, running: World.spec(constraints: ["node.labels.db==yes"]))
            world.label(1, "db", "yes")
            world.settle(20)
            let isBack = world.leaveAndReturn(with: try #require(world.running.first), meanwhile: change)
            #expect(!isBack)
        }
    }

    @Test func `an earlier level takes no task back`() throws {
        var world = World(nodes: 1, running: World.spec(), level: 7)
        let isBack = world.leaveAndReturn(with: try #require(world.running.first))
        #expect(!isBack)
    }
}
