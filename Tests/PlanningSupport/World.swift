import Applying
import Bytes
import Dispatching
import Model
import Queries
import Store
import Wire

@testable import Planning

/// A store, a planner and agents that start and stop what is assigned to them, in small steps of a made-up clock.
///
/// The first word of a program's command selects its `Behaviour`.
struct World {
    /// A task's behaviour once it is assigned.
    enum Behaviour: String {
        /// Starts, and runs until it is asked to stop.
        case runs
        /// Starts, and fails at once.
        case fails
        /// Starts, and ends with exit code 0 at once.
        case ends
        /// Can't be prepared.
        case rejected
        /// Never finishes preparing.
        case hangs
        /// Starts, and never passes its health check.
        case sick
        /// Runs, and does not stop.
        case stubborn
    }

    var store = ReplicatedStore()
    var planner: Planner
    var observed: [TaskID: TaskStatus] = [:]
    var ledger: [TaskID: [HeldVersion]] = [:]
    /// The version that the task of each slot reports to have opened last.
    var opened: [UInt64] = []
    var demands: [NodeID: GrantDemands] = [:]
    var changedTasks: Set<TaskID> = []
    var suspects = SuspectServices()
    var now = Timestamp(seconds: 1000)
    var generator: SplitMix
    /// The level that the next entries state; 0: the store's level applies.
    var entryLevel: UInt32 = 0
    /// Every program fails as soon as it runs.
    var fails = false
    /// Nodes on which every program fails.
    var failing: Set<NodeID> = []
    /// Nodes that are cut off: their programs keep running, but they send no reports.
    var silent: Set<NodeID> = []
    /// Nodes whose proofs of successors the test gives. The other nodes pass each proof at once.
    var scriptedProvers: Set<NodeID> = []
    /// The nodes that the planner is told are silent; `nil`: there never were any. It polls for their return.
    var overdue: Set<NodeID>?
    /// Nodes that have not reported their tasks to this leader yet, and when they will.
    private var unheard: [NodeID: Timestamp] = [:]
    /// Programs that really run, by node.
    var processes: [NodeID: Set<TaskID>] = [:]
    /// The maximum number of tasks of a position that ever had a node at the same time.
    var maxInOnePosition = 0
    /// The service's update states, in the order in which they were committed.
    var states: [UpdateState] = []
    /// Whether the planner broke a rule; see `World+Rules`.
    var isFaulty = false
    /// The latest time that the clock showed before it was set back.
    private(set) var latest = Timestamp.zero
    /// When the planner asked to be woken, and the index that it has seen.
    private(set) var wakeAt: Timestamp?
    private var seen = Index.zero
    private var steps = 0

    /// With this many tasks or more, the per-step checks are skipped.
    static let maxCheckedTasks = 200

    static func node(_ number: UInt64) -> NodeID { NodeID(high: number, low: 0) }
    static let service = ServiceID(high: 50, low: 50)

    /// - Parameter level: one below `FeatureLevel.previous` is for tests of how old entries apply. No leader plans there.
    init(seed: UInt64 = 1, nodes: UInt64, level: UInt32 = FeatureLevel.own) {
        generator = SplitMix(seed: seed)
        planner = Planner(generator: SplitMix(seed: seed &+ 1))
        var cluster = Cluster()
        cluster.id = ClusterID(high: 1, low: 1)
        var manager = Node()
        manager.id = Self.node(1)
        manager.name = "n1"
        manager.member = MemberID(1)
        var bootstrap = Bootstrap()
        bootstrap.cluster = cluster
        bootstrap.node = manager
        run(.bootstrap(bootstrap))
        for number in 2..<max(2, nodes + 1) { add(number) }
        for number in 1...nodes { set(number, .ready) }
        run(.raiseLevel(RaiseLevel { $0.level = level }))
    }

