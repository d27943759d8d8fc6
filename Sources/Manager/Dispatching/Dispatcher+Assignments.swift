import Meanings
import Model
import Queries
import Store
import Wire

// MARK: - Assignments

extension Dispatcher {
    /// The size of one part of an assignment, unless a single change is larger. A heartbeat's answer may wait behind
    /// it.
    static let partBytes = 512 * 1024

    /// Sends the due assignments. Nodes that had to wait go first, so that no node starves the others.
    mutating func flushAll(_ store: ReplicatedStore, _ now: Moment, _ time: Timestamp, _ effects: inout [Effect]) {
        func flushDue(_ node: NodeID) {
            settleReturn(of: node, store, &effects)
            while sessions.isDue(node), !isDown(node, store) {
                if sessions[node]?.outgoing == nil {
                    guard pacing.admitAssignment(of: node) else { return }
                    if takeVersionChanges(of: node, store) { sessions[node]?.isDirty = true }
                    guard sessions.isDue(node) else { return }
                }
                flushAssignment(node, store, time, &effects)
            }
        }
        pacing.advanceTurn(to: now)
        noticeVersions(store)
        while let node = pacing.resumeDeferred() { flushDue(node) }
        while let node = pacing.resumePostponed() {
            markDirty(node)
            flushDue(node)
        }
        guard !unsettled.isEmpty else { return }
        let ranked = unsettled.compactMap { node in (sessions[node]?.rank).map { (rank: $0, node: node) } }
        for (_, node) in ranked.sorted(by: { $0.rank < $1.rank }) { flushDue(node) }
        returning.subtract(unsettled)
        returning.formUnion(ranked.map(\.node).filter { isDown($0, store) })
        unsettled = []
    }

    mutating func markDirty(_ node: NodeID) {
        sessions[node]?.isDirty = true
        unsettled.insert(node)
    }

    /// Notes the tasks that may be due other versions; `takeVersionChanges` looks at them when their nodes have their turn.
    private mutating func noticeVersions(_ store: ReplicatedStore) {
        for (task, node) in pacing.takePlacements(store.placements(using:)) {
            sessions[node]?.unchecked.insert(task)
            unsettled.insert(node)
        }
    }

    /// Whether a node's assignment must be planned again: a batch of one task must not cost a plan for every node.
    private mutating func takeVersionChanges(of node: NodeID, _ store: ReplicatedStore) -> Bool {
        guard let unchecked = sessions[node]?.unchecked else { return false }
        sessions[node]?.unchecked = []
        return sessions[node]?.isDirty == true
            || unchecked.contains { id in
                store.sharedTask(id).map { hasVersionChange(for: $0.value, on: node, store) } ?? false
            }
    }

    @inline(never)
    private func hasVersionChange(for task: StoredTask, on node: NodeID, _ store: ReplicatedStore) -> Bool {
        task.needsValues
            && store.taskVersions.versions(for: task).needsSending(
                after: sessions[node]?.sent.versions[task.id], for: task)
            || !task.frozen.isEmpty && store.successorProofs.successorProof(for: task, observed[task.id]) != nil
            || store.loginSearches.search(of: task).map { $0 != sessions[node]?.sent.loginSearches[task.id] } == true
    }

    /// Begins a node's next assignment if one is due, or continues the one that is under way.
    private mutating func flushAssignment(
        _ node: NodeID, _ store: ReplicatedStore, _ time: Timestamp, _ effects: inout [Effect]
    ) {
        // The session is taken out meanwhile, or each change would copy one of its tables.
        guard sessions[node]?.channel != nil, var session = sessions.lendSession(of: node) else { return }
        if session.outgoing == nil { session.workItem = store.workItem(sendingTo: node) }
        quarantine.performUnlessOmitted(session.workItem) {
            if session.outgoing == nil { beginAssignment(&session, node, store, time, &effects) }
            sendPart(&session, node, store, &effects)
        }
        if quarantine.omits(session.workItem) {
            session.isDirty = false
            session.feed = nil
            session.withdrawals = []
        }
        sessions.takeBack(session, of: node)
    }

    private mutating func beginAssignment(
        _ session: inout WorkerSession, _ node: NodeID, _ store: ReplicatedStore, _ time: Timestamp,
        _ effects: inout [Effect]
    ) {
        let tasks = session.isDirty ? planTasks(&session, node, store, time, &effects) : []
        // The rows go first, so that a new task finds its names.
        let items = takeNetworkRows(&session, of: node, at: time) + tasks + takeWithdrawals(&session)
        guard session.number == 0 || !items.isEmpty else { return }
        session.number += 1
        session.outgoing = items[...]
    }

    private mutating func planTasks(
        _ session: inout WorkerSession, _ node: NodeID, _ store: ReplicatedStore, _ time: Timestamp,
        _ effects: inout [Effect]
    ) -> [AssignmentPlan.Item] {
        let plan = AssignmentPlan(
            for: node, session, store, observed: observed, guests: successors.guests[node] ?? [],
            allowance: pacing.allowance, quarantine)
        pacing.allowance = plan.allowance
        pacing.chargeTasks(plan.content.tasks.count)
        rejectTasks(plan.refused, of: node, session.id, time, &effects)
        let withheld = plan.withheld.filter { !isShown($0) }
        recordHeldVersions(withheld, of: node, store)
        if !withheld.isEmpty { effects.append(.replan) }
        let items = plan.items
        // A plan with only refusals is not postponed, or it would repeat endlessly: their commit triggers the next
        // plan.
        if plan.isPartial, plan.refused.isEmpty || !items.isEmpty { pacing.postpone(node) }
        session.isDirty = false
        let isManager = store.sharedNode(node)?.value.role == .manager
        session.feed?.follow(plan.networks, reaching: isManager ? directory.reached : [], in: directory)
        if session.number == 0 || !items.isEmpty { session.sent = plan.content }
        dropRemovedFiles(of: plan.changedFolders)
        return items + takeRefusals(&session, of: node, store) + takePlaces(&session, of: node, store)
    }

