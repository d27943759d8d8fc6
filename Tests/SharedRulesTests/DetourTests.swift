import Meanings
import Model
import Queries
import Reporting
import SharedRules
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// An allowance reaches no further than it says, and the advice is the least that works.
@Suite struct DetourTests {
    private let team: Team

    init() throws { team = try Team() }

    private static func spec(
        _ name: String = "shop_new", in stack: String = "shop", on network: String, as aliases: String...
    ) -> ServiceSpec {
        Team.spec(name, in: stack) {
            $0.task?.networks = [NetworkAttachment { ($0.network, $0.aliases) = (network, aliases) }]
        }
    }

    private static func spec(_ name: String = "shop_new", in stack: String = "shop", mounting mounts: Mount...)
        -> ServiceSpec
    {
        Team.spec(name, in: stack) { $0.task?.program?.mounts = mounts }
    }

    // MARK: - Names

    @Test(arguments: ["smtp.example.com", "MAIL_db", "tasks.db"])
    func `a name with a dot or another stack's prefix needs an allowance on a shared network`(_ name: String) throws {
        try team.allow("shop", Allowance(.network, "mail_net"))
        var specs = [Self.spec(on: "mail_net", as: name)] + Array(repeating: Self.spec(on: "mail_net"), count: 2)
        specs[1].aliases = [name]
        specs[2].task?.program?.hostname = name
        for spec in specs {
            for refusal in [team.refusal(.service(spec)), team.deploy([.service(spec)])] {
                #expect(refusal?.advice.hasSuffix("conclave stack allow shop --alias \(name.lowercased())") == true)
            }
        }
        try team.must(.service(Self.spec("shop_a", on: "mail_net", as: "db", "my_db")), as: "ann")
        try team.allow("shop", Allowance(.alias, name))
        try team.must(.service(specs[0]), as: "ann")
    }

    @Test func `not even an administrator gives a service the domain name of another`() throws {
        let name = "DB.mail.conclave.internal"
        var specs = [Self.spec(on: "shop_net", as: name)] + Array(repeating: Self.spec(on: "shop_net"), count: 2)
        specs[1].aliases = [name]
        specs[2].task?.program?.hostname = name
        for spec in specs {
            #expect(team.refusal(.service(spec), as: nil)?.advice.hasPrefix("use new.shop.conclave.internal") == true)
        }
        try team.must(.service(Self.spec(on: "shop_net", as: "new.shop.conclave.internal")))
    }

    @Test func `an administrator's name stays as a problem, and a deployer's stays private, once a network is shared`()
        throws
    {
        try team.must(.service(Self.spec("shop_a", on: "shop_net", as: "a.example.com")))
        try team.must(.service(Self.spec("shop_b", on: "shop_net", as: "b.example.com")), as: "ann")
        #expect(team.problems(.nameClaimed).isEmpty)
        try team.must(.service(Self.spec("mail_app", in: "mail", on: "shop_net")))
        #expect(
            team.problems(.nameClaimed).map(\.advice) == [
                "remove them, or: conclave stack allow shop --alias a.example.com"
            ])
        #expect(try team.store.findService("shop_b").deployersNames == ["b.example.com"])

