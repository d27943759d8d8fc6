import Bytes
import Model
import Planning
import Store
import Wire

/// The cost of the planner alone: the time of its calls, with a store and observations as a leader has them.
struct PlannerRate {
    private static let nodes: UInt64 = 500
    private static let services: UInt64 = 100
    private static let replicas: UInt64 = 100
    private static let rounds = 200

    private var bare = BareStore(nodes: nodes)
    private var planner = Planner(generator: SplitMix(seed: 1))
    private var observed: [TaskID: TaskStatus] = [:]
    private var changedTasks: Set<TaskID> = []
    private var store: ReplicatedStore { bare.store }

    static func run() {
        Show.print("")
        Show.print("planner alone: \(services * replicas) tasks of \(services) services on \(nodes) nodes; time in the")
        Show.print("planner from a change until it has nothing more to do, in us; \(rounds) of each change")
        Show.print("")
        var rate = PlannerRate()
        var (time, batches) = (UInt64(0), 0)
        rate.settle(&time, &batches)
        let widths = [32, 8, 10, 10, 10]
        Show.row(["", "plans", "min", "p50", "p99"], widths)
        for change in Change.allCases {
            var sample = Sample()
            var plans = 0
            for round in 0..<rounds {
                rate.make(change, round)
                var time: UInt64 = 0
                rate.settle(&time, &plans)
                sample.add(time)
            }
            Show.row(
                [change.rawValue, "\(plans / rounds)"]
                    + [0, 0.5, 0.99].map { Show.microseconds(Double(sample.quantile($0))) }, widths)
        }
        Show.print("")
        Show.print(
            "all \(services * replicas) tasks created and placed: \(Show.milliseconds(time)) ms in \(batches) plans, "
                + "\(Show.microseconds(Double(time) / Double(services * replicas))) us a task")
    }

    /// A change to a cluster that is at rest.
    private enum Change: String, CaseIterable {
        case nothing
        case report = "a task reports its state"
        case failure = "a task fails and is followed"
        case scaling = "a service is scaled by one"
        case label = "a node gets a label"
        case loss = "a node is lost, and back"
    }

    private init() {
        for number in 1...Self.services {
            let program = ProgramSpec { $0.command = ["/bin/sleep", "1000000"] }
            let restart = RestartPolicy { $0.delayMilliseconds = 0 }
            let task = TaskSpec {
                $0.program = program
                $0.restart = restart
            }
            let mode = ReplicatedMode { $0.replicas = Self.replicas }
            let create = CreateService {
                $0.id = ServiceID(high: number, low: 1)
                $0.spec = ServiceSpec("service-\(number)", mode, task)
            }
            bare.apply(.createService(create))
        }
    }

    // MARK: - Changes

    private mutating func make(_ change: Change, _ round: Int) {
        bare.now = Timestamp(rawValue: bare.now.rawValue + 1_000_000_000)
        let node = UInt64(round) % Self.nodes + 1
        let service = ServiceID(high: UInt64(round) % Self.services + 1, low: 1)
        switch change {
        case .nothing: break
        case .report: changedTasks = [store.tasks(of: service)[round % 100].id]
        case .failure:
            guard let task = store.tasks(of: service).first(where: { !$0.hasEnded }) else { return }
            let failed = TaskChange {
                $0.id = task.id
                $0.status = bare.status(.failed)
                $0.status?.started = bare.now
            }
            let command = ChangeTasks { $0.changes = [failed] }
            observed[task.id] = nil
            changedTasks = [task.id]
            bare.apply(.changeTasks(command))
        case .scaling:
            var scale = UpdateService()
            scale.id = service
            scale.spec = store.service(service)?.spec
            scale.spec?.replicated?.replicas += 1
            bare.apply(.updateService(scale))
        case .label:
            var update = UpdateNode()
            update.id = NodeID(high: node, low: 0)
            update.spec = store.node(update.id)?.spec ?? NodeSpec()
            update.spec?.labels["round"] = "\(round)"
            bare.apply(.updateNode(update))
        case .loss:
            bare.observe(node, .down)
            for task in store.tasks(on: NodeID(high: node, low: 0)) where observed.removeValue(forKey: task.id) != nil {
                changedTasks.insert(task.id)
            }
        }
    }

    // MARK: - Planning

    /// Plans and applies until nothing is left to do, adding the planner's time to `time` and its calls to `plans`.
    /// Then every assigned task runs, and lost nodes are back.
    private mutating func settle(_ time: inout UInt64, _ plans: inout Int) {
        while true {
            let begin = Clock.nanoseconds
            let plan = planner.plan(store, observed: observed, changedTasks: changedTasks, at: bare.now)
            time += Clock.nanoseconds - begin
            plans += 1
            changedTasks = []
            guard !plan.isEmpty else { if plan.isPartial { continue } else { break } }
            let command = ChangeTasks {
                $0.changes = plan.changes
                $0.updates = plan.updates
            }
            bare.apply(.changeTasks(command))
        }
        for node in store.allNodes where node.status?.state == .down { bare.observe(node.id.high, .ready) }
        for task in store.allTasks where !task.hasEnded && observed[task.id] == nil {
            observed[task.id] = bare.status(.running)
        }
        _ = planner.plan(store, observed: observed, changedTasks: Set(observed.keys), at: bare.now)
    }
}
