import Applying
import Bytes
import DriverContract
import Meanings
import Model
import Queries
import Reporting
import SharedRules
import Store
import Testing
import Wire

@testable import PlanningSupport
@testable import Rotating

/// Drivers whose servers are services, and credentials that are tried again.
struct LoginTests {
    private static func login(host: String = "db") -> SecretSpec {
        SecretSpec { ($0.name, $0.driver) = ("shop_login", Driver { ($0.name, $0.options) = ("d", ["host": host]) }) }
    }

    private static let stack = [World.part("app", secrets: ["login"]), World.part("db")]

    /// A stack whose application runs with its first login.
    private static func deployed() throws -> Leader {
        var leader = try Leader(secrets: 0)
        leader.world.deploy(stack, secrets: [login()])
        leader.world.settle()
        leader.wait(0)
        try leader.end(.succeeded, Obtained { ($0.handle, $0.driver) = ("h1", login().driver) })
        leader.world.pass(milliseconds: 6000)
        leader.wait(0)
        leader.checks = 0
        return leader
    }

    private func replaceDatabase(_ leader: inout Leader) {
        leader.world.finish(leader.world.running("db"), as: .failed)
        #expect(leader.world.settle(within: 1000) { $0.running("db").count == 1 })
        leader.wait(0)
    }

    @Test func `a driver waits for its database, and a service for its value`() throws {
        var leader = try Leader(secrets: 0)
        #expect(leader.world.deploy(Self.stack, secrets: [Self.login()]).failure == nil)
        leader.wait(0)
        #expect(leader.running.isEmpty)
        leader.world.settle()
        leader.wait(0)
        #expect(leader.running.map { $0.servers.map(\.bound.service) } == [["shop_db"]])
        #expect(leader.running.allSatisfy { $0.isPostponed(by: .away) && !$0.isPostponed(by: .refused) })
        #expect(leader.world.running.map(\.serviceName) == ["shop_db"])
        try leader.end(.failed)
        #expect(leader.world.holdReason("app")?.hasFailed == true)
        leader.wait(2)
        try leader.end()
        leader.world.settle()
        #expect(leader.world.running("app").count == 1)
    }

    @Test func `a server that starts with its driver's secret gets the first value before it runs`() throws {
        var leader = try Leader(secrets: 0)
        leader.world.deploy([World.part("db", secrets: ["login"])], secrets: [Self.login()])
        leader.wait(0)
        let runs = try leader.end(.succeeded, Obtained { ($0.handle, $0.prepares) = ("h1", true) })
        leader.world.settle()
        #expect(runs == 1 && leader.world.running("db").count == 1)
        leader.wait(0)
        #expect(leader.running.map(\.call.program) == [.prepare])
    }

    @Test(arguments: [
        ("db", "shop_db"), ("SHOP_DB", "shop_db"), ("app.example", nil), ("localhost", nil), ("alias", nil),
    ])
    func `a name means a service of the stack, or one in full, and never an alias`(host: String, meant: String?) {
        var world = World.withStacks()
        world.deploy([World.part("db"), World.part("localhost")], secrets: [Self.login(host: host)])
        #expect(world.store.secret(named: "shop_login")?.boundServices.first?.service == meant)
    }

    @Test func `a service that appears later does not take over a name that has given values`() throws {
        var leader = try Leader(secrets: 0)
        leader.world.deploy([World.part("other")], secrets: [Self.login()])
        leader.wait(0)
        try leader.end()
        leader.world.deploy([World.part("other"), World.part("db")], secrets: [Self.login()])
        #expect(leader.world.store.secret(named: "shop_login")?.boundServices == [])
    }

    @Test func `a password gets no driver while a service logs in with it under a fixed name`() throws {
        var leader = try Leader(secrets: 0)
        let plain = SecretSpec { $0.name = "s0" }
        try leader.commit(.createSecret(CreateSecret { ($0.id, $0.spec) = (SecretID(high: 2, low: 0), plain) }), 1)
        try leader.commit(leader.serviceCreation)
        func adopt() throws {
            try leader.changeSpec {
                $0.driver = Driver { $0.name = "d" }
                $0.rotation = RotationSpec { $0.members = ["username": "user"] }
            }
        }
        #expect(#expect(throws: Failure.self, performing: adopt)?.why.contains("locked out") == true)
        leader.world.run(.removeService(RemoveService { $0.id = World.service }))
        try adopt()
        #expect(leader.first.driverName == "d")
    }

