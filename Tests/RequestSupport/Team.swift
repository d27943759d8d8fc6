import Bytes
import Meanings
import Model
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI

/// A leader with the stacks `shop` and `mail`, whose requests are served from end to end, by users or by root.
///
/// Each stack has the secret `STACK_key`, the config `STACK_conf`, the network `STACK_net` and the service `STACK_web`. `ann`
/// deploys `shop`, `olga` operates it, `vic` views it, and `lou` reads its logs.
final class Team {
    let bench: RequestBench
    var store: ReplicatedStore { bench.manager.store }

    private lazy var worker = bench.manager.addNode(7).id

    init(level: UInt32 = FeatureLevel.own) throws {
        bench = RequestBench(level: level)
        bench.manager.drivers = ["postgres", "aws", "http"]
        for stack in ["shop", "mail"] {
            try must(.secret("\(stack)_key", in: stack))
            try must(.config("\(stack)_conf", in: stack))
            try must(.network("\(stack)_net", in: stack))
            try must(
                .service(Self.spec("\(stack)_web", in: stack) { $0.task?.program?.secrets = [.named("\(stack)_key")] }))
        }
        try addUser("ann", Permit(.deploy, on: "shop"))
        try addUser("olga", Permit(.operate, on: "shop"))
        try addUser("vic", Permit(.view, on: "shop"))
        try addUser("lou", Permit(.view, on: "shop", logs: true))
    }

    @discardableResult
    func addUser(_ name: String, _ permits: Permit...) throws -> Reply {
        let key = UserKey { $0.key = Bytes(Array((name + String(repeating: "-", count: 32)).utf8.prefix(32))) }
        return try must(
            .changeUser(ChangeUser { ($0.name, $0.creates, $0.permitsAdded, $0.key) = (name, true, permits, key) }))
    }

    @discardableResult
    func allow(_ stack: String, _ allowances: Allowance...) throws -> Reply {
        try must(.changeAllowances(ChangeAllowances { ($0.stack, $0.added) = (stack, allowances) }))
    }

    func disallow(_ stack: String, _ allowances: Allowance...) throws {
        try must(.changeAllowances(ChangeAllowances { ($0.stack, $0.removed) = (stack, allowances) }))
    }

    func removeUser(_ name: String) throws {
        try must(.changeUser(ChangeUser { ($0.name, $0.removes) = (name, true) }))
    }

    /// Assigns a new task to a worker.
    @discardableResult
    func startTask(of name: String) throws -> TaskID {
        let (service, node) = (try store.findService(name), worker)
        let task = StoredTask {
            ($0.serviceID, $0.slot, $0.serviceRevision) = (service.id, 1, service.meta?.specRevision ?? .zero)
        }
        let id = TaskID(high: 1, low: store.index.rawValue)
        commit(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.create, $0.nodeID) = (id, task, node) }] })
        return id
    }

    func endTask(_ id: TaskID) {
        let status = TaskStatus { ($0.state, $0.exitCode) = (.shutdown, 0) }
        commit(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.desired, $0.status) = (id, .shutdown, status) }] })
    }

    /// Gives a secret a new value, and completes its rollout.
    func replaceValue(of name: String) throws {
        let id = try must(.newValue(of: name)).rolloutID
        guard let rollout = store.rollouts[id], !rollout.state.hasEnded else { return }
        commit(
            ChangeTasks {
                $0.rollouts = [
                    RolloutProgress {
                        ($0.id, $0.revision, $0.state) = (id, rollout.meta?.revision ?? .zero, .completed)
                    }
                ]
            })
    }

    private func commit(_ batch: ChangeTasks) {
        bench.manager.advance(by: .milliseconds(1))
        bench.manager.commit(.changeTasks(batch))
    }

    func reportVolumes(_ names: [String]) {
        let (node, description) = (worker, NodeDescription { $0.volumes = NodeVolumes { $0.local = names } })
        bench.manager.commit(
            .observeNodes(
                ObserveNodes { $0.nodes = [NodeObservation { ($0.id, $0.description) = (node, description) }] }))
    }

    func problems(_ code: ProblemCode) -> [Problem] {
        ProblemFinder(store, at: bench.manager.wallClock).problems.filter { $0.knownCode == code }
    }

    /// - Parameter user: `nil`: root at the control socket.
    func origin(of user: String?) -> Origin {
        guard let user = user.flatMap(store.user(named:)) else {
            return user == nil ? .client(uid: 0, gid: 0) : .unidentified
        }
        return .user(user.actor(at: "192.0.2.9", key: user.keys.first))
    }

    /// The request's last reply; an empty one for a stream that was handed over.
    func ask(_ operation: Operation, as user: String? = nil) -> Reply {
        finish(bench.ask(operation, by: origin(of: user)))
    }

    /// Carries out the effects of a request until it ends.
    func finish(_ first: [RequestBench.Step]) -> Reply {
        bench.manager.advance(by: .milliseconds(1))
        var steps = first
        while true {
            switch steps.last {
            case .confirm: steps = bench.confirm()
            case .seal: steps = bench.step(.sealed(bench.number, .envelope(Bytes(utf8: "envelope \(store.index)"))))
            case .makeToken: steps = bench.step(.tokenMade(bench.number, .success(.made)))
            case .propose: steps = bench.apply()
            case .answer, .fail: return bench.reply
            default: return Reply()
            }
        }
    }

    @discardableResult
    func must(_ operation: Operation, as user: String? = nil) throws -> Reply {
        let reply = ask(operation, as: user)
        if let failure = reply.failure { throw failure }
        return reply
    }

    func refusal(_ operation: Operation, as user: String? = "ann") -> Failure? { ask(operation, as: user).failure }

    /// Stages the pieces and publishes them; returns the first refusal.
    func deploy(_ pieces: [Operation], to stack: String = "shop", as user: String? = "ann") -> Failure? {
        let id = DeploymentID(high: 7, low: store.index.rawValue)
        for piece in pieces {
            var put = PutPiece { $0.deployment = id }
            switch piece {
            case .putSecret(let secret): put.piece = .secret(secret)
            case .putConfig(let config): put.piece = .config(config)
            case .putService(let service): put.piece = .service(service)
            case .putNetwork(let network): put.network = network
            default: Issue.record("not a piece")
            }
            if let failure = refusal(.putPiece(put), as: user) { return failure }
        }
        return refusal(
            .deployStack(DeployStack { ($0.deployment, $0.stack, $0.pieces) = (id, stack, UInt64(pieces.count)) }),
            as: user)
    }

    func readers(of secret: String) throws -> [String: ValueReader] {
        let rows = Readers(store, at: bench.manager.wallClock).readers(of: try store.findSecret(secret)).readers
        return Dictionary(uniqueKeysWithValues: rows.filter { $0.kind == "user" }.map { ($0.name, $0) })
    }

    /// A container in its stack's network.
    static func spec(
        _ name: String = "shop_new", in stack: String = "shop", _ edit: (inout ServiceSpec) -> Void = { _ in }
    ) -> ServiceSpec {
        var spec = ServiceSpec {
            ($0.name, $0.labels, $0.replicated) = (name, .of(stack), ReplicatedMode { $0.replicas = 1 })
        }
        spec.task = TaskSpec {
            ($0.container, $0.program) = (
                ContainerSpec { $0.image = "app" }, ProgramSpec { $0.environment = ["WORD=hidden-words"] }
            )
            $0.networks = [NetworkAttachment { $0.network = stack.isEmpty ? "none" : "\(stack)_net" }]
        }
        edit(&spec)
        return spec
    }
}

