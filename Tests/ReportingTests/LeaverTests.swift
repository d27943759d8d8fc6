import Bytes
import Meanings
import Model
import Queries
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

/// What is left when a user or an allowance is taken away.
@Suite struct LeaverTests {
    private let team: Team

    init() throws { team = try Team() }

    private func leftovers(of name: String = "ann") throws -> [String] {
        let reply = try team.must(.listReaders(ListReaders { $0.leaver = name }))
        guard case .readers(let list)? = reply.result else { throw Failure(.invalid, "no list") }
        return list.leftovers.map { "\($0.kind) \($0.name)" }
    }

    private func accept(_ code: ProblemCode) throws {
        let problem = try #require(team.problems(code).first)
        let given = Acceptance { ($0.code, $0.object) = (problem.code, problem.object) }
        try team.must(.changeCluster(ChangeCluster { $0.accept = given }))
    }

    private func removePermit(of name: String = "ann") throws {
        try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = (name, [Permit(.deploy, on: "shop")]) }))
    }

    private static func login(host: String = "db.example.com", seed: String = "token") -> Operation {
        .secret("shop_login", in: "shop") {
            $0.driver = Driver { ($0.name, $0.options) = ("postgres", ["host": host]) }
            $0.rotation = RotationSpec { $0.seeds = ["password": seed] }
        }
    }

    private func addLogin(as user: String? = "ann", host: String = "db.example.com") throws {
        try team.must(.secret("token"))
        try team.allow("shop", Allowance(.driver, "postgres"), Allowance(.secret, "token"))
        try team.must(Self.login(host: host), as: user)
    }

    @Test(arguments: ["aws", "http"])
    func `a store's driver needs allowances, and is fenced only if a deployer has set it`(driver: String) throws {
        func creation(_ name: String) -> Operation {
            .secret(name, in: "shop") {
                ($0.driver, $0.rotation) = (Driver { $0.name = driver }, RotationSpec { $0.seeds = ["token": "token"] })
            }
        }
        try team.must(.secret("token"))
        #expect(team.refusal(creation("shop_a"))?.advice.hasSuffix("--driver \(driver) --secret token") == true)
        try team.allow("shop", Allowance(.driver, driver), Allowance(.secret, "token"))
        try team.must(creation("shop_a"), as: "ann")
        try team.must(creation("shop_b"), as: nil)
        let secrets = ["shop_a", "shop_b"].compactMap { team.store.secret(named: $0) }
        #expect(secrets.map { team.store.driverConfinement.openSubnets(of: $0, at: .zero) != nil } == [true, false])
    }

    // MARK: - Removals

    @Test func `a removal is finished in order: specs and configs, then tasks, then values`() throws {
        let task = try team.startTask(of: "shop_web")
        try team.removeUser("ann")
        #expect(try leftovers() == ["service shop_web", "config shop_conf", "task shop_web.1", "secret shop_key"])
        #expect(
            team.problems(.accessRemains).map(\.sentence) == [
                "ann may know secret shop_key, and could have changed service shop_web; config shop_conf; task shop_web.1"
            ])

        // Neither counts yet: her config may have reached the new task, and that task the new value.
        team.endTask(task)
        let second = try team.startTask(of: "shop_web")
        try team.replaceValue(of: "shop_key")
        #expect(try leftovers() == ["service shop_web", "config shop_conf", "task shop_web.1", "secret shop_key"])
        #expect(try team.readers(of: "shop_key")["ann"]?.versions == "v1–v2")

        let spec = try #require(try team.store.findService("shop_web").spec)
        #expect(team.deploy([.service(spec), .config("shop_conf", in: "shop")], as: nil) == nil)
        #expect(try leftovers() == ["task shop_web.1", "secret shop_key"])
        team.endTask(second)
        #expect(try leftovers() == ["secret shop_key"])
        try team.replaceValue(of: "shop_key")
        #expect(try leftovers() == [] && team.problems(.accessRemains).isEmpty)
        #expect(try team.readers(of: "shop_key")["ann"].map { [$0.versions, "\($0.isInUse)"] } == ["v1–v2", "false"])
    }

    @Test func `an update of one field settles no spec, and an acceptance does`() throws {
        try team.removeUser("ann")
        try team.must(.scale("shop_web"))
        try team.must(.newData(of: "shop_conf"))
        #expect(try leftovers() == ["service shop_web", "secret shop_key"])
        try team.must(.changeUser(ChangeUser { ($0.name, $0.settles) = ("ann", true) }))
        #expect(try leftovers() == ["secret shop_key"])
    }

    @Test func `an acceptance covers one removal, and a permit that remains leaves nothing`() throws {
        func permit(_ stack: String) throws {
            try team.must(
                .changeUser(ChangeUser { ($0.name, $0.permitsAdded) = ("ann", [Permit(.deploy, on: stack)]) }))
        }
        var accepted: [Bool] { team.problems(.accessRemains).map { $0.marked(by: team.store.acceptances).accepted } }
        try removePermit()
        try accept(.accessRemains)
        #expect(accepted == [true])
        try permit("shop")
        #expect(accepted == [])
        try removePermit()
        #expect(accepted == [false])
        try permit("")
        #expect(try leftovers() == [])
    }

    @Test func `a reader of logs leaves only values, an operator nothing, and --root everything`() throws {
        try team.allow("shop", Allowance(.root))
        for name in ["lou", "ann"] { try team.removeUser(name) }
        try team.must(
            .changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = ("olga", [Permit(.operate, on: "shop")]) }))
        #expect(try leftovers(of: "lou") == ["secret shop_key"] && leftovers(of: "olga") == [])
        #expect(Set(try leftovers()).isSuperset(of: ["service mail_web", "config mail_conf", "secret mail_key"]))
    }

    // MARK: - Former readers

    @Test func `a reader of logs is remembered after the service has dropped the secret`() throws {
        let task = try team.startTask(of: "shop_web")
        try team.must(.update(Team.spec("shop_web")))
        team.endTask(task)
        try team.replaceValue(of: "shop_key")
        let row = try #require(try team.readers(of: "shop_key")["lou"])
        #expect(row.isPast && row.versions == "v1" && row.path == "logs of shop_web, which had it")
    }

    @Test(arguments: [
        (Allowance(.volume, "mail_data"), Mount(.volume, "mail_data")),
        (Allowance(.bind, "/srv:ro"), Mount(.bind, "/srv/m")),
    ])
    func `shared data is remembered after both sides have let it go`(_ allowance: Allowance, _ mount: Mount) throws {
        let spec = Team.spec("mail_db", in: "mail") {
            ($0.task!.program!.mounts, $0.task!.program!.secrets) = ([mount], [.named("mail_key")])
        }
        try team.must(.service(spec))
        team.endTask(try team.startTask(of: "mail_db"))
        try team.allow("shop", allowance)
        try team.disallow("shop", allowance)
        try team.must(.deleteService(DeleteObject { $0.reference = "mail_db" }))
        try team.replaceValue(of: "mail_key")
        #expect(try team.readers(of: "mail_key")["ann"].map { $0.isPast && $0.versions == "v1" } == true)
    }

    @Test func `a removed service's last value is remembered, also when no user is left`() throws {
        let task = try team.startTask(of: "shop_web")
        for name in ["ann", "olga", "vic", "lou"] { try team.removeUser(name) }
        try team.replaceValue(of: "shop_key")
        try team.must(.deleteService(DeleteObject { $0.reference = "shop_web" }))
        team.endTask(task)
        #expect(try team.readers(of: "shop_key")["ann"]?.versions == "v1–v2")
    }

    @Test func `the deployers of a service that a driver has called are remembered for its seed`() throws {
        try team.addUser("max", Permit(.deploy, on: "mail"))
        try addLogin(as: nil, host: "mail_web")
        try team.must(.deleteSecret(DeleteObject { $0.reference = "shop_login" }))
        #expect(try team.readers(of: "token")["max"]?.path == "deploy on mail, to which a driver has sent it")
    }

    @Test func `many later permits don't push an early one out`() throws {
        try removePermit()
        try team.must(.changeUser(ChangeUser { ($0.name, $0.settles) = ("ann", true) }))
        for _ in 0...StoreLimits.permits {
            let permits = [Permit(.view, on: "mail", logs: true)]
            try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsAdded) = ("ann", permits) }))
            try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = ("ann", permits) }))
        }
        #expect(try team.readers(of: "shop_key")["ann"]?.versions == "v1")
    }

    // MARK: - Drivers

    @Test(arguments: ["was removed", "no longer has the role", "not allowed --driver", "not allowed --secret token"])
    func `a user's driver is held until an administrator accepts it`(because reason: String) throws {
        try addLogin()
        #expect(team.problems(.driverHeld).isEmpty)
        switch reason {
        case "was removed": try team.removeUser("ann")
        case "no longer has the role": try removePermit()
        case "not allowed --driver": try team.disallow("shop", Allowance(.driver, "postgres"))
        default: try team.disallow("shop", Allowance(.secret, "token"))
        }
        let sentence = try #require(team.problems(.driverHeld).first?.sentence)
        #expect(sentence.contains(reason) && sentence.contains("postgres at db.example.com"))
        // An administrator's change of something else does not vouch for the address.
        try team.must(.replaceSecret(ReplaceSecret { ($0.reference, $0.labelsAdded) = ("shop_login", ["a": "b"]) }))
        try accept(.driverHeld)
        #expect(team.problems(.driverHeld).isEmpty && team.store.acceptances.isEmpty)
    }

    @Test func `an administrator's driver is not held, and a leaver's is not accepted along with her specs`() throws {
        try addLogin(as: nil)
        let settle = Operation.changeUser(ChangeUser { ($0.name, $0.settles) = ("ann", true) })
        try team.disallow("shop", Allowance(.driver, "postgres"))
        #expect(team.problems(.driverHeld).isEmpty)
        try team.allow("shop", Allowance(.driver, "postgres"))
        let moved = Driver { ($0.name, $0.options) = ("postgres", ["host": "hers.example.com"]) }
        try team.must(.replaceSecret(ReplaceSecret { ($0.reference, $0.driver) = ("shop_login", moved) }), as: "ann")
        try team.removeUser("ann")
        #expect(team.refusal(settle, as: nil)?.why.contains("postgres at hers.example.com") == true)
        try accept(.driverHeld)
        try team.must(settle)
    }

    @Test func `a lease that waits to be retired at her server keeps no seed flowing`() throws {
        try addLogin()
        let secret = try team.store.findSecret("shop_login")
        var result = RotationResult {
            ($0.secretID, $0.turn, $0.sizes) = (secret.id, secret.rotation?.turn ?? .zero, [8])
        }
        result.obtained = Obtained {
            ($0.driver, $0.handle, $0.seedNames) = (secret.spec?.driver, "lease", ["password": "token"])
        }
        team.bench.manager.commit(.rotationResult(result), sealed: Bytes(utf8: "envelope"))
        var moved = ReplaceSecret { $0.reference = "shop_login" }
        moved.driver = Driver { ($0.name, $0.options) = ("postgres", ["host": "web"]) }
        moved.rotation = RotationSpec { $0.seeds = ["password": "shop_key"] }
        try team.must(.replaceSecret(moved), as: "ann")
        try team.disallow("shop", Allowance(.secret, "token"))
        #expect(team.problems(.driverHeld).first?.sentence.contains("not allowed --secret token") == true)
        try accept(.driverHeld)
        #expect(
            team.store.rotationQueries.seedNames(of: try team.store.findSecret("shop_login"), version: 1).pairs.isEmpty)
    }

    @Test func `a deployer's driver reaches its own stack and allowed networks, and no other service`() throws {
        try addLogin(host: "web")
        try team.must(.deleteSecret(DeleteObject { $0.reference = "shop_login" }))
        for refusal in [team.refusal(Self.login(host: "MAIL_web")), team.deploy([Self.login(host: "mail_web")])] {
            #expect(refusal?.why.contains("reaches only services of stack shop") == true)
        }
        try team.allow("shop", Allowance(.network, "mail_net"))
        try team.must(Self.login(host: "mail_web"), as: "ann")
        try team.disallow("shop", Allowance(.network, "mail_net"))
        #expect(team.problems(.driverHeld).first?.sentence.contains("no network of mail_web") == true)
    }

    @Test func `the upgrade finds the drivers of users who were removed before it, and their stacks' old logs`() throws
    {
        let team = try Team(level: 11)
        try team.must(.secret("token"))
        try team.allow("shop", Allowance(.driver, "postgres"), Allowance(.secret, "token"))
        try team.must(Self.login(), as: "ann")
        team.endTask(try team.startTask(of: "shop_web"))
        try team.must(.update(Team.spec("shop_web")))
        try team.removeUser("ann")
        #expect(try team.problems(.driverHeld).isEmpty && team.readers(of: "shop_key")["lou"] == nil)
        team.bench.manager.commit(.raiseLevel(RaiseLevel { $0.level = 12 }))
        #expect(try team.problems(.driverHeld).count == 1 && team.readers(of: "shop_key")["lou"] != nil)
        #expect(team.problems(.accessRemains).first?.sentence.contains("driver shop_login") == true)
    }
}