    @Test func `a value from before the driver is kept for a server only while a client from that time runs`() throws {
        var leader = try Leader(secrets: 0)
        let plain = SecretSpec { $0.name = "s0" }
        try leader.commit(.createSecret(CreateSecret { ($0.id, $0.spec) = (SecretID(high: 2, low: 0), plain) }), 1)
        try leader.commit(leader.serviceCreation)
        leader.world.pass(milliseconds: 3000)
        try leader.changeSpec { $0.driver = Driver { $0.name = "d" } }
        try leader.end(value: 2, Obtained { $0.handle = "h2" })
        leader.world.pass(milliseconds: 10_000)
        #expect(leader.world.store.versionReaders.inheritedVersion(of: leader.first) == 1)
        leader.world.finish(leader.world.running, as: .failed)
        leader.world.pass(milliseconds: 10_000)
        #expect(leader.world.store.versionReaders.inheritedVersion(of: leader.first) == nil)
    }

    @Test func `a first migration that fails is not blamed on the login`() throws {
        var leader = try Leader(secrets: 0)
        var migrate = World.part("migrate", .fails, secrets: ["login"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        leader.world.deploy([migrate, World.part("db")], secrets: [Self.login()])
        leader.world.settle()
        leader.wait(0)
        try leader.end(.succeeded, Obtained { ($0.handle, $0.prepares) = ("h1", true) })
        leader.world.pass(milliseconds: 20_000)
        #expect(leader.world.problemCodes == [.serviceBelowReplicas])
    }

    @Test func `a service that is not told of the next lease is warned`() throws {
        var leader = try Leader()
        try leader.lease(1)
        let (after, changes) = try leader.world.store.previewing(
            Proposal(leader.serviceCreation, at: leader.world.now), sealed: [])
        #expect(Caveats(after).text(of: changes).contains("add on-change=restart"))
    }

    @Test(arguments: [false, true])
    func `a rotation does not repeat a migration that has failed`(isTakenBack: Bool) throws {
        var leader = try Self.deployed()
        var migrate = World.part("migrate", .fails, secrets: ["login"])
        migrate.task?.restart = RestartPolicy { $0.condition = .none }
        migrate.task?.program?.secrets[0].reaction = Reaction { $0.restart = true }
        let app = World.part("app", release: 2, completed: ["migrate"], secrets: ["login"])
        leader.world.deploy([app, migrate, World.part("db")], secrets: [Self.login()])
        leader.world.pass(milliseconds: 6000)
        if isTakenBack { #expect(leader.world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil) }
        let id = try #require(leader.world.store.secret(named: "shop_login")).id
        try leader.commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (id, VersionChange { $0.rotate = true }) }))
        leader.wait(0)
        try leader.end(value: 2, Obtained { ($0.handle, $0.driver) = ("h2", Self.login().driver) })
        leader.world.pass(milliseconds: 20_000)
        #expect(leader.world.store.secret(id)?.completed == 2)
        #expect(leader.world.store.tasks(of: leader.world.service("migrate").id).map(\.state) == [.failed])
    }

