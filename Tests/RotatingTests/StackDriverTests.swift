import Meanings
import Model
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Queries
@testable import Rotating
@testable import SharedRules
@testable import Store

/// A stack's driver, when the stack is stopped or rolled back.
struct StackDriverTests {
    private static func login(seed: String = "seed", schedule: String = "1d") -> SecretSpec {
        var spec = SecretSpec { $0.name = "shop_login" }
        spec.driver = Driver { ($0.name, $0.options) = ("d", ["host": "db"]) }
        spec.rotation = RotationSpec { ($0.schedule, $0.seeds) = (schedule, ["password": seed]) }
        return spec
    }

    private static var stack: [ServiceSpec] {
        var app = World.part("app", secrets: ["login"])
        app.task?.program?.secrets[0].reaction = Reaction { $0.restart = true }
        return [app, World.part("db")]
    }

    /// The application runs with its first login, and a second seed exists.
    private static func deployed() throws -> Leader {
        var leader = try Leader(secrets: 0)
        for (number, name) in ["wrong", "worse"].enumerated() {
            var create = CreateSecret { $0.id = SecretID(high: 3, low: UInt64(number)) }
            create.spec = SecretSpec { $0.name = name }
            try leader.commit(.createSecret(create), 1)
        }
        leader.world.deploy(stack, secrets: [login()])
        leader.world.settle()
        try leader.obtain(1)
        leader.checks = 0
        return leader
    }

    @Test func `a login is retired at the database's new name once the old one is gone`() throws {
        var leader = try Self.deployed()
        var renamed = Self.login()
        renamed.driver?.options["host"] = "pg"
        leader.world.deploy(Self.stack + [World.part("pg")], secrets: [renamed])
        let call = HookCall(secret: leader.login.id, version: 1, program: .retire, since: .zero)
        #expect(leader.world.store.rotationQueries.driverAtRenamedServer(for: call) == nil)
        let old = try #require(leader.world.store.service(named: "shop_db"))
        leader.world.run(.removeService(RemoveService { $0.id = old.id }))
        #expect(leader.world.store.rotationQueries.driverAtRenamedServer(for: call)?.options["host"] == "pg")
    }

    @Test func `while a deploy is held back, only a change of its own secrets is a reason to plan`() throws {
        var leader = try Leader(secrets: 0)
        leader.world.deploy(Self.stack, secrets: [Self.login()])
        leader.world.settle()
        let store = leader.world.store
        let seed = try #require(store.secret(named: "seed"))
        #expect(store.hasHeldServices)
        #expect(Planner.isConcerned(byChangesOf: [seed.source, leader.login.source], in: store))
        #expect(!Planner.isConcerned(byChangesOf: [seed.source], in: store))
    }

    @Test func `two servers that start with the driver's first value don't wait for each other`() throws {
        var leader = try Leader(secrets: 0)
        var login = Self.login()
        login.driver?.options["host"] = "db,replica"
        leader.world.deploy(["app", "db", "replica"].map { World.part($0, secrets: ["login"]) }, secrets: [login])
        leader.world.settle()
        for name in ["app", "db", "replica"] {
            let reason = try #require(leader.world.holdReason(name))
            #expect(!reason.hasFailed && reason.fault?.text == "secret shop_login has no value yet")
        }
    }

    // MARK: - A stopped server

    @Test func `a rotation and the checks wait for a stopped database without a problem, and follow its start`() throws
    {
        var leader = try Self.deployed()
        leader.world.steer(.stop)
        leader.world.settle()
        for _ in 0..<3 { leader.wait(86_400) }
        #expect(leader.running.isEmpty && leader.checks == 0 && leader.world.problems.isEmpty)
        #expect(leader.login.completed == 1 && leader.login.rotation?.failures == 0)

        leader.world.steer(.start)
        leader.wait(0)
        #expect(leader.running.isEmpty && leader.world.problems.isEmpty)
        leader.world.settle()
        leader.wait(0)
        #expect(leader.running.map(\.call.program) == [.obtain] && leader.running.allSatisfy { $0.absence == nil })
        try leader.obtain(2)
        leader.wait(2)
        #expect(leader.login.completed == 2 && leader.checks > 0)
        #expect(leader.world.problems.map(\.sentence) == [])
    }

