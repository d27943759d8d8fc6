import Meanings
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Reporting

/// When a service that keeps exiting with 0 is a problem.
struct ExitHistoryTests {
    private struct Scene {
        var world = World(nodes: 1)
        var history = ExitHistory()

        var now: Moment { Moment(milliseconds: world.now.seconds * 1000) }
        var problems: [Problem] { history.problems(in: world.store, at: now) }

        init(level: UInt32 = FeatureLevel.own, replicas: UInt64 = 1, _ edit: (inout ServiceSpec) -> Void = { _ in }) {
            world = World(nodes: 1, level: level)
            var spec = World.spec(replicas: replicas)
            spec.task?.restart = nil
            edit(&spec)
            world.create(spec)
            world.settle(10)
        }

        mutating func wait(minutes: UInt64) {
            world.setClock(world.now.adding(milliseconds: minutes * 60_000))
            world.settle(10)
            history.forgetOld(at: now)
        }

        /// Ends all tasks after they have run for that long, and waits for their successors.
        mutating func end(as state: TaskState = .complete, afterMinutes minutes: UInt64 = 1, times: Int = 1) throws {
            for _ in 0..<times {
                let started = world.now
                wait(minutes: minutes)
                try #require(!world.running.isEmpty)
                for task in world.running {
                    var change = TaskChange()
                    change.id = task.id
                    change.status = TaskStatus()
                    change.status?.state = state
                    change.status?.exitCode = state == .failed ? 3 : 0
                    change.status?.started = started
                    change.status?.since = world.now
                    world.run(.changeTasks(ChangeTasks { $0.changes = [change] }))
                    history.noteEnd(of: try #require(world.store.task(task.id)), world.store, at: now, time: world.now)
                }
                world.plan()
                wait(minutes: 1)
            }
        }
    }

    @Test func `five quick exits in a row are a problem, until 15 minutes pass without one`() throws {
        var scene = Scene()
        try scene.end(afterMinutes: 9, times: 4)
        #expect(scene.problems.isEmpty)
        try scene.end()
        let problem = try #require(scene.problems.first)
        #expect(
            problem.knownCode == .serviceKeepsEnding && problem.sentence.hasPrefix("service web keeps exiting with 0"))
        #expect(problem.advice.contains("conclave service update --restart-condition none web"))
        scene.wait(minutes: 13)
        #expect(scene.problems == [problem])
        scene.wait(minutes: 1)
        #expect(scene.problems.isEmpty)
    }

    @Test(arguments: [(TaskState.failed, UInt64(1), 0), (.complete, 11, 0), (.shutdown, 11, 0), (.shutdown, 1, 1)])
    func `a failure or a long run starts the count anew, and an early stop does not`(
        state: TaskState, minutes: UInt64, problems: Int
    ) throws {
        var scene = Scene()
        try scene.end(times: 4)
        try scene.end(as: state, afterMinutes: minutes)
        #expect(scene.problems.isEmpty)
        try scene.end()
        #expect(scene.problems.count == problems)
    }

    @Test func `replicas that exit together count once`() throws {
        var scene = Scene(replicas: 5)
        try scene.end(times: 4)
        #expect(scene.problems.isEmpty)
        try scene.end()
        #expect(scene.problems.count == 1)
    }

    @Test(arguments: [RestartPolicy { $0.condition = .any }, RestartPolicy { $0.delayMilliseconds = 30_000 }])
    func `a restart policy ends the problem, and prevents the next`(policy: RestartPolicy) throws {
        var scene = Scene()
        try scene.end(times: 5)
        scene.world.editSpec { $0.task?.restart = policy }
        #expect(scene.problems.isEmpty)
        scene.wait(minutes: 1)
        try scene.end(times: 6)
        #expect(scene.problems.isEmpty)
    }

    @Test(arguments: [(5, UpdateState.completed), (0, .paused)])
    func `the update that the advice asks for completes, but not if a server has begun to exit`(
        exits: Int, state: UpdateState
    ) throws {
        var scene = Scene()
        try scene.end(times: exits)
        var spec = World.spec(replicas: 1, .ends)
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        scene.world.update(spec)
        #expect(scene.world.settle(within: 600) { $0.status?.state == state })
    }

    @Test func `a job is no problem, however many of its tasks succeed`() throws {
        var scene = Scene { $0 = World.job(.runs) }
        scene.world.editSpec { $0.task?.restart = nil }
        for _ in 0..<6 {
            scene.world.forceRun()
            try scene.end()
            #expect(scene.world.store.service(World.service)?.restartsByDefault == false && scene.problems.isEmpty)
        }
    }

    @Test
    func `a service of an earlier level is a problem only from level 14 on, but its tasks show enough for advice`()
        throws
    {
        var scene = Scene(level: 12)
        scene.world.run(.raiseLevel(RaiseLevel { $0.level = 13 }))
        try scene.end(times: 6)
        let service = try #require(scene.world.store.service(World.service))
        let tasks = Array(scene.world.store.allTasks.byAge.reversed())
        #expect(scene.problems.isEmpty && QuickExits.count(among: tasks, of: service, at: scene.world.now) >= 3)
        scene.wait(minutes: 15)
        #expect(QuickExits.count(among: tasks, of: service, at: scene.world.now) == 0)
        scene.world.run(.raiseLevel(RaiseLevel { $0.level = 14 }))
        try scene.end(times: 7)
        #expect(scene.problems.map(\.knownCode) == [.serviceKeepsEnding])
    }

    @Test(arguments: [(UInt64(1), 1), (15, 0)])
    func `a new leader continues the problem if the last exit is recent`(minutes: UInt64, problems: Int) throws {
        var scene = Scene()
        try scene.end(times: 5)
        scene.wait(minutes: minutes)
        scene.history = ExitHistory()
        scene.history.inherit(World.service, scene.world.store, at: scene.now, time: scene.world.now)
        #expect(scene.problems.count == problems)
    }
}
