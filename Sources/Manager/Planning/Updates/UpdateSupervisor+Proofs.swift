import Model
import Queries
import Store
import Wire

// MARK: - Proving a successor before its predecessor stops
//
// An update with a mistyped image must not stop a task that works. So before a running task is stopped, a node is chosen for
// its successor, and is asked whether it could start it, for example by fetching the image. The node's answer is the *proof*.
// Until a proof has passed, the old task runs on, however long that takes and whatever the update's failure action is (M5).

extension UpdateSupervisor {
    /// How far the proof of a position's successor has come.
    enum ProofState {
        case passed
        case waiting
        /// The old task runs on.
        case failed(Fault)
    }

    /// Finds out whether a position's task may be stopped. Chooses a node for its successor if that is still needed.
    ///
    /// - Parameter isDue: whether it is the position's turn. Only then does its successor get a node.
    func proofState(of occupied: Occupied, among positions: [Occupied], isDue: Bool, _ decision: inout Decision)
        -> ProofState
    {
        guard let task = occupied.active.first(where: view.mayServe) else { return .passed }
        guard !suitsNoNode(task) else { return .failed(Self.leftRunning(task, for: "constraints that no node meets")) }
        let status = view.status(task)
        guard choosesNode(for: task) else { return answer(beside: task, status, isDue: isDue, &decision) }
        let hasNode = view.store.successorProofs.hasSuccessorNode(task, of: service)
        guard isDue || hasNode else { return .waiting }
        if spec.reservations != nil || spec.ports.contains(where: \.isHostMode) { decision.awaitsRoom = true }
        switch chooseNode(after: task, status, among: positions, &decision) {
        case .failure(let refusals): return awaitNode(beside: task, refusals, positions, &decision)
        case .success(let node):
            // A restart stays on its node, which needs no record.
            let staysPut = task.successorNode == .none && node == task.nodeID && isOfSpec(task)
            let isRecorded = hasNode && task.successorNode == node
            guard staysPut || isRecorded else {
                decision.successorNodes.append((task.id, node))
                return .waiting
            }
            return answer(beside: task, status, isDue: staysPut, &decision)
        }
    }

    /// Reads a node's answer about a task's successor from the task's status. If no proof is needed, it counts as
    /// passed.
    ///
    /// - Parameter isDue: whether to record the node as the successor's, if it can be asked only after that.
    private func answer(beside task: StoredTask, _ status: TaskStatus, isDue: Bool, _ decision: inout Decision)
        -> ProofState
    {
        guard let proof = view.store.successorProofs.successorProof(for: task, status) else { return .passed }
        guard status.nextRevision < proof.question.revision else {
            return status.nextError.isEmpty ? .passed : .failed(failure(of: proof, beside: task, status))
        }
        if isDue, proof.needsAssignment, task.successorNode != proof.node.id {
            decision.successorNodes.append((task.id, proof.node.id))
        }
        return .waiting
    }

    private func changeTime(of task: StoredTask) -> Timestamp {
        let changed = view.store.successorProofs.successorChanged(of: task)
        return view.isAhead(changed) ? view.begun : max(changed, view.begun)
    }

    @inline(never)
    private func failure(of proof: SuccessorProof, beside task: StoredTask, _ status: TaskStatus) -> Fault {
        let what = status.nextIsNoPull ? "a failed check" : "a failed pull"
        let link = proof.node.id == task.nodeID ? "where" : "so"
        let node = view.store.shownName(proof.node)
        return Fault(text: "\(what) on node \(node), \(link) task \(task.name) was left running: \(status.nextError)")
    }

    private static func leftRunning(_ task: StoredTask, for reason: String) -> Fault {
        Fault(text: "\(reason), so task \(task.name) was left running")
    }

    /// Whether the new constraints exclude every node, including those that are away.
    private func suitsNoNode(_ task: StoredTask) -> Bool {
        guard !startsFirst, task.slot > 0, task.spec?.placement?.constraints != spec.placement?.constraints else {
            return false
        }
        return !view.store.nodes.contains { _, node in spec.allows(node) }
    }

    // MARK: - The successor's node

    /// Whether the successor's node is chosen in advance. It is if the task must stop first.
    private func choosesNode(for task: StoredTask) -> Bool {
        !task.isStep && view.store.successorProofs.stopsBeforeSuccessor(task, of: service)
    }

    /// The node that the scheduler would choose if the task were gone, so that an update spreads the replicas again. If
    /// that node fails the proof, the task's own node comes next.
    private func chooseNode(
        after task: StoredTask, _ status: TaskStatus, among positions: [Occupied], _ decision: inout Decision
    ) -> Result<NodeID, Refusals> {
        var preferred = isOfSpec(task) ? [task.nodeID] : []
        if view.store.successorProofs.hasSuccessorNode(task, of: service) {
            let hasFailed = status.nextRevision >= task.successorAsked && !status.nextError.isEmpty
            preferred = hasFailed ? [task.nodeID, task.successorNode] : [task.successorNode, task.nodeID]
        }
        var scheduler = decision.scheduler.take() ?? makeScheduler(positions)
        defer { decision.scheduler = scheduler }
        return scheduler.reserveNode(for: successor(of: task), after: task, preferring: preferred).map(\.id)
    }

    private func makeScheduler(_ positions: [Occupied]) -> Scheduler {
        var scheduler = Scheduler(view, view.loads)
        for occupied in positions where occupied.active.isEmpty && occupied.position.slot > 0 {
            if let old = occupied.stopping.last { scheduler.expectSuccessor(of: old) }
        }
        return scheduler
    }

    private func successor(of task: StoredTask) -> StoredTask {
        var successor = StoredTask()
        successor.serviceID = service.id
        successor.serviceName = service.name
        successor.serviceRevision = revision
        successor.slot = task.slot
        successor.boundNode = task.boundNode
        successor.spec = spec
        return successor
    }

    /// Judges a successor for which no node was found. Other tasks may be about to make room, so it fails only after a
    /// while.
    private func awaitNode(
        beside task: StoredTask, _ refusals: Refusals, _ positions: [Occupied], _ decision: inout Decision
    ) -> ProofState {
        decision.awaitsRoom = true
        // A fault of a node says nothing about the spec, and is a problem of its own.
        guard !refusals.hasFaultyNode else { return .waiting }
        let next = successor(of: task)
        let mayFit = view.store.nodes.contains { _, node in NodeLoads.Load().leavesRoom(for: next, on: node) }
        let changes = positions.compactMap(\.tasks.last?.meta?.updated).filter { !view.isAhead($0) }
        let end = changes.reduce(changeTime(of: task), max).adding(milliseconds: PlanLimits.pendingMilliseconds)
        if mayFit, decision.batches.isBefore(end) { return .waiting }
        return .failed(Self.leftRunning(task, for: refusals.explanation))
    }
}
