import Applying
import Bytes
import Meanings
import Model
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// What each role may do and see.
@Suite struct RightsTests {
    private let team: Team
    private static let privileged = Team.spec("shop_agent") { $0.task?.program?.mounts = [Mount(.bind, "/")] }

    init() throws { team = try Team() }

    private func users(who operation: Operation) -> [String] {
        ["vic", "lou", "olga", "ann"].filter { team.refusal(operation, as: $0)?.code != .denied }
    }

    @Test func `each role adds to the one before`() throws {
        try team.allow("shop", Allowance(.driver, "postgres"))
        try team.must(.secret("shop_timed", in: "shop") { $0.driver = Driver { $0.name = "postgres" } })
        let restart = Operation.replaceService(ReplaceService { ($0.reference, $0.restart) = ("shop_web", true) })
        #expect(users(who: .listServices(ListObjects())) == ["vic", "lou", "olga", "ann"])
        let orders = [StackAction.stop, .start, .restart].map { action in
            Operation.steerStack(SteerStack { ($0.stack, $0.action) = ("shop", action) })
        }
        for operation in [.scale("shop_web"), restart, .rotate("shop_timed")] + orders {
            #expect(users(who: operation) == ["olga", "ann"])
        }
        let held = try #require(try team.store.findService("shop_web").spec)
        let deploying: [Operation] = [
            .rotate("shop_timed", force: true), .rotate("shop_key"), .newValue(of: "shop_key"),
            .newData(of: "shop_conf"), .update(held),
            .secret("shop_new"), .rollBackStack(RollBackStack { $0.stack = "shop" }),
            .replaceService(ReplaceService { ($0.reference, $0.rollback) = ("shop_web", true) }),
            .deleteConfig(DeleteObject { $0.reference = "shop_conf" }),
            .deleteService(DeleteObject { $0.reference = "shop_web" }),
        ]
        for operation in deploying { #expect(users(who: operation) == ["ann"], "\(operation)") }
    }

    @Test func `a stopped stack shows as such to a viewer`() throws {
        let stop = Operation.steerStack(SteerStack { ($0.stack, $0.action) = ("shop", .stop) })
        try team.must(stop)
        let shown = ShownService { $0.service = team.store.service(named: "shop_web") }
        #expect(shown.viewed(.states).service?.isStopped == true)
    }

    @Test func `a refusal names the role and the command, and goes on record`() {
        let failure = team.refusal(.scale("shop_web"), as: "vic")
        #expect(failure?.why == "that needs the role operate on stack shop, and vic has view")
        #expect(failure?.advice == "ask an administrator to run: conclave permit add vic operate --stack shop")
        #expect(
            team.bench.effects.contains {
                if case .recordAccess(let record, _) = $0 { record.name == "vic" } else { false }
            })
    }

    @Test func `another stack's object gets the same answer as one that does not exist`() {
        let requests: [(String) -> Operation] = [
            { .newValue(of: $0 + "_key") }, { .newData(of: $0 + "_conf") }, { .scale($0 + "_web") },
            { .configs($0 + "_conf@1") },
            { stack in .listTasks(ListTasks { $0.references = [stack + "_web.7"] }) },
            { stack in .listTasks(ListTasks { $0.secret = stack + "_key" }) },
            { stack in .listRollouts(ListObjects { $0.references = [stack + "_key"] }) },
            { stack in .deleteNetwork(DeleteObject { $0.reference = stack + "_net" }) },
            { stack in .service(Team.spec { $0.task?.program?.secrets = [.named(stack + "_key")] }) },
            { .secret($0 + "_key") },
            { stack in .steerStack(SteerStack { ($0.stack, $0.action) = (stack, .stop) }) },
        ]
        for request in requests {
            let (other, none) = (team.refusal(request("mail")), team.refusal(request("void")))
            #expect(other != nil && "\(other as Any)".replacing("mail", with: "void") == "\(none as Any)")
        }
    }

