import Model
import Wire

// A node counts as down also if only its daemon is away, and its programs then run on. This is the one way in which an
// ended task comes back. It happens in the entry that marks the node as ready, so no plan can come between.

extension ReplicatedStore {
    /// Makes orphaned tasks count again, in place of successors that have found no node.
    mutating func takeBackTasks(_ kept: [TaskID], from node: Node, _ at: ApplyContext) {
        let orphans = Set(kept).sorted().compactMap { tasks[$0] }.filter { isStillWanted($0, on: node) }
        let byService = Dictionary(grouping: orphans, by: \.serviceID)
        for service in byService.keys.sorted() {
            var positions = Dictionary(grouping: tasks(of: service), by: \.position)
            for var task in byService[service] ?? [] {
                guard let all = positions[task.position], !all.contains(where: { $0.hasReplaced(task) }) else {
                    continue
                }
                positions[task.position] = nil
                for successor in all where successor.nodeID == .none { removeObject(successor, at) }
                task.desired = .running
                task.drainMilliseconds = 0
                task.status = TaskStatus {
                    $0.state = .assigned
                    $0.since = at.time
                    $0.reason = .takenBack
                    if at.level < FeatureLevel.problems { $0.recordedReason = .unspecified }
                }
                put(task, at)
                recordExposures(of: task)
            }
        }
    }

    /// Whether an orphaned task would be taken back if its node returned with it now.
    package func mayTakeBack(_ task: StoredTask) -> Bool {
        guard level >= FeatureLevel.returns, let node = nodes[task.nodeID], isStillWanted(task, on: node) else {
            return false
        }
        return !tasks(of: task.serviceID).contains {
            $0.slot == task.slot && $0.boundNode == task.boundNode && $0.hasReplaced(task)
        }
    }

    /// Whether the node could get such a task now: a node's own claim must not be enough to get it a value (D1).
    private func isStillWanted(_ task: StoredTask, on node: Node) -> Bool {
        guard task.state == .orphaned, task.desired == .shutdown, task.nodeID == node.id, !node.isDrained,
            let service = services[task.serviceID], !service.isStopped, let spec = service.spec?.task,
            var own = task.spec
        else { return false }
        own.placement = spec.placement
        return own == spec && spec.constraints.allSatisfy { $0.matches(node) }
            && task.jobIteration == (service.spec?.job == nil ? 0 : service.openRun)
            && task.addresses.allSatisfy { networks[$0.networkID] != nil }
            && !isOutdated(task) && !mayUseRetiredCredential(task)
    }
}

extension StoredTask {
    /// Whether this task has held the position of `orphan` since, or holds it now.
    fileprivate func hasReplaced(_ orphan: StoredTask) -> Bool {
        nodeID != .none && (isAlive || meta?.specRevision ?? .zero > orphan.meta?.specRevision ?? .zero)
    }
}