    /// Elects another leader, with a fresh planner.
    ///
    /// - Parameter silence: the milliseconds within which the nodes report their tasks to it, one after the other.
    mutating func elect(_ seed: UInt64, silence: UInt64 = 0) {
        (planner, suspects) = (Planner(generator: SplitMix(seed: seed)), SuspectServices())
        wakeAt = now
        guard silence > 0 else { return }
        var random = SplitMix(seed: seed)
        for node in store.allNodes { unheard[node.id] = now.adding(milliseconds: random.next() % silence) }
    }

    /// The statuses that the leader knows of tasks that have not ended.
    var reported: [TaskID: TaskStatus] {
        unheard.isEmpty ? observed : observed.filter { unheard[store.task($0.key)?.nodeID ?? .none] == nil }
    }

    func isHeard(_ node: NodeID) -> Bool { !silent.contains(node) && unheard[node] == nil }

    private mutating func register() {
        for (node, time) in unheard where time <= now {
            unheard[node] = nil
            changedTasks.formUnion(store.tasks(on: node).map(\.id))
        }
    }

    mutating func add(_ number: UInt64) {
        let node = Node {
            $0.id = Self.node(number)
            $0.name = "n\(number)"
            $0.role = .worker
            $0.key = Bytes([UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 32))
        }
        run(.addNode(AddNode { $0.node = node }))
    }

    @discardableResult
    mutating func run(_ command: Command) -> Outcome {
        let proposal = Proposal {
            $0.time = now
            $0.command = command
        }
        var entry = Entry(term: max(store.term, Term(1)), index: store.index.next, body: proposal.encoded())
        entry.minLevel = entryLevel
        do {
            let outcome = try store.apply(entry).outcome
            if store.allTasks.count < Self.maxCheckedTasks { store.checkInvariants() }
            if let state = store.service(Self.service)?.updateStatus?.state, state != states.last {
                states.append(state)
            }
            return outcome
        } catch { fatalError("\(error)") }
    }
}

// MARK: - Nodes

extension World {
    mutating func set(
        _ number: UInt64, _ state: NodeState, cpu: UInt64 = 0, memory: UInt64 = 0, runners: [String] = ["process"]
    ) {
        var observation = NodeObservation()
        observation.id = Self.node(number)
        observation.status = NodeStatus { $0.state = state }
        if state == .ready {
            observation.description = NodeDescription {
                $0.hostname = "n\(number)"
                $0.cpuNano = cpu
                $0.memoryBytes = memory
                $0.runners = runners
                $0.level = FeatureLevel.own
            }
        }
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        guard state == .down else {
            silent.remove(Self.node(number))
            return
        }
        silent.insert(Self.node(number))
        for task in store.tasks(on: Self.node(number)) where observed.removeValue(forKey: task.id) != nil {
            changedTasks.insert(task.id)
        }
    }

    mutating func set(_ number: UInt64, _ availability: Availability) {
        change(number) { $0.availability = availability }
    }

    mutating func label(_ number: UInt64, _ key: String, _ value: String?) {
        change(number) { $0.labels[key] = value }
    }

    private mutating func change(_ number: UInt64, _ edit: (inout NodeSpec) -> Void) {
        var update = UpdateNode()
        update.id = Self.node(number)
        var spec = store.node(update.id)?.spec ?? NodeSpec()
        edit(&spec)
        update.spec = spec
        run(.updateNode(update))
    }
}

// MARK: - Services

extension World {
    static func spec(
        replicas: UInt64 = 1, _ behaviour: Behaviour = .runs, force: UInt64 = 0, constraints: [String] = [],
        update: UpdateConfig? = nil
    ) -> ServiceSpec {
        let program = ProgramSpec { $0.command = [behaviour.rawValue] }
        let placement = Placement { $0.constraints = constraints }
        let task = TaskSpec {
            $0.program = program
            $0.placement = placement
            $0.forceUpdate = force
        }
        let mode = ReplicatedMode { $0.replicas = replicas }
        return ServiceSpec {
            $0.name = "web"
            $0.replicated = mode
            $0.task = task
            $0.update = update
        }
    }

