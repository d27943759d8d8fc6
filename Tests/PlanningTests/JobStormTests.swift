import Bytes
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A job under seeded random events: lost, drained and removed nodes, failing programs, scaling, forced runs, new
/// leaders, outages, and the plans of deposed leaders.
private struct JobStorm {
    var world: World
    let isScheduled: Bool
    /// The runs that the events call for.
    private(set) var runs: UInt64
    /// The tasks that were seen to succeed, by run and position.
    private(set) var successes: [String: Set<TaskID>] = [:]
    private var oldRuns: [JobRun] = []
    private var workers: [UInt64] = [2, 3, 4]
    /// The time up to which `runs` has counted the schedule.
    private var counted: UInt64

    static let period: UInt64 = 4

    init(seed: UInt64) {
        let isScheduled = seed % 2 == 0
        self.isScheduled = isScheduled
        runs = isScheduled ? 0 : 1
        world = World.withJobs(seed: seed, nodes: 4)
        counted = world.now.seconds
        var spec = World.job(replicas: seed % 3 == 0 ? nil : 4) { job in
            if isScheduled { job.schedule = seed % 4 == 0 ? "@every \(Self.period)s" : "*/\(Self.period) * * * * *" }
            if seed % 3 == 1 { job.maxConcurrent = 2 }
        }
        spec.task?.restart = RestartPolicy { $0.delayMilliseconds = 0 }
        world.create(spec)
    }

    private mutating func pick(_ count: UInt64) -> UInt64 { world.generator.next() % count }

    mutating func act() {
        let index = Int(pick(3))
        let node = workers[index]
        switch pick(60) {
        case 0: world.set(node, .down)
        case 1, 2: world.set(node, .ready)
        case 3: world.set(node, .drain)
        case 4: world.set(node, .pause)
        case 5, 6: world.set(node, .active)
        case 7 where pick(4) == 0: replaceWorker(at: index)
        case 8: world.finish(world.running, as: .failed)
        case 9 where world.spec.global == nil: world.scale(pick(6))
        case 10:
            let value = "\(pick(9))"
            world.editSpec { $0.labels["a"] = value }
        case 11 where pick(2) == 0:
            world.forceRun()
            runs += 1
        case 12, 13: changeLeader()
        case 14: world.run(.changeTasks(ChangeTasks { $0.runs = oldRuns }))
        default: break
        }
        step()
    }

    private mutating func replaceWorker(at index: Int) {
        world.removeNode(workers[index])
        workers[index] = (workers.max() ?? 0) + 1
        world.add(workers[index])
        world.set(workers[index], .ready)
    }

    /// The old leader's last plan is lost or committed, and up to ten seconds pass without a leader.
    private mutating func changeLeader() {
        world.setClock(world.now.adding(milliseconds: pick(Self.period * 1000)))
        var old = Planner(generator: SplitMix(seed: pick(.max)))
        let plan = old.plan(world.store, observed: world.reported, at: world.now)
        oldRuns += plan.runs
        if pick(2) == 0 {
            world.run(.changeTasks(plan.command))
            countSchedule()
        }
        world.setClock(world.now.adding(milliseconds: pick(10_000)))
        world.elect(pick(.max), silence: 1000)
    }

    /// A leader has looked at the schedule: all times that have passed share one run.
    private mutating func countSchedule() {
        if isScheduled, world.now.seconds / Self.period > counted / Self.period { runs += 1 }
        counted = world.now.seconds
    }

    mutating func step() {
        world.step()
        countSchedule()
        if world.jobStatus.iteration != runs { world.fault("J2: run \(world.jobStatus.iteration), and not \(runs)") }
        for task in world.store.allTasks where task.state == .complete {
            successes["\(task.jobIteration) \(task.name)", default: []].insert(task.id)
        }
        if world.spec.job?.maxConcurrent == 2, world.store.allTasks.count(where: \.isAlive) > 2 {
            world.fault("more tasks than max-concurrent allows")
        }
    }

    /// Heals all nodes, removes the schedule, and lets the last run finish.
    mutating func calm() {
        for node in workers {
            world.set(node, .ready)
            world.set(node, .active)
        }
        if world.spec.global == nil { world.scale(4) }
        world.editSpec { $0.job?.schedule = "" }
        world.settle(100)
    }
}

@Suite struct JobStormTests {
    @Test(arguments: Effort.seeds(1...12 as ClosedRange<UInt64>))
    func `no success is repeated, no run is lost or doubled, and the last run finishes`(seed: UInt64) {
        var storm = JobStorm(seed: seed)
        for _ in 0..<600 { storm.act() }
        storm.calm()
        let world = storm.world
        #expect(!storm.successes.isEmpty && storm.successes.values.allSatisfy { $0.count == 1 }, "J1: seed \(seed)")
        #expect(world.latestRun.count { $0.state == .complete && $0.slot <= 4 } == 4, "seed \(seed)")
        #expect(world.maxInOnePosition == 1 && world.isComplete, "seed \(seed)")
    }
}
