import Bytes
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// Deploys whose services depend on each other.
struct OrderTests {
    private static func stack(
        _ release: UInt64, migration: World.Behaviour = .ends, database: World.Behaviour = .runs, isJob: Bool = false
    ) -> [ServiceSpec] {
        var migrate = World.part("migrate", migration, release: release, healthy: ["db"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        if isJob { (migrate.job, migrate.update) = (JobSpec(), nil) }
        return [
            World.part("app", release: release, completed: ["migrate"], configs: ["page"]), migrate,
            World.part("db", database),
        ]
    }

    /// Release 1 serves, and release 2 with a new file is held back by its migration.
    private static func afterFailedMigration(isJob: Bool = false) -> World {
        var world = World.withStacks()
        world.deploy(stack(1, isJob: isJob), configs: ["page": 1])
        world.pass(milliseconds: 6000)
        world.deploy(stack(2, migration: .fails, isJob: isJob), configs: ["page": 2])
        world.pass(milliseconds: 6000)
        return world
    }

    private func pages(_ world: World) -> [UInt64] {
        world.running("app").flatMap { world.store.taskVersions.versions(for: $0).map(\.version) }
    }

    @Test(arguments: 1...6)
    func `each service starts after what it depends on, whoever leads`(seed: UInt64) {
        var world = World.withStacks(seed: seed)
        #expect(world.deploy(Self.stack(1, isJob: seed % 2 == 0), configs: ["page": 1]).failure == nil)
        for step in 0..<80 {
            if step % 7 == seed { world.elect(seed &* 100 + UInt64(step), silence: 300) }
            world.step()
            let migrations = world.store.tasks(of: world.service("migrate").id)
            #expect(migrations.isEmpty || world.running("db").count == 1)
            #expect(world.store.tasks(of: world.service("app").id).isEmpty || migrations.map(\.state) == [.complete])
        }
        #expect(world.releases("app") == [1] && !world.store.hasHeldServices && world.problems.isEmpty)
    }

    @Test(arguments: [false, true])
    func `after a failed migration the old version serves with its old files, and that is a problem`(isJob: Bool) {
        var world = Self.afterFailedMigration(isJob: isJob)
        #expect(world.releases("app") == [1] && pages(world) == [1])
        #expect(world.holdReason("app")?.hasFailed == true)
        let sentences = world.problems.filter { $0.knownCode == .deployHeld }.map(\.sentence)
        #expect(sentences == ["service shop_app keeps its old version, since shop_migrate has failed: exit code 1"])

        world.deploy(Self.stack(3, isJob: isJob), configs: ["page": 2])
        world.pass(milliseconds: 10_000)
        #expect(world.releases("app") == [3] && pages(world) == [2] && world.problems.isEmpty)
    }

    @Test func `a migration runs again when only its own file changes`() {
        var world = World.withStacks()
        var migrate = World.part("migrate", .ends, configs: ["sql"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        let runs = [1, 1, 2].map { (version: UInt8) in
            world.deploy([World.part("app", completed: ["migrate"]), migrate], configs: ["sql": version])
            world.pass(milliseconds: 6000)
            return world.store.tasks(of: world.service("migrate").id).count { $0.state == .complete }
        }
        #expect(runs == [1, 1, 2])
    }

    @Test func `a crashed task of a held service is restarted at once, as the old version`() {
        var world = Self.afterFailedMigration()
        let crashed = world.running("app")
        world.finish(crashed, as: .failed)
        world.pass(milliseconds: 7000)
        #expect(world.running("app").map(\.id) != crashed.map(\.id))
        #expect(world.releases("app") == [1] && pages(world) == [1])
    }

    @Test func `a held service is scaled, and released by dropping its dependencies`() {
        var world = Self.afterFailedMigration()
        var spec = world.service("app").spec
        spec?.replicated?.replicas = 2
        world.run(.updateService(UpdateService { [world] in ($0.id, $0.spec) = (world.service("app").id, spec) }))
        world.pass(milliseconds: 3000)
        #expect(world.releases("app") == [1, 1])
        spec?.dependencies = []
        world.run(.updateService(UpdateService { [world] in ($0.id, $0.spec) = (world.service("app").id, spec) }))
        world.pass(milliseconds: 10_000)
        #expect(world.releases("app") == [2, 2] && pages(world) == [2, 2])
    }

    @Test func `the old file takes the place of the deploy that is held back`() {
        var world = Self.afterFailedMigration()
        let serving = world.running("app").map(\.id)
        world.deploy(Self.stack(1), configs: ["page": 1])
        world.pass(milliseconds: 10_000)
        #expect(world.running("app").map(\.id) == serving && !world.store.hasHeldServices && world.problems.isEmpty)
    }

    @Test(arguments: [false, true])
    func `a rollback ends the problems of a failed migration, which only the next deploy repeats`(isJob: Bool) {
        var world = Self.afterFailedMigration(isJob: isJob)
        let before = world.taskIDs
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        world.pass(milliseconds: 30_000)
        #expect(world.taskIDs == before && world.problems.isEmpty && !world.store.hasHeldServices)
        world.deploy(Self.stack(2, migration: .fails, isJob: isJob), configs: ["page": 2])
        world.pass(milliseconds: 3000)
        #expect(world.taskIDs.subtracting(before).map { world.store.task($0)?.serviceName } == ["shop_migrate"])
    }

    @Test(arguments: [false, true])
    func `a rollback goes past the file to which the last of several failed deploys has returned`(isChangedByHand: Bool)
        throws
    {
        var world = World.withStacks()
        func deploy(_ release: UInt8, _ behaviour: World.Behaviour) -> RolloutID {
            let worker = World.part("worker", behaviour, release: UInt64(release))
            return world.deploy([World.part("app", configs: ["page"]), worker], configs: ["page": release]).rolloutID
        }
        var page: Config { world.store.config(named: "shop_page") ?? Config() }
        _ = deploy(1, .runs)
        world.pass(milliseconds: 6000)
        _ = deploy(2, .sick)
        world.pass(milliseconds: 8000)
        let last = deploy(3, .sick)
        world.run(.steerRollout(SteerRollout { ($0.id, $0.action) = (last, .abort) }))
        world.pass(milliseconds: 1000)
        let returned = world.store.currentVersion(of: page)
        try #require(returned > 1 && page.newest?.number != returned)
        let edit = UpdateConfigData { ($0.id, $0.data, $0.change) = (page.id, [4], VersionChange()) }
        if isChangedByHand { world.run(.updateConfig(edit)) }
        let present = world.store.currentVersion(of: page)
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        #expect(world.store.currentVersion(of: page) == (isChangedByHand ? present : 1))
    }

    @Test func `a rollback takes a scheduled job back, and a migration that still waits never runs`() {
        func stack(_ release: UInt64, database: World.Behaviour) -> [ServiceSpec] {
            var nightly = World.part("nightly", .ends, release: release)
            (nightly.job, nightly.update) = (JobSpec { $0.schedule = "@daily" }, nil)
            return Self.stack(release, database: database) + [nightly]
        }
        var world = World.withStacks()
        world.deploy(stack(1, database: .runs), configs: ["page": 1])
        world.pass(milliseconds: 10_000)
        world.deploy(stack(2, database: .sick), configs: ["page": 1])
        world.pass(milliseconds: 3000)
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        world.pass(milliseconds: 30_000)
        #expect(world.running("db").count == 1 && world.store.tasks(of: world.service("migrate").id).count == 1)
        #expect(world.service("nightly").spec?.task?.program?.environment == ["RELEASE=1"])
    }

    @Test func `a migration that runs again after a long time has the usual time to start`() {
        var world = World.withStacks()
        world.deploy(Self.stack(1), configs: ["page": 1])
        world.pass(milliseconds: 6000)
        world.now = world.now.adding(milliseconds: 400_000)
        world.deploy(Self.stack(2, migration: .hangs), configs: ["page": 1])
        world.pass(milliseconds: 3000)
        #expect(world.store.tasks(of: world.service("migrate").id).count == 2 && world.problems.isEmpty)
    }

    @Test func `the same deploy again repeats a failed migration, and no other`() {
        var world = Self.afterFailedMigration()
        let before = world.taskIDs
        world.deploy(Self.stack(2, migration: .fails), configs: ["page": 2])
        world.pass(milliseconds: 3000)
        #expect(world.taskIDs.subtracting(before).map { world.store.task($0)?.serviceName } == ["shop_migrate"])

        world.deploy(Self.stack(3), configs: ["page": 2])
        world.pass(milliseconds: 10_000)
        let settled = world.taskIDs
        world.deploy(Self.stack(3), configs: ["page": 2])
        #expect(!world.store.hasHeldServices)
        world.pass(milliseconds: 3000)
        #expect(world.taskIDs == settled)
    }

    @Test func `a database that keeps failing is named by all that wait for it`() {
        var world = World.withStacks()
        world.deploy(Self.stack(1, database: .rejected), configs: ["page": 1])
        #expect(world.holdReason("app")?.hasFailed == false)
        world.pass(milliseconds: 30_000)
        #expect(["app", "migrate"].map { world.holdReason($0)?.service } == ["shop_db", "shop_db"])
        #expect(world.holdReason("app")?.hasFailed == true)
    }

    @Test func `a deploy that waits for long is a problem, though nothing has failed`() {
        var world = World.withStacks()
        world.deploy([World.part("a"), World.part("b", completed: ["a"])])
        world.settle()
        #expect(world.holdReason("b")?.hasFailed == false && world.problems.isEmpty)
        world.setClock(world.now.adding(milliseconds: 15 * 60_000))
        #expect(
            world.problems.map(\.sentence) == ["service shop_b has not started, since shop_a has not completed yet"])
    }

    @Test func `services that another client makes wait for each other are a problem`() {
        var world = World.withStacks()
        world.deploy([
            World.part("a", healthy: ["b"]), World.part("b", healthy: ["a"]), World.part("c", healthy: ["d"]),
        ])
        world.settle()
        #expect(world.running.isEmpty && world.problems.count { $0.knownCode == .deployHeld } == 3)
    }

    @Test func `a one-off job is never run again, and is removed some time after its end`() {
        var world = World.withStacks()
        world.create(World.job(.runs) { $0.isOneOff = true })
        world.settle()
        world.set(world.running[0].nodeID.high, .drain)
        world.settle()
        #expect(world.store.allTasks.count == 1 && world.running.isEmpty)
        world.setClock(world.now.adding(milliseconds: 600_000))
        world.settle(5)
        #expect(world.store.allServices.isEmpty)
    }
}
