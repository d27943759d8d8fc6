import Model
import Store
import Wire

/// Decides where tasks run: on the lowest-ranking node among those that suit a task.
///
/// The rank: a node on which the service failed often comes last; then the branch of the spread preferences with the
/// fewest tasks of the service; then the node with the fewest tasks of the service, the fewest in all, the lowest ID.
/// A task that was assigned is never moved.
struct Scheduler {
    private let view: PlanView
    private let loads: NodeLoads
    private let nodes: [Node]
    private lazy var nodeIndexes = Dictionary(uniqueKeysWithValues: zip(nodes.map(\.id), nodes.indices))
    /// The load of each node, by index in `nodes`, including the tasks placed so far.
    private var taken: [NodeLoads.Load]
    /// How many tasks were placed so far, by service and node.
    private var placed: [ServiceID: [NodeID: Int]] = [:]
    private var groups: [SchedulingGroup.Key: SchedulingGroup] = [:]

    init(_ view: PlanView, _ loads: NodeLoads) {
        self.view = view
        self.loads = loads
        nodes = view.store.allNodes
        taken = nodes.map { loads.load(of: $0.id) }
    }

    /// Assigns a waiting task, or records why no node takes it. A task that is not yet due only schedules a wake-up.
    mutating func placeTask(_ task: StoredTask, _ plan: inout Plan) {
        // A creation time in the future means that a clock was ahead, so the task's start time is meaningless.
        guard task.startAfter <= view.time || view.isAhead(task.meta?.created ?? .zero) else {
            return plan.wake(at: task.startAfter)
        }
        let key = SchedulingGroup.Key(task)
        // Taken out while it changes, so that it is not copied.
        var group =
            groups.removeValue(forKey: key)
            ?? SchedulingGroup(
                task, nodes, candidateRange(of: task), faulty(for: task), counts(of: task), in: view.store)
        switch group.chooseCandidate(task, nodes, taken) {
        case .success(let choice):
            group.countPlacement(choice)
            let node = group.node(choice)
            checkPlacement(of: task, on: node)
            taken[node].addTask(task)
            placed[task.serviceID, default: [:]][nodes[node].id, default: 0] += 1
            plan.editChange(task.id) { $0.nodeID = nodes[node].id }
        case .failure(let refusals):
            explainPending(refusals.fault, task, &plan)
        }
        groups[key] = group
    }

    /// Needed before tasks of an earlier spec are placed after those of a later one: a group counts only its own placements.
    mutating func forgetGroups() { groups = [:] }

    /// Holds a choice against the node itself, not against the group's cached view of it.
    private func checkPlacement(of task: StoredTask, on index: Int) {
        let node = nodes[index]
        precondition(node.status?.state == .ready, "P2: node \(node.id) is not ready for task \(task.id)")
        precondition(node.takesTasks, "P2: node \(node.id) takes no tasks")
        precondition(task.boundNode == .none || task.boundNode == node.id, "P2: task \(task.id) is another node's")
        precondition(taken[index].leavesRoom(for: task, on: node), "P2: node \(node.id) has no room for \(task.id)")
        precondition(taken[index].canOpen(task.hostPorts), "A2: node \(node.id) has a port of \(task.id) in use")
    }

    /// Whether no node takes a task, for the same reason that its status already gives.
    mutating func isStuck(_ task: StoredTask) -> Bool {
        var group = SchedulingGroup(task, nodes, candidateRange(of: task), [], counts(of: task), in: view.store)
        guard task.startAfter <= view.time, case .failure(let refusals) = group.chooseCandidate(task, nodes, taken)
        else {
            return false
        }
        return refusals.explanation.abridged == task.status?.error
    }

    /// The nodes to rank last for a task; empty if it has only one possible node.
    private func faulty(for task: StoredTask) -> Set<NodeID> {
        task.boundNode == .none && nodes.count > 1 ? FaultyNodes.findFaultyNodes(for: task, view) : []
    }

    /// The indices of the candidate nodes: a global service's task has only one.
    private mutating func candidateRange(of task: StoredTask) -> Range<Int> {
        guard task.boundNode != .none else { return nodes.indices }
        return nodeIndexes[task.boundNode].map { $0..<$0 + 1 } ?? 0..<0
    }

    /// The service's tasks per node, including those just placed for an earlier spec, whose tasks are placed first.
    private func counts(of task: StoredTask) -> [NodeID: Int] {
        guard task.boundNode == .none else { return [:] }
        return loads.counts(of: task.serviceID).merging(placed[task.serviceID] ?? [:], uniquingKeysWith: +)
    }

    private func explainPending(_ fault: Fault, _ task: StoredTask, _ plan: inout Plan) {
        guard task.status?.error != fault.text.abridged else { return }
        let status = TaskStatus {
            $0.state = .pending
            $0.since = task.status?.since ?? view.time
            $0.message = "pending task scheduling"
            $0.fault = fault
        }
        plan.editChange(task.id) { $0.status = status }
    }
}
