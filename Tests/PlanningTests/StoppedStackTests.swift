import Model
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// `stack stop`, `start` and `restart`.
struct StoppedStackTests {
    /// The application reaches its database only through its migration.
    private static func stack(_ release: UInt64 = 1, migration: World.Behaviour = .ends) -> [ServiceSpec] {
        var migrate = World.part("migrate", migration, release: release, healthy: ["db"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        var app = World.part("app", release: release, completed: ["migrate"])
        app.replicated?.replicas = 2
        var agent = World.part("agent")
        (agent.replicated, agent.global) = (nil, GlobalMode())
        return [app, migrate, World.part("db"), agent]
    }

    private static func deployed(_ services: [ServiceSpec] = stack(), seed: UInt64 = 1) -> World {
        var world = World.withStacks(seed: seed)
        world.deploy(services)
        world.pass(milliseconds: 6000)
        return world
    }

    private static func stopped(_ services: [ServiceSpec] = stack(), seed: UInt64 = 1) -> World {
        var world = deployed(services, seed: seed)
        world.steer(.stop)
        world.pass(milliseconds: 6000)
        world.skip(hours: 2)
        return world
    }

    // MARK: - Stopping and starting

    @Test(arguments: 1...4)
    func `a stack stops in the reverse order of its dependencies, and keeps its specs`(seed: UInt64) {
        var world = Self.deployed(seed: seed)
        let specs = world.store.allServices.map(\.spec)
        #expect(world.steer(.stop).failure == nil)
        for step in 0..<40 {
            if step == seed { world.elect(seed) }
            world.step()
            #expect(world.live("app").isEmpty || world.running("db").count == 1)
        }
        world.add(3)
        world.set(3, .ready)
        world.skip(hours: 2)
        #expect(!world.store.allTasks.contains(where: \.isAlive) && world.problems.isEmpty)
        #expect(world.store.allServices.map(\.spec) == specs && !world.isFaulty)
    }

    @Test(arguments: 1...4)
    func `a start keeps the order and the slots, repeats no migration, and is never a problem`(seed: UInt64) {
        var world = Self.stopped(seed: seed)
        #expect(world.steer(.start).failure == nil)
        for step in 0..<40 {
            if step == seed { world.elect(seed) }
            #expect(world.problems.isEmpty)
            world.step()
            #expect(world.live("app").isEmpty || world.running("db").count == 1)
        }
        #expect(world.running("app").map(\.slot).sorted() == [1, 2] && world.running("agent").count == 2)
        #expect(world.runs("migrate") == 1 && !world.store.hasHeldServices && !world.isFaulty)
    }

    @Test func `stopping and starting twice changes nothing more, and an unknown stack is not found`() {
        var world = Self.deployed()
        let tasks = world.taskIDs
        #expect(world.steer(.start).failure == nil)
        world.steer(.stop)
        let services = world.store.allServices
        #expect(world.steer(.stop).failure == nil && world.store.allServices == services)
        world.steer(.start)
        world.pass(milliseconds: 3000)
        #expect(world.taskIDs == tasks && world.running.count == 5)
        #expect(world.steer(.stop, stack: "shpo").failure?.code == .notFound)
        #expect(world.steer(.stop, stack: "").failure?.code == .invalid)
        #expect(world.steer(.unspecified).failure?.code == .invalid)
    }

    @Test func `a migration that has begun ends before its database stops`() throws {
        var world = Self.deployed(Self.stack(migration: .runs))
        world.steer(.stop)
        world.pass(milliseconds: 6000)
        #expect(Set(world.running.map(\.serviceName)) == ["shop_db", "shop_migrate"])
        world.finish(world.running("migrate"), as: .complete)
        world.pass(milliseconds: 3000)
        #expect(world.running.isEmpty && world.runs("app") == 0)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.releases("app") == [1, 1] && world.runs("migrate") == 1)
    }

    @Test func `services that depend on each other stop and start`() {
        var world = Self.deployed([World.part("a"), World.part("b")])
        world.deploy([World.part("a", healthy: ["b"]), World.part("b", healthy: ["a"])])
        world.steer(.stop)
        world.pass(milliseconds: 3000)
        #expect(world.running.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.running.count == 2)
    }

    @Test func `a start gives a service that had been given up another try`() {
        var once = World.part("once")
        once.task?.restart = RestartPolicy { $0.condition = .none }
        var world = Self.deployed([once])
        world.finish(world.running("once"), as: .failed)
        world.pass(milliseconds: 3000)
        #expect(world.problemCodes == [.serviceBelowReplicas])
        world.steer(.stop)
        #expect(world.problems.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 3000)
        #expect(world.running("once").count == 1 && world.problems.isEmpty)
    }

    @Test func `a start does not wait for a dependency without replicas`() {
        var world = Self.deployed([World.part("app", healthy: ["db"]), World.part("db")])
        var none = World.part("db")
        none.replicated?.replicas = 0
        world.deploy([World.part("app", healthy: ["db"]), none])
        world.steer(.stop)
        world.pass(milliseconds: 3000)
        world.steer(.start)
        world.pass(milliseconds: 3000)
        #expect(world.running.map(\.serviceName) == ["shop_app"])
    }

    @Test func `a paused update spares the same replicas after a start`() {
        func app(_ behaviour: World.Behaviour, release: UInt64) -> ServiceSpec {
            var spec = World.part("app", behaviour, release: release)
            (spec.replicated, spec.update) = (ReplicatedMode { $0.replicas = 3 }, World.config())
            return spec
        }
        var world = Self.deployed([app(.runs, release: 1)])
        world.deploy([app(.fails, release: 2)])
        world.pass(milliseconds: 10_000)
        world.steer(.stop)
        world.pass(milliseconds: 3000)
        #expect(world.problems.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.releases("app").count { $0 == 1 } == 2 && world.problemCodes.contains(.updatePaused))
    }

    @Test func `a schedule rests while its stack is stopped, and makes up for no run`() {
        var hourly = World.part("hourly", .ends)
        (hourly.job, hourly.update) = (JobSpec { $0.schedule = "@hourly" }, nil)
        var world = Self.stopped([hourly])
        #expect(world.runs("hourly") == 0)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.runs("hourly") == 0)
        world.skip(hours: 1)
        #expect(world.runs("hourly") == 1 && world.problems.isEmpty)
    }

    @Test func `a job that the stop has interrupted goes on, and one that has ended does not run again`() {
        let jobs = [("long", World.Behaviour.runs), ("done", .ends), ("bad", .fails)].map { name, behaviour in
            var spec = World.part(name, behaviour)
            (spec.job, spec.update) = (JobSpec(), nil)
            spec.task?.restart = RestartPolicy { $0.condition = .none }
            return spec
        }
        var world = Self.stopped(jobs)
        #expect(world.running.isEmpty && world.problems.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 3000)
        #expect(["long", "done", "bad"].map(world.runs) == [2, 1, 1] && world.problemCodes == [.jobFailed])
    }

    // MARK: - Deploys and rollbacks

    @Test func `the same deploy starts a stopped stack, and repeats no migration`() {
        var world = Self.stopped()
        world.deploy(Self.stack())
        world.pass(milliseconds: 6000)
        #expect(world.running.count == 5 && world.runs("migrate") == 1)
    }

    @Test func `a new release starts after its migration, and the old one never does`() {
        var world = Self.stopped()
        world.deploy(Self.stack(2))
        for _ in 0..<60 {
            world.step()
            #expect(world.live("app").isEmpty || world.runs("migrate") == 2 && world.live("migrate").isEmpty)
        }
        #expect(world.releases("app") == [2, 2] && world.runs("app") == 4)
    }

    @Test func `a rollback starts the old release if the deploy that started the stack has failed`() {
        var world = Self.stopped()
        world.deploy(Self.stack(2, migration: .fails))
        world.pass(milliseconds: 6000)
        #expect(world.running("app").isEmpty && world.problemCodes.contains(.deployHeld))
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        world.pass(milliseconds: 10_000)
        #expect(world.releases("app") == [1, 1] && world.problems.isEmpty)

        world.steer(.stop)
        world.pass(milliseconds: 3000)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.releases("app") == [1, 1] && world.runs("migrate") == 2 && world.problems.isEmpty)
    }

    @Test func `a start brings the old version back of a deploy that is held back`() {
        var world = Self.deployed()
        world.deploy(Self.stack(2, migration: .fails))
        world.pass(milliseconds: 6000)
        world.steer(.stop)
        world.skip(hours: 2)
        #expect(world.running.isEmpty && world.problems.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 6000)
        #expect(world.releases("app") == [1, 1] && world.runs("migrate") == 2)
        #expect(world.problemCodes.contains(.deployHeld))
    }

    @Test func `a rollback leaves a stack stopped, and takes effect at its start`() {
        var world = Self.deployed()
        world.deploy(Self.stack(2))
        world.pass(milliseconds: 10_000)
        world.steer(.stop)
        world.pass(milliseconds: 3000)
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        world.skip(hours: 2)
        #expect(world.running.isEmpty && world.problems.isEmpty)
        world.steer(.start)
        world.pass(milliseconds: 10_000)
        #expect(world.releases("app") == [1, 1] && world.problems.isEmpty)
    }

    // MARK: - Restarting

    @Test(arguments: 1...4)
    func `a restart replaces each task after those that it depends on, and repeats no migration`(seed: UInt64) {
        var world = Self.deployed(seed: seed)
        let old = Set(world.running.map(\.id))
        #expect(world.steer(.restart).failure == nil)
        for _ in 0..<80 {
            world.step()
            let hasNewDatabase = world.running("db").contains { !old.contains($0.id) }
            #expect(hasNewDatabase || world.running("app").count { old.contains($0.id) } == 2)
        }
        #expect(world.running.count == 5 && old.isDisjoint(with: world.running.map(\.id)))
        #expect(world.runs("migrate") == 1 && !world.store.hasHeldServices && world.problems.isEmpty)
    }

    @Test func `a restart starts a stopped stack`() {
        var world = Self.stopped()
        world.steer(.restart)
        world.pass(milliseconds: 6000)
        #expect(world.running.count == 5 && world.runs("db") == 2)
    }
}

extension World {
    fileprivate mutating func skip(hours: UInt64) {
        settle(30)
        setClock(now.adding(milliseconds: hours * 3_600_000))
        settle(30)
    }

    fileprivate func live(_ name: String) -> [StoredTask] { store.tasks(of: service(name).id).filter(\.isAlive) }

    /// The tasks that a service has had.
    fileprivate func runs(_ name: String) -> Int { store.tasks(of: service(name).id).count }
}