    static func global(_ behaviour: Behaviour = .runs, force: UInt64 = 0, constraints: [String] = []) -> ServiceSpec {
        var spec = spec(behaviour, force: force, constraints: constraints)
        spec.replicated = nil
        spec.global = GlobalMode()
        return spec
    }

    static func config(
        parallelism: UInt64 = 1, delay: UInt64 = 0, action: FailureAction = .pause, monitor: UInt64 = 5000,
        ratio: Double = 0, order: UpdateOrder = .stopFirst
    ) -> UpdateConfig {
        UpdateConfig {
            $0.parallelism = parallelism
            $0.delayMilliseconds = delay
            $0.failureAction = action
            $0.monitorMilliseconds = monitor
            $0.maxFailureRatio = ratio
            $0.order = order
        }
    }

    mutating func create(_ spec: ServiceSpec, id: ServiceID = service) {
        let command = CreateService {
            $0.id = id
            $0.spec = spec
        }
        let outcome = run(.createService(command))
        precondition(outcome.failure == nil, "\(outcome)")
    }

    mutating func update(_ spec: ServiceSpec) {
        let command = UpdateService {
            $0.id = Self.service
            $0.spec = spec
        }
        let outcome = run(.updateService(command))
        precondition(outcome.failure == nil, "\(outcome)")
    }

    mutating func rollBack() {
        let command = UpdateService {
            $0.id = Self.service
            $0.rollback = true
        }
        let outcome = run(.updateService(command))
        precondition(outcome.failure == nil, "\(outcome)")
    }

    var status: UpdateStatus? { store.service(Self.service)?.updateStatus }
    var spec: ServiceSpec { store.service(Self.service)?.spec ?? ServiceSpec() }
}

// MARK: - Time

extension World {
    /// Runs the planner until it has no more changes.
    mutating func plan() {
        for _ in 0..<100 {
            let plan = planner.plan(
                store, observed: reported, ledger: ledger, demands: demands, changedTasks: changedTasks,
                isSilent: (overdue ?? []).contains,
                at: now)
            if let rule = planner.brokenInvariant(store, observed: reported, ledger: ledger, at: now) { fault(rule) }
            for task in changedTasks.compactMap(store.task) { suspects.suspect(task.serviceID) }
            changedTasks = []
            (wakeAt, seen) = (plan.wakeAt, store.index)
            if let wakeAt, wakeAt <= now { fault("P3: the planner asks to be woken at once") }
            guard !plan.isEmpty else { if plan.isPartial || passProofs() { continue } else { return } }
            let earlier = self
            defer { check(since: earlier) }
            let before = store.index
            run(.changeTasks(plan.command))
            // Watchers are not told of homes and proofs.
            let isSilent = plan.changes.contains(where: \.recordsHomes) || plan.updates.contains(where: \.isProven)
            precondition(
                isSilent || store.changes(after: before)?.isEmpty == false,
                "a plan that changes nothing: \(plan.changes)")
        }
        fatalError("the planner does not come to rest")
    }

    /// Every agent advances each of its tasks by one step, or skips it at random.
    mutating func act() {
        var ended: [TaskChange] = []
        for task in store.allTasks where task.nodeID != .none && isHeard(task.nodeID) {
            guard !task.hasEnded else { continue }
            guard generator.next() % 3 != 0, let status = step(task) else { continue }
            let change = TaskChange {
                $0.id = task.id
                $0.status = status
            }
            ended.append(change)
        }
        // Programs whose tasks have ended in the store are stopped.
        for node in processes.keys where isHeard(node) {
            processes[node] = processes[node]?.filter { store.task($0)?.hasEnded == false }
        }
        guard !ended.isEmpty else { return }
        run(.changeTasks(ChangeTasks { $0.changes = ended }))
    }

