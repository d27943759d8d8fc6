import Model
import SharedRules
import Store

// A task is *orphaned* when its node counts as down, although its program may run on. Apply takes it back if the node
// returns while the task is still wanted and has not been replaced. This file foresees that decision, by the same
// rules.

extension ReplicatedStore {
    /// Whether an orphaned task would be taken back if its node returned with it now.
    package func mayTakeBack(_ task: StoredTask) -> Bool {
        guard let node = nodes[task.nodeID], isStillWanted(task, on: node) else { return false }
        return !tasks(of: task.serviceID).contains {
            $0.slot == task.slot && $0.boundNode == task.boundNode && $0.hasReplaced(task)
        }
    }
}