        var changed = Self.spec("shop_a", on: "shop_net", as: "a.example.com")
        changed.task?.container?.image = "newer"
        try team.must(.update(changed), as: "ann")
        try team.must(.changeAllowances(ChangeAllowances { ($0.stack, $0.addsCurrent) = ("shop", true) }))
        #expect(team.problems(.nameClaimed).isEmpty)
    }

    @Test func `a deployer's host name from a template is not refused, and stays private`() throws {
        try team.allow("shop", Allowance(.network, "mail_net"))
        var spec = Self.spec(on: "mail_net")
        spec.task?.program?.hostname = "{{.Node.Hostname}}.example.com"
        try team.must(.service(spec), as: "ann")
        #expect(try team.store.findService(spec.name).deployersNames == ["{{.node.hostname}}.example.com"])
        #expect(team.problems(.nameClaimed).isEmpty)
    }

    @Test func `--root covers a network that is made when a service first names it`() throws {
        try team.allow("shop", Allowance(.root))
        #expect(team.deploy([.service(Self.spec(on: "outer"))]) == nil)
    }

    @Test func `an administrator is told that a name does not put a secret into a stack`() throws {
        #expect(try team.must(.secret("shop_loose")).warning.contains("--label conclave.stack.namespace=shop"))
        #expect(try team.must(.secret("bank_loose")).warning.isEmpty)
    }

    @Test func `a short name of two stacks gets a warning, and on a local network a refusal`() throws {
        try team.must(.network("local") { $0.driver = "bridge" })
        try team.allow("shop", Allowance(.network, "mail_net"), Allowance(.network, "local"))
        try team.must(.service(Self.spec("mail_db", in: "mail", on: "mail_net", as: "db")))
        try team.must(.service(Self.spec("mail_app", in: "mail", on: "local")))
        let reply = try team.must(.service(Self.spec(on: "mail_net", as: "db")), as: "ann")
        #expect(reply.warning.contains("another stack also answers to db on network mail_net"))
        #expect(
            team.refusal(.service(Self.spec("shop_db", on: "local", as: "db")))?.advice.hasSuffix("--alias db") == true)
    }

    @Test func `an allowance for a network that is yet to be made does not cover another stack's`() throws {
        let pieces: [Operation] = [.network("proxy", in: "shop"), .service(Self.spec(on: "proxy"))]
        #expect(team.deploy(pieces)?.advice.hasSuffix("conclave stack allow shop --network proxy") == true)
        let reply = try team.allow("shop", Allowance(.network, "proxy"), Allowance(.network, "later"))
        #expect(reply.warning.contains("there is no network later yet"))
        #expect(team.deploy(pieces) == nil)
        try team.must(.network("later", in: "mail"))
        #expect(team.refusal(.service(Self.spec("shop_x", on: "later")))?.code == .denied)
    }

    // MARK: - Volumes and paths

    @Test(arguments: ["shop_eu_many", "shop_eu_{{.Node.Hostname}}"])
    func `a removed stack's volume stays its own while a node has it`(_ source: String) throws {
        var spec = Self.spec("shop_eu_web", in: "shop_eu", mounting: Mount(.volume, source))
        spec.replicated?.replicas = 2
        try team.must(.service(spec))
        team.endTask(try team.startTask(of: spec.name))
        try team.must(.deleteService(DeleteObject { $0.reference = spec.name }))
        let heir = Operation.service(Self.spec(mounting: Mount(.volume, "shop_eu_many")))
        team.bench.manager.advance(by: .seconds(3600))
        team.reportVolumes(["shop_eu_many"])
        #expect(team.refusal(heir)?.advice.hasSuffix("--volume shop_eu_many") == true)
        team.reportVolumes([])
        #expect(team.refusal(heir) == nil)
    }

    @Test func `a service that has only borrowed a volume is forgotten with its removal`() throws {
        for spec in [
            Self.spec(mounting: Mount(.volume, "shop_data")),
            Self.spec("backup", in: "", mounting: Mount(.volume, "shop_data")),
        ] {
            try team.must(.service(spec))
            team.endTask(try team.startTask(of: spec.name))
        }
        #expect(team.problems(.stackNotConfined).count == 1)
        try team.must(.deleteService(DeleteObject { $0.reference = "backup" }))
        #expect(team.problems(.stackNotConfined).isEmpty)
        try team.must(.service(Self.spec("shop_reader", mounting: Mount(.volume, "shop_data"))), as: "ann")
    }

    @Test func `a node learns which sources to check, and where any stack's tasks can write`() throws {
        try team.must(.service(Self.spec("files", in: "", mounting: Mount(.bind, "/srv/all"))))
        let unguarded = try team.startTask(of: "files")
        try team.allow("shop", Allowance(.bind, "/srv/all/shop:ro"), Allowance(.bind, "/srv/s/{{.Task.Slot}}"))
        try team.must(.service(Self.spec(mounting: Mount(.bind, "/srv/all/shop") { $0.readOnly = true })), as: "ann")
        let guarded = try team.startTask(of: "shop_new")
        func rules(_ id: TaskID) -> BindGuard? { team.store.task(id).flatMap(team.store.bindGuards.bindGuard) }
        #expect(
            rules(guarded) == BindGuard { ($0.sources, $0.writable) = (["/srv/all/shop"], ["/srv/all", "/srv/s"]) })
        #expect(rules(unguarded) == nil)
        try team.allow("shop", Allowance(.root))
        #expect(rules(guarded) == nil)
    }

    @Test func `the guard of bind mounts has every writable folder, or trusts none`() throws {
        try team.allow("shop", Allowance(.bind, "/srv/shop:ro"))
        try team.must(.service(Self.spec(mounting: Mount(.bind, "/srv/shop") { $0.readOnly = true })), as: "ann")
        let task = try team.startTask(of: "shop_new")
        var writable: [String]? { team.store.task(task).flatMap(team.store.bindGuards.bindGuard)?.writable }
        let folders = (1...256).map { Allowance(.bind, "/data/\($0)") }
        try team.must(.changeAllowances(ChangeAllowances { ($0.stack, $0.added) = ("other", folders) }))
        #expect(writable?.count == 256)
        try team.allow("last", Allowance(.bind, "/data/last"))
        #expect(writable == ["/"])
    }

    // MARK: - Advice

    @Test func `harmless files and the journal need no allowance, once all managers agree on that`() throws {
        var spec = Team.spec { $0.task?.logging = LogDriver { ($0.name, $0.options) = ("journald", ["tag": "web"]) } }
        spec.task?.program?.mounts = ["/etc/localtime", "/etc/timezone", "/etc/ssl/certs/ca-certificates.crt"].map {
            path in
            Mount(.bind, path) { ($0.target, $0.readOnly) = (path, true) }
        }
        #expect(team.refusal(.service(spec)) == nil)
        #expect(team.store.task(try team.startTask(of: spec.name)).flatMap(team.store.bindGuards.bindGuard) == nil)
        #expect(try Team(level: 11).refusal(.service(spec))?.code == .denied)
    }

    @Test func `a proxy's socket leads to --discover, and any other to an explained --root`() throws {
        func spec(_ name: String, image: String) -> Operation {
            var spec = Self.spec(name, mounting: Mount(.bind, "/var/run/docker.sock"))
            spec.task?.container?.image = image
            spec.task?.ports = (80...83).map { port in PortConfig { ($0.target, $0.published) = (port, port) } }
            return .service(spec)
        }
        #expect(
            team.deploy([spec("shop_proxy", image: "traefik:v3")])?.advice
                == "nothing short of --root admits it as it is, so change it: in service shop_proxy, set "
                + "x-conclave-docker-api: discover; then ask an administrator to run: conclave stack allow shop --port 80-83 --discover"
        )
        let refusal = try #require(
            team.deploy((1...5).map { spec("shop_p\($0)", image: "traefik") } + [spec("shop_ui", image: "portainer")]))
        #expect(refusal.advice == "ask an administrator to run: conclave stack allow shop --root")
        #expect(
            refusal.why.hasPrefix("service shop_ui needs --root for the engine's socket")
                && refusal.why.contains("root on every node"))
    }

    @Test func `the advice for a secret and a config that do not exist yet works in its order`() throws {
        let creation = Operation.service(
            Team.spec("shop_new") {
                $0.task?.program?.secrets = [.named("token")]
                $0.task?.program?.configs = [.named("site")]
            })
        let advice =
            "ask an administrator to run: conclave secret create token FILE (unless it exists), then "
            + "conclave config create site FILE (unless it exists), then "
            + "conclave stack allow shop --secret token --config site"
        #expect(team.refusal(creation)?.advice == advice)

        var change = ChangeAllowances { $0.stack = "shop" }
        change.added = [Allowance(.secret, "mail_key"), Allowance(.secret, "token"), Allowance(.config, "site")]
        let early = team.refusal(.changeAllowances(change), as: nil)
        #expect(early?.code == .notFound)
        #expect(
            early?.advice
                == "conclave secret create token FILE, then conclave config create site FILE, then this command again")

        try team.must(.secret("token"))
        try team.must(.config("site"))
        #expect(team.refusal(creation)?.advice == advice, "the deployer does not learn what exists")
        try team.must(.changeAllowances(change))
        #expect(team.refusal(creation) == nil)
    }

    @Test func `advice for many secrets stays short, and creates each one that it allows`() throws {
        let names = (10..<60).map { "token\($0)" }
        let spec = Team.spec("shop_new") { $0.task?.program?.secrets = names.map { .named($0) } }
        let advice = try #require(team.refusal(.service(spec))).advice
        #expect(advice.hasPrefix("as the first of several steps") && advice.utf8.count < 1000)
        let allowed = names.filter { advice.contains("--secret \($0)") }
        #expect(!allowed.isEmpty && allowed == names.filter { advice.contains("create \($0) FILE") })
    }

    @Test func `logs stay readable while only a port is missing`() throws {
        var readsLogs: Bool? {
            (try? Rights.of(team.origin(of: "ann").user, in: team.store, at: team.store.time))?.readsLogs(of: "shop")
        }
        try team.must(.service(Team.spec { $0.task?.ports = [PortConfig { ($0.target, $0.published) = (80, 80) }] }))
        #expect(readsLogs == true && team.refusal(.newData(of: "shop_conf"))?.code == .denied)
        try team.must(.service(Self.spec("shop_files", mounting: Mount(.bind, "/srv"))))
        #expect(readsLogs == false)
    }

    @Test func `a try for another stack's object goes on record, and a misspelt name does not`() {
        for (name, isRecorded) in [("shop_wbe", false), ("mail_web", true)] {
            #expect(team.refusal(.scale(name))?.code == .notFound)
            let records = team.bench.effects.filter {
                if case .recordAccess(let record, _) = $0 { record.isRefusal } else { false }
            }
            #expect(records.count == (isRecorded ? 1 : 0))
        }
    }
}
