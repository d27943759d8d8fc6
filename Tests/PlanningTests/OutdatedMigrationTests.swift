import Bytes
import Model
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// Migrations whose secrets or configs change between two deploys.
struct OutdatedMigrationTests {
    private var world = World.withStacks()
    private var stack = Self.makeStack()

    /// - Parameter isShared: the application reads the config too, so that a change has a rollout.
    private static func makeStack(isJob: Bool = false, isShared: Bool = false, healthy: [String] = []) -> [ServiceSpec]
    {
        var migration = World.part("prepare", .ends, healthy: healthy, configs: ["key"])
        migration.task?.restart = RestartPolicy { $0.condition = .none }
        if isJob {
            migration.job = JobSpec()
            migration.update = nil
        }
        return [
            World.part("app", completed: ["prepare"], configs: isShared ? ["key"] : []), migration, World.part("db"),
        ]
    }

    /// The version that each completed run got, oldest first.
    private var runs: [UInt64] {
        let tasks = world.store.tasks(of: world.service("prepare").id).filter { $0.state == .complete }
        return tasks.byAge.flatMap { $0.frozen.map(\.version) }
    }

    private mutating func deployFirst() {
        world.deploy(stack, configs: ["key": 1])
        world.pass(milliseconds: 6000)
    }

    /// Deploys the services alone, as if the config were external, and returns the warnings.
    @discardableResult
    private mutating func deployAgain() -> String {
        let before = world.store.index
        #expect(world.deploy(stack).failure == nil)
        let warnings = Caveats(world.store).text(of: world.store.changes(after: before) ?? [])
        world.pass(milliseconds: 12_000)
        return warnings
    }

    private mutating func changeKey(to data: UInt8) {
        var update = UpdateConfigData { $0.id = world.store.config(named: "shop_key")?.id ?? .none }
        update.data = [data]
        update.change = VersionChange()
        #expect(world.run(.updateConfig(update)).failure == nil)
    }

    @Test(arguments: [false, true], [false, true])
    mutating func `the next deploy repeats a migration once, and the change itself does not`(
        isJob: Bool, isShared: Bool
    ) {
        stack = Self.makeStack(isJob: isJob, isShared: isShared)
        deployFirst()
        let serving = world.running("app").map(\.id)
        changeKey(to: 2)
        world.pass(milliseconds: 12_000)
        #expect(runs == [1])
        #expect(deployAgain().hasSuffix("shop_prepare runs again: its last run had another version of config shop_key"))
        #expect(runs == [1, 2])
        #expect(deployAgain() == "" && runs == [1, 2])
        #expect(world.running("app").map(\.id) == serving && world.problems.isEmpty)
    }

    @Test(arguments: [[], ["db"]])
    mutating func `a deploy during the rollout gives the migration the new version`(healthy: [String]) throws {
        stack = Self.makeStack(isShared: true, healthy: healthy)
        deployFirst()
        changeKey(to: 2)
        try #require(!world.store.activeRollouts.isEmpty)
        deployAgain()
        #expect(runs == [1, 2])
        #expect(try world.store.findRollout("shop_key").state == .completed)
        #expect(deployAgain() == "" && runs == [1, 2])
    }

    @Test mutating func `a version whose rollout is paused repeats no migration`() throws {
        stack = Self.makeStack(isShared: true)
        deployFirst()
        changeKey(to: 2)
        var pause = SteerRollout { $0.action = .pause }
        pause.id = try world.store.findRollout("shop_key").id
        #expect(world.run(.steerRollout(pause)).failure == nil)
        #expect(deployAgain() == "" && runs == [1])
    }

    @Test mutating func `a content that has come back repeats no migration`() {
        deployFirst()
        for data: UInt8 in [2, 3, 1] { changeKey(to: data) }
        #expect(deployAgain() == "" && runs == [1])
    }

    @Test mutating func `two deploys in a row repeat a migration once`() {
        deployFirst()
        changeKey(to: 2)
        world.deploy(stack)
        let revision = world.service("prepare").meta?.specRevision
        deployAgain()
        #expect(world.service("prepare").meta?.specRevision == revision && runs == [1, 2])
    }

    @Test(arguments: [false, true])
    mutating func `a run from before anything awaited the migration is judged by its time`(isChanged: Bool) {
        world.deploy([stack[1]], configs: ["key": 1])
        world.pass(milliseconds: 6000)
        world.deploy([World.part("app"), stack[1]])
        if isChanged { changeKey(to: 2) }
        deployAgain()
        #expect(world.store.tasks(of: world.service("prepare").id).count == (isChanged ? 2 : 1))
    }

    @Test mutating func `below level 13 a deploy looks only at its own changes`() {
        world = World(nodes: 2, level: 12)
        deployFirst()
        changeKey(to: 2)
        #expect(deployAgain() == "" && runs == [1])
    }

    @Test func `a driver's new value repeats no migration`() throws {
        var leader = try Leader(secrets: 0)
        var migration = World.part("prepare", .ends, secrets: ["login"])
        migration.task?.restart = RestartPolicy { $0.condition = .none }
        let services = [World.part("app", completed: ["prepare"]), migration]
        var login = SecretSpec { $0.name = "shop_login" }
        login.driver = Driver { $0.name = "d" }
        leader.world.deploy(services, secrets: [login])
        leader.wait(0)
        try leader.end(value: 1, Obtained { $0.driver = login.driver })
        leader.world.pass(milliseconds: 6000)
        var rotation = UpdateSecret { $0.change = VersionChange { $0.rotate = true } }
        rotation.id = try #require(leader.world.store.secret(named: "shop_login")).id
        try leader.commit(.updateSecret(rotation))
        leader.wait(0)
        try leader.end(value: 2, Obtained { $0.driver = login.driver })
        leader.world.pass(milliseconds: 6000)
        try #require(leader.world.store.secret(rotation.id)?.completed == 2)
        leader.world.deploy(services)
        leader.world.pass(milliseconds: 6000)
        let tasks = leader.world.store.tasks(of: leader.world.service("prepare").id)
        #expect(tasks.map(\.state) == [.complete] && tasks.flatMap(\.frozen).map(\.version) == [1])
    }
}
