import Model

/// Tells the scheduler how full each node is: its tasks, their files, their reserved processors and memory, and their
/// host ports.
///
/// Adding these up for every plan would read every task of the cluster. So the planner keeps the sums, and corrects
/// them whenever one task changes. A task counts from when it gets a node until it has ended.
struct NodeLoads: Sendable {
    struct Load: Equatable, Sendable {
        var tasks = 0
        var files = 0
        var cpuNano: UInt64 = 0
        var memoryBytes: UInt64 = 0
        /// By `PortConfig.indexKey`.
        var hostPorts: [UInt32: [PortConfig]] = [:]

        /// Whether the node has enough free resources for the task's reservations.
        func leavesRoom(for task: StoredTask, on node: Node) -> Bool {
            guard let wanted = task.spec?.reservations else { return true }
            func fits(_ wanted: UInt64, _ taken: UInt64, _ all: UInt64) -> Bool {
                let free = all - min(taken, all)
                return wanted <= free
            }
            return fits(wanted.cpuNano, cpuNano, node.description?.cpuNano ?? 0)
                && fits(wanted.memoryBytes, memoryBytes, node.description?.memoryBytes ?? 0)
        }

        /// Whether the node's agent can hold another task with this many files.
        func canHold(files more: Int) -> Bool { tasks < PlanLimits.nodeTasks && files + more <= PlanLimits.nodeFiles }

        func canOpen(_ ports: [PortConfig]) -> Bool {
            !ports.contains { hostPorts[$0.indexKey]?.contains(where: $0.collides) == true }
        }

        mutating func countPorts(_ ports: [PortConfig], _ sign: Int) {
            for port in ports {
                var open = hostPorts[port.indexKey] ?? []
                if sign > 0 {
                    open.append(port)
                } else if let index = open.firstIndex(of: port) {
                    open.remove(at: index)
                }
                hostPorts[port.indexKey] = open.isEmpty ? nil : open
            }
        }

        mutating func removeTask(_ task: StoredTask) {
            countPorts(task.hostPorts, -1)
            tasks -= 1
            files -= task.spec?.fileCount ?? 0
            cpuNano -= min(cpuNano, task.spec?.reservations?.cpuNano ?? 0)
            memoryBytes -= min(memoryBytes, task.spec?.reservations?.memoryBytes ?? 0)
        }

        mutating func addTask(_ task: StoredTask) {
            countPorts(task.hostPorts, 1)
            tasks += 1
            files += task.spec?.fileCount ?? 0
            cpuNano &+= task.spec?.reservations?.cpuNano ?? 0
            memoryBytes &+= task.spec?.reservations?.memoryBytes ?? 0
        }
    }

    /// What one task has added to its node's load, so that the same can be taken away again.
    private struct Share: Sendable {
        var node: NodeID
        var service: ServiceID
        var files: Int
        var cpuNano: UInt64
        var memoryBytes: UInt64
        var hostPorts: [PortConfig]
    }

    private var loads: [NodeID: Load] = [:]
    private var ofService: [ServiceID: [NodeID: Int]] = [:]
    private var shares: [TaskID: Share] = [:]

    func load(of node: NodeID) -> Load { loads[node] ?? Load() }

    /// How many tasks of the service each node has.
    func counts(of service: ServiceID) -> [NodeID: Int] { ofService[service] ?? [:] }

    /// Records a task's current state; `nil`: the task was removed.
    mutating func recordTask(_ id: TaskID, _ task: StoredTask?) {
        if let old = shares.removeValue(forKey: id) { applyShare(old, -1) }
        guard let task, task.nodeID != .none, !task.hasEnded else { return }
        let share = Share(
            node: task.nodeID, service: task.serviceID, files: task.spec?.fileCount ?? 0,
            cpuNano: task.spec?.reservations?.cpuNano ?? 0,
            memoryBytes: task.spec?.reservations?.memoryBytes ?? 0, hostPorts: task.hostPorts)
        shares[id] = share
        applyShare(share, 1)
    }

    private mutating func applyShare(_ share: Share, _ sign: Int) {
        var load = loads[share.node] ?? Load()
        load.tasks += sign
        load.countPorts(share.hostPorts, sign)
        load.files += sign * share.files
        load.cpuNano = sign > 0 ? load.cpuNano &+ share.cpuNano : load.cpuNano &- share.cpuNano
        load.memoryBytes =
            sign > 0 ? load.memoryBytes &+ share.memoryBytes : load.memoryBytes &- share.memoryBytes
        loads[share.node] = load.tasks == 0 ? nil : load
        let count = (ofService[share.service]?[share.node] ?? 0) + sign
        ofService[share.service, default: [:]][share.node] = count == 0 ? nil : count
        if ofService[share.service]?.isEmpty == true { ofService[share.service] = nil }
    }
}

extension StoredTask {
    /// The ports that the task takes on its node alone; before it has a node, those whose numbers its spec names.
    var hostPorts: [PortConfig] {
        (ports.isEmpty ? spec?.ports ?? [] : ports).filter { $0.isHostMode && $0.published != 0 }
    }
}
