import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Dispatching
@testable import Queries
@testable import Store

/// A dispatcher over a store that is changed by hand, and the clock.
struct Bench {
    /// Changed by hand, object by object: the effects of commands are covered by the store's tests.
    var store = ReplicatedStore()
    let context = ApplyContext(index: Index(1), time: Timestamp(seconds: 1))
    var dispatcher: Dispatcher
    var now = Moment(milliseconds: 0)
    var time = Timestamp(seconds: 1)
    let one = NodeID(high: 1, low: 1)
    let two = NodeID(high: 1, low: 2)
    let secret = SecretID(high: 2, low: 1)

    init(ready: Bool = false) {
        for id in [one, two] {
            var node = Node()
            node.id = id
            var status = NodeStatus()
            status.state = ready ? .ready : .unspecified
            node.status = status
            store.transact(context) { $0.put(node, spec: true) }
        }
        var secret = Secret()
        secret.id = self.secret
        var version = StoredVersion()
        version.number = 1
        version.sealed = [9, 9]
        secret.versions = [version]
        store.transact(context) { $0.put(secret, spec: true) }
        dispatcher = Dispatcher(lease: .seconds(3), store: store, at: now, generator: SplitMix(seed: 3))
    }

    /// The dispatcher of a new leader.
    func another() -> Dispatcher {
        Dispatcher(lease: .seconds(3), store: store, at: now, generator: SplitMix(seed: 4))
    }

    mutating func addTask(
        _ number: UInt64, on node: NodeID, of service: ServiceID = .none, uses: Bool = true, configs: [ConfigID] = []
    ) -> TaskID {
        var task = StoredTask()
        task.id = TaskID(high: 3, low: number)
        (task.nodeID, task.serviceID) = (node, service)
        task.desired = .running
        var program = ProgramSpec()
        if uses {
            var reference = SecretReference()
            reference.secretID = secret
            program.secrets = [reference]
        }
        program.configs = configs.map { id in
            var reference = ConfigReference()
            reference.configID = id
            return reference
        }
        var spec = TaskSpec()
        spec.program = program
        task.spec = spec
        store.transact(context) { $0.put(task) }
        return task.id
    }

    mutating func change(_ task: TaskID, _ edit: (inout StoredTask) -> Void) {
        guard var changed = store.task(task) else { preconditionFailure("no such task") }
        edit(&changed)
        store.transact(context) { $0.put(changed) }
    }

    mutating func makeManager(_ node: NodeID) {
        guard var row = store.node(node) else { preconditionFailure("no such node") }
        row.role = .manager
        row.member = MemberID(1)
        row.address = "192.0.2.1:7377"
        store.index = store.index.next
        store.transact(context) { $0.put(row, spec: true) }
    }

    mutating func demote(_ node: NodeID) {
        guard var row = store.node(node) else { preconditionFailure("no such node") }
        (row.role, row.roleSince) = (.worker, Index(1))
        store.transact(context) { $0.put(row, spec: true) }
    }

    mutating func copyNode(_ node: NodeID, as id: NodeID) {
        guard var row = store.node(node) else { preconditionFailure("no such node") }
        row.id = id
        store.transact(context) { $0.put(row, spec: true) }
    }

    /// Applies a node's state, as the commit of its correction would.
    mutating func mark(_ node: NodeID, _ state: NodeState) {
        guard var row = store.node(node) else { preconditionFailure("no such node") }
        row.status?.state = state
        store.transact(context) { $0.put(row, spec: false) }
    }

    mutating func addConfig() -> ConfigID {
        var config = Config()
        config.id = ConfigID(high: 4, low: 1)
        config.versions = [StoredVersion { ($0.number, $0.data) = (1, [7]) }]
        store.transact(context) { $0.put(config) }
        return config.id
    }

    mutating func end(_ task: TaskID, _ state: TaskState = .complete) {
        change(task) { task in
            task.status = TaskStatus()
            task.status?.state = state
        }
    }

    mutating func remove(_ task: TaskID) { store.transact(context) { tx in tx.remove(StoredTask { $0.id = task }) } }

    mutating func describe(_ node: NodeID, memoryBytes: UInt64, runners: [String] = []) {
        guard var row = store.node(node) else { preconditionFailure("no such node") }
        row.description = NodeDescription()
        row.description?.memoryBytes = memoryBytes
        row.description?.runners = runners
        store.transact(context) { $0.put(row, spec: false) }
    }

