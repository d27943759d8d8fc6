import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Chooses a node for each task that has none, or records in the task's status why there is none.
///
/// A task must find its data, and a service should survive the loss of a node. So a task goes where its data is
/// (`DataAffinity`), and waits for the programs that it replaces. Otherwise the replicas are spread. Among the nodes
/// that suit the task, these rules decide in order:
///
/// 1. A node on which the service has often failed comes last.
/// 2. If the service is spread by a label, such as a zone, the zone with the fewest of its tasks wins.
/// 3. The node with the fewest of the service's tasks wins.
/// 4. Then a node with some of the task's data, then the one with the fewest tasks in all, then the lowest ID.
///
/// A task that has a node is never moved.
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
    private let leaving: LeavingTasks
    /// The slots for which the plan creates a task.
    private var renewed: [ServiceID: Set<UInt64>] = [:]
    private var slots: [ServiceID: ServiceSlots] = [:]
    /// The homes of volumes whose tasks were placed so far.
    private var claimed: [String: Node] = [:]
    private var faultyNodes: [SchedulingGroup.Key: Set<NodeID>] = [:]

    init(_ view: PlanView, _ loads: NodeLoads, _ leaving: LeavingTasks = LeavingTasks(), created: [StoredTask] = []) {
        self.leaving = leaving
        for task in created { renewed[task.serviceID, default: []].insert(task.slot) }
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
        let service = owner(of: task)
        if task.isStep, let fault = silentRun(before: task) {
            return explainPending(Obstacle(fault: fault), task, &plan)
        }
        if task.slot > 0, let last = slots(of: task).lastPlaced[task.slot],
            let fault = view.store.unseenWriter(last.value)
        {
            return explainPending(Obstacle(fault: fault), task, &plan)
        }
        var affinity = findAffinity(of: task, service)
        if case .unknown(let fault) = affinity.demand { return awaitReports(fault, task, &plan) }
        if service != nil, let node = provenNode(for: task) { affinity.preferNode(node) }
        var choice: Result<Int, Obstacle>?
        if let service, service.kind == .service, service.spec?.startsFirst == false {
            choice = followEarlierPrograms(task, service, affinity.demand, &plan)
        }
        switch choice ?? chooseNode(for: task, affinity) {
        case .success(let node):
            checkPlacement(of: task, on: node)
            countTask(task, on: node, 1, for: task)
            for volume in affinity.ownPlaces { claimed[volume] = nodes[node] }
            plan.editChange(task.id) { $0.nodeID = nodes[node].id }
        case .failure(let obstacle):
            explainPending(obstacle, task, &plan)
        }
    }

    /// The service by which a replica's data is found; `nil` for a global service's task. For a task of an earlier
    /// spec, the service is given that spec, so that the task's own constraints apply.
    private func owner(of task: StoredTask) -> Service? {
        guard task.slot > 0 else { return nil }
        var service = view.store.service(task.serviceID)
        if service?.hold == nil, let spec = task.spec, spec.placement != service?.spec?.task?.placement {
            service?.spec?.task = spec
        }
        return service
    }

    private mutating func findAffinity(of task: StoredTask, _ service: Service?) -> DataAffinity {
        var affinity = DataAffinity()
        if let service, task.spec?.program?.mounts.isEmpty == false || service.mayHaveKeptVolumes {
            affinity = DataAffinity(task, service, slots(of: task), claimed: claimed, in: view.store)
        }
        if task.spec?.program?.mounts.isEmpty == false, let owner = view.store.service(task.serviceID) {
            affinity.addCreatableSources(of: owner, in: view.store)
        }
        guard let service, task.spec?.container != nil else { return affinity }
        affinity.addUnnamedVolumes(of: service, in: view.store)
        // A predecessor that is still starting may be about to write to a volume that its node has not reported yet.
        if service.mayHaveKeptVolumes, let last = slots(of: task).lastPlaced[task.slot]?.value, last.isAlive,
            !view.runs(last)
        {
            affinity.preferNode(last.nodeID)
        }
        return affinity
    }

    /// The node that is known to be able to start a task that replaces another. Before the old task stopped, that node
    /// confirmed that it could start the new one (a *proof*), or it was running the same spec.
    private mutating func provenNode(for task: StoredTask) -> NodeID? {
        guard let last = slots(of: task).lastPlaced[task.slot]?.value else { return nil }
        let isOfOtherSpec = last.serviceRevision != task.serviceRevision
        if last.successorNode != .none {
            return isOfOtherSpec || !last.frozen.isEmpty ? last.successorNode : last.nodeID
        }
        let wasRestarted = last.state == .shutdown && view.store.versionChoice.isOutdated(last)
        return last.status?.nextRevision ?? .zero >= task.serviceRevision || wasRestarted ? last.nodeID : nil
    }

    /// Counts a task that comes to a node, or with a `change` of -1 one that leaves it.
    ///
    /// - Parameter next: a task of the spec that is being placed.
    private mutating func countTask(_ task: StoredTask, on node: Int, _ change: Int, for next: StoredTask) {
        let id = nodes[node].id
        if change > 0 { taken[node].addTask(task) } else { taken[node].removeTask(task) }
        placed[task.serviceID, default: [:]][id, default: 0] += change
        if task.slot > 0 { slots[task.serviceID]?.countTask(on: id, change) }
        groups[SchedulingGroup.Key(next)]?.countTask(on: node, change)
    }

    /// Why a task gets no node now.
    private struct Obstacle: Error {
        /// `nil`: it only waits for an earlier program to end.
        var fault: Fault?
        /// The reason in its status, if there is no fault.
        var reason = StatusReason.awaitsPredecessor
    }

    /// The reason why a migration must wait, if its earlier run may still go on, on a node that does not answer. A
    /// migration must not run twice at once, and only a person can tell that such a node has stopped it (M10).
    private func silentRun(before task: StoredTask) -> Fault? {
        let earlier = view.store.sharedTasks(of: task.serviceID).filter { $0.value.slot == task.slot }
        guard task.slot > 0, let node = earlier.compactMap({ view.store.silentNode(of: $0.value) }).first else {
            return nil
        }
        return Fault(
            .nodeSilent,
            text: "its earlier run may go on, on node \(node), which is silent; bring that back, or run it again "
                + "elsewhere: conclave node lost \(node)")
    }

    /// Lets a task wait for the nodes' reports about its data. Those usually come within a second, so the task's status
    /// mentions the wait only if it lasts longer.
    private func awaitReports(_ fault: Fault, _ task: StoredTask, _ plan: inout Plan) {
        let created = min(task.meta?.created ?? view.time, view.time)
        let end = created.adding(milliseconds: PlanLimits.reportMilliseconds)
        if view.time < end { plan.wake(at: end) } else { explainPending(Obstacle(fault: fault), task, &plan) }
    }

    /// Keeps a stop-first task from running beside a program that it replaces. The task waits, or goes to that
    /// program's node, whose agent starts it once the program has ended. `nil`: there is no such program.
    private mutating func followEarlierPrograms(
        _ task: StoredTask, _ service: Service, _ demand: VolumeFinder.Demand, _ plan: inout Plan
    ) -> Result<Int, Obstacle>? {
        if case .blocked = demand { return nil }
        if leaving.holdsBack(task, of: service, beside: counts(of: task).values.reduce(0, +)) {
            return .failure(Obstacle())
        }
        // A lost node that returns stops its orphans, but the leader has given them up and is not told when they end.
        let slots = slots(of: task)
        let stopping = (slots.orphans[task.slot] ?? []).compactMap { row in
            view.stopEnd(ofOrphan: row.value).map { (row.value, $0) }
        }
        guard let end = stopping.map(\.1).max() else { return nil }
        let orphan = stopping[0].0
        var mayFollow = stopping.count == 1 && orphan.id == slots.lastPlaced[task.slot]?.value.id
        if let home = demand.node { mayFollow = stopping.allSatisfy { $0.0.nodeID == home.id } }
        if mayFollow, case .success(let node) = tryNode(orphan.nodeID, for: task) { return .success(node) }
        plan.wake(at: end)
        return .failure(Obstacle())
    }

    /// Gives a task the node that its data demands, or else the best node that suits it.
    private mutating func chooseNode(for task: StoredTask, _ affinity: DataAffinity) -> Result<Int, Obstacle> {
        switch affinity.demand {
        case .blocked(let fault): return .failure(Obstacle(fault: fault))
        case .node(let home, let volume):
            let last = slots(of: task).lastPlaced[task.slot]?.value
            let isBeside = last.map { $0.isActive && $0.desired == .running && $0.nodeID == home.id } == true
            let result = tryNode(home.id, for: task)
            guard case .failure(let refusals) = result else { return result.mapError { _ in Obstacle() } }
            if lacksRoomBeside(task, on: home, refusals), getsKeptVolume(task) {
                return .failure(Obstacle(reason: .awaitsVolume))
            }
            let fault = VolumeFinder.refusal(
                by: home, of: volume, refusals.fault.reason, refusals.reasons, isBeside: isBeside)
            return .failure(Obstacle(fault: fault))
        case .keptVolume(let volume, let home):
            let result = tryNode(home.id, for: task)
            guard case .failure(let refusals) = result else { return result.mapError { _ in Obstacle() } }
            guard lacksRoomBeside(task, on: home, refusals) else {
                let why = "can't take the task (\(refusals.reasons)); fix that"
                return .failure(Obstacle(fault: KeptVolumes.refusal(of: volume, refusals.fault.reason, why)))
            }
            // If the volume has only its image's files, the task gets a new one anyway, and may start first elsewhere.
            if volume.isHandedOn || !volume.isInUse { return .failure(Obstacle(reason: .awaitsVolume)) }
        case .none, .unknown: break
        }
        return chooseFreely(for: task, affinity).mapError { Obstacle(fault: $0.fault) }
    }

    /// Chooses among all nodes: the first preferred node that takes the task, or else the one that ranks best.
    private mutating func chooseFreely(for task: StoredTask, _ affinity: DataAffinity, favourite: Int? = nil)
        -> Result<Int, Refusals>
    {
        for node in affinity.preferred where !faulty(for: task).contains(node) {
            if case .success(let index) = tryNode(node, for: task) { return .success(index) }
        }
        let key = SchedulingGroup.Key(task)
        // Taken out while it changes, so that it is not copied.
        var group = groups.removeValue(forKey: key) ?? makeGroup(for: task, candidateRange(of: task.boundNode))
        defer { groups[key] = group }
        let familiar = Set(affinity.familiar.compactMap { nodeIndexes[$0] })
        return group.chooseNode(task, nodes, taken, familiar: familiar, favourite: favourite)
    }

    /// Whether a node refuses a start-first task for want of room, while the task that it replaces is still there.
    private func lacksRoomBeside(_ task: StoredTask, on node: Node, _ refusals: Refusals) -> Bool {
        refusals.isForRoom
            && view.store.sharedTasks(of: task.serviceID).contains {
                $0.value.slot == task.slot && $0.value.nodeID == node.id && !$0.value.hasEnded
            }
    }

    private func getsKeptVolume(_ task: StoredTask) -> Bool {
        view.store.service(task.serviceID).flatMap { KeptVolumes(of: $0, in: view.store).handedOn(at: task.slot) }
            != nil
    }

    private mutating func tryNode(_ node: NodeID, for task: StoredTask) -> Result<Int, Refusals> {
        var group = makeGroup(for: task, candidateRange(of: node))
        return group.chooseNode(task, nodes, taken)
    }

    private mutating func makeGroup(for task: StoredTask, _ range: Range<Int>) -> SchedulingGroup {
        let staying = task.slot > 0 ? slots(of: task).staying : [:]
        return SchedulingGroup(task, nodes, range, faulty(for: task), counts(of: task), staying, in: view.store)
    }

    private mutating func slots(of task: StoredTask) -> ServiceSlots {
        let known =
            slots[task.serviceID]
            ?? ServiceSlots(of: task.serviceID, renewed: renewed[task.serviceID] ?? [], in: view.store)
        slots[task.serviceID] = known
        return known
    }

    /// Drops the cached groups. Call it before placing tasks of an earlier spec after those of a later one, since a
    /// group counts only the tasks that it has placed itself.
    mutating func forgetGroups() { groups = [:] }

    /// Checks a placement against the node itself, not against the group's cached view of it.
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
        var group = SchedulingGroup(
            task, nodes, candidateRange(of: task.boundNode), [], counts(of: task), [:], in: view.store)
        guard task.startAfter <= view.time, case .failure(let refusals) = group.chooseNode(task, nodes, taken)
        else {
            return false
        }
        return refusals.explanation.abridged == task.status?.error
    }

    /// The nodes to rank last for a task; empty if it has only one possible node.
    private mutating func faulty(for task: StoredTask) -> Set<NodeID> {
        guard task.boundNode == .none, nodes.count > 1 else { return [] }
        let key = SchedulingGroup.Key(task)
        let known = faultyNodes[key] ?? FaultyNodes.findFaultyNodes(for: task, view)
        faultyNodes[key] = known
        return known
    }

    /// The index of one node, or without one the indices of all.
    private mutating func candidateRange(of node: NodeID) -> Range<Int> {
        guard node != .none else { return nodes.indices }
        return nodeIndexes[node].map { $0..<$0 + 1 } ?? 0..<0
    }

    /// The service's tasks per node, including those just placed for an earlier spec, whose tasks are placed first.
    private func counts(of task: StoredTask) -> [NodeID: Int] {
        guard task.boundNode == .none else { return [:] }
        return loads.counts(of: task.serviceID).merging(placed[task.serviceID] ?? [:], uniquingKeysWith: +)
    }

    private func explainPending(_ obstacle: Obstacle, _ task: StoredTask, _ plan: inout Plan) {
        let fault = obstacle.fault
        let message = fault == nil ? obstacle.reason.message : "pending task scheduling"
        guard task.status?.error != fault?.text.abridged ?? "" || task.status?.message != message else { return }
        let status = TaskStatus {
            $0.state = .pending
            $0.since = task.status?.since ?? view.time
            $0.message = message
            if fault == nil { $0.reason = obstacle.reason }
            $0.fault = fault
        }
        plan.editChange(task.id) { $0.status = status }
    }
}

