import Model
import Store

// MARK: - Proving a successor before its predecessor stops

extension UpdateSupervisor {
    /// Whether a position's task serves on, since no node has proved its successor yet.
    func awaitsProof(_ occupied: Occupied, _ decision: inout Decision) -> Bool {
        occupied.active.contains { view.mayServe($0) && awaitsProof(beside: $0, &decision) }
    }

    private func awaitsProof(beside task: StoredTask, _ decision: inout Decision) -> Bool {
        let status = view.status(task)
        // The update learns of such a failure in its next step, and a rollout at once.
        let heedsFailure = config.failureAction != .continue || isOfSpec(task)
        guard let proof = view.store.successorProof(for: task, status) else { return heedsFailure && suitsNoNode(task) }
        guard status.nextRevision < proof.question.revision else { return heedsFailure && !status.nextError.isEmpty }
        if proof.needsAssignment, task.successorNode != proof.node.id {
            decision.successorNodes.append((task.id, proof.node.id))
        }
        let changed = view.store.successorChanged(of: task)
        let begin = view.isAhead(changed) ? view.begun : max(changed, view.begun)
        return decision.batches.isBefore(begin.adding(milliseconds: PlanLimits.preparingMilliseconds))
    }

    /// Why a task's successor can't start. Stopping the task would gain nothing.
    @inline(never)
    func failedProof(beside task: StoredTask) -> Fault? {
        guard !isOfSpec(task), view.mayServe(task) else { return nil }
        let status = view.status(task)
        guard !suitsNoNode(task) else {
            return Fault(text: "constraints that no node meets, so task \(task.name) was left running")
        }
        guard !status.nextError.isEmpty, let proof = view.store.successorProof(for: task, status),
            status.nextRevision >= proof.question.revision
        else { return nil }
        let (name, isOwn) = (view.store.shownName(proof.node), proof.node.id == task.nodeID)
        let what = status.nextIsNoPull ? "a failed check" : "a failed pull"
        return Fault(
            text:
                "\(what) on node \(name), \(isOwn ? "where" : "so") task \(task.name) was left running: \(status.nextError)"
        )
    }

    /// Whether the new constraints exclude every node, including those that are away.
    private func suitsNoNode(_ task: StoredTask) -> Bool {
        guard !startsFirst, task.slot > 0, task.spec?.placement?.constraints != spec.placement?.constraints,
            view.store.sharedNode(task.nodeID)?.value.provesSuccessors == true
        else { return false }
        let constraints = spec.constraints
        return !view.store.nodes.contains { _, node in constraints.allSatisfy { $0.matches(node) } }
    }
}