    @Test func `lists have only the user's stacks, and below deploy no free text`() throws {
        let all = ListObjects()
        try team.must(
            .replaceSecret(ReplaceSecret { ($0.reference, $0.labelsAdded) = ("shop_key", ["note": "hidden-words"]) }))
        let lists: [Operation] = [
            .listServices(all), .listSecrets(all), .configs("shop_conf"), .listConfigs(all), .listNetworks(all),
        ]
        for user in ["vic", "lou", "olga", "ann"] {
            let texts = try lists.map { String(decoding: try team.must($0, as: user).encoded(), as: UTF8.self) }
            #expect(texts.allSatisfy { $0.contains("shop_") && !$0.contains("mail") })
            #expect(texts.count { $0.contains("hidden-words") } == (user == "ann" ? 3 : 0))
            let guess = ListObjects { $0.filters = [Filter { ($0.key, $0.values) = ("label", ["note=hidden-words"]) }] }
            #expect((try team.must(.listSecrets(guess), as: user).result == .secrets(SecretList())) == (user != "ann"))
        }
    }

    @Test func `a new object joins the stack that fits its name, and no other`() throws {
        try team.must(.secret("shop_plain"), as: "ann")
        #expect(team.store.secret(named: "shop_plain")?.stack == "shop")
        for operation in [
            Operation.secret("plain"), .secret("plain", in: "shop"), .secret("shop_x", in: "mail"),
            .secret("SHOP_x", in: "shop"),
        ] {
            #expect(team.refusal(operation)?.code == .denied && team.deploy([operation]) != nil)
        }
        #expect(team.deploy([.secret("mail_key", in: "shop")])?.code == .denied)
        try team.must(
            .service(
                Team.spec("old", in: "") { $0.task?.networks = [NetworkAttachment { $0.network = "shop_implicit" }] }))
        #expect(team.deploy([.network("shop_implicit", in: "shop")])?.code == .denied)
    }

    @Test func `deploy counts as operate while an administrator's service has more than the stack is allowed`() throws {
        try team.must(.newValue(of: "shop_key"), as: "ann")
        #expect(try team.must(.service(Self.privileged)).warning.contains("stack shop is not confined"))
        #expect(team.refusal(.newValue(of: "shop_key"))?.advice.hasSuffix("conclave stack allow shop --root") == true)
        #expect(team.refusal(.newData(of: "shop_conf"))?.code == .denied && team.refusal(.scale("shop_agent")) == nil)
        #expect(ProblemFinder(team.store, at: team.store.time).problems.contains { $0.knownCode == .stackNotConfined })
        let allowed = try team.must(.changeAllowances(ChangeAllowances { ($0.stack, $0.addsCurrent) = ("shop", true) }))
        #expect(allowed.warning.contains("--root amounts to admin") && team.refusal(.newValue(of: "shop_key")) == nil)
    }