extension StringMap {
    static func of(_ stack: String) -> StringMap { stack.isEmpty ? [:] : [StackLabel.namespace: stack] }
}

extension SecretReference {
    static func named(_ name: String) -> SecretReference {
        SecretReference { ($0.secretName, $0.target) = (name, FileTarget { $0.name = name }) }
    }
}

extension ConfigReference {
    static func named(_ name: String) -> ConfigReference {
        ConfigReference { ($0.configName, $0.target) = (name, FileTarget { $0.name = name }) }
    }
}

extension Mount {
    init(_ type: MountType, _ source: String, _ edit: (inout Mount) -> Void = { _ in }) {
        self.init { ($0.type, $0.source, $0.target) = (type, source, "/mnt") }
        edit(&self)
    }
}

extension Operation {
    private static var value: SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: "value"))) }

    static func secret(_ name: String, in stack: String = "", _ edit: (inout SecretSpec) -> Void = { _ in })
        -> Operation
    {
        var spec = SecretSpec { ($0.name, $0.labels) = (name, .of(stack)) }
        edit(&spec)
        return .putSecret(PutSecret { ($0.spec, $0.value) = (spec, spec.driver == nil ? value : nil) })
    }

    static func config(_ name: String, in stack: String = "", data: String = "hidden-words") -> Operation {
        .putConfig(
            PutConfig {
                ($0.spec, $0.data) = (ConfigSpec { ($0.name, $0.labels) = (name, .of(stack)) }, Bytes(utf8: data))
            })
    }

    static func network(_ name: String, in stack: String = "", _ edit: (inout NetworkSpec) -> Void = { _ in })
        -> Operation
    {
        var spec = NetworkSpec { ($0.name, $0.labels) = (name, .of(stack)) }
        edit(&spec)
        return .putNetwork(PutNetwork { $0.spec = spec })
    }

    static func service(_ spec: ServiceSpec) -> Operation { .putService(PutService { $0.spec = spec }) }
    static func update(_ spec: ServiceSpec) -> Operation {
        .replaceService(ReplaceService { ($0.reference, $0.spec) = (spec.name, spec) })
    }
    static func newValue(of name: String) -> Operation {
        .replaceSecret(ReplaceSecret { ($0.reference, $0.value) = (name, value) })
    }
    static func newData(of name: String) -> Operation {
        .replaceConfig(ReplaceConfig { ($0.reference, $0.data) = (name, [1]) })
    }
    static func scale(_ name: String) -> Operation {
        .replaceService(ReplaceService { ($0.reference, $0.replicas) = (name, 2) })
    }

    static func rotate(_ name: String, force: Bool = false) -> Operation {
        .replaceSecret(
            ReplaceSecret {
                ($0.reference, $0.change) = (name, VersionChange { ($0.rotate, $0.force) = (true, force) })
            })
    }
}
