import Admission
import Bytes
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Reporting
@testable import Rotating

/// The problems that only a memory shows.
struct SlowFaultTests {
    // MARK: - Tasks that keep failing

    private struct Service {
        var world = World(replicas: 1) { $0.limits = Resources { $0.memoryBytes = 16 << 20 } }
        var history = FailureHistory()

        var now: Moment { Moment(milliseconds: world.now.seconds * 1000) }
        var problems: [Problem] { history.problems(in: world.store, at: now) }

        mutating func wait(minutes: UInt64) {
            world.setClock(world.now.adding(milliseconds: minutes * 60_000))
            world.settle(10)
            history.forgetOld(at: now)
        }

        mutating func fail(_ fault: Fault = "the program said hunter2", thenWait minutes: UInt64 = 2) throws {
            let task = try #require(world.running.first)
            var status = TaskStatus { ($0.state, $0.fault, $0.exitCode) = (.failed, fault, 3) }
            (status.since, status.started) = (world.now, Timestamp(seconds: 1))
            world.run(
                .changeTasks(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.status) = (task.id, status) }] }))
            // The leader counts a failure before it plans.
            history.noteEnd(of: try #require(world.store.task(task.id)), world.store, at: now, time: world.now)
            world.plan()
            wait(minutes: minutes)
        }
    }

    @Test(arguments: [
        (Fault(text: "hunter2"), "it ended with exit code 3"),
        (Fault(.unhealthy, text: "x"), "it failed its health check"),
    ])
    func `five failures in 15 minutes are a problem, until 15 minutes pass without one`(fault: Fault, cause: String)
        throws
    {
        var service = Service()
        for _ in 0..<8 { try service.fail(fault, thenWait: 4) }
        #expect(service.problems.isEmpty)
        service.wait(minutes: 60)
        for count in 1...5 {
            try service.fail(fault)
            #expect(service.problems.count == count / 5)
        }
        #expect(
            service.problems.map(\.sentence) == [
                "the tasks of web keep failing, 5 times in the last hour; the last time, \(cause)"
            ])
        service.wait(minutes: 12)
        try service.fail(fault, thenWait: 14)
        #expect(service.problems.count == 1)
        service.wait(minutes: 1)
        #expect(service.problems.isEmpty)
    }

    @Test func `two kills for memory in an hour are a problem for an hour, or until the service changes`() throws {
        let fault = Fault.outOfMemory
        var service = Service()
        for minutes: UInt64 in [61, 50] { try service.fail(fault, thenWait: minutes) }
        #expect(service.problems.isEmpty)
        try service.fail(fault, thenWait: 59)
        #expect(service.problems.map(\.advice) == ["conclave service update --limit-memory 32M web"])
        var (later, changed, next) = (service, service, service)
        later.wait(minutes: 1)
        changed.world.forceRun()
        #expect(later.problems.isEmpty && changed.problems.isEmpty)
        next.history = FailureHistory()
        next.history.inherit(World.service, next.world.store, at: next.now, time: next.world.now)
        #expect(next.problems.count == 1)
    }

    @Test func `failures of a node, and those that a rollout is judging, don't count`() throws {
        var service = Service()
        for _ in 0..<5 { try service.fail(Fault(.engineFailed, text: "the engine ended")) }
        for _ in 0..<2 {
            service.world.roll { $0.monitorMilliseconds = 3_600_000 }
            service.wait(minutes: 1)
            #expect(!service.world.rollout.state.hasEnded)
            try service.fail(.outOfMemory)
        }
        #expect(service.problems.isEmpty)
    }

    // MARK: - Jobs

    private func job(_ schedule: String, _ behaviour: World.Behaviour = .runs, skips: Bool = false) -> World {
        var world = World.withJobs()
        world.create(World.job(behaviour) { ($0.schedule, $0.skipsWhileRunning) = (schedule, skips) })
        return world
    }

    private func pass(_ world: inout World, to seconds: UInt64...) {
        for second in seconds {
            world.setClock(Timestamp(seconds: second))
            world.elect(second)
            world.settle(30)
        }
    }

    @Test func `two runs that are cut off are a problem under any leader, until one succeeds`() {
        var world = job("@hourly")
        pass(&world, to: 3600, 7200)
        #expect(world.problems.isEmpty)
        pass(&world, to: 10_800)
        #expect(world.problemCodes == [.jobNotFinishing])
        world.forceRun()
        world.settle(30)
        #expect(world.problemCodes == [.jobNotFinishing])
        world.finish(world.running)
        world.settle(5)
        #expect(world.problems.isEmpty)
    }

    @Test func `a scheduled job's failure stays a problem while the next run is under way`() throws {
        var world = World.withJobs()
        var spec = World.job(.runs) { $0.schedule = "@hourly" }
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        world.create(spec)
        pass(&world, to: 3600)
        world.finish(world.running, as: .failed)
        pass(&world, to: 3700)
        pass(&world, to: 7200)
        #expect(world.running.count == 1 && world.problemCodes == [.jobFailed])
        #expect(try #require(world.problems.first).since < Timestamp(seconds: 3700))
        world.finish(world.running)
        world.settle(5)
        #expect(world.problems.isEmpty)
    }

    @Test(arguments: [(10, 3600), (1500, 4800)] as [(UInt64, UInt64)])
    func `skipped runs are a problem once the running one has lasted an hour and three times its last success`(
        success: UInt64, stuck: UInt64
    ) {
        var world = job("*/10 * * * *", skips: true)
        pass(&world, to: 1200, 1200 + success)
        world.finish(world.running)
        pass(&world, to: 2990, 3000)
        for lasted in stride(from: UInt64(600), through: stuck, by: 600) {
            pass(&world, to: 3001 + lasted)
            #expect(world.problemCodes == (lasted == stuck ? [.jobNotFinishing] : []))
        }
    }

    // MARK: - A wrong clock

    private static let day: UInt64 = 86_400

    @Test(arguments: [5 * 3600, 3600] as [UInt64])
    func `a nightly job that a clock ahead has started early does not run again that night`(error: UInt64) {
        var world = job("0 2 * * *", .ends)
        let evening = Self.day + 5400
        pass(&world, to: 7200, evening, evening + error, evening + 30, Self.day + 7200, Self.day + 9 * 3600)
        #expect(world.jobStatus.iteration == 2)
        pass(&world, to: 2 * Self.day + 7200)
        #expect(world.jobStatus.iteration == 3)
    }

    @Test(arguments: ["0 2 * * *", "@every 24h"])
    func `a clock that was behind for a moment repeats no run`(schedule: String) {
        var world = job(schedule, .ends)
        let noon = 40 * Self.day + 12 * 3600
        pass(&world, to: noon, noon - 30 * Self.day, noon + 60)
        #expect(world.jobStatus.iteration == 1)
        pass(&world, to: noon + Self.day)
        #expect(world.jobStatus.iteration == 2)
    }

    @Test(arguments: ["* * * * *", "@every 1m"])
    func `a frequent job goes on at once after a clock was an hour ahead`(schedule: String) {
        var world = job(schedule, .ends)
        pass(&world, to: 1080, 1100 + 3600, 1110)
        let before = world.jobStatus.iteration
        pass(&world, to: 1175)
        #expect(before == 2 && world.jobStatus.iteration == 3)
    }

    /// Sets the clock back, and corrects the secrets as a leader does.
    private func correct(_ leader: inout Leader, to time: Timestamp) throws {
        leader.world.now = time
        let admission = RotationAdmission(leader.world.store, zones: nil, at: time)
        for secret in leader.world.store.rotationQueries.secretsAhead(of: time) {
            try leader.commit(.resetTimes(admission.timeReset(of: secret)))
        }
        #expect(leader.world.store.rotationQueries.secretsAhead(of: time).isEmpty)
        leader.wait(0)
    }

    @Test func `a value that was made in the future is made again, and its schedule counts from the present`() throws {
        var leader = try Leader(schedule: "20d")
        func end(_ value: UInt8) throws {
            try leader.end(
                value: value, Obtained { $0.expires = leader.world.now.adding(milliseconds: 40 * Self.day * 1000) })
        }
        try end(1)
        leader.wait(30 * Self.day)
        try end(2)
        try correct(&leader, to: Timestamp(seconds: 1020))
        #expect(leader.running.count == 1)
        try end(3)
        leader.wait(60)
        #expect(leader.running.isEmpty && leader.first.nextRotation == Timestamp(seconds: 1020 + 20 * Self.day))
    }

    @Test func `a rotation that failed while the clock was ahead is retried after its usual pause`() throws {
        var leader = try Leader()
        leader.wait(3600)
        try leader.end(.failed)
        try correct(&leader, to: Timestamp(seconds: 1030))
        #expect(leader.running.isEmpty)
        leader.wait(2)
        #expect(leader.running.count == 1)
    }

    @Test func `a leader looks for times in the future once at its start, and once after its clock is set back`() {
        var (watch, due) = (ClockWatch(at: .zero), [UInt64]())
        for second: UInt64 in 0..<200 {
            let time = Timestamp(seconds: 1000 + second + ((50..<100).contains(second) ? 3600 : 0))
            if watch.isCorrectionDue(at: Moment(milliseconds: second * 1000), time: time) { due.append(second) }
        }
        #expect(due == [10, 110])
    }

    // MARK: - Images

    private static func digest(_ digit: Character) -> String { "sha256:" + String(repeating: digit, count: 64) }

    private func app(_ image: String, constraints: [String] = []) -> ServiceSpec {
        var spec = World.spec(replicas: 1, update: World.config(monitor: 0))
        spec.task?.container = ContainerSpec { $0.image = image }
        spec.task?.placement = Placement { $0.constraints = constraints }
        return spec
    }

    private func engines() -> World {
        var world = World(nodes: 2)
        for node: UInt64 in [1, 2] { world.set(node, .ready, runners: ["container"]) }
        return world
    }

    @Test func `the images of the present spec and of a rollback are needed, however an engine spells them`() {
        var world = engines()
        world.create(app("r.test/app:1@\(Self.digest("1"))"))
        for image in ["app:2", "r.test/app:1@\(Self.digest("3"))"] {
            world.settle(30)
            world.update(app(image))
        }
        func needed() -> [Bool] {
            let names = [
                "r.test/app@\(Self.digest("1"))", "r.test/app:1", "docker.io/library/app:2", "x@\(Self.digest("3"))",
            ]
            return names.map { name in
                NeededImages(world.store).contains(PulledImage { ($0.id, $0.names) = ("ab", [name]) })
            }
        }
        world.settle(30)
        #expect(needed() == [false, false, true, true])
        #expect(NeededImages(world.store).contains(PulledImage { $0.id = String(repeating: "3", count: 64) }))
    }

    @Test func `a lost image is a problem only while a node that could get the task lacks it`() throws {
        var (world, checks) = (engines(), ImageChecks())
        let image = "r.test/app@\(Self.digest("1"))"
        world.create(app(image, constraints: ["node.hostname==n2"]))
        func check(at seconds: UInt64, _ finding: ImageChecks.Finding) -> Bool {
            let now = Moment(milliseconds: seconds * 1000)
            guard let subject = checks.beginCheck(in: world.store, at: now) else { return false }
            checks.finishCheck(of: subject, finding, at: now, time: .zero)
            return true
        }
        func report(_ lacking: [String], from number: UInt64) throws -> [String] {
            checks.exchange(lacking: lacking, with: try #require(world.store.node(World.node(number))), world.store)
        }
        #expect([0, 599, 600, 86_999].map { check(at: $0, .available) } == [false, false, true, false])
        #expect(check(at: 87_000, .missing) && check(at: 87_300, .unknown("no route")))
        #expect(try report([image], from: 1) == [] && report([], from: 2) == [image])
        #expect(checks.problems(in: world.store).isEmpty)
        _ = try report([image], from: 2)
        #expect(
            checks.problems(in: world.store).map(\.sentence)
                == ["n2 would be unable to start web: the image is not there, and r.test no longer has it"])
        world.update(app("r.test/app@\(Self.digest("2"))"))
        #expect(checks.problems(in: world.store).isEmpty && check(at: 87_330, .available))
    }

    // MARK: - Backups

    @Test func `a scheduled backup that fails or is two intervals late is a problem, and no schedule is none`() {
        var world = World(nodes: 1)
        func schedule(every seconds: UInt64) {
            for node in world.store.memberRows {
                var observation = NodeObservation {
                    ($0.id, $0.description) = (node.id, node.description ?? NodeDescription())
                }
                observation.description?.backupSeconds = seconds
                world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
            }
        }
        schedule(every: 3600)
        world.run(.noteBackup(NoteBackup(.failed, reason: "m1: no space")))
        let first = world.now
        world.now = world.now.adding(milliseconds: 60_000)
        world.run(.noteBackup(NoteBackup(.failed, reason: "m1: no space")))
        #expect(world.problemCodes == [.backupFailed] && world.problems.first?.since == first)
        world.run(.noteBackup(NoteBackup(.stored, index: world.store.index)))
        world.now = world.now.adding(milliseconds: 7_200_000)
        #expect(world.problems.isEmpty)
        world.now = world.now.adding(milliseconds: 1000)
        #expect(world.problemCodes == [.backupOverdue])
        schedule(every: 0)
        #expect(world.problems.isEmpty)
    }

    // MARK: - Migrations

    @Test func `a migration that fails during a rollout does not roll it back`() throws {
        var world = World.withStacks()
        var migrate = World.part("migrate", configs: ["page"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        world.deploy(
            [World.part("app", completed: ["migrate"]), World.part("web", configs: ["page"]), migrate],
            configs: ["page": 1])
        world.pass(milliseconds: 3000)
        let page = try #require(world.store.config(named: "shop_page"))
        world.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (page.id, [2], VersionChange()) }))
        world.pass(milliseconds: 4000)
        try #require(world.running("migrate").map(\.isStep) == [true] && !world.store.activeRollouts.isEmpty)
        world.finish(world.running("migrate"), as: .failed)
        world.pass(milliseconds: 20_000)
        #expect(try world.store.findRollout("shop_page").state == .completed)
    }
}