    @Test func `a rollback names the driver whose settings the deploy has changed in its first stage`() throws {
        var leader = try Self.deployed()
        leader.world.deploy([], secrets: [Self.login(host: "other")])
        leader.wait(0)
        try leader.end(value: 2, Obtained { ($0.handle, $0.driver) = ("h2", Self.login(host: "other").driver) })
        leader.world.pass(milliseconds: 20_000)
        #expect(!StackRollback(of: "shop", in: leader.world.store).kept.contains { $0.contains("shop_login") })
        leader.world.deploy(Self.stack, secrets: [Self.login(host: "other")])
        #expect(
            StackRollback(of: "shop", in: leader.world.store).kept
                == ["secret shop_login stays at version 2, since its credential is made by a driver or a hook"])
    }

    @Test func `a service of the same name outside the stack gets no seed`() throws {
        var leader = try Self.deployed()
        let id = leader.world.service("db").id
        leader.world.run(.removeService(RemoveService { $0.id = id }))
        var stranger = World.spec()
        stranger.name = "shop_db"
        leader.world.create(stranger)
        leader.world.settle()
        let secret = try #require(leader.world.store.secret(named: "shop_login"))
        try leader.commit(
            .updateSecret(UpdateSecret { ($0.id, $0.change) = (secret.id, VersionChange { $0.rotate = true }) }))
        leader.wait(0)
        #expect(leader.running.map(\.absence) == ["service shop_db does not exist"])
    }

    @Test func `a login is tried every few minutes, on a new task of its server and by a new leader, without an entry`()
        throws
    {
        var leader = try Self.deployed()
        let index = leader.world.store.index
        for _ in 0..<60 { leader.wait(60) }
        #expect((12...15).contains(leader.checks) && leader.world.store.index == index)
        leader.checks = 0
        replaceDatabase(&leader)
        #expect(leader.checks == 1)
        leader.pacer = DriverAndHookPacer()
        leader.wait(0)
        #expect(leader.checks == 2)
    }

    @Test func `a refused login is a problem, and is tried twice at most until somebody asks`() throws {
        var leader = try Self.deployed()
        leader.verdict = (.refused, [:])
        for _ in 0..<4 {
            leader.wait(3600)
            replaceDatabase(&leader)
            leader.pacer = DriverAndHookPacer()
        }
        #expect(leader.checks == 2 && leader.world.problemCodes.contains(.loginRefused))
        leader.verdict = nil
        let id = try #require(leader.world.store.secret(named: "shop_login")).id
        try leader.commit(.updateSecret(UpdateSecret { ($0.id, $0.change) = (id, VersionChange { $0.checks = true }) }))
        leader.wait(0)
        #expect(leader.checks == 3 && !leader.world.problemCodes.contains(.loginRefused))
    }

    @Test(arguments: [
        (DriverExit.away, ProblemCode.loginServerAway), (.gone, .loginRefused), (.seedRefused, .seedRefused),
    ])
    func `each outcome of a check has its problem`(code: DriverExit, problem: ProblemCode) throws {
        var leader = try Self.deployed()
        leader.verdict = (code, [:])
        leader.wait(300)
        leader.wait(61)
        #expect(leader.world.problemCodes == [problem])
        leader.verdict = nil
        leader.wait(300)
        #expect(leader.world.problemCodes == (code == .seedRefused ? [problem] : []))
    }

    @Test func `a login that the cluster does not know is named, beside the one to keep`() throws {
        var leader = try Self.deployed()
        leader.verdict = (nil, ["output/handles": "h1\nh7\n"])
        leader.wait(300)
        #expect(leader.world.problemCodes == [.loginUnknown])
        #expect(leader.world.store.secret(named: "shop_login")?.lastCheck?.strangers == ["h7"])
    }

    @Test func `an unknown login keeps the part of its name that it shares with the present one, but no password`()
        throws
    {
        var leader = try Leader()
        try leader.end(.succeeded, Obtained { $0.handle = "orders_new" })
        func box(_ text: String) -> SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: text))) }
        let output = CheckOutput(
            of: leader.first, failure: nil, nil, ["output/handles": box("orders_old\nx_hunter22")],
            hiding: [box("orders_new"), box("hunter22")], stores: [leader.world.store])
        #expect(output.check.strangers == ["orders_old", "x_***"])
    }

    @Test func `each manager that lacks a driver is a problem`() throws {
        var leader = try Leader()
        for names in [["other"], ["d"]] {
            var observation = NodeObservation { $0.id = World.node(1) }
            observation.description = leader.world.store.node(observation.id)?.description
            observation.description?.hooks = HookSupport { $0.names = names }
            leader.world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
            #expect(leader.world.problemCodes.contains(.driverMissing) == (names != ["d"]))
        }
    }
}