    /// Adds a second version of the secret.
    mutating func updateSecret(bytes: Int = 1) {
        guard var changed = store.secret(secret) else { preconditionFailure("no secret") }
        var version = StoredVersion()
        version.number = 2
        version.sealed = Bytes([UInt8](repeating: 9, count: bytes))
        changed.versions.append(version)
        store.transact(context) { $0.put(changed, spec: false) }
    }

    mutating func step(_ event: Dispatcher.Event) -> [Dispatcher.Effect] {
        dispatcher.step(event, store: store, at: now, time: time)
    }

    /// The observation that a leader would commit for `node`; `nil`: its row agrees with its presence.
    func correction(of node: NodeID) -> NodeObservation? {
        store.node(node).flatMap { NodeObservation(correcting: $0, to: dispatcher.presence(of: node), at: time) }
    }

    /// Wakes the dispatcher, and returns the nodes that it announces as absent.
    mutating func expireLeases() -> [NodeID] {
        let announced = step(.wake).changedPresences
        #expect(announced.allSatisfy { dispatcher.presence(of: $0) == .absent })
        return announced
    }

    /// Skips the rest period that follows a turn with many new tasks, and returns the dispatcher's effects.
    mutating func rest() -> [Dispatcher.Effect] {
        [Duration.milliseconds(1), Pacing.rest].flatMap { pause in
            now = now + pause
            return step(.wake)
        }
    }

    /// Registers `node` on `channel` and returns its session and the effects.
    mutating func register(
        _ node: NodeID, _ channel: UInt64, _ tasks: [TaskReport] = []
    ) -> (SessionID, [Dispatcher.Effect]) {
        var register = Register()
        register.tasks = tasks
        register.sealKey = Bytes([UInt8](repeating: 1, count: 32))
        let effects = step(.registered(node, channel, from: "127.0.0.1:1", register))
        for case .send(_, .registered(let answer)) in effects { return (answer.session, effects) }
        return (.none, effects)
    }

    /// A node's report of one task.
    static func report(
        _ task: TaskID, _ state: TaskState, session: SessionID, number: UInt64 = 1, since: UInt64 = 0
    ) -> ReportTasks {
        var status = TaskStatus()
        status.state = state
        status.since = Timestamp(seconds: since)
        var one = TaskReport()
        one.taskID = task
        one.status = status
        var report = ReportTasks()
        report.session = session
        report.number = number
        report.tasks = [one]
        return report
    }

    /// Answers a request to seal as the driver would.
    mutating func seal(_ effects: [Dispatcher.Effect]) -> [Dispatcher.Effect] {
        for case .seal(let node, let session, let requests) in effects {
            let values = requests.map { request in
                var value = AssignedValue()
                value.taskID = request.task
                value.secretID = request.secret
                value.version = request.version
                value.sealed = request.envelope
                return value
            }
            return step(.sealed(node, session, values))
        }
        return []
    }
}

extension [Dispatcher.Effect] {
    /// Whether the agent is sent back to register.
    var refuseSession: Bool { contains { if case .send(_, .unregistered) = $0 { true } else { false } } }
    var replan: Bool { contains { if case .replan = $0 { true } else { false } } }
    func close(_ channel: ChannelID) -> Bool {
        contains { if case .close(channel, _) = $0 { true } else { false } }
    }
    var assignments: [Assignment] {
        compactMap { if case .send(_, .assignment(let assignment)) = $0 { assignment } else { nil } }
    }
    var changedPresences: [NodeID] {
        flatMap { effect -> [NodeID] in if case .presenceChanged(let nodes) = effect { nodes } else { [] } }
    }
    var commits: [TaskChange] {
        flatMap { effect -> [TaskChange] in if case .commit(_, _, _, let changes) = effect { changes } else { [] } }
    }
    var sealRequests: [Dispatcher.SealRequest] {
        flatMap { effect -> [Dispatcher.SealRequest] in
            if case .seal(_, _, let requests) = effect { requests } else { [] }
        }
    }
}

extension Assignment {
    /// The kinds of the changes, without the list of places that ends every session's first assignment.
    var kinds: [String] {
        changes.compactMap { change -> String? in
            switch change.thing {
            case .task: "task"
            case .removedTask: "removedTask"
            case .value: "value"
            case .removedValue: "removedValue"
            case .config: "config"
            case .removedConfig: "removedConfig"
            case .versions: "versions"
            case .networkRow: "networkRow"
            case .grantRefusals: "grantRefusals"
            case .withdrawal: "withdrawal"
            case .nextImage: "nextImage"
            case .watchedPlaces, .loginSearch: nil
            case nil: "nothing"
            }
        }
    }
}