    @Test func `a deployer can't go back to a spec that the stack is not allowed`() throws {
        try team.must(.service(Self.privileged))
        try team.must(.update(Team.spec("shop_agent")))
        let service = try team.store.findService("shop_agent")
        let done = UpdateProgress {
            ($0.serviceID, $0.specRevision, $0.status) = (
                service.id, service.meta?.specRevision ?? .zero,
                UpdateStatus { ($0.state, $0.completed) = (.completed, team.store.time) }
            )
        }
        #expect(team.refusal(.newValue(of: "shop_key"))?.code == .denied)
        team.bench.manager.commit(.changeTasks(ChangeTasks { $0.updates = [done] }))
        #expect(team.refusal(.newValue(of: "shop_key")) == nil)
        #expect(
            team.refusal(.replaceService(ReplaceService { ($0.reference, $0.rollback) = ("shop_agent", true) }))?.code
                == .denied)
    }

    @Test func `no user ends the confinement of a neighbour, by its name or by its volume`() throws {
        try team.addUser("all", Permit(.deploy))
        for stack in ["shop_eu", "SHOP"] {
            #expect(
                team.refusal(.secret("\(stack)_x", in: stack), as: "all")?.why.contains("overlaps that of stack shop")
                    == true)
        }
        let mount = Mount(.volume, "shop_data")
        try team.must(.service(Team.spec { $0.task?.program?.mounts = [mount] }), as: "ann")
        try team.allow("mail", Allowance(.volume, "shop_data"))
        let sharer = Operation.service(Team.spec("mail_new", in: "mail") { $0.task?.program?.mounts = [mount] })
        #expect(team.refusal(sharer, as: "all")?.advice.hasSuffix("allow shop --volume shop_data") == true)
        #expect(team.store.service(named: "mail_new") == nil)
    }

    @Test func `content changes only with deploy on every stack that uses it`() throws {
        let user = Team.spec("mail_new", in: "mail") { $0.task?.program?.configs = [.named("shop_conf")] }
        try team.allow("mail", Allowance(.config, "shop_conf"))
        try team.must(.service(user))
        let refusals = [
            team.refusal(.newData(of: "shop_conf")), team.deploy([.config("shop_conf", in: "shop", data: "new")]),
            team.refusal(.deleteConfig(DeleteObject { $0.reference = "shop_conf" })),
        ]
        #expect(refusals.map(\.?.code) == [.denied, .denied, .conflict] && !"\(refusals)".contains("mail"))
        #expect(team.deploy([.config("shop_conf", in: "shop")]) == nil)
        try team.addUser("both", Permit(.deploy, on: "shop"), Permit(.deploy, on: "mail"))
        #expect(team.refusal(.newData(of: "shop_conf"), as: "both") == nil)
    }

    @Test
    func `a secret whose seed the stack is not allowed is used and rotated, and only an administrator changes it`()
        throws
    {
        func login(host: String) -> Operation {
            .secret("shop_login", in: "shop") {
                $0.driver = Driver { ($0.name, $0.options) = ("postgres", ["host": host]) }
                $0.rotation = RotationSpec { $0.seeds = ["password": "mail_key"] }
            }
        }
        try team.must(login(host: "db.example"))
        #expect(team.refusal(.rotate("shop_login")) == nil && team.deploy([login(host: "db.example")]) == nil)
        let moved = ReplaceSecret {
            ($0.reference, $0.driver) = (
                "shop_login", Driver { ($0.name, $0.options) = ("postgres", ["host": "mine"]) }
            )
        }
        #expect(
            team.refusal(.replaceSecret(moved))?.code == .denied && team.deploy([login(host: "mine")])?.code == .denied)
        #expect(team.refusal(.deleteSecret(DeleteObject { $0.reference = "shop_login" }))?.code == .denied)
        #expect(try team.readers(of: "mail_key").isEmpty)
    }

    @Test func `a new version does not take over a set that has another stack's object`() throws {
        let id = DeploymentID(high: 9, low: 9)
        for stack in ["shop", "mail"] {
            let config = PutConfig { ($0.spec, $0.data) = (ConfigSpec { $0.name = "\(stack)_conf" }, [9]) }
            try team.must(.putPiece(PutPiece { ($0.deployment, $0.piece) = (id, .config(config)) }))
        }
        try team.must(
            .deployStack(
                DeployStack {
                    ($0.deployment, $0.pieces, $0.set, $0.rollout) = (id, 2, true, RolloutSpec { $0.stage = true })
                }))
        #expect(team.refusal(.newData(of: "shop_conf"))?.code == .denied)
    }

    @Test func `the tasks of a removed service are listed until they have ended`() throws {
        try team.startTask(of: "shop_web")
        try team.must(.deleteService(DeleteObject { $0.reference = "shop_web" }), as: "ann")
        guard case .tasks(let list)? = try team.must(.listTasks(ListTasks()), as: "ann").result else {
            throw Failure(.invalid, "no list")
        }
        #expect(list.tasks.count == 1)
    }

    @Test func `apply decides again, by the entry's time`() throws {
        var permit = Permit(.operate, on: "shop")
        permit.expires = team.bench.manager.wallClock.adding(milliseconds: 1000)
        try team.addUser("brief", permit)
        #expect(team.bench.ask(.scale("shop_web"), by: team.origin(of: "brief")) == [.propose])
        var late = team.bench.proposal
        late.time = permit.expires
        #expect(team.bench.manager.commit(late).outcome.failure?.code == .denied)

        #expect(team.bench.ask(.scale("shop_web"), by: team.origin(of: "olga")) == [.propose])
        team.bench.manager.commit(.changeUser(ChangeUser { ($0.name, $0.removes) = ("olga", true) }))
        #expect(team.finish([.propose]).failure == .keyUnknown)
        #expect(try team.store.findService("shop_web").spec?.replicated?.replicas == 1)
    }

    @Test func `a deployment is its first actor's, who may have four, and a refused one takes no place`() throws {
        try team.addUser("bea", Permit(.deploy, on: "shop"))
        for _ in 0..<6 { #expect(team.deploy([.service(Self.privileged)])?.code == .denied) }
        func stage(_ number: UInt64, as user: String?) -> Failure? {
            let piece = PutService { $0.spec = Team.spec() }
            return team.refusal(
                .putPiece(
                    PutPiece { ($0.deployment, $0.piece) = (DeploymentID(high: 1, low: number), .service(piece)) }),
                as: user)
        }
        #expect((1...5).map { stage($0, as: "ann")?.code } == [nil, nil, nil, nil, .unavailable])
        #expect(stage(1, as: "bea")?.code == .conflict && stage(1, as: nil)?.code == .conflict)
        let publish = DeployStack { ($0.deployment, $0.stack, $0.pieces) = (DeploymentID(high: 1, low: 1), "shop", 1) }
        #expect(
            team.refusal(.deployStack(publish), as: "bea")?.code == .notFound
                && team.refusal(.deployStack(publish)) == nil)
    }

    @Test func `a user's own actor is ignored, and its stale read is refused`() {
        let root = Actor { $0.kind = .local }
        let steps = team.bench.ask(.scale("mail_web"), by: team.origin(of: "ann")) {
            ($0.actor, $0.caller, $0.task) = (root, root, TaskID(high: 1, low: 1))
        }
        #expect(team.finish(steps).failure?.code == .notFound)
        #expect(
            team.finish(team.bench.ask(.nodes, by: team.origin(of: "ann")) { $0.stale = true }).failure?.code == .denied
        )
    }

    @Test func `a recreated cluster suspends its users until they are resumed`() throws {
        let manager = team.bench.manager
        var (row, generator) = (try #require(manager.store.node(.m1)), SplitMix(seed: 1))
        row.member = manager.store.drawFounder(from: &generator)
        manager.store.forceNewCluster(with: row, at: manager.wallClock)
        #expect(team.refusal(.nodes)?.message == "user ann is suspended")
        try team.must(.changeUser(ChangeUser { $0.resumes = true }))
        #expect(team.refusal(.nodes) == nil)
    }

    @Test func `a user gets the events of its stacks, until its permit ends`() throws {
        var (watchers, names) = (EventWatchers(), [String]())
        _ = watchers.step(
            .watching(WatchEvents(), on: StreamAddress(channel: 1, stream: 1), by: team.origin(of: "vic").user),
            team.bench.manager)
        for name in ["mail_web", "shop_web"] { try team.must(.scale(name)) }
        for case .reply(let reply, _, _) in watchers.step(.wake, team.bench.manager) {
            if case .events(let list)? = reply.result { names += list.events.map(\.name) }
        }
        #expect(names == ["shop_web"])
        try team.must(.changeUser(ChangeUser { ($0.name, $0.permitsRemoved) = ("vic", [Permit(.view, on: "shop")]) }))
        guard case .reply(let last, _, isLast: true)? = watchers.step(.wake, team.bench.manager).first else {
            throw Failure.unexpected
        }
        #expect(last.failure?.code == .denied)
    }

    @Test func `refusals enter the trail at a bounded rate, and none twice`() {
        var recorder = AccessRecorder()
        let records = (0..<100).map { number in RecordAccess { ($0.detail, $0.isRefusal) = ("\(number / 2)", true) } }
        #expect(records.count { recorder.admits($0, by: Actor(), at: Moment(milliseconds: 1)) } == 20)
        let isAdmittedLater = recorder.admits(records[0], by: Actor(), at: Moment(milliseconds: 61_000))
        #expect(isAdmittedLater)
    }
}
