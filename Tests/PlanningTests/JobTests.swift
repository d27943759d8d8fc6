import Applying
import Bytes
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

@Suite struct JobTests {
    @Test(arguments: [RestartCondition.unspecified, .any, .onFailure, .none])
    func `each slot succeeds once, no more than the limit at a time`(condition: RestartCondition) {
        var world = World.withJobs()
        var spec = World.job(replicas: 5) { $0.maxConcurrent = 2 }
        spec.task?.restart = RestartPolicy { $0.condition = condition }
        world.create(spec)
        var most = 0
        for _ in 0..<200 {
            world.step()
            most = max(most, world.store.allTasks.count(where: \.isAlive))
        }
        #expect(most == 2)
        #expect(world.store.allTasks.map(\.slot).sorted() == [1, 2, 3, 4, 5])
        #expect(world.store.allTasks.allSatisfy { $0.state == .complete })
    }

    @Test func `nothing but a new task spec repeats a migration`() throws {
        var world = World.withJobs()
        world.set(1, .drain)
        world.create(World.job())
        world.settle()
        let task = try #require(world.store.allTasks.first)
        let node = task.nodeID.high
        let events: [(inout World) -> Void] = [
            { $0.update($0.spec) }, { $0.editSpec { $0.labels["a"] = "b" } }, { $0.rollBack() },
            { $0.editSpec { $0.job?.maxConcurrent = 3 } }, { $0.scale(0) }, { $0.scale(1) }, { $0.set(node, .drain) },
            { $0.set(node, .down) }, { $0.removeNode(node) }, { $0.elect(7) },
            { world in
                let member = world.store.drawFounder(from: &world.generator)
                let manager = Node { ($0.id, $0.name, $0.role, $0.member) = (World.node(9), "n9", .manager, member) }
                var restored = world.store
                restored.forceNewCluster(with: manager, at: world.now)
                var planner = Planner(generator: SplitMix(seed: 8))
                #expect(planner.plan(restored, observed: [:], at: world.now).isEmpty && restored.allTasks == [task])
            },
        ]
        for (number, event) in events.enumerated() {
            event(&world)
            world.settle(20)
            #expect(world.store.allTasks == [task] && task.state == .complete, "event \(number)")
        }
        world.forceRun()
        world.settle()
        world.editSpec { $0.task?.program?.command = ["ends", "again"] }
        world.settle()
        #expect(world.store.allTasks.byAge.map(\.jobIteration) == [1, 2, 3] && world.status == nil)
    }

