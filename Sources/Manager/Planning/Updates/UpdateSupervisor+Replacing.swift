import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Which tasks give way, and which are left
//
// An update should cost as little capacity as it can. So it first replaces the positions that don't serve anyway. It stops a
// serving task only if the successor can reach the same data, has a sound node, and has passed its proof. A task whose
// successor can't start is left running, and the update then ends as paused instead of completed.

extension UpdateSupervisor {
    /// A position that keeps its earlier spec, and why.
    typealias Leftover = (task: StoredTask, fault: Fault)

    /// The final state of an update that has tried every position. It has completed only if no position still has the
    /// earlier spec; otherwise it pauses, and names the tasks that are left.
    func lastProgress(_ positions: [Occupied], _ refused: [Leftover], _ batches: inout Batches)
        -> UpdateProgress
    {
        let left = refused + positions.compactMap(leftover)
        guard let first = left.first?.fault else {
            var last = progress(
                isRollback ? .rollbackCompleted : .completed, isRollback ? "rollback completed" : "update completed")
            last.isProven = service.isUnproven && hasConverged(positions, &batches)
            return last
        }
        let names = left.prefix(5).map(\.task.name) + (left.count > 5 ? ["\(left.count - 5) more"] : [])
        let text =
            "\(isRollback ? "rollback" : "update") paused, since it could not replace \(Names.list(names)): \(first)"
        return progress(isRollback ? .rollbackPaused : .paused, text, first)
    }

    /// The task of the earlier spec at a position where no program of this spec has begun.
    private func leftover(at occupied: Occupied) -> Leftover? {
        let earlier = failedStart(at: occupied) == nil ? occupied.active : occupied.tasks
        guard let old = earlier.last(where: { !isOfSpec($0) }), let fault = failureReason(occupied),
            attempts(occupied).allSatisfy({ $0.hasEnded ? !$0.mayHaveBegun : !view.runs($0) })
        else { return nil }
        return (old, fault)
    }

    /// Chooses the positions whose tasks are replaced now.
    ///
    /// - Returns: the tasks of an earlier spec that run on, since their successors can't start.
    func replaceDueTasks(
        at dirty: [Int], of positions: [Occupied], _ stages: [Stage], _ decision: inout Decision
    ) -> [Leftover] {
        var room = decision.batches.countRoom(stages)
        // Positions without a running task go first: no capacity is lost.
        let first = dirty.filter { !positions[$0].active.contains { view.mayServe($0) || isComingBack($0) } }
        let serving = dirty.filter { positions[$0].active.contains(where: view.mayServe) }
        let rest = decision.isOnTrial && config.effectiveParallelism != 0 ? [] : serving
        lazy var hasSoundNode = findSoundNode()
        let unheld = rest.filter { index in
            // A task gives way only if its successor could reach the same data.
            switch volumeDemand(at: positions[index].position) {
            case .none: break
            case .unknown: return false
            case .node(let home, _), .keptVolume(_, let home): return home.fault(hindering: spec) == nil
            case .blocked(let fault):
                if state == .updating { decision.progress = progress(.paused, "update paused due to \(fault)", fault) }
                return false
            }
            // A task that serves on a sick node gives way only if a sound node can take its successor.
            guard positions[index].active.contains(where: { view.isOnSickNode($0, for: spec) }) else { return true }
            return positions[index].position.slot > 0 && hasSoundNode
        }
        guard decision.progress?.status?.isPaused != true else { return [] }
        let open = Set((first + unheld).filter { !awaitsVerification(positions[$0]) })
        var refused: [Leftover] = []
        for index in first + serving {
            let isDue = room > 0 && open.contains(index)
            let occupied = positions[index]
            guard isDue || mayHaveFailedProof(occupied) else { continue }
            switch proofState(of: occupied, among: positions, isDue: isDue, &decision) {
            case .failed(let fault):
                // A rollout learns of its failed proofs by itself.
                if let old = occupied.active.first(where: { !isOfSpec($0) }) { refused.append((old, fault)) }
            case .passed where isDue:
                decision.replace.append(occupied.position)
                room -= 1
            case .waiting where isDue: room -= 1
            case .passed, .waiting: break
            }
        }
        return refused
    }

    /// Whether a task is starting because its position has returned to the earlier spec during this update. It is meant
    /// to serve until its successor has passed a proof, so it is not replaced ahead of the others.
    private func isComingBack(_ task: StoredTask) -> Bool {
        state == .updating && !isOfSpec(task)
            && task.meta?.specRevision ?? Index(.max) > revision && task.status?.error.isEmpty != false
    }

    private func mayHaveFailedProof(_ occupied: Occupied) -> Bool {
        occupied.active.contains { view.observed[$0.id]?.nextError.isEmpty == false }
    }

    private func volumeDemand(at position: Position) -> VolumeFinder.Demand {
        guard service.hasMounts || service.mayHaveKeptVolumes else { return .none }
        return VolumeFinder(view.store, for: service).demand(at: position.slot, for: spec)
    }

    private func findSoundNode() -> Bool {
        let constraints = spec.constraints
        return view.store.nodes.contains { _, node in
            node.takesTasks && node.hasRunner(for: spec) && node.fault(hindering: spec) == nil
                && constraints.allSatisfy { $0.matches(node) }
        }
    }

    /// Whether a position's task would be replaced only for versions that it has not accepted.
    private func awaitsVerification(_ occupied: Occupied) -> Bool {
        occupied.active.contains { view.awaitsVerification($0) && isOfSpec($0) && !hasAnotherImage($0) }
    }
}