    private func isShown(_ version: HeldVersion) -> Bool {
        held[version.taskID]?.contains {
            $0.source == version.source && $0.version == version.version && $0.attempt >= version.attempt
        } ?? false
    }

    /// Sends the next part, or first asks for its values to be sealed. The leader thus holds one part per node, however
    /// large the assignment.
    private mutating func sendPart(
        _ session: inout WorkerSession, _ node: NodeID, _ store: ReplicatedStore, _ effects: inout [Effect]
    ) {
        guard let channel = session.channel, session.outgoing != nil else { return }
        precondition(!fenced.contains(node) && !isDown(node, store), "D2: node \(node) is down and is sent tasks")
        precondition(!session.isWaiting, "D3: node \(node) has values being sealed, which would be opened twice")
        let requests = session.unsealed(within: Self.partBytes)
        guard requests.isEmpty else {
            session.isWaiting = true
            return effects.append(.seal(node, session.id, requests))
        }
        var assignment = Assignment()
        assignment.session = session.id
        assignment.kind = session.number == 1 ? .complete : .incremental
        assignment.appliesTo = session.number - 1
        assignment.number = session.number
        assignment.changes = takeChanges(&session, node, store)
        assignment.more = session.outgoing?.isEmpty == false
        if !assignment.more { session.outgoing = nil }
        effects.append(.send(channel, .assignment(assignment)))
        guard assignment.more || session.undrainedBytes >= Self.partBytes else { return }
        session.isWaiting = true
        session.undrainedBytes = 0
        effects.append(.drain(node, session.id))
    }

    /// Makes the changes of one part out of the next items.
    private mutating func takeChanges(
        _ session: inout WorkerSession, _ node: NodeID, _ store: ReplicatedStore
    ) -> [AssignmentChange] {
        var changes: [AssignmentChange] = []
        var bytes = 0
        while let item = session.outgoing?.first {
            var change: AssignmentChange?
            switch item {
            case .ready(let ready): change = ready
            case .value(let request):
                guard let outcome = session.sealed[request.key] else { return changes }
                // The store may have moved on since the plan: only what the task still needs is sent (D1).
                let task = store.sharedTask(request.task)?.value
                if let task, isLogin(request, ofSuccessor: task, store) {
                    change = outcome.map { AssignmentChange(.value($0)) }
                } else if let task, task.nodeID != node || !task.spec.secretIDs.contains(request.secret),
                    session.sent.successors[task.id] != nil
                {
                    break
                } else if let task, task.kind == .grant, !task.spec.secretIDs.contains(request.secret) {
                    session.sent.values.remove(request.key)
                } else if let task, task.needsValues {
                    precondition(task.nodeID == node, "D1: node \(node) is sent a value of task \(task.id)")
                    precondition(
                        task.spec?.secrets.contains { $0.secretID == request.secret } == true,
                        "D1: task \(task.id) does not name secret \(request.secret)")
                    change = outcome.map { AssignmentChange(.value($0)) }
                }
            case .task(var task):
                guard let current = store.task(task.id), !current.hasEnded else { break }
                precondition(current.nodeID == node, "D1: node \(node) is sent task \(task.id) of another node")
                task.desired = current.desired
                task.drainMilliseconds = current.drainMilliseconds
                task.handover = current.handover
                change = AssignmentChange(.task(task))
            }
            let size = change?.fieldBytes ?? 0
            bytes += size
            guard bytes <= Self.partBytes || changes.isEmpty else { break }
            session.outgoing?.removeFirst()
            session.undrainedBytes += size
            if let change { changes.append(change) }
            guard case .value(let request) = item else { continue }
            session.sealed.removeValue(forKey: request.key)
            if change != nil {
                trace.recordDelivery(node: node, task: request.task, secret: request.secret, version: request.version)
            }
        }
        return changes
    }

    /// Accepts the sealed values that `seal` asked for. A task whose value is missing is rejected, with the reason.
    mutating func valuesSealed(
        _ node: NodeID, _ id: SessionID, _ values: [AssignedValue], _ store: ReplicatedStore,
        _ time: Timestamp, _ effects: inout [Effect]
    ) {
        guard sessions[node]?.id == id, let failed = sessions[node]?.takeSealed(values, within: Self.partBytes) else {
            return
        }
        let refused = failed.filter { store.task($0.task)?.nodeID == node }.map {
            ($0.task, Fault(text: "the value of secret \(store.secret($0.secret)?.name ?? "") could not be opened"))
        }
        rejectTasks(refused, of: node, id, time, &effects)
    }

    private func rejectTasks(
        _ refused: [(task: TaskID, fault: Fault)], of node: NodeID, _ session: SessionID, _ time: Timestamp,
        _ effects: inout [Effect]
    ) {
        guard !refused.isEmpty else { return }
        commitTaskChanges(
            refused.map { Self.rejection($0.task, $0.fault, time) }, of: node, session, report: 0, &effects)
        effects.append(.replan)
    }

    /// The change that rejects a task without sending it to its node.
    private static func rejection(_ task: TaskID, _ fault: Fault, _ time: Timestamp) -> TaskChange {
        let status = TaskStatus {
            $0.state = .rejected
            $0.since = time
            $0.message = "preparing"
            $0.error = fault.text.abridged
            if fault.reason != .unspecified { $0.recordedFault = fault }
        }
        return TaskChange {
            $0.id = task
            $0.status = status
        }
    }
}
