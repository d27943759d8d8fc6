import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

@Suite struct TimeLimitTests {
    /// The time limits' verdict on a task that entered `state` at second 100; the leader took over at `begun`.
    private func evaluate(
        _ state: TaskState, after seconds: UInt64, _ health: HealthCheck? = nil, begun: UInt64 = 0
    ) -> TimeLimits.Verdict? {
        var task = StoredTask()
        task.nodeID = World.node(1)
        task.spec = TaskSpec()
        task.spec?.program = ProgramSpec()
        task.spec?.program?.health = health
        task.status = TaskStatus {
            $0.state = state
            $0.since = Timestamp(seconds: 100)
        }
        return TimeLimits.checkTimeLimit(
            task,
            PlanView(
                store: ReplicatedStore(), observed: [:], time: Timestamp(seconds: 100 + seconds),
                begun: Timestamp(seconds: begun)))
    }

    @Test func `a new leader gives a task its full time, since its start may not have been reported yet`() {
        #expect(evaluate(.assigned, after: 1000, begun: 1099) == .inTime(until: Timestamp(seconds: 1159)))
        #expect(
            evaluate(.assigned, after: 1000, begun: 1040) == .overrun("task was stopped: assigned for more than 60 s"))
    }

    @Test func `long-running tasks keep running under a new leader`() {
        var world = World(nodes: 3)
        world.create(World.spec(replicas: 4))
        world.settle(700)
        let tasks = Set(world.running.map(\.id))
        #expect(tasks.count == 4)
        world.elect(1, silence: 5000)
        world.settle(700)
        #expect(Set(world.running.map(\.id)) == tasks)
    }

    @Test func `each state on the way to running has its own time limit`() {
        #expect(evaluate(.assigned, after: 59) == .inTime(until: Timestamp(seconds: 160)))
        #expect(evaluate(.assigned, after: 60) == .overrun("task was stopped: assigned for more than 60 s"))
        #expect(evaluate(.preparing, after: 599) == .inTime(until: Timestamp(seconds: 700)))
        #expect(evaluate(.preparing, after: 600) == .overrun("task was stopped: preparing for more than 600 s"))
        #expect(evaluate(.starting, after: 60) == .overrun("task was stopped: starting for more than 60 s"))
        #expect(evaluate(.running, after: 1_000_000) == nil)
        #expect(evaluate(.pending, after: 1_000_000) == nil)
    }

    @Test func `a health check extends the time limit for starting`() {
        var health = HealthCheck()
        health.test = ["CMD", "true"]
        health.retries = 3
        health.intervalMilliseconds = 10_000
        health.timeoutMilliseconds = 5000
        health.startPeriodMilliseconds = 30_000
        #expect(evaluate(.starting, after: 0, health) == .inTime(until: Timestamp(seconds: 100 + 60 + 30 + 4 * 15)))
        health.intervalMilliseconds = .max
        #expect(evaluate(.starting, after: 1_000_000, health) == .inTime(until: Timestamp(rawValue: .max)))
    }

    @Test func `a task that hangs while preparing is stopped, and its successor counts the failure`() {
        var world = World(nodes: 1)
        world.create(World.spec(replicas: 1, .hangs))
        world.settle(6100)
        let first = world.store.allTasks.min { ($0.meta?.created ?? .zero) < ($1.meta?.created ?? .zero) }
        #expect(first?.state == .shutdown)
        #expect(first?.status?.error == "task was stopped: preparing for more than 600 s")
        #expect(world.store.allTasks.map(\.failures).max() == 1)
        #expect(world.maxInOnePosition == 1)
    }

    @Test func `a task that its node never starts preparing is asked to stop`() {
        var world = World(nodes: 2)
        world.silent = [World.node(1)]
        world.create(World.spec(replicas: 1, constraints: ["node.id==\(World.node(1))"]))
        world.settle(650)
        #expect(
            world.store.allTasks.first?.status?.error == "task was stopped: assigned for more than 60 s")
        #expect(world.store.allTasks.first?.desired == .shutdown)
        // The task may have started after all: only its end makes room for the next one.
        #expect(world.store.allTasks.count == 1)
    }
}
