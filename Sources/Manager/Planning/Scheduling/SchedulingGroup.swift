import Meanings
import Model
import Queries
import SharedRules
import Store

/// Filters and ranks the nodes for all waiting tasks of one spec.
///
/// If a service is scaled to a thousand replicas, checking every node's constraints and networks for each task would be
/// slow. So a group finds the suitable nodes once in a plan. For each task it then only checks which of them still have
/// room, and takes the one that spreads the service best.
struct SchedulingGroup {
    struct Key: Hashable {
        var service: ServiceID
        var revision: Revision
        /// Set for a global service, whose tasks each have a node of their own.
        var node: NodeID

        init(_ task: StoredTask) {
            service = task.serviceID
            revision = task.serviceRevision
            node = task.boundNode
        }
    }

    private struct Candidate {
        /// An index into the scheduler's list of nodes.
        var node: Int
        var isFaulty: Bool
        /// The tasks of the service that have not ended, and those of them that stay.
        var ofService: Int
        var staying: Int
        /// Indices into `branchCounts`, one per level of the spread preferences.
        var branches: [Int]
    }

    private var candidates: [Candidate] = []
    /// Why the other nodes are not candidates.
    private var refused = Refusals()
    /// Why no node takes another task. Cached, since room only shrinks while tasks are placed.
    private var exhausted: Refusals?
    /// The service's tasks in each *branch*, which is a set of nodes with the same values of the spread labels, such as
    /// one zone.
    private var branchCounts: [Int] = []

    /// - Parameters:
    ///   - indexes: the indices of the nodes to consider.
    ///   - counts: how many of the service's tasks each node has.
    ///   - staying: how many of those count for the spread.
    init(
        _ task: StoredTask, _ nodes: [Node], _ indexes: Range<Int>, _ faulty: Set<NodeID>, _ counts: [NodeID: Int],
        _ staying: [NodeID: Int], in store: ReplicatedStore
    ) {
        let networks = task.spec.map(store.networkReach.networks(of:)) ?? []
        refused.runner = task.spec?.runner ?? ""
        let constraints = task.spec?.constraints ?? []
        let labels = (task.spec?.placement?.spread ?? []).compactMap { try? SpreadLabel($0) }
        let level = task.spec.nodeLevel
        let addresses = store.addressRules
        let owner = task.spec?.program?.mounts.isEmpty == false ? store.service(task.serviceID) : nil
        let shares = owner.map { VolumeFinder(store, for: $0).requiredShares(of: task.spec) } ?? []
        var branches: [[String]: Int] = [:]
        for index in indexes {
            let node = nodes[index]
            if let reason = Self.refusal(task, node, constraints) {
                refused.countRefusal(reason)
                continue
            }
            guard node.description?.level ?? 0 >= level else {
                refused.countRefusal(.release)
                continue
            }
            if let obstacle = addresses.obstacle(to: networks, on: node) {
                refused.obstacles[obstacle, default: 0] += 1
                continue
            }
            if let fault = node.fault(hindering: task.spec) {
                refused.countFault(fault)
                continue
            }
            guard shares.allSatisfy(node.hasShare) else {
                refused.countRefusal(.share)
                continue
            }
            let ofService = counts[node.id] ?? 0
            let staying = staying[node.id] ?? 0
            var path: [String] = []
            let own = labels.map { label in
                // Nodes without the label are a branch of their own.
                path.append(label.value(node))
                let branch = branches[path] ?? branchCounts.count
                if branch == branchCounts.count { branchCounts.append(0) }
                branches[path] = branch
                branchCounts[branch] += staying
                return branch
            }
            candidates.append(
                Candidate(
                    node: index, isFaulty: faulty.contains(node.id), ofService: ofService, staying: staying,
                    branches: own))
        }
    }

    private static func refusal(_ task: StoredTask, _ node: Node, _ constraints: [Constraint]) -> Refusals.Reason? {
        guard node.takesTasks else { return .unavailable }
        guard let spec = task.spec, node.hasRunner(for: spec) || node.fault(hindering: spec)?.reason == .engineFailed
        else { return .runner }
        return constraints.allSatisfy { $0.matches(node) } ? nil : .constraints
    }

    // MARK: - Choosing

    /// The index of the lowest-ranking node that has room for the task.
    ///
    /// - Parameters:
    ///   - familiar: the indices of nodes that have some of the task's data.
    ///   - favourite: the index of the node that wins a tie.
    mutating func chooseNode(
        _ task: StoredTask, _ nodes: [Node], _ taken: [NodeLoads.Load], familiar: Set<Int> = [], favourite: Int? = nil
    ) -> Result<Int, Refusals> {
        if let exhausted { return .failure(exhausted) }
        let maxReplicas = task.spec?.placement.map { Int(clamping: $0.maxReplicas) } ?? 0
        let files = task.spec?.fileCount ?? 0
        let hostPorts = task.hostPorts
        var refused = refused
        var best: Int?
        for (index, candidate) in candidates.enumerated() {
            guard taken[candidate.node].leavesRoom(for: task, on: nodes[candidate.node]) else {
                refused.countRefusal(.resources)
                continue
            }
            guard maxReplicas == 0 || candidate.ofService < maxReplicas else {
                refused.countRefusal(.maxReplicas)
                continue
            }
            guard taken[candidate.node].canHold(files: files) else {
                refused.countRefusal(.full)
                continue
            }
            guard taken[candidate.node].canOpen(hostPorts) else {
                refused.countRefusal(.hostPort)
                continue
            }
            let isBest = best.map { best in
                candidate.node == favourite
                    ? !isBefore(candidates[best], candidate, taken, familiar)
                    : isBefore(candidate, candidates[best], taken, familiar)
            }
            if isBest ?? true { best = index }
        }
        if let best { return .success(candidates[best].node) }
        exhausted = refused
        return .failure(refused)
    }

    /// Whether `left` is the better node, by the rules that `Scheduler` lists.
    private func isBefore(_ left: Candidate, _ right: Candidate, _ taken: [NodeLoads.Load], _ familiar: Set<Int>)
        -> Bool
    {
        if left.isFaulty != right.isFaulty { return right.isFaulty }
        for (own, other) in zip(left.branches, right.branches) where branchCounts[own] != branchCounts[other] {
            return branchCounts[own] < branchCounts[other]
        }
        if left.staying != right.staying { return left.staying < right.staying }
        if familiar.contains(left.node) != familiar.contains(right.node) { return familiar.contains(left.node) }
        return taken[left.node].tasks < taken[right.node].tasks
    }

    /// - Parameter change: 1 for a task that comes, -1 for one that leaves.
    mutating func countTask(on node: Int, _ change: Int) {
        if change < 0 { exhausted = nil }
        guard let choice = candidates.firstIndex(where: { $0.node == node }) else { return }
        candidates[choice].ofService += change
        candidates[choice].staying += change
        for branch in candidates[choice].branches { branchCounts[branch] += change }
    }
}