    @Test func `a task that is cut short runs again, even without a restart condition`() throws {
        var world = World.withJobs()
        var spec = World.job(.runs)
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        world.create(spec)
        world.settle(20)
        world.set(try #require(world.running.first).nodeID.high, .down)
        world.settle(20)
        world.set(try #require(world.running.first).nodeID.high, .drain)
        world.settle(20)
        world.finish(world.running)
        world.settle(20)
        #expect(world.latestRun.map(\.state) == [.orphaned, .shutdown, .complete])
    }

    @Test func `a failing task is tried as often as its policy allows, whatever the history keeps`() {
        var world = World.withJobs()
        var spec = World.job(replicas: 2, .fails) { $0.maxConcurrent = 1 }
        spec.task?.restart = RestartPolicy { ($0.maxAttempts, $0.delayMilliseconds) = (7, 0) }
        world.create(spec)
        var seen: Set<TaskID> = []
        for _ in 0..<300 {
            world.step()
            seen.formUnion(world.taskIDs)
        }
        #expect(seen.count == 16 && world.store.allTasks.count == 10)
    }

    @Test func `a new run stops the tasks of the one before`() {
        var world = World.withJobs()
        world.create(World.job(replicas: 2, .runs))
        world.settle(20)
        world.forceRun()
        world.settle(20)
        #expect(world.running.map(\.jobIteration) == [2, 2] && world.maxInOnePosition == 1)
    }

    @Test func `a global job runs once on each node, also on one that comes later`() {
        var world = World.withJobs()
        world.create(World.job(replicas: nil))
        world.settle(20)
        world.set(2, .down)
        world.set(3, .drain)
        world.settle(20)
        world.add(4)
        for node in 2...4 as ClosedRange<UInt64> { world.set(node, .ready) }
        world.set(3, .active)
        world.settle(20)
        #expect(world.store.allTasks.map(\.nodeID.high).sorted() == [1, 2, 3, 4])
        #expect(world.store.allTasks.allSatisfy { $0.state == .complete })
    }

    @Test func `a preview shows the tasks that a job then stops and starts`() throws {
        var world = World.withJobs()
        world.create(World.job(replicas: 2, .runs))
        world.settle(20)
        world.finish(world.running.filter { $0.slot == 1 })
        func preview(_ edit: (inout ServiceSpec) -> Void) throws -> [String] {
            var spec = world.spec
            edit(&spec)
            let command = Command.updateService(UpdateService { ($0.id, $0.spec) = (World.service, spec) })
            let preview = try world.preview(command)
            return preview.tasks.map { "\($0.action) \($0.task)" }
        }
        #expect(try preview { $0.labels["a"] = "b" } == [])
        #expect(try preview { $0.replicated?.replicas = 3 } == ["start web.3"])
        #expect(try preview { $0.replicated?.replicas = 1 } == ["stop web.2"])
        #expect(try preview { $0.task?.forceUpdate = 1 } == ["stop web.2", "start web.1", "start web.2"])
        #expect(try preview { ($0.job, $0.task) = (JobSpec { $0.schedule = "@daily" }, World.spec().task) } == [])
    }
}

/// The world begins at second 1000, so `@hourly` is due at 3600.
@Suite struct ScheduledJobTests {
    private static func hourly(replicas: UInt64? = 1, _ behaviour: World.Behaviour = .ends, skips: Bool = false)
        -> World
    {
        var world = World.withJobs()
        world.create(
            World.job(replicas: replicas, behaviour) { ($0.schedule, $0.skipsWhileRunning) = ("@hourly", skips) })
        world.settle(10)
        return world
    }

    @Test func `a scheduled job runs at its times and when forced, and for no other change`() {
        var world = Self.hourly()
        world.editSpec { $0.task?.program?.command = ["ends", "later"] }
        world.settle(10)
        #expect(world.store.allTasks.isEmpty && world.wakeAt == Timestamp(seconds: 3600))
        world.pass(to: 3600)
        world.scale(3)
        world.settle(30)
        #expect(world.latestRun.map(\.state) == [.complete] && world.jobStatus.ended != .zero)
        world.forceRun()
        world.settle(30)
        world.rollBack()
        world.settle(30)
        #expect(world.jobStatus.iteration == 2 && world.latestRun.count == 3)
        #expect(world.wakeAt == Timestamp(seconds: 7200))
    }

    @Test func `a node that comes after a run waits for the next one`() {
        var world = Self.hourly(replicas: nil)
        world.set(3, .down)
        world.pass(to: 3600)
        world.set(3, .ready)
        world.settle(30)
        #expect(world.latestRun.count == 2)
        world.pass(to: 7200)
        #expect(world.latestRun.count == 3)
    }

    @Test(arguments: [true, false])
    func `a run that is due replaces one that goes on, or is skipped`(skips: Bool) {
        var world = Self.hourly(.runs, skips: skips)
        world.pass(to: 3600)
        world.pass(to: 7200)
        #expect(world.running.map(\.jobIteration) == [skips ? 1 : 2] && world.maxInOnePosition == 1)
        world.finish(world.running)
        world.settle(30)
        #expect(world.running.isEmpty)
        world.pass(to: 10_800)
        #expect(world.running.map(\.jobIteration) == [skips ? 2 : 3])
    }

    @Test func `an outage is made up for by one run, which a leader with a slower clock does not repeat`() {
        var world = Self.hourly()
        world.elect(4)
        world.pass(to: 5 * 3600)
        #expect(world.jobStatus.iteration == 1)
        world.setClock(Timestamp(seconds: 5 * 3600 - 2))
        world.elect(3)
        world.settle(30)
        #expect(world.jobStatus.iteration == 1 && world.wakeAt == Timestamp(seconds: 6 * 3600))
    }

    @Test func `a schedule recovers from a clock that was far ahead`() {
        var world = Self.hourly()
        world.pass(to: 1_000_000_000)
        world.pass(to: 2000)
        world.elect(3)
        world.settle(10)
        #expect(world.jobStatus.iteration == 1)
        world.pass(to: 3600)
        #expect(world.jobStatus.iteration == 2)
    }

    @Test func `a leader that lacks the zone begins no run, and looks again`() {
        var world = World.withJobs()
        world.create(World.job { ($0.schedule, $0.timeZone) = ("* * * * * *", "Europe/Berlin") })
        world.settle(30)
        #expect(world.store.allTasks.isEmpty && world.wakeAt != nil)
    }

    @Test func `a task from before the labels made a job may finish`() {
        var world = World.withJobs()
        var spec = World.spec()
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        world.create(spec)
        world.settle(20)
        let before = world.running
        world.editSpec { $0.job = JobSpec { ($0.schedule, $0.isFromLabels) = ("@hourly", true) } }
        world.settle(20)
        #expect(world.running == before && before.count == 1)
        world.pass(to: 3600)
        #expect(world.running.map(\.jobIteration) == [1])
    }
}

@Suite struct JobRolloutTests {
    /// A job whose tasks follow one config.
    private static func following(_ job: ServiceSpec, reaction: Reaction = Reaction { $0.signal = "HUP" }) -> World {
        var world = World.withJobs()
        world.run(
            .createConfig(CreateConfig { ($0.id, $0.spec, $0.data) = (configID, ConfigSpec { $0.name = "c" }, [1]) }))
        var spec = job
        spec.task?.program?.configs = [
            ConfigReference {
                ($0.configID, $0.configName, $0.reaction) = (configID, "c", reaction)
                $0.target = FileTarget { $0.name = "c" }
            }
        ]
        world.create(spec)
        world.settle(30)
        world.report()
        return world
    }

    @Test(arguments: [World.Behaviour.ends, .fails], ["", "@daily"])
    func `a rollout neither waits for a job that rests, nor runs it`(behaviour: World.Behaviour, schedule: String) {
        var job = World.job(behaviour) { $0.schedule = schedule }
        job.task?.restart = RestartPolicy { $0.condition = .none }
        var world = Self.following(job, reaction: Reaction { $0.restart = true })
        let before = world.taskIDs
        let change = VersionChange { $0.rollout = RolloutSpec { ($0.stage, $0.canary) = (true, 1) } }
        world.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (configID, [2], change) }))
        world.steer(.resume)
        #expect(world.rollout.state == .completed && world.taskIDs == before)
    }

    @Test func `a version restarts only the tasks that still run, and their success passes it`() {
        var world = Self.following(World.job(replicas: 2, .runs), reaction: Reaction { $0.restart = true })
        world.finish(world.running.filter { $0.slot == 1 })
        world.roll()
        world.settle(20)
        #expect(world.versions == [2])
        world.report()
        world.finish(world.running)
        world.settle()
        #expect(world.rollout.state == .completed)
        #expect(world.latestRun.map { $0.slot }.sorted() == [1, 2, 2])
    }

    @Test(arguments: ["", "@every 2s"])
    func `a job that keeps starting tasks does not hold a rollout`(schedule: String) {
        var world = Self.following(
            World.job(replicas: schedule.isEmpty ? 100 : 2, .runs) { ($0.maxConcurrent, $0.schedule) = (2, schedule) })
        world.roll()
        for round in 0..<200 {
            world.step()
            world.report()
            if schedule.isEmpty, round % 20 == 19 { world.finish(world.running) }
        }
        #expect(world.rollout.state == .completed)
    }
}

extension World {
    /// Sets the clock, and lets three seconds go by.
    fileprivate mutating func pass(to seconds: UInt64) {
        setClock(Timestamp(seconds: seconds))
        settle(30)
    }
}