// MARK: - Successors that do not exist yet

extension Scheduler {
    /// The node that `successor` would get if `old` were gone. Later choices count it as being there.
    ///
    /// - Parameter preferred: tried in order, after the nodes with the task's data.
    mutating func reserveNode(for successor: StoredTask, after old: StoredTask, preferring preferred: [NodeID])
        -> Result<Node, Refusals>
    {
        guard let own = nodeIndexes[old.nodeID] else { return .failure(Refusals()) }
        _ = slots(of: old)
        countTask(old, on: own, -1, for: successor)
        var affinity = findAffinity(of: successor, owner(of: successor))
        for node in preferred { affinity.preferNode(node) }
        if successor.spec?.plainPaths.isEmpty == false { affinity.addMountedFolders(on: old.nodeID) }
        let bound = successor.boundNode == .none ? affinity.demand.node?.id : successor.boundNode
        let choice = bound.map { tryNode($0, for: successor) } ?? chooseFreely(for: successor, affinity, favourite: own)
        switch choice {
        case .success(let node): countTask(successor, on: node, 1, for: successor)
        case .failure: countTask(old, on: own, 1, for: successor)
        }
        return choice.map { nodes[$0] }
    }

    /// Counts the successor of a task that is stopping, which gets its node only when that task has ended.
    mutating func expectSuccessor(of old: StoredTask) {
        _ = slots(of: old)
        slots[old.serviceID]?.countTask(on: old.successorNode == .none ? old.nodeID : old.successorNode, 1)
    }
}