    /// Advances a task by one state: a terminal status is returned, any earlier one is recorded as observed.
    private mutating func step(_ task: StoredTask) -> TaskStatus? {
        let behaviour = Behaviour(rawValue: task.spec?.program?.command.first ?? "") ?? .runs
        var status = TaskStatus()
        status.since = now
        let state = observed[task.id]?.state ?? .assigned
        if task.desired > .running {
            guard behaviour != .stubborn || state != .running else { return nil }
            return end(task, .shutdown, status)
        }
        switch (state, behaviour) {
        case (.assigned, _), (.accepted, _): status.state = .preparing
        case (.preparing, .rejected): return end(task, .rejected, status, "no such program")
        case (.preparing, .hangs): return nil
        case (.preparing, .sick): status.state = .starting
        case (.preparing, _): status.state = .running
        case (.running, .fails): return end(task, .failed, status, "exit code 1")
        case (.running, .ends): return end(task, .complete, status)
        case (.running, _) where fails || failing.contains(task.nodeID):
            return end(task, .failed, status, "exit code 1")
        default: return nil
        }
        if status.state == .running { processes[task.nodeID, default: []].insert(task.id) }
        observed[task.id] = status
        changedTasks.insert(task.id)
        return nil
    }

    private mutating func end(
        _ task: StoredTask, _ state: TaskState, _ status: TaskStatus, _ error: String = ""
    ) -> TaskStatus {
        var status = status
        status.state = state
        status.error = error
        if let seen = observed.removeValue(forKey: task.id) {
            if seen.state == .running { status.started = seen.since }
            status.imageDigest = seen.imageDigest
            status.imageFetched = seen.imageFetched
        }
        changedTasks.insert(task.id)
        processes[task.nodeID]?.remove(task.id)
        return status
    }

    /// Whether a leader would call the planner: something changed, or its wake-up is due.
    private var isPlanDue: Bool { store.index != seen || !changedTasks.isEmpty || wakeAt.map { $0 <= now } ?? false }

    mutating func setClock(_ time: Timestamp) {
        latest = max(latest, now)
        // A leader sleeps by the monotonic clock, and nodes register regardless of the wall clock.
        unheard = unheard.mapValues { min($0, time.adding(milliseconds: 5000)) }
        if let wake = wakeAt, time < now, wake > now {
            wakeAt = Timestamp(rawValue: time.rawValue + wake.rawValue - now.rawValue)
        }
        now = time
    }

    /// Advances the world by 100 ms.
    mutating func step() {
        now = Timestamp(rawValue: now.rawValue + 100_000_000)
        register()
        if isPlanDue { plan() }
        steps += 1
        if steps % 10 == 0, store.allTasks.count < Self.maxCheckedTasks { checkRest() }
        act()
        var positions: [String: Int] = [:]
        for task in store.allTasks where task.nodeID != .none && !task.hasEnded {
            positions["\(task.serviceID) \(task.slot) \(task.boundNode)", default: 0] += 1
        }
        maxInOnePosition = max(maxInOnePosition, positions.values.max() ?? 0)
    }

    mutating func settle(_ steps: Int = 60) { for _ in 0..<steps { step() } }

    /// Steps until a condition holds; `false`: it still does not after `steps`.
    mutating func settle(within steps: Int, until holds: (World) -> Bool) -> Bool {
        for _ in 0..<steps {
            if holds(self) { return true }
            step()
        }
        return holds(self)
    }

    var running: [StoredTask] {
        store.allTasks.filter { observed[$0.id]?.state == .running && $0.desired == .running && !$0.hasEnded }
    }

    /// Whether a fresh planner finds nothing to do either, so that the one that examines only changes has overlooked
    /// nothing.
    var isComplete: Bool {
        // As in `checkRest`.
        if now <= latest { return true }
        var fresh = Planner(generator: SplitMix(seed: 5))
        fresh.begun = planner.begun
        return fresh.plan(store, observed: reported, ledger: ledger, at: now).isEmpty
    }
}