    @Test func `a rotation that is still not done ten minutes after the start is overdue`() throws {
        var leader = try Self.deployed()
        leader.world.steer(.stop)
        leader.world.settle()
        leader.wait(3 * 86_400)
        leader.world.steer(.start)
        leader.world.settle()
        leader.wait(601)
        #expect(leader.world.problemCodes == [.rotationOverdue])
    }

    @Test func `a run knows that its server was stopped under it`() throws {
        var leader = try Self.deployed()
        leader.wait(86_400)
        let run = try #require(leader.running.first)
        #expect(!run.hasLostServer(in: leader.world.store))
        leader.world.steer(.stop)
        #expect(run.hasLostServer(in: leader.world.store))
    }

    // MARK: - Rollbacks

    @Test(arguments: [["wrong"], ["wrong", "wrong"], ["wrong", "worse"]])
    func `a rollback restores the seed and the schedule that last worked`(seeds: [String]) throws {
        var leader = try Self.deployed()
        for seed in seeds {
            leader.world.deploy(Self.stack, secrets: [Self.login(seed: seed, schedule: "never")])
            leader.wait(2000)
            try leader.end(.failed)
        }
        #expect(leader.world.problemCodes.contains(.rotationFailed))
        try leader.rollBack()
        #expect(leader.login.rotationSpec == Self.login().rotation)
        #expect(leader.login.rotation?.next.seconds == leader.world.now.seconds + 86_400)
        try leader.obtain(2)
        #expect(leader.login.completed == 2 && leader.world.problems.isEmpty && !leader.world.store.hasHeldServices)
        #expect(#expect(throws: Failure.self) { try leader.rollBack() }?.code == .notFound)
    }

    @Test func `settings from the stage before the services go back with them, but not if that stage was taken back`()
        throws
    {
        var leader = try Self.deployed()
        leader.world.deploy([], secrets: [Self.login(seed: "wrong")])
        #expect(StackRollback(of: "shop", in: leader.world.store).settings.isEmpty)
        try leader.obtain(2)
        leader.world.deploy(Self.stack, secrets: [Self.login(seed: "wrong")])

        leader.world.deploy([], secrets: [Self.login(seed: "worse")])
        try leader.setSeed("wrong")
        leader.world.deploy(Self.stack, secrets: [Self.login(seed: "wrong")])
        try leader.rollBack()
        #expect(leader.login.rotationSpec.seedNames == ["seed"])
        #expect(StackRollback(of: "shop", in: leader.world.store).kept.isEmpty)
    }

    @Test(arguments: [true, false])
    func `settings stay if they were changed since, or if their seed is gone`(isChanged: Bool) throws {
        var leader = try Self.deployed()
        leader.world.deploy(Self.stack, secrets: [Self.login(seed: "wrong")])
        if isChanged {
            try leader.setSeed("worse")
        } else {
            try leader.commit(.removeSecret(RemoveSecret { $0.id = SecretID(high: 1, low: 1) }))
        }
        let why = #expect(throws: Failure.self) { try leader.rollBack() }?.why
        #expect(why?.contains(isChanged ? "changed after the deploy" : "earlier seed seed is gone") == true)
    }
}

extension Leader {
    fileprivate var login: Secret { world.store.secret(named: "shop_login") ?? Secret() }

    /// Lets the due run succeed, and its value reach the tasks.
    fileprivate mutating func obtain(_ value: UInt8) throws {
        wait(0)
        var obtained = Obtained { $0.handle = "h\(value)" }
        (obtained.driver, obtained.seedNames) = (login.spec?.driver, login.rotationSpec.seeds)
        try end(value: value, obtained)
        world.pass(milliseconds: 20_000)
        wait(0)
        try end()
    }

    fileprivate mutating func setSeed(_ name: String) throws {
        var update = UpdateSecret()
        (update.id, update.spec) = (login.id, login.spec)
        update.spec?.rotation?.seeds = ["password": name]
        try commit(.updateSecret(update))
    }

    fileprivate mutating func rollBack() throws { try commit(.undoDeploy(UndoDeploy { $0.stack = "shop" })) }
}
