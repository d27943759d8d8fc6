import Bytes
import Meanings
import Model
import SharedRules
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

/// Who can read a value.
@Suite struct ReadersTests {
    private let team: Team

    init() throws {
        team = try Team()
        try team.addUser("max", Permit(.deploy, on: "mail"))
    }

    private func paths(to secret: String) throws -> [String: String] { try team.readers(of: secret).mapValues(\.path) }

    private func added(by reply: Reply) -> [String] {
        guard case .readers(let list)? = reply.result else { return [] }
        return list.readers.map { "\($0.name) \($0.secret)" }
    }

    @Test func `deployers, readers of logs and administrators are listed, and new ones are announced`() throws {
        #expect(added(by: try team.addUser("boss", Permit(.admin))) == ["boss mail_key", "boss shop_key"])
        #expect(added(by: try team.allow("mail", Allowance(.secret, "shop_key"))) == ["max shop_key"])
        #expect(added(by: try team.allow("mail", Allowance(.port, "25"))) == [])
        #expect(
            try paths(to: "shop_key") == [
                "ann": "deploy on shop", "lou": "logs of shop_web", "boss": "admin",
                "max": "deploy on mail, which is allowed shop_key",
            ])
    }

    @Test(arguments: [
        Allowance(.volume, "shop_data"), Allowance(.volume, "shop*"), Allowance(.bind, "/srv/shop:ro"),
        Allowance(.root),
    ])
    func `a shared volume, a shared path and root lead to another stack's secrets`(_ allowance: Allowance) throws {
        try team.allow("shop", Allowance(.bind, "/srv/shop"))
        try team.must(.service(Team.spec { $0.task?.program?.mounts = [Mount(.volume, "shop_data")] }))
        #expect(try team.readers(of: "shop_key")["max"] == nil)
        #expect(added(by: try team.allow("mail", allowance)).contains("max shop_key"))
        #expect(try team.readers(of: "shop_key")["max"]?.isPast == false)
    }

    @Test func `whoever deploys the service that a driver calls can read its seeds`() throws {
        try team.must(.secret("admin"))
        try team.must(
            .secret("shop_login", in: "shop") {
                $0.driver = Driver { ($0.name, $0.options) = ("postgres", ["host": "mail_web"]) }
                $0.rotation = RotationSpec { $0.seeds = ["password": "admin"] }
            })
        #expect(try paths(to: "admin") == ["max": "deploy on mail, whose service mail_web is called for shop_login"])
    }

    @Test func `a removed user, and a withdrawn allowance, are remembered with the versions that they opened`() throws {
        try team.allow("mail", Allowance(.secret, "shop_key"))
        try team.must(
            .changeAllowances(ChangeAllowances { ($0.stack, $0.removed) = ("mail", [Allowance(.secret, "shop_key")]) }))
        try team.removeUser("ann")
        try team.must(.changeUser(ChangeUser { ($0.name, $0.settles) = ("ann", true) }))
        try team.addUser("late", Permit(.deploy, on: "mail"))
        let readers = try team.readers(of: "shop_key")
        #expect(
            readers.keys.sorted() == ["ann", "lou", "max"]
                && readers["ann"]?.path == "removed; had deploy on shop, whose service shop_web has it")
        for name in ["ann", "max"] {
            #expect(readers[name].map { $0.isPast && $0.isInUse && $0.versions == "v1" } == true)
        }
        try team.must(.newValue(of: "shop_key"))

        let later = try #require(try team.readers(of: "shop_key")["ann"])
        #expect(later.versions == "v1" && !later.isInUse)
    }

    @Test func `access that a leader with a slower clock has ended is remembered, and as past`() throws {
        let now = team.bench.manager.wallClock
        team.bench.manager.wallClock = now.adding(milliseconds: 60_000)
        try team.must(.secret("shop_new", in: "shop"))
        try team.allow("mail", Allowance(.secret, "shop_new"))
        team.bench.manager.wallClock = now
        try team.must(
            .changeAllowances(ChangeAllowances { ($0.stack, $0.removed) = ("mail", [Allowance(.secret, "shop_new")]) }))
        try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = ("ann", [Permit(.deploy, on: "shop")]) }))
        #expect(try team.readers(of: "shop_new").mapValues(\.isPast) == ["ann": true, "max": true])
    }

    @Test func `a deployer of a stack that is not confined is listed as a later reader`() throws {
        try team.must(.service(Team.spec { $0.task?.program?.mounts = [Mount(.bind, "/srv/x")] }))
        #expect(try paths(to: "shop_key")["ann"] == "deploy on shop, once the stack is confined")
        let rows = try team.readers(of: "shop_key")
        #expect(rows.filter(\.value.awaitsConfinement).map(\.key) == ["ann"])
        #expect(rows.filter(\.value.isByLogs).map(\.key) == ["lou"])
    }

    // MARK: - Random permits and requests

    private static let stacks = ["shop", "mail", "shop_eu"]
    private static let secrets = ["shop_key", "mail_key", "loose"]
    private static let people = ["ann", "olga", "vic", "lou", "max"]

    private func randomSpec(_ random: inout SplitMix) -> ServiceSpec {
        let stack = Self.stacks.randomElement(using: &random)!
        let name = "\(Self.stacks.randomElement(using: &random)!)_\(["web", "new"].randomElement(using: &random)!)"
        return Team.spec(Bool.random(using: &random) ? name : "\(stack)_new", in: stack) { spec in
            spec.task?.networks[0].network = "none"
            spec.task?.program?.secrets = Self.secrets.filter { _ in .random(in: 0..<4, using: &random) == 0 }.map {
                .named($0)
            }
            spec.task?.program?.configs = ["shop_conf", "mail_conf"].filter { _ in
                .random(in: 0..<5, using: &random) == 0
            }.map { .named($0) }
            let mounts = [
                Mount(.volume, "shop_data"), Mount(.volume, "mail_data"), Mount(.bind, "/srv/x"), Mount(.bind, "/"),
            ]
            spec.task?.program?.mounts = Array(mounts.dropFirst(.random(in: 0..<10, using: &random)).prefix(1))
        }
    }

    private func changeRights(_ random: inout SplitMix) {
        let (stack, isAdded) = (Self.stacks.randomElement(using: &random)!, Int.random(in: 0..<3, using: &random) > 0)
        guard Bool.random(using: &random) else {
            let permit = Permit(
                [.operate, .deploy, .deploy].randomElement(using: &random)!,
                on: [stack, stack, ""].randomElement(using: &random)!)
            var change = ChangeUser { $0.name = Self.people.randomElement(using: &random)! }
            if isAdded { change.permitsAdded = [permit] } else { change.permitsRemoved = [permit] }
            return _ = team.ask(.changeUser(change))
        }
        let all =
            Self.secrets.map { Allowance(.secret, $0) } + [
                Allowance(.config, "shop_conf"), Allowance(.volume, "shop_data"), Allowance(.volume, "mail_data"),
                Allowance(.bind, "/srv/x"),
            ]
        var change = ChangeAllowances { $0.stack = stack }
        let drawn = [all.randomElement(using: &random)!]
        if isAdded { change.added = drawn } else { change.removed = drawn }
        _ = team.ask(.changeAllowances(change))
    }

    /// The secrets of whoever controls a service, by a plain model: its own, those of services with the same mount, and
    /// with the host's root all.
    private func loot(from service: Service) -> Set<String> {
        func sources(_ service: Service) -> Set<String> { Set(service.spec?.task?.program?.mounts.map(\.source) ?? []) }
        guard !sources(service).contains("/") else { return Set(Self.secrets) }
        let reached = team.store.allServices.filter {
            $0.id == service.id || !sources($0).isDisjoint(with: sources(service))
        }
        return Set(reached.flatMap { $0.spec?.task?.program?.secrets.map(\.secretName) ?? [] })
    }

    @Test(arguments: Effort.seeds(UInt64(1)...12))
    func `with random permits and requests, nobody outside who-can gets a value`(seed: UInt64) throws {
        var (random, takings) = (SplitMix(seed: seed), 0)
        try team.must(.secret("loose"))
        for _ in 0..<150 {
            if Int.random(in: 0..<4, using: &random) == 0 { changeRights(&random) }
            let (spec, config) = (randomSpec(&random), ["shop_conf", "mail_conf"].randomElement(using: &random)!)
            let user = Int.random(in: 0..<10, using: &random) == 0 ? nil : Self.people.randomElement(using: &random)
            let listed = try Self.secrets.filter {
                try team.readers(of: $0)[user ?? ""].map { !$0.isPast && !$0.path.hasPrefix("logs") } == true
            }
            var controlled: [Service] = []
            switch Int.random(in: 0..<6, using: &random) {
            case 0 where team.refusal(.service(spec), as: user) == nil,
                1 where team.refusal(.update(spec), as: user) == nil,
                2 where team.deploy([.service(spec)], to: spec.labels[StackLabel.namespace] ?? "", as: user) == nil:
                controlled = [try team.store.findService(spec.name)]
            case 3 where team.refusal(.newData(of: config), as: user) == nil:
                controlled = team.store.allServices.filter {
                    $0.spec?.task?.program?.configs.contains { $0.configName == config } == true
                }
            case 4: _ = team.ask(.deleteService(DeleteObject { $0.reference = spec.name }), as: user)
            default:
                // The role that `exec` needs.
                let rights = try Rights.of(team.origin(of: user).user, in: team.store, at: team.store.time)
                controlled = team.store.allServices.filter { rights?.has(.deploy, on: $0.stack) == true }
            }
            guard let user else { continue }
            let taken = Set(controlled.flatMap(loot))
            #expect(taken.isSubset(of: listed), "\(user), with seed \(seed)")
            takings += taken.count
        }
        #expect(takings > 0)
    }
}
